//! Turns the rounds of this host into recordings. They show nothing that the inquiry's bundle hides.

use std::sync::Arc;

use futures::future::BoxFuture;
use inquisitor_access::error::{AppError, Result, shortened};
use inquisitor_access::gate::Principal;
use inquisitor_api_types::failures::{CaptureQuery, CapturedRound};
use inquisitor_api_types::inquiries::AttemptLogs;
use inquisitor_captures::{Blobs, RecordedStep, Schemas, continued_attempt, is_opening};
use inquisitor_journal::recording::{LONGEST_UNCONNECTED_SESSION, SessionUse};
use inquisitor_journal::{AttemptStore as _, Attempted, LineageStore as _};
use inquisitor_manifest::plan::Action;
use inquisitor_resources::shares::Share;
use inquisitor_runtime::Plugin;
use inquisitor_values::text::cut;
use inquisitor_values::{Digest, InquiryId};

use super::failures::{self, Found, MAX_REVISIONS, StepOf};
use super::{bundle, inquiries, plugin_use};
use crate::state::App;
use crate::written_secrets;

/// The number of failures that a plugin's page shows.
const SHOWN_FAILURES: usize = 5;
/// The most bytes of one failure's traffic that the page shows.
const SHOWN_BYTES: usize = 8 << 10;
/// Those failures are cached for this many times as long as they took to replay.
const FRESH_SHARE: u32 = 5;

/// Why the traffic of a round is not shown.
const BEHIND_LOGIN: &str = "the device's answers came from behind a login, and only `inquisitor plugin capture --whole-answers` shows those";

/// Holds the component and the memory for the replays of a step.
pub(crate) struct Replayer<'a> {
    app: &'a App,
    step: &'a StepOf,
    plugin: Plugin,
    _memory: Share,
}

impl<'a> Replayer<'a> {
    pub(crate) async fn new(app: &'a App, step: &'a StepOf) -> Result<Self> {
        let executor = &app.execution.executor;
        let plugin = executor.plugin(&step.instrument().digest).await.map_err(AppError::conflict)?;
        let limits = executor.call_limits(&step.inquiry);
        let mib = usize::try_from((limits.memory + limits.result_bytes) >> 20).unwrap_or(usize::MAX);
        let memory = app.plugins.runtime.memory().wait(Some(&step.inquiry.bounds.tenant), mib).await;
        Ok(Self { app, step, plugin, _memory: memory })
    }

    pub(crate) fn recorded(&self) -> RecordedStep<'_> {
        let inquiry = &self.step.inquiry;
        RecordedStep {
            inquiry: &inquiry.id,
            plan: &inquiry.plan,
            step: self.step.planned(),
            plugin: &self.plugin,
            limits: self.app.execution.executor.call_limits(inquiry),
            blobs: self,
        }
    }

    /// Returns the known attempts before this one, oldest first, as far as its session needs them.
    pub(crate) async fn earlier(&self, attempt: &Attempted) -> Result<Vec<Attempted>> {
        let conductor = &self.app.conductor;
        let mut earlier = Vec::new();
        if !matches!(attempt.record.session(), Some(SessionUse::Continues(_))) {
            return Ok(earlier);
        }
        if continued_attempt(attempt).is_some() {
            let inquiry = &self.step.inquiry;
            while let Some((step, number)) = continued_attempt(earlier.last().unwrap_or(attempt))
                && earlier.len() < inquiry.plan.steps.len()
            {
                let latest = conductor.attempts(&inquiry.id, step, 0..=0, 1, true).await?;
                let Some(continued) = latest.into_iter().find(|one| one.attempt == number) else { break };
                earlier.push(continued);
            }
            earlier.reverse();
            return Ok(earlier);
        }
        let mut step = self.step.clone();
        for revision in 0..MAX_REVISIONS {
            let id = &step.inquiry.id;
            let last = if revision == 0 { attempt.round } else { u32::MAX };
            let most = LONGEST_UNCONNECTED_SESSION as usize;
            let mut known = conductor.attempts(id, step.position, 0..=last, most, true).await?;
            known.extend(conductor.kept_attempts(id, step.position).await?);
            known.retain(|one| one.round < last && one.record.result.is_completed());
            known.sort_by_key(|one| one.round);
            known.dedup_by_key(|one| one.round);
            earlier.splice(..0, known);
            if earlier.iter().any(is_opening) {
                return Ok(earlier);
            }
            // An edit passes the open session on.
            let Some(replaced) = conductor.replaced(id).await? else { break };
            let Some(inquiry) = conductor.definition(&replaced).await? else { break };
            let mut steps = StepOf::all(&Arc::new(inquiry)).into_iter();
            let Some(same) = steps.find(|one| one.planned().name == step.planned().name) else { break };
            step = same;
        }
        // The history has dropped the opening. A later one serves as well, if the plugin keeps nothing between rounds.
        if self.plugin.description().stays_open() {
            let kept = conductor.kept_attempts(&self.step.inquiry.id, self.step.position).await?;
            earlier.extend(kept.into_iter().rfind(is_opening));
        }
        Ok(earlier)
    }
}

