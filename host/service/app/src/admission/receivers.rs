//! Saves, removes and tests receivers.

use std::sync::Arc;

use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::policy::Address;
use inquisitor_access::gate::{Action, Permit, Principal};
use inquisitor_access::keys::checked_name;
use inquisitor_api_types::receivers::{ReceiverSummary, TestResults};
use inquisitor_journal::saved::{ReceiverChange, SavedKind};
use inquisitor_journal::{AttemptStore as _, Command, LineageStore as _};
use inquisitor_manifest::spec::ReceiverKind;
use inquisitor_net::Trust;
use inquisitor_notices::{NamedReceiver, Recipient, send_test};
use inquisitor_values::text::{MAX_MESSAGE_BYTES, cut};
use inquisitor_values::{InquiryId, TenantName, Timestamp};

use super::authorize::admit_addresses;
use crate::queries::{inquiries, receivers};
use crate::state::App;

/// Adds or replaces a receiver. The change applies to running inquiries immediately. If `grants` is true, the
/// receiver's address is added to the tenant's policy where needed (see [`admit_addresses`]). `expected` is the
/// revision that the caller means to replace.
pub async fn save(
    app: &App,
    principal: &Principal,
    (tenant, name): (&TenantName, &str),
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
    let before = app.conductor.saved::<NamedReceiver>(tenant, &name)?;
    if before.is_some() {
        app.gate.require_reason(&permit)?;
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
    let at = Timestamp::now();
    let change = told(Command::save_at(tenant, &name, &named, at), before.as_ref(), Some(&named));
    app.gate.commit(permit, change).await?;
    Ok(receivers::summary(name, &named, at))
}

/// Removes a receiver, unless a running watch uses it.
pub async fn remove(app: &App, principal: &Principal, tenant: &TenantName, name: &str) -> Result<()> {
    let permit = app.gate.permit(principal, Action::ReceiverManage, name, Some(tenant)).await?;
    let before = receivers::find(app, tenant, name)?;
    check_unused(app, tenant, name).await?;
    app.gate.require_reason(&permit)?;
    let change = told(Command::discard(SavedKind::Receiver, tenant, name), Some(&before), None);
    app.gate.commit(permit, change).await.map(drop)
}

/// Lets the ledger say what a receiver was and what it becomes.
fn told(mut save: Command, before: Option<&NamedReceiver>, after: Option<&NamedReceiver>) -> Command {
    let words = |named: &NamedReceiver| {
        let ReceiverSummary { summary, duty, .. } =
            receivers::summary(String::new(), named, Timestamp::EPOCH);
        cut(&duty.map_or(summary.clone(), |duty| format!("{summary}, on duty {duty}")), MAX_MESSAGE_BYTES)
    };
    if let Command::Save { told, .. } = &mut save {
        *told = Some(ReceiverChange { before: before.map(words), after: after.map(words) });
    }
    save
}

async fn check_unused(app: &App, tenant: &TenantName, name: &str) -> Result<()> {
    // The watches of a site tell whichever receivers it has.
    if app.config.site.is_some() {
        return Ok(());
    }
    let sites = app.conductor.all_saved::<inquisitor_journal::sites::Site>(Some(tenant))?;
    if let Some(site) = sites.iter().find(|site| site.value.receivers.contains(name)) {
        return Err(AppError::conflict(format!(
            "`{name}` was given to the site `{}`; take it back with `inquisitor site set` first",
            site.name
        )));
    }
    let Some(watches) = receivers::users(app, tenant).await?.remove(name) else { return Ok(()) };
    Err(AppError::conflict(format!(
        "`{name}` is told of the alarms of `{}`; choose another receiver there first",
        watches[0]
    )))
}

/// Sends a test to one of a tenant's receivers.
pub async fn test_named(
    app: &App,
    principal: &Principal,
    tenant: &TenantName,
    name: &str,
) -> Result<TestResults> {
    let permit = app.gate.permit(principal, Action::ReceiverTest, name, Some(tenant)).await?;
    let found = receivers::seen(app, principal, tenant).await?.into_iter().find(|one| one.name == name);
    let named = found.ok_or_else(|| receivers::missing(name))?.value;
    test(app, principal, permit, Recipient::named(tenant, name, named)).await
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
