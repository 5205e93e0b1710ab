//! Decides who may do what on a host: keys, people and their sessions, roles, policies and rates.
//!
//! The crate knows no routes, headers or status codes, and runs no inquiry. Start reading at [`gate`].
//!
//! - [`people`] signs people in, and [`keys`] creates, changes and revokes keys. Both work through the gate.
//! - [`provider`] is the client of an OpenID provider.
//! - [`error`] has the error of every query and change of a host, and [`obstacle`] explains a refusal.

pub mod by_labels;
pub mod denials;
pub mod error;
pub mod gate;
pub mod keys;
pub mod obstacle;
pub mod people;
pub mod provider;
pub mod saved;
mod secret;