impl Blobs for Replayer<'_> {
    fn read<'a>(&'a self, digest: &'a Digest) -> BoxFuture<'a, Result<Vec<u8>, String>> {
        Box::pin(async move { self.app.conductor.blob(digest).await.map_err(|error| error.to_string()) })
    }
}

/// Captures the latest failure of an instrument, or the round that the query names.
pub fn capture<'a>(
    app: &'a App,
    principal: &'a Principal,
    id: &'a InquiryId,
    query: &'a CaptureQuery,
) -> BoxFuture<'a, Result<CapturedRound>> {
    Box::pin(async move {
        inquiries::check_has_readings(app, principal, id).await?;
        let Found { step, attempt } = chosen(app, id, query).await?;
        if query.whole_answers == Some(true) {
            bundle::require_whole_answers(app, principal).await?;
        } else if is_behind_login(app, &step).await? {
            return Err(AppError::conflict(format!(
                "round {} cannot be captured: {BEHIND_LOGIN}",
                attempt.round
            )));
        }
        let replayer = Replayer::new(app, &step).await?;
        let earlier = replayer.earlier(&attempt).await?;
        let captured = replayer.recorded().capture(&earlier, &attempt).await;
        let mut capture = captured.map_err(|why| {
            AppError::conflict(format!("round {} cannot be captured: {why}", attempt.round))
        })?;
        capture.recording.hide_secrets(&Schemas::of(&replayer.plugin));
        Ok(CapturedRound {
            instrument: step.instrument_id().to_owned(),
            plugin: step.plugin(),
            attempt: inquiries::attempt_logs(app, &attempt).await?,
            recording: capture.recording.to_text().map_err(|error| AppError::internal(&error))?,
            reproduced: capture.is_reproduced,
        })
    })
}

async fn is_behind_login(app: &App, step: &StepOf) -> Result<bool> {
    let inquiry = &step.inquiry;
    let masked = written_secrets::masked(app, &inquiry.bounds.tenant, &inquiry.manifest).await?;
    let plan = masked.in_plan(&inquiry.plan).map_err(|error| AppError::internal(&error))?;
    Ok(plan.is_behind_login(step.instrument_id()))
}

