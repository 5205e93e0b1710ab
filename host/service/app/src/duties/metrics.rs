//! Samples the state of the host when Prometheus scrapes it.

use std::time::{Duration, Instant};

use bytes::Bytes;
use inquisitor_access::error::{AppError, Result};
use inquisitor_conductor::Volume;
use inquisitor_journal::execution::WORKER_PREFIX;
use inquisitor_resources::bulkhead::Bulkhead;
use inquisitor_values::Timestamp;

use crate::metrics::gauge;
use crate::state::App;

/// How long the metrics text is cached. The cache limits the cost of scrapes, which anybody may request at
/// any rate.
const REUSE_FOR: Duration = Duration::from_millis(100);

/// The folder for reports may be a network share that does not answer.
static REPORT_FOLDER: Bulkhead = Bulkhead::new(1);
const FOLDER_TIMEOUT: Duration = Duration::from_secs(1);

/// All metrics of the host, in the text format of Prometheus.
pub async fn scrape(app: &App) -> Result<Bytes> {
    let mut last = app.caches.metrics.lock().await;
    if let Some((_, text)) = last.as_ref().filter(|(written, _)| written.elapsed() < REUSE_FOR) {
        return Ok(text.clone());
    }
    let began = Instant::now();
    app.metrics.plugins(&app.plugins.catalogue.installed());
    sample(app).await;
    let text = app.metrics.text().map_err(|error| AppError::internal(&error))?;
    Ok(last.insert((began, text.into())).1.clone())
}

/// Sets the gauges. If a value cannot be read, the reason is logged and the gauge keeps its old value. Only
/// the leadership gauges are set to zero instead.
async fn sample(app: &App) {
    let gauges = &app.metrics.gauges;
    match app.conductor.status().await {
        Ok(status) => {
            gauges.leader.set(i64::from(status.role == "leader"));
            gauges.has_leader.set(i64::from(status.has_leader));
            gauges.term.set(gauge(status.term));
            gauges.last_log_index.set(gauge(status.last_log_index.unwrap_or(0)));
            gauges.applied_index.set(gauge(status.applied_index.unwrap_or(0)));
            gauges.snapshot_index.set(gauge(status.snapshot_index.unwrap_or(0)));
            gauges.voters.set(gauge(status.members.iter().filter(|member| member.voter).count() as u64));
            // Reset the gauge first, because members can join and leave, and only the leader knows their lag.
            gauges.peer_lag.reset();
            gauges.peer_clock_offset.reset();
            for member in &status.members {
                app.metrics.member(&member.name);
            }
            for member in status.members.iter().filter(|member| member.name != status.name) {
                if let Some(offset) = member.clock_offset_ms {
                    gauges.peer_clock_offset.with_label_values(&[&member.name]).set(offset / 1000);
                }
                if let Some(lag) = member.lag {
                    gauges.peer_lag.with_label_values(&[&member.name]).set(gauge(lag));
                }
            }
        }
        Err(error) => {
            // If the state is unknown, do not claim to lead.
            gauges.leader.set(0);
            gauges.has_leader.set(0);
            tracing::warn!(
                error = &error as &dyn std::error::Error,
                "the metrics lack the state of consensus"
            );
        }
    }
    match app.conductor.sizes().await {
        Ok(sizes) => {
            gauges.ledger_entries.set(gauge(sizes.ledger_entries));
            gauges.inquiries.set(gauge(sizes.inquiries));
            gauges.unfinished.set(gauge(sizes.unfinished));
            gauges.blobs.set(gauge(sizes.blobs));
            for (store, bytes) in
                [("log", sizes.log_bytes), ("state", sizes.state_bytes), ("blobs", sizes.blob_bytes)]
            {
                gauges.store_bytes.with_label_values(&[store]).set(gauge(bytes));
            }
            for (store, bytes) in [
                ("log", sizes.log_used_bytes),
                ("state", sizes.state_used_bytes),
                ("ledger", sizes.ledger_bytes),
            ] {
                gauges.store_used_bytes.with_label_values(&[store]).set(gauge(bytes));
            }
            gauges.volume("data", sizes.volume);
            if let Some(folder) = app.config.artifact_dir.clone()
                && let Ok(Ok(volume)) = REPORT_FOLDER.run(FOLDER_TIMEOUT, move || Volume::of(&folder)).await
            {
                gauges.volume("artifacts", volume);
            }
        }
        Err(error) => {
            tracing::warn!(
                error = &error as &dyn std::error::Error,
                "the metrics lack the sizes of the stores"
            );
        }
    }
    match app.conductor.storage_report().await {
        Ok(report) => {
            gauges.store_lost.with_label_values(&["blob"]).set(gauge(report.lost_blobs.len() as u64));
            gauges.store_lost.with_label_values(&["page"]).set(gauge(report.lost_pages));
            gauges.store_repairs.inc_by(report.repairs.saturating_sub(gauges.store_repairs.get()));
            gauges.last_store_check.set(report.last_check.map_or(0, Timestamp::as_secs));
        }
        Err(error) => tracing::warn!(%error, "the metrics lack the damage of the stores"),
    }
    gauges.voters_reachable.set(gauge(app.conductor.reachable_voters() as u64));
    gauges.ledger_forked.set(app.conductor.differing_ledger().is_some().into());
    gauges.data_ephemeral.set(app.config.is_data_ephemeral.into());
    gauges.workers.set(gauge(app.execution.workers.connected().len() as u64));
    let step_slots = if app.why_no_step_runs().is_some() { 0 } else { app.execution.engine.step_slots() };
    gauges.step_slots.set(gauges.leader.get() * gauge(step_slots as u64));
    // If no other host runs steps, attempts wait in the executor.
    let waiting =
        app.execution.engine.pool().capacity().waiting + app.execution.executor.call_slots().waiting();
    gauges.steps_waiting.set(gauge(waiting as u64));
    if app.config.worker_credentials.is_some() {
        app.metrics.member(WORKER_PREFIX);
    }
    let counts = app.execution.dispatcher.counts();
    gauges.running.set(gauge(counts.running as u64));
    gauges.queued.set(gauge(counts.queued as u64));
    gauges.continuous.set(gauge(counts.continuous as u64));
    gauges.read_executor(&app.execution.executor);
    gauges.leased.set(gauge(app.execution.leased.running() as u64));
    gauges.backlog.set(gauge(app.uplink.state.read().backlog_readings));
    gauges.event_streams.set(gauge(app.hub.open_streams() as u64));
    gauges.longest_stall.set(gauge(app.execution.dispatcher.longest_stall().as_secs()));
    gauges.last_backup.set(gauge(app.backups.last_finished().unwrap_or(0)));
}
