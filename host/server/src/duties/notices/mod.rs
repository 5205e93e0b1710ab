//! Sends the notices of alarms. Only the leader does this.
//!
//! An alarm enters the outbox with the command that opens it, and the state notes each notice after its receiver has accepted it. So a
//! new leader goes on where the old one stopped, and may repeat the last notice.
//!
//! `due` decides what is to be sent, `send` talks to one receiver, and `courier` runs the loop.

mod courier;
mod due;
mod send;

pub(super) use self::courier::follow;
