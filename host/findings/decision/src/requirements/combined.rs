//! Combines several instruments' records into one course, which is a series of values over time. The course
//! is either the consensus of the instruments or the result of a formula.
//!
//! The course has a value at each time at which one of the records has a reading. The other records are
//! linearly interpolated at that time.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};

use inquisitor_values::Timestamp;

use super::limits::Limits;
use super::record::{Record, Value};
use super::sample::Sample;
use super::tally::{Period, Tallies};
use crate::arithmetic::Squared;
use crate::derived::formula::Formula;
use crate::dissent::{self, Dissent};
use crate::finding::Combination;
use crate::points::Points;

/// The instruments that should measure one quantity.
pub(super) struct Group<'r, 't, 'a> {
    /// The records of the instruments that gave readings.
    pub(super) records: Vec<&'r Record<'t, 'a>>,
    /// How many instruments must have a value at each moment.
    pub(super) needed: usize,
}

impl<'r, 't, 'a> Group<'r, 't, 'a> {
    fn cursors(&self, period: Period) -> Vec<Cursor<'r, 't, 'a>> {
        self.records.iter().map(|record| Cursor { record, last: None, rest: record.within(period) }).collect()
    }
}

/// Evaluates `formula` over time with one input from each group, and adds the resulting values to `tallies`.
/// Without a formula, there is one group, and the values are its consensus. `each` is called with every
/// value.
pub(super) fn follow(
    groups: &[Group<'_, '_, '_>],
    formula: Option<&Formula>,
    combination: Combination,
    tallies: &mut Tallies<'_>,
    stop: &AtomicBool,
    mut each: impl FnMut(&Sample),
) {
    let period = tallies.followed();
    let limits = tallies.limits;
    let mut cursors: Vec<Vec<_>> = groups.iter().map(|group| group.cursors(period)).collect();
    let is_seen = |cursors: &[Vec<Cursor<'_, '_, '_>>]| {
        let seeing = |cursors: &[Cursor<'_, '_, '_>]| cursors.iter().filter(|one| one.sees(period)).count();
        groups.iter().zip(cursors).all(|(group, cursors)| seeing(cursors) >= group.needed)
    };
    let needed: Vec<usize> = groups.iter().map(|group| group.needed).collect();
    let mut was_lost = false;
    while let Some(time) = cursors.iter().flatten().filter_map(|one| Some(one.rest.first()?.time)).min() {
        if stop.load(Ordering::Relaxed) {
            return;
        }
        was_lost |= !is_seen(&cursors);
        let mut parts: Vec<Vec<Part<'_>>> = cursors
            .iter_mut()
            .map(|cursors| cursors.iter_mut().filter_map(|one| one.advance(time, period)).collect())
            .collect();
        let Some((value, uncertainty)) = at_once(formula, &mut parts, &needed, combination.is_median) else {
            tallies.at(time, |tally| tally.gap(time));
            was_lost = true;
            continue;
        };
        let may_be_seen = !std::mem::take(&mut was_lost);
        if formula.is_none() && !is_agreed(&parts[0], groups[0].needed, value, limits, tallies) {
            tallies.skip(time, may_be_seen);
            continue;
        }
        let sample = Sample { time, value, uncertainty: uncertainty.max(0.0) };
        tallies.push(sample, &[], !uncertainty.is_nan(), may_be_seen);
        if time >= tallies.period.from {
            each(&sample);
        }
    }
    // Just after an edit, no instrument has a record yet. The summary's last value then holds for `max_gap`.
    let is_handed_over = tallies.all.last.is_some() && groups.iter().all(|group| group.records.is_empty());
    if was_lost || !(is_handed_over || is_seen(&cursors)) {
        tallies.all.gap(period.until);
    }
}

/// Returns the value at one moment, with its standard uncertainty. `parts` has the values of the instruments for
/// each input, and `needed` says how many each input must have. Without a formula, the value is the consensus of
/// the only input.
pub(super) fn at_once(
    formula: Option<&Formula>,
    parts: &mut [Vec<Part<'_>>],
    needed: &[usize],
    is_median: bool,
) -> Option<(f64, f64)> {
    let mut values = Vec::with_capacity(parts.len());
    for (parts, needed) in parts.iter_mut().zip(needed) {
        let spare = parts.len().checked_sub(*needed)?;
        values.push(combine(parts, spare, is_median)?);
    }
    let value = match formula {
        Some(formula) => evaluate(formula, values, parts)?,
        None => *values.first()?,
    };
    Some((value, uncertainty(parts.iter().flatten())))
}

/// Like [`at_once`], for a formula whose inputs each have one instrument.
pub(crate) fn calculate(formula: &Formula, parts: &mut [Vec<Part<'_>>]) -> Option<(f64, f64)> {
    let needed = vec![1; parts.len()];
    at_once(Some(formula), parts, &needed, true)
}

/// A position in a record, between the last reading that was consumed and the remaining readings.
struct Cursor<'r, 't, 'a> {
    record: &'r Record<'t, 'a>,
    last: Option<Value>,
    rest: Points<'r>,
}

/// One instrument's contribution to the combined value at one time.
pub(crate) struct Part<'a> {
    id: &'a str,
    pub(crate) reference: Option<u32>,
    pub(crate) value: Value,
    /// The two readings that `value` was interpolated between.
    between: [Value; 2],
    /// The sensitivity coefficient: how much the combined result changes for each unit of change in this
    /// value.
    weight: f64,
}

impl<'a> Part<'a> {
    pub(crate) fn new(id: &'a str, reference: Option<u32>, value: Value) -> Self {
        Self { id, reference, value, between: [value; 2], weight: 0.0 }
    }
}

impl<'t> Cursor<'_, 't, '_> {
    /// Returns whether the record covers the time at this position, which means that the readings around it
    /// are at most `max_gap` apart.
    fn sees(&self, period: Period) -> bool {
        let start = period.from.max(period.known_until.unwrap_or(Timestamp::MIN));
        let last = self.last.map(|last| last.time);
        let next = self.rest.first().map(|next| next.time);
        let from = last.unwrap_or(start);
        let until = next.unwrap_or(period.until);
        last.or(next).is_some() && until <= from + self.record.max_gap
    }

    /// Returns the record's value at `time`, which must not be after its next reading. Returns `None` if that
    /// time lies in a gap of the record.
    fn advance(&mut self, time: Timestamp, period: Period) -> Option<Part<'t>> {
        let moment = self.rest.chunk_by(|a, b| a.time == b.time).next();
        let next = moment.map(|points| self.record.mean(points));
        let between = [self.last.or(next)?, next.or(self.last)?];
        let value = match (self.last, next) {
            (_, Some(next)) if next.time == time => {
                self.rest = self.rest.split_at(moment.map_or(0, Points::len)).1;
                *self.last.insert(next)
            }
            _ if !self.sees(period) => return None,
            // A first reading says nothing about a much earlier time, such as that of a clock that was reset.
            (None, Some(next)) if next.time.since(time) > self.record.max_gap => return None,
            (Some(last), Some(next)) => {
                let share =
                    last.time.abs_diff(time).as_secs_f64() / last.time.abs_diff(next.time).as_secs_f64();
                let line = |a: f64, b: f64| a + share * (b - a);
                let value = line(last.value, next.value);
                let own = line(last.own, next.own);
                let shared = line(last.shared, next.shared);
                Value { time, value, extremes: [value; 2], own, shared }
            }
            (last, next) => Value { time, ..last.or(next)? },
        };
        let between = if between[1].time == time { [value; 2] } else { between };
        Some(Part { id: self.record.subject, reference: self.record.reference, value, between, weight: 0.0 })
    }
}

/// Sets the weights of `parts`, and returns their weighted mean. The `spare` highest values and the `spare`
/// lowest values get no weight. If `is_median` is set, only the middle one or two values get weight, so the
/// result is the median.
fn combine(parts: &mut [Part<'_>], spare: usize, is_median: bool) -> Option<f64> {
    parts.sort_by(|a, b| a.value.value.total_cmp(&b.value.value).then(a.value.own.total_cmp(&b.value.own)));
    let most = parts.len().checked_sub(1)? / 2;
    let dropped = if is_median { most } else { spare.min(most) };
    let end = parts.len() - dropped;
    let kept = &mut parts[dropped..end];
    let is_weighted = !is_median && kept.iter().all(|part| part.value.own > 0.0);
    // Compute the weights relative to the smallest uncertainty, so that the squares neither overflow nor
    // underflow.
    let smallest = kept.iter().map(|part| part.value.own).fold(f64::INFINITY, f64::min);
    let weight = |part: &Part<'_>| if is_weighted { (smallest / part.value.own).squared() } else { 1.0 };
    let total: f64 = kept.iter().map(weight).sum();
    kept.iter_mut().for_each(|part| part.weight = weight(part) / total);
    let least = kept[0].value.value;
    Some(least + kept.iter().map(|part| part.weight * (part.value.value - least)).sum::<f64>())
}

/// Evaluates a formula, and returns `None` if it has no result. Also multiplies the weight of each part by
/// the formula's sensitivity to the part's quantity (GUM 5.1.3).
fn evaluate(formula: &Formula, mut values: Vec<f64>, parts: &mut [Vec<Part<'_>>]) -> Option<f64> {
    let mut stack = Vec::new();
    for (at, parts) in parts.iter_mut().enumerate() {
        let value = values[at];
        let step = uncertainty(parts.iter());
        if step > 0.0 {
            let [below, above] = [value - step, value + step].map(|moved| {
                values[at] = moved;
                formula.evaluate(&values, &mut stack)
            });
            values[at] = value;
            let sensitivity = Some((above - below) / (2.0 * step)).filter(|slope| slope.is_finite())?;
            parts.iter_mut().for_each(|part| part.weight *= sensitivity);
        }
    }
    Some(formula.evaluate(&values, &mut stack)).filter(|result| result.abs() <= crate::MAX_MAGNITUDE)
}

/// Returns the standard uncertainty of the weighted sum, or NaN if a part with a nonzero weight states no
/// uncertainty. Errors that come from a shared reference add up linearly.
fn uncertainty<'p, 'a: 'p>(parts: impl Iterator<Item = &'p Part<'a>>) -> f64 {
    let mut variance = 0.0;
    let mut shared = BTreeMap::new();
    for part in parts.filter(|part| part.weight != 0.0) {
        variance += (part.weight * part.value.own).squared();
        if let Some(reference) = part.reference {
            *shared.entry(reference).or_insert(0.0) += part.weight * part.value.shared;
        }
    }
    (variance + shared.values().map(|part: &f64| part.squared()).sum::<f64>()).sqrt()
}

/// Returns whether at least `needed` instruments are consistent with the combined `value`. Instruments that
/// contradict the value are recorded as dissenters in `tallies`.
pub(super) fn is_agreed(
    parts: &[Part<'_>],
    needed: usize,
    value: f64,
    limits: &Limits,
    tallies: &mut Tallies<'_>,
) -> bool {
    let against = || parts.iter().filter(|part| part.value.against(limits, value).is_some());
    let is_outvoted = parts.len() - against().count() >= needed;
    for part in against() {
        // Report an actual reading if possible, because users will look for it in their file and would not
        // find an interpolated point.
        let read =
            part.between.iter().find_map(|one| one.against(limits, value)).unwrap_or(part.value.sample());
        let dissent = Dissent { instrument: 0, time: read.time, value: read.value, is_outvoted };
        tallies.at(part.value.time, |tally| dissent::remember(&mut tally.dissenters, part.id, dissent));
    }
    is_outvoted
}
