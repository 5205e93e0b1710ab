//! The sites of a centre.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use inquisitor_model::finding::Verdict;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::templates::AppliedTemplates;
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

/// A host that reads the instruments of some watches, and whose log this host copies.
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
    /// Its labels.
    #[serde(default)]
    pub labels: BTreeMap<String, String>,
    /// Its values for the placeholders of templates.
    #[serde(default)]
    pub values: BTreeMap<String, String>,
    /// The names of this host's receivers that the site gets.
    #[serde(default)]
    pub given_receivers: BTreeSet<String>,
    /// The number of open alarms of its watches.
    #[serde(default)]
    pub open_alarms: u64,
    /// The number of their alarms that nobody has acknowledged, whether open or not.
    #[serde(default)]
    pub unacknowledged_alarms: u64,
    /// The present verdict of each watch that has one, by manifest id.
    #[serde(default)]
    pub verdicts: BTreeMap<String, Verdict>,
    /// The watches that are not what their templates say.
    #[serde(default)]
    pub template_problems: Vec<WatchProblem>,
}

impl SiteSummary {
    /// Returns everything that is wrong at the site, apart from its alarms and its link.
    pub fn problems(&self) -> impl Iterator<Item = &WatchProblem> {
        self.report.iter().flat_map(|report| &report.problems).chain(&self.template_problems)
    }

    /// Returns the alarms that need a person, such as `2 open`.
    pub fn alarms_in_words(&self) -> String {
        match (self.open_alarms, self.unacknowledged_alarms) {
            (0, 0) => "none".to_owned(),
            (0, unacknowledged) => format!("{unacknowledged} to acknowledge"),
            (open, _) => format!("{open} open"),
        }
    }

    /// Returns the worst verdict of its watches.
    pub fn worst_verdict(&self) -> Option<Verdict> {
        self.verdicts.values().copied().max_by_key(|verdict| verdict.severity())
    }

    /// Returns a key that sorts the sites which most need a person to the front.
    pub fn worst_first(&self) -> impl Ord + use<> {
        Reverse((
            self.open_alarms > 0,
            self.state == SiteState::Unreachable,
            self.problems().next().is_some(),
            self.unacknowledged_alarms > 0,
            self.worst_verdict().map_or(0, Verdict::severity),
            self.state != SiteState::Connected,
            self.open_alarms,
        ))
    }
}

/// What a site has last said about itself.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct SiteReport {
    /// When it said so (RFC 3339).
    #[schema(value_type = String)]
    pub contact: Rfc3339,
    /// The number of readings that it had yet to send.
    pub backlog_readings: u64,
    /// The bytes that those took in its store.
    pub backlog_bytes: u64,
    /// How far its clock is ahead of this host's, in seconds.
    pub clock_offset_seconds: f64,
    /// Its release.
    pub version: String,
    /// The receivers that it tells itself.
    pub receivers: Vec<String>,
    /// What keeps it from running its watches as they are written, or from delivering their readings.
    pub problems: Vec<WatchProblem>,
}

/// Something that is wrong at a site.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WatchProblem {
    /// The manifest id of the watch. It is empty if the problem concerns the whole site.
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
    /// Labels to set. An empty text removes one.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub labels: BTreeMap<String, String>,
    /// Values to set, for the placeholders of templates. An empty text removes one.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub values: BTreeMap<String, String>,
    /// The names of all receivers that the site gets, with their passwords. Only an administrator may change them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub receivers: Option<BTreeSet<String>>,
    /// What the line grants at the site, beside what the site's watches and receivers need: `tcp=HOST:PORT`, `udp=…`, `http=…`,
    /// `serial=NAME` or `files=PATH`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub grants: Vec<String>,
}

/// A change of a site. What it does not name stays.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SiteChange {
    /// How long a period waits for the site's readings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wait: Option<String>,
    /// Labels to set. An empty text removes one.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub labels: BTreeMap<String, String>,
    /// Values to set, for the placeholders of templates. An empty text removes one.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub values: BTreeMap<String, String>,
    /// The names of all receivers that the site gets, with their passwords. Only an administrator may change them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub receivers: Option<BTreeSet<String>>,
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
    /// The watches that the site has got from templates.
    #[serde(default)]
    pub templates: AppliedTemplates,
}
