//! Bars a person of the OpenID provider from every tenant, and readmits a person who was revoked or barred.

use inquisitor_journal::Command;
use inquisitor_journal::saved::{Saved, SavedKind};
use inquisitor_policy::{KeyRecord, default_tenant_name};
use inquisitor_values::Timestamp;

use super::{BAR, LIFT_BAR, account, account_ids, commit_with};
use crate::error::{AppError, Result};
use crate::gate::person::home;
use crate::gate::{Action, Gate, Principal, hash_secret};
use crate::keys;
use crate::obstacle::Obstacles;
use crate::provider::{Identity, Provider};
use crate::saved::{Account, Bar, Session};
use crate::secret::draw_secret;

/// Returns the bars. They belong to the whole host, so a principal of one tenant sees none.
pub fn list(gate: &Gate, principal: &Principal) -> Result<Vec<Saved<Bar>>> {
    if principal.sees().is_some() || !principal.may(Action::KeyRead) {
        return Ok(Vec::new());
    }
    Ok(gate.conductor.all_saved(Some(default_tenant_name()))?)
}

/// Returns an error if the person is barred.
pub(super) fn check(gate: &Gate, provider: &Provider, identity: &Identity) -> Result<()> {
    for bar in gate.conductor.all_saved::<Bar>(Some(default_tenant_name()))? {
        if account_ids::first(provider, &identity.subject, bar.value.tenant.as_ref()) == bar.name {
            let detail = format!("the host's administrator has barred {} from every tenant", identity.name);
            return Err(AppError::forbidden(detail, Obstacles::default()));
        }
    }
    Ok(())
}

/// Returns whether a readmission has given the person a newer account than this one.
pub fn was_readmitted(gate: &Gate, id: &str) -> bool {
    gate.conductor.registry().key(&account_ids::next(id)).is_some()
}

/// Returns the newest account of the person who has, or had, this one.
fn newest(gate: &Gate, key: KeyRecord) -> Result<KeyRecord> {
    if !matches!(account(gate, &key.id)?, Some(Account::Provider)) {
        return Err(AppError::conflict(
            "this is no account of single sign-on; revoke it to end its access, and give a new key or invitation to restore it",
        ));
    }
    Ok(account_ids::newest(&gate.conductor.registry(), &key.id).unwrap_or(key))
}

/// Bars the person with this account from every tenant, ends the person's sessions, and revokes the account. Repeating
/// the call completes one that has failed midway.
pub async fn bar(gate: &Gate, principal: &Principal, id: &str) -> Result<()> {
    let key = keys::find(gate, principal, id)?;
    let _permit = gate.permit(principal, Action::KeyManage, id, None).await?;
    let person = newest(gate, key)?;
    let provider = gate.provider()?;
    let first = account_ids::first_of(id);
    let bar = Bar { person: person.name, tenant: person.tenant };
    let save = Command::save(default_tenant_name(), first, &bar);
    commit_with(gate, principal.decision(BAR, id, None, None), save).await?;
    gate.conductor.linearize().await?;
    for session in gate.conductor.all_saved::<Session>(None)? {
        if let Some(subject) = &session.value.subject
            && account_ids::first(provider, subject, bar.tenant.as_ref()) == first
        {
            gate.propose(Command::discard(SavedKind::Session, &session.tenant, &session.name)).await?;
        }
    }
    keys::revoke(gate, principal, person.id).await.map(drop)
}

/// Lets the person with this account sign in again. Only the host's administrator can do that for a barred account.
pub async fn readmit(gate: &Gate, principal: &Principal, id: &str) -> Result<()> {
    let first = account_ids::first_of(id);
    let is_barred = gate.conductor.saved::<Bar>(default_tenant_name(), first)?.is_some();
    let key = match keys::find(gate, principal, id) {
        // The account was removed with its tenant.
        Err(_) if is_barred && principal.sees().is_none() => return lift(gate, principal, first).await,
        found => found?,
    };
    if is_barred {
        lift(gate, principal, first).await?;
    }
    gate.require(principal, Action::KeyManage).await?;
    let person = newest(gate, key)?;
    if person.revoked.is_none() {
        return Ok(());
    }
    let id = account_ids::next(&person.id);
    let permit = gate.permit(principal, Action::KeyManage, &id, person.tenant.as_ref()).await?;
    gate.propose(Command::save(home(person.tenant.as_ref()), &id, &Account::Provider)).await?;
    let at = Timestamp::now();
    let key =
        KeyRecord { id, secret_hash: hash_secret(&draw_secret()), created: at, revoked: None, ..person };
    gate.commit(permit, Command::CreateKey { key: Box::new(key), at }).await.map(drop)
}

async fn lift(gate: &Gate, principal: &Principal, name: &str) -> Result<()> {
    let _permit = gate.permit(principal, Action::KeyManage, name, None).await?;
    let discard = Command::discard(SavedKind::Bar, default_tenant_name(), name);
    commit_with(gate, principal.decision(LIFT_BAR, name, None, None), discard).await
}
