//! Defines the Prometheus series of a manifest. `docs/reference/metrics.md` lists them for users.

use inquisitor_conductor::SummaryStage;
use inquisitor_decision::INTERVALS_SEEN;
use inquisitor_journal::figures::{EstimateFigures, RequirementFigures};
use inquisitor_journal::present_values::{InstrumentValues, SeriesValue, ShownValue};
use inquisitor_model::finding::{Decision, Verdict};
use inquisitor_values::labels::TEXT_LABEL;
use inquisitor_values::{SubjectName, TimeSpan};

use super::exposition::{Exposition, Family, flag, seconds};
use super::shown::Shown;

/// The names of the series that [`history`](crate::queries::history) serves too.
pub(in crate::queries) const READING_NAME: &str = "inquisitor_reading";
pub(in crate::queries) const COUNTER_NAME: &str = "inquisitor_reading_total";

/// Unless the tenant's policy has a limit, the [`FURTHER`] series end when a response has this many. That is about 30 MB.
const DEFAULT_LIMIT: usize = 200_000;

/// The failures whose counters begin at 0. Without that, `increase` would miss the first one.
const USUAL_FAILURES: [&str; 2] = ["failed", "unavailable"];

type Definition = (&'static str, &'static str, for<'a> fn(&'a Shown, &mut Series<'a, '_>));

/// Only a policy cuts these. Alerts rest on the first two.
const ESSENTIAL: [Definition; 6] = [
    (
        "inquisitor_requirement_state",
        "Always 1; the present state of a subject: ok, warning, alarm or no_data.",
        |shown, series| {
            for own in &shown.subjects {
                let labels = [
                    ("requirement", &*own.requirement),
                    ("subject", &own.subject),
                    ("state", own.present.state.name()),
                ];
                series.of_subject(&own.subject, labels, 1.0);
            }
        },
    ),
    (
        "inquisitor_alarms",
        "Alarms of a running watch that are open, and those that are unacknowledged. An alarm can be both.",
        |shown, series| {
            if let Some(alarms) = shown.alarms {
                series.of_watch([("status", "open")], alarms.open.into());
                series.of_watch([("status", "unacknowledged")], alarms.unacknowledged.into());
            }
        },
    ),
    (READING_NAME, "Present value of a sensor, in its unit (UCUM). A boolean is 0 or 1.", |shown, series| {
        for own in fresh_series(shown) {
            if let Some(ShownValue::Gauge(value)) = own.value {
                series.of_reading(own, ("unit", &own.unit), value);
            }
        }
    }),
    (
        COUNTER_NAME,
        "Present value of a quantity that only counts up, in its unit (UCUM).",
        |shown, series| {
            for own in fresh_series(shown) {
                if let Some(ShownValue::Counter(value)) = own.value {
                    series.of_reading(own, ("unit", &own.unit), value);
                }
            }
        },
    ),
    (
        "inquisitor_instrument_simulated",
        "Always 1; only for an instrument whose readings are made up.",
        |shown, series| {
            series.of_instruments(|instrument| if instrument.is_simulated { Some(1.0) } else { None });
            for (id, own) in shown
                .figures
                .iter()
                .filter(|_| shown.instruments.is_empty())
                .flat_map(|figures| &figures.instruments)
            {
                if own.is_simulated {
                    series.of_subject(id, [("instrument", id)], 1.0);
                }
            }
        },
    ),
    (
        "inquisitor_instrument_up",
        "Whether an instrument's last round has completed, and it has answered lately.",
        |_, series| {
            series.of_instruments(|instrument| instrument.is_up.map(flag));
        },
    ),
];

