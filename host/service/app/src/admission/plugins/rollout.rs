//! Moves running inquiries to a newer version of a plugin. Each inquiry's manifest is submitted again, and
//! the new inquiry takes over from the old one.

use std::sync::Arc;

use futures::future::BoxFuture;
use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::{Action, Principal};
use inquisitor_api_types::plugins::{Outdated, Plugin};
use inquisitor_journal::AttemptStore as _;
use inquisitor_manifest::plan::Plan;
use inquisitor_policy::Origin;
use inquisitor_values::InquiryId;

use crate::admission::inputs::Inputs;
use crate::admission::submit::submit;
use crate::admission::succession::Replaces;
use crate::admission::validate::{Draft, validate};
use crate::queries::plan::{certificates, from_plan};
use crate::queries::{inquiries, plugin_use};
use crate::state::App;

/// Moves each outdated inquiry to `plugin`. An inquiry that cannot be moved keeps running unchanged, and does
/// not stop the others from moving.
pub fn run<'a>(
    app: &'a Arc<App>,
    principal: &'a Principal,
    plugin: &'a Plugin,
) -> BoxFuture<'a, Result<Vec<Outdated>>> {
    Box::pin(async move {
        app.gate.require(principal, Action::InquirySubmit).await?;
        let mut all = plugin_use::outdated(app, principal, plugin).await?;
        for one in &mut all {
            match Box::pin(take_over(app, principal, &InquiryId::new(&one.inquiry), plugin)).await {
                Ok(successor) => one.successor = Some(successor.to_string()),
                Err(error) => one.error = Some(error.to_string()),
            }
        }
        Ok(all)
    })
}

async fn take_over(
    app: &Arc<App>,
    principal: &Principal,
    id: &InquiryId,
    plugin: &Plugin,
) -> Result<InquiryId> {
    let inquiry = inquiries::readable(app, principal, id).await?;
    let line = format!("`type: {}@{}`", plugin.name, plugin.version);
    if let Origin::Declared { file } = &inquiry.origin {
        return Err(AppError::conflict(format!("it is declared in `{file}`; write {line} there")));
    }
    let before = from_plan(app, id, |plan| plan).await?.ok_or_else(|| inquiries::missing(id))?;
    if !before.sent_files().is_empty() {
        return Err(AppError::conflict("files came with its manifest; submit both again with --replace"));
    }
    let draft = Draft {
        inputs: Inputs::Given(inquiry.inputs),
        certificates: certificates(app, id).await?,
        ..Draft::new(app.conductor.blob(&inquiry.manifest).await?.into())
    };
    let validation = validate(app, &principal.within(Some(inquiry.tenant)), draft).await?;
    let has_another = |plan: &Plan| {
        plan.instruments.values().any(|one| one.plugin == plugin.name && one.digest != plugin.digest.as_str())
    };
    if validation.validated.plan.as_ref().is_some_and(has_another) {
        return Err(AppError::conflict(format!(
            "its manifest asks for another version; write {line}, and submit it with --replace"
        )));
    }
    Ok(submit(
        app,
        &principal.because("A new version of a plugin was rolled out.")?,
        validation,
        Origin::Key { key: principal.key.clone() },
        None,
        Replaces::Inquiry(inquiry.id),
    )
    .await?
    .id())
}
