//! Rows from generators.

#![allow(
    missing_docs,
    clippy::unwrap_used,
    clippy::cast_precision_loss,
    reason = "a panic is how a test fails"
)]

mod pinned;
mod properties;
#[path = "../../../substrate/tests/sources/common/text.rs"]
mod text;

use inquisitor_manifest::spec::Substrate;
use serde_json::Value;

pub(crate) const SEED: [u8; 32] = [42; 32];

pub(crate) fn synthetic(generator: &str, parameters: &Value) -> Substrate {
    Substrate::Synthetic {
        generator: generator.to_owned(),
        parameters: parameters.as_object().unwrap().clone(),
    }
}
