//! Procedures on a bench of simulated instruments.

mod certificate;
mod devices;
mod findings;
mod report;
mod safety;
mod simulator;
mod units;
