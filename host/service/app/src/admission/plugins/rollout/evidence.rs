//! Decides what the first rounds of an instrument show about its new version.

use inquisitor_journal::StepRecord;
use inquisitor_values::{Failure, TimeSpan};

/// A device may be unavailable once by chance. The host waits for a second round if it comes within this time.
const SECOND_CHANCE: TimeSpan = TimeSpan::MINUTE;
/// A version fails if this many rounds have no reading, although each of the old version's had one.
const EMPTY_ROUNDS: usize = 3;

#[derive(Debug, PartialEq)]
pub(super) enum Evidence {
    /// The next rounds will tell.
    Pending,
    /// The instrument has had nothing to read, which may last.
    Idle,
    /// It was failing before the move.
    WasFailing,
    Works,
    Fails(Failure),
}

/// The latest rounds of a step before and after its move, each oldest first.
pub(super) struct Rounds {
    pub(super) before: Vec<StepRecord>,
    pub(super) after: Vec<StepRecord>,
    /// `None` if the step runs once.
    pub(super) interval: Option<TimeSpan>,
    /// Whether the instrument reads rows, which may pause at any time.
    pub(super) has_source: bool,
}

impl Rounds {
    pub(super) fn evidence(&self) -> Evidence {
        let evidence = self.of_new_version();
        let last_telling = self.before.iter().rfind(|round| has_readings(round) || fault(round).is_some());
        if evidence != Evidence::Works && last_telling.and_then(fault).is_some() {
            return Evidence::WasFailing;
        }
        evidence
    }

    fn of_new_version(&self) -> Evidence {
        let expects_readings = self.expects_readings();
        let mut has_second_chance = self.interval.is_some_and(|interval| interval <= SECOND_CHANCE);
        let mut empty = 0;
        for round in &self.after {
            match fault(round) {
                Some(Failure::Unavailable { .. }) if has_second_chance => has_second_chance = false,
                Some(failure) => return Evidence::Fails(failure.clone()),
                None if has_readings(round) => return Evidence::Works,
                None => empty += usize::from(round.result.is_completed()),
            }
            if expects_readings && empty == EMPTY_ROUNDS {
                let message = format!("it gave no reading in {EMPTY_ROUNDS} rounds");
                return Evidence::Fails(Failure::Failed { message });
            }
        }
        if empty > 0 && !expects_readings { Evidence::Idle } else { Evidence::Pending }
    }

    fn expects_readings(&self) -> bool {
        // The first round of a stream may see only the end of a frame, and the last one comes early.
        let [_, usual @ .., _] = self.before.as_slice() else { return false };
        let completed = Vec::from_iter(usual.iter().filter(|round| round.result.is_completed()));
        !self.has_source && !completed.is_empty() && completed.into_iter().all(has_readings)
    }
}

fn has_readings(round: &StepRecord) -> bool {
    round.result.readings() > 0
}

/// Returns the failure of a round, unless the host is to blame.
fn fault(round: &StepRecord) -> Option<&Failure> {
    round.failure().filter(|failure| !matches!(failure, Failure::Host { .. }))
}

#[cfg(test)]
mod tests {
    use inquisitor_journal::StepResult;
    use inquisitor_values::Timestamp;

    use super::*;

    /// Each letter is a round: a reading, none, an unavailable device, a trap, or a fault of the host.
    fn rounds(letters: &str) -> Vec<StepRecord> {
        let reading =
            br#"{"readings":[{"quantity":"level","unit":"m","confidence":1,"value":{"number":1}}]}"#;
        let result = |letter| match letter {
            'r' => StepResult::Inline(inquisitor_codec::decode_readings(reading).unwrap()),
            '-' => StepResult::Inline(Default::default()),
            'u' => StepResult::Failed(Failure::Unavailable { message: String::new(), retry_after: None }),
            't' => StepResult::Failed(Failure::Trap { message: String::new() }),
            _ => StepResult::Failed(Failure::Host { message: String::new() }),
        };
        letters
            .chars()
            .map(|letter| StepRecord::without_call(result(letter), Timestamp::EPOCH, Timestamp::EPOCH))
            .collect()
    }

    #[test]
    fn a_version_fails_if_it_crashes_stays_unavailable_or_falls_silent() {
        for (before, after, expected) in [
            ("rrr", "h", "Pending"),
            ("rrr", "rt", "Works"),
            ("rrr", "tr", "Fails(Trap"),
            ("rrr", "u", "Pending"),
            ("rrr", "u-r", "Works"),
            ("rrr", "uu", "Fails(Unavailable"),
            ("-rr", "--", "Pending"),
            ("-rr", "---", "Fails(Failed"),
            ("r-r", "----", "Idle"),
            ("rt-", "t", "WasFailing"),
            ("rrt", "r", "Works"),
        ] {
            let rounds = Rounds {
                before: rounds(before),
                after: rounds(after),
                interval: Some(TimeSpan::MINUTE),
                has_source: false,
            };
            let evidence = format!("{:?}", rounds.evidence());
            assert!(evidence.starts_with(expected), "{before}, {after}: {evidence}");
        }
    }
}
