//! What is known of one subject over time, and how it enters the summary of a period.

use super::limits::Limits;
use super::sample::Sample;
use super::tally::Tally;
use crate::column::{Cell, Column};
use crate::dissent::{self, Dissent};
use crate::finding::BudgetLine;
use crate::reading::is_overload;

/// The period that is judged. The old memory covers the time up to `known_until`; the next one will cover the time up
/// to `settled`.
#[derive(Debug, Clone, Copy)]
pub(super) struct Period {
    pub(super) from: i64,
    pub(super) until: i64,
    pub(super) known_until: Option<i64>,
    pub(super) settled: Option<i64>,
}

/// What is known of one subject over time.
#[derive(Debug, Default)]
pub(super) struct Course {
    pub(super) steps: Steps,
    pub(super) max_gap: u64,
    /// The longest time before the first value and after the last one that counts as seen.
    pub(super) end_gap: u64,
    /// Instruments that should have contributed, and gave no usable reading.
    pub(super) silent: Vec<String>,
    pub(super) accuracy_is_known: bool,
    /// The standard uncertainty that the step of the display adds; zero if none is seen.
    pub(super) rounding: f64,
    /// Moments of which one instrument has two different readings, in order.
    pub(super) ambiguous: Vec<i64>,
    pub(super) budget: Vec<BudgetLine>,
    /// Excluded readings beyond the limits: time, value, and whether the reading may be true.
    pub(super) contradicting: Vec<(i64, f64, bool)>,
    /// Readings that contradict the consensus. At most `max_faulty` instruments may have such.
    pub(super) dissent: Vec<Dissent>,
    pub(super) max_faulty: usize,
}

#[derive(Debug, Clone, Copy)]
pub(super) enum Step {
    /// A value, and whether the trace bridges the time since the previous one.
    Sample(Sample, bool),
    /// The interpolated value at an end of the period. It was not read, so it cannot violate a limit by itself.
    Between(Sample),
    /// The value at this moment is unknown.
    Lost(i64),
}

impl Step {
    pub(super) const fn time(&self) -> i64 {
        match self {
            Self::Sample(sample, _) | Self::Between(sample) => sample.time,
            Self::Lost(time) => *time,
        }
    }
}

/// Steps in time order, in columns.
#[derive(Debug, Default)]
pub(super) struct Steps {
    kind: Column<'static, Kind>,
    time: Column<'static, i64>,
    value: Column<'static, f64>,
    uncertainty: Column<'static, f64>,
    degrees_of_freedom: Column<'static, f64>,
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Kind {
    Sample(bool),
    Between,
    Lost,
}

impl Cell for Kind {}

impl Steps {
    pub(super) fn push(&mut self, step: Step) {
        let (kind, sample) = match step {
            Step::Sample(sample, is_seen) => (Kind::Sample(is_seen), sample),
            Step::Between(sample) => (Kind::Between, sample),
            Step::Lost(time) => {
                (Kind::Lost, Sample { time, value: 0.0, uncertainty: 0.0, degrees_of_freedom: None })
            }
        };
        self.kind.push(kind);
        self.time.push(sample.time);
        self.value.push(sample.value);
        self.uncertainty.push(sample.uncertainty);
        self.degrees_of_freedom.push(sample.dof());
    }

    pub(super) fn is_empty(&self) -> bool {
        self.kind.is_empty()
    }

    pub(super) fn first(&self) -> Option<Step> {
        self.iter().next()
    }

