//! The metrics of a worker.
//!
//! A worker omits the metrics of consensus, stores and inquiries, because Prometheus alerts treat any host
//! that exports them as a member. A worker also does not count requests by route. The member that answers a
//! request counts it.

use std::sync::Arc;

use prometheus::{IntCounter, IntGauge, TextEncoder};

use super::Metrics;
use super::families::Families;

/// A worker exports only the metric families whose names begin with one of these prefixes.
const EXPORTED: [&str; 9] = [
    "process_",
    "inquisitor_build_info",
    "inquisitor_instrument_",
    "inquisitor_breakers_open",
    "inquisitor_leased_steps_running",
    "inquisitor_tls_reload_failures_total",
    "inquisitor_http_panics_total",
    "inquisitor_log_lines_dropped_total",
    "inquisitor_worker_",
];

/// The metrics of a worker.
pub struct WorkerMetrics {
    /// The metrics that members have too.
    pub common: Arc<Metrics>,
    /// Number of members that the worker can reach and that are ready.
    pub members_ready: IntGauge,
    /// Number of forwarded requests that a member answered.
    pub forwarded: IntCounter,
    /// Number of requests that failed because no member answered.
    pub failed: IntCounter,
}

impl WorkerMetrics {
    /// Creates the metrics of a worker.
    ///
    /// # Errors
    /// Fails in the same cases as [`Metrics::new`].
    pub fn new() -> Result<Self, prometheus::Error> {
        let common = Metrics::new()?;
        let add = Families { registry: &common.registry };
        let requests = add.counters(
            "inquisitor_worker_requests_total",
            "Requests that this worker passed on: forwarded, or failed because no member answered.",
            &["outcome"],
        )?;
        Ok(Self {
            members_ready: add.gauge(
                "inquisitor_worker_members_ready",
                "Members that this worker reaches and that are ready.",
            )?,
            forwarded: requests.with_label_values(&["forwarded"]),
            failed: requests.with_label_values(&["failed"]),
            common,
        })
    }

    /// Creates time series for these plugins, so that the worker has the same plugin labels as the members.
    pub fn label_plugins(&self, plugins: &[(String, String)]) {
        plugins.iter().for_each(|(name, version)| self.common.instruments.know(name, version));
    }

    /// The metrics in the text format of Prometheus.
    pub fn text(&self) -> Result<String, prometheus::Error> {
        let mut families = self.common.registry.gather();
        families.retain(|family| EXPORTED.iter().any(|prefix| family.name().starts_with(prefix)));
        TextEncoder::new().encode_to_string(&families)
    }
}
