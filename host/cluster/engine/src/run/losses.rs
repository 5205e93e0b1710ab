//! Carries losses from one attempt of a round to the next. This is needed because findings read only a
//! round's final record.

use inquisitor_journal::{Answer, Inquiry, StepResult};
use inquisitor_manifest::plan::PlannedStep;
use inquisitor_manifest::spec::Substrate;
use inquisitor_model::cause::Cause;
use inquisitor_model::loss::{Loss, Part};
use inquisitor_sources::keeps_listening;
use inquisitor_values::Timestamp;

pub(super) struct RoundLosses {
    /// Whether each attempt listens to a broker for a limited time window. A later attempt cannot receive the
    /// messages of an earlier attempt's window.
    has_windows: bool,
    submitted: Timestamp,
    earlier: Vec<Loss>,
}

impl RoundLosses {
    pub(super) fn new(inquiry: &Inquiry, step: &PlannedStep) -> Self {
        let is_stream = matches!(inquiry.plan.source_of_step(step), Some(Substrate::Stream { .. }));
        let has_windows = is_stream && !keeps_listening(&inquiry.plan, step);
        Self { has_windows, submitted: inquiry.submitted, earlier: Vec::new() }
    }

    /// Adds the losses of earlier attempts to an answer. `was_interrupted` is true if an earlier attempt left
    /// no record.
    pub(super) fn carry(&mut self, answer: &mut Answer, was_interrupted: bool) {
        let mut losses = std::mem::take(&mut self.earlier);
        if answer.result.is_completed() {
            losses.retain(|loss| !loss.is_recoverable);
        }
        if self.has_windows && was_interrupted {
            losses.push(Loss::new(
                Part::Window,
                self.submitted,
                answer.trace.started,
                Cause::StoppedWhileListening,
            ));
        }
        if self.has_windows
            && matches!(answer.result, StepResult::Failed(_))
            && answer.trace.usage.peak_memory > 0
        {
            losses.push(Loss::new(
                Part::Window,
                answer.trace.started,
                answer.trace.ended,
                Cause::InstrumentFailed,
            ));
        }
        // Drop the earlier losses that this answer reports again, whether with the same length or a greater
        // one.
        losses.retain(|loss| {
            let is_same =
                |own: &Loss| own.what == loss.what && (own.from == loss.from || own.what == Part::Page);
            !answer.trace.losses.iter().any(is_same)
        });
        answer.trace.losses.append(&mut losses);
        self.earlier.clone_from(&answer.trace.losses);
    }
}

#[cfg(test)]
mod tests {
    use inquisitor_values::Failure;

    use super::*;

    fn failed(losses: Vec<Loss>) -> Answer {
        let mut answer = Answer::without_call(
            StepResult::Failed(Failure::Cancelled),
            Timestamp::from_nanos(10),
            Timestamp::from_nanos(20),
        );
        answer.trace.losses = losses;
        answer
    }

    fn cause(message: &str) -> Cause {
        Cause::Failed { message: message.to_owned() }
    }

    fn completed() -> Answer {
        Answer::without_call(
            StepResult::Inline(Default::default()),
            Timestamp::from_nanos(30),
            Timestamp::from_nanos(40),
        )
    }

    #[test]
    fn a_missing_page_stays_a_loss_until_an_attempt_reads_the_answer() {
        let page = Loss {
            is_recoverable: true,
            ..Loss::new(Part::Page, Timestamp::from_nanos(15), Timestamp::from_nanos(15), cause("cut"))
        };
        let mut round = RoundLosses { has_windows: false, submitted: Timestamp::EPOCH, earlier: Vec::new() };
        let mut records = [failed(vec![page.clone()]), failed(Vec::new()), completed()];
        records.iter_mut().for_each(|record| round.carry(record, false));
        assert_eq!(records.map(|record| record.trace.losses), [vec![page.clone()], vec![page], vec![]]);
    }

    #[test]
    fn unreadable_rows_of_one_moment_are_all_carried() {
        let rows = ["line 2", "line 3"]
            .map(|why| {
                Loss::new(Part::Message, Timestamp::from_nanos(15), Timestamp::from_nanos(15), cause(why))
            })
            .to_vec();
        let mut round = RoundLosses { has_windows: false, submitted: Timestamp::EPOCH, earlier: Vec::new() };
        let mut records = [failed(rows.clone()), failed(Vec::new()), failed(rows.clone())];
        records.iter_mut().for_each(|record| round.carry(record, false));
        assert!(records.iter().all(|record| record.trace.losses == rows));
    }

    #[test]
    fn a_later_window_does_not_replace_one_that_was_heard() {
        let mut round = RoundLosses { has_windows: true, submitted: Timestamp::EPOCH, earlier: Vec::new() };
        let mut first = failed(Vec::new());
        let mut second = completed();
        first.trace.usage.peak_memory = 1;
        round.carry(&mut first, false);
        round.carry(&mut second, true);
        assert_eq!(
            Vec::from_iter(
                second.trace.losses.iter().map(|loss| (loss.from.as_nanos(), loss.until.as_nanos()))
            ),
            [(10, 20), (0, 30)]
        );
    }
}
