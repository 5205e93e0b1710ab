//! Tests of reading rows from files.

#![allow(
    missing_docs,
    clippy::unwrap_used,
    clippy::cast_precision_loss,
    reason = "a panic is how a test fails"
)]

mod binary;
mod common;
mod concatenation;
mod dialects;
mod exports;
mod files;
mod forks;
mod messages;
mod properties;
mod times;
mod unreadable;
