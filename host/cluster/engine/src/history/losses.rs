//! Tracks the losses of one step from round to round, and decides when a later round has recovered the
//! missing data.

use inquisitor_model::loss::{Loss, Part};
use inquisitor_model::reading::Observation;
use inquisitor_values::{TimeSpan, Timestamp};

use super::reread::Beginning;

/// The losses that the record of a round reports.
#[derive(Default)]
pub(super) struct Reported {
    pub(super) instrument: String,
    /// The time at which the round began. The next field, `previous`, is the time at which the preceding
    /// round was due.
    pub(super) started: Timestamp,
    pub(super) previous: Timestamp,
    pub(super) losses: Vec<Loss>,
    /// Whether each round rereads a file on the host. Somebody may correct such a file between rounds.
    pub(super) is_of_file: bool,
}

/// The losses of one step that are carried from one round to the next.
#[derive(Default)]
pub(super) struct StepLosses {
    /// The start time of the last round that read a complete response, and whether that response had
    /// readings.
    last_read: Option<(Timestamp, bool)>,
    /// A loss that a later round may still recover, with the name of its instrument.
    recoverable: Option<(String, Loss)>,
    /// The number of rounds since a record last reported the recoverable loss.
    age: usize,
    unreadable: Option<Unreadable>,
}

/// The rows of a file that the last completed round could not read.
struct Unreadable {
    instrument: String,
    rows: Vec<Loss>,
    file: Beginning,
    /// The number of rounds since that completed round.
    age: usize,
}

impl StepLosses {
    /// Returns the losses that count against the finding for now, but that a later round may still recover.
    /// Each item includes the name of the instrument.
    pub(super) fn pending(&self) -> impl Iterator<Item = (&str, Vec<Loss>)> {
        let rest =
            self.recoverable.iter().map(|(instrument, loss)| (instrument.as_str(), vec![loss.clone()]));
        rest.chain(self.unreadable.iter().map(|one| (one.instrument.as_str(), one.rows.clone())))
    }

    /// Processes the next round, and returns the losses that have become final. `depth` is the number of
    /// rounds that the history keeps.
    pub(super) fn next(
        &mut self,
        round: &Reported,
        observation: Option<&Observation>,
        depth: usize,
    ) -> Vec<Loss> {
        let (since, had_readings) = *self.last_read.get_or_insert((round.previous, false));
        let mut lost = Vec::new();
        if let Some(observation) =
            observation.filter(|_| round.losses.iter().all(|loss| loss.what != Part::Page))
        {
            // Only a lost page of a response is checked here. Lost messages need no check: the listener knows
            // whether its broker kept them, and reports the loss again if the broker did not.
            let page = self.recoverable.take().map(|(_, loss)| loss).filter(|loss| loss.what == Part::Page);
            let page = page.filter(|page| !is_read_again(page, observation, had_readings));
            lost.extend(page.map(|page| Loss { is_recoverable: false, ..page }));
            self.last_read = Some((round.started, !observation.is_empty()));
        }
        let file = observation.filter(|_| round.is_of_file);
        let (rows, others): (Vec<_>, Vec<_>) =
            round.losses.iter().cloned().partition(|loss| file.is_some() && loss.is_of_rows());
        lost.extend(self.next_of_file(&round.instrument, rows, file, depth));
        for mut loss in others {
            if matches!(loss.what, Part::Page | Part::Round) {
                // Extend the loss back to the last successful round, because the lost rows may date from any
                // time since then.
                loss.from = loss.from.min(since);
            }
            if !loss.is_recoverable {
                lost.push(loss);
            } else if loss.what == Part::Page || loss.length() > TimeSpan::ZERO {
                // The condition above ignores a recoverable loss of zero length, unless it is a lost page.
                // Such a loss only marks an orderly handover.
                self.recoverable = Some((round.instrument.clone(), loss));
                self.age = 0;
            }
        }
        self.age += 1;
        // Report the loss as final before its record leaves the history. Otherwise the summary would lack the
        // loss, and a restart would erase it.
        let old = self.recoverable.take_if(|_| self.age > depth.div_ceil(2));
        lost.extend(old.map(|(_, loss)| Loss { is_recoverable: false, ..loss }));
        lost
    }

    /// Tracks the unreadable rows of a file, and returns those that are lost for good. While the file keeps
    /// growing, only the latest round determines which rows are unreadable. The rows are lost for good once
    /// the file is replaced by a new one.
    fn next_of_file(
        &mut self,
        instrument: &str,
        rows: Vec<Loss>,
        read: Option<&Observation>,
        depth: usize,
    ) -> Vec<Loss> {
        let gone = match read {
            Some(observation) => {
                let earlier = self.unreadable.take().filter(|earlier| {
                    let first = earlier.rows.iter().map(|row| row.from).min().unwrap_or(Timestamp::MIN);
                    let is_unchanged = earlier.rows.len() == rows.len()
                        && earlier.rows.iter().zip(&rows).all(|(old, new)| old.is_same_as(new));
                    !is_unchanged && !earlier.file.goes_on_in(observation, first + TimeSpan::NANOSECOND)
                });
                self.unreadable = (!rows.is_empty()).then(|| Unreadable {
                    instrument: instrument.to_owned(),
                    rows,
                    file: Beginning::of(observation),
                    age: 0,
                });
                earlier
            }
            // The unreadable rows must be added to the summary before their record leaves the history.
            None => self.unreadable.take_if(|earlier| {
                earlier.age += 1;
                earlier.age >= depth.div_ceil(2)
            }),
        };
        gone.map(|earlier| earlier.rows).unwrap_or_default()
    }
}