async fn chosen(app: &App, id: &InquiryId, query: &CaptureQuery) -> Result<Found> {
    let inquiry = Arc::new(app.conductor.definition(id).await?.ok_or_else(|| inquiries::missing(id))?);
    let ids = Vec::from_iter(inquiry.plan.instruments.keys().map(|id| -> &str { id }));
    let instrument = match (query.instrument.as_deref(), ids.as_slice()) {
        (Some(named), _) if ids.contains(&named) => named,
        (None, [only]) => only,
        _ => {
            return Err(AppError::invalid(format!(
                "name one of the inquiry's instruments: {}",
                shortened(&ids.join(", "))
            )));
        }
    };
    let is_wanted = |step: &StepOf| {
        step.instrument_id() == instrument && matches!(step.planned().action, Action::Observe { .. })
    };
    if query.alarm == Some(true) {
        if query.round.is_some() {
            return Err(AppError::invalid("ask for either a round or the latest alarm".to_owned()));
        }
        return failures::alarm_round(app, id, &is_wanted).await?.ok_or_else(|| {
            AppError::not_found(format!(
                "no value of `{instrument}` has opened an alarm since the cluster has data format 12; for a silence, \
                 capture the latest failure"
            ))
        });
    }
    let Some(round) = query.round else {
        let mut failed = failures::of_watch(app, id, &is_wanted).await?.into_iter();
        return failed.find(|one| one.attempt.record.recording.is_some()).ok_or_else(|| {
            AppError::not_found(format!(
                "no failed call of `{instrument}` is kept; name a round to capture a good one"
            ))
        });
    };
    let mut steps = StepOf::all(&inquiry);
    steps.retain(is_wanted);
    for step in steps {
        let mut known = app.conductor.attempts(id, step.position, round..=round, 1, true).await?;
        known.extend(app.conductor.kept_attempts(id, step.position).await?);
        if let Some(attempt) = known.into_iter().find(|one| one.round == round) {
            return Ok(Found { step, attempt });
        }
    }
    // The failure may be from before an edit.
    let mut failed = failures::of_watch(app, id, &is_wanted).await?.into_iter();
    failed.find(|one| one.attempt.round == round).ok_or_else(|| AppError::not_found(format!(
        "round {round} of `{instrument}` is not kept; `inquisitor inquiry logs {id}` shows the latest rounds"
    )))
}

/// A failed call, as a plugin's page shows it.
pub struct ShownFailure {
    /// The inquiry that made the call.
    pub inquiry: InquiryId,
    /// The name of that inquiry.
    pub name: String,
    /// The instrument.
    pub instrument: String,
    /// The failure and the log.
    pub attempt: AttemptLogs,
    /// The bytes in both directions and the rows, or why they are unknown.
    pub traffic: Result<String, String>,
    /// Whether the replay that has recovered the traffic ended as the call did.
    pub is_reproduced: bool,
}

/// Returns the latest failed calls of a component in the inquiries that the principal may read, newest first.
pub fn of_plugin<'a>(
    app: &'a App,
    principal: &'a Principal,
    digest: &'a str,
) -> BoxFuture<'a, Result<Arc<Vec<ShownFailure>>>> {
    Box::pin(async move {
        let uses = plugin_use::all(app, principal).await?;
        let users = uses.get(digest).map(|used| used.inquiries(principal)).unwrap_or_default();
        let ids = Vec::from_iter(users.iter().take(plugin_use::LATEST).map(|user| user.id.clone()));
        // This check must come before the cache, whose key does not have the role.
        if ids.is_empty() {
            return Ok(Arc::default());
        }
        let key = format!("{digest} {}", principal.view());
        app.caches.recent.get_or_make(&key, FRESH_SHARE, shown_failures(app, &ids, digest)).await
    })
}

async fn shown_failures(app: &App, ids: &[InquiryId], digest: &str) -> Result<Vec<ShownFailure>> {
    let mut found = failures::of_inquiries(app, ids, &|step| step.instrument().digest == digest).await?;
    found.retain(|one| one.attempt.record.recording.is_some());
    let mut shown = Vec::new();
    for Found { step, attempt } in found.iter().take(SHOWN_FAILURES) {
        let replayer = Replayer::new(app, step).await?;
        let earlier = replayer.earlier(attempt).await?;
        let capture = replayer.recorded().transcribe(&earlier, attempt).await;
        let is_reproduced = capture.as_ref().is_ok_and(|capture| capture.is_reproduced);
        let traffic = match capture {
            Ok(_) if is_behind_login(app, step).await? => Err(BEHIND_LOGIN.to_owned()),
            Ok(mut capture) => {
                capture.recording.hide_secrets(&Schemas::of(&replayer.plugin));
                Ok(cut(
                    &capture.recording.traffic().map_err(|error| AppError::internal(&error))?,
                    SHOWN_BYTES,
                ))
            }
            Err(why) => Err(why.to_string()),
        };
        shown.push(ShownFailure {
            inquiry: step.inquiry.id.clone(),
            name: step.inquiry.plan.name.clone(),
            instrument: step.instrument_id().to_owned(),
            attempt: inquiries::attempt_logs(app, attempt).await?,
            traffic,
            is_reproduced,
        });
    }
    Ok(shown)
}
