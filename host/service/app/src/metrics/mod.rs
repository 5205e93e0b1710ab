//! The host's metrics, which Prometheus reads from `/metrics`.
//!
//! Events are counted when they happen. Values that can be read at any time (consensus, stores, queue, memory) are read when
//! Prometheus scrapes (`duties::metrics`).
//!
//! Every label has few possible values: route patterns instead of paths, at most `labels::MAX_PLUGINS`
//! plugins, and a fixed list of outcomes. There is no tenant label. Ten thousand tenants would multiply the
//! series of every family, and readers of metrics need not know the tenants' names. Usage by tenant is in the
//! ledger and in the list of inquiries.

mod families;
mod gauges;
mod http;
mod labels;
mod leases;
mod log;
mod worker;

use std::sync::Arc;
use std::time::Duration;

use inquisitor_access::denials::Denials;
use inquisitor_executor::catalogue::{Installed, Source};
use inquisitor_journal::events::{Event, Observer};
use inquisitor_model::call::Usage;
use inquisitor_values::InquiryId;
use prometheus::{
    Histogram, HistogramVec, IntCounter, IntCounterVec, IntGauge, IntGaugeVec, Registry, TextEncoder,
};
use strum::VariantArray as _;

use families::Families;
pub use families::gauge;
use gauges::Gauges;
pub use http::{Http, PendingRequest};
use labels::PluginLabels;
use leases::Leases;
pub use log::DROPPED_LOG_LINES;
pub use worker::WorkerMetrics;

/// The ways in which an inquiry can end: first the verdicts, then the reasons for ending without a finding.
const ENDS: [&str; 9] = [
    "verified",
    "measured",
    "falsified",
    "inconclusive",
    "cancelled",
    "timed-out",
    "interrupted",
    "preflight",
    "broken",
];

/// The states of a declared manifest.
const DECLARED_STATES: [&str; 6] = ["running", "ended", "pending", "ready", "broken", "missing"];

/// The outcome of a request that pushes rows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "snake_case")]
pub enum PushOutcome {
    /// All rows were accepted.
    Read,
    /// Some rows were accepted, and others could not be read.
    PartlyRead,
    /// No row was accepted, and some rows could not be read.
    Unreadable,
    /// No row had a value for any declared column.
    NoReading,
    /// The body could not be unpacked, or its rows are too large.
    Refused,
}

/// Histogram buckets for inquiry durations, in seconds. They range from an inquiry without data to one that
/// runs for a day.
const INQUIRY_BUCKETS: [f64; 15] =
    [0.01, 0.05, 0.1, 0.5, 1.0, 5.0, 10.0, 30.0, 60.0, 300.0, 900.0, 3600.0, 14_400.0, 43_200.0, 86_400.0];
/// Histogram buckets for the durations of instrument calls, in seconds, up to the longest call that a host
/// allows.
const CALL_BUCKETS: [f64; 13] =
    [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1.0, 5.0, 15.0, 60.0, 300.0];

/// The metrics of one host, in a registry of their own.
pub struct Metrics {
    registry: Registry,
    validations: IntCounter,
    validation_errors: IntCounter,
    executions: IntCounterVec,
    durations: Histogram,
    missed: IntCounter,
    failed_cleanups: IntCounter,
    instruments: Instruments,
    leases: Leases,
    /// The metrics of HTTP requests.
    pub http: Arc<Http>,
    pub(crate) denials: Denials,
    pushes: IntCounterVec,
    panics: IntCounter,
    tls_reload_failures: IntCounter,
    declared: IntGaugeVec,
    drift: IntGauge,
    /// The gauges that are set when Prometheus scrapes.
    pub gauges: Gauges,
}

/// The metrics of calls to instruments.
struct Instruments {
    labels: PluginLabels,
    executions: IntCounterVec,
    durations: HistogramVec,
    fuel: IntCounterVec,
    memory: IntGaugeVec,
}

/// A call to an instrument that has ended.
pub(crate) struct Call<'a> {
    pub(crate) plugin: &'a str,
    pub(crate) version: &'a str,
    /// `completed`, or the name of the failure.
    pub(crate) outcome: &'a str,
    pub(crate) usage: Usage,
    pub(crate) took: Duration,
}

