//! Applies templates to sites. Each site gets an ordinary watch, by the same path as any submission.
//!
//! The template is saved first, and each site's [`TemplateState`] after its watch. So [`catch_up_with`] can finish what a
//! request has left undone.

use std::sync::Arc;

use futures::future::BoxFuture;
use inquisitor_access::error::{AppError, Result, shortened};
use inquisitor_access::gate::{Action, Principal};
use inquisitor_api_types::inquiries::Outcome;
use inquisitor_api_types::templates::{AppliedTemplates, AppliedWatch};
use inquisitor_journal::Command;
use inquisitor_journal::saved::{MAX_SAVED_BYTES, Saved, SavedKind};
use inquisitor_journal::sites::{SavedTemplate, Site, TemplateState};
use inquisitor_manifest::{Diagnostic, Severity, Template};
use inquisitor_policy::Origin;
use inquisitor_values::text::cut;
use inquisitor_values::{Digest, TenantName, TimeSpan, Timestamp, WatchId};
use serde_json::json;

use crate::admission::draft::{Draft, Edited};
use crate::admission::submit::{Submitted, dry_run, invalid, submit};
use crate::admission::succession::Replaces;
use crate::admission::validate::{Validation, validate};
use crate::queries::consistency::catch_up;
use crate::queries::sites::templates::{self, StoredTemplate};
use crate::queries::sites::{REMOVED_TEMPLATE, SAVED_TEMPLATE};
use crate::state::App;

/// A saved value has room for this much JSON beside its other fields.
const MAX_BYTES: usize = MAX_SAVED_BYTES - 1024;
const MAX_FAILURE: usize = 1500;
/// The request that has saved a template or a site gets this long to apply it, and a failure is tried again after this long.
const LEFT_ALONE_FOR: TimeSpan = TimeSpan::MINUTE;

/// How a template is applied.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mode {
    /// Nothing changes.
    DryRun,
    /// A watch whose manifest is unchanged goes on.
    Apply,
    /// Each watch starts a new verdict.
    Restart,
}

/// Saves a template, and applies it to each of its sites. One site's failure holds up no other.
///
/// # Errors
/// Nothing is saved if the manifest has mistakes with the values of every site.
pub fn apply<'a>(
    app: &'a Arc<App>,
    principal: &'a Principal,
    text: &'a str,
    mode: Mode,
) -> BoxFuture<'a, Result<AppliedTemplates>> {
    Box::pin(async move {
        if json!(text).to_string().len() > MAX_BYTES {
            return Err(AppError::TooLarge(format!(
                "a template has at most {} KiB; divide it, or write alike instruments as `targets`",
                MAX_BYTES >> 10
            )));
        }
        let template = Template::parse(text).map_err(AppError::invalid)?.ok_or_else(|| {
            AppError::invalid(
                "a template is a well-formed manifest with `sites`; send any other to `/v1/inquiries`",
            )
        })?;
        let tenant = &app.gate.tenant_of(principal, template.tenant.as_deref())?;
        let resource = format!("{SAVED_TEMPLATE}{}", shortened(&template.id));
        let permit = app.gate.permit(principal, Action::SiteManage, &resource, Some(tenant)).await?;
        catch_up(app).await?;
        let before = app.conductor.saved::<SavedTemplate>(tenant, &template.id)?;
        let unchanged = before.as_ref().filter(|before| before.text == text);
        let revision = unchanged.map_or_else(rand::random, |before| before.revision);
        let stored = StoredTemplate { template, revision, saved: Timestamp::now() };
        let sites = app.conductor.all_saved::<Site>(Some(tenant))?;
        let applier = Applier { app, principal: &principal.within(Some(tenant.clone())), tenant, mode };
        let mut applied = AppliedTemplates {
            warnings: applier.check(&stored, &sites).await?,
            notes: notes(&stored, &sites),
            watches: Vec::new(),
        };
        if mode != Mode::DryRun && unchanged.is_none() {
            if before.is_some() {
                app.gate.require_reason(&permit)?;
            }
            let saved = SavedTemplate { text: text.to_owned(), revision };
            app.gate.commit(permit, Command::save(tenant, &stored.template.id, &saved)).await?;
        }
        for site in &sites {
            applier.at_site(&stored, site, &mut applied).await?;
        }
        Ok(applied)
    })
}

fn notes(stored: &StoredTemplate, sites: &[Saved<Site>]) -> Vec<String> {
    let unknown = stored.template.named.iter().filter(|name| sites.iter().all(|site| site.name != **name));
    let mut notes = Vec::from_iter(
        unknown.map(|name| format!("there is no site `{name}`; it gets its watch when it is added")),
    );
    if !sites.iter().any(|site| stored.selects(site)) {
        notes.push(format!(
            "`{}` selects no site yet, so the manifest is checked only when one is added",
            stored.template.sites
        ));
    }
    notes
}

