//! The status of the host and of its cluster.

use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::{Action, Principal};
use inquisitor_access::keys;
use inquisitor_api_types::inquiries::LedgerCheckpoint;
use inquisitor_api_types::raft::{FormatSwitch, Member, Raft};
use inquisitor_api_types::status::{
    HostStatus, InquiryCounts, PluginCounts, Ready, StoreBytes, WorkerStatus,
};
use inquisitor_conductor::{MemberStatus, PendingSwitch, Volume};
use inquisitor_journal::Journal as _;
use inquisitor_values::Timestamp;

use crate::ready::Checked;
use crate::state::App;

/// Answers a readiness probe. The probe needs no authentication.
pub async fn probe(app: &App) -> Ready {
    let reasons = app.readiness.reasons(&app.conductor).await;
    if !reasons.is_empty() && app.readiness.checked() == Checked::LacksPeers {
        return Ready { waits_for_peers: Some(reasons.join("; ")), ..Ready::unless(Vec::new()) };
    }
    Ready::unless(reasons)
}

/// Returns the cluster's status as this member sees it. No key is required.
pub async fn raft(app: &App) -> Result<Raft> {
    let status = app.conductor.status().await.map_err(|error| AppError::internal(&error))?;
    Ok(Raft {
        name: status.name,
        node_id: status.node_id,
        cluster: status.cluster,
        role: status.role,
        has_leader: status.has_leader,
        last_contact_ms: status.last_contact_ms,
        members: status.members.into_iter().map(member).collect(),
        obstacles: status.obstacles,
        term: status.term,
        leader: status.leader,
        last_log_index: status.last_log_index,
        applied_index: status.applied_index,
        snapshot_index: status.snapshot_index,
        purged_index: status.purged_index,
        state_hash: status.state_hash,
        data_format: status.data_format,
        newest_format: status.newest_format,
        format_switch: app.conductor.pending_switch().map(format_switch),
    })
}

fn format_switch(pending: PendingSwitch) -> FormatSwitch {
    FormatSwitch { format: pending.format.0, obstacles: pending.obstacles }
}

fn member(status: MemberStatus) -> Member {
    Member {
        name: status.name,
        node_id: status.node_id,
        address: status.address,
        voter: status.voter,
        leader: status.leader,
        matched_index: status.matched_index,
        lag: status.lag,
        last_contact_ms: status.last_contact_ms,
        problem: status.problem,
        newest_format: status.newest_format,
        clock_offset_ms: status.clock_offset_ms,
    }
}

/// The disk space and the last backup of this member.
pub struct Storage {
    /// The size and free space of the volume that holds this member's Raft log.
    pub volume: Volume,
    /// When this member last finished a backup, in seconds since the Unix epoch.
    pub last_backup: Option<u64>,
}

/// Returns an overview of the host's status. Only keys that are not limited to one tenant may read it.
pub async fn host(app: &App, principal: &Principal) -> Result<(HostStatus, Storage)> {
    let _permit = app.gate.permit(principal, Action::HostRead, "", None).await?;
    let checkpoint = app.conductor.checkpoint().await?;
    let sizes = app.conductor.sizes().await.map_err(|error| AppError::internal(&error))?;
    let counts = app.execution.dispatcher.counts();
    let registry = app.conductor.registry();
    let workers = app.execution.workers.connected().into_iter();
    let workers = workers.map(|one| WorkerStatus {
        name: one.name,
        slots: one.slots.into(),
        running: one.running as u64,
    });
    let mut warnings = app.config.warnings();
    warnings.extend(app.why_no_step_runs().map(str::to_owned));
    if let Some(pending) = app.conductor.pending_switch() {
        warnings.push(format!("this member does no work yet: {}", pending.obstacles.join("; ")));
    }
    if app.conductor.is_rehearsal() {
        warnings.push(
            "this host was restored as a rehearsal, so it watches nothing and tells nobody; to replace the old host, restore \
             the backup again with --resume"
                .to_owned(),
        );
    }
    warnings.extend(registry.keys().filter_map(|key| keys::expiry_warning(key, Timestamp::now())));
    for locked in app.conductor.locked_secrets().await? {
        warnings.push(format!(
            "no key decrypts {locked}, so it does not work; add the key that encrypted it to SECRETS_KEY, or enter it again"
        ));
    }
    if app.conductor.storage_report().await?.is_damaged() {
        warnings.push("stored data are damaged; `inquisitor storage check` names them".to_owned());
    }
    if super::storage::stops_watches(app) {
        warnings.push(
            "the disk is full, so no readings are stored; make room on the data directory's volume"
                .to_owned(),
        );
    }
    warnings.extend(app.execution.engine.overload());
    for name in app.conductor.members_with_other_ledger() {
        warnings.push(format!(
            "the member `{name}` has another ledger, so the cluster has lost changes that it had confirmed; see \"A member \
             from an older copy\" in the manual"
        ));
    }
    let members = app.conductor.probe_members().await.into_iter().map(member).collect();
    let status = HostStatus {
        workers: workers.collect(),
        warnings,
        version: env!("CARGO_PKG_VERSION").to_owned(),
        uptime_seconds: app.readiness.started.elapsed().as_secs(),
        ready: Ready::unless(app.readiness.reasons(&app.conductor).await),
        raft: Raft { members, ..raft(app).await? },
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
