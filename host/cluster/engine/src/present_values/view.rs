//! Turns a row into what its readers see: calibrated values, and whether they are fresh.

use std::collections::BTreeMap;

use inquisitor_alarms::Status;
use inquisitor_decision::freshness::max_age;
use inquisitor_decision::{Correction, INTERVALS_SEEN, shown_value};
use inquisitor_journal::figures::{Figures, InstrumentFigures};
use inquisitor_journal::present_values::{Calls, InstrumentValues, SeriesValue, ShownValue, SubjectValues};
use inquisitor_log::{Latest, LatestOfInstrument, LatestOfSeries};
use inquisitor_manifest::plan::{Plan, PlannedInstrument};
use inquisitor_manifest::spec::Substrate;
use inquisitor_model::finding::State;
use inquisitor_model::reading::{CLOCK_TOLERANCE, Value};
use inquisitor_model::subject::Instruments as _;
use inquisitor_model::units::Converter;
use inquisitor_values::{InstrumentId, TimeSpan, Timestamp};

/// How long the next reading may be on its way to the table.
const COMMIT_TIME: TimeSpan = TimeSpan::SECOND;

pub(super) struct View<'a> {
    pub(super) plan: &'a Plan,
    pub(super) latest: &'a Latest,
    pub(super) calls: &'a BTreeMap<String, Calls>,
    pub(super) figures: Option<&'a Figures>,
    pub(super) submitted: Timestamp,
    pub(super) opened: Timestamp,
    pub(super) now: Timestamp,
}

impl View<'_> {
    pub(super) fn instruments(&self) -> Vec<InstrumentValues> {
        let mut all = Vec::new();
        for (id, planned) in &self.plan.instruments {
            all.extend(planned.probe_interval.map(|interval| self.instrument(id, planned, interval)));
        }
        all
    }

    fn instrument(
        &self,
        id: &InstrumentId,
        planned: &PlannedInstrument,
        interval: TimeSpan,
    ) -> InstrumentValues {
        let unheard = LatestOfInstrument::default();
        let latest = self.latest.of_instrument(id).unwrap_or(&unheard);
        let figures = self.figures.and_then(|figures| figures.instruments.get(id.as_str()));
        let max_gap_of = |series: &LatestOfSeries| {
            let judged = figures.and_then(|figures| figures.max_gap_of(&series.quantity));
            max_age(judged.unwrap_or_else(|| series.usual_interval() * INTERVALS_SEEN), interval)
        };
        let mut numeric = latest.series.iter().filter(|series| series.value.as_f64().is_some());
        let gives_several =
            numeric.next().is_some_and(|first| numeric.any(|other| other.quantity != first.quantity));

        let mut values = Vec::new();
        for channels in latest.series.chunk_by(|series, next| series.quantity == next.quantity) {
            for series in channels {
                let subject = match &series.channel {
                    Some(channel) if channels.len() > 1 || series.is_one_of_several => {
                        self.plan.channel_name(id, channel)
                    }
                    _ => id.as_str().into(),
                };
                let correction =
                    Correction::new(&planned.calibrations, &series.quantity, &series.unit, gives_several);
                let (value, unit) = self.value(id, series, &correction);
                values.push(SeriesValue {
                    subject,
                    quantity: series.quantity.clone(),
                    unit: unit.to_owned(),
                    date: series.date,
                    is_fresh: self.is_recent(series.date, max_gap_of(series)),
                    value,
                });
            }
        }

        let judged_gap = figures.and_then(InstrumentFigures::shortest_gap);
        let max_gap = judged_gap.or_else(|| latest.series.iter().map(max_gap_of).min());
        let max_gap = max_age(max_gap.unwrap_or(TimeSpan::ZERO), interval);
        let is_up = match (latest.last_round, latest.answered) {
            (Some((_, true)), _) => Some(false),
            (_, Some(answered)) => Some(self.is_recent(answered, max_gap)),
            (_, None) if self.is_recent(self.opened, max_gap) => None,
            (_, None) => Some(false),
        };
        let last_possible =
            values.iter().filter(|series| series.value.is_some()).map(|series| series.date).max();
        let last_usable = figures.and_then(|figures| figures.excluded_after).or(last_possible);
        InstrumentValues {
            id: id.clone(),
            is_up,
            is_simulated: latest.series.iter().any(|series| series.is_simulated)
                || matches!(self.plan.source_of_id(id), Some(Substrate::Synthetic { .. })),
            calls: self.calls.get(id.as_str()).cloned().unwrap_or_default(),
            interval,
            max_gap,
            last_usable: last_usable.filter(|date| *date > Timestamp::EPOCH).unwrap_or(self.submitted),
            series: values,
        }
    }

    fn is_recent(&self, time: Timestamp, max_gap: TimeSpan) -> bool {
        time <= self.now + CLOCK_TOLERANCE && self.now <= time + max_gap + self.plan.transit() + COMMIT_TIME
    }

    /// Returns a value in the unit that the finding has for its quantity, so that the sensors of a watch can be summed.
    fn value<'s>(
        &'s self,
        id: &str,
        series: &'s LatestOfSeries,
        correction: &Correction<'_>,
    ) -> (Option<ShownValue>, &'s str) {
        let LatestOfSeries { quantity, unit, value, .. } = series;
        if let Value::Text(text) = value {
            return (Some(ShownValue::Text(text.clone())), unit);
        }
        let mut number = shown_value(value, quantity, unit, correction);
        let mut unit = unit;
        if let Some(usual) = self.figures.and_then(|figures| figures.units.get(quantity))
            && usual != unit
            && value.as_f64().is_some()
            && let Ok(converter) = Converter::between(unit, usual)
        {
            number = number.map(|number| converter.value(number));
            unit = usual;
        }
        let is_counter = series.is_counter || self.plan.is_counter(id, quantity);
        (number.map(if is_counter { ShownValue::Counter } else { ShownValue::Gauge }), unit)
    }
}

pub(super) fn subjects(status: &Status, plan: &Plan) -> Vec<SubjectValues> {
    let mut all = Vec::new();
    for (position, requirement) in plan.requirements.iter().enumerate() {
        for (subject, present, latest) in status.subjects_of(position) {
            let value = if present.state == State::NoData { None } else { latest };
            all.push(SubjectValues {
                requirement: requirement.id.clone(),
                subject: subject.clone(),
                present,
                value,
            });
        }
    }
    all
}