/// Gives a site that is new or has changed the watches of its templates.
pub(super) async fn apply_to_site(
    app: &Arc<App>,
    principal: &Principal,
    site: &Saved<Site>,
) -> Result<AppliedTemplates> {
    let tenant = &site.tenant;
    let applier =
        Applier { app, principal: &principal.within(Some(tenant.clone())), tenant, mode: Mode::Apply };
    let mut applied = AppliedTemplates::default();
    for stored in templates::all(app, tenant)? {
        // A watch that somebody has cancelled must not come back with a new line for the site.
        let is_done = applier
            .state(&stored, site)?
            .is_some_and(|state| state.inputs == inputs(&stored, site) && state.failure.is_none());
        if !is_done {
            applier.at_site(&stored, site, &mut applied).await?;
        }
    }
    Ok(applied)
}

/// Applies a tenant's templates where a request was cut short, or has failed for a reason that may have passed.
pub(crate) async fn catch_up_with(app: &Arc<App>, principal: &Principal, tenant: &TenantName) -> Result<()> {
    let applier = Applier { app, principal, tenant, mode: Mode::Apply };
    let settled = Timestamp::now() - LEFT_ALONE_FOR;
    let sites = app.conductor.all_saved::<Site>(Some(tenant))?;
    for stored in templates::all(app, tenant)?.iter().filter(|stored| stored.saved < settled) {
        for site in sites.iter().filter(|site| site.at < settled && stored.selects(site)) {
            let state = applier.state(stored, site)?;
            if state.is_some_and(|state| state.inputs == inputs(stored, site) && !state.is_temporary) {
                continue;
            }
            // Somebody may have saved a newer text while the other sites were served.
            let present = app.conductor.saved::<SavedTemplate>(tenant, &stored.template.id)?;
            if present.is_some_and(|present| present.revision == stored.revision) {
                applier.at_site(stored, site, &mut AppliedTemplates::default()).await?;
            }
        }
    }
    Ok(())
}

/// Removes a template. Its watches go on.
pub async fn remove(app: &App, principal: &Principal, tenant: &TenantName, id: &str) -> Result<()> {
    let resource = format!("{REMOVED_TEMPLATE}{}", shortened(id));
    let permit = app.gate.permit(principal, Action::SiteManage, &resource, Some(tenant)).await?;
    catch_up(app).await?;
    if app.conductor.saved::<SavedTemplate>(tenant, id)?.is_none() {
        return Err(AppError::not_found(format!(
            "there is no template `{}`; `inquisitor site templates` shows them",
            shortened(id)
        )));
    }
    app.gate.commit(permit, Command::discard(SavedKind::Template, tenant, id)).await?;
    discard_states(app, tenant, |_, template| template == id).await
}

/// Discards the states for whose site and template `is_obsolete` holds.
pub(super) async fn discard_states(
    app: &App,
    tenant: &TenantName,
    is_obsolete: impl Fn(&str, &str) -> bool,
) -> Result<()> {
    for Saved { name, .. } in app.conductor.all_saved::<TemplateState>(Some(tenant))? {
        let (site, template) = TemplateState::site_and_template(&name);
        if is_obsolete(site, template) {
            app.gate.propose(Command::discard(SavedKind::TemplateState, tenant, &name)).await?;
        }
    }
    Ok(())
}

fn inputs(stored: &StoredTemplate, site: &Saved<Site>) -> Digest {
    Digest::of(json!([stored.revision, site.value.labels, site.value.values]).to_string())
}

/// Returns whether an error may pass without a change of the template or the site, as when a site is behind.
fn is_temporary(error: &AppError) -> bool {
    !matches!(error, AppError::Invalid { .. } | AppError::InvalidManifest { .. } | AppError::Forbidden { .. })
}

struct Applier<'a> {
    app: &'a Arc<App>,
    principal: &'a Principal,
    tenant: &'a TenantName,
    mode: Mode,
}

