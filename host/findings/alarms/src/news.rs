//! The new readings of one subject, as the alarms about excursions and silences need them.

use inquisitor_decision::requirements::Sample;
use inquisitor_values::{TimeSpan, Timestamp};

pub(super) struct News {
    /// The new values, in the order of their times.
    pub(super) samples: Vec<Sample>,
    /// The latest value before this call of the judge.
    pub(super) previous: Option<Sample>,
    /// The last value that arrived before this call, if no fresh value came with it.
    pub(super) stale: Option<Sample>,
    /// When the watch began, before any edit.
    pub(super) began: Timestamp,
    /// The start of the requirement's period.
    pub(super) from: Timestamp,
    /// When a silence begins if there has been no value. A channel is expected only once it has been heard of.
    pub(super) expected_since: Timestamp,
    pub(super) now: Timestamp,
    pub(super) max_gap: TimeSpan,
    /// How old a fresh value may be. This is `max_gap`, or three probe intervals if they are longer.
    pub(super) max_age: TimeSpan,
}

impl News {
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
