//! A worker's side of the protocol.
//!
//! `members` finds the members and their leader, `claims` takes attempts from the leader, and `store` reads their inputs.

mod claims;
mod members;
mod store;

pub use claims::take_steps;
pub use members::{Members, Reached};
pub use store::LeaderStore;
