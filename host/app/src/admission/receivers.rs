//! Saves, removes and tests receivers.

use std::sync::Arc;

use inquisitor_api_types::receivers::{ReceiverSummary, TestResults};
use inquisitor_journal::saved::SavedKind;
use inquisitor_journal::{AttemptStore as _, Command, LineageStore as _};
use inquisitor_manifest::spec::ReceiverKind;
use inquisitor_net::Trust;
use inquisitor_notices::{NamedReceiver, Recipient, send_test};
use inquisitor_values::{DataFormat, InquiryId, Timestamp};

use super::authorize::admit_addresses;
use super::keys::checked_name;
use crate::error::{AppError, Result};
use crate::gate::policy::Address;
use crate::gate::{Action, Permit, Principal};
use crate::queries::{inquiries, receivers};
use crate::state::App;

/// Adds or replaces a receiver. The change applies to running inquiries immediately. If `grants` is true, the
/// receiver's address is added to the tenant's policy where needed (see [`admit_addresses`]). `expected` is the
/// revision that the caller means to replace.
pub async fn save(
    app: &App,
    principal: &Principal,
    (tenant, name): (&str, &str),
    mut named: NamedReceiver,
    expected: Option<&str>,
    grants: bool,
) -> Result<ReceiverSummary> {
    let permit = app.gate.permit(principal, Action::ReceiverManage, name, Some(tenant)).await?;
    named.receiver = named.receiver.normalized();
    let name = checked_name(name)?;
    let receiver = &named.receiver;
    let mut faults =
        Vec::from_iter(receiver.faults().into_iter().map(|(field, fault)| format!("`{field}` {fault}")));
    let authority = receiver.authority().unwrap_or_default();
    let trust = receiver.certificates.as_ref().map(|own| Trust::new(authority, own, None));
    faults.extend(trust.and_then(Result::err).map(|error| format!("`certificates`: {error}")));
    if receiver.clone().secret_texts().any(|text| text.contains("${") && text.contains('}')) {
        faults.push(
            "a named receiver holds its secrets itself, so write their values in place of `${…}`".to_owned(),
        );
    }
    if !faults.is_empty() {
        return Err(AppError::invalid(faults.join("; ")));
    }
    if receiver.kind == ReceiverKind::Heartbeat {
        check_unused(app, tenant, &name).await?;
    }
    admit_addresses(app, principal, Action::ReceiverManage, tenant, &Address::of_receiver(receiver), grants)
        .await?;
    if let Some(expected) = expected {
        app.conductor.linearize().await?;
        if receivers::revision(app, tenant, &name)?.as_deref() != Some(expected) {
            return Err(AppError::Outdated(format!(
                "somebody has changed the receiver `{name}` in the meantime; open it again, and repeat your change"
            )));
        }
    }
    if receiver.needs_format_10() {
        app.conductor.use_format(DataFormat::V10).await?;
    }
    let at = Timestamp::now();
    app.gate.commit(permit, Command::save_at(tenant, &name, &named, at)).await?;
    Ok(receivers::summary(name, receiver, at))
}

/// Removes a receiver, unless a running watch uses it.
pub async fn remove(app: &App, principal: &Principal, tenant: &str, name: &str) -> Result<()> {
    let permit = app.gate.permit(principal, Action::ReceiverManage, name, Some(tenant)).await?;
    receivers::find(app, tenant, name)?;
    check_unused(app, tenant, name).await?;
    app.gate.commit(permit, Command::discard(SavedKind::Receiver, tenant, name)).await.map(drop)
}

async fn check_unused(app: &App, tenant: &str, name: &str) -> Result<()> {
    let Some(watches) = receivers::users(app, tenant).await?.remove(name) else { return Ok(()) };
    Err(AppError::conflict(format!(
        "`{name}` is told of the alarms of `{}`; choose another receiver there first",
        watches[0]
    )))
}

/// Sends a test to one of a tenant's receivers.
pub async fn test_named(app: &App, principal: &Principal, tenant: &str, name: &str) -> Result<TestResults> {
    let permit = app.gate.permit(principal, Action::ReceiverTest, name, Some(tenant)).await?;
    test(app, principal, permit, Recipient::named(tenant, name, receivers::find(app, tenant, name)?)).await
}

/// Tests all receivers of an inquiry's alarms.
pub async fn test_inquiry(app: &App, principal: &Principal, id: &InquiryId) -> Result<TestResults> {
    let (_, permit) = inquiries::look_up(app, principal, Action::ReceiverTest, id).await?;
    let inquiry = app.conductor.definition(&app.conductor.lineage(id).await?.1.newest).await?;
    // Only a running inquiry can be tested, because its permission to connect to the receivers applies only
    // while it runs.
    let inquiry = inquiry
        .filter(|one| one.status == inquisitor_journal::Status::Running && !one.plan.receivers().is_empty());
    let inquiry = inquiry
        .ok_or_else(|| AppError::conflict("the inquiry has ended, or has no receiver in `alarms.notify`"))?;
    test(app, principal, permit, Recipient::of_alarms(&app.conductor, &Arc::new(inquiry))?).await
}

async fn test(
    app: &App,
    principal: &Principal,
    permit: Permit,
    recipients: Vec<Recipient>,
) -> Result<TestResults> {
    app.gate.record(permit).await?;
    let sender = app.notice_sender();
    let by = app.gate.key_name(principal);
    let tests = recipients.into_iter().map(|to| send_test(&sender, to, &by));
    Ok(TestResults { items: futures::future::join_all(tests).await })
}
