//! Runs a step of a workflow. Each attempt is leased, run and recorded, until the step has its final record.

use inquisitor_journal::execution::InputValue;
use inquisitor_journal::{Answer, Command, StepRecord, Token};
use inquisitor_values::Failure;

use super::call::{Called, Calls};
use super::context::Run;
use super::losses::RoundLosses;
use super::progress::Finished;
use super::settling::Settling;
use crate::commit::commit;
use crate::error::EngineError;

impl Run<'_> {
    /// Runs attempts until one is final. `failed` attempts were recorded by an earlier driver.
    pub(super) async fn attempts(
        &self,
        mut calls: Calls,
        mut failed: u32,
    ) -> Result<Option<Finished>, EngineError> {
        let position = calls.position;
        let step = &self.inquiry.plan.steps[position];
        match self.safeguards.readings_for(position, step).await {
            Ok(readings) => calls.sent_readings = readings,
            Err(error) => calls.refusal = Some(Failure::Failed { message: error.to_string() }),
        }
        let mut settling =
            step.stable.as_ref().map(|stable| Settling::new(stable, tokio::time::Instant::now()));
        let mut losses = RoundLosses::new(self.inquiry, step);
        loop {
            let Some(Called { token, mut answer, .. }) = self.call(&mut calls).await? else {
                return Ok(None);
            };
            if let Some(settling) = &mut settling
                && !Box::pin(self.is_last_reading(step, settling, &mut answer)).await?
            {
                if self.pause(settling.interval()).await {
                    continue;
                }
                return Ok(None);
            }
            losses.carry(&mut answer, calls.number > failed + 1);
            calls.add_state(&mut answer);
            let sent_readings = calls.sent_readings.clone();
            let Some(retry) = self.retry(&calls, &answer.result, failed) else {
                return self.record_last(position, token, answer, sent_readings).await.map(Some);
            };
            self.salvage.add_to(position, &mut answer);
            let salvaged = answer.salvaged.clone();
            self.record(position, token, StepRecord { sent_readings, ..answer.into() }, false).await?;
            self.salvage.note(position, salvaged);
            failed += 1;
            if !self.wait_for(&calls, retry).await {
                return Ok(None);
            }
        }
    }

    /// Commits the final record of a step.
    pub(super) async fn record_last(
        &self,
        position: usize,
        token: Token,
        mut answer: Answer,
        sent_readings: Vec<InputValue>,
    ) -> Result<Finished, EngineError> {
        self.salvage.add_to(position, &mut answer);
        self.record(position, token, StepRecord { sent_readings, ..answer.clone().into() }, true).await?;
        Ok(self.recorded(position, token.attempt, answer))
    }

    /// Announces a step whose final record is committed.
    pub(super) fn recorded(&self, position: usize, attempt: u32, answer: Answer) -> Finished {
        let mut finished = Finished::new(position, 0, attempt, &answer);
        self.announce(&finished);
        finished.record = Some(Box::new(answer.into()));
        finished
    }

    async fn record(
        &self,
        step: usize,
        token: Token,
        record: StepRecord,
        is_final: bool,
    ) -> Result<(), EngineError> {
        let inquiry = self.inquiry.id.clone();
        let command = Command::Record { inquiry, step, round: 0, token, record: Box::new(record), is_final };
        commit(self.journal, "recording a step", command).await.map(drop)
    }
}
