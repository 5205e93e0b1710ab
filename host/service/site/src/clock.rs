//! Converts the times of a site's calendar to those of its centre. This module does no I/O.
//!
//! The calendar runs in *stretches*. A stretch ends when the calendar is set, or when the host stops. Each answer of the
//! centre shows the offset of the present stretch. Another stretch gets its offset through the steps between them, which
//! the site has measured with a clock that is never set. Across a restart, nothing is measured.

use inquisitor_values::{TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

/// A smaller offset is not corrected, and a smaller step is not noticed.
const TOLERANCE: TimeSpan = TimeSpan::SECOND;
/// A clock without a reference drifts by less than one part in this many.
const DRIFT: u64 = 5000;
/// A computer that restarts at once is back within this time.
const RESTART: TimeSpan = TimeSpan::from_mins(2);
/// A computer without a battery continues from the last time that it has saved, which is never this much later than its
/// last reading.
const BATTERY_PROOF: TimeSpan = TimeSpan::from_mins(10);
/// How far apart the kept measurements of an unchanged offset are.
const MEASUREMENTS_APART: TimeSpan = TimeSpan::from_mins(10);

/// A time by the site's calendar.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Serialize, Deserialize)]
pub(crate) struct Moment {
    /// The number of its stretch.
    pub(crate) stretch: u32,
    pub(crate) time: Timestamp,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Stretch {
    from: Timestamp,
    until: Timestamp,
    /// The nanoseconds by which the calendar was set forward at its start. `None` after a restart.
    step: Option<i64>,
    /// Times of this stretch, each with the nanoseconds by which the centre was ahead then.
    offsets: Vec<(Timestamp, i64)>,
}

/// The stretches of a site's calendar that may still have readings to forward.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub(crate) struct Clock {
    /// The number of the first stretch that is kept.
    first: u32,
    /// The outbox has all rounds of the runs before the stretch with this number.
    gathered: u32,
    stretches: Vec<Stretch>,
}

fn difference(later: Timestamp, earlier: Timestamp) -> i64 {
    later.as_nanos().saturating_sub(earlier.as_nanos())
}

/// Returns whether two offsets are those of one clock that has run for `between`.
fn agree(one: i64, other: i64, between: TimeSpan) -> bool {
    TimeSpan::from_nanos(one.abs_diff(other)) <= TOLERANCE * 2 + between / DRIFT
}

impl Clock {
    /// Begins a stretch, because the host has started.
    pub(crate) fn start(&mut self, now: Timestamp) {
        self.stretches.push(Stretch { from: now, until: now, step: None, offsets: Vec::new() });
    }

    /// Notes the calendar, `elapsed` after the last call. Returns whether it was set in between.
    pub(crate) fn advance(&mut self, now: Timestamp, elapsed: TimeSpan) -> bool {
        let Some(present) = self.stretches.last_mut() else { return false };
        let expected = present.until + elapsed;
        if now.abs_diff(expected) <= TOLERANCE {
            present.until = now;
            return false;
        }
        present.until = expected;
        let step = Some(difference(now, expected));
        self.stretches.push(Stretch { from: now - elapsed, until: now, step, offsets: Vec::new() });
        true
    }

    /// Returns the latest time that [`Self::advance`] has seen.
    pub(crate) fn present(&self) -> Moment {
        let time = self.stretches.last().map_or(Timestamp::MIN, |present| present.until);
        Moment { stretch: self.number(self.stretches.len().saturating_sub(1)), time }
    }

    fn number(&self, index: usize) -> u32 {
        self.first + u32::try_from(index).unwrap_or(0)
    }

    /// Notes that no round of an earlier run is left to place.
    pub(crate) fn note_gathered(&mut self) {
        self.gathered = self.present().stretch;
    }

    /// Finds the stretch of a time that was recorded a short while ago.
    pub(crate) fn place(&mut self, time: Timestamp) -> Moment {
        let has_time = |one: &Stretch| one.from <= time + TOLERANCE && time <= one.until + TOLERANCE;
        let last_start = self.stretches.iter().rposition(|one| one.step.is_none()).unwrap_or(0);
        let since_start = self.stretches[last_start..].iter().rposition(has_time);
        // The host may have recorded rounds after it has last saved this clock, and before it stopped.
        let ungathered = self.gathered.saturating_sub(self.first) as usize..last_start;
        let begun = ungathered.filter(|index| self.stretches[*index].from <= time + TOLERANCE);
        let before_start = begun.max_by_key(|index| self.stretches[*index].from);
        let index = since_start
            .map(|index| last_start + index)
            .or(before_start)
            .unwrap_or(last_start.saturating_sub(1));
        if let Some(stretch) = self.stretches.get_mut(index).filter(|_| index < last_start) {
            stretch.until = stretch.until.max(time);
        }
        Moment { stretch: self.number(index), time }
    }

    /// Notes that the centre's clock showed `centre` when the present stretch showed `own`.
    pub(crate) fn measure(&mut self, own: Timestamp, centre: Timestamp) {
        let Some(Stretch { offsets, .. }) = self.stretches.last_mut() else { return };
        // Keep the latest measurement in any case, because an outage may follow it.
        if let [.., (before, _), (last, _)] = offsets[..]
            && own.since(before) < MEASUREMENTS_APART
            && own.since(last) < MEASUREMENTS_APART
        {
            offsets.pop();
        }
        offsets.push((own, difference(centre, own)));
    }

    /// Forgets what only earlier readings needed. The stretch before the present one may still get a round.
    pub(crate) fn forget_past(&mut self) {
        let surplus = self.stretches.len().saturating_sub(2);
        if self.stretches.get(surplus).is_some_and(|one| !one.offsets.is_empty()) {
            self.first = self.number(surplus);
            self.stretches.drain(..surplus);
        }
        if let Some(Stretch { offsets, .. }) = self.stretches.last_mut() {
            offsets.drain(..offsets.len().saturating_sub(2));
        }
    }

    /// Returns the nanoseconds to add to a time of this stretch, or `None` if nothing tells them.
    pub(crate) fn correction(&self, moment: Moment) -> Option<i64> {
        let index = moment.stretch.checked_sub(self.first)? as usize;
        let offset = self.measured(index, moment.time).or_else(|| self.between_restarts(index))?;
        Some(if TimeSpan::from_nanos(offset.unsigned_abs()) <= TOLERANCE { 0 } else { offset })
    }

    /// Returns the centre's time of a moment, or else the earliest time that it can have had.
    pub(crate) fn earliest(&self, moment: Moment) -> Timestamp {
        let ends = (self.first..moment.stretch).zip(&self.stretches);
        let earlier = Vec::from_iter(ends.map(|(stretch, one)| Moment { stretch, time: one.until }));
        let mut candidates = [moment].into_iter().chain(earlier.into_iter().rev());
        candidates.find_map(|one| self.at_centre(one)).unwrap_or(Timestamp::MIN)
    }

    /// Returns the centre's time of a moment, or else the latest time that it can have had.
    pub(crate) fn latest(&self, moment: Moment) -> Timestamp {
        let starts =
            (self.first..).zip(&self.stretches).map(|(stretch, one)| Moment { stretch, time: one.from });
        let mut candidates = [moment].into_iter().chain(starts.filter(|one| one.stretch > moment.stretch));
        candidates.find_map(|one| self.at_centre(one)).unwrap_or(Timestamp::MAX)
    }

    fn at_centre(&self, moment: Moment) -> Option<Timestamp> {
        Some(moment.time.shifted(self.correction(moment)?))
    }

    /// Returns the offset that follows from the measurements of one run of the host.
    fn measured(&self, index: usize, time: Timestamp) -> Option<i64> {
        let own = &self.stretches.get(index)?.offsets;
        let next = own.partition_point(|(at, _)| *at <= time);
        match (own[..next].last(), own.get(next)) {
            (Some(&(from, first)), Some(&(until, second))) => {
                // The clock has drifted evenly in between.
                let share = time.since(from).as_nanos_f64() / until.since(from).as_nanos_f64();
                Some(first.saturating_add((second.saturating_sub(first) as f64 * share) as i64))
            }
            (Some((_, only)), None) | (None, Some((_, only))) => Some(*only),
            (None, None) => match (self.through_earlier(index), self.through_later(index)) {
                // A computer that was suspended measures a step although its calendar was right.
                (Some((earlier, before)), Some((later, after))) if !agree(earlier, later, before + after) => {
                    None
                }
                (earlier, later) => later.or(earlier).map(|(offset, _)| offset),
            },
        }
    }

    /// Follows the steps back to a measurement. Returns the offset, and the time from there to the end of the stretch.
    fn through_earlier(&self, index: usize) -> Option<(i64, TimeSpan)> {
        let mut steps: i64 = 0;
        let mut between = TimeSpan::ZERO;
        for stretch in self.stretches[..=index].iter().rev() {
            if let Some((at, offset)) = stretch.offsets.last() {
                return Some((offset.saturating_sub(steps), between + stretch.until.since(*at)));
            }
            between += stretch.until.since(stretch.from);
            steps = steps.saturating_add(stretch.step?);
        }
        None
    }

    /// Follows the steps on to a measurement. Returns the offset, and the time from the end of the stretch to there.
    fn through_later(&self, index: usize) -> Option<(i64, TimeSpan)> {
        let mut steps: i64 = 0;
        let mut between = TimeSpan::ZERO;
        for stretch in &self.stretches[index + 1..] {
            steps = steps.saturating_add(stretch.step?);
            if let Some((at, offset)) = stretch.offsets.first() {
                return Some((offset.saturating_add(steps), between + at.since(stretch.from)));
            }
            between += stretch.until.since(stretch.from);
        }
        None
    }

    /// Returns the offset of a run that never reached the centre. It is that of the runs around it, if the calendar has
    /// evidently gone on through the restarts.
    fn between_restarts(&self, index: usize) -> Option<i64> {
        let all = &self.stretches;
        let (before, earlier) =
            (0..index).rev().find_map(|at| Some((at, self.measured(at, all[at].until)?)))?;
        let (after, later) =
            (index + 1..all.len()).find_map(|at| Some((at, self.measured(at, all[at].from)?)))?;
        let runs_on = |at: usize| all[at].step.is_none() && all[at].from + TOLERANCE >= all[at - 1].until;
        if !(before + 1..=after).all(runs_on)
            || !agree(earlier, later, all[after].from.since(all[before].until))
        {
            return None;
        }
        // Without a battery, the calendar stands still while the power is off. That time then shows in the last pause.
        let pause = |at: usize| all[at].from.since(all[at - 1].until);
        let has_battery = (before + 1..=index).all(|at| pause(at) > BATTERY_PROOF);
        let has_lost_no_time = (index + 1..=after).all(|at| pause(at) <= RESTART);
        if has_battery || has_lost_no_time { Some(later) } else { None }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOON: i64 = 1_800_000_000;

    fn at(seconds: i64) -> Timestamp {
        Timestamp::from_secs(seconds)
    }

    /// Runs for `seconds`, and returns the moment at the end.
    fn run(clock: &mut Clock, seconds: u64) -> Moment {
        let elapsed = TimeSpan::from_secs(seconds);
        assert!(!clock.advance(clock.present().time + elapsed, elapsed));
        clock.present()
    }

    fn in_contact() -> Clock {
        let mut clock = Clock::default();
        clock.start(at(NOON));
        clock.measure(at(NOON), at(NOON));
        clock
    }

    #[test]
    fn readings_from_1970_get_their_place_once_the_clock_is_set() {
        let mut clock = in_contact();
        clock.start(at(0));
        let reading = run(&mut clock, 600);
        assert_eq!(clock.at_centre(reading), None);

        assert!(clock.advance(at(NOON + 5000), TimeSpan::from_secs(400)));
        clock.measure(at(NOON + 5000), at(NOON + 5000));
        assert_eq!(clock.at_centre(reading), Some(at(NOON + 4600)));
    }

    #[test]
    fn a_drift_is_spread_over_the_outage() {
        let mut clock = in_contact();
        let middle = run(&mut clock, 300_000);
        let end = run(&mut clock, 300_000);
        clock.measure(end.time, at(NOON + 600_040));
        assert_eq!(clock.at_centre(middle), Some(at(NOON + 300_020)));
    }

    #[test]
    fn a_run_without_contact_counts_only_if_the_calendar_went_on() {
        for (pause_before, pause_after, is_placed) in [
            (3600, 7200, true),
            (30, 30, true),
            // The computer continued from its saved time, and a time server corrected it before the next start.
            (30, 7200, false),
            (-NOON, NOON + 7200, false),
        ] {
            let mut clock = in_contact();
            let end = run(&mut clock, 100);
            clock.start(at(NOON + 100 + pause_before));
            let reading = run(&mut clock, 1000);
            let next = at(reading.time.as_secs() + pause_after);
            clock.start(next);
            clock.measure(next, next);
            assert_eq!(clock.at_centre(reading).is_some(), is_placed, "{pause_before} {pause_after}");
            if !is_placed {
                assert_eq!((clock.earliest(reading), clock.latest(reading)), (end.time, next));
            }
        }
    }

    #[test]
    fn steps_that_contradict_the_measurements_date_nothing() {
        let mut clock = in_contact();
        clock.advance(at(NOON + 3600), TimeSpan::SECOND);
        let reading = run(&mut clock, 100);
        clock.advance(at(NOON + 9000), TimeSpan::SECOND);
        clock.measure(at(NOON + 9000), at(NOON + 9000));
        assert_eq!(clock.at_centre(reading), None);
    }

    #[test]
    fn a_round_from_before_a_step_or_a_restart_keeps_its_stretch() {
        let mut clock = in_contact();
        run(&mut clock, 100);
        clock.start(at(0));
        clock.advance(at(NOON + 9000), TimeSpan::from_secs(50));
        let stretches = [NOON + 130, 20, NOON + 8990].map(|time| clock.place(at(time)).stretch);
        assert_eq!(stretches, [0, 1, 2]);
        clock.start(at(0));
        assert_eq!(
            clock.place(at(NOON + 140)).stretch,
            0,
            "the host has stopped again before it took this round"
        );
    }
}
