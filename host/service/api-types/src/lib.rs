//! The JSON of the HTTP API, for the host that writes it and for the command line that reads it.
//!
//! There is one module for each resource. This crate does no I/O, and knows neither the server nor the conductor. The names and the
//! comments of its types are published in `openapi.json`.

pub mod alarms;
pub mod events;
pub mod failures;
pub mod imports;
pub mod inquiries;
pub mod keys;
pub mod late;
pub mod layouts;
pub mod ledger;
pub mod manifests;
pub mod page;
pub mod pauses;
pub mod periods;
pub mod plugins;
pub mod policy;
pub mod problem;
pub mod raft;
pub mod range_report;
pub mod readings;
pub mod receivers;
pub mod roles;
pub mod rollouts;
pub mod rows;
pub mod signatures;
pub mod sites;
pub mod status;
pub mod storage;
pub mod templates;
pub mod tenants;
pub mod time;
pub mod units;
pub mod violation;
