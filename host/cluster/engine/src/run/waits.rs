//! The ways in which a step waits: for a time, for the operator's answer, or for a stable reading.

use std::time::Duration;

use inquisitor_journal::events::Event;
use inquisitor_journal::{Answer, StepRecord, StepResult};
use inquisitor_manifest::plan::PlannedStep;

use super::context::Run;
use super::settling::{Settled, Settling};
use crate::commit::load;
use crate::error::EngineError;
use crate::records::readings::readings_of;

/// How often the driver looks for the answer. Any member may commit it.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

impl Run<'_> {
    /// Waits for a time. Returns false if the inquiry was handed back first.
    pub(super) async fn pause(&self, time: Duration) -> bool {
        tokio::select! {
            () = self.signals.handed_back() => false,
            () = tokio::time::sleep(time) => true,
        }
    }

    /// Returns whether a step with `stable` ends with this attempt. If the quantity will never be stable, `answer`
    /// is replaced by that failure.
    pub(super) async fn is_last_reading(
        &self,
        step: &PlannedStep,
        settling: &mut Settling<'_>,
        answer: &mut Answer,
    ) -> Result<bool, EngineError> {
        let readings = readings_of(self.journal, &step.name, &answer.salvaged, &answer.result).await?;
        let Some(readings) = readings else { return Ok(true) };
        match settling.add(&readings, tokio::time::Instant::now()) {
            Settled::Yes => Ok(true),
            Settled::NotYet { fraction, message } => {
                self.emit(Event::StepProgress { step: step.name.clone(), fraction, message });
                Ok(false)
            }
            Settled::Never(failure) => {
                // A replay of the session's later steps needs the recording.
                let recording = answer.trace.recording.take();
                *answer = Answer::without_call(
                    StepResult::Failed(failure),
                    answer.trace.started,
                    answer.trace.ended,
                );
                answer.trace.recording = recording;
                Ok(true)
            }
        }
    }

    /// Waits until somebody has answered the question of a leased step, and returns the answer's record. Returns
    /// `None` if the inquiry was handed back first.
    pub(super) async fn ask(
        &self,
        position: usize,
        question: &str,
    ) -> Result<Option<StepRecord>, EngineError> {
        let step = &self.inquiry.plan.steps[position];
        self.emit(Event::Asked { step: step.name.clone(), question: question.to_owned() });
        loop {
            if !self.pause(POLL_INTERVAL).await {
                return Ok(None);
            }
            let mut stored = load(self.journal, &self.inquiry.id).await?;
            if let Some(record) = stored.steps.remove(&position).and_then(|state| state.record) {
                return Ok(Some(record));
            }
        }
    }
}
