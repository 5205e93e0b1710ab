//! Follows the instruments that listen to a device which sends by itself.
//!
//! The input since the last round exists only in one host's memory. So whatever closes the session is a loss, and a
//! watch that ends needs one more round.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_journal::{Answer, Inquiry, Journal, JournalError, Listening, StepResult};
use inquisitor_model::cause::Cause;
use inquisitor_model::loss::{Loss, Part};
use inquisitor_values::Timestamp;
use parking_lot::Mutex;

use crate::commit::last_attempt;

/// For each step that listens, the time up to which its input is either read or recorded as lost.
#[derive(Default)]
pub(crate) struct Listeners(Mutex<BTreeMap<usize, Timestamp>>);

impl Listeners {
    /// Finds the steps that were listening under an earlier driver, or before an edit.
    pub(crate) async fn load(journal: &dyn Journal, inquiry: &Inquiry) -> Result<Self, JournalError> {
        let plan = &inquiry.plan;
        let mut wanted = Vec::from_iter(plan.steps.iter().enumerate());
        wanted.retain(|(_, step)| {
            plan.probe_interval(step).is_some() && plan.capabilities_of_step(step).may_connect()
        });
        let mut listeners = BTreeMap::new();
        let mut earlier = None;
        while !wanted.is_empty() {
            let searched = earlier.as_ref().unwrap_or(inquiry);
            for (position, step) in std::mem::take(&mut wanted) {
                let Some(same) = searched.plan.steps.iter().position(|one| one.name == step.name) else {
                    continue;
                };
                match last_attempt(journal, &searched.id, same).await? {
                    Some(record) => listeners.extend(record.listening.map(|_| (position, record.ended))),
                    None => wanted.push((position, step)),
                }
            }
            let Some(replaced) = journal.replaced(&searched.id).await? else { break };
            let Some(before) = journal.definition(&replaced).await? else { break };
            earlier = Some(before);
        }
        Ok(Self(Mutex::new(listeners)))
    }

    pub(crate) fn positions(&self) -> BTreeSet<usize> {
        self.0.lock().keys().copied().collect()
    }

    /// Forgets all steps, because a successor answers for their input from now on.
    pub(crate) fn clear(&self) {
        self.0.lock().clear();
    }

    /// Adds a loss to the answer, unless its attempt has read all input since the attempt before.
    pub(super) fn note(&self, position: usize, answer: &mut Answer) {
        let mut listeners = self.0.lock();
        if let Some(from) = listeners.remove(&position) {
            if matches!(answer.result, StepResult::Failed(_)) {
                answer.trace.listening = Some(Listening::Interrupted);
            }
            if answer.trace.listening != Some(Listening::Continues) {
                answer.trace.losses.push(Loss::new(
                    Part::Window,
                    from,
                    answer.trace.ended,
                    Cause::NotConnected,
                ));
            }
        }
        if answer.trace.listening.is_some() {
            listeners.insert(position, answer.trace.ended);
        }
    }
}

#[cfg(test)]
mod tests {
    use inquisitor_values::Failure;

    use super::*;

    #[test]
    fn the_losses_cover_the_time_from_the_last_good_round_to_the_next() {
        let listeners = Listeners::default();
        let begins = Some(Listening::Begins);
        let continues = Some(Listening::Continues);
        let mut spans = Vec::new();
        for (time, listening) in (0..).zip([None, begins, continues, None, None, begins, continues, begins]) {
            let result = match listening {
                Some(_) => StepResult::Inline(Default::default()),
                None => StepResult::Failed(Failure::Cancelled),
            };
            let time = Timestamp::from_nanos(time);
            let mut answer = Answer::without_call(result, time, time);
            answer.trace.listening = listening;
            listeners.note(0, &mut answer);
            spans
                .extend(answer.trace.losses.iter().map(|loss| (loss.from.as_nanos(), loss.until.as_nanos())));
        }
        assert_eq!(spans, [(2, 3), (3, 4), (4, 5), (6, 7)]);
    }
}
