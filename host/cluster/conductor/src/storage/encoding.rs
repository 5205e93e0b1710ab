//! The encoding of rows and log entries in files: postcard, and JSON for data that are also read outside the
//! conductor.

use inquisitor_values::json::Json;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::error::{ConductorError, Result};

pub(crate) fn encode<T: Serialize>(value: &T) -> Result<Vec<u8>> {
    postcard::to_stdvec(value).map_err(|error| ConductorError::damaged("a row to be written", error))
}

pub(crate) fn decode<T: DeserializeOwned>(what: &str, bytes: &[u8]) -> Result<T> {
    postcard::from_bytes(bytes).map_err(|error| ConductorError::damaged(what, error))
}

pub(crate) fn decode_json<T: Json>(what: &str, bytes: &[u8]) -> Result<T> {
    T::from_json(bytes).map_err(|error| ConductorError::damaged(what, error))
}
