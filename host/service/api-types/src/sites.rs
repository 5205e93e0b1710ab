//! The sites of a centre.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::time::Rfc3339;

/// Whether a site reaches its centre.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum SiteState {
    /// No computer has joined yet.
    NotJoined,
    /// The site's key was revoked.
    Revoked,
    /// The site has reported within the last 30 seconds.
    Connected,
    /// The site has stopped reporting.
    Unreachable,
}

impl SiteState {
    /// Returns the state as people read it.
    pub fn in_words(self) -> &'static str {
        match self {
            Self::NotJoined => "not joined",
            Self::Revoked => "revoked",
            Self::Connected => "connected",
            Self::Unreachable => "unreachable",
        }
    }
}

/// A host that reads the instruments of some watches, and forwards their readings.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct SiteSummary {
    /// The name by which manifests refer to it.
    pub name: String,
    /// Whether it reaches this host.
    pub state: SiteState,
    /// How long a period waits for its readings, in seconds.
    pub wait_seconds: u64,
    /// The time up to which its readings have arrived, or are no longer waited for (RFC 3339).
    #[schema(value_type = String)]
    pub settled_until: Rfc3339,
    /// The manifest ids of its running watches.
    pub watches: Vec<String>,
    /// What it has last said about itself; `null` before its first contact.
    pub report: Option<SiteReport>,
}

/// What a site has last said about itself.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct SiteReport {
    /// When it said so (RFC 3339).
    #[schema(value_type = String)]
    pub contact: Rfc3339,
    /// The number of readings that it had yet to forward.
    pub backlog_readings: u64,
    /// The bytes that those took in its store.
    pub backlog_bytes: u64,
    /// How far its clock is ahead of this host's, in seconds.
    pub clock_offset_seconds: f64,
    /// Its release.
    pub version: String,
    /// The receivers that it tells itself.
    pub receivers: Vec<String>,
    /// What keeps it from running its watches as they are written.
    pub problems: Vec<WatchProblem>,
}

/// A reason why a site does not run a watch as it is written.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WatchProblem {
    /// The manifest id of the watch.
    pub watch: String,
    /// The reason, with the commands that would remove it at the site.
    pub message: String,
}

/// The sites of a tenant.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Sites {
    /// Sorted by name.
    pub items: Vec<SiteSummary>,
}

/// A request for the code with which a computer becomes a site.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewSite {
    /// Letters, digits, `-` and `_`. If the site exists, the code is for a computer that replaces its present one.
    #[schema(example = "north")]
    pub name: String,
    /// How long a period waits for the site's readings. A new site gets `7d`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wait: Option<String>,
    /// The address at which the site reaches this host. It counts only if the host has no `EXTERNAL_URL`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<String>,
}

/// The code with which a computer becomes a site. It is not shown again.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SiteInvitation {
    /// The value of `--join` or `JOIN`, which has this host's address and the code.
    pub join: String,
    /// The line to run at the site.
    pub command: String,
    /// When the code stops working (RFC 3339).
    #[schema(value_type = String)]
    pub expires: Rfc3339,
    /// Why a site on another machine cannot use the address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub warning: Option<String>,
}
