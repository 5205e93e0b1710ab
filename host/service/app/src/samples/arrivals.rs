//! Follows how often a probe sends. This module does no I/O.

use inquisitor_values::{TimeSpan, Timestamp};

use crate::saved::{Arrivals, Sample, SensorDraft};

/// A saved sample is renewed at most this often, because each renewal is a commit.
const RENEWAL: TimeSpan = TimeSpan::MINUTE;

impl Arrivals {
    /// The arrivals of a probe that has sent one message.
    pub fn once(at: Timestamp) -> Self {
        Self { first: at, latest: at, longest_gap: TimeSpan::ZERO }
    }

    /// Adds later arrivals. The time between both is a gap only if the host `has_listened` during all of it.
    pub(super) fn followed_by(self, later: Self, has_listened: bool) -> Self {
        let mut longest_gap = self.longest_gap.max(later.longest_gap);
        if has_listened {
            longest_gap = longest_gap.max(later.first.since(self.latest));
        }
        Self { first: self.first, latest: later.latest, longest_gap }
    }

    /// Returns for how long the draft has certainly waited for the next message.
    pub fn waited(self, draft: &SensorDraft, now: Timestamp) -> TimeSpan {
        let Some(since) = draft.listens_since else { return TimeSpan::ZERO };
        now.min(draft.listens_until).since(since.max(self.latest + RENEWAL))
    }
}

impl Sample {
    /// Returns the sample to save in place of `saved`, or `None` if it has no news.
    pub(super) fn renewing(mut self, saved: Self, listens_since: Option<Timestamp>) -> Option<Self> {
        let later = self.arrivals?;
        if let Some(earlier) = saved.arrivals {
            // A backlog arrives within seconds, and only its end shows whether the clock is right.
            let mut dates = self.dates().into_iter().zip(saved.dates());
            if later.latest.since(earlier.latest) < RENEWAL
                && dates.all(|(new, old)| new.since(old) < RENEWAL)
            {
                return None;
            }
            let has_listened = listens_since.is_some_and(|since| since <= earlier.latest);
            self.arrivals = Some(earlier.followed_by(later, has_listened));
        }
        self.further_ids.extend(saved.further_ids);
        Some(self)
    }
}

#[cfg(test)]
mod tests {
    use super::super::{probes, rows};
    use super::*;

    fn at(minute: u64) -> Timestamp {
        Timestamp::from_secs(1_772_442_000) + TimeSpan::from_mins(minute)
    }

    /// Returns the rows of a message that has a reading for each minute in `measured`.
    fn message(measured: &[u64], arrived: u64) -> Vec<Sample> {
        let row = |minute: &u64| serde_json::json!({ "device": "a", "t": 4, "ts": at(*minute).as_secs() });
        rows::received(
            serde_json::Value::from_iter(measured.iter().map(row)).to_string().as_bytes(),
            at(arrived),
        )
    }

    fn sample(measured: u64, arrived: u64) -> Sample {
        message(&[measured], arrived).remove(0)
    }

    #[test]
    fn a_gap_counts_only_if_the_host_has_listened_during_all_of_it() {
        for (listens_since, gap) in [(0, 60), (30, 0)] {
            let renewed = sample(65, 65).renewing(sample(5, 5), Some(at(listens_since))).unwrap();
            let expected = Arrivals { first: at(5), latest: at(65), longest_gap: TimeSpan::from_mins(gap) };
            assert_eq!(renewed.arrivals, Some(expected));
        }
    }

    #[test]
    fn a_backlog_renews_a_sample_and_a_repeat_does_not() {
        assert!(sample(90, 95).renewing(sample(0, 95), None).is_some());
        assert!(sample(90, 95).renewing(sample(90, 95), None).is_none());
    }

    #[test]
    fn hourly_batches_give_their_newest_row_and_their_rhythm() {
        let samples = probes::distinct([message(&[80, 120, 100], 120), message(&[20, 40, 60], 60)]);
        assert_eq!(Vec::from_iter(samples.iter().map(Sample::dates)), [[at(120)]]);
        assert_eq!(samples[0].arrivals.unwrap().longest_gap, TimeSpan::HOUR);
    }
}
