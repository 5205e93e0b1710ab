//! Combines several instruments' records into one course, which is a series of values over time. The course
//! is either the consensus of the instruments or the result of a formula.
//!
//! The course has a value at each time at which one of the records has a reading. The other records are
//! linearly interpolated at that time.

use std::sync::atomic::{AtomicBool, Ordering};

use inquisitor_model::finding::Combination;
use inquisitor_values::{TimeSpan, Timestamp};

use super::limits::Limits;
use super::record::Record;
use super::sample::Sample;
use super::tally::{Period, Tallies};
use crate::combination::{Part, Value, at_once};
use crate::dissent::{self, Dissent};
use crate::formula::Formula;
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
        let age = cursors.iter().flatten().filter_map(|cursor| cursor.unknown_age(time)).max();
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
        if let Some(age) = age {
            tallies.may_be_older(sample, age);
        }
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

/// A position in a record, between the last reading that was consumed and the remaining readings.
struct Cursor<'r, 't, 'a> {
    record: &'r Record<'t, 'a>,
    last: Option<Value>,
    rest: Points<'r>,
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

    /// Returns how old the next reading may be, if it is dated at `time` and a broker has kept it.
    fn unknown_age(&self, time: Timestamp) -> Option<TimeSpan> {
        self.rest.first().filter(|next| next.time == time)?;
        let moment = self.rest.chunk_by(|a, b| a.time == b.time).next()?;
        self.record.of_unknown_age(moment).into_iter().map(|(_, age)| age).max()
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
