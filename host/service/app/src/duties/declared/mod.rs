//! Runs an inquiry for each file in the directory of declared manifests, and ends the inquiry when the file
//! is removed.
//!
//! Every member reads its own directory and shows it under `/v1/manifests`. Only the leader submits and ends inquiries.
//!
//! [`inquisitor_declared::plan`] decides what to do. `scan` reads the directory and calls
//! `check` to validate each file, `history` remembers what ran before, and `reconcile` calls `apply` to carry
//! out the plan.

mod apply;
mod check;
mod files;
mod history;
pub(super) mod plugins;
mod reconcile;
mod scan;
mod watch;

pub(crate) use reconcile::follow;
