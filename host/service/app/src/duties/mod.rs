//! Duties are the background tasks that a host runs besides answering requests. [`Duties`] starts and ends
//! them.

pub mod addresses;
pub mod declared;
mod expiry;
mod leadership;
mod left_sessions;
pub mod metrics;
mod plugins;
mod readiness;
mod retention;
mod runner;
mod site;
mod templates;
mod upgrades;

pub use self::runner::{CLOSING, Duties, member_notices};
