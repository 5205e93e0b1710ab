//! Counts the readings and the failed rounds of a span, for its report. The instruments may be added one after another.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use inquisitor_codec::archive::Archive;
use inquisitor_model::cause::Cause;
use inquisitor_model::finding::Remark;
use inquisitor_model::format::counted;
use inquisitor_model::loss::{Loss, Losses, Part};
use inquisitor_report::{StepOutcome, StepStatus};
use inquisitor_values::Timestamp;

#[derive(Default)]
pub(super) struct Census {
    span: Range<Timestamp>,
    /// For each instrument, the number of readings that were loaded, also outside the span.
    loaded: BTreeMap<String, u64>,
    /// For each instrument, the time of the latest of them.
    pub(super) latest: BTreeMap<String, Timestamp>,
    /// The instruments that have imported readings.
    pub(super) imported: BTreeSet<String>,
    /// The quantities that have numbers.
    pub(super) quantities: BTreeSet<String>,
    /// The number of imported readings in the span, with the times of the first and the last.
    imported_in_span: Option<(usize, Timestamp, Timestamp)>,
    /// For each instrument, the number of readings in the span.
    pub(super) of_instruments: BTreeMap<String, u64>,
    /// The same for each step.
    of_steps: BTreeMap<String, usize>,
    /// For each step with failed rounds in the span, a sentence about them.
    pub(super) failures: BTreeMap<String, String>,
    /// The rounds whose readings were damaged before they were archived.
    pub(super) losses: Losses,
}

impl Census {
    pub(super) fn new(span: Range<Timestamp>) -> Self {
        Self { span, ..Self::default() }
    }

    /// Adds all readings of some instruments, which are in chronological order.
    pub(super) fn add(&mut self, readings: &Archive) {
        self.quantities.extend(readings.numeric().map(|shape| shape.quantity.clone()));
        for (shape, times) in readings.columns() {
            let instrument = shape.instrument.to_string();
            *self.loaded.entry(instrument.clone()).or_default() += times.len() as u64;
            let latest = self.latest.entry(instrument.clone()).or_insert(Timestamp::MIN);
            *latest = times.last().map_or(*latest, |last| *last.max(latest));
            if shape.is_imported() {
                self.imported.insert(instrument.clone());
            }

            let before = |bound: Timestamp| times.partition_point(|time| *time < bound);
            let own = times.get(before(self.span.start)..before(self.span.end)).unwrap_or_default();
            let Some((&first, &last)) = own.first().zip(own.last()) else { continue };
            *self.of_instruments.entry(instrument).or_default() += own.len() as u64;
            *self.of_steps.entry(shape.step.clone()).or_default() += own.len();
            if shape.is_imported() {
                let (count, from, until) = self.imported_in_span.unwrap_or((0, first, last));
                self.imported_in_span = Some((count + own.len(), from.min(first), until.max(last)));
            }
        }
        for (instrument, from, until) in readings.damage() {
            self.losses.add(instrument, Loss::new(Part::Round, from, until, Cause::Damaged));
        }
        if readings.failures().next().is_some() {
            for (step, rounds, last) in readings.filtered(|time| self.span.contains(&time)).failures() {
                let sentence =
                    format!("{} did not complete; the last: {last}", counted(rounds as u64, "round"));
                self.failures.insert(step.to_owned(), sentence);
            }
        }
    }

    pub(super) fn loaded(&self) -> u64 {
        self.loaded.values().sum()
    }

    pub(super) fn loaded_of(&self, instrument: &str) -> u64 {
        self.loaded.get(instrument).copied().unwrap_or(0)
    }

    /// Returns a remark that counts the imported readings, if the span has any.
    pub(super) fn remark_on_imports(&self) -> Option<Remark> {
        self.imported_in_span.map(|(readings, from, until)| Remark::Imported { readings, from, until })
    }

    /// Returns the outcome of a step in the span, if it had readings or failures then.
    pub(super) fn outcome(&self, step: StepOutcome) -> Option<StepOutcome> {
        let readings = self.of_steps.get(&step.step).copied();
        let message = self.failures.get(&step.step).cloned();
        let outcome = match (readings, &message) {
            (Some(_), _) => StepStatus::Completed,
            (None, Some(_)) => StepStatus::Failed("failed".to_owned()),
            (None, None) => return None,
        };
        Some(StepOutcome { outcome, message, readings: readings.unwrap_or(0), files: Vec::new(), ..step })
    }
}
