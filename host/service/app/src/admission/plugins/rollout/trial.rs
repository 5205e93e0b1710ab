//! Judges a watch that has moved to another version, and takes it back if an instrument that worked now fails.
//!
//! The judgement follows from the journal alone, and an inquiry has at most one successor. So the leader and the member
//! that runs the rollout may both act on it.

use std::collections::HashMap;
use std::sync::Arc;

use inquisitor_access::error::{AppError, Result};
use inquisitor_engine::Submission;
use inquisitor_journal::lineage::{Succession, SuccessionKind, Takeover};
use inquisitor_journal::saved::{Saved, SavedKind};
use inquisitor_journal::{
    AttemptStore as _, Command, Inquiry, LineageStore as _, SiteRound, Status, StepRecord, StepResult,
};
use inquisitor_values::{Failure, InquiryId, TimeSpan, Timestamp};

use super::evidence::{Evidence, Rounds};
use super::withdrawal::withdraw;
use crate::queries::failures::StepOf;
use crate::saved::Trial;
use crate::state::App;

/// How long a trial waits for its move. The member that saved the trial may have died before the move.
const UNTIL_MOVED: TimeSpan = TimeSpan::MINUTE;
/// How long a trial waits for the first reading of each instrument.
const LONGEST: TimeSpan = TimeSpan::DAY;
/// The number of a step's latest attempts that are looked at.
const SEARCHED: usize = 20;

/// How far a trial is. Only instruments that did not fail before the move count.
#[derive(Debug, PartialEq)]
pub(super) enum Progress {
    /// No instrument counts.
    Untested,
    /// An instrument has had no round that tells.
    NoRound,
    /// An instrument has had nothing to read in its rounds.
    NoReading,
    Works,
    Fails {
        instrument: String,
        failure: Failure,
    },
}

impl Progress {
    pub(super) fn is_open(&self) -> bool {
        matches!(self, Self::NoRound | Self::NoReading)
    }
}

/// The inquiries of a watch before and after its move.
pub(super) struct Move {
    before: Arc<Inquiry>,
    after: Arc<Inquiry>,
}

impl Move {
    /// Returns `None` while the inquiry has no successor.
    pub(super) async fn after(app: &App, before: Arc<Inquiry>) -> Result<Option<Self>> {
        let Some(successor) = app.conductor.lineage(&before.id).await?.0.successor else { return Ok(None) };
        Ok(app.conductor.definition(&successor).await?.map(|after| Self { before, after: Arc::new(after) }))
    }

    pub(super) async fn progress(&self, app: &App) -> Result<Progress> {
        let earlier: HashMap<String, StepOf> =
            StepOf::all(&self.before).into_iter().map(|step| (step.planned().name.clone(), step)).collect();
        let mut progress = Progress::Untested;
        for step in StepOf::all(&self.after) {
            let Some(old) = earlier.get(&step.planned().name) else { continue };
            if step.planned().is_final() || old.instrument().digest == step.instrument().digest {
                continue;
            }
            let plan = &self.after.plan;
            let rounds = Rounds {
                before: latest_records(app, old).await?,
                after: latest_records(app, &step).await?,
                interval: plan.probe_interval(step.planned()),
                has_source: plan.source_of_step(step.planned()).is_some(),
            };
            let own = match rounds.evidence() {
                Evidence::Works => Progress::Works,
                Evidence::WasFailing => continue,
                Evidence::Fails(failure) => {
                    return Ok(Progress::Fails { instrument: step.instrument_id().to_owned(), failure });
                }
                // A self-test has no readings.
                _ if !step.is_repeated() => continue,
                Evidence::Idle => Progress::NoReading,
                Evidence::Pending => Progress::NoRound,
            };
            if !progress.is_open() || own == Progress::NoRound {
                progress = own;
            }
        }
        Ok(progress)
    }

