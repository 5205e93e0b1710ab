//! The HTTP side of a host: the API under `/v1`, who may use it, metrics, and the directory of declared manifests.
//!
//! It is everything between a socket and the engine. It runs no steps and keeps no state of its own: lasting state goes
//! through the conductor. Only `gate` decides what a request may do.
//!
//! # Where to start reading
//! - `app`: what every handler shares; `serve`: how a host starts, and how it stops.
//! - `listen`: sockets, TLS, limits of connections; `gate`: keys, roles, policies, rates, decisions.
//! - `api`: one file for each resource, with its types, its routes and their description for `openapi.json`.
//! - `hub`: streams of events; `declared`: reconciling the directory of manifests; `metrics`: what Prometheus reads.

pub mod api;
mod app;
mod config;
mod declared;
mod error;
mod gate;
mod hub;
mod leadership;
mod listen;
mod metrics;
mod problem;
mod quota;
mod ready;
mod retention;
mod serve;
mod violation;
mod worker;
mod yielding;

pub use config::{ServerConfig, TlsFiles};
pub use error::ServerError;
pub use inquisitor_engine::catalogue::PluginFiles;
pub use listen::Origin;
pub use problem::Problem;
pub use serve::{INCOMING, Parts, serve};
pub use violation::{Cause, Remedy, Violation};
