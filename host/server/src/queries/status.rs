//! The status of the host and of its cluster.

use inquisitor_conductor::{RaftStatus as Raft, Volume};
use inquisitor_journal::Journal as _;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::inquiries::LedgerCheckpoint;
use crate::app::{App, NO_SLOTS};
use crate::gate::{Action, Principal};
use crate::problem::{Problem, Result};
use crate::ready::Checked;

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

impl Ready {
    /// Ready, unless there are reasons against it.
    pub(crate) fn unless(reasons: Vec<String>) -> Self {
        let status = if reasons.is_empty() { "ready" } else { "not-ready" };
        Self { status: status.to_owned(), reasons, waits_for_peers: None }
    }
}

/// The answer to a readiness probe. Anybody may ask.
pub(crate) async fn probe(app: &App) -> Ready {
    let reasons = app.readiness.reasons(&app.conductor).await;
    if !reasons.is_empty() && app.readiness.checked() == Checked::LacksPeers {
        return Ready { waits_for_peers: Some(reasons.join("; ")), ..Ready::unless(Vec::new()) };
    }
    Ready::unless(reasons)
}

/// How the cluster stands, as this member sees it. Anybody may ask.
pub(crate) async fn raft(app: &App) -> Result<Raft> {
    app.conductor.status().await.map_err(|error| Problem::internal(&error))
}

/// The disk of this member.
pub(crate) struct Storage {
    pub(crate) volume: Volume,
    /// When this member last finished a backup, in seconds since the Unix epoch.
    pub(crate) last_backup: Option<u64>,
}

/// The host at a glance, for keys above tenants.
pub(crate) async fn host(app: &App, principal: &Principal) -> Result<(HostStatus, Storage)> {
    let _permit = app.gate.permit(principal, Action::HostRead, "", None).await?;
    let checkpoint = app.conductor.checkpoint().await?;
    let sizes = app.conductor.sizes().await.map_err(|error| Problem::internal(&error))?;
    let (counts, registry) = (app.execution.dispatcher.counts(), app.conductor.registry());
    let workers = app.execution.workers.connected().into_iter();
    let workers = workers.map(|one| WorkerStatus {
        name: one.name,
        slots: one.slots.into(),
        running: one.running as u64,
    });
    let mut warnings = app.config.warnings();
    if app.conductor.leads_in().is_some() && app.execution.engine.step_slots() == 0 {
        warnings.push(NO_SLOTS.to_owned());
    }
    let status = HostStatus {
        workers: workers.collect(),
        warnings,
        version: env!("CARGO_PKG_VERSION").to_owned(),
        uptime_seconds: app.readiness.started.elapsed().as_secs(),
        ready: Ready::unless(app.readiness.reasons(&app.conductor).await),
        raft: raft(app).await?,
        ledger: LedgerCheckpoint { size: checkpoint.size, root: checkpoint.root.to_string() },
        inquiries: InquiryCounts {
            total: sizes.inquiries,
            unfinished: sizes.unfinished,
            running: counts.running as u64,
            queued: counts.queued as u64,
            continuous: counts.continuous as u64,
        },
        plugins: PluginCounts {
            installed: app.plugins.catalogue.installed().len() as u64,
            broken: app.plugins.catalogue.broken().len() as u64,
        },
        tenants: registry.tenants().count() as u64,
        keys: registry.keys().count() as u64,
        event_streams: app.hub.open_streams() as u64,
        stores: StoreBytes { log: sizes.log_bytes, state: sizes.state_bytes, blobs: sizes.blob_bytes },
    };
    Ok((status, Storage { volume: sizes.volume, last_backup: app.backups.last_finished() }))
}
