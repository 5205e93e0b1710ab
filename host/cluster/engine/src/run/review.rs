//! Decides after each step whether the next one may follow.

use std::borrow::Cow;

use inquisitor_journal::{Inquiry, StepRecord, StepResult};
use inquisitor_manifest::plan::{Action, PlannedStep};
use inquisitor_model::cause::SkipReason;
use inquisitor_model::finding::Decision;
use inquisitor_values::Failure;

use super::context::Run;
use super::progress::{Done, Progress};
use super::safeguards::Safeguards;
use super::settings::may_be_outvoted;
use crate::error::EngineError;
use crate::records::outcome;
use crate::signals::Stop;

impl Run<'_> {
    /// Repeats the decisions on the steps that an earlier driver has recorded.
    pub(crate) async fn review_recorded_steps(
        &self,
        progress: &mut Progress,
    ) -> Result<Option<Stop>, EngineError> {
        if !self.inquiry.plan.is_test() {
            return Ok(None);
        }
        for (&position, state) in &self.inquiry.steps {
            if let Some(record) = &state.record
                && let Some(stop) = self.review(position, record, progress).await?
            {
                return Ok(Some(stop));
            }
        }
        Ok(None)
    }

    /// Judges a step that has ended. Returns why the inquiry must stop, if it must.
    pub(super) async fn review(
        &self,
        position: usize,
        record: &StepRecord,
        progress: &mut Progress,
    ) -> Result<Option<Stop>, EngineError> {
        let step = &self.inquiry.plan.steps[position];
        let has_passed = self.has_passed(position, record).await?;
        if !has_passed && record.result.is_completed() {
            progress.done.insert(position, Done::WithFailedCheck);
        }
        if let Some(stop) = broken(step, record.result.failure()) {
            return Ok(Some(stop));
        }
        if matches!(record.result, StepResult::Skipped { reason: SkipReason::InquiryStopped }) {
            return Ok(Some(Stop::Interrupted));
        }
        let reason = if !has_passed && step.break_on_failure {
            Some(format!("the test stopped, because `{}` did not pass", step.name))
        } else {
            self.danger(position, record, progress)
        };
        Ok(reason.map(|reason| Stop::Halted { reason }))
    }

    /// Judges all recorded steps anew, and marks those that did not pass. A record does not say whether its checks passed.
    pub(super) async fn note_failed_checks(&mut self, stored: &Inquiry, progress: &mut Progress) {
        self.safeguards.judge = Safeguards::new(&stored.plan).judge;
        for (&position, state) in &stored.steps {
            let Some(record) = &state.record else { continue };
            // Readings that cannot be read have not passed, and must not stop the other cleanups.
            if !self.has_passed(position, record).await.unwrap_or(false) && record.result.is_completed() {
                progress.done.insert(position, Done::WithFailedCheck);
            }
        }
    }

    async fn has_passed(&self, position: usize, record: &StepRecord) -> Result<bool, EngineError> {
        let step = &self.inquiry.plan.steps[position];
        if self.safeguards.judge.is_none() || step.is_final() {
            return Ok(true);
        }
        let observed = outcome(self.journal, step, record).await?.ok();
        let losses = record.losses.clone();
        let may_break = step.break_on_failure;
        let has_failed = !record.result.is_completed();
        let judging = self.safeguards.with_judge(move |judge| {
            if let Some(observed) = &observed {
                judge.losses.add_all(&observed.instrument, losses);
            }
            judge.add(position, observed.map(Cow::Owned));
            if has_failed {
                judge.note_failure(position);
            }
            judge.checks(position).iter().all(|check| check.decision == Decision::Conforms)
                && !(may_break && judge.broken_requirement(position).is_some())
        });
        Ok(judging.await == Some(true))
    }

    /// Returns why a procedure cannot go on safely after a step.
    fn danger(&self, position: usize, record: &StepRecord, progress: &Progress) -> Option<String> {
        let plan = &self.inquiry.plan;
        let step = &plan.steps[position];
        let mut unsent = self.safeguards.unsent.lock();
        if self.safeguards.is_procedure && !record.result.is_completed() {
            if plan.sends_commands(step) {
                unsent.get_or_insert(position);
            }
            let has_setup = plan.named_device(step).is_some_and(|device| device.has_setup);
            // A device that could not be reached has rejected nothing, and the next point sets it again.
            let is_rejected = (has_setup || plan.sends_commands(step))
                && record.failure().is_some_and(|failure| !failure.is_transient());
            if is_rejected && !plan.steps.iter().any(|other| may_be_outvoted(plan, step, other)) {
                return Some(format!("the test stopped, because the commands of `{}` failed", step.name));
            }
        }
        let unsent = &plan.steps[(*unsent)?].name;
        let is_due_question = |(position, step): (usize, &PlannedStep)| {
            matches!(step.action, Action::Ask { .. })
                && !step.follows_cleanup
                && !progress.done.contains_key(&position)
                && progress.missing_need(step).is_none()
                && step.after.iter().all(|earlier| progress.done.contains_key(earlier))
        };
        if plan.steps.iter().enumerate().any(is_due_question) {
            return Some(format!(
                "the test stopped before a question, because the commands of `{unsent}` were not carried out"
            ));
        }
        None
    }
}

/// Returns the reason to stop the inquiry because of this record, or `None` if the inquiry continues.
pub(crate) fn broken(step: &PlannedStep, failure: Option<&Failure>) -> Option<Stop> {
    let failure = failure?;
    if matches!(step.action, Action::Ask { .. }) {
        // An operator who does not confirm wants the procedure to stop.
        Some(Stop::Asked)
    } else if step.break_on_failure {
        Some(Stop::Broken { step: step.name.clone(), message: failure.to_string() })
    } else {
        None
    }
}
