//! Calculates when a step of a continuous inquiry is due.

use inquisitor_values::{TimeSpan, Timestamp};

/// The schedule of one step's rounds. Round k is due at `anchor + k · interval`, and may begin at any time
/// until the next round is due. The anchor is the time at which the inquiry was submitted. The schedule is
/// therefore the same after a restart and on another member, and never drifts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rounds {
    /// When round 0 is due.
    pub anchor: Timestamp,
    /// The time between two rounds. It is not zero.
    pub interval: TimeSpan,
}

/// The next round of a step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Due {
    /// The round with this number is due now. Any rounds between the last round and this one count as missed.
    Now(u32),
    /// The next round is due at this time.
    At(Timestamp),
}

impl Rounds {
    /// Returns when the round after `last` is due. `ended` is the time at which round `last` ended, and `now`
    /// is the current time.
    pub fn due(&self, last: u32, ended: Timestamp, now: Timestamp) -> Due {
        let current = self.current(now);
        if current > last {
            return Due::Now(current);
        }
        let next = last.saturating_add(1);
        if self.start(next).since(now) <= self.interval {
            return Due::At(self.start(next));
        }
        // The clock was set back, so the round numbers are ahead of the clock. Until the clock catches up,
        // each round begins one interval after the previous round ended.
        match ended + self.interval {
            at if ended <= now && at > now => Due::At(at),
            _ => Due::Now(next),
        }
    }

    /// Moves the schedule by whole intervals, so that `round` is the latest round that is due at `now`. A step that has
    /// had nothing to read thus continues with the next number, and misses no round.
    pub fn renumber(&mut self, round: u32, now: Timestamp) {
        let interval = i128::from(self.interval.as_nanos().max(1));
        let since_anchor = i128::from(now.as_nanos()) - i128::from(self.anchor.as_nanos());
        let into_round = TimeSpan::from_nanos(u64::try_from(since_anchor.rem_euclid(interval)).unwrap_or(0));
        self.anchor = now - into_round - self.interval * u64::from(round);
    }

    /// Returns the time at which `round` is due. The result saturates at the latest possible timestamp, in
    /// the year 2262.
    pub fn start(&self, round: u32) -> Timestamp {
        self.anchor + self.interval.max(TimeSpan::NANOSECOND) * u64::from(round)
    }

    /// Returns the latest round whose start time has passed. Returns the first round if the host's clock is
    /// earlier than the anchor.
    fn current(&self, now: Timestamp) -> u32 {
        let elapsed = now.since(self.anchor).as_nanos();
        u32::try_from(elapsed / self.interval.as_nanos().max(1)).unwrap_or(u32::MAX)
    }
}

/// Returns the number of rounds that are missed if `round` is the next round to begin after `last`.
pub fn missed(last: u32, round: u32) -> u64 {
    u64::from(round.saturating_sub(last).saturating_sub(1))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_round_begins_until_the_next_is_due() {
        let rounds = Rounds { anchor: Timestamp::from_secs(100), interval: TimeSpan::from_secs(10) };
        assert_eq!(
            rounds.due(0, Timestamp::EPOCH, Timestamp::from_secs(100)),
            Due::At(Timestamp::from_secs(110))
        );
        assert_eq!(
            rounds.due(0, Timestamp::EPOCH, Timestamp::from_secs(109)),
            Due::At(Timestamp::from_secs(110))
        );
        assert_eq!(rounds.due(0, Timestamp::EPOCH, Timestamp::from_secs(110)), Due::Now(1));
        assert_eq!(
            rounds.due(0, Timestamp::EPOCH, Timestamp::from_secs(120) - TimeSpan::NANOSECOND),
            Due::Now(1),
            "late, within its own time"
        );
        assert_eq!(
            rounds.due(0, Timestamp::EPOCH, Timestamp::from_secs(120)),
            Due::Now(2),
            "round 1 is missed"
        );
        assert_eq!(missed(0, 2), 1);
        assert_eq!(
            rounds.due(2, Timestamp::EPOCH, Timestamp::from_secs(121)),
            Due::At(Timestamp::from_secs(130))
        );
    }

    #[test]
    fn rounds_go_on_after_the_clock_was_set_back() {
        let rounds = Rounds { anchor: Timestamp::EPOCH, interval: TimeSpan::from_nanos(10) };
        assert_eq!(
            rounds.due(7, Timestamp::from_nanos(72), Timestamp::from_nanos(30)),
            Due::Now(8),
            "at once, and under a new number"
        );
        assert_eq!(
            rounds.due(8, Timestamp::from_nanos(31), Timestamp::from_nanos(32)),
            Due::At(Timestamp::from_nanos(41))
        );
        assert_eq!(rounds.due(8, Timestamp::from_nanos(31), Timestamp::from_nanos(41)), Due::Now(9));
        assert_eq!(
            rounds.due(9, Timestamp::from_nanos(42), Timestamp::from_nanos(99)),
            Due::At(Timestamp::from_nanos(100)),
            "the clock has caught up"
        );
        assert_eq!(
            rounds.due(7, Timestamp::from_nanos(72), Timestamp::from_nanos(75)),
            Due::At(Timestamp::from_nanos(80)),
            "a small step back is waited for"
        );
    }

    #[test]
    fn the_end_of_time_is_no_overflow() {
        let rounds = Rounds { anchor: Timestamp::MAX - TimeSpan::NANOSECOND, interval: TimeSpan::MAX };
        assert_eq!(rounds.due(u32::MAX, Timestamp::MAX, Timestamp::MAX), Due::At(Timestamp::MAX));
        let rounds = Rounds { anchor: Timestamp::MIN, interval: TimeSpan::NANOSECOND };
        assert_eq!(rounds.due(0, Timestamp::EPOCH, Timestamp::MAX), Due::Now(u32::MAX));
        assert_eq!(
            rounds.due(u32::MAX, Timestamp::MAX, Timestamp::MAX),
            Due::At(Timestamp::MIN + TimeSpan::from_nanos(u32::MAX.into()))
        );
    }

    proptest! {
        /// Checks three properties for any duration of calls and delays. Round numbers only increase. Each
        /// round begins within its own time slot. Every round is either run or counted as missed.
        #[test]
        fn every_round_is_run_or_missed(
            anchor in -1_000_000_000_i64..4_000_000_000_000_000_000,
            interval in 1_u64..10_000_000_000_000,
            delays in prop::collection::vec(0_u64..100_000_000_000_000, 1..50),
        ) {
            let anchor = Timestamp::from_nanos(anchor);
            let rounds = Rounds { anchor, interval: TimeSpan::from_nanos(interval) };
            let mut last = 0;
            let mut run = 0_u64;
            let mut missing = 0_u64;
            let mut now = anchor;
            for delay in delays {
                now += TimeSpan::from_nanos(delay);
                if let Due::At(at) = rounds.due(last, now, now) {
                    prop_assert!(at > now && at == rounds.start(last + 1));
                    now = at;
                }
                let Due::Now(round) = rounds.due(last, now, now) else { panic!("due at its own time") };
                prop_assert!(round > last);
                prop_assert!(rounds.start(round) <= now && now < rounds.start(round + 1), "no drift");
                run += 1;
                missing += missed(last, round);
                last = round;
            }
            prop_assert_eq!(run + missing, u64::from(last));
        }
    }
}
