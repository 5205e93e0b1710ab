//! The health, the readiness and the status of a host.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::inquiries::LedgerCheckpoint;
use crate::raft::Raft;

/// The response to a health check.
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
    /// Why the host is not ready; empty if it is ready.
    pub reasons: Vec<String>,
    /// Present if the host reports `ready` only so that Kubernetes creates its peers. Such a host cannot
    /// answer requests yet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waits_for_peers: Option<String>,
}

impl Ready {
    /// Returns the status `ready` if `reasons` is empty, and `not-ready` otherwise.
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
    /// Whether the host is ready for requests, and the reasons if it is not.
    pub ready: Ready,
    /// The status of the cluster, as this member sees it.
    pub raft: Raft,
    /// The current checkpoint of this member's ledger.
    pub ledger: LedgerCheckpoint,
    /// Numbers of inquiries, in total and on this member.
    pub inquiries: InquiryCounts,
    /// Plugins of this host.
    pub plugins: PluginCounts,
    /// Number of tenants.
    pub tenants: u64,
    /// Number of keys, revoked ones included.
    pub keys: u64,
    /// Number of event streams that are open on this member.
    pub event_streams: u64,
    /// Bytes on this member's disk.
    pub stores: StoreBytes,
    /// The workers that run steps for this member. Only the leader has workers.
    #[serde(default)]
    pub workers: Vec<WorkerStatus>,
    /// Problems that an operator should fix, although the host works.
    #[serde(default)]
    pub warnings: Vec<String>,
}

/// A worker that runs steps.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WorkerStatus {
    /// The worker's name, as it appears in leases.
    #[schema(example = "worker/inquisitor-api-5d4f-x2k9p")]
    pub name: String,
    /// Maximum number of steps that the worker runs at the same time.
    pub slots: u64,
    /// Number of steps that the worker is running now.
    pub running: u64,
}

/// Numbers of inquiries.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct InquiryCounts {
    /// Number of inquiries that were ever submitted.
    pub total: u64,
    /// Number of inquiries that have not ended.
    pub unfinished: u64,
    /// Number of inquiries that this member is running, not counting continuous inquiries.
    pub running: u64,
    /// Number of inquiries that wait in this member's queue.
    pub queued: u64,
    /// Number of continuous inquiries that this member is running.
    pub continuous: u64,
}

/// Numbers of plugins.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PluginCounts {
    /// Number of installed plugins, over all tenants.
    pub installed: u64,
    /// Number of plugins that cannot be used. The host's log gives the reasons.
    pub broken: u64,
}

/// Bytes on this member's disk, by store.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StoreBytes {
    /// Size of the Raft log.
    pub log: u64,
    /// Size of the state that is built from the Raft log.
    pub state: u64,
    /// Total size of the components, manifests, readings, transcripts and reports.
    pub blobs: u64,
}