/// The last of these are the first to be left out.
const FURTHER: [Definition; 20] = [
    ("inquisitor_inquiry_running", "Whether an inquiry of the manifest has not ended.", |shown, series| {
        series.of_watch([], flag(shown.is_running));
    }),
    (
        "inquisitor_inquiry_info",
        "Always 1; the manifest's name, the type of inquiry, and the id of the inquiry that is shown.",
        |shown, series| {
            let inquiry = &shown.inquiry;
            let kind = inquiry.kind.as_deref().unwrap_or_default();
            series.of_watch([("name", &inquiry.name), ("kind", kind), ("inquiry_id", &inquiry.id)], 1.0);
        },
    ),
    (
        "inquisitor_reading_info",
        "Always 1; the present value of a quantity that is a state or a text.",
        |shown, series| {
            for own in fresh_series(shown) {
                if let Some(ShownValue::Text(text)) = &own.value {
                    series.of_reading(own, (TEXT_LABEL, text), 1.0);
                }
            }
        },
    ),
    // Without this series, the next two would make a slow sender seem silent.
    (
        "inquisitor_instrument_max_gap_seconds",
        "Longest time between two readings that is no silence, where it is more than three probe intervals.",
        |_, series| {
            series.of_instruments(|own| {
                // A gap that follows from the measured intervals has their jitter.
                if own.max_gap > own.interval * INTERVALS_SEEN + TimeSpan::SECOND {
                    Some(own.max_gap.as_secs_f64())
                } else {
                    None
                }
            });
        },
    ),
    (
        "inquisitor_instrument_probe_interval_seconds",
        "Time between two rounds of an instrument.",
        |_, series| {
            series.of_instruments(|instrument| Some(instrument.interval.as_secs_f64()));
        },
    ),
    (
        "inquisitor_instrument_last_reading_timestamp_seconds",
        "Unix time of the last reading that no axiom excluded; of the submission where there is none.",
        |_, series| {
            series.of_instruments(|instrument| Some(seconds(instrument.last_usable)));
        },
    ),
    (
        "inquisitor_reading_timestamp_seconds",
        "Unix time of a sensor's last reading, also after that has gone stale.",
        |shown, series| {
            for own in shown.instruments.iter().flat_map(|instrument| &instrument.series) {
                series.of_subject(
                    &own.subject,
                    [("instrument", &own.subject), ("quantity", &own.quantity)],
                    seconds(own.date),
                );
            }
        },
    ),
    (
        "inquisitor_instrument_failures_total",
        "Calls of an instrument that have failed, by the kind of failure.",
        failures,
    ),
    (
        "inquisitor_instrument_poll_duration_seconds",
        "How long the last call of an instrument has taken.",
        |_, series| {
            series.of_instruments(|instrument| Some(instrument.calls.last_duration?.as_secs_f64()));
        },
    ),
    (
        "inquisitor_inquiry_verdict",
        "1 for the verdict as it stands, 0 for the others; aborted where the inquiry ended without a finding.",
        verdict,
    ),
    (
        "inquisitor_finding_timestamp_seconds",
        "Unix time at which the finding was computed.",
        |shown, series| {
            if let Some(figures) = &shown.figures {
                series.of_watch([], seconds(figures.at));
            }
        },
    ),
    (
        "inquisitor_requirement_decision",
        "1 for the answer to a requirement as it stands, 0 for the others.",
        decisions,
    ),
    (
        "inquisitor_requirement_limit",
        "The least (min) and the greatest (max) value that a requirement allows.",
        |shown, series| {
            for (id, own) in requirements(shown) {
                for (name, limit) in [("min", own.min), ("max", own.max)] {
                    if let Some(limit) = limit {
                        series.of_requirement(
                            own,
                            [
                                ("requirement", id),
                                ("limit", name),
                                ("quantity", &own.quantity),
                                ("unit", &own.unit),
                            ],
                            limit,
                        );
                    }
                }
            }
        },
    ),
    (
        "inquisitor_requirement_state_timestamp_seconds",
        "Unix time at which the present state began.",
        |shown, series| {
            for own in &shown.subjects {
                series.of_subject(
                    &own.subject,
                    [("requirement", &own.requirement), ("subject", &own.subject)],
                    seconds(own.present.since),
                );
            }
        },
    ),
    (
        "inquisitor_requirement_margin",
        "How far the last value is from the nearest limit, less the guard band; below 0 conformity can no longer be stated.",
        margins,
    ),
    (
        "inquisitor_estimate",
        "Estimate of a quantity over the record, by all instruments, in its unit (UCUM).",
        |_, series| {
            series.of_estimates(|estimate| Some(estimate.value));
        },
    ),
    (
        "inquisitor_estimate_standard_uncertainty",
        "Standard uncertainty (k = 1) of the estimate.",
        |_, series| {
            series.of_estimates(|estimate| estimate.standard_uncertainty);
        },
    ),
    (
        "inquisitor_estimate_expanded_uncertainty",
        "Expanded uncertainty (95 %) of the estimate.",
        |_, series| {
            series.of_estimates(|estimate| estimate.expanded_uncertainty);
        },
    ),
    (
        "inquisitor_estimate_latest",
        "What the instruments of a running watch say together at the last moment of its finding.",
        |shown, series| {
            series.of_estimates(|estimate| {
                estimate.latest.filter(|_| fresh_series(shown).any(|own| own.quantity == estimate.quantity))
            });
        },
    ),
    (
        "inquisitor_instrument_agrees",
        "0 where an instrument differs from the estimate by more than the uncertainties explain, or an axiom excluded its last value.",
        |shown, series| {
            for (id, own) in shown.figures.iter().flat_map(|figures| &figures.instruments) {
                for (quantity, agrees) in &own.agrees {
                    series.of_subject(id, [("instrument", id), ("quantity", quantity)], flag(*agrees));
                }
            }
        },
    ),
];

