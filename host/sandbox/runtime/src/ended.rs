//! The error that the host raises to abort a guest's call.

use inquisitor_values::Failure;

/// A failure, wrapped so that it can pass through wasmtime's error type.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(crate) struct Ended(pub(crate) Failure);
