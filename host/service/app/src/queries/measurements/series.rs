//! Defines the Prometheus series of a tenant's measurements, and fills them from findings.

use std::collections::BTreeMap;

use inquisitor_access::error::Result;
use inquisitor_conductor::{StoredFinding, Summary, SummaryStage, Usage};
use inquisitor_journal::lineage::StoredAlarm;
use inquisitor_manifest::plan::Plan;
use inquisitor_model::finding::{
    Decision, Estimate, Finding, InstrumentSummary, LatestReading, RequirementFinding, SubjectFinding,
    Verdict,
};
use inquisitor_model::subject::Instruments as _;
use inquisitor_policy::Quota;
use inquisitor_values::json::Json as _;
use inquisitor_values::{InstrumentId, TenantName, TimeSpan, Timestamp};
use prometheus::{GaugeVec, Opts, Registry, TextEncoder};

use crate::queries::board::shortest_gaps;

/// The maximum number of series in a response, unless the tenant's policy has another. Each takes about 200 bytes. A
/// limit is needed because plugins choose their own quantities, and Prometheus keeps every series that it has ever seen.
const DEFAULT_LIMIT: u32 = 7_000;

/// The name of the series that [`history`](crate::queries::history) serves too.
pub(in crate::queries) const READING_NAME: &str = READING.name;

/// A family of series, which all have the labels `tenant` and `inquiry`.
struct Family {
    name: &'static str,
    help: &'static str,
    labels: &'static [&'static str],
}

macro_rules! families {
    ($($family:ident: $name:literal $labels:tt $help:literal;)*) => {
        $(const $family: Family = Family { name: $name, help: $help, labels: &$labels };)*
    };
}

families! {
    INFO: "inquisitor_inquiry_info" ["name", "kind", "inquiry_id"]
        "Always 1; the manifest's name, the type of inquiry, and the id of the inquiry that is shown.";
    RUNNING: "inquisitor_inquiry_running" []
        "Whether an inquiry of the manifest has not ended.";
    VERDICT: "inquisitor_inquiry_verdict" ["verdict"]
        "1 for the verdict as it stands, 0 for the others; aborted where there is none because the inquiry ended without a finding.";
    FINDING_TIME: "inquisitor_finding_timestamp_seconds" []
        "Unix time at which the finding was drawn.";
    ESTIMATE: "inquisitor_estimate" ["quantity", "unit"]
        "Estimate of a quantity over the record, by all instruments, in its unit (UCUM).";
    STANDARD: "inquisitor_estimate_standard_uncertainty" ["quantity", "unit"]
        "Standard uncertainty (k = 1) of the estimate.";
    EXPANDED: "inquisitor_estimate_expanded_uncertainty" ["quantity", "unit"]
        "Expanded uncertainty (95 %) of the estimate.";
    LATEST: "inquisitor_estimate_latest" ["quantity", "unit"]
        "What the instruments say together at the last moment.";
    READING: "inquisitor_reading" ["instrument", "quantity", "unit"]
        "Last value that an instrument gave, excluded or not.";
    SIMULATED: "inquisitor_instrument_simulated" ["instrument"]
        "Always 1; only for an instrument whose readings are made up by a plugin or a generator.";
    AGREES: "inquisitor_instrument_agrees" ["instrument", "quantity"]
        "0 where an instrument differs from the estimate by more than the uncertainties explain, or an axiom excluded its last value.";
    READING_TIME: "inquisitor_instrument_last_reading_timestamp_seconds" ["instrument"]
        "Unix time of the last reading that no axiom excluded; of the submission where there is none.";
    INTERVAL: "inquisitor_instrument_probe_interval_seconds" ["instrument"]
        "Time between two readings, of an instrument that is observed now.";
    MAX_GAP: "inquisitor_instrument_max_gap_seconds" ["instrument"]
        "Longest time between two readings that the requirements permit, where it is more than three probe intervals.";
    DECISION: "inquisitor_requirement_decision" ["requirement", "decision"]
        "1 for the answer to a requirement as it stands, 0 for the others.";
    STATE: "inquisitor_requirement_state" ["requirement", "subject", "state"]
        "Always 1; the present state of a subject of a running inquiry: ok, warning, alarm or no_data.";
    STATE_TIME: "inquisitor_requirement_state_timestamp_seconds" ["requirement", "subject"]
        "Unix time at which the present state began.";
    ALARMS: "inquisitor_alarms" ["status"]
        "Alarms of a running inquiry that are open, and those that are unacknowledged. An alarm can be both.";
    LIMIT: "inquisitor_requirement_limit" ["requirement", "limit", "quantity", "unit"]
        "The least (min) and the greatest (max) value that a requirement allows.";
    MARGIN: "inquisitor_requirement_margin" ["requirement", "subject", "quantity", "unit"]
        "How far the last value is from the nearest limit, less the guard band; below 0 conformity can no longer be stated.";
}

