//! Readings that a running inquiry cannot put into its course: they came after their time was judged, or before it. If such
//! a reading may lie beyond the limits, the requirement is at best undecided.

use std::collections::BTreeMap;

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Substrate;

use super::course::Period;
use super::limits::Limits;
use crate::table::Table;
use crate::trace::{Point, Trace};

/// One instrument's readings under one requirement.
pub(super) struct Judging<'t, 'a> {
    pub(super) plan: &'t Plan,
    pub(super) table: &'t Table<'a>,
    pub(super) trace: &'t Trace,
    pub(super) limits: &'t Limits,
    pub(super) period: Period,
}

impl Judging<'_, '_> {
    /// Tells whether a reading lies beyond the limits or in their guard band.
    fn doubt(&self) -> impl Fn(&Point) -> bool {
        let guard = self.limits.guard(f64::INFINITY);
        move |point| {
            let row = point.row as usize;
            // NaN marks an uncertainty that is not stated.
            let own = self.table.uncertainty[row].max(0.0);
            let uncertainty = own.hypot(self.table.shared.get(row).copied().unwrap_or(0.0));
            !self.limits.includes(point.value, -guard * uncertainty)
        }
    }

    /// How many moments of the period got a doubtful reading only after they had been judged. Rows may be pushed late.
    /// `called` and `heard` have the times of each instrument's latest call and reading that were judged.
    pub(super) fn late(&self, called: &BTreeMap<String, i64>, heard: &BTreeMap<String, i64>) -> usize {
        let Some(settled) = self.period.known_until else { return 0 };
        let id = self.table.instruments[self.trace.instrument as usize];
        let (called, is_doubtful) = (called.get(id).copied(), self.doubt());
        let is_known = |point: &&Point| Some(self.table.observed(point.row).time) <= called;
        // A file may be read again. Without any of the judged readings, only those after all of them are certainly new.
        let is_read_once =
            matches!(self.plan.substrate, Some(Substrate::Push { .. } | Substrate::Stream { .. }));
        let can_compare = is_read_once || self.trace.points.iter().any(|point| is_known(&point));
        let new_after = heard.get(id).copied().filter(|_| !can_compare);
        let is_late = |moment: &&[Point]| {
            let known = || moment.iter().filter(is_known).map(|point| point.value);
            let least = known().fold(f64::INFINITY, f64::min);
            let greatest = known().fold(f64::NEG_INFINITY, f64::max);
            // A reading that is read again repeats a known value.
            moment.iter().any(|point| is_doubtful(point) && !(least..=greatest).contains(&point.value))
        };
        let judged = self.period.from..=self.period.until.min(settled);
        let moments = self.trace.points.chunk_by(|a, b| a.time == b.time);
        moments
            .filter(|moment| judged.contains(&moment[0].time) && Some(moment[0].time) > new_after)
            .filter(is_late)
            .count()
    }

    /// The latest time of a doubtful reading that has come already and is dated after now. `end` is that of the requirement.
    pub(super) fn ahead(&self, end: Option<i64>) -> Option<i64> {
        let Period { from, until, .. } = self.period;
        if end == Some(until) {
            return None;
        }
        let is_doubtful = self.doubt();
        let mut later = self.trace.points.iter().rev().take_while(|point| point.time > until);
        later
            .find(|point| (from..=until).contains(&self.table.heard(point.row)) && is_doubtful(point))
            .map(|point| point.time)
    }
}
