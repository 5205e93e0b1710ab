//! The gauges that describe the current state of the host. They are set at each scrape.

use inquisitor_access::error::Result;
use inquisitor_conductor::Volume;
use inquisitor_executor::LocalExecutor;
use prometheus::{IntCounter, IntGauge, IntGaugeVec};

use super::families::{Families, gauge};

/// The values that are read when Prometheus scrapes.
pub struct Gauges {
    pub(crate) leader: IntGauge,
    pub(crate) has_leader: IntGauge,
    pub(crate) term: IntGauge,
    pub(crate) last_log_index: IntGauge,
    pub(crate) applied_index: IntGauge,
    pub(crate) snapshot_index: IntGauge,
    pub(crate) peer_lag: IntGaugeVec,
    pub(crate) peer_clock_offset: IntGaugeVec,
    pub(crate) voters: IntGauge,
    pub(crate) voters_reachable: IntGauge,
    pub(crate) data_ephemeral: IntGauge,
    pub(crate) ledger_forked: IntGauge,
    pub(crate) workers: IntGauge,
    pub(crate) step_slots: IntGauge,
    pub(crate) steps_waiting: IntGauge,
    pub(crate) running: IntGauge,
    pub(crate) queued: IntGauge,
    pub(crate) continuous: IntGauge,
    calls: IntGauge,
    open_breakers: IntGauge,
    sessions: IntGauge,
    sessions_bytes: IntGauge,
    sessions_max_bytes: IntGauge,
    sessions_refused: IntCounter,
    /// Number of steps that run on this host under a lease from the leader.
    pub leased: IntGauge,
    pub(crate) inquiries: IntGauge,
    pub(crate) unfinished: IntGauge,
    pub(crate) ledger_entries: IntGauge,
    pub(crate) blobs: IntGauge,
    pub(crate) store_bytes: IntGaugeVec,
    pub(crate) store_used_bytes: IntGaugeVec,
    volume_free_bytes: IntGaugeVec,
    volume_size_bytes: IntGaugeVec,
    pub(crate) event_streams: IntGauge,
    pub(crate) longest_stall: IntGauge,
    pub(crate) last_backup: IntGauge,
    pub(crate) store_lost: IntGaugeVec,
    pub(crate) store_repairs: IntCounter,
    pub(crate) last_store_check: IntGauge,
    pub(crate) alarm_receivers_failing: IntGauge,
    pub(crate) backlog: IntGauge,
}

impl Gauges {
    /// Reads the values that members and workers have in common.
    pub fn read_executor(&self, executor: &LocalExecutor) {
        self.calls.set(gauge(executor.call_slots().taken() as u64));
        self.open_breakers.set(gauge(executor.open_breakers() as u64));
        let sessions = executor.kept_sessions();
        self.sessions.set(gauge(sessions.count as u64));
        self.sessions_bytes.set(gauge(sessions.bytes));
        self.sessions_max_bytes.set(gauge(sessions.max_bytes));
        self.sessions_refused.inc_by(sessions.refused.saturating_sub(self.sessions_refused.get()));
    }

