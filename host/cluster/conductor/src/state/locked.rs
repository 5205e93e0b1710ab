//! Lists the saved secrets that no key decrypts, so that people know what to enter again.

use std::fmt;

use inquisitor_journal::saved::SavedKind;
use inquisitor_values::TenantName;
use serde::Serialize;

use crate::error::Result;
use crate::state::rows::View;
use crate::state::store::StateStore;
use crate::state::{list, read, saved};
use crate::storage::vault::has_own_key;

/// A receiver or a saved secret that no key decrypts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct LockedSecret {
    /// The tenant that has saved it.
    pub tenant: TenantName,
    /// The name under which it is saved.
    pub name: String,
    /// Whether it is a named receiver.
    pub is_receiver: bool,
    /// The manifest ids of the running inquiries that use a saved secret. Empty for a receiver.
    pub used_by: Vec<String>,
    /// Whether its key came from the operator, and was not made by the cluster.
    pub needs_given_key: bool,
}

impl fmt::Display for LockedSecret {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = if self.is_receiver { "receiver" } else { "secret" };
        write!(formatter, "the {kind} {}", self.name)?;
        if !self.used_by.is_empty() {
            write!(formatter, " of {}", self.used_by.join(" and "))?;
        }
        write!(formatter, " (tenant {})", self.tenant)
    }
}

/// Returns the locked receivers, and the locked secrets that a running inquiry uses. Nobody needs to enter any other
/// secret again, and it expires.
pub(crate) fn locked(store: &StateStore) -> Result<Vec<LockedSecret>> {
    let view = View::new(store)?;
    let vault = saved::vault(&view)?;
    let mut locked = Vec::new();
    for (kind, saved) in saved::all_secrets(&view)? {
        if saved.value.open(&vault).is_none() {
            locked.push(LockedSecret {
                is_receiver: kind == SavedKind::Receiver,
                needs_given_key: !has_own_key(&saved.value.text),
                tenant: saved.tenant,
                name: saved.name,
                used_by: Vec::new(),
            });
        }
    }
    if locked.iter().all(|secret| secret.is_receiver) {
        return Ok(locked);
    }
    for id in list::unfinished(store)? {
        let Some(inquiry) = read::definition(store, &id)? else { continue };
        for secret in locked.iter_mut().filter(|secret| secret.tenant == inquiry.bounds.tenant) {
            if inquiry.bounds.secrets.iter().flatten().any(|name| *name == secret.name) {
                secret.used_by.push(inquiry.plan.manifest_id.clone());
            }
        }
    }
    locked.retain(|secret| secret.is_receiver || !secret.used_by.is_empty());
    Ok(locked)
}