/// Writes the series of all manifests, and returns the number of those that are left out. `limit` is that of the policy.
pub(super) fn write<'a>(exposition: &mut Exposition<'a>, all: &'a [Shown], limit: Option<u32>) -> usize {
    let limit = limit.map(|limit| limit as usize);
    let mut counts = Counts { written: 0, omitted: all.iter().map(|shown| shown.refused).sum() };
    for (definitions, default_limit) in [(&ESSENTIAL[..], usize::MAX), (&FURTHER[..], DEFAULT_LIMIT)] {
        let limit = limit.unwrap_or(default_limit);
        for &(name, help, add) in definitions {
            for shown in all {
                add(
                    shown,
                    &mut Series {
                        exposition,
                        family: Family { name, help },
                        shown,
                        limit,
                        counts: &mut counts,
                    },
                );
            }
        }
    }
    counts.omitted
}

struct Counts {
    written: usize,
    omitted: usize,
}

/// Writes the series of one family and one manifest. Each gets the label `inquiry`, and the user's labels.
struct Series<'a, 'w> {
    exposition: &'w mut Exposition<'a>,
    family: Family,
    shown: &'a Shown,
    limit: usize,
    counts: &'w mut Counts,
}

impl<'a> Series<'a, '_> {
    fn add<const N: usize>(&mut self, subject: Option<&str>, own: [(&'a str, &'a str); N], value: f64) {
        if self.counts.written >= self.limit {
            self.counts.omitted += 1;
            return;
        }
        self.counts.written += 1;
        let Shown { labels, inquiry, .. } = self.shown;
        let of_user = subject.map_or(labels.of_watch(), |subject| labels.of_subject(subject));
        let all = own.into_iter().chain([("inquiry", inquiry.manifest_id.as_str())]).chain(of_user.iter());
        self.exposition.add(&self.family, all, value);
    }

    fn of_watch<const N: usize>(&mut self, labels: [(&'a str, &'a str); N], value: f64) {
        self.add(None, labels, value);
    }

    fn of_subject<const N: usize>(&mut self, subject: &str, labels: [(&'a str, &'a str); N], value: f64) {
        self.add(Some(subject), labels, value);
    }

    /// The requirement of a single sensor has that sensor's labels.
    fn of_requirement<const N: usize>(
        &mut self,
        own: &RequirementFigures,
        labels: [(&'a str, &'a str); N],
        value: f64,
    ) {
        let only_subject = if own.subjects.len() == 1 { own.subjects.keys().next() } else { None };
        self.add(only_subject.map(SubjectName::as_str), labels, value);
    }

    fn of_reading(&mut self, own: &'a SeriesValue, label: (&'a str, &'a str), value: f64) {
        self.of_subject(
            &own.subject,
            [("instrument", &own.subject), ("quantity", &own.quantity), label],
            value,
        );
    }

    fn of_instruments(&mut self, value_of: impl Fn(&InstrumentValues) -> Option<f64>) {
        for instrument in &self.shown.instruments {
            if let Some(value) = value_of(instrument) {
                self.of_subject(&instrument.id, [("instrument", &instrument.id)], value);
            }
        }
    }

    fn of_estimates(&mut self, value_of: impl Fn(&EstimateFigures) -> Option<f64>) {
        for estimate in self.shown.figures.iter().flat_map(|figures| &figures.estimates) {
            if let Some(value) = value_of(estimate) {
                self.of_watch([("quantity", &estimate.quantity), ("unit", &estimate.unit)], value);
            }
        }
    }
}

