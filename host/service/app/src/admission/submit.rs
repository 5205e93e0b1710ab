//! Submits a validated manifest, or reports what a submission would do. Also cancels inquiries.

use std::path::Path;

use futures::future::BoxFuture;
use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::{Action, Permit, Principal};
use inquisitor_access::obstacle::Obstacles;
use inquisitor_api_types::inquiries::{BroughtFile, InquirySummary, Outcome, Predecessor, ValidationReport};
use inquisitor_api_types::time::Rfc3339;
use inquisitor_engine::Submission;
use inquisitor_journal::{Applied, AttemptStore as _, Command, LineageStore as _};
use inquisitor_manifest::spec::InputValue;
use inquisitor_manifest::{Diagnostic, Diagnostics, Severity, Validated};
use inquisitor_policy::Origin;
use inquisitor_values::{InquiryId, Timestamp, WatchId};

use super::authorize::{admit, review};
use super::sites::require_caught_up;
use super::succession::{Effect, Replaces, changes_since, effect, of_edit, succession};
use super::validate::Validation;
use crate::queries::plan::from_plan;
use crate::queries::{inquiries, sites, watches};
use crate::state::App;
use crate::written_secrets;

/// The result of a submission.
pub enum Submitted {
    /// The new inquiry, and its predecessor if it continues a watch.
    Created(Box<InquirySummary>, Option<Predecessor>),
    /// An earlier submission with the same idempotency key created this inquiry.
    Earlier(InquiryId),
    /// This inquiry already runs the manifest.
    Unchanged(InquiryId),
}

impl Submitted {
    /// The id of the inquiry, whether it is new or not.
    pub fn id(self) -> InquiryId {
        match self {
            Self::Created(inquiry, _) => InquiryId::new(inquiry.id),
            Self::Earlier(id) | Self::Unchanged(id) => id,
        }
    }
}

/// Commits the inquiry. The leader then finds the inquiry in the ledger and runs it. If the idempotency key
/// was already used for the same manifest, files and inputs, no inquiry is created.
pub fn submit<'a>(
    app: &'a App,
    principal: &'a Principal,
    validation: Validation,
    origin: Origin,
    idempotency_key: Option<String>,
    replaces: Replaces,
) -> BoxFuture<'a, Result<Submitted>> {
    Box::pin(async move {
        if let Some(name) = validation.missing_input() {
            return Err(AppError::invalid(format!("the input `{name}` has no value")));
        }
        let bytes = validation.bytes();
        let Validation { tenant, validated, files, stored_text, secrets } = validation;
        let Validated { parsed, plan, diagnostics } = validated;
        let Some(plan) = plan else { return Err(invalid(&diagnostics)) };
        app.gate.require_watch(principal, Action::InquirySubmit, &plan.manifest_id).await?;
        let manifest = stored_text.unwrap_or_else(|| parsed.text().to_owned());
        drop(parsed);
        let inputs = plan.inputs.clone();
        let (blobs, files): (Vec<_>, Vec<_>) = files.into_iter().unzip();
        let watch = WatchId::new(&tenant, &plan.manifest_id);
        let _turn = if plan.is_continuous() { Some(app.watch_locks.lock(&watch).await) } else { None };
        // Look for an earlier submission with this key before checking the quota, because that submission may
        // have used the quota up.
        if let Some(key) = &idempotency_key
            && let Some(earlier) = app.conductor.made_by(&tenant, key, &plan.manifest_digest)?
        {
            app.gate
                .permit(principal, Action::InquirySubmit, &plan.manifest_id, Some(&tenant))
                .await
                .map(drop)?;
            return repeat(app, earlier, &files, &inputs).await;
        }
        let effect = effect(app, &watch, &plan, replaces).await?;
        if let Effect::Keeps(running) = effect {
            return Ok(Submitted::Unchanged(running));
        }
        let is_edit = matches!(effect, Effect::Replaces { .. });
        let (permit, bounds) = admit(app, principal, &tenant, &plan, &secrets, bytes, is_edit).await?;
        let succession = succession(app, &watch, &plan, effect).await?;
        // The history of a declared file is kept where the file comes from.
        if is_edit && !matches!(origin, Origin::Declared { .. }) {
            app.gate.require_reason(&permit)?;
        }
        let predecessor = succession.clone().map(Predecessor::from);
        let mut inquiry = inquiries::new_inquiry(&plan, &tenant, origin.clone());
        for blob in blobs {
            app.conductor.put_blob(blob).await?;
        }
        written_secrets::save(app, &tenant, &secrets).await?;
        let base_dir = app.config.base_dir().map(Path::to_owned);
        let access = Some(permit.into_access());
        let submission =
            Submission { plan, manifest, base_dir, bounds, origin, idempotency_key, succession, access };
        let submitted = app.execution.engine.submit(submission).await?;
        if submitted.earlier {
            return repeat(app, submitted.inquiry, &files, &inputs).await;
        }
        inquiry.id = submitted.inquiry.to_string();
        inquiry.submitted = Rfc3339(submitted.at);
        Ok(Submitted::Created(Box::new(inquiry), predecessor))
    })
}

