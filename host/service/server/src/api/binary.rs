//! The schema of binary bodies in the OpenAPI document.

/// Arbitrary binary data.
// This type exists for the OpenAPI document, because generators turn `Vec<u8>` into a list of numbers.
#[derive(utoipa::ToSchema)]
#[schema(value_type = String, format = Binary)]
pub(super) struct Binary(());
