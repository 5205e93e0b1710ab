//! Converts the times of a site's calendar to those of its centre. This module does no I/O.
//!
//! The calendar runs in *stretches*. A stretch ends when the calendar is set, or when the host stops. Each answer of the
//! centre shows the offset of the present stretch. Another stretch gets its offset through the steps between them, which
//! the site has measured with a clock that is never set. Across a restart, nothing is measured.
//!
//! A time that was once converted always converts alike. So a seal fits its readings, whenever either was sent.

mod offsets;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::ops::Range;

use inquisitor_journal::log::Position;
use inquisitor_journal::saved::{Savable, SavedKind};
use inquisitor_journal::sites::Run;
use inquisitor_values::{TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use self::offsets::Offsets;

/// A smaller offset is not corrected, and a smaller step is not noticed.
pub(crate) const TOLERANCE: TimeSpan = TimeSpan::SECOND;
/// A small change of the offset is spread over at least this time, so that it tears no gap into fast readings.
const SLEW: TimeSpan = TimeSpan::MINUTE;
/// A stretch keeps this many offsets, which a clock without a reference needs for two months.
const MAX_OFFSETS: usize = 500;

/// The time from a start of the host, or from a step of its calendar, to the next.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Stretch {
    pub(crate) run: Run,
    /// The stretch began somewhere between these positions.
    pub(crate) began: Range<Position>,
    pub(crate) from: Timestamp,
    pub(crate) until: Timestamp,
    /// The nanoseconds by which the calendar was set forward at its start. `None` after a restart.
    pub(crate) step: Option<i64>,
    /// Times of this stretch, each with the nanoseconds by which the centre was ahead then. The offset changes evenly between
    /// two of them.
    pub(crate) offsets: Vec<(Timestamp, i64)>,
}

impl Savable for Stretch {
    const KIND: SavedKind = SavedKind::Stretch;
}

/// How the times of one round are converted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Dating {
    /// The nanoseconds to add. They are whole milliseconds.
    pub(crate) correction: i64,
    /// Set if the correction gives only the earliest possible time.
    pub(crate) doubt: Option<Doubt>,
}

/// What is known about the time of a stretch that has no offset.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Doubt {
    /// The stretch lies within these times of the centre.
    pub(crate) bounds: Range<Timestamp>,
    /// Its rounds may be this much later than they are dated.
    pub(crate) slack: TimeSpan,
}

/// The stretches of a site's calendar that have rounds in its log.
#[derive(Debug, Clone, PartialEq, Default)]
pub(crate) struct Clock {
    /// The number of the first stretch that is kept.
    first: u64,
    stretches: Vec<Stretch>,
    /// The offset of the present stretch is final up to this time.
    settled: Timestamp,
    /// The numbers of the stretches that must be saved or removed before any round is dated.
    pub(crate) unsaved: BTreeSet<u64>,
}

fn difference(later: Timestamp, earlier: Timestamp) -> i64 {
    later.as_nanos().saturating_sub(earlier.as_nanos())
}

/// Returns 0 for an offset that is not corrected.
pub(crate) fn tolerated(offset: i64) -> i64 {
    if TimeSpan::from_nanos(offset.unsigned_abs()) <= TOLERANCE { 0 } else { offset }
}

impl Clock {
    /// Continues with saved stretches, the first of which has this number.
    pub(crate) fn of(first: u64, stretches: Vec<Stretch>) -> Self {
        Self { first, stretches, ..Self::default() }
    }

    /// Returns a stretch, unless it was forgotten.
    pub(crate) fn stretch(&self, number: u64) -> Option<&Stretch> {
        self.stretches.get(usize::try_from(number.checked_sub(self.first)?).ok()?)
    }

    fn note_present_unsaved(&mut self) {
        self.unsaved.extend(self.stretches.len().checked_sub(1).map(|last| self.first + last as u64));
    }

    /// Begins a stretch, because the host has started. The log's last round has this position and has ended at this time.
    pub(crate) fn start(&mut self, run: Run, now: Timestamp, last_round: Option<(Position, Timestamp)>) {
        if let Some((last, (position, ended))) = self.stretches.last_mut().zip(last_round)
            && position >= last.began.end
        {
            last.until = last.until.max(ended);
            self.note_present_unsaved();
        }
        self.begin(Stretch {
            run,
            began: run.from..run.from,
            from: now,
            until: now,
            step: None,
            offsets: Vec::new(),
        });
    }

    fn begin(&mut self, stretch: Stretch) {
        self.settled = stretch.from;
        self.stretches.push(stretch);
        self.note_present_unsaved();
    }

    /// Notes the calendar, `elapsed` after the last call. The log had this `end` then. Returns whether the calendar was set in
    /// between. [`Self::note_step_before`] must then follow.
    pub(crate) fn advance(&mut self, now: Timestamp, elapsed: TimeSpan, end: Position) -> bool {
        let Some(present) = self.stretches.last_mut() else { return false };
        let expected = present.until + elapsed;
        if now.abs_diff(expected) <= TOLERANCE {
            present.until = now;
            return false;
        }
        present.until = expected;
        let run = present.run;
        self.note_present_unsaved();
        let step = Some(difference(now, expected));
        self.begin(Stretch {
            run,
            began: end..end,
            from: now - elapsed,
            until: now,
            step,
            offsets: Vec::new(),
        });
        true
    }

