//! Reads the state of the host on behalf of a principal.
//!
//! Each query asks the gate first, and returns a view or a `Problem`. Queries know no routes, headers or bodies, so the API and
//! any other front end get the same answers under the same rules.

pub(crate) mod alarms;
pub(crate) mod board;
pub(crate) mod bundle;
pub(crate) mod chart;
pub(crate) mod entry;
pub(crate) mod inquiries;
pub(crate) mod keys;
pub(crate) mod ledger;
pub(crate) mod manifests;
pub(crate) mod measurements;
pub mod page;
pub(crate) mod pauses;
pub(crate) mod periods;
pub(crate) mod plan;
pub(crate) mod plugin_use;
pub(crate) mod plugins;
pub(crate) mod range;
pub(crate) mod readings;
pub(crate) mod receivers;
mod recent;
pub(crate) mod status;
pub(crate) mod tenants;
pub(crate) mod watches;
