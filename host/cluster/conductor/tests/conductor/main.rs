//! Tests of the state of a member and its cluster. Acknowledged commands must be kept, whatever happens.

#![allow(
    missing_docs,
    clippy::unwrap_used,
    clippy::cast_precision_loss,
    reason = "a panic is how a test fails"
)]

mod backup;
mod blocks;
mod cluster;
mod crash;
mod directory;
mod files;
mod gating;
mod journal;
mod lineages;
mod lists;
mod log;
mod model;
mod reference;
mod rounds;
mod support;
mod sweep;
