//! The health, the readiness and the status of a host.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::inquiries::LedgerCheckpoint;
use crate::raft::Raft;

/// The answer of a host that lives.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Health {
    /// Always `ok`.
    #[schema(example = "ok")]
    pub status: String,
}

/// Whether the host should be sent requests.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Ready {
    /// `ready` or `not-ready`.
    #[schema(example = "ready")]
    pub status: String,
    /// Why it is not ready; empty if it is.
    pub reasons: Vec<String>,
    /// Present if the host says that it is ready only so that Kubernetes creates its peers. It cannot answer requests yet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waits_for_peers: Option<String>,
}

impl Ready {
    /// Returns "ready" if `reasons` is empty, and "not-ready" otherwise.
    pub fn unless(reasons: Vec<String>) -> Self {
        let status = if reasons.is_empty() { "ready" } else { "not-ready" };
        Self { status: status.to_owned(), reasons, waits_for_peers: None }
    }
}

/// The host at a glance.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct HostStatus {
    /// Version of the host.
    #[schema(example = "0.1.0")]
    pub version: String,
    /// Seconds since it was started.
    pub uptime_seconds: u64,
    /// Whether it should be sent requests, and what is missing if not.
    pub ready: Ready,
    /// How the cluster stands, as this member sees it.
    pub raft: Raft,
    /// The ledger as it stands here.
    pub ledger: LedgerCheckpoint,
    /// Inquiries, in all and on this member.
    pub inquiries: InquiryCounts,
    /// Plugins of this host.
    pub plugins: PluginCounts,
    /// Number of tenants.
    pub tenants: u64,
    /// Number of keys, revoked ones included.
    pub keys: u64,
    /// Streams of events that are open here.
    pub event_streams: u64,
    /// Bytes on this member's disk.
    pub stores: StoreBytes,
    /// The workers that take steps from this member. Only the leader has any.
    #[serde(default)]
    pub workers: Vec<WorkerStatus>,
    /// What an operator should change, although the host works.
    #[serde(default)]
    pub warnings: Vec<String>,
}

/// A worker that takes steps.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WorkerStatus {
    /// Its name in leases.
    #[schema(example = "worker/inquisitor-api-5d4f-x2k9p")]
    pub name: String,
    /// How many steps it runs at once at most.
    pub slots: u64,
    /// How many it runs now.
    pub running: u64,
}

/// Numbers of inquiries.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct InquiryCounts {
    /// Ever submitted.
    pub total: u64,
    /// Not ended.
    pub unfinished: u64,
    /// Driven on this member, without the continuous ones.
    pub running: u64,
    /// Waiting on this member for their turn.
    pub queued: u64,
    /// Continuous ones that are driven on this member.
    pub continuous: u64,
}

/// Numbers of plugins.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PluginCounts {
    /// Installed, of all tenants.
    pub installed: u64,
    /// Unusable; the host's log says why.
    pub broken: u64,
}

/// Bytes on this member's disk, by store.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StoreBytes {
    /// The log of consensus.
    pub log: u64,
    /// The state that results from the log.
    pub state: u64,
    /// Components, manifests, readings, transcripts and reports.
    pub blobs: u64,
}
