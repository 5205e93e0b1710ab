//! Lists and finds the keys that a principal sees.

use inquisitor_access::error::Result;
use inquisitor_access::gate::{Action, Principal};
use inquisitor_access::keys::{find, view};
use inquisitor_api_types::keys::{Key, ListQuery};
use inquisitor_api_types::page::Page;
use inquisitor_policy::KeyRecord;
use inquisitor_values::{TenantName, Timestamp};

use super::page;
use crate::state::App;

/// A page of keys, oldest first.
pub async fn list(app: &App, principal: &Principal, query: ListQuery) -> Result<Page<Key>> {
    let registry = app.conductor.registry();
    let asked = query.tenant.map(TenantName::from);
    let wanted = asked.as_ref().or(principal.sees());
    if let Some(tenant) = wanted {
        principal.tenant(&registry, tenant)?;
    }
    let _permit = app.gate.permit(principal, Action::KeyRead, "", wanted).await?;
    let limit = page::limit(query.limit)?;
    let after = query.cursor.unwrap_or_default();
    let of_wanted = |key: &&KeyRecord| wanted.is_none() || key.tenant.as_ref() == wanted;
    let found: Vec<&KeyRecord> = registry.keys().filter(|key| key.id > after).filter(of_wanted).collect();
    let now = Timestamp::now();
    Ok(page::of(&found, limit, |key| view(key, now), |key| key.id.clone()))
}

/// The key with this id.
pub async fn show(app: &App, principal: &Principal, id: &str) -> Result<Key> {
    let key = find(&app.gate, principal, id)?;
    let _permit = app.gate.permit(principal, Action::KeyRead, id, key.tenant.as_ref()).await?;
    Ok(view(&key, Timestamp::now()))
}
