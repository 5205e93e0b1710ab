//! The file with a ledger's private key. No backup contains the key.

use std::io::{self, ErrorKind, Write as _};
use std::path::Path;

use inquisitor_ledger::Signer;
use inquisitor_os::file::sync_dir;
use inquisitor_os::private;

use crate::error::{ConductorError, Result};
use crate::storage::files::{none_if_missing, replace};
use crate::storage::spare;

/// The name of the file that holds the ledger's signing keys.
pub const KEY_FILE: &str = "ledger.key";
/// The file with the keys that a member had before it took its cluster's.
const FORMER_KEYS_FILE: &str = "ledger.key.former";

/// Loads the signing keys from a folder's key file. If the file does not exist, creates it with a new key,
/// readable only by the file's owner.
///
/// # Errors
/// If the file cannot be made or read, or holds no key.
pub fn own_signer(folder: &Path) -> Result<Signer> {
    let path = &folder.join(KEY_FILE);
    repair_key(folder)?;
    if !path.exists() {
        create(folder, path).map_err(ConductorError::io("create the ledger key", path))?;
    }
    let read = std::fs::read_to_string(path).and_then(|text| text.parse().map_err(io::Error::other));
    read.map_err(ConductorError::io("read the ledger key", path))
}

/// Returns the text of a folder's key file, after any repair.
pub(crate) fn key_text(folder: &Path) -> Result<String> {
    let path = &folder.join(KEY_FILE);
    repair_key(folder)?;
    std::fs::read_to_string(path).map_err(ConductorError::io("read the ledger key", path))
}

/// Writes the cluster's key into the key file. The former key is kept, because it may have signed bundles.
pub(crate) fn adopt_key(folder: &Path, shared: &str) -> Result<()> {
    let own = key_text(folder)?;
    if own == shared {
        return Ok(());
    }
    let former = &folder.join(FORMER_KEYS_FILE);
    let known =
        none_if_missing(std::fs::read_to_string(former)).map_err(ConductorError::io("read", former))?;
    let keys = format!("{}{}\n", known.unwrap_or_default(), own.trim());
    replace(former, keys.as_bytes()).map_err(ConductorError::io("write", former))?;
    let path = &folder.join(KEY_FILE);
    replace(path, shared.as_bytes()).map_err(ConductorError::io("write", path))?;
    spare::renew(path);
    Ok(())
}

/// Restores a damaged or missing key file from its spare copy, and returns whether it did.
pub(crate) fn repair_key(folder: &Path) -> Result<bool> {
    spare::repair(&folder.join(KEY_FILE), is_damaged)
}

/// Tells damage from an operator's edit. Any 32 bytes are a key, but two random keys never share most of their characters.
fn is_damaged(found: &str, spare: &str) -> bool {
    let is_separator = |one: char| one == ',' || one.is_whitespace();
    for key in found.split(is_separator) {
        for known in spare.split(is_separator) {
            let shared = key.bytes().zip(known.bytes()).filter(|(one, other)| one == other).count();
            if key != known && shared > known.len() / 2 {
                return true;
            }
        }
    }
    found.parse::<Signer>().is_err()
}

fn create(folder: &Path, path: &Path) -> io::Result<()> {
    let key = Signer::key_text(&rand::random());
    std::fs::create_dir_all(folder)?;
    let mut file = private::draft_in(folder)?;
    writeln!(file, "{key}")?;
    file.as_file().sync_all()?;
    match file.persist_noclobber(path) {
        // `AlreadyExists` means that another process created the file first. Its key is then used.
        Err(error) if error.error.kind() != ErrorKind::AlreadyExists => Err(error.error),
        _ => sync_dir(folder),
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    #[test]
    fn a_key_is_made_once_and_for_its_owner_alone() {
        let folder = tempfile::tempdir().unwrap();
        let key = |name| own_signer(&folder.path().join(name)).unwrap().verifier_keys().next().cloned();
        assert_eq!(key("a"), key("a"));
        assert_ne!(key("a"), key("b"));
        assert_eq!(
            folder.path().join("a").join(KEY_FILE).metadata().unwrap().permissions().mode() & 0o777,
            0o600
        );
    }

    #[test]
    fn no_flipped_bit_changes_the_key_but_an_operator_can() {
        let known = format!("{}\n", Signer::key_text(&[1; 32]));
        for bit in 0..known.trim().len() * 8 {
            let mut bytes = known.clone().into_bytes();
            bytes[bit / 8] ^= 1 << (bit % 8);
            assert!(is_damaged(&String::from_utf8_lossy(&bytes), &known), "bit {bit}");
        }
        let new = Signer::key_text(&[200; 32]);
        assert!(!is_damaged(&new, &known));
        assert!(!is_damaged(&format!("{new},{known}"), &known));
    }

    #[test]
    fn a_damaged_key_is_not_replaced() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join(KEY_FILE), "damaged").unwrap();
        assert!(own_signer(folder.path()).is_err());
        assert_eq!(std::fs::read_to_string(folder.path().join(KEY_FILE)).unwrap(), "damaged");
    }
}