impl Metrics {
    /// Creates all metrics, with the value 0.
    ///
    /// # Errors
    /// Fails if a metric's name is invalid or duplicated. The tests would catch such a mistake.
    pub fn new() -> Result<Arc<Self>, prometheus::Error> {
        let registry = Registry::new();
        registry.register(Box::new(DROPPED_LOG_LINES.clone()))?;
        let add = Families { registry: &registry };
        let metrics = Self {
            validations: add.counter(
                "inquisitor_manifest_validations_total",
                "Manifests that were validated: submitted, sent for validation, or declared and changed.",
            )?,
            validation_errors: add.counter(
                "inquisitor_manifest_validation_errors_total",
                "Manifests that were validated and had mistakes.",
            )?,
            executions: add.counters(
                "inquisitor_inquiry_executions_total",
                "Inquiries that ended here, by verdict or by the reason for which there is none.",
                &["outcome"],
            )?,
            durations: add.histogram(
                "inquisitor_inquiry_duration_seconds",
                "Time from the submission of an inquiry to its end.",
                &INQUIRY_BUCKETS,
            )?,
            missed: add.counter(
                "inquisitor_inquiry_missed_rounds_total",
                "Rounds of continuous inquiries that were not observed because their time had passed.",
            )?,
            failed_cleanups: add.counter(
                "inquisitor_inquiry_failed_cleanups_total",
                "Cleanup steps that failed for good, so that a device may still be on.",
            )?,
            instruments: Instruments::new(&add)?,
            leases: Leases::new(&add)?,
            http: Arc::new(Http::new(&add)?),
            denials: Denials::new(add.counters(
                "inquisitor_access_denied_total",
                "Requests that were denied, by reason: unauthenticated, role, policy or rate.",
                &["reason"],
            )?),
            pushes: add.counters(
                "inquisitor_pushes_total",
                "Requests with rows, by outcome: read, partly_read, unreadable, no_reading or refused.",
                &["outcome"],
            )?,
            panics: add.counter(
                "inquisitor_http_panics_total",
                "Requests that a defect of this host ended; each is an error in the log.",
            )?,
            tls_reload_failures: add.counter(
                "inquisitor_tls_reload_failures_total",
                "Changed certificate files that could not be used, so that the certificate before them stays in use.",
            )?,
            declared: add.gauges(
                "inquisitor_declared_manifests",
                "Files of the directory of declared manifests, by state.",
                &["state"],
            )?,
            drift: add.gauge(
                "inquisitor_declared_drift",
                "Differences between the declared manifests and what runs, at the last look of the leader; 0 on other members.",
            )?,
            gauges: Gauges::new(&add)?,
            registry: registry.clone(),
        };
        // Create these series at 0, so that the first event is an increase and not a new series.
        for end in ENDS {
            metrics.executions.with_label_values(&[end]);
        }
        for &outcome in PushOutcome::VARIANTS {
            metrics.pushes.with_label_values(&[<&str>::from(outcome)]);
        }
        metrics.declared(|_| 0, 0);
        if let Some(of_process) = inquisitor_os::process::metrics() {
            registry.register(of_process)?;
        }
        Ok(Arc::new(metrics))
    }

    /// Counts a manifest that was validated.
    pub fn validation(&self, valid: bool) {
        self.validations.inc();
        if !valid {
            self.validation_errors.inc();
        }
    }

    /// Counts a request that pushed rows.
    pub fn pushed(&self, outcome: PushOutcome) {
        self.pushes.with_label_values(&[<&str>::from(outcome)]).inc();
    }

    /// Counts a request that ended in a panic.
    pub fn panicked(&self) {
        self.panics.inc();
    }

    /// Counts a failure to reload a changed TLS certificate.
    pub fn tls_reload_failed(&self) {
        self.tls_reload_failures.inc();
    }

    /// Creates the time series of a cluster member, with the value 0.
    pub fn member(&self, name: &str) {
        self.leases.appear(name);
    }

    /// All metrics in the text format of Prometheus.
    pub fn text(&self) -> Result<String, prometheus::Error> {
        TextEncoder::new().encode_to_string(&self.registry.gather())
    }

    /// Sets the number of declared manifests in each state. Also sets `drift`, the number of differences
    /// between the declared manifests and the running inquiries.
    pub(crate) fn declared(&self, count: impl Fn(&str) -> usize, drift: usize) {
        for state in DECLARED_STATES {
            self.declared.with_label_values(&[state]).set(gauge(count(state) as u64));
        }
        self.drift.set(gauge(drift as u64));
    }

