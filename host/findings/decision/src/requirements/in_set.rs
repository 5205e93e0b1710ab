//! Applies the decision rule to one set of readings, such as those of a point.
//!
//! All readings of a set count as one moment, so there are no gaps and no durations.

use inquisitor_model::finding::{Combination, Unjudged};
use inquisitor_model::reading::is_overload;
use inquisitor_model::reserved::Reserved;
use inquisitor_model::units::{convert, is_comparable};
use inquisitor_values::{TimeSpan, Timestamp};

use super::combined::is_agreed;
use super::decision::{self, Cause, decide};
use super::evidence::Evidence;
use super::limits::Limits;
use super::record::Excluded;
use super::sample::Sample;
use super::subject::Judged;
use super::tally::{Period, Tallies, Tally};
use crate::combination::at_once;
use crate::dissent::{self, Dissent};
use crate::formula::Formula;
use crate::pairing::{Readings, Set};
use crate::table::Row;

/// The moment of every set.
const NOW: Timestamp = Timestamp::EPOCH;
pub(super) const MOMENT: Period = Period { from: NOW, until: NOW, known_until: None, settled: None };

/// The context for judging one set.
pub(super) struct SetJudge<'r, 't, 'a> {
    pub(super) evidence: &'r Evidence<'t, 'a>,
    pub(super) limits: &'r Limits,
    pub(super) combination: Combination,
}

