//! Leaves the devices safe when an inquiry ends, however it ends.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use inquisitor_executor::{Attempt, Devices, LONGEST_ENDING, LocalExecutor};
use inquisitor_journal::events::{Event, Observer};
use inquisitor_journal::saved::{FailedCleanup, SavedKind};
use inquisitor_journal::{Applied, Command, Inquiry, StepResult};
use inquisitor_manifest::plan::{Plan, PlannedStep};
use inquisitor_model::cause::SkipReason;
use inquisitor_values::text::bounded;
use inquisitor_values::{Digest, Failure};
use tokio_util::sync::CancellationToken;

use super::context::Run;
use super::progress::Progress;
use crate::commit::load;
use crate::error::EngineError;
use crate::signals::Signals;

impl Run<'_> {
    /// Cancels the calls in progress, and waits until those on this host have ended. The futures of their
    /// attempts must have been dropped.
    pub(crate) async fn end_calls(&mut self) {
        std::mem::take(&mut self.calls).cancel();
        self.executor.calls_ended(&self.inquiry.id).await;
    }

    /// Runs each cleanup step that has no record yet, in the order of the plan. No signal stops this, and a step
    /// that fails holds back only those that depend on it. Returns whether any cleanup step has failed or was held back.
    ///
    /// An inquiry that never began has changed no device, so it cleans up only if `is_forced`.
    pub(crate) async fn clean_up(&mut self, is_forced: bool) -> Result<bool, EngineError> {
        let inquiry = self.inquiry;
        if !inquiry.plan.has_cleanup() {
            return Ok(false);
        }
        self.signals = Signals::default();
        let stored = load(self.journal, &inquiry.id).await?;
        let link = if self.continuous { Some(self.journal.lineage(&inquiry.id).await?.0) } else { None };
        // An edited watch inherits the devices in the state in which its predecessor left them.
        let has_predecessor = link.as_ref().is_some_and(|link| link.replaced().is_some());
        if !stored.has_begun() && !has_predecessor && !is_forced {
            return Ok(false);
        }
        // A call on another host could otherwise switch a device on again after its cleanup.
        if self.may_run_elsewhere(&stored) {
            tokio::time::sleep(LONGEST_ENDING).await;
        }
        let successor = match link.and_then(|link| link.successor) {
            Some(successor) => self.journal.inquiry(&successor).await?,
            None => None,
        };
        let mut progress = Progress::new(&stored);
        if cleanup_steps(&inquiry.plan).any(|(_, step)| !step.needs.is_empty()) {
            self.note_failed_checks(&stored, &mut progress).await;
        }
        for (position, step) in cleanup_steps(&inquiry.plan) {
            let so_far = progress.of_step(position);
            if progress.done.contains_key(&position) {
                continue;
            }
            if successor.as_ref().is_some_and(|next| cleans_up_too(&next.plan, &inquiry.plan, step)) {
                self.skip(position, 0, so_far, SkipReason::WatchEdited).await?;
            } else if let Some(message) = held_back(&inquiry.plan, step, |needed| progress.went_well(needed))
            {
                let result = StepResult::Failed(Failure::Failed { message });
                progress.note(step, &self.end_without_call(position, 0, so_far, result).await?);
            } else if let Some(recorded) = self.step(position, 0, so_far, progress.state(step), None).await? {
                progress.note(step, &recorded);
            }
        }
        self.publish_cleanups(&load(self.journal, &inquiry.id).await?).await
    }

    /// Calls the cleanup steps on this host without recording them, because the journal cannot store anything. The
    /// next driver runs and records them again.
    pub(crate) async fn clean_up_unrecorded(&self) {
        let plan = &self.inquiry.plan;
        // Nothing can be looked up, so only the steps of this loop count as having succeeded.
        let mut sent = BTreeSet::new();
        for (position, step) in cleanup_steps(plan) {
            let failure = match held_back(plan, step, |needed| sent.contains(&needed)) {
                None => call_unrecorded(self.executor, self.inquiry, step, self.observer.clone()).await,
                held => held,
            };
            match failure {
                Some(failure) => self.report_failed_cleanup(step, &failure),
                None => drop(sent.insert(position)),
            }
        }
    }

    /// Returns whether an instrument was leased to another host, and has no record.
    fn may_run_elsewhere(&self, stored: &Inquiry) -> bool {
        stored.steps.iter().any(|(position, state)| {
            let calls_instrument = stored.plan.steps[*position].action.instrument().is_some();
            // A poll keeps its lease, so its next round may be running although the last one has a record.
            let may_run = state.record.is_none() || self.continuous;
            calls_instrument && may_run && state.executor != self.executor.name()
        })
    }

    /// Saves each failed cleanup for the page "Now", and discards the earlier failures of those that succeeded.
    /// Returns whether any has failed.
    async fn publish_cleanups(&self, stored: &Inquiry) -> Result<bool, EngineError> {
        let tenant = &stored.bounds.tenant;
        let mut commands = BTreeMap::new();
        let mut has_failed = false;
        for (position, step) in cleanup_steps(&stored.plan) {
            let name = name_of_cleanup(&stored.plan, step);
            match stored
                .steps
                .get(&position)
                .and_then(|state| state.record.as_ref())
                .map(|record| &record.result)
            {
                Some(StepResult::Failed(failure)) => {
                    let failed = FailedCleanup {
                        inquiry: stored.id.clone(),
                        manifest: stored.plan.name.clone(),
                        step: step.name.clone(),
                        instrument: step.action.instrument().unwrap_or_default().into(),
                        failure: bounded(failure.to_string()),
                    };
                    self.report_failed_cleanup(step, &failed.failure);
                    has_failed = true;
                    commands.insert(name.clone(), Command::save(tenant, &name, &failed));
                }
                Some(result) if result.is_completed() => {
                    commands.insert(name.clone(), Command::discard(SavedKind::FailedCleanup, tenant, &name));
                }
                _ => {}
            }
        }
        for command in commands.into_values() {
            if let Applied::Refused(refusal) = self.journal.propose(command).await? {
                tracing::warn!(%refusal, "the result of a cleanup cannot be saved");
            }
        }
        Ok(has_failed)
    }

    fn report_failed_cleanup(&self, step: &PlannedStep, failure: &str) {
        let instrument = step.action.instrument().unwrap_or_default();
        self.emit(Event::CleanupFailed {
            step: step.name.clone(),
            instrument: instrument.into(),
            failure: failure.to_owned(),
        });
    }
}

