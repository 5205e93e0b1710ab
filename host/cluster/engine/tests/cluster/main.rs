//! Tests of the engine on a real cluster of conductors. They share the cluster harness of the conductor's own
//! tests.

#![allow(missing_docs, clippy::unwrap_used, reason = "a panic is how a test fails")]

mod bridge;
mod disk;
#[allow(dead_code, reason = "the conductor's tests use the rest")]
#[path = "../../../conductor/tests/conductor/cluster/harness.rs"]
mod harness;
#[allow(dead_code, reason = "the conductor's tests use the rest")]
#[path = "../../../conductor/tests/conductor/cluster/net.rs"]
mod net;
mod notices;
mod seasons;
mod simulation;
mod steps;
#[path = "../../../conductor/tests/conductor/support/mod.rs"]
mod support;
mod worlds;
