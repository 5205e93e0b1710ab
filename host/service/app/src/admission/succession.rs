//! Finds the inquiry that a submission follows. A watch is its tenant and its id, however often it is edited or stopped.

use std::time::{Duration, Instant};

use inquisitor_access::error::{AppError, Result};
use inquisitor_conductor::{Summary, SummaryStage};
use inquisitor_decision::revisions::reads_alike;
use inquisitor_engine::plugin_state::lost_states;
use inquisitor_journal::lineage::{Succession, Takeover};
use inquisitor_journal::{AttemptStore as _, Command, Inquiry, LineageStore as _};
use inquisitor_manifest::asks_the_same;
use inquisitor_manifest::plan::Plan;
use inquisitor_policy::Origin;
use inquisitor_report::changes::release_of;
use inquisitor_values::{Digest, InquiryId, WatchId};

use super::sites::require_caught_up;
use crate::queries::inquiries::missing;
use crate::queries::plan::from_plan;
use crate::queries::watches::is_watching;
use crate::saved::Trial;
use crate::state::App;

/// How long a submission waits for the end of its watch's cancelled inquiry.
const ENDING_TIMEOUT: Duration = Duration::from_secs(20);
/// How long an edit waits for the revisions that earlier edits have replaced.
const HANDOVER_TIMEOUT: Duration = Duration::from_secs(10);
/// The number of running inquiries with one id that are looked at.
const MAX_RUNNING: usize = 16;

/// Which inquiry a submission takes over from.
pub enum Replaces {
    /// The submission replaces no inquiry. It resumes its watch, if that has ended, and is refused if that is running.
    Nothing,
    /// The running watch with the same manifest id, if there is one and the manifest changes it.
    Running {
        /// If set, the submission is refused unless this is that inquiry.
        expected: Option<InquiryId>,
        /// Whether the watch starts a new verdict even if the manifest asks the same.
        restarts: bool,
    },
    /// The given inquiry, whose declared file has changed or whose manifest was edited.
    Inquiry(InquiryId),
}

/// What a submission does to its watch.
pub(super) enum Effect {
    Creates,
    Replaces {
        running: InquiryId,
        keeps_verdict: bool,
    },
    /// This inquiry already runs the same text, with the same inputs, files and plugins.
    Keeps(InquiryId),
}

/// Finds out what a submission would do, and changes nothing.
pub(super) async fn effect(app: &App, watch: &WatchId, plan: &Plan, replaces: Replaces) -> Result<Effect> {
    let (expected, restarts) = match replaces {
        Replaces::Inquiry(inquiry) => return replacement(app, inquiry, plan).await,
        Replaces::Nothing => {
            let Some(twin) = running(app, watch, plan).await? else { return Ok(Effect::Creates) };
            return Err(AppError::conflict(format!(
                "inquiry {} already runs with the manifest id `{}`; change it with `inquisitor apply` or `?replace=true`, or choose \
                 another `id`",
                twin.id, plan.manifest_id
            )));
        }
        Replaces::Running { expected, restarts } => (expected, restarts),
    };
    if !plan.is_continuous() {
        return Err(AppError::conflict(
            "only a continuous inquiry can be applied or take over, and no instrument of this one has a probeInterval",
        ));
    }
    let Some(running) = running(app, watch, plan).await? else {
        if plan.has_default_id() {
            return Err(AppError::conflict(
                "the manifest has no `id`, so each edit would start another watch; add one",
            ));
        }
        let Some(expected) = expected else { return Ok(Effect::Creates) };
        return Err(AppError::conflict(format!(
            "inquiry {expected} is not running, so there is nothing to replace"
        )));
    };
    let id = running.id;
    if let Origin::Declared { file } = running.origin {
        return Err(AppError::conflict(format!(
            "inquiry {id} is declared in `{file}`; change that file instead"
        )));
    }
    if expected.is_some_and(|expected| expected != id) {
        return Err(AppError::Outdated(format!(
            "the running inquiry is now {id}; read its manifest, and make the change again"
        )));
    }
    if restarts {
        return Ok(Effect::Replaces { running: id, keeps_verdict: false });
    }
    let has_same_text = running.manifest_digest == plan.manifest_digest;
    if has_same_text && changes_since(app, id.clone(), plan).await?.changes.is_empty() {
        return Ok(Effect::Keeps(id));
    }
    replacement(app, id, plan).await
}

/// A comment or a label must not turn a failed watch into a verified one.
async fn replacement(app: &App, running: InquiryId, plan: &Plan) -> Result<Effect> {
    let after = plan.clone();
    let is_same = from_plan(app, &running, move |before| asks_the_same(&before, &after)).await?;
    Ok(Effect::Replaces { running, keeps_verdict: is_same == Some(true) })
}

pub(super) fn of_edit(takeover: Takeover, keeps_verdict: bool) -> Succession {
    if keeps_verdict { Succession::Continuation(takeover) } else { Succession::Takeover(takeover) }
}

/// Prepares a submission that has this effect.
pub(super) async fn succession(
    app: &App,
    watch: &WatchId,
    plan: &Plan,
    effect: Effect,
) -> Result<Option<Succession>> {
    let Effect::Replaces { running: predecessor, keeps_verdict } = effect else {
        return resumption(app, watch, plan).await;
    };
    until_handed_over(app, watch).await?;
    let before = app.conductor.definition(&predecessor).await?.ok_or_else(|| missing(&predecessor))?;
    refuse_undone_edit(app, &before, plan).await?;
    let takeover = takeover(app, &before, plan).await?;
    // The trial is saved first, so that no watch ever runs the version without it.
    if let Some(digest) = untried_component(app, &before.plan, plan) {
        let trial = Trial { digest, withdraws: false, upgrade: None };
        app.gate.propose(Command::save(&watch.tenant, &before.id, &trial)).await?;
    }
    Ok(Some(of_edit(takeover, keeps_verdict)))
}

