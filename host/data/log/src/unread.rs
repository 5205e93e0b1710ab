//! The reader that follows what was not read: losses, files that cannot be parsed, and failed rounds.
//!
//! A later round may still get the data that an earlier one lacked. Until that is known, the loss is *recoverable*. It
//! counts against the finding in either case.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use inquisitor_model::loss::{Loss, Losses, Part};
use inquisitor_values::{TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use crate::block::{Delivery, Origin, Round};

/// The state of the reader, which is also its checkpoint.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Unread {
    /// The losses whose data can never be recovered.
    pub losses: Losses,
    /// The instruments whose file was replaced while it could not be parsed.
    pub lost: BTreeSet<String>,
    /// By the name of the step.
    steps: BTreeMap<String, Step>,
}

#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
struct Step {
    instrument: String,
    /// The number of rounds so far.
    rounds: u32,
    /// The values of `rounds` at the recent failures.
    failed: VecDeque<u32>,
    last_failure: Option<String>,
    /// The start of the last round that read a complete answer, and whether that answer had readings.
    last_read: Option<(Timestamp, bool)>,
    recoverable: Option<Loss>,
    /// The last delivery of a file on the host.
    file: Option<Delivery>,
    /// The rows of that delivery that could not be read.
    unreadable_rows: Vec<Loss>,
    /// Since when that file cannot be parsed at all.
    broken_since: Option<Timestamp>,
}

impl Unread {
    /// Reads the next round. A failure is forgotten after `remembered` further rounds of its step.
    pub fn add(&mut self, round: &Round, remembered: u32) {
        let instrument = round.observed.instrument.as_str();
        if !self.steps.contains_key(&round.observed.step) {
            let step = Step { instrument: instrument.to_owned(), ..Step::default() };
            self.steps.insert(round.observed.step.clone(), step);
        }
        let Some(step) = self.steps.get_mut(&round.observed.step) else { return };
        step.count(round, remembered);
        if step.has_lost_file(round) {
            self.lost.insert(instrument.to_owned());
        }
        let lost = step.final_losses(round);
        self.losses.add_all(instrument, lost);
    }

    /// Returns the losses whose data a later round may still get.
    pub fn recoverable(&self) -> Losses {
        let mut losses = Losses::default();
        for step in self.steps.values() {
            losses.add_all(&step.instrument, Vec::from_iter(step.recoverable.clone()));
            losses.add_all(&step.instrument, step.unreadable_rows.clone());
        }
        losses
    }

    /// Returns the instruments whose file cannot be parsed now.
    pub fn with_broken_file(&self) -> impl Iterator<Item = &str> {
        self.steps.values().filter(|step| step.broken_since.is_some()).map(|step| step.instrument.as_str())
    }

    /// Returns a sentence about the failures among the last `remembered` rounds of a step, if it has any.
    pub fn failure(&self, step: &str, remembered: u32) -> Option<String> {
        let step = self.steps.get(step)?;
        let last = step.last_failure.as_ref()?;
        Some(match step.rounds.min(remembered) {
            1 => last.clone(),
            all => {
                format!("{} of {all} rounds did not complete; of the last of them: {last}", step.failed.len())
            }
        })
    }
}

impl Step {
    fn count(&mut self, round: &Round, remembered: u32) {
        self.rounds = self.rounds.saturating_add(1);
        if let Some(failure) = &round.failure {
            self.failed.push_back(self.rounds);
            self.last_failure = Some(failure.clone());
        }
        while self.failed.front().is_some_and(|failed| self.rounds - failed >= remembered) {
            self.failed.pop_front();
        }
        if self.failed.is_empty() {
            self.last_failure = None;
        }
    }

    /// Returns whether this round shows that a file was replaced while it could not be parsed.
    fn has_lost_file(&mut self, round: &Round) -> bool {
        if round.origin != Origin::HostFile {
            return false;
        }
        if round.has_rejected_rows {
            self.broken_since.get_or_insert(round.started);
            return false;
        }
        let Some(delivery) = &round.delivery else { return false };
        self.broken_since
            .take()
            .is_some_and(|since| !self.file.unwrap_or_default().goes_on_in(delivery, since))
    }

    /// Returns the losses that become final with this round.
    fn final_losses(&mut self, round: &Round) -> Vec<Loss> {
        let (since, had_readings) = *self.last_read.get_or_insert((round.previous_due, false));
        let mut lost = Vec::new();
        if let Some(delivery) = &round.delivery
            && round.losses.iter().all(|loss| loss.what != Part::Page)
        {
            // Lost messages need no check. The listener reports their loss again if its broker did not keep them.
            if let Some(page) = self.recoverable.take()
                && page.what == Part::Page
                && !has_page(delivery, &page, had_readings)
            {
                lost.push(Loss { is_recoverable: false, ..page });
            }
            self.last_read = Some((round.started, delivery.readings > 0));
        }

        let file = if round.origin == Origin::HostFile { round.delivery } else { None };
        let (rows, others): (Vec<_>, Vec<_>) =
            round.losses.iter().cloned().partition(|loss| file.is_some() && loss.is_of_rows());
        if let Some(file) = file {
            lost.extend(self.next_of_file(file, rows));
        }
        for mut loss in others {
            if matches!(loss.what, Part::Page | Part::Round) {
                // The lost rows may date from any time since the last good round.
                loss.from = loss.from.min(since);
            }
            if !loss.is_recoverable {
                lost.push(loss);
            } else if loss.what == Part::Page || loss.length() > TimeSpan::ZERO {
                // Any other recoverable loss without a length only says that a broker keeps its messages.
                self.recoverable = Some(loss);
            }
        }
        lost
    }

