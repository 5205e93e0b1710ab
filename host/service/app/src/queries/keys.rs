//! Lists and finds the keys that a principal sees.

use inquisitor_api_types::keys::{Key, ListQuery};
use inquisitor_api_types::page::Page;
use inquisitor_api_types::time::Rfc3339;
use inquisitor_conductor::Registry;
use inquisitor_journal::saved::Saved;
use inquisitor_policy::KeyRecord;
use inquisitor_values::Timestamp;

use super::page;
use crate::error::{AppError, Result};
use crate::gate::{Action, Principal, still_good, still_holds};
use crate::saved::Invitation;
use crate::state::App;

pub(crate) const MAX_NAME: usize = 100;

/// A key as clients see it.
pub(crate) fn view(record: &KeyRecord, now: Timestamp) -> Key {
    Key {
        id: record.id.clone(),
        name: record.name.clone(),
        role: record.role,
        tenant: record.tenant.clone(),
        push_to: record.push_to.clone(),
        watches: record.watches.clone(),
        created: Rfc3339(record.created),
        expires: record.expires.map(Rfc3339),
        revoked: record.revoked.map(Rfc3339),
        works: still_good(record, now),
    }
}

/// A page of keys, oldest first.
pub async fn list(app: &App, principal: &Principal, query: ListQuery) -> Result<Page<Key>> {
    let registry = app.conductor.registry();
    let wanted = query.tenant.as_deref().or(principal.sees());
    if let Some(tenant) = wanted {
        principal.tenant(&registry, tenant)?;
    }
    let _permit = app.gate.permit(principal, Action::KeyRead, "", wanted).await?;
    let limit = page::limit(query.limit)?;
    let after = query.cursor.unwrap_or_default();
    let of_wanted = |key: &&KeyRecord| wanted.is_none() || key.tenant.as_deref() == wanted;
    let found: Vec<&KeyRecord> = registry.keys().filter(|key| key.id > after).filter(of_wanted).collect();
    let now = Timestamp::now();
    Ok(page::of(&found, limit, |key| view(key, now), |key| key.id.clone()))
}

/// The key with this id.
pub async fn show(app: &App, principal: &Principal, id: &str) -> Result<Key> {
    let key = find(&app.conductor.registry(), principal, id)?;
    let _permit = app.gate.permit(principal, Action::KeyRead, id, key.tenant.as_deref()).await?;
    Ok(view(&key, Timestamp::now()))
}

/// The key, if the principal sees it. A principal with a tenant sees only keys of its tenant.
pub fn find(registry: &Registry, principal: &Principal, id: &str) -> Result<KeyRecord> {
    let visible = |key: &&KeyRecord| principal.sees_of(key.tenant.as_deref());
    let key = registry.key(id).filter(visible).cloned();
    key.ok_or_else(|| {
        AppError::not_found(format!("there is no key {}", id.chars().take(MAX_NAME).collect::<String>()))
    })
}

/// The invitations that can still be accepted. An invitation ends when the key of its inviter is revoked or expires.
pub(crate) fn open_invitations(app: &App) -> Result<Vec<Saved<Invitation>>> {
    let mut all = app.conductor.all_saved::<Invitation>(None)?;
    let registry = app.conductor.registry();
    let now = Timestamp::now();
    all.retain(|Saved { value: Invitation { key, access, expires, renews }, .. }| {
        let is_unused = match registry.key(&key.id) {
            Some(person) => *renews && still_good(person, now),
            None => !renews,
        };
        let inviter_holds = access.key.as_deref().is_some_and(|inviter| still_holds(inviter, &registry, now));
        now < *expires && is_unused && inviter_holds
    });
    Ok(all)
}

/// Returns the open invitations that the principal sees.
pub fn invitations(app: &App, principal: &Principal) -> Result<Vec<Saved<Invitation>>> {
    Ok(open_invitations(app)?
        .into_iter()
        .filter(|one| principal.sees_of(one.value.key.tenant.as_deref()))
        .collect())
}