    pub(super) fn new(add: &Families<'_>) -> Result<Self, prometheus::Error> {
        let build = add.gauges(
            "inquisitor_build_info",
            "Always 1; the labels say which program this is.",
            &["version", "os", "arch"],
        )?;
        build
            .with_label_values(&[env!("CARGO_PKG_VERSION"), std::env::consts::OS, std::env::consts::ARCH])
            .set(1);
        Ok(Self {
            leader: add.gauge("inquisitor_raft_leader", "1 on the member that leads, 0 on the others.")?,
            has_leader: add.gauge(
                "inquisitor_raft_has_leader",
                "1 where this member knows a leader, 0 where it does not.",
            )?,
            term: add.gauge("inquisitor_raft_term", "Current term of consensus.")?,
            last_log_index: add
                .gauge("inquisitor_raft_last_log_index", "Index of the last entry of this member's log.")?,
            applied_index: add
                .gauge("inquisitor_raft_applied_index", "Index of the last entry that is applied here.")?,
            snapshot_index: add.gauge(
                "inquisitor_raft_snapshot_index",
                "Index of the last entry in this member's last snapshot; 0 before the first.",
            )?,
            peer_lag: add.gauges(
                "inquisitor_raft_peer_lag_entries",
                "Entries of the log that a member is not known to hold; on the leader alone.",
                &["peer"],
            )?,
            peer_clock_offset: add.gauges(
                "inquisitor_raft_peer_clock_offset_seconds",
                "Whole seconds by which a member's clock is ahead of the leader's; on the leader alone.",
                &["peer"],
            )?,
            voters: add.gauge("inquisitor_raft_voters", "Members that vote, as this member knows them.")?,
            voters_reachable: add.gauge(
                "inquisitor_raft_voters_reachable",
                "Voters that answer the leader, which counts itself; 0 on other members.",
            )?,
            ledger_forked: add.gauge("inquisitor_ledger_forked", "1 if this member has another ledger than its cluster.")?,
            data_ephemeral: add.gauge(
                "inquisitor_data_ephemeral",
                "1 if the data directory lies on the container's own file system.",
            )?,
            workers: add.gauge("inquisitor_workers", "Workers that take steps from the leader; 0 on other members.")?,
            step_slots: add.gauge(
                "inquisitor_step_slots",
                "Steps that all members and workers together can run at once; 0 on members that do not lead.",
            )?,
            steps_waiting: add.gauge("inquisitor_steps_waiting", "Attempts at steps that wait here for a slot on any host.")?,
            running: add.gauge(
                "inquisitor_inquiries_running",
                "Inquiries that run once and are being driven here.",
            )?,
            queued: add.gauge("inquisitor_inquiries_queued", "Inquiries that wait to be driven here.")?,
            continuous: add
                .gauge("inquisitor_inquiries_continuous", "Continuous inquiries that are driven here.")?,
            calls: add
                .gauge("inquisitor_instrument_calls_in_flight", "Calls of instruments that run here now.")?,
            sessions: add.gauge(
                "inquisitor_instrument_sessions",
                "Instruments that stay open here between their rounds or steps.",
            )?,
            sessions_bytes: add
                .gauge("inquisitor_instrument_sessions_bytes", "Memory of the instruments that stay open here.")?,
            sessions_max_bytes: add.gauge(
                "inquisitor_instrument_sessions_max_bytes",
                "Memory that the open instruments of all tenants may have; one tenant gets three quarters.",
            )?,
            sessions_refused: add.counter(
                "inquisitor_instrument_sessions_refused_total",
                "Rounds and steps after which an instrument was disconnected, because the host had no room for it.",
            )?,
            open_breakers: add.gauge(
                "inquisitor_breakers_open",
                "Instruments that are left alone for a while because they failed too often in a row.",
            )?,
            leased: add.gauge(
                "inquisitor_leased_steps_running",
                "Attempts at steps that run here because the leader leased them to this host.",
            )?,
            inquiries: add.gauge("inquisitor_inquiries", "Inquiries that were ever submitted.")?,
            unfinished: add
                .gauge("inquisitor_inquiries_unfinished", "Inquiries that have not ended, on any member.")?,
            ledger_entries: add
                .gauge("inquisitor_ledger_entries", "Entries of the ledger as it stands here.")?,
            blobs: add.gauge("inquisitor_store_blobs", "Blobs that are kept here.")?,
            store_bytes: add.gauges(
                "inquisitor_store_bytes",
                "Bytes on this member's disk, by store: log, state or blobs.",
                &["store"],
            )?,
            store_used_bytes: add.gauges(
                "inquisitor_store_used_bytes",
                "Bytes of the entries and rows in the files, by store: log or state; and ledger, the part of the state that stays for ever.",
                &["store"],
            )?,
            volume_free_bytes: add.gauges(
                "inquisitor_volume_free_bytes",
                "Bytes that are free on the volume of a folder: data or artifacts.",
                &["folder"],
            )?,
            volume_size_bytes: add.gauges(
                "inquisitor_volume_size_bytes",
                "Bytes that the volume of a folder has: data or artifacts.",
                &["folder"],
            )?,
            event_streams: add.gauge("inquisitor_event_streams", "Streams of events that are open here.")?,
            longest_stall: add.gauge(
                "inquisitor_inquiry_longest_stall_seconds",
                "The longest time in which one of the inquiries that run once here has begun and ended no step.",
            )?,
            alarm_receivers_failing: add.gauge(
                "inquisitor_alarm_receivers_failing",
                "Receivers that did not accept the last notice of an alarm; 0 on members that do not lead.",
            )?,
            backlog: add
                .gauge("inquisitor_backlog_readings", "Readings that this host has yet to send; 0 unless it is a site.")?,
            store_lost: add.gauges(
                "inquisitor_store_lost",
                "Stored items that are damaged and were not repaired, by kind: blob or page.",
                &["kind"],
            )?,
            store_repairs: add.counter("inquisitor_store_repairs_total", "Damaged pages and files that were repaired.")?,
            last_store_check: add.gauge(
                "inquisitor_store_last_check_timestamp_seconds",
                "Unix time at which this member last finished reading all its data; 0 before the first time.",
            )?,
            last_backup: add.gauge(
                "inquisitor_last_backup_timestamp_seconds",
                "Unix time at which this member last finished a backup; 0 before the first.",
            )?,
        })
    }

    pub(crate) fn volume(&self, folder: &str, volume: Volume) {
        self.volume_free_bytes.with_label_values(&[folder]).set(gauge(volume.free));
        self.volume_size_bytes.with_label_values(&[folder]).set(gauge(volume.size));
    }
}
