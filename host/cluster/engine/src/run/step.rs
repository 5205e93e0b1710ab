//! Begins a step. In a watch, the steps that measure or repeat run in [rounds](super::round), and all others in
//! [attempts](super::attempts).

use inquisitor_journal::events::Event;
use inquisitor_journal::{Answer, KeptState, StepResult};
use inquisitor_manifest::plan::{Action, PlannedStep};
use inquisitor_model::cause::SkipReason;
use inquisitor_values::Timestamp;
use inquisitor_values::text::bounded;

use super::call::{Called, not_repeated};
use super::context::Run;
use super::progress::{Done, Finished, StepProgress};
use crate::error::EngineError;
use crate::records::counts;

impl Run<'_> {
    /// Runs a step, or one round of it. No call begins at or after `until`. Returns `None` if the inquiry was handed back
    /// before another call began.
    pub(crate) async fn step(
        &self,
        position: usize,
        round: u32,
        so_far: StepProgress,
        state: Option<KeptState>,
        until: Option<Timestamp>,
    ) -> Result<Option<Finished>, EngineError> {
        let step = &self.inquiry.plan.steps[position];
        if so_far.is_spent(step, round) {
            return Box::pin(self.skip(position, round, so_far, SkipReason::Other(String::new())))
                .await
                .map(Some);
        }
        if let Some(result) = self.sent_before.get(&position) {
            return Box::pin(self.end_without_call(position, round, so_far, result.clone())).await.map(Some);
        }
        if let Some(wait) = step.wait.filter(|_| round == 0) {
            self.emit(Event::StepWaiting { step: step.name.clone(), wait_ms: wait.as_millis() });
            if !self.pause(wait.into()).await {
                return Ok(None);
            }
        }
        if let Action::Ask { question } = &step.action {
            let number = so_far.attempts + 1;
            self.lease(position, round, number, self.executor.name().to_owned()).await?;
            let record = Box::pin(self.ask(position, question)).await?;
            return Ok(record.map(|record| self.recorded(position, number, record.into())));
        }
        let calls = self.prepare_calls(position, round, so_far, state, until).await;
        if self.has_rounds(step) {
            self.round(calls, so_far).await
        } else {
            Box::pin(self.attempts(calls, so_far.failed_in(round))).await
        }
    }

    fn has_rounds(&self, step: &PlannedStep) -> bool {
        self.continuous && (counts(step) || self.inquiry.plan.probe_interval(step).is_some())
    }

    /// Skips a step or a round, and stores why it never ran. If it has already used its only attempt, it fails instead.
    pub(crate) async fn skip(
        &self,
        position: usize,
        round: u32,
        so_far: StepProgress,
        reason: SkipReason,
    ) -> Result<Finished, EngineError> {
        let result = match so_far.is_spent(&self.inquiry.plan.steps[position], round) {
            true => StepResult::Failed(not_repeated("the attempt was interrupted")),
            false => StepResult::Skipped { reason },
        };
        self.end_without_call(position, round, so_far, result).await
    }

    /// Ends a step or a round that does not call its instrument.
    pub(super) async fn end_without_call(
        &self,
        position: usize,
        round: u32,
        so_far: StepProgress,
        result: StepResult,
    ) -> Result<Finished, EngineError> {
        let number = so_far.attempts + 1;
        // The lease names the executor that may have crashed on this step, so that the next driver also knows
        // which executor is suspected.
        let suspected = self.suspects.get(position).executor.map(|(executor, _)| executor);
        let executor = suspected.unwrap_or_else(|| self.executor.name().to_owned());
        let token = self.lease(position, round, number, executor.clone()).await?;
        let at = self.clock.now();
        let answer = Answer::without_call(result, at, at);
        if self.has_rounds(&self.inquiry.plan.steps[position]) {
            self.end_round(position, round, Called { token, executor, answer }, None).await
        } else {
            self.record_last(position, token, answer, Vec::new()).await
        }
    }

    /// Tells the observer and the operator of a step or a round that is committed.
    pub(super) fn announce(&self, finished: &Finished) {
        let step = &self.inquiry.plan.steps[finished.position];
        self.emit(Event::StepRecorded {
            step: step.name.clone(),
            round: finished.round,
            readings: if finished.done == Done::Well { Some(finished.readings) } else { None },
            failure: finished.problem.clone().map(bounded),
            took_ms: finished.ended.since(finished.started).as_millis(),
        });
        if let Some(failed_settings) = &self.failed_settings {
            failed_settings.note(&self.inquiry.plan, finished.position, finished.done == Done::Well);
        }
        if let Some(failure) = &finished.failure {
            self.log_lines.failed(self.inquiry, step, failure, true);
        }
    }
}
