//! Procedures on a bench of simulated instruments.

mod certificate;
mod chamber;
mod check_results;
mod cleanups;
mod devices;
mod endings;
mod findings;
mod report;
mod salvage;
pub(crate) mod sessions;
pub(crate) mod simulator;
pub(crate) mod sweep;
mod units;
mod watches;