/// Returns whether a complete response reaches back far enough to contain the rows that an earlier response
/// lacked. A response whose rows have no timestamps is assumed to contain them.
fn is_read_again(page: &Loss, observation: &Observation, had_readings: bool) -> bool {
    let times = observation.series.iter().flat_map(|series| series.times.iter().copied());
    match times.chain(observation.readings.iter().filter_map(|reading| reading.time)).min() {
        Some(earliest) => earliest <= if had_readings { page.from } else { page.until },
        None => !(had_readings && observation.is_empty()),
    }
}

#[cfg(test)]
mod tests {
    use inquisitor_model::cause::Cause;

    use super::*;

    fn cause(message: &str) -> Cause {
        Cause::Failed { message: message.to_owned() }
    }

    fn rows(times: &[i64]) -> Observation {
        let times: Vec<Timestamp> = times.iter().copied().map(Timestamp::from_nanos).collect();
        let values = vec![1.0; times.len()];
        let series = serde_json::json!({ "quantity": "t", "unit": "K", "times": times, "values": values, "confidence": 1 });
        serde_json::from_value(serde_json::json!({ "series": [series] })).unwrap()
    }

    fn round(started: Timestamp, losses: Vec<Loss>) -> Reported {
        Reported { started, previous: started - TimeSpan::from_nanos(10), losses, ..Reported::default() }
    }

    #[test]
    fn a_missing_page_is_recovered_only_by_an_answer_that_reaches_back_before_it() {
        let page = Loss::new(Part::Page, Timestamp::from_nanos(21), Timestamp::from_nanos(21), cause("cut"));
        for (times, lost) in [
            (&[5, 15, 25][..], vec![]),
            (&[25], vec![Loss { from: Timestamp::from_nanos(10), ..page.clone() }]),
        ] {
            let mut step = StepLosses::default();
            assert_eq!(step.next(&round(Timestamp::from_nanos(10), vec![]), Some(&rows(&[5])), 9), []);
            assert_eq!(
                step.next(
                    &round(Timestamp::from_nanos(20), vec![Loss { is_recoverable: true, ..page.clone() }]),
                    None,
                    9
                ),
                []
            );
            assert!(step.recoverable.is_some());
            assert_eq!(step.next(&round(Timestamp::from_nanos(30), vec![]), Some(&rows(times)), 9), lost);
            assert!(step.recoverable.is_none());
        }
    }

    #[test]
    fn a_page_that_is_still_missing_becomes_final_before_its_record_is_forgotten() {
        let page = Loss {
            is_recoverable: true,
            ..Loss::new(Part::Page, Timestamp::from_nanos(10), Timestamp::from_nanos(10), cause("cut"))
        };
        let mut step = StepLosses::default();
        let lost = [vec![page], vec![], vec![]]
            .map(|losses| step.next(&round(Timestamp::from_nanos(10), losses), None, 4).len());
        assert_eq!(lost, [0, 0, 1]);
    }

    #[test]
    fn an_unreadable_row_of_a_file_counts_until_it_is_corrected() {
        let cell = Loss::new(Part::Message, Timestamp::from_nanos(2), Timestamp::from_nanos(2), cause("E04"));
        let of_file = |losses| Reported { is_of_file: true, ..round(Timestamp::from_nanos(10), losses) };
        let pending = |step: &StepLosses| Vec::from_iter(step.pending().flat_map(|(_, losses)| losses));
        let corrected = Some(rows(&[1, 2, 3, 4]));
        let begun_anew = Some(rows(&[5, 6, 7, 8]));
        for (later, lost) in
            [(corrected, vec![]), (begun_anew, vec![cell.clone()]), (None, vec![cell.clone()])]
        {
            let mut step = StepLosses::default();
            for times in [&[1, 3][..], &[1, 3, 4]] {
                assert_eq!(step.next(&of_file(vec![cell.clone()]), Some(&rows(times)), 2), []);
                assert_eq!(pending(&step), std::slice::from_ref(&cell));
            }
            assert_eq!((step.next(&of_file(vec![]), later.as_ref(), 2), pending(&step)), (lost, vec![]));
        }
    }

    #[test]
    fn the_oldest_round_of_a_history_loses_one_interval_and_not_all_time_before_it() {
        let lost = StepLosses::default().next(
            &round(
                Timestamp::from_nanos(500),
                vec![Loss::new(
                    Part::Round,
                    Timestamp::from_nanos(500),
                    Timestamp::from_nanos(501),
                    cause(""),
                )],
            ),
            None,
            9,
        );
        assert_eq!(lost[0].from, Timestamp::from_nanos(490));
    }
}
