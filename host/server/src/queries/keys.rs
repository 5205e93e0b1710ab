//! Lists and finds the keys that a principal sees.

use inquisitor_conductor::Registry;
use inquisitor_journal::saved::Saved;
use inquisitor_policy::{KeyRecord, Role};
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use super::page::{self, Page};
use crate::app::App;
use crate::clock::now;
use crate::gate::{Action, Principal, still_good};
use crate::problem::{Problem, Result};
use crate::saved::Invitation;

pub(crate) const MAX_NAME: usize = 100;

/// A key, without its secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Key {
    /// Identifier. The ledger names the key by it.
    pub id: String,
    /// What it is for.
    pub name: String,
    /// What it may do.
    pub role: Role,
    /// Its tenant; null for a key above tenants.
    pub tenant: Option<String>,
    /// The id of the manifest that it is limited to; null for a key that may do all that its role allows.
    pub push_to: Option<String>,
    /// When it was created (RFC 3339).
    pub created: String,
    /// When it expires (RFC 3339); null: never.
    pub expires: Option<String>,
    /// When it was revoked (RFC 3339).
    pub revoked: Option<String>,
    /// Whether it works now.
    pub works: bool,
}

impl Key {
    pub(crate) fn of(record: &KeyRecord, now: i64) -> Self {
        Self {
            id: record.id.clone(),
            name: record.name.clone(),
            role: record.role,
            tenant: record.tenant.clone(),
            push_to: record.push_to.clone(),
            created: inquisitor_ledger::rfc3339(record.created),
            expires: record.expires.map(inquisitor_ledger::rfc3339),
            revoked: record.revoked.map(inquisitor_ledger::rfc3339),
            works: still_good(record, now),
        }
    }
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ListQuery {
    /// Only keys of this tenant.
    #[param(max_length = 63)]
    pub(crate) tenant: Option<String>,
    /// Keys on a page.
    #[param(minimum = 1, maximum = 500, default = 50)]
    pub(crate) limit: Option<usize>,
    /// Where to go on: `next` of the page before.
    pub(crate) cursor: Option<String>,
}

/// A page of keys, oldest first.
pub(crate) async fn list(app: &App, principal: &Principal, query: ListQuery) -> Result<Page<Key>> {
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
    let now = now();
    Ok(page::of(&found, limit, |key| Key::of(key, now), |key| key.id.clone()))
}

/// The key with this id.
pub(crate) async fn show(app: &App, principal: &Principal, id: &str) -> Result<Key> {
    let key = find(&app.conductor.registry(), principal, id)?;
    let _permit = app.gate.permit(principal, Action::KeyRead, id, key.tenant.as_deref()).await?;
    Ok(Key::of(&key, now()))
}

/// The key, if the principal sees it. A principal with a tenant sees only keys of its tenant.
pub(crate) fn find(registry: &Registry, principal: &Principal, id: &str) -> Result<KeyRecord> {
    let visible = |key: &&KeyRecord| principal.sees_of(key.tenant.as_deref());
    let key = registry.key(id).filter(visible).cloned();
    key.ok_or_else(|| {
        Problem::not_found(format!("there is no key {}", id.chars().take(MAX_NAME).collect::<String>()))
    })
}

/// The invitations that can still be accepted.
pub(crate) fn open_invitations(app: &App) -> Result<Vec<Saved<Invitation>>> {
    let (mut all, registry) = (app.conductor.all_saved::<Invitation>(None)?, app.conductor.registry());
    all.retain(|one| now() < one.value.expires && registry.key(&one.value.key.id).is_none());
    Ok(all)
}

/// Those of them that the principal sees.
pub(crate) fn invitations(app: &App, principal: &Principal) -> Result<Vec<Saved<Invitation>>> {
    Ok(open_invitations(app)?
        .into_iter()
        .filter(|one| principal.sees_of(one.value.key.tenant.as_deref()))
        .collect())
}