impl<'r, 't, 'a> SetJudge<'r, 't, 'a> {
    /// Judges one instrument on its own.
    pub(super) fn alone(&self, readings: &Readings<'_>) -> Judged<'r, 't, 'a> {
        let mut tallies = self.begin();
        for value in readings.moments.iter().filter(|value| !value.value.is_nan()) {
            tallies.push(value.sample(), &[], !value.own.is_nan(), true);
            // The mean of differing repeated readings may hide a reading beyond a limit.
            if self.limits.beyond(value.value).is_none()
                && let Some(hidden) = value.against(self.limits, value.value)
            {
                let dissent = Dissent { instrument: 0, time: NOW, value: hidden.value, is_outvoted: false };
                dissent::remember(&mut tallies.all.dissenters, readings.instrument, dissent);
            }
        }
        let mut excluded = Vec::new();
        for &(row, axiom) in &readings.excluded {
            match self.deciding_range(row) {
                Some(end) => push(&mut tallies, end, 0.0),
                None => excluded.extend(Excluded::of(self.evidence, row, axiom, Some(self.limits))),
            }
        }
        self.end(tallies, &excluded, Vec::from_iter(readings.missing.clone()))
    }

    /// Returns the end of the range for an overload, if every value beyond that end gets the same decision.
    fn deciding_range(&self, row: Row) -> Option<f64> {
        /// Puts the value just beyond a limit that is the end of the range itself.
        const BEYOND: f64 = 1.0 + 1e-12;
        let Evidence { table, units, .. } = *self.evidence;
        let at = row as usize;
        let range = Reserved(table.attributes(row)).range().filter(|_| is_overload(table.raw[at]))?;
        let unit = units[table.quantity[at] as usize]?;
        let end =
            convert((range * BEYOND).copysign(table.raw[at]), table.units[table.unit[at] as usize], unit)
                .ok()?;
        let decides = match (table.raw[at] > 0.0, self.limits.min, self.limits.max) {
            (true, _, Some(max)) => max < end,
            (false, Some(min), _) => end < min,
            // Some meters give every overload a positive sign, so only a quantity that has no other sign can pass.
            (true, Some(min), None) => min < end && is_comparable(unit, "Ohm"),
            _ => false,
        };
        decides.then_some(end)
    }

    /// Judges the consensus of the instruments that measure the set's only term.
    pub(super) fn consensus(&self, set: &Set<'_>) -> Judged<'r, 't, 'a> {
        let all = &set.inputs[0];
        let needed = self.needed(all);
        let (excluded, mut missing) = self.faults(all, Some(self.limits));
        let mut tallies = self.begin();
        match set.rows() {
            Err(_) => missing.push(Unjudged::NotPaired),
            Ok(rows) => {
                for mut row in rows {
                    let Some((value, uncertainty)) =
                        at_once(None, &mut row, &[needed], self.combination.is_median)
                    else {
                        continue;
                    };
                    if is_agreed(&row[0], needed, value, self.limits, &mut tallies) {
                        push(&mut tallies, value, uncertainty);
                    }
                }
            }
        }
        let mut judged = self.end(tallies, &excluded, missing);
        for readings in all {
            judged.members.push((readings.instrument.to_owned(), decide(&self.alone(readings).causes)));
        }
        judged.count_members(needed);
        judged
    }

    /// Judges the results of a formula.
    pub(super) fn derived(&self, formula: &Formula, set: &Set<'_>) -> Judged<'r, 't, 'a> {
        let needed: Vec<usize> = set.inputs.iter().map(|all| self.needed(all)).collect();
        let mut excluded = Vec::new();
        let mut missing = Vec::new();
        for all in &set.inputs {
            let (own_excluded, own_missing) = self.faults(all, None);
            excluded.extend(own_excluded);
            missing.extend(own_missing);
        }
        let mut tallies = self.begin();
        let mut has_no_result = false;
        match set.rows() {
            Err(_) => missing.push(Unjudged::NotPaired),
            Ok(rows) => {
                for mut row in rows {
                    let is_complete = row.iter().zip(&needed).all(|(parts, needed)| parts.len() >= *needed);
                    match at_once(Some(formula), &mut row, &needed, self.combination.is_median) {
                        Some((value, uncertainty)) => push(&mut tallies, value, uncertainty),
                        None => has_no_result |= is_complete,
                    }
                }
            }
        }
        if has_no_result {
            missing.push(Unjudged::NoFormulaResult);
        }
        self.end(tallies, &excluded, missing)
    }

    /// Returns how many of these instruments must have a value. They are always a majority.
    fn needed(&self, all: &[Readings<'_>]) -> usize {
        all.len() - self.combination.max_faulty.min(all.len().saturating_sub(1) / 2)
    }

    /// Returns the doubtful exclusions and the missing readings of the instruments of one term. Returns none if
    /// enough instruments have neither.
    fn faults(&self, all: &[Readings<'_>], limits: Option<&Limits>) -> (Vec<Excluded>, Vec<Unjudged>) {
        let mut excluded = Vec::new();
        let mut missing = Vec::new();
        let mut sound = 0;
        for readings in all {
            let mut own = self.excluded(readings, limits);
            own.retain(|one| one.may_be_true);
            sound += usize::from(own.is_empty() && readings.missing.is_none() && readings.mean.is_some());
            excluded.extend(own);
            missing.extend(readings.missing.clone());
        }
        if sound >= self.needed(all) { Default::default() } else { (excluded, missing) }
    }

    fn excluded(&self, readings: &Readings<'_>, limits: Option<&Limits>) -> Vec<Excluded> {
        let excluded = |(row, axiom): &(_, _)| Excluded::of(self.evidence, *row, *axiom, limits);
        readings.excluded.iter().filter_map(excluded).collect()
    }

    fn begin(&self) -> Tallies<'r> {
        Tallies {
            limits: self.limits,
            period: MOMENT,
            max_gap: TimeSpan::MAX,
            kept: Tally::default(),
            all: Tally::new(self.limits, NOW),
            lead_from: NOW,
            lead: None,
            is_joined: false,
            holds: false,
            last_stands: false,
            transit: TimeSpan::ZERO,
            watched: None,
        }
    }

    fn end(&self, tallies: Tallies<'_>, excluded: &[Excluded], missing: Vec<Unjudged>) -> Judged<'r, 't, 'a> {
        let mut tally = tallies.all;
        for one in excluded {
            tally.contradicting += 1;
            tally.possibly_true += usize::from(one.may_be_true);
            tally.has_overload |= one.may_be_true && is_overload(one.value);
        }
        let mut causes = decision::causes(self.limits, &tally);
        if !missing.is_empty() || tally.possibly_true > 0 {
            // The other causes say why there is no reading.
            causes.retain(|cause| *cause != Cause::NoReading);
        }
        let mut judged = Judged::without_records(MOMENT, tally, causes);
        judged.excluded = excluded.iter().min_by_key(|one| !one.may_be_true).copied();
        for cause in missing.into_iter().rev() {
            judged.add_doubt(Cause::Unjudged(cause));
        }
        judged
    }
}

fn push(tallies: &mut Tallies<'_>, value: f64, uncertainty: f64) {
    let sample = Sample { time: NOW, value, uncertainty: uncertainty.max(0.0) };
    tallies.push(sample, &[], !uncertainty.is_nan(), true);
}
