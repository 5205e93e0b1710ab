//! The data model: readings, losses, findings and alarms, as they are stored and shown.
//!
//! This crate does no I/O and decides nothing. Most of its types are stored, so their serialized form belongs to a
//! [`DataFormat`](inquisitor_values::DataFormat).
//!
//! | module | holds |
//! |---|---|
//! | [`reading`], [`call`] | what an instrument returns, and what its call has used and logged |
//! | [`reserved`] | the attributes of a reading that the host understands |
//! | [`loss`], [`cause`] | data that existed and were not read, and why |
//! | [`files`], [`explanation`] | how a file was read, and messages about it |
//! | [`series_key`] | the identity of a series |
//! | [`subject`] | what a requirement judges, and its name |
//! | [`finding`] | the answer to an inquiry |
//! | [`alarm`] | alarms, acknowledgements and pauses |
//! | [`units`], [`mod@format`] | conversions of units, and numbers for people |
//! | [`legacy`], [`detail`] | the sentences that earlier releases read back, and the codes beside them |
//!
//! Uncertainties are standard uncertainties (k = 1) in the sense of the GUM (JCGM 100:2008).

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tests compare within a tolerance"))]

pub mod alarm;
pub mod call;
pub mod cause;
pub mod contact;
pub mod detail;
pub mod explanation;
pub mod files;
pub mod finding;
pub mod format;
pub mod legacy;
pub mod loss;
pub mod reading;
pub mod reserved;
pub mod rows;
pub mod series_key;
pub mod subject;
pub mod units;
pub mod watch_labels;
