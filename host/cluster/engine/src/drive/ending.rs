//! Ends a test after its cleanup. A unit that has broken a limit gets its finding, whatever has stopped the test.

use futures::{StreamExt as _, TryStreamExt as _, stream};
use inquisitor_journal::{Abort, StepRecord};
use inquisitor_manifest::plan::PlannedStep;
use inquisitor_model::cause::SkipReason;
use inquisitor_values::Failure;

use crate::commit::load;
use crate::conclude::Concluder;
use crate::error::EngineError;
use crate::run::{Done, Progress, Run};
use crate::signals::{Signals, Stop};

/// How many skipped steps are recorded at once. The journal commits them together.
const SKIPPED_AT_ONCE: usize = 64;

/// The ways in which driving an inquiry can end before its last step.
pub(super) enum EarlyEnd {
    HandedBack,
    Aborted(Abort),
    /// The remaining steps are skipped for this reason, and the inquiry concludes.
    Halted(String),
}

impl From<Stop> for EarlyEnd {
    fn from(stop: Stop) -> Self {
        match stop {
            Stop::Asked => Self::Aborted(Abort::Cancelled),
            Stop::TimedOut => Self::Aborted(Abort::TimedOut),
            Stop::Interrupted => Self::Aborted(Abort::Interrupted),
            Stop::Broken { step, message } => Self::Aborted(Abort::Broken { step, message }),
            Stop::NoFinding { message } => Self::Aborted(Abort::NoFinding { message }),
            Stop::Halted { reason } => Self::Halted(reason),
            Stop::HandedBack => Self::HandedBack,
        }
    }
}

pub(super) struct TestEnding<'a, 'r> {
    pub(super) concluder: &'a Concluder,
    pub(super) run: &'a mut Run<'r>,
    pub(super) progress: &'a mut Progress,
    /// The signals that applied to the steps.
    pub(super) signals: Signals,
    pub(super) has_failed_cleanup: bool,
}

impl TestEnding<'_, '_> {
    /// Returns `None` if every step has its record now, and the inquiry concludes.
    pub(super) async fn finish(
        mut self,
        mut early: Option<EarlyEnd>,
    ) -> Result<Option<EarlyEnd>, EngineError> {
        let plan = &self.run.inquiry.plan;
        if self.has_failed_cleanup
            && let Some(abort) = self.cleanup_without_effect().await?
            && !self.concluder.is_falsified(&self.run.inquiry.id).await?
        {
            return Ok(Some(EarlyEnd::Aborted(abort)));
        }
        let has_last_question = plan.steps.iter().any(|step| step.follows_cleanup);
        if early.is_none() && !has_last_question {
            return Ok(None);
        }
        let is_attended =
            matches!(early, None | Some(EarlyEnd::Halted(_) | EarlyEnd::Aborted(Abort::Broken { .. })));
        if has_last_question && is_attended && !self.has_failed_cleanup {
            self.skip(early.as_ref(), |step| !step.follows_cleanup).await?;
            self.run.signals = self.signals.clone();
            let stop = self.run.schedule(self.progress, |step| step.follows_cleanup).await?;
            early = early.or(stop.map(EarlyEnd::from));
        }
        let concludes = match &early {
            None | Some(EarlyEnd::Halted(_)) => true,
            Some(EarlyEnd::HandedBack) => false,
            Some(EarlyEnd::Aborted(Abort::Broken { .. })) if plan.has_checks() => true,
            Some(EarlyEnd::Aborted(_)) => self.concluder.is_falsified(&self.run.inquiry.id).await?,
        };
        if !concludes {
            return Ok(early);
        }
        self.skip(early.as_ref(), |_| true).await?;
        self.run.signals = Signals::default();
        let stop = self.run.schedule(self.progress, |step| step.is_final() && !step.is_cleanup).await?;
        Ok(stop.map(EarlyEnd::from))
    }

    /// Finds a cleanup whose instrument has not acted on its parameters. Such a procedure must not pass a unit, just as
    /// if validation had seen the mistake.
    async fn cleanup_without_effect(&self) -> Result<Option<Abort>, EngineError> {
        let inquiry = load(self.run.journal, &self.run.inquiry.id).await?;
        for (position, state) in &inquiry.steps {
            let step = &inquiry.plan.steps[*position];
            let failure = state.record.as_ref().and_then(StepRecord::failure);
            if step.is_cleanup
                && let Some(Failure::InvalidParameters { message, .. }) = failure
            {
                return Ok(Some(Abort::Broken { step: step.name.clone(), message: message.clone() }));
            }
        }
        Ok(None)
    }

    /// Records the calls and questions as skipped that are `wanted`, and have no record.
    async fn skip(
        &mut self,
        early: Option<&EarlyEnd>,
        wanted: impl Fn(&PlannedStep) -> bool,
    ) -> Result<(), EngineError> {
        let reason = match early {
            Some(EarlyEnd::Halted(reason)) => SkipReason::Other(reason.clone()),
            Some(EarlyEnd::Aborted(Abort::Broken { step, .. })) => {
                SkipReason::Other(format!("the test stopped, because `{step}` failed"))
            }
            Some(_) => SkipReason::InquiryStopped,
            None => SkipReason::Other("the cleanup has failed, so the bench may not be safe".to_owned()),
        };
        let run = &*self.run;
        // Only the journal knows the steps that were running when the test stopped.
        let stored = Progress::new(&load(run.journal, &run.inquiry.id).await?);
        let mut skips = Vec::new();
        for (position, step) in run.inquiry.plan.steps.iter().enumerate() {
            if step.is_final() || !wanted(step) {
                continue;
            }
            self.progress.done.entry(position).or_insert(Done::Badly);
            if !stored.done.contains_key(&position) {
                skips.push(position);
            }
        }
        let skipping = stream::iter(skips)
            .map(|position| run.skip(position, 0, stored.of_step(position), reason.clone()));
        skipping.buffered(SKIPPED_AT_ONCE).map_ok(drop).try_collect().await
    }
}
