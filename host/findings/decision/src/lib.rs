//! From readings to a finding: falsification, arbitration, belief and statistical tests.
//!
//! [`conclude`] takes a compiled plan and what its steps observed, and returns the [`Draft`] of a
//! [`finding::Finding`]: the answer, its uncertainty and its reasons, down to each excluded reading. The
//! reasons are typed values, which the `report` crate turns into sentences.
//!
//! This crate does no I/O, reads no clock and keeps no state between calls. Its only random numbers are seeded by the
//! manifest. So the same input gives the same finding, bit for bit, in whatever order the steps finished. It does not
//! run instruments, and it does not write reports.
//!
//! The bits are also the same on every machine and in every build: math functions whose rounding IEEE 754
//! does not specify come from `libm`, and `clippy.toml` forbids the standard library's versions.
//!
//! # Where to start
//! | module | does |
//! |---|---|
//! | [`reading`], [`finding`] | the types that go in and come out |
//! | `conclude` | runs the other modules in order |
//! | [`axioms`] | excludes readings that cannot be true |
//! | `calibration` | corrects readings by their instruments' certificates |
//! | `estimate` | what a quantity was, and what its uncertainty is made of |
//! | [`arbitration`] | combines instruments; one file for each method, each a pure function |
//! | [`requirements`] | decides whether a quantity stayed within its limits all the time |
//! | [`channels`] | several sensors of one instrument and quantity |
//! | [`alarm`] | alarms, acknowledgements and pauses |
//! | [`watching`] | the judge of a watch: present states, and which alarms open and close |
//! | [`revisions`] | a record with edits of its manifest |
//! | `instruments` | the latest readings and the silence of each instrument |
//! | [`loss`] | data that existed and were not read |
//! | [`belief`] | the probability of a state over time |
//! | `derived` | quantities that are calculated from others |
//! | `pairing` | which readings belong together: by point, by step or by row; figures of waveforms |
//! | [`analysis`] | statistical tests |
//! | `completeness` | keeps a unit from passing if a step has failed or a certificate was not applied |
//! | `reasons`, `remarks`, `draft` | collect the reasons and remarks of a finding; a finding without its sentences |
//! | [`coverage`], [`series`], [`units`], [`mod@format`], [`arithmetic`] | helpers for the other modules |
//! | `currency` | the codes of ISO 4217 as units |
//! | `distributions`, `curves` | tails and quantiles; the scales of logarithmic and trigonometric units |
//! | `table`, `trace`, `groups` | all readings in columns; those of one instrument over time; those of one moment |
//! | `column`, `course` | a compact list of numbers; the moments of an estimate in such lists |
//! | `display`, `witnesses` | the step of an instrument's display; the instruments that must answer for a quantity |
//!
//! Uncertainties are standard uncertainties (k = 1) in the sense of the GUM (JCGM 100:2008), whose clauses are cited where
//! they are applied; times are nanoseconds since the Unix epoch.

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tests compare within a tolerance"))]

pub mod alarm;
pub mod analysis;
pub mod arbitration;
pub mod arithmetic;
pub mod axioms;
pub mod belief;
mod believing;
mod calibration;
mod categorical;
pub mod channels;
mod column;
mod completeness;
mod conclude;
mod course;
pub mod coverage;
mod currency;
mod curves;
mod derived;
mod display;
mod dissent;
mod distributions;
mod draft;
mod duplicates;
pub mod estimate;
pub mod explanation;
pub mod files;
pub mod finding;
pub mod format;
mod groups;
mod instruments;
pub mod legacy;
pub mod loss;
pub mod numbers;
mod over_time;
mod pairing;
mod points;
mod quantity_units;
pub mod reading;
mod reasons;
mod refill;
mod remarks;
pub mod requirements;
pub mod revisions;
pub mod series;
mod table;
mod trace;
pub mod units;
pub mod watching;
mod witnesses;

pub use axioms::language::check_expression;
pub use calibration::{Correction, of_quantity as calibration_of};
pub use conclude::{conclude, conclude_period, conclude_running, conclude_unless, summarize};
pub use derived::check_formula;
pub use draft::Draft;
pub use pairing::{PairedSeries, Pairs, pairs};
pub use reading::{CLOCK_TOLERANCE, StepFailure};
pub use refill::Refill;
pub use requirements::{Carryover, Clock, ClockSet, ERROR_CODES, lead_in};
pub use table::{MAX_MAGNITUDE, MAX_READINGS};
pub use trace::INTERVALS_SEEN;
pub use units::{check_conversion, check_unit};