    /// Counts an inquiry that has ended. `outcome` is its verdict or the reason why it was aborted, as listed
    /// in [`ENDS`].
    fn ended(&self, outcome: &str, took: Duration) {
        let outcome = ENDS.into_iter().find(|end| *end == outcome).unwrap_or("other");
        self.executions.with_label_values(&[outcome]).inc();
        self.durations.observe(took.as_secs_f64());
    }

    /// Returns the name and version of each plugin that has its own time series.
    pub(crate) fn labelled_plugins(&self) -> Vec<(String, String)> {
        self.instruments.labels.all()
    }

    /// Gives each installed plugin its own series, except for plugins that belong to a single tenant.
    pub fn plugins(&self, installed: &[Installed]) {
        for plugin in installed {
            if !matches!(plugin.source, Source::Uploaded { tenant: Some(_), .. }) {
                self.instruments.know(&plugin.info.name, &plugin.info.version);
            }
        }
    }
}

/// Counts the events of inquiries that run here.
impl Observer for Metrics {
    fn event(&self, _: &InquiryId, event: Event) {
        match event {
            Event::Called { plugin, version, outcome, took_ns, usage, .. } => {
                let took = Duration::from(took_ns);
                self.instruments.called(&Call { plugin: &plugin, version: &version, outcome, usage, took });
            }
            Event::StepStarted { executor, .. } => self.leases.given(&executor),
            Event::StepLost { executor, .. } => self.leases.lost(&executor),
            Event::Missed { rounds, .. } => self.missed.inc_by(rounds),
            Event::Ended { ending, took_ms } => self.ended(ending.name(), Duration::from_millis(took_ms)),
            Event::CleanupFailed { .. } => self.failed_cleanups.inc(),
            Event::Started { .. }
            | Event::WaitingForDevice { .. }
            | Event::Asked { .. }
            | Event::StepWaiting { .. }
            | Event::StepProgress { .. }
            | Event::StepLog { .. }
            | Event::StepRetried { .. }
            | Event::StepRecorded { .. }
            | Event::StateChanged(_)
            | Event::Updated { .. } => {}
        }
    }
}

impl Instruments {
    fn new(add: &Families<'_>) -> Result<Self, prometheus::Error> {
        let instruments = Self {
            labels: PluginLabels::default(),
            executions: add.counters(
                "inquisitor_instrument_executions_total",
                "Attempts at steps that called an instrument, by plugin and outcome (completed, or the name of the failure).",
                &["plugin", "outcome"],
            )?,
            durations: add.histograms(
                "inquisitor_instrument_duration_seconds",
                "Time of an attempt at a step that called an instrument.",
                &["plugin"],
                &CALL_BUCKETS,
            )?,
            fuel: add.counters(
                "inquisitor_instrument_fuel_total",
                "Fuel that instruments used, where a manifest limits fuel.",
                &["plugin"],
            )?,
            memory: add.gauges(
                "inquisitor_instrument_memory_bytes",
                "Largest linear memory of the plugin's last attempt.",
                &["plugin"],
            )?,
        };
        instruments.appear(labels::OTHER);
        Ok(instruments)
    }

    /// Creates the time series of a plugin, with the value 0.
    fn appear(&self, plugin: &str) {
        self.executions.with_label_values(&[plugin, labels::COMPLETED]);
        self.durations.with_label_values(&[plugin]);
        self.fuel.with_label_values(&[plugin]);
        self.memory.with_label_values(&[plugin]);
    }

    fn called(&self, call: &Call<'_>) {
        let plugin = self.labels.of(call.plugin, call.version);
        self.executions.with_label_values(&[plugin.as_str(), call.outcome]).inc();
        self.durations.with_label_values(&[plugin.as_str()]).observe(call.took.as_secs_f64());
        if let Some(fuel) = call.usage.fuel {
            self.fuel.with_label_values(&[plugin.as_str()]).inc_by(fuel);
        }
        self.memory.with_label_values(&[plugin.as_str()]).set(gauge(call.usage.peak_memory));
    }

    /// Creates separate time series for a plugin, unless the limit on plugin labels is reached.
    fn know(&self, name: &str, version: &str) {
        if let Some(plugin) = self.labels.add(name, version) {
            self.appear(&plugin);
        }
    }
}

#[cfg(test)]
mod tests;
