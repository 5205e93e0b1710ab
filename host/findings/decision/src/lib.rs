//! From readings to a finding: axioms, estimates and the decision rule.
//!
//! [`conclude`] takes a compiled plan and what its steps observed, and returns the [`Draft`] of a finding: the answer,
//! its uncertainty and its reasons, down to each excluded reading. The reasons are typed values, which the `report`
//! crate turns into sentences.
//!
//! This crate does no I/O, reads no clock and keeps no state between calls. Its only random numbers are seeded by the
//! manifest. So the same input gives the same finding, bit for bit, in whatever order the steps finished.
//!
//! The bits are also the same on every machine and in every build: math functions whose rounding IEEE 754
//! does not specify come from `libm`, and `clippy.toml` forbids the standard library's versions.
//!
//! # Where to start
//! | module | does |
//! |---|---|
//! | `conclude` | runs the other modules in order |
//! | [`axioms`], `exclusions` | exclude readings that cannot be true; which rule has excluded each |
//! | `calibration` | corrects readings by their instruments' certificates |
//! | `estimate` | what a quantity was, and what its uncertainty is made of |
//! | [`requirements`] | decides whether a quantity stayed within its limits all the time |
//! | `prepare` | converts, corrects and excludes readings |
//! | `checks` | judges a step of a procedure as soon as it ends |
//! | [`channels`] | several sensors of one instrument and quantity |
//! | [`revisions`] | a record with edits of its manifest |
//! | `division`, `part`, `outline`, `in_parts` | a long range, a few sensors at a time |
//! | `instruments`, `inventory` | the latest readings, the silence and the counts of each instrument |
//! | `shown_value` | the number that Prometheus gets for a reading |
//! | `believing` | which estimates the model of belief gets |
//! | `formula`, `derived` | formulas, and the quantities that they calculate from others |
//! | `pairing`, `combination` | which readings belong together, and their joint value |
//! | [`analysis`] | selects the numbers for statistical tests |
//! | `completeness` | keeps a unit from passing if a step has failed or a certificate was not applied |
//! | `reasons`, `remarks`, `draft` | collect the reasons and remarks of a finding; a finding without its sentences |
//! | `table`, `trace`, `groups` | all readings in columns; those of one instrument over time; those of one moment |
//! | `display`, `witnesses` | the step of an instrument's display; the instruments that must answer for a quantity |

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tests compare within a tolerance"))]

pub mod analysis;
pub mod axioms;
mod believing;
mod calibration;
mod categorical;
pub mod channels;
mod checks;
mod combination;
mod completeness;
mod conclude;
mod derived;
mod display;
mod dissent;
mod division;
mod draft;
mod duplicates;
pub mod error_codes;
pub mod estimate;
mod exclusions;
mod formula;
pub mod freshness;
mod groups;
mod in_parts;
mod instruments;
mod inventory;
pub mod numbers;
mod outline;
mod over_time;
mod pairing;
mod part;
mod points;
mod prepare;
mod quantity_units;
mod reasons;
mod remarks;
pub mod requirements;
pub mod revisions;
mod shown_value;
mod table;
mod trace;
mod witnesses;

pub use axioms::language::check_expression;
pub use calibration::{Correction, of_quantity as calibration_of};
pub use checks::{StepJudge, UnusableReading};
pub use conclude::{
    Followed, conclude, conclude_period, conclude_running, conclude_unless, follow, summarize,
};
pub use division::{DividedReadings, Division, Observations};
pub use draft::Draft;
pub use formula::{check_formula, two_meanings};
pub use in_parts::conclude_in_parts;
pub use pairing::{PairedSeries, Pairs, pairs};
pub use requirements::{Carryover, Clock, ClockSet, lead_in};
pub use shown_value::shown_value;
pub use table::{MAX_MAGNITUDE, MAX_READINGS};
pub use trace::INTERVALS_SEEN;
