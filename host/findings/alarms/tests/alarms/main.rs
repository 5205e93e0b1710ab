//! Tests of the judge of a watch: its states and its alarms.

#![allow(
    missing_docs,
    clippy::unwrap_used,
    clippy::cast_precision_loss,
    reason = "a panic is how a test fails"
)]
#![allow(clippy::disallowed_methods, reason = "tests make up readings and compare within a tolerance")]

mod breaches;
mod channels;
#[path = "../../../decision/tests/decision/common/mod.rs"]
mod common;
mod late;
mod rules;
mod seeded;
mod standing;
mod status;
mod takeover;
mod watch;