    /// Notes that all rounds which had ended before the last step are before this position.
    pub(crate) fn note_step_before(&mut self, end: Position) {
        if let Some(present) = self.stretches.last_mut() {
            present.began.end = end;
        }
    }

    /// Notes that the centre's clock showed `centre` at some time within `round_trip` before the last [`Self::advance`].
    pub(crate) fn measure(&mut self, centre: Timestamp, round_trip: TimeSpan) {
        let Some(Stretch { until: received, offsets, .. }) = self.stretches.last_mut() else { return };
        let last = offsets.last().copied();
        // Change the offset no more than the answer proves, so that a slow link moves no reading.
        let expected = centre.shifted(last.map_or(0, |(_, offset)| offset).saturating_neg());
        let own = expected.clamp(*received - round_trip, *received);
        let offset = difference(centre, own);
        let settled = std::mem::replace(&mut self.settled, *received);
        match last {
            None => offsets.push((own, tolerated(offset))),
            Some((_, known)) if tolerated(offset.saturating_sub(known)) == 0 => return,
            Some((at, known)) => {
                let from = settled.max(at);
                let is_drift = TimeSpan::from_nanos(offset.abs_diff(known)) < SLEW / 10;
                let least = if is_drift { SLEW } else { TimeSpan::NANOSECOND };
                offsets.extend([(from, known), (own.max(from + least), tolerated(offset))]);
                offsets.drain(..offsets.len().saturating_sub(MAX_OFFSETS));
            }
        }
        self.note_present_unsaved();
    }

    /// Notes that the rounds so far may have been dated.
    pub(crate) fn settle(&mut self) {
        if let Some(present) = self.stretches.last() {
            self.settled = present.until;
        }
    }

    /// Forgets the stretches that have ended before a position, except for the latest `runs` runs.
    pub(crate) fn forget_before(&mut self, position: Position, runs: usize) {
        let kept_runs = self.runs(runs).first().map(|oldest| oldest.from).unwrap_or_default();
        // The first stretch that stays must have an offset of its own, because later ones may need it.
        let may_be_first =
            |stretch: &Stretch| stretch.began.end < position.min(kept_runs) && !stretch.offsets.is_empty();
        let surplus = self.stretches.iter().rposition(may_be_first).unwrap_or(0);
        self.unsaved.extend(self.first..self.first + surplus as u64);
        self.first += surplus as u64;
        self.stretches.drain(..surplus);
    }

    /// Returns at most `most` of the latest runs, oldest first.
    pub(crate) fn runs(&self, most: usize) -> Vec<Run> {
        let mut runs = Vec::from_iter(self.stretches.iter().map(|stretch| stretch.run));
        runs.dedup();
        runs.split_off(runs.len().saturating_sub(most))
    }

    /// Returns the run that has written a position.
    pub(crate) fn run_at(&self, position: Position) -> Option<Run> {
        Some(self.stretches.get(self.latest_at(position))?.run)
    }

    /// Returns the nanoseconds by which the centre's clock is ahead now, if that was measured in this stretch.
    pub(crate) fn correction(&self) -> Option<i64> {
        self.stretches.last()?.offsets.last().map(|(_, offset)| *offset)
    }

    /// Returns the centre's time at the last [`Self::advance`].
    pub(crate) fn now(&self) -> Option<Timestamp> {
        Some(self.stretches.last()?.until.shifted(self.correction()?))
    }

    /// Returns whether all rounds at these positions keep their times.
    pub(crate) fn is_right_within(&self, positions: &Range<Position>) -> bool {
        let is_right = |stretch: &Stretch| {
            stretch.step.is_none()
                && !stretch.offsets.is_empty()
                && stretch.offsets.iter().all(|(_, offset)| *offset == 0)
        };
        let own = self.stretches.get(self.latest_at(positions.start)..=self.latest_at(positions.end));
        own.is_some_and(|own| own.iter().all(is_right))
    }

    /// Returns the index of the latest stretch that may have a round at this position.
    fn latest_at(&self, position: Position) -> usize {
        self.stretches.partition_point(|stretch| stretch.began.start <= position).saturating_sub(1)
    }

    /// Returns how to convert the times of a round that has this position, and has started and ended at these times.
    pub(crate) fn dating(&self, position: Position, started: Timestamp, ended: Timestamp) -> Dating {
        let mut index = self.latest_at(position);
        if let Some([before, own]) = self.stretches.get(index.wrapping_sub(1)..=index)
            && own.step.is_some()
            && started <= before.until + TOLERANCE
        {
            let is_nearer =
                position < own.began.end && started.abs_diff(before.until) < started.abs_diff(own.from);
            if started + TOLERANCE < own.from || started > ended || is_nearer {
                index -= 1;
            }
        }
        let mut dating = Offsets(&self.stretches).dating(index, started);
        dating.correction -= dating.correction % TimeSpan::MILLISECOND.as_nanos().cast_signed();
        dating
    }

    /// Returns the centre's time of a moment at this position.
    pub(crate) fn at_centre(&self, position: Position, time: Timestamp) -> Timestamp {
        time.shifted(self.dating(position, time, time).correction)
    }
}
