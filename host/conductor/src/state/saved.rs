//! Reads the [saved values](inquisitor_journal::saved) of tenants.

use inquisitor_journal::saved::{Saved, SavedKind, SavedSecret};
use inquisitor_policy::{Bounds, SECRET_PREFIX};
use inquisitor_values::Timestamp;
use serde::de::DeserializeOwned;

use crate::error::Result;
use crate::state::keys::text_key;
use crate::state::rows::{ReadRows as _, View};
use crate::state::table::{Row, Table};
use crate::storage::encoding::{decode, decode_json};

/// Extracts the tenant and the name from the key of a saved value.
pub(crate) fn place(key: &[u8]) -> (String, String) {
    let mut parts =
        key.split(|byte| *byte == 0).skip(1).map(|part| String::from_utf8_lossy(part).into_owned());
    (parts.next().unwrap_or_default(), parts.next().unwrap_or_default())
}

/// Returns the saved values of one kind. `within` is empty for all values, `[tenant]` for one tenant's
/// values, or `[tenant, name]` for one value.
pub(crate) fn list<T: DeserializeOwned>(
    view: &View,
    kind: SavedKind,
    within: &[&str],
) -> Result<Vec<Saved<T>>> {
    let one = |(key, row): Row| {
        let ((tenant, name), (at, json)): (_, (Timestamp, String)) =
            (place(&key), decode(kind.name(), &row)?);
        Ok(Saved { tenant, name, at, value: decode_json(kind.name(), json.as_bytes())? })
    };
    view.starting_with(Table::Saved, &text_key(&[&[kind.name()], within].concat()), usize::MAX)?
        .into_iter()
        .map(one)
        .collect()
}

/// Looks up the tenant's saved secrets that `bounds` allows, and returns `bounds` with their values filled
/// in.
pub(crate) fn with_secrets(view: &View, mut bounds: Bounds) -> Result<Bounds> {
    for name in bounds.secrets.iter().flatten().filter(|name| name.starts_with(SECRET_PREFIX)) {
        let found = list::<SavedSecret>(view, SavedKind::Secret, &[&bounds.tenant, name])?;
        bounds.saved_secrets.0.extend(found.into_iter().map(|one| (one.name, one.value.text)));
    }
    Ok(bounds)
}
