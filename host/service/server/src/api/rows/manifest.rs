//! Passes rows to whichever inquiry of a manifest is running, so that the sender's URL stays valid when the
//! manifest is edited.

use inquisitor_access::error::AppError;
use inquisitor_access::gate::{Action, Permit, Principal};
use inquisitor_api_types::rows::Pushed;
use inquisitor_app::queries::pushes;
use inquisitor_app::{App, samples};
use inquisitor_values::WatchId;

use super::commit::{Sent, is_conflict, keep};
use crate::problem::{HttpError, Result};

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
    let watch = WatchId { tenant, id: manifest.to_owned() };
    let Some(draft) = samples::awaited(app, &watch)? else {
        return give(app, principal, permit, &watch, sent).await;
    };
    let sent = sent.await?;
    let body = sent.body.clone();
    let pushed = give(app, principal, permit, &watch, async { Ok(sent) }).await;
    let shown = samples::keep_pushed(app, &watch.tenant, &draft, body).await;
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
    watch: &WatchId,
    sent: impl Future<Output = Result<Sent>>,
) -> Result<Pushed> {
    let mut inquiry = pushes::recipient_of_manifest(app, watch).await?;
    let sent = sent.await?;
    loop {
        let kept = keep(app, principal, permit, (&watch.tenant, &inquiry), sent.clone()).await;
        if !kept.as_ref().is_err_and(is_conflict) {
            return kept;
        }
        // A successor may have replaced the inquiry in the meantime. Retry with the successor here, because a
        // sensor gateway does not resend its rows.
        match pushes::next_recipient(app, watch, &inquiry).await? {
            Some(successor) => inquiry = successor,
            None => return kept,
        }
        permit = app.gate.permit(principal, Action::InquiryPush, &watch.id, Some(&watch.tenant)).await?;
    }
}
