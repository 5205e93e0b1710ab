//! One watch in a rollout.

use std::sync::Arc;

use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::{Action, Principal};
use inquisitor_api_types::plugins::Plugin;
use inquisitor_api_types::rollouts::Outdated;
use inquisitor_engine::plugin_state::lost_states;
use inquisitor_journal::lineage::Succession;
use inquisitor_journal::{AttemptStore as _, Command, Inquiry};
use inquisitor_manifest::plan::Plan;
use inquisitor_policy::Origin;
use inquisitor_values::{Digest, InquiryId};

use super::recompile::{Change, Components, has_all, recompile, submission};
use super::trial::{Move, Progress};
use crate::admission::authorize::admit;
use crate::admission::succession::takeover;
use crate::queries::inquiries;
use crate::queries::plugin_use::is_older;
use crate::saved::Trial;
use crate::state::App;
use crate::written_secrets::Secrets;

/// The version that a principal rolls out.
pub(super) struct Target {
    pub(super) app: Arc<App>,
    pub(super) principal: Principal,
    pub(super) plugin: Plugin,
}

pub(super) struct Watch {
    pub(super) item: Outdated,
    pub(super) before: Arc<Inquiry>,
    /// `None` until the watch has moved on trial.
    pub(super) progress: Option<Progress>,
}

impl Watch {
    /// Checks that the watch can be moved.
    pub(super) async fn prepare(target: &Target, mut item: Outdated) -> Result<Self> {
        let Target { app, principal, plugin } = target;
        let id = InquiryId::new(&item.inquiry);
        let before = app.conductor.definition(&id).await?.ok_or_else(|| inquiries::missing(&id))?;
        if principal.is_limited() && is_older(&plugin.version, &item.version) {
            let line = format!("`type: {}@{}`", plugin.name, plugin.version);
            return Err(AppError::conflict(format!(
                "going back needs a key for all watches; or write {line}, and submit it with --replace"
            )));
        }
        let plan = plan_with(target, &before).await?;
        let lost = lost_states(app.conductor.as_ref(), &before, &plan).await?;
        item.dropped_states = lost.keys().map(ToString::to_string).collect();
        Ok(Self { item, before: Arc::new(before), progress: None })
    }

    /// Moves the watch, or notes why that has failed.
    pub(super) async fn move_on(&mut self, target: &Target, is_trial: bool) {
        match take_over(target, &self.before, is_trial).await {
            Ok(successor) => {
                self.item.successor = Some(successor.to_string());
                self.progress = if is_trial { Some(Progress::NoRound) } else { None };
            }
            Err(error) => self.stays(error.to_string()),
        }
    }

    /// Brings the progress of the trial up to date.
    pub(super) async fn look(&mut self, app: &App) -> Result<()> {
        if self.progress.as_ref().is_some_and(Progress::is_open)
            && let Some(moved) = Move::after(app, self.before.clone()).await?
        {
            self.progress = Some(moved.progress(app).await?);
        }
        self.item.on_trial = self.progress.as_ref().is_some_and(Progress::is_open);
        Ok(())
    }

    /// Ends the watch's part in a rollout that has stopped.
    pub(super) async fn stop(&mut self, app: &App, goes_back: bool) {
        if self.item.successor.is_none() {
            self.stays("the rollout has stopped".to_owned());
        } else if goes_back {
            match self.go_back(app).await {
                Ok(inquiry) => self.stays(format!("it has gone back, and goes on as inquiry {inquiry}")),
                Err(error) => self.item.error = Some(format!("it could not go back: {error}")),
            }
        }
    }

    async fn go_back(&self, app: &App) -> Result<InquiryId> {
        app.conductor.linearize().await?;
        let moved = Move::after(app, self.before.clone()).await?;
        moved.ok_or_else(|| inquiries::missing(&self.before.id))?.reverse(app).await
    }

    fn stays(&mut self, why: String) {
        self.item.error.get_or_insert(why);
        self.item.successor = None;
        self.item.on_trial = false;
        self.item.dropped_states.clear();
    }
}

/// Compiles the watch's manifest with the target. Its other plugins keep their versions.
async fn plan_with(target: &Target, before: &Inquiry) -> Result<Plan> {
    let Target { app, plugin, .. } = target;
    let mut wanted = Components::new();
    for (id, instrument) in &before.plan.instruments {
        if instrument.plugin == plugin.name {
            wanted.insert(id.clone(), Digest::from_hex(&plugin.digest));
        }
    }
    let (plan, _) = recompile(app, before, Change::of_components(&wanted)).await?;
    if !has_all(&plan, &wanted) {
        let place = match &before.origin {
            Origin::Declared { file } => format!(" in `{file}`"),
            Origin::Local | Origin::Key { .. } => ", and submit it with --replace".to_owned(),
        };
        return Err(AppError::conflict(format!(
            "its manifest asks for another version; write `type: {}@{}`{place}",
            plugin.name, plugin.version
        )));
    }
    Ok(plan)
}

async fn take_over(target: &Target, before: &Inquiry, is_trial: bool) -> Result<InquiryId> {
    let Target { app, principal, plugin } = target;
    let tenant = &before.bounds.tenant;
    let plan = plan_with(target, before).await?;
    let principal = principal.because("Another version of a plugin was rolled out.")?;
    app.gate.require_watch(&principal, Action::InquirySubmit, &plan.manifest_id).await?;
    // The manifest, its files and its secrets are stored already.
    let (permit, bounds) = admit(app, &principal, tenant, &plan, &Secrets::new(), 0, true).await?;
    let succession = Succession::Continuation(takeover(app, before, &plan).await?);
    // The trial is saved first, so that no watch ever runs the version without it.
    if is_trial {
        let digest = Digest::from_hex(&plugin.digest);
        let trial = Trial { digest, withdraws: !principal.is_limited(), upgrade: None };
        app.gate.propose(Command::save(tenant, &before.id, &trial)).await?;
    }
    let mut submission = submission(app, before, plan, succession).await?;
    submission.bounds = bounds;
    submission.access = Some(permit.into_access());
    // A declared watch goes on following its file.
    if !matches!(before.origin, Origin::Declared { .. }) {
        submission.origin = Origin::Key { key: principal.key.clone() };
    }
    Ok(app.execution.engine.submit(submission).await?.inquiry)
}
