//! The core of a running host, without networking: its state, queries, changes and background
//! duties.
//!
//! This crate knows nothing about HTTP routes, headers or status codes, so the API and the pages get the same
//! answers under the same rules. Everything fails with an [`inquisitor_access::error::AppError`]. The crate
//! runs no steps, and stores all persistent state through the conductor.
//!
//! # Where to start reading
//! Each module imports only from those below it in this list.
//! - `duties`: declared manifests, retention, leadership, sampling metrics. `start`: puts an [`App`] together.
//! - `admission`: changes, and the one path from the text of a manifest to an inquiry.
//! - `queries`: reads on behalf of a principal. `samples`: the first messages of a new sensor.
//! - `written_secrets`: turns the passwords that are written in a manifest into saved secrets.
//! - `state`: the [`App`] that all of these share.
//! - `plugins`, `quota`, `hub` (streams of events), `metrics`, `workers` (the workers that connect to this member):
//!   other parts of that state. Its gate comes from [`inquisitor_access`].

pub mod admission;
mod capacity;
pub mod config;
pub mod duties;
pub mod hub;
pub mod metrics;
pub mod origin;
pub mod plugins;
pub mod procedure;
pub mod queries;
mod quota;
mod ready;
pub mod samples;
pub mod saved;
pub mod start;
pub mod state;
mod workers;
pub mod written_secrets;

pub use state::App;