/// The inquiry that is shown for a manifest.
#[derive(Debug)]
pub(super) struct Shown {
    /// The inquiry whose results are shown.
    pub(super) inquiry: Summary,
    /// Whether this inquiry, or a newer inquiry of the same manifest, is still running.
    pub(super) is_running: bool,
}

impl Shown {
    /// Returns whether the inquiry is continuous and still running.
    pub(super) fn is_observed(&self) -> bool {
        self.inquiry.continuous && self.inquiry.stage == SummaryStage::Running
    }
}

/// The response to one Prometheus scrape.
pub(super) struct Exposition {
    tenant: TenantName,
    limit: usize,
    /// The states and the alarms. Alerts rest on them, so they are the last to be left out.
    essential: Vec<Series>,
    others: Vec<Series>,
    /// The number of series, including those that are left out.
    count: usize,
}

struct Series {
    family: &'static Family,
    labels: Vec<String>,
    value: f64,
}

/// Why the series cannot be written. Either a finding cannot be read, or this module has a bug.
#[derive(Debug, thiserror::Error)]
pub(super) enum ExpositionError {
    #[error("a finding cannot be read")]
    Finding(#[from] serde_json::Error),
    #[error("a family of metrics cannot be made")]
    Family(#[from] prometheus::Error),
}

/// The probe interval of each instrument that has one.
pub(super) fn intervals(plan: &Plan) -> Vec<(InstrumentId, TimeSpan)> {
    plan.instruments.iter().filter_map(|(id, planned)| Some((id.clone(), planned.probe_interval?))).collect()
}

impl Exposition {
    pub(super) fn new(tenant: &TenantName, limit: Option<u32>) -> Self {
        let limit = limit.unwrap_or(DEFAULT_LIMIT) as usize;
        Self { tenant: tenant.clone(), limit, essential: Vec::new(), others: Vec::new(), count: 0 }
    }

    pub(super) fn add(
        &mut self,
        shown: &Shown,
        stored: Option<&StoredFinding>,
        intervals: &[(InstrumentId, TimeSpan)],
    ) -> Result<(), ExpositionError> {
        let inquiry = &shown.inquiry;
        let mut of = ManifestSeries { exposition: self, inquiry: &inquiry.manifest_id };
        of.set(&INFO, &[&inquiry.name, inquiry.kind.as_deref().unwrap_or_default(), &inquiry.id], 1.0);
        of.set(&RUNNING, &[], flag(shown.is_running));
        if matches!(inquiry.stage, SummaryStage::Aborted { .. }) {
            of.states(&VERDICT, &[], &VERDICTS, "aborted");
            return Ok(());
        }
        let finding = stored.map(|stored| Finding::from_json(&stored.json)).transpose()?;
        of.reading_times(finding.as_ref(), intervals, inquiry.submitted);
        if let (Some(stored), Some(finding)) = (stored, &finding) {
            of.set(&FINDING_TIME, &[], seconds(stored.at));
            of.finding(finding);
        }
        Ok(())
    }

    /// Adds the counts of a manifest's alarms that need attention.
    pub(super) fn add_alarms(&mut self, manifest: &str, alarms: &[StoredAlarm]) {
        let own = || alarms.iter().filter(|one| one.manifest_id == manifest).map(|one| &one.alarm);
        let mut of = ManifestSeries { exposition: self, inquiry: manifest };
        of.set(&ALARMS, &["open"], own().filter(|alarm| alarm.closing.is_none()).count() as f64);
        of.set(
            &ALARMS,
            &["unacknowledged"],
            own().filter(|alarm| alarm.acknowledgement.is_none()).count() as f64,
        );
    }

    /// Returns the text for Prometheus, including the tenant's `stored` usage and its `quota`.
    pub(super) fn text(&self, stored: Usage, quota: Quota) -> Result<String, ExpositionError> {
        let registry = self.register()?;
        let omitted = self.count.saturating_sub(self.limit) as u64;
        for (name, help, value) in [
            (
                "inquisitor_series_omitted",
                "Series that are left out here, because there are more than the tenant's policy allows.",
                Some(omitted),
            ),
            (
                "inquisitor_tenant_stored_inquiries",
                "Inquiries that the tenant has stored.",
                Some(stored.inquiries),
            ),
            ("inquisitor_tenant_stored_bytes", "Bytes that the tenant has stored.", Some(stored.bytes)),
            ("inquisitor_tenant_quota_inquiries", "Inquiries that the tenant may store.", quota.inquiries),
            ("inquisitor_tenant_quota_bytes", "Bytes that the tenant may store.", quota.bytes),
        ] {
            let Some(value) = value else { continue };
            let gauge = prometheus::IntGauge::with_opts(
                Opts::new(name, help).const_label("tenant", self.tenant.as_str()),
            )?;
            gauge.set(i64::try_from(value).unwrap_or(i64::MAX));
            registry.register(Box::new(gauge))?;
        }
        Ok(TextEncoder::new().encode_to_string(&registry.gather())?)
    }

    fn register(&self) -> Result<Registry, ExpositionError> {
        let registry = Registry::new();
        let mut families: BTreeMap<&str, GaugeVec> = BTreeMap::new();
        for Series { family, labels, value } in self.essential.iter().chain(&self.others).take(self.limit) {
            if !families.contains_key(family.name) {
                let opts = Opts::new(family.name, family.help).const_label("tenant", self.tenant.as_str());
                let gauges = GaugeVec::new(opts, &[&["inquiry"], family.labels].concat())?;
                registry.register(Box::new(gauges.clone()))?;
                families.insert(family.name, gauges);
            }
            families[family.name].get_metric_with_label_values(labels)?.set(*value);
        }
        Ok(registry)
    }
}

const VERDICTS: [&str; 5] = ["verified", "measured", "inconclusive", "falsified", "aborted"];
const DECISIONS: [&str; 3] = ["conforms", "undecided", "does_not_conform"];

struct ManifestSeries<'a> {
    exposition: &'a mut Exposition,
    inquiry: &'a str,
}

impl ManifestSeries<'_> {
    fn set(&mut self, family: &'static Family, labels: &[&str], value: f64) {
        let Exposition { limit, essential, others, count, .. } = self.exposition;
        let kept = if [STATE.name, ALARMS.name].contains(&family.name) { essential } else { others };
        *count += 1;
        if kept.len() < *limit {
            let labels = [self.inquiry].iter().chain(labels).map(|label| (*label).to_owned()).collect();
            kept.push(Series { family, labels, value });
        }
    }

