//! Runs the attempts that the leader leases to executors on other hosts. This crate depends on neither Raft
//! nor the sandbox.
//!
//! An attempt travels as a stream of frames ([`stream`]), and the lease lasts as long as that stream. If no
//! frame arrives for [`STEP_LEASE`], the leader treats the attempt as lost. If the leader closes the stream,
//! the executor ends the attempt. Only the leader records results, using the token of the lease, so an
//! executor that the leader has given up on cannot change anything.
//!
//! The leader connects to other members itself, through the conductor. Workers have no fixed address, so they
//! connect to the leader:
//! - `protocol`: the requests of a worker.
//! - [`member`]: a member's side, which hands out attempts and limits a worker to the inputs of its leases.
//! - [`worker`]: a worker's side, which finds the members, claims attempts and reads their inputs.

mod frame;
pub mod member;
mod protocol;
pub mod stream;
#[cfg(test)]
mod tests;
pub mod worker;

use std::time::Duration;

pub use protocol::{ListedMember, MemberReport, STATUS_EVERY};

/// How long an executor may be silent before the leader treats its attempt as lost.
pub const STEP_LEASE: Duration = Duration::from_secs(5);

/// The maximum number of concurrent attempts per executor, even if the executor offers more. The attempts
/// share one connection, and this number stays below the 256 concurrent requests that a member of an earlier
/// release allows on a connection.
pub const MAX_GIVEN: u32 = 192;
