//! Tests with manifests as people write them.

#![allow(
    missing_docs,
    clippy::unwrap_used,
    clippy::cast_precision_loss,
    reason = "a panic is how a test fails"
)]

mod columns;
mod common;
mod defaults;
mod diagnostics;
mod editions;
mod effects;
mod json_schema;
mod procedures;
mod properties;
mod sources;
mod spellings;
mod targets;