impl Applier<'_> {
    fn state(&self, stored: &StoredTemplate, site: &Saved<Site>) -> Result<Option<TemplateState>> {
        Ok(self.app.conductor.saved(self.tenant, &TemplateState::name(&site.name, &stored.template.id))?)
    }

    /// Returns the warnings at the first site where the manifest is valid. If there is none, the first site's mistakes are the error.
    async fn check(&self, stored: &StoredTemplate, sites: &[Saved<Site>]) -> Result<Vec<Diagnostic>> {
        let mut first_error = None;
        for site in sites.iter().filter(|site| stored.selects(site)) {
            match self.validate(&stored.template, site).await {
                Ok((_, warnings)) => return Ok(warnings),
                Err(error) => first_error = first_error.or(Some(error)),
            }
        }
        first_error.map_or(Ok(Vec::new()), Err)
    }

    /// Returns the valid manifest of a site, and its warnings. All diagnostics refer to the template's text.
    async fn validate(
        &self,
        template: &Template,
        site: &Saved<Site>,
    ) -> Result<(Validation, Vec<Diagnostic>)> {
        let Saved { name, value: Site { values, labels, .. }, .. } = site;
        let value_of = |name: &str| values.get(name).map(String::as_str).or(labels.get(name));
        let text = template.at_site(name, value_of).map_err(|missing| {
            AppError::invalid(format!(
                "the site `{name}` has no value `{missing}`; give it with `inquisitor site set {name} --value {missing}=…`"
            ))
        })?;
        let draft = Draft { edits: Some(Edited::Running), ..Draft::new(text.clone().into()) };
        let validation = validate(self.app, self.principal, draft).await?;
        let mut diagnostics = validation.validated.diagnostics.as_slice().to_vec();
        template.locate(&text, &mut diagnostics);
        if validation.validated.plan.is_none() {
            let detail = format!(
                "with the values of `{name}`, {}",
                invalid(&validation.validated.diagnostics).detail()
            );
            return Err(AppError::InvalidManifest { detail, diagnostics });
        }
        diagnostics.retain(|one| one.severity == Severity::Warning);
        Ok((validation, diagnostics))
    }

    /// Applies a template to a site if it selects the site, and adds the result to `applied`.
    async fn at_site(
        &self,
        stored: &StoredTemplate,
        site: &Saved<Site>,
        applied: &mut AppliedTemplates,
    ) -> Result<()> {
        let Self { app, tenant, mode, .. } = *self;
        let watch = stored.template.watch_at(&site.name);
        let name = TemplateState::name(&site.name, &stored.template.id);
        let before = self.state(stored, site)?;
        if !stored.selects(site) {
            // A mistyped label must not end the alarms of a building.
            if before.is_some() && app.conductor.running_of(&WatchId::new(tenant, &watch))?.is_some() {
                applied.notes.push(format!(
                    "the template no longer selects the site `{}`; its watch goes on until `inquisitor inquiry cancel {watch}`",
                    site.name
                ));
            }
            if before.is_some() && mode != Mode::DryRun {
                app.gate.propose(Command::discard(SavedKind::TemplateState, tenant, &name)).await?;
            }
            return Ok(());
        }
        let result = Box::pin(self.submit(&stored.template, site)).await;
        let state = TemplateState {
            inputs: inputs(stored, site),
            failure: result.as_ref().err().map(|error| cut(&error.detail_with_remedies(), MAX_FAILURE)),
            is_temporary: result.as_ref().is_err_and(is_temporary),
        };
        if mode != Mode::DryRun && before.as_ref() != Some(&state) {
            app.gate.propose(Command::save(tenant, &name, &state)).await?;
        }
        let (outcome, changes) =
            result.map_or((None, Vec::new()), |(outcome, changes)| (Some(outcome), changes));
        let again = if state.is_temporary && mode != Mode::DryRun {
            ". The host tries again each minute"
        } else {
            ""
        };
        let error = state.failure.map(|failure| failure + again);
        applied.watches.push(AppliedWatch { site: site.name.clone(), watch, outcome, changes, error });
        Ok(())
    }

    async fn submit(&self, template: &Template, site: &Saved<Site>) -> Result<(Outcome, Vec<String>)> {
        let Self { app, principal, mode, .. } = *self;
        let (validation, _) = self.validate(template, site).await?;
        let replaces = Replaces::Running { expected: None, restarts: mode == Mode::Restart };
        if mode == Mode::DryRun {
            let report = dry_run(app, principal, validation, replaces).await?;
            if let Some(violation) = report.violations.first() {
                return Err(AppError::invalid(&violation.message));
            }
            let changes = report.predecessor.map(|predecessor| predecessor.changes).unwrap_or_default();
            return Ok((report.outcome.unwrap_or(Outcome::Created), changes));
        }
        let origin = Origin::Key { key: principal.key.clone() };
        Ok(match submit(app, principal, validation, origin, None, replaces).await? {
            Submitted::Created(_, Some(before)) if !before.resumed => (Outcome::Replaced, before.changes),
            Submitted::Created(..) => (Outcome::Created, Vec::new()),
            Submitted::Earlier(_) | Submitted::Unchanged(_) => (Outcome::Unchanged, Vec::new()),
        })
    }
}