/// Waits until the last edit of a watch is complete. Each revision judges its readings after its predecessor has ended, so in
/// a quick series of edits either the editor waits or the alarms do.
async fn until_handed_over(app: &App, watch: &WatchId) -> Result<()> {
    let deadline = Instant::now() + HANDOVER_TIMEOUT;
    for id in app.conductor.all_running_of(watch, MAX_RUNNING)? {
        if app.conductor.lineage(&id).await?.0.successor.is_some() {
            until_ended(app, &id, deadline.saturating_duration_since(Instant::now())).await;
        }
    }
    Ok(())
}

/// Lists what changes if `plan` takes over from the inquiry `before`.
pub(super) async fn takeover(app: &App, before: &Inquiry, plan: &Plan) -> Result<Takeover> {
    let mut takeover = changes_since(app, before.id.clone(), plan).await?;
    if before.plan.instruments.keys().any(|id| !reads_alike(&before.plan, plan, id)) {
        require_caught_up(app, &before.watch(), before.plan.site.as_deref())?;
    }
    for (id, why) in lost_states(app.conductor.as_ref(), before, plan).await? {
        takeover.changes.push(format!("instruments.{id}.state: dropped, because {why}"));
    }
    Ok(takeover)
}

/// Returns one of the components to which an edit moves an instrument from another version of the same plugin.
fn untried_component(app: &App, before: &Plan, after: &Plan) -> Option<Digest> {
    for (id, new) in &after.instruments {
        let Some(old) = before.instruments.get(id) else { continue };
        // The centre judges the plugins that it gives to a site.
        let is_from_centre = app.config.site.is_some() && release_of(&new.digest).is_none();
        if old.plugin == new.plugin && old.digest != new.digest && !is_from_centre {
            return Some(new.digest.clone());
        }
    }
    None
}

/// Refuses the manifest that the host has just taken back. A declared file or a controller would submit it for ever.
async fn refuse_undone_edit(app: &App, before: &Inquiry, plan: &Plan) -> Result<()> {
    if before.plan.manifest_digest != plan.manifest_digest
        && let Some(Succession::Reversal(reversal)) = app.conductor.lineage(&before.id).await?.0.succession()
        && let Some(undone) = app.conductor.summary(&reversal.predecessor).await?
        && undone.manifest_digest == plan.manifest_digest
    {
        return Err(AppError::invalid(format!(
            "the watch has gone back from this manifest, because an instrument failed with its version of a plugin; \
             `inquisitor inquiry logs {} --failed` shows how. To try again, change the manifest",
            undone.id
        )));
    }
    Ok(())
}

pub(super) async fn changes_since(app: &App, predecessor: InquiryId, plan: &Plan) -> Result<Takeover> {
    let after = plan.clone();
    let changes =
        from_plan(app, &predecessor, move |before| inquisitor_manifest::changes(&before, &after)).await?;
    Ok(Takeover { changes: changes.ok_or_else(|| missing(&predecessor))?, predecessor })
}

/// Returns `None` if the watch is new, or if another inquiry with its id goes on running.
async fn resumption(app: &App, watch: &WatchId, plan: &Plan) -> Result<Option<Succession>> {
    if !plan.is_continuous() {
        return Ok(None);
    }
    let running = app.conductor.all_running_of(watch, MAX_RUNNING)?;
    for id in &running {
        if app.conductor.summary(id).await?.is_some_and(|one| one.cancel_requested.is_none()) {
            return Ok(None);
        }
    }
    // An inquiry closes its last period as it ends, and the next period can only begin after that.
    for id in &running {
        if !until_ended(app, id, ENDING_TIMEOUT).await {
            return Err(AppError::conflict(format!(
                "inquiry {id} of the watch `{}` is still ending; submit again when `inquisitor inquiry show {id}` says that it has ended",
                plan.manifest_id
            )));
        }
    }
    let Some(last) = app.conductor.last_of_watch(watch).await? else { return Ok(None) };
    Ok(Some(Succession::Resumption(changes_since(app, last, plan).await?)))
}

/// Waits until an inquiry has ended, but no longer than `timeout`. Returns whether it has.
pub async fn until_ended(app: &App, id: &InquiryId, timeout: Duration) -> bool {
    let mut ledger = app.conductor.subscribe();
    let has_ended = async || matches!(app.conductor.summary(id).await, Ok(Some(one)) if one.stage != SummaryStage::Running);
    let ended = tokio::time::timeout(timeout, async {
        while !has_ended().await && ledger.changed().await.is_ok() {}
    });
    ended.await.is_ok()
}

/// Returns the inquiry that runs a watch and was not cancelled. One-time inquiries may run side by side.
async fn running(app: &App, watch: &WatchId, plan: &Plan) -> Result<Option<Summary>> {
    if !plan.is_continuous() {
        return Ok(None);
    }
    // Another member may have accepted or cancelled the last inquiry a moment ago.
    app.conductor.linearize().await?;
    let Some(id) = app.conductor.running_of(watch)? else { return Ok(None) };
    Ok(app.conductor.summary(&id).await?.filter(is_watching))
}