    fn iter(&self) -> impl Iterator<Item = Step> {
        (0..self.kind.len()).map(|i| {
            let sample = Sample {
                time: self.time[i],
                value: self.value[i],
                uncertainty: self.uncertainty[i],
                degrees_of_freedom: Some(self.degrees_of_freedom[i]).filter(|dof| dof.is_finite()),
            };
            match self.kind[i] {
                Kind::Sample(is_seen) => Step::Sample(sample, is_seen),
                Kind::Between => Step::Between(sample),
                Kind::Lost => Step::Lost(sample.time),
            }
        })
    }
}

impl Extend<Step> for Steps {
    fn extend<I: IntoIterator<Item = Step>>(&mut self, steps: I) {
        steps.into_iter().for_each(|step| self.push(step));
    }
}

impl Course {
    /// Adds the steps that `before` does not cover yet. Returns the summary up to the settled time, and the one up to
    /// the end of the period.
    pub(super) fn summarize(
        &self,
        limits: &Limits,
        period: Period,
        before: Tally,
        names: &[&str],
    ) -> (Tally, Tally) {
        let is_new = |time: i64| {
            (period.from..=period.until).contains(&time)
                && period.known_until.is_none_or(|known| time > known)
        };
        let is_settled = |time: i64| period.settled.is_some_and(|settled| time <= settled);
        let mut tally = before;
        tally.remember_rounding(self.rounding);
        let mut kept = None;
        let mut guard = (f64::NAN, 0.0);
        for step in self.within(period) {
            let time = step.time();
            if !is_new(time) {
                continue;
            }
            if kept.is_none() && !is_settled(time) {
                kept = Some(tally.clone());
            }
            match step {
                Step::Lost(time) => tally.gap(time),
                Step::Sample(sample, _) | Step::Between(sample) => {
                    if sample.dof() != guard.0 {
                        guard = (sample.dof(), limits.guard(sample.dof()));
                    }
                    let max_gap = if tally.last.is_some() { self.max_gap } else { self.end_gap };
                    let is_near = tally.until.abs_diff(sample.time) <= max_gap;
                    let is_seen = is_near && !matches!(step, Step::Sample(_, false));
                    tally.accuracy_is_known &= self.accuracy_is_known;
                    tally.push(limits, guard.1, sample, is_seen, matches!(step, Step::Sample(..)));
                }
            }
        }
        let mut kept = kept.unwrap_or_else(|| tally.clone());
        for (time, value, may_be_true) in self.contradicting.iter().filter(|(time, ..)| is_new(*time)) {
            let is_settled = usize::from(is_settled(*time));
            tally.contradicting += 1;
            kept.contradicting += is_settled;
            if *may_be_true {
                tally.possibly_true += 1;
                kept.possibly_true += is_settled;
                tally.has_overload |= is_overload(*value);
                kept.has_overload |= is_settled > 0 && is_overload(*value);
            }
        }
        for one in self.dissent.iter().filter(|one| is_new(one.time)) {
            dissent::remember(&mut tally.dissenters, names[one.instrument as usize], *one);
            if is_settled(one.time) {
                dissent::remember(&mut kept.dissenters, names[one.instrument as usize], *one);
            }
        }
        let ambiguous = self.ambiguous.iter().copied().find(|time| is_new(*time));
        tally.ambiguous = tally.ambiguous.or(ambiguous);
        kept.ambiguous = kept.ambiguous.or(ambiguous.filter(|time| is_settled(*time)));
        let last = tally.last.map_or(period.from, |last| last.time);
        let is_seen =
            tally.last.is_some() && tally.until == last && last.abs_diff(period.until) <= self.end_gap;
        tally.end(limits, guard.1, period.until, is_seen);
        tally.round(limits);
        (kept, tally)
    }

    /// The steps of the period, with interpolated values at its ends if the course goes on beyond them.
    fn within(&self, period: Period) -> impl Iterator<Item = Step> {
        let mut last: Option<Sample> = None;
        let steps = self.steps.iter().flat_map(move |step| {
            let bridged = match (last, step) {
                (Some(from), Step::Sample(to, true)) if from.time.abs_diff(to.time) <= self.max_gap => {
                    Some((from, to))
                }
                _ => None,
            };
            last = match step {
                Step::Sample(sample, _) | Step::Between(sample) => Some(sample),
                Step::Lost(_) => None,
            };
            let between = move |at: i64| {
                let (from, to) = bridged.filter(|(from, to)| from.time < at && at < to.time)?;
                Some(Step::Between(from.towards(&to, at)))
            };
            [period.from, period.until].into_iter().filter_map(between).chain([step])
        });
        steps.filter(move |step| (period.from..=period.until).contains(&step.time()))
    }
}
