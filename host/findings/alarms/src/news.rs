//! The new readings of one subject, as the alarms about excursions and silences need them.

use inquisitor_decision::requirements::{Sample, Values};
use inquisitor_values::{TimeSpan, Timestamp};

use super::window::Window;

pub(super) struct News<'a> {
    /// The new values, and the known ones around them.
    pub(super) values: &'a Values,
    pub(super) window: &'a Window,
    /// The new values, in the order of their times.
    pub(super) samples: Vec<Sample>,
    /// The new overloads, in the order of their times.
    pub(super) overloads: Vec<Sample>,
    /// The latest value before this call of the judge.
    pub(super) previous: Option<Sample>,
    /// The same value, in the first call after an edit. The journal lets no replaced inquiry close an alarm, so this value may
    /// still have to.
    pub(super) inherited: Option<Sample>,
    /// The last value that arrived before this call, if no fresh value came with it.
    pub(super) stale: Option<Sample>,
    /// The value that the device held before this call, if it dates a value by its last change.
    pub(super) standing: Option<Sample>,
    /// When the watch began, before any edit.
    pub(super) began: Timestamp,
    /// The start of the requirement's period.
    pub(super) from: Timestamp,
    /// When a silence begins if there has been no value. A channel is expected only once it has been heard of.
    pub(super) expected_since: Timestamp,
    pub(super) now: Timestamp,
    /// Whether a delay may run out without a further value. A handover tells nobody, so it leaves that to the successor.
    pub(super) follows_clock: bool,
    /// How old a fresh value may be. This is `max_gap`, or three probe intervals if they are longer.
    pub(super) max_age: TimeSpan,
}

impl News<'_> {
    /// Returns how old a new value was when it arrived.
    pub(super) fn age_at_arrival(&self, sample: &Sample) -> TimeSpan {
        let arrival = self.window.arrival(&self.values.instruments, sample.time);
        arrival.map_or(TimeSpan::ZERO, |arrival| arrival.time.since(sample.time))
    }

    /// Returns the value from which a straight line leads to `sample`, if there is one.
    pub(super) fn start_of_line_to(&self, sample: &Sample) -> Option<Sample> {
        if self.values.holds { None } else { self.just_before(sample) }
    }

    /// Returns the last value before `sample`, unless a gap lies between them.
    pub(super) fn just_before(&self, sample: &Sample) -> Option<Sample> {
        let all = &self.values.samples;
        let in_window = all[..all.partition_point(|one| one.time < sample.time)].last().copied();
        // The window may have the rows of a first backlog, and lacks those from before an edit.
        let before = if self.is_in_order(sample) {
            in_window.filter(|one| self.is_in_order(one)).or(self.previous)?
        } else {
            in_window?
        };
        if self.is_gap(&before, sample) { None } else { Some(before) }
    }

    /// Returns the first value after `sample`.
    pub(super) fn after(&self, sample: &Sample) -> Option<Sample> {
        let all = &self.values.samples;
        all.get(all.partition_point(|one| one.time <= sample.time)).copied()
    }

    pub(super) fn is_gap(&self, earlier: &Sample, later: &Sample) -> bool {
        later.time.since(earlier.time) > self.values.max_gap
    }

    /// Returns whether a value is later than all that were known before. Any other value is late.
    pub(super) fn is_in_order(&self, sample: &Sample) -> bool {
        sample.time >= self.from && self.previous.is_none_or(|previous| sample.time > previous.time)
    }

    pub(super) fn in_order(&self) -> &[Sample] {
        &self.samples[self.samples.partition_point(|sample| !self.is_in_order(sample))..]
    }

    /// Returns the latest value, whether it is new or not.
    pub(super) fn latest(&self) -> Option<Sample> {
        self.in_order().last().copied().or(self.previous)
    }

    /// Returns whether the latest value is recent enough to show the present.
    pub(super) fn is_fresh(&self) -> bool {
        self.latest().is_some_and(|latest| self.now.since(latest.time) <= self.max_age)
    }
}