    /// Only the latest delivery decides which rows of a file are unreadable, because somebody may correct them. Returns
    /// the rows that are lost for good, because a new file has replaced theirs.
    fn next_of_file(&mut self, file: Delivery, rows: Vec<Loss>) -> Vec<Loss> {
        let before = self.file.replace(file).unwrap_or_default();
        let old_rows = std::mem::replace(&mut self.unreadable_rows, rows);
        let Some(first) = old_rows.iter().map(|row| row.from).min() else { return Vec::new() };
        let is_unchanged = old_rows.len() == self.unreadable_rows.len()
            && old_rows.iter().zip(&self.unreadable_rows).all(|(old, new)| old.is_same_as(new));
        if is_unchanged || before.goes_on_in(&file, first + TimeSpan::NANOSECOND) {
            Vec::new()
        } else {
            old_rows
        }
    }
}

/// Returns whether a complete answer reaches back far enough to have the rows of a lost page. An answer without dates is
/// taken to have them.
fn has_page(delivery: &Delivery, page: &Loss, had_readings: bool) -> bool {
    match delivery.earliest_date {
        Some(earliest) => earliest <= if had_readings { page.from } else { page.until },
        None => !(had_readings && delivery.readings == 0),
    }
}

#[cfg(test)]
mod tests {
    use inquisitor_model::cause::Cause;

    use super::*;
    use crate::testing::{at, delivery};

    const REMEMBERED: u32 = 4;

    fn failed(origin: Origin, second: i64) -> Round {
        Round { delivery: None, failure: Some("no answer".to_owned()), ..delivery(origin, second, &[]) }
    }

    /// Reads the rounds, each from the checkpoint that the one before has left.
    fn read(rounds: &[Round]) -> Unread {
        let mut unread = Unread::default();
        for round in rounds {
            unread.add(round, REMEMBERED);
            unread = serde_json::from_slice(&serde_json::to_vec(&unread).unwrap()).unwrap();
        }
        unread
    }

    #[test]
    fn a_failure_is_counted_until_enough_rounds_have_followed() {
        let mut rounds = vec![failed(Origin::Polled, 0)];
        assert_eq!(read(&rounds).failure("read", REMEMBERED).unwrap(), "no answer");
        rounds.extend([10, 20, 30].map(|second| delivery(Origin::Polled, second, &[(second, 5.0)])));
        let sentence = "1 of 4 rounds did not complete; of the last of them: no answer";
        assert_eq!(read(&rounds).failure("read", REMEMBERED).unwrap(), sentence);
        rounds.push(delivery(Origin::Polled, 40, &[(40, 5.0)]));
        assert_eq!(read(&rounds).failure("read", REMEMBERED), None);
    }

    #[test]
    fn a_broken_file_is_unread_until_it_is_mended_and_lost_if_it_is_replaced() {
        let sound = delivery(Origin::HostFile, 10, &[(1, 5.0), (2, 5.5)]);
        let broken = Round { has_rejected_rows: true, ..failed(Origin::HostFile, 20) };
        let unread = read(&[sound.clone(), broken.clone()]);
        assert_eq!(Vec::from_iter(unread.with_broken_file()), ["fridge"]);

        let mended = delivery(Origin::HostFile, 30, &[(1, 5.0), (2, 5.5), (25, 6.0)]);
        let unread = read(&[sound.clone(), broken.clone(), mended]);
        assert_eq!((unread.with_broken_file().count(), unread.lost.len()), (0, 0));

        let unread = read(&[sound, broken, delivery(Origin::HostFile, 30, &[(25, 6.0)])]);
        assert_eq!((unread.with_broken_file().count(), unread.lost.len()), (0, 1));
    }

    #[test]
    fn a_lost_page_is_recovered_only_by_an_answer_that_reaches_back_far_enough() {
        let sound = delivery(Origin::ReadAgain, 10, &[(5, 5.0)]);
        let page = Loss { is_recoverable: true, ..Loss::new(Part::Page, at(20), at(20), Cause::Damaged) };
        let cut = Round { losses: vec![page], ..failed(Origin::ReadAgain, 20) };
        assert!(!read(&[sound.clone(), cut.clone()]).recoverable().is_empty());

        for (earliest, is_lost) in [(5, false), (25, true)] {
            let unread =
                read(&[sound.clone(), cut.clone(), delivery(Origin::ReadAgain, 30, &[(earliest, 5.0)])]);
            assert!(unread.recoverable().is_empty());
            assert_eq!(!unread.losses.is_empty(), is_lost);
        }
    }
}
