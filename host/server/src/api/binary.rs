//! The schema of binary bodies in the OpenAPI document.

/// Any bytes.
// For the OpenAPI document: of `Vec<u8>` generators make a list of numbers.
#[derive(utoipa::ToSchema)]
#[schema(value_type = String, format = Binary)]
pub(super) struct Binary(());