    /// Lets the watch go on with its plan from before the move. Returns the inquiry that does so.
    pub(super) async fn reverse(&self, app: &App) -> Result<InquiryId> {
        let Self { before, after } = self;
        let mut changes = inquisitor_manifest::changes(&after.plan, &before.plan);
        changes.push("rollout: undone by the host, because an instrument that had worked failed".to_owned());
        let submission = Submission {
            plan: before.plan.clone(),
            manifest: String::from_utf8_lossy(&app.conductor.blob(&before.manifest).await?).into(),
            base_dir: before.base_dir.clone().map(Into::into),
            bounds: before.bounds.clone(),
            origin: after.origin.clone(),
            idempotency_key: None,
            succession: Some(Succession::Reversal(Takeover { predecessor: after.id.clone(), changes })),
            access: None,
        };
        let refusal: AppError = match app.execution.engine.submit(submission).await {
            Ok(submitted) => return Ok(submitted.inquiry),
            Err(error) => error.into(),
        };
        app.conductor.linearize().await?;
        match app.conductor.lineage(&after.id).await?.0.successor {
            Some(successor)
                if app.conductor.lineage(&successor).await?.0.kind == SuccessionKind::Reversal =>
            {
                Ok(successor)
            }
            _ => Err(refusal),
        }
    }
}

async fn latest_records(app: &App, step: &StepOf) -> Result<Vec<StepRecord>> {
    let attempts = step.latest(app, SEARCHED).await?.into_iter().rev();
    Ok(attempts.filter_map(|attempt| as_at_site(attempt.record)).collect())
}

/// Gives a round of forwarded readings the result that it had at its site. Returns `None` if the site had not moved yet.
fn as_at_site(mut record: StepRecord) -> Option<StepRecord> {
    match record.at_site.take().map(|round| *round) {
        Some(SiteRound { is_before_edit: true, .. }) => return None,
        Some(SiteRound { failure: Some(failure), .. }) => record.result = StepResult::Failed(failure),
        _ => {}
    }
    Some(record)
}

/// Ends the trials that are decided. Only the leader does this.
pub(crate) async fn settle_all(app: &App) {
    if app.conductor.leads_in().is_none() {
        return;
    }
    for trial in app.conductor.all_saved::<Trial>(None).unwrap_or_default() {
        if let Err(error) = settle(app, &trial).await {
            tracing::warn!(
                inquiry = trial.name,
                problem = error.detail(),
                "the trial of a plugin cannot be settled now"
            );
        }
    }
}

async fn settle(app: &App, trial: &Saved<Trial>) -> Result<()> {
    if !goes_on(app, trial).await? {
        app.gate.propose(Command::discard(SavedKind::Trial, &trial.tenant, &trial.name)).await?;
    }
    Ok(())
}

/// Takes the watch back if it fails. Returns whether the trial is still undecided.
async fn goes_on(app: &App, trial: &Saved<Trial>) -> Result<bool> {
    let age = Timestamp::now().since(trial.at);
    let Some(before) = app.conductor.definition(&InquiryId::new(&trial.name)).await? else {
        return Ok(false);
    };
    let Some(moved) = Move::after(app, Arc::new(before)).await? else { return Ok(age < UNTIL_MOVED) };
    let after = &moved.after;
    let is_watching = after.status == Status::Running && after.cancel_requested.is_none();
    if !is_watching || after.plan.instruments.values().all(|one| one.digest != trial.value.digest) {
        return Ok(false);
    }
    match moved.progress(app).await? {
        Progress::Fails { instrument, failure } => {
            // The trial ends when the watch has gone back, so a later leader would not withdraw the version.
            if trial.value.withdraws {
                withdraw(app, &trial.tenant, &trial.value.digest).await?;
            }
            moved.reverse(app).await?;
            tracing::warn!(
                inquiry = after.id.as_str(),
                instrument,
                outcome = failure.name(),
                "a rollout has failed, and the watch has gone back"
            );
            Ok(false)
        }
        progress => Ok(progress.is_open() && age < LONGEST),
    }
}