/// Returns why a cleanup step must not be sent, if it depends on a step that has not succeeded.
fn held_back(plan: &Plan, step: &PlannedStep, has_succeeded: impl Fn(usize) -> bool) -> Option<String> {
    let missing = step.needs.iter().find(|needed| !has_succeeded(**needed))?;
    let name = &plan.steps[*missing].name;
    Some(format!(
        "it was held back, because it depends on `{name}`, which did not succeed; a person must see to `{name}` first"
    ))
}

/// Calls a cleanup step on this host, without a lease or a record. Returns why it failed, if it did.
pub(crate) async fn call_unrecorded(
    executor: &LocalExecutor,
    inquiry: &Inquiry,
    step: &PlannedStep,
    observer: Arc<dyn Observer>,
) -> Option<String> {
    let cancel = CancellationToken::new();
    let attempt = Attempt {
        inquiry,
        step,
        number: 1,
        round: 0,
        crashes: 0,
        state: None,
        is_counted: false,
        cancel,
        observer,
        on_waiting: None,
    };
    match executor.run(&attempt).await.map(|answer| answer.result) {
        Ok(StepResult::Failed(failure)) => Some(bounded(failure.to_string())),
        Ok(_) => None,
        Err(error) => Some(format!("its result is unknown: {error}")),
    }
}

/// Returns whether the plan `next` has a cleanup for the device that `step` of `plan` cleans up. If an edit has
/// removed that cleanup, the end of the old plan is the last chance to send it.
pub(super) fn cleans_up_too(next: &Plan, plan: &Plan, step: &PlannedStep) -> bool {
    let devices = Devices::of_step(plan, step);
    cleanup_steps(next).any(|(_, other)| {
        other.action.instrument() == step.action.instrument() && Devices::of_step(next, other) == devices
    })
}

pub(super) fn cleanup_steps(plan: &Plan) -> impl Iterator<Item = (usize, &PlannedStep)> {
    plan.steps.iter().enumerate().filter(|(_, step)| step.is_cleanup)
}

/// Returns a name that is the same for cleanup steps that send the same parameters to the same device. Another
/// cleanup of that device proves nothing about a failed one, because it may switch off another channel.
fn name_of_cleanup(plan: &Plan, step: &PlannedStep) -> String {
    let instrument = step.action.instrument().and_then(|id| plan.instruments.get(id));
    let identity = serde_json::json!([
        step.action,
        instrument.map(|one| &one.parameters),
        plan.capabilities_of_step(step)
    ]);
    Digest::of(identity.to_string()).to_string()
}
