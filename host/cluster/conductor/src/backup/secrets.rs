//! Keeps readable secrets, the key that would make them readable, and the ledger key out of a backup.

use std::path::Path;

use inquisitor_journal::saved::SavedKind;

use crate::error::{ConductorError, Result};
use crate::state::rows::View;
use crate::state::saved::{self, all_secrets, stored};
use crate::state::snapshot::SavedEdits;
use crate::storage::encoding::encode;
use crate::storage::vault::{Key, is_sealed, read_key_file, write_key_file};

/// Returns the edits that leave the cluster's own keys out, and encrypt the secrets that an earlier release has saved as
/// plain text. Afterwards, the key file in `data_dir` has each own key that the backup needs. Blocking.
pub(super) fn protect(view: &View, data_dir: &Path) -> Result<SavedEdits> {
    let mut edits = SavedEdits::new();
    for kind in [SavedKind::OwnKeys, SavedKind::LedgerKey] {
        for own in stored(view, kind, &[])? {
            edits.insert(own.value.key, None);
        }
    }
    let mut vault = saved::vault(view)?;
    write_key_file(data_dir, &vault.own)?;

    let mut plain = all_secrets(view)?;
    plain.retain(|(_, secret)| !is_sealed(&secret.value.text));
    if plain.is_empty() {
        return Ok(edits);
    }
    vault.of_file = read_key_file(data_dir)?;
    if !vault.has_given_key() && vault.of_file.is_empty() {
        vault.of_file.push(Key::draw());
        write_key_file(data_dir, &vault.of_file)?;
    }
    for (_, secret) in plain {
        let sealed = vault.seal(&secret.value.key, &secret.value.text);
        let sealed = sealed.ok_or_else(|| ConductorError::NoBackup("a secret cannot be encrypted".into()))?;
        edits.insert(secret.value.key, Some(encode(&(secret.at, sealed))?));
    }
    Ok(edits)
}
