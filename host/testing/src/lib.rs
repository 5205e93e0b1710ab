//! Test doubles and fixtures that the tests of several crates share.

#![allow(missing_docs, clippy::unwrap_used, reason = "a panic is how a test fails")]

mod fixtures;
mod journal;
mod lineages;
mod series;

pub use inquisitor_needs::{Need, needs};

pub use self::fixtures::{Heard, component, plan, thermometer};
pub use self::journal::{EPOCH, MemoryJournal};
