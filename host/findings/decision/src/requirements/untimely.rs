//! Handles readings that a summary cannot take, because they are dated in the future or arrived after their time was
//! judged. If such a reading may lie beyond the limits, the decision on the requirement cannot be "conforms".
//!
//! Only the findings in bundles from before data format 13 have late readings. A series has each reading in its place.

use std::collections::BTreeMap;

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Substrate;
use inquisitor_values::{TimeSpan, Timestamp};

use super::limits::Limits;
use super::record::{Excluded, Record};
use super::tally::Period;
use crate::points::{Point, Points};

/// One instrument's readings under one requirement.
pub(super) struct Judging<'t, 'a> {
    pub(super) plan: &'t Plan,
    pub(super) record: &'t Record<'t, 'a>,
    /// The requirement's limits, or `None` if the record is an input of a formula. The limits do not apply
    /// directly to such an input, so each of its readings counts as doubtful (possibly beyond the limits).
    pub(super) limits: Option<&'t Limits>,
    pub(super) period: Period,
}

impl Judging<'_, '_> {
    /// Returns a predicate for doubtful readings: those that lie beyond the limits or in their guard band.
    fn doubt(&self) -> impl Fn(Point) -> bool {
        move |point| self.limits.is_none_or(|limits| !limits.is_inside(&self.record.value(point).sample()))
    }

    /// Returns the moments of the period that received a doubtful reading after they had already been judged.
    /// This can happen because rows may be pushed late. `called` has the time of each instrument's latest
    /// judged call, and `heard` has the time of its latest judged reading.
    pub(super) fn late(
        &self,
        called: &BTreeMap<String, Timestamp>,
        heard: &BTreeMap<String, Timestamp>,
    ) -> Vec<Timestamp> {
        let Some(settled) = self.period.known_until else { return Vec::new() };
        let id = self.record.id;
        let called = called.get(id).copied();
        let is_doubtful = self.doubt();
        let is_known = |point: &Point| Some(self.record.table.observed(point.row).time) <= called;
        // A file may be read again, and then repeats old readings. If all judged readings have left the
        // history, there is nothing to compare with. Then only readings that are later than all judged
        // readings are certainly new.
        let can_compare = self.plan.source_of_id(id).is_some_and(Substrate::is_read_once)
            || self.record.points().iter().any(|point| is_known(&point));
        // The instrument's latest reading may be that of another channel.
        let is_channel = self.record.subject != id;
        let new_after = if can_compare || is_channel { None } else { heard.get(id).copied() };
        let is_late = |moment: &Points<'_>| {
            let known = || moment.iter().filter(is_known).map(|point| point.value);
            let least = known().fold(f64::INFINITY, f64::min);
            let greatest = known().fold(f64::NEG_INFINITY, f64::max);
            // If a source is read again, it repeats values that are already known. Only a value outside their
            // range is new.
            moment.iter().any(|point| is_doubtful(point) && !(least..=greatest).contains(&point.value))
        };
        let judged = self.period.from..=self.period.until.min(settled);
        let moments = self.record.points().chunk_by(|a, b| a.time == b.time);
        moments
            .filter(|moment| judged.contains(&moment.at(0).time) && Some(moment.at(0).time) > new_after)
            .filter(is_late)
            .map(|moment| moment.at(0).time)
            .collect()
    }

    /// Returns the latest time of a doubtful reading that has already arrived but is dated in the future.
    /// `end` is the end of the requirement's period.
    pub(super) fn ahead(&self, end: Option<Timestamp>) -> Option<Timestamp> {
        let Period { from, until, .. } = self.period;
        if end == Some(until) {
            return None;
        }
        let is_doubtful = self.doubt();
        let mut later = self.record.points().iter().rev().take_while(|point| point.time > until);
        later
            .find(|point| (from..=until).contains(&self.record.table.heard(point.row)) && is_doubtful(*point))
            .map(|point| point.time)
    }

    /// Like [`Self::late`], but returns the moments of excluded readings that may be true.
    pub(super) fn late_excluded(
        &self,
        excluded: &[Excluded],
        called: &BTreeMap<String, Timestamp>,
    ) -> Vec<Timestamp> {
        let Some(settled) = self.period.known_until else { return Vec::new() };
        let called = called.get(self.record.id).copied();
        let past = self.period.from..=self.period.until.min(settled);
        let is_late = |one: &Excluded| {
            one.may_be_true
                && past.contains(&one.time)
                && Some(self.record.table.observed(one.row).time) > called
        };
        let moments = excluded.chunk_by(|a, b| a.time == b.time);
        moments.filter(|moment| moment.iter().all(is_late)).map(|moment| moment[0].time).collect()
    }

    /// Returns how far in the future a reading may be dated and still be judged before its round is dropped
    /// from the history.
    ///
    /// The result is at most an eighth of the history's duration, because the rest is already needed. Up to
    /// half of that duration passes before axioms can no longer exclude a reading, and the summary may lag
    /// behind by another third.
    pub(super) fn slack(&self) -> TimeSpan {
        let planned = self.plan.instruments.get(self.record.id);
        let interval = planned.and_then(|planned| planned.probe_interval).unwrap_or(TimeSpan::MAX);
        self.record.max_gap.min((interval * self.plan.execution.history.into()) / 8)
    }

    /// Returns the time of a backdated doubtful reading. Such a reading is dated before both the period and
    /// `since`, but arrived after readings with later dates. This happens when a device restarts and counts
    /// from 1970 again.
    pub(super) fn backdated(&self, since: Timestamp) -> Option<Timestamp> {
        let points = self.record.points();
        let is_doubtful = self.doubt();
        let (before, after) = points.split_at_time(since.min(self.period.from));
        let first_call =
            |points: Points<'_>| points.iter().map(|point| self.record.table.observed(point.row).time).min();
        let later = (first_call(after)? + TimeSpan::NANOSECOND).max(self.period.from)..=self.period.until;
        let is_backdated = |moment: &Points<'_>| {
            first_call(*moment).is_some_and(|call| later.contains(&call)) && moment.iter().any(&is_doubtful)
        };
        before.chunk_by(|a, b| a.time == b.time).find(is_backdated).map(|moment| moment.at(0).time)
    }
}
