//! Passes rows to whichever inquiry of a manifest is running, so that the sender's URL stays valid when the
//! manifest is edited.

use inquisitor_api_types::rows::Pushed;
use inquisitor_app::error::{AppError, shortened};
use inquisitor_app::gate::{Action, Permit, Principal};
use inquisitor_app::{App, samples};
use inquisitor_journal::{AttemptStore as _, Outline};

use super::commit::{Sent, is_conflict, keep};
use crate::problem::{HttpError, Result};

/// To find out whether a manifest id is known, the host searches this many of the tenant's most recent
/// inquiries.
const LOOKED_AT: usize = 100;
/// The `Retry-After` value, in seconds, when the manifest has no running inquiry.
const RETRY_AFTER: u64 = 10;

/// Pushes rows to the running inquiry of a manifest.
///
/// The future `sent` yields the request body. It is awaited only if the principal may push to the manifest
/// and the rows have a recipient. The recipient is either a running inquiry, or the page “Add a sensor” while
/// it waits for messages.
pub(super) async fn push(
    app: &App,
    principal: &Principal,
    (tenant, manifest): (Option<&str>, &str),
    sent: impl Future<Output = Result<Sent>>,
) -> Result<Pushed> {
    app.gate.may_push_to(principal, manifest).await?;
    let tenant = app.gate.tenant_of(principal, tenant)?;
    let permit = app.gate.permit(principal, Action::InquiryPush, manifest, Some(&tenant)).await?;
    let Some(channel) = samples::awaited(&app.conductor, &tenant, manifest)? else {
        return give(app, principal, permit, (&tenant, manifest), sent).await;
    };
    let sent = sent.await?;
    let body = sent.body.clone();
    let pushed = give(app, principal, permit, (&tenant, manifest), async { Ok(sent) }).await;
    let shown = samples::keep_message(&app.conductor, &tenant, &channel, None, body).await;
    // Report success even if no inquiry accepts the rows yet, because sensor gateways disable a webhook that
    // returns errors.
    if pushed
        .as_ref()
        .is_err_and(|error| is_conflict(error) || matches!(error, HttpError::App(AppError::NotFound(_))))
    {
        let detail = "the page “Add a sensor” shows this message; no sensor records it yet";
        shown?;
        return Ok(Pushed { detail: Some(detail.to_owned()), ..Pushed::default() });
    }
    pushed
}

async fn give(
    app: &App,
    principal: &Principal,
    mut permit: Permit,
    (tenant, manifest): (&str, &str),
    sent: impl Future<Output = Result<Sent>>,
) -> Result<Pushed> {
    let mut running = app.conductor.running_of(tenant, manifest)?;
    if running.is_none() {
        return Err(not_running(app, tenant, manifest).await?);
    }
    let sent = sent.await?;
    let is_ending = |outline: Outline| outline.cancel_requested || !outline.running;
    while let Some(inquiry) = running {
        let kept = keep(app, principal, permit, (tenant, &inquiry), sent.clone()).await;
        if !kept.as_ref().is_err_and(is_conflict) {
            return kept;
        }
        // A successor may have replaced the inquiry in the meantime. Retry with the successor here, because a
        // sensor gateway does not resend its rows.
        app.conductor.linearize().await?;
        running = app.conductor.running_of(tenant, manifest)?.filter(|newest| *newest != inquiry);
        if running.is_none() && !app.conductor.outline(&inquiry).await?.is_some_and(is_ending) {
            return kept;
        }
        permit = app.gate.permit(principal, Action::InquiryPush, manifest, Some(tenant)).await?;
    }
    Err(not_running(app, tenant, manifest).await?)
}

/// Returns the problem for a manifest without a running inquiry. Clients drop their rows after a 404 but
/// resend them after a 503, so only an unknown manifest gets a 404.
async fn not_running(app: &App, tenant: &str, manifest: &str) -> Result<HttpError> {
    let recent = app.conductor.recent(tenant, LOOKED_AT).await?;
    let name = shortened(manifest);
    Ok(if recent.iter().any(|inquiry| inquiry.manifest_id == manifest) {
        let detail = format!("no inquiry of the manifest `{name}` runs now");
        HttpError::App(AppError::unavailable(detail, RETRY_AFTER))
    } else {
        HttpError::not_found(format!(
            "there is no manifest `{name}`; name the `id` of one that was submitted"
        ))
    })
}
