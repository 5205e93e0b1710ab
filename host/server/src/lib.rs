//! The HTTP side of a host: the API under `/v1`, the pages, who may use them, metrics, and the directory of declared manifests.
//!
//! It is everything between a socket and the engine. It runs no steps and keeps no state of its own: lasting state goes
//! through the conductor.
//!
//! # Where to start reading
//! Each module imports only from those below it in this list.
//! - `serve`: how a member starts, and how it stops. `worker`: the same for a worker, which passes requests on to members.
//! - `pages`: what browsers show, from the files in `templates/` and `assets/`.
//! - `api`: the routes, and their description for `openapi.json`.
//! - `listen`: sockets, TLS, limits of connections. `duties`: declared manifests, retention, leadership, sampling metrics.
//! - `setup`: edits the manifest of a watch for the forms, and gets the first messages of a new sensor.
//! - `admission`: the path from the text of a manifest to an inquiry.
//! - `notices`: the queue of notices, and the services that receive them.
//! - `queries`: reads on behalf of a principal, without HTTP.
//! - `app`: the state that all of these share.
//! - `gate`: keys, roles, policies, rates. `plugins`, `quota`, `hub` (streams of events), `metrics`,
//!   `workers` (those that connect to this member): other parts of that state.

mod admission;
pub mod api;
mod app;
mod clock;
mod config;
mod cors;
mod duties;
mod error;
mod gate;
mod hub;
mod listen;
mod metrics;
mod notices;
mod pages;
mod plugins;
mod problem;
mod queries;
mod quota;
mod ready;
mod saved;
mod serve;
mod setup;
mod systemd;
mod violation;
mod worker;
mod workers;
mod yielding;

pub use config::{ServerConfig, TlsFiles};
pub use cors::{InvalidOrigin, Origin};
pub use error::ServerError;
pub use inquisitor_executor::catalogue::PluginFiles;
pub use notices::send_verdicts;
pub use problem::Problem;
pub use serve::{INCOMING, Parts, serve};
pub use violation::{Cause, Remedy, Violation};
pub use worker::{WorkerParts, serve_worker};
