//! Runs attempts at steps on other members, to which the leader leases them.
//!
//! The leader sends one request to ask a member to run an attempt. The response is the stream that
//! [`inquisitor_leases::stream`] describes. The member ends the attempt if the leader loses its leadership.
//!
//! `ask` is the leader's side, and `answer` is the other member's side.

pub(crate) mod answer;
pub(crate) mod ask;
