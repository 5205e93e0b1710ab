//! Works out the offset of a stretch, from its own measurements or from those around it.

use inquisitor_values::{TimeSpan, Timestamp};

use super::{Dating, Doubt, Stretch, TOLERANCE, difference, tolerated};

/// A clock without a reference drifts by less than one part in this many.
const DRIFT: u64 = 5000;
/// A computer that restarts at once is back within this time.
const RESTART: TimeSpan = TimeSpan::from_mins(2);
/// A computer without a battery continues from the last time that it has saved, which is never this much later than its
/// last reading.
const BATTERY_PROOF: TimeSpan = TimeSpan::from_mins(10);
/// This time between two stretches keeps their rounds in order.
const APART: TimeSpan = TimeSpan::SECOND;

/// Returns whether two offsets are those of one clock that has run for `between`.
fn agree(one: i64, other: i64, between: TimeSpan) -> bool {
    TimeSpan::from_nanos(one.abs_diff(other)) <= TOLERANCE * 2 + between / DRIFT
}

fn length(stretch: &Stretch) -> TimeSpan {
    stretch.until.since(stretch.from) + APART
}

/// Returns the start of each stretch, and then the end of the last, if they follow each other from a time on. With an `offset`,
/// none begins before its own calendar says.
fn in_a_row(stretches: &[Stretch], from: Timestamp, offset: Option<i64>) -> Vec<Timestamp> {
    let mut starts = Vec::new();
    let mut next = from;
    for stretch in stretches {
        let start = offset.map_or(next, |offset| next.max(stretch.from.shifted(offset)));
        starts.push(start);
        next = start + length(stretch);
    }
    starts.push(next);
    starts
}

/// All stretches, oldest first.
#[derive(Clone, Copy)]
pub(super) struct Offsets<'a>(pub(super) &'a [Stretch]);

impl Offsets<'_> {
    /// Returns how to convert a time of the stretch with this index.
    pub(super) fn dating(self, index: usize, time: Timestamp) -> Dating {
        match self.known(index, time) {
            Some(correction) => Dating { correction, doubt: None },
            None => self.earliest(index).unwrap_or(Dating { correction: 0, doubt: None }),
        }
    }

    fn known(self, index: usize, time: Timestamp) -> Option<i64> {
        let offset = self.measured(index, time).or_else(|| self.between_restarts(index))?;
        Some(if self.0[index].offsets.is_empty() { tolerated(offset) } else { offset })
    }

    /// Puts the stretches without an offset one after another, as early as they can have been. Returns `None` if no later
    /// stretch has an offset yet.
    fn earliest(self, index: usize) -> Option<Dating> {
        let all = self.0;
        let (next, until) = (index + 1..all.len())
            .find_map(|at| Some((at, all[at].from.shifted(self.known(at, all[at].from)?))))?;
        let (first, from, offset) =
            match (0..index).rev().find_map(|at| Some((at, self.known(at, all[at].until)?))) {
                Some((last, offset)) => (last + 1, all[last].until.shifted(offset) + APART, Some(offset)),
                None => (0, until - all[..next].iter().map(length).sum::<TimeSpan>(), None),
            };
        // A calendar that has lost time while the power was off is still no later than the true time.
        let mut starts = in_a_row(&all[first..next], from, offset);
        if starts[next - first] > until + APART * 2 {
            starts = in_a_row(&all[first..next], from, None);
        }
        let doubt = Doubt { bounds: from..until.max(from), slack: until.since(starts[next - first]) };
        Some(Dating { correction: difference(starts[index - first], all[index].from), doubt: Some(doubt) })
    }

    /// Returns the offset that follows from the measurements of one run of the host.
    fn measured(self, index: usize, time: Timestamp) -> Option<i64> {
        let own = &self.0.get(index)?.offsets;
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
    fn through_earlier(self, index: usize) -> Option<(i64, TimeSpan)> {
        let mut steps: i64 = 0;
        let mut between = TimeSpan::ZERO;
        for stretch in self.0[..=index].iter().rev() {
            if let Some((at, offset)) = stretch.offsets.last() {
                return Some((offset.saturating_sub(steps), between + stretch.until.since(*at)));
            }
            between += stretch.until.since(stretch.from);
            steps = steps.saturating_add(stretch.step?);
        }
        None
    }

    /// Follows the steps on to a measurement. Returns the offset, and the time from the end of the stretch to there.
    fn through_later(self, index: usize) -> Option<(i64, TimeSpan)> {
        let mut steps: i64 = 0;
        let mut between = TimeSpan::ZERO;
        for stretch in &self.0[index + 1..] {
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
    fn between_restarts(self, index: usize) -> Option<i64> {
        let all = &self.0;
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