fn fresh_series(shown: &Shown) -> impl Iterator<Item = &SeriesValue> {
    shown.instruments.iter().flat_map(|instrument| &instrument.series).filter(|series| series.is_fresh)
}

fn requirements(shown: &Shown) -> impl Iterator<Item = (&String, &RequirementFigures)> {
    shown.figures.iter().flat_map(|figures| &figures.requirements)
}

fn failures<'a>(shown: &'a Shown, series: &mut Series<'a, '_>) {
    for InstrumentValues { id, calls, .. } in &shown.instruments {
        let unseen = USUAL_FAILURES
            .into_iter()
            .filter(|kind| !calls.failures.contains_key(*kind))
            .map(|kind| (kind, 0));
        for (kind, count) in calls.failures.iter().map(|(kind, count)| (kind.as_str(), *count)).chain(unseen)
        {
            series.of_subject(id, [("instrument", id), ("kind", kind)], count as f64);
        }
    }
}

fn verdict<'a>(shown: &'a Shown, series: &mut Series<'a, '_>) {
    let verdict = shown.figures.as_ref().map(|figures| figures.verdict);
    if verdict.is_none() && !matches!(shown.inquiry.stage, SummaryStage::Aborted { .. }) {
        return;
    }
    for (name, meant) in [
        ("verified", Some(Verdict::Verified)),
        ("measured", Some(Verdict::Measured)),
        ("inconclusive", Some(Verdict::Inconclusive)),
        ("falsified", Some(Verdict::Falsified)),
        ("aborted", None),
    ] {
        series.of_watch([("verdict", name)], flag(verdict == meant));
    }
}

fn decisions<'a>(shown: &'a Shown, series: &mut Series<'a, '_>) {
    for (id, own) in requirements(shown) {
        for (name, meant) in [
            ("conforms", Decision::Conforms),
            ("undecided", Decision::Undecided),
            ("does_not_conform", Decision::DoesNotConform),
        ] {
            series.of_requirement(
                own,
                [("requirement", id), ("decision", name)],
                flag(own.decision == meant),
            );
        }
    }
}

/// The margin of a watch is a present value, and that of a one-time inquiry is a result.
fn margins<'a>(shown: &'a Shown, series: &mut Series<'a, '_>) {
    let Some(figures) = &shown.figures else { return };
    let mut values =
        Vec::from_iter(shown.subjects.iter().map(|own| (&own.requirement, &own.subject, own.value)));
    if !shown.inquiry.continuous {
        for (id, own) in &figures.requirements {
            values.extend(own.subjects.iter().map(|(subject, (_, last))| (id, subject, *last)));
        }
    }
    for (id, subject, value) in values {
        if let Some((own, value)) = figures.requirements.get(id).zip(value)
            && let Some(margin) = own.margin(subject, value)
        {
            let labels = [
                ("requirement", id.as_str()),
                ("subject", subject),
                ("quantity", &own.quantity),
                ("unit", &own.unit),
            ];
            series.of_subject(subject, labels, margin);
        }
    }
}