    /// Sets one series for each state. The value is 1 for the current state `now`, and 0 for the other
    /// states.
    fn states(&mut self, family: &'static Family, labels: &[&str], states: &[&str], now: &str) {
        for state in states {
            self.set(family, &[labels, &[*state]].concat(), flag(*state == now));
        }
    }

    /// Adds the series that tell whether an instrument is silent. Its `max_gap` comes first, because without that series
    /// a slow sender would seem silent.
    fn reading_times(
        &mut self,
        finding: Option<&Finding>,
        intervals: &[(InstrumentId, TimeSpan)],
        submitted: Timestamp,
    ) {
        let gaps = finding.map(shortest_gaps).unwrap_or_default();
        let mut times = finding.map(last_readings).unwrap_or_default();
        for (id, interval) in intervals {
            if let Some(gap) = gaps.get(id.as_str()).filter(|gap| **gap > *interval * 3) {
                self.set(&MAX_GAP, &[id], gap.as_secs_f64());
            }
            self.set(&INTERVAL, &[id], interval.as_secs_f64());
            self.set(&READING_TIME, &[id], seconds(times.remove(id.as_str()).unwrap_or(submitted)));
        }
        for (id, time) in times {
            self.set(&READING_TIME, &[id], seconds(time));
        }
    }

    fn finding(&mut self, finding: &Finding) {
        let verdict = match finding.verdict {
            Verdict::Verified => "verified",
            Verdict::Measured => "measured",
            Verdict::Inconclusive => "inconclusive",
            Verdict::Falsified => "falsified",
        };
        self.states(&VERDICT, &[], &VERDICTS, verdict);
        for estimate in &finding.estimates {
            let standard = estimate.standard_uncertainty;
            let expanded = estimate.expanded_uncertainty;
            self.estimate(&estimate.quantity, &estimate.unit, estimate.value, standard, expanded);
            self.set(&LATEST, &[&estimate.quantity, &estimate.unit], estimate.latest.value);
        }
        for derived in &finding.derived {
            if let Some(result) = &derived.result {
                let standard = result.standard_uncertainty;
                let expanded = result.expanded_uncertainty;
                self.estimate(&derived.quantity, &derived.unit, result.value, Some(standard), Some(expanded));
            }
        }
        for instrument in finding.simulated_instruments() {
            self.set(&SIMULATED, &[instrument], 1.0);
        }
        for instrument in &finding.instruments {
            self.instrument(finding, instrument);
        }
        for requirement in &finding.requirements {
            self.requirement(finding, requirement);
        }
    }

