//! The one queue of notices, for alarms, verdicts and heartbeats. Only the leader sends from it.
//!
//! An alarm enters the outbox with the command that opens it, and the state notes each notice after its receiver has accepted it. So a
//! new leader goes on where the old one stopped, and may repeat the last notice.
//!
//! `outbox` reads what waits, by the rules of `due`. `courier` decides when each `errand` begins. An errand words its `message`, and
//! gives it to one of the `services`.

mod courier;
mod due;
mod errand;
mod message;
mod outbox;
mod recipient;
mod services;

pub(crate) use self::courier::follow;
pub use self::courier::send_verdicts;
pub(crate) use self::errand::send_test;
pub(crate) use self::recipient::{Recipient, Sender};
