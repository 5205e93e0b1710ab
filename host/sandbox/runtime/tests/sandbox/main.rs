//! Tests the sandbox with well-behaved components, hostile components, and many concurrent sessions.

#![allow(
    missing_docs,
    clippy::unwrap_used,
    clippy::cast_precision_loss,
    reason = "a panic is how a test fails"
)]

mod hostile;
mod load;
mod memory;
mod outside;
mod replay;
mod session;
mod support;
