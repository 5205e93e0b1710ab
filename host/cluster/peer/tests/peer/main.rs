//! Tests over real sockets, with members and with unauthenticated clients.

#![allow(clippy::unwrap_used, reason = "a panic is how a test fails")]

mod certificates;
mod common;
mod hostile;
mod membership;
mod reconnect;
mod transport;