/// Checks that a repeated submission has the same files and inputs as the submission that created the
/// inquiry `id`.
async fn repeat(app: &App, id: InquiryId, files: &[BroughtFile], inputs: &[InputValue]) -> Result<Submitted> {
    // This member's copy of the earlier inquiry may be out of date, so catch up with the cluster first.
    app.conductor.linearize().await?;
    let (earlier_files, earlier_inputs) =
        from_plan(app, &id, |plan| (plan.sent_files(), plan.inputs)).await?.unwrap_or_default();
    if earlier_inputs != inputs {
        let detail =
            format!("the idempotency key made inquiry {id} with other inputs; use a new key for each unit");
        return Err(AppError::IdempotencyKeyReused(detail));
    }
    if !earlier_files.values().map(|sent| &sent.sha256).eq(files.iter().map(|file| &file.sha256)) {
        let detail = format!("the idempotency key made inquiry {id} of other data");
        return Err(AppError::IdempotencyKeyReused(detail));
    }
    Ok(Submitted::Earlier(id))
}

/// Requests the cancellation of an inquiry.
pub async fn cancel(app: &App, permit: Permit, id: &InquiryId) -> Result<()> {
    let summary = app.conductor.summary(id).await?;
    if let Some(watch) = summary.filter(|one| one.continuous) {
        if !matches!(watch.origin, Origin::Declared { .. }) {
            app.gate.require_reason(&permit)?;
        }
        if watches::is_watching(&watch) {
            let site = sites::site_of(app, id).await?;
            require_caught_up(app, &WatchId::new(&watch.tenant, &watch.manifest_id), site.as_deref())?;
        }
    }
    app.gate.commit(permit, Command::Cancel { inquiry: id.to_owned(), at: Timestamp::now() }).await?;
    Ok(())
}

/// Reports the mistakes of a manifest, everything that [`submit`] would refuse in it, and the plan that would
/// run.
pub async fn report(app: &App, principal: &Principal, validation: Validation) -> Result<ValidationReport> {
    let bytes = validation.bytes();
    let Validation { tenant, validated: Validated { plan, diagnostics, .. }, secrets, .. } = validation;
    let Obstacles { violations, remedies } = match &plan {
        Some(plan) => review(app, principal, &tenant, plan, &secrets, bytes).await?,
        None => Obstacles::default(),
    };
    Ok(ValidationReport {
        valid: plan.is_some() && violations.is_empty(),
        errors: diagnostics.errors(),
        warnings: diagnostics.warnings(),
        omitted: diagnostics.omitted(),
        diagnostics: diagnostics.as_slice().to_vec(),
        violations,
        remedies,
        plan: plan.map(|plan| inquiries::plan_summary(&plan, tenant)),
        outcome: None,
        predecessor: None,
    })
}

