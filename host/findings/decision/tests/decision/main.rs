//! Tests of computing findings from readings. They check the rules, compare with reference data, and run
//! simulations.

#![allow(
    missing_docs,
    clippy::unwrap_used,
    clippy::cast_precision_loss,
    reason = "a panic is how a test fails"
)]
#![allow(clippy::disallowed_methods, reason = "tests make up readings and compare within a tolerance")]

mod advice;
mod checks;
mod common;
mod coverage;
mod derived;
mod dissent;
mod doubt;
mod figures;
mod finding;
mod forgetting;
mod hidden;
mod loss;
mod messages;
mod nist;
mod periods;
mod reference;
mod requirements;
mod revisions;
mod rule;
mod state;
mod sweeps;
mod sweeps_simulated;
mod waveforms;
