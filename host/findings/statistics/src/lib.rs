//! Statistics: uncertainties, consensus values, belief and statistical tests, as pure functions of numbers.
//!
//! This crate does no I/O and knows neither plans nor readings. Its results have the same bits on every machine,
//! because its math functions come from `libm`.
//!
//! | module | does |
//! |---|---|
//! | [`arithmetic`], [`distributions`] | sums and medians without loss of precision; tails and quantiles |
//! | [`coverage`], [`budget`] | intervals of an uncertainty, and its components |
//! | [`series`] | the uncertainty of a mean of correlated values |
//! | [`arbitration`] | combines instruments; one file for each method |
//! | [`belief`] | the probability of a state over time |
//! | [`hypothesis`] | statistical tests |
//! | [`mod@column`], [`course`] | a compact list of numbers; the moments of an estimate in such lists |
//!
//! Clauses of the GUM (JCGM 100:2008) are cited where they are applied.

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tests compare within a tolerance"))]

pub mod arbitration;
pub mod arithmetic;
pub mod belief;
pub mod budget;
pub mod column;
pub mod course;
pub mod coverage;
pub mod distributions;
pub mod hypothesis;
pub mod series;
