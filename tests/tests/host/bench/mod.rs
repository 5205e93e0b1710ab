//! Procedures on a bench of simulated instruments.

mod certificate;
mod cleanups;
mod devices;
mod endings;
mod findings;
mod report;
mod simulator;
mod sweep;
mod units;
mod watches;