    fn estimate(
        &mut self,
        quantity: &str,
        unit: &str,
        value: f64,
        standard: Option<f64>,
        expanded: Option<f64>,
    ) {
        let figures = [(&ESTIMATE, Some(value)), (&STANDARD, standard), (&EXPANDED, expanded)];
        for (family, figure) in figures {
            if let Some(figure) = figure {
                self.set(family, &[quantity, unit], figure);
            }
        }
    }

    fn instrument(&mut self, finding: &Finding, summary: &InstrumentSummary) {
        let id = summary.instrument.as_str();
        for latest in &summary.latest {
            self.set(&READING, &[id, &latest.quantity, &latest.unit], latest.last.value);
            if let Some(agrees) = agrees(finding, id, latest) {
                self.set(&AGREES, &[id, &latest.quantity], flag(agrees));
            }
        }
    }

    fn requirement(&mut self, finding: &Finding, requirement: &RequirementFinding) {
        let RequirementFinding { id, quantity, unit, .. } = requirement;
        let decision = match requirement.decision {
            Decision::Conforms => "conforms",
            Decision::Undecided => "undecided",
            Decision::DoesNotConform => "does_not_conform",
        };
        self.states(&DECISION, &[id], &DECISIONS, decision);
        for (name, limit) in [("min", requirement.min), ("max", requirement.max)] {
            if let Some(limit) = limit {
                self.set(&LIMIT, &[id, name, quantity, unit], limit);
            }
        }
        for subject in &requirement.subjects {
            if let Some(present) = subject.present {
                self.set(&STATE, &[id, &subject.subject, present.state.name()], 1.0);
                self.set(&STATE_TIME, &[id, &subject.subject], seconds(present.since));
            }
            // An instrument's own series has only the channel that was read last.
            let is_channel = finding.is_channel(&subject.subject) && requirement.expression.is_none();
            if is_channel && let Some(latest) = subject.latest {
                self.set(&READING, &[&subject.subject, quantity, unit], latest);
            }
            if let Some(margin) = margin(requirement, subject) {
                self.set(&MARGIN, &[id, &subject.subject, quantity, unit], margin);
            }
        }
    }
}

/// Returns the time of each instrument's last usable reading. That reading may be older than the retained history. In
/// that case, the finding says since when the instrument is silent.
fn last_readings(finding: &Finding) -> BTreeMap<&str, Timestamp> {
    let silent = finding.silent.iter().filter_map(|one| Some((one.instrument.as_str(), one.since?)));
    let mut times = BTreeMap::from_iter(silent);
    for summary in &finding.instruments {
        let usable = summary.latest.iter().filter_map(|latest| latest.usable).map(|usable| usable.time).max();
        times.extend(usable.map(|time| (summary.instrument.as_str(), time)));
    }
    times
}

/// Whether an instrument agrees with the others. `None` if there is nothing to compare it with.
fn agrees(finding: &Finding, instrument: &str, latest: &LatestReading) -> Option<bool> {
    if latest.usable != Some(latest.last) {
        return Some(false);
    }
    let estimate = estimate_of(finding, &latest.quantity)?;
    let own = estimate.contributions.iter().find(|one| one.instrument == instrument)?;
    own.difference_uncertainty.map(|_| own.agrees)
}

/// Returns the distance from a subject's last value to the nearest limit, minus the guard band.
fn margin(requirement: &RequirementFinding, subject: &SubjectFinding) -> Option<f64> {
    let value = subject.latest?;
    let above = requirement.min.map(|min| value - min);
    let below = requirement.max.map(|max| max - value);
    let nearest = above.into_iter().chain(below).reduce(f64::min)?;
    Some(nearest - subject.guard_band.unwrap_or(0.0))
}

fn estimate_of<'a>(finding: &'a Finding, quantity: &str) -> Option<&'a Estimate> {
    finding.estimates.iter().find(|estimate| estimate.quantity == quantity)
}

fn flag(is: bool) -> f64 {
    f64::from(u8::from(is))
}

#[allow(clippy::cast_precision_loss, reason = "a microsecond does not matter here")]
fn seconds(time: Timestamp) -> f64 {
    time.as_nanos() as f64 / 1e9
}
