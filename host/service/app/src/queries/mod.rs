//! Reads the state of the host on behalf of a principal.
//!
//! Each query checks access with the gate first, and returns a view or an `AppError`. Queries know no routes,
//! headers or bodies, so the API and any other front end get the same answers under the same rules.

pub mod alarms;
pub mod board;
pub mod bundle;
pub mod captures;
pub mod chart;
pub mod consistency;
pub mod daily_check;
pub mod entry;
pub mod events;
pub mod failures;
pub mod history;
pub mod inquiries;
pub mod keys;
pub mod labels;
pub mod layouts;
pub mod ledger;
pub mod manifests;
pub mod measurements;
pub mod names;
pub mod outages;
pub mod page;
pub mod pauses;
pub mod periods;
pub mod plan;
pub mod plugin_use;
pub mod plugins;
mod present_values;
pub mod procedures;
pub mod pushes;
pub mod range;
pub mod range_report;
pub mod readings;
pub mod receivers;
mod recent;
pub mod reviews;
pub mod scope;
pub mod search;
pub mod sensors;
pub mod sign_offs;
pub mod sites;
pub mod status;
pub mod storage;
pub mod tenants;
pub mod trail;
pub mod units;
pub mod watches;
