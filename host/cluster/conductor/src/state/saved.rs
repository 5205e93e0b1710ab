//! Reads the [saved values](inquisitor_journal::saved) of tenants.

use std::borrow::Cow;

use inquisitor_journal::Command;
use inquisitor_journal::saved::{Savable, Saved, SavedKind, SavedSecret};
use inquisitor_policy::{Bounds, DEFAULT_TENANT, SECRET_PREFIX};
use inquisitor_values::{TenantName, Timestamp};

use crate::error::{ConductorError, Result};
use crate::state::keys::text_key;
use crate::state::rows::{ReadRows as _, View};
use crate::state::table::{Row, Table};
use crate::storage::encoding::decode;
use crate::storage::vault::{Key, Vault};

/// Extracts the tenant and the name from the key of a saved value.
pub(crate) fn place(key: &[u8]) -> (TenantName, String) {
    let mut parts =
        key.split(|byte| *byte == 0).skip(1).map(|part| String::from_utf8_lossy(part).into_owned());
    (parts.next().unwrap_or_default().into(), parts.next().unwrap_or_default())
}

/// Returns the place and the JSON of the value that a command saves, if that value holds secrets.
pub(crate) fn secret_of(command: &mut Command) -> Option<(Vec<u8>, &mut String)> {
    match command {
        Command::Authorized { change, .. } => secret_of(change),
        Command::Save { tenant, kind, name, json: Some(json), .. }
            if SavedKind::WITH_SECRETS.contains(kind) =>
        {
            Some((text_key(&[kind.name(), tenant, name]), json))
        }
        _ => None,
    }
}

/// Returns all keys for saved secrets: those with which the member started, and those in the state.
pub(crate) fn vault(view: &View) -> Result<Vault> {
    let mut rows = stored(view, SavedKind::OwnKeys, &[DEFAULT_TENANT])?;
    rows.sort_by_key(|row| std::cmp::Reverse(row.at));
    let mut vault = Vault::clone(&view.vault);
    vault.own = rows.iter().flat_map(|row| Key::parse_all(row.value.text.trim_matches('"'))).collect();
    Ok(vault)
}

/// Returns the saved values of all tenants that hold secrets, each with its kind.
pub(crate) fn all_secrets(view: &View) -> Result<Vec<(SavedKind, Saved<Stored>)>> {
    let mut all = Vec::new();
    for kind in SavedKind::WITH_SECRETS {
        all.extend(stored(view, kind, &[])?.into_iter().map(|saved| (kind, saved)));
    }
    Ok(all)
}

/// A saved value as it is stored, which may be encrypted.
pub(crate) struct Stored {
    pub(crate) key: Vec<u8>,
    pub(crate) text: String,
}

impl Stored {
    /// Returns the value's JSON, or `None` if no key of the vault decrypts it.
    pub(crate) fn open(&self, vault: &Vault) -> Option<Cow<'_, str>> {
        vault.open(&self.key, &self.text)
    }

    pub(crate) fn is_outdated(&self, vault: &Vault) -> bool {
        vault.is_outdated(&self.key, &self.text)
    }
}

/// Returns the stored values of one kind. `within` is empty for all values, or `[tenant]` for one tenant's values.
pub(crate) fn stored(view: &View, kind: SavedKind, within: &[&str]) -> Result<Vec<Saved<Stored>>> {
    let prefix = text_key(&[&[kind.name()], within].concat());
    view.starting_with(Table::Saved, &prefix, usize::MAX)?.into_iter().map(|row| of_row(kind, row)).collect()
}

fn of_row(kind: SavedKind, (key, row): Row) -> Result<Saved<Stored>> {
    let (tenant, name) = place(&key);
    let (at, text): (Timestamp, String) = decode(kind.name(), &row)?;
    Ok(Saved { tenant, name, at, value: Stored { key, text } })
}

/// Like [`stored`], with the values decoded.
pub(crate) fn list<T: Savable>(view: &View, kind: SavedKind, within: &[&str]) -> Result<Vec<Saved<T>>> {
    decoded(view, kind, stored(view, kind, within)?)
}

pub(crate) fn find<T: Savable>(view: &View, tenant: &TenantName, name: &str) -> Result<Option<T>> {
    let key = text_key(&[T::KIND.name(), tenant, name]);
    let Some(row) = view.get(Table::Saved, &key)? else { return Ok(None) };
    Ok(decoded(view, T::KIND, vec![of_row(T::KIND, (key, row))?])?.pop().map(|one| one.value))
}

/// A value that cannot be decrypted is [`Savable::locked`]. So only its own steps and notices fail, and a person can save it
/// again.
fn decoded<T: Savable>(view: &View, kind: SavedKind, stored: Vec<Saved<Stored>>) -> Result<Vec<Saved<T>>> {
    let vault = if SavedKind::WITH_SECRETS.contains(&kind) { vault(view)? } else { Vault::default() };
    let mut all = Vec::new();
    for Saved { tenant, name, at, value } in stored {
        if let Some(json) = value.open(&vault) {
            let value =
                serde_json::from_str(&json).map_err(|error| ConductorError::damaged(kind.name(), error))?;
            all.push(Saved { tenant, name, at, value });
        } else if let Some(value) = T::locked() {
            all.push(Saved { tenant, name, at, value });
        }
    }
    Ok(all)
}

/// Looks up the tenant's saved secrets that `bounds` allows, and returns `bounds` with their values filled
/// in.
pub(crate) fn with_secrets(view: &View, mut bounds: Bounds) -> Result<Bounds> {
    for name in bounds.secrets.iter().flatten().filter(|name| name.starts_with(SECRET_PREFIX)) {
        if let Some(secret) = find::<SavedSecret>(view, &bounds.tenant, name)? {
            bounds.saved_secrets.0.insert(name.clone(), secret.text);
        }
    }
    Ok(bounds)
}