/// Like [`report`], and also tells what [`submit`] would do to the watch.
pub async fn dry_run(
    app: &App,
    principal: &Principal,
    validation: Validation,
    replaces: Replaces,
) -> Result<ValidationReport> {
    let Some(plan) = &validation.validated.plan else {
        return Err(invalid(&validation.validated.diagnostics));
    };
    app.gate.require_watch(principal, Action::InquirySubmit, &plan.manifest_id).await?;
    let (outcome, predecessor) =
        match effect(app, &WatchId::new(&validation.tenant, &plan.manifest_id), plan, replaces).await? {
            Effect::Creates => (Outcome::Created, None),
            Effect::Keeps(_) => (Outcome::Unchanged, None),
            Effect::Replaces { running, keeps_verdict } => (
                Outcome::Replaced,
                Some(of_edit(changes_since(app, running, plan).await?, keeps_verdict).into()),
            ),
        };
    Ok(ValidationReport { outcome: Some(outcome), predecessor, ..report(app, principal, validation).await? })
}

/// The error for a manifest with mistakes.
pub(super) fn invalid(diagnostics: &Diagnostics) -> AppError {
    let first = diagnostics.iter().find(|one| one.severity == Severity::Error);
    let place = |one: &Diagnostic| format!("line {}: {}", one.line, one.message);
    let detail = match (diagnostics.errors(), first) {
        (1, Some(one)) => place(one),
        (errors, Some(one)) => format!("{errors} errors; the first is in {}", place(one)),
        (_, None) => "the manifest comes to no plan".to_owned(),
    };
    AppError::InvalidManifest { detail, diagnostics: diagnostics.as_slice().to_vec() }
}

/// Cancels an inquiry on behalf of a principal, and returns the inquiry as it is afterwards.
pub fn request_cancel<'a>(
    app: &'a App,
    principal: &'a Principal,
    id: &'a InquiryId,
) -> BoxFuture<'a, Result<InquirySummary>> {
    Box::pin(async move {
        let (_, permit) = inquiries::look_up(app, principal, Action::InquiryCancel, id).await?;
        cancel(app, permit, id).await?;
        current_summary(app, id).await
    })
}

/// Removes an inquiry that has ended, and frees its place in the tenant's quota.
pub async fn remove(app: &App, principal: &Principal, id: InquiryId) -> Result<()> {
    let (found, permit) = inquiries::look_up(app, principal, Action::InquiryRemove, &id).await?;
    let command = Command::RemoveInquiry { inquiry: id, rule: "by request".to_owned(), at: Timestamp::now() };
    if app.gate.commit(permit, command).await? == Applied::Done {
        app.quotas.remove_inquiry(&found.tenant);
    }
    Ok(())
}

/// The inquiry that an earlier submission with the same idempotency key has created.
pub struct EarlierSubmission {
    /// The inquiry as it is now.
    pub inquiry: InquirySummary,
    /// Its predecessor, if it continues a watch.
    pub predecessor: Option<Predecessor>,
}

/// Describes the inquiry of [`Submitted::Earlier`] or [`Submitted::Unchanged`].
pub async fn earlier_submission(app: &App, id: &InquiryId) -> Result<EarlierSubmission> {
    let inquiry = current_summary(app, id).await?;
    let (link, _) = app.conductor.lineage(id).await?;
    Ok(EarlierSubmission { inquiry, predecessor: link.succession().map(Into::into) })
}

async fn current_summary(app: &App, id: &InquiryId) -> Result<InquirySummary> {
    let summary = app.conductor.summary(id).await?.ok_or_else(|| inquiries::missing(id))?;
    Ok(inquiries::summary(summary))
}

#[cfg(test)]
mod tests {
    use inquisitor_manifest::parse_bytes;

    use super::*;

    #[test]
    fn the_first_mistake_is_told_and_all_are_listed() {
        let parsed = parse_bytes("manifest", b"manifest:\n  nmae: x\n  id: 3\n");
        let AppError::InvalidManifest { detail, diagnostics } = invalid(&parsed.diagnostics) else {
            panic!("it is an error of another kind")
        };
        assert_eq!(diagnostics.len(), parsed.diagnostics.as_slice().len());
        assert!(detail.contains("errors; the first is in line"), "{}", detail);
        let not_text = invalid(&parse_bytes("manifest", b"\xff").diagnostics);
        assert!(not_text.detail().contains("not UTF-8"), "{}", not_text.detail());
    }
}
