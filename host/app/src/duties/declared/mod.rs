//! The directory of declared manifests: the inquiry of each file runs, and ends when the file is removed.
//!
//! Every member reads its own directory and shows it under `/v1/manifests`. Only the leader submits and ends inquiries.
//!
//! Start reading at [`plan`](mod@plan), which decides what is to be done. `scan` reads the directory and has `check` validate
//! each file, `history` remembers what ran before, and `reconcile` has `apply` carry the plan out.

mod apply;
mod check;
mod files;
mod history;
mod plan;
pub(super) mod plugins;
mod reconcile;
mod scan;
mod watch;

pub(crate) use reconcile::follow;
