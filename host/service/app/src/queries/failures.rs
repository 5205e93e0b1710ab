//! Finds the latest rounds of a watch that failed or opened an alarm.

use std::cmp::Reverse;
use std::sync::Arc;

use futures::future::BoxFuture;
use inquisitor_access::error::Result;
use inquisitor_access::gate::Principal;
use inquisitor_api_types::failures::{FailedRound, FailedRounds};
use inquisitor_conductor::SummaryStage;
use inquisitor_journal::{AttemptStore as _, Attempted, Inquiry, LineageStore as _};
use inquisitor_manifest::plan::{PlannedInstrument, PlannedStep};
use inquisitor_values::InquiryId;

use super::inquiries;
use super::plan::room_for_plan;
use crate::state::App;

/// The number of a watch's latest inquiries that are searched.
pub(super) const MAX_REVISIONS: usize = 20;
/// Inquiries that have ended are searched until this many of their steps have been. Each edit repeats all steps of a watch.
const MAX_ENDED_STEPS: usize = 500;
/// The most rounds in a list.
const MAX_LISTED: usize = 50;

/// A step that calls an instrument, with its inquiry.
#[derive(Clone)]
pub(crate) struct StepOf {
    pub(crate) inquiry: Arc<Inquiry>,
    pub(crate) position: usize,
}

impl StepOf {
    pub(crate) fn all(inquiry: &Arc<Inquiry>) -> Vec<Self> {
        let steps = (0..inquiry.plan.steps.len()).map(|position| Self { inquiry: inquiry.clone(), position });
        steps.filter(|step| inquiry.plan.instruments.contains_key(step.instrument_id())).collect()
    }

    pub(crate) fn planned(&self) -> &PlannedStep {
        &self.inquiry.plan.steps[self.position]
    }

    pub(crate) fn is_repeated(&self) -> bool {
        self.inquiry.plan.probe_interval(self.planned()).is_some()
    }

    pub(crate) fn instrument_id(&self) -> &str {
        self.planned().action.instrument().unwrap_or_default()
    }

    pub(crate) fn instrument(&self) -> &PlannedInstrument {
        &self.inquiry.plan.instruments[self.instrument_id()]
    }

    /// Returns the plugin as `name@version`.
    pub(super) fn plugin(&self) -> String {
        format!("{}@{}", self.instrument().plugin, self.instrument().version)
    }

    /// Returns the final attempts among the latest `count`, newest first.
    pub(crate) async fn latest(&self, app: &App, count: usize) -> Result<Vec<Attempted>> {
        let mut attempts =
            app.conductor.attempts(&self.inquiry.id, self.position, 0..=u32::MAX, count, true).await?;
        attempts.retain(|attempt| attempt.is_final);
        Ok(attempts)
    }
}

/// An attempt, with its step.
pub(super) struct Found {
    pub(super) step: StepOf,
    pub(super) attempt: Attempted,
}

/// Lists the latest failed rounds of an inquiry and its predecessors, of one step or of all.
pub fn list<'a>(
    app: &'a App,
    principal: &'a Principal,
    id: &'a InquiryId,
    step: Option<&'a str>,
) -> BoxFuture<'a, Result<FailedRounds>> {
    Box::pin(async move {
        inquiries::check_has_readings(app, principal, id).await?;
        // A log has at most 256 KiB.
        let _memory = room_for_plan(app, id, MAX_LISTED / 4).await?;
        let found = of_watch(app, id, &|one| step.is_none_or(|name| one.planned().name == name)).await?;
        let mut items = Vec::new();
        for Found { step, attempt } in found.iter().rev() {
            items.push(FailedRound {
                inquiry: step.inquiry.id.to_string(),
                step: step.planned().name.clone(),
                plugin: step.plugin(),
                attempt: inquiries::attempt_logs(app, attempt).await?,
            });
        }
        Ok(FailedRounds { items })
    })
}

type IsWanted<'a> = &'a (dyn Fn(&StepOf) -> bool + Sync);

/// Returns the latest failures of the wanted steps in an inquiry and its predecessors, newest first.
pub(super) async fn of_watch(app: &App, id: &InquiryId, is_wanted: IsWanted<'_>) -> Result<Vec<Found>> {
    of_inquiries(app, &revisions(app, id).await?, is_wanted).await
}

/// Returns the latest round of the wanted steps that has opened an alarm, also from before an edit.
pub(super) async fn alarm_round(app: &App, id: &InquiryId, is_wanted: IsWanted<'_>) -> Result<Option<Found>> {
    for id in revisions(app, id).await? {
        let Some(inquiry) = app.conductor.definition(&id).await? else { continue };
        let mut found = Vec::new();
        for step in StepOf::all(&Arc::new(inquiry)) {
            if is_wanted(&step)
                && let Some(attempt) = app.conductor.alarm_round(&id, step.position).await?
            {
                found.push(Found { step, attempt });
            }
        }
        if let Some(latest) = found.into_iter().max_by_key(|one| one.attempt.record.started) {
            return Ok(Some(latest));
        }
    }
    Ok(None)
}

/// Returns an inquiry and its latest predecessors, newest first.
async fn revisions(app: &App, id: &InquiryId) -> Result<Vec<InquiryId>> {
    let mut revisions = vec![id.clone()];
    while revisions.len() < MAX_REVISIONS
        && let Some(predecessor) = app.conductor.predecessor(&revisions[revisions.len() - 1]).await?
    {
        revisions.push(predecessor);
    }
    Ok(revisions)
}

/// Returns the latest failures of the wanted steps in these inquiries, newest first.
pub(super) async fn of_inquiries(
    app: &App,
    ids: &[InquiryId],
    is_wanted: IsWanted<'_>,
) -> Result<Vec<Found>> {
    let mut found = Vec::new();
    let mut ended_steps = 0;
    for id in ids {
        let Some(summary) = app.conductor.summary(id).await? else { continue };
        let has_ended = summary.stage != SummaryStage::Running;
        if has_ended && ended_steps >= MAX_ENDED_STEPS {
            continue;
        }
        let Some(mut inquiry) = app.conductor.inquiry(id).await? else { continue };
        let states = std::mem::take(&mut inquiry.steps);
        let mut steps = StepOf::all(&Arc::new(inquiry));
        steps.retain(is_wanted);
        if has_ended {
            ended_steps += steps.len();
        }
        for step in steps {
            let Some(state) = states.get(&step.position) else { continue };
            let mut attempts = app.conductor.kept_attempts(id, step.position).await?;
            // A step that runs once keeps nothing beside its last attempt.
            let last = state.record.as_ref().or(state.history.last().map(|(_, record)| record));
            if last.is_some_and(|record| record.failure().is_some()) {
                attempts.extend(step.latest(app, 1).await?);
            }
            attempts.retain(|attempt| attempt.record.failure().is_some());
            attempts.sort_by_key(|attempt| attempt.attempt);
            attempts.dedup_by_key(|attempt| attempt.attempt);
            found.extend(attempts.into_iter().map(|attempt| Found { step: step.clone(), attempt }));
            found.sort_by_key(|one| Reverse(one.attempt.record.started));
            found.truncate(MAX_LISTED);
        }
    }
    Ok(found)
}
