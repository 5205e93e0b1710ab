//! Encrypts the saved values that hold secrets.
//!
//! A value is encrypted before it is proposed, so the log, the state, snapshots and backups hold only its ciphertext.
//! The stored form is the JSON text `"sealed:BASE64"`, with a random nonce and the ChaCha20-Poly1305 ciphertext. The
//! value's place is authenticated too, so a ciphertext cannot be moved to another tenant or name.
//!
//! If the operator gives no key, the cluster makes its own. That key is a saved value, so all members have the same, and
//! backups leave it out. Each member copies it into [`SECRETS_KEY_FILE`], which a restored host can be given.

use std::borrow::Cow;
use std::path::Path;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use itertools::Itertools as _;
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};

use crate::error::{ConductorError, Result};
use crate::storage::files::{none_if_missing, replace};

/// The name of the file in a data directory that holds the cluster's own keys for saved secrets.
pub const SECRETS_KEY_FILE: &str = "secrets.key";

const PREFIX: &str = "\"sealed:";
/// Follows [`PREFIX`] if the cluster's own key has encrypted the value.
const OWN: &str = "own:";

/// One key. Its `Debug` shows nothing of it.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Key([u8; 32]);

impl std::fmt::Debug for Key {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("Key")
    }
}

impl Key {
    pub(crate) fn draw() -> Self {
        Self(rand::random())
    }

    fn parse(text: &str) -> Option<Self> {
        BASE64_STANDARD.decode(text.trim()).ok()?.try_into().ok().map(Self)
    }

    /// Reads keys that are separated by commas, and skips whatever is no key.
    pub(crate) fn parse_all(text: &str) -> Vec<Self> {
        text.split(',').filter_map(Self::parse).collect()
    }

    /// Writes keys in the form of `SECRETS_KEY`.
    pub(crate) fn join(keys: &[Self]) -> String {
        keys.iter().unique().map(|key| BASE64_STANDARD.encode(key.0)).join(",")
    }

    fn cipher(&self) -> Option<LessSafeKey> {
        UnboundKey::new(&CHACHA20_POLY1305, &self.0).ok().map(LessSafeKey::new)
    }

    fn open(&self, place: &[u8], stored: &str) -> Option<String> {
        let text = stored.strip_prefix(PREFIX)?.strip_suffix('"')?;
        let mut bytes = BASE64_STANDARD.decode(text.strip_prefix(OWN).unwrap_or(text)).ok()?;
        let (nonce, ciphertext) = bytes.split_first_chunk_mut()?;
        let nonce = Nonce::assume_unique_for_key(*nonce);
        let json = self.cipher()?.open_in_place(nonce, Aad::from(place), ciphertext).ok()?;
        String::from_utf8(json.to_vec()).ok()
    }
}

/// Returns the keys in a data directory's key file. Blocking.
pub(crate) fn read_key_file(dir: &Path) -> Result<Vec<Key>> {
    let path = dir.join(SECRETS_KEY_FILE);
    let bytes = none_if_missing(std::fs::read(&path)).map_err(ConductorError::io("read", &path))?;
    Ok(Key::parse_all(&String::from_utf8_lossy(&bytes.unwrap_or_default())))
}

/// Puts `keys` at the beginning of the key file. Its other keys stay, because older backups may need them. Blocking.
pub(crate) fn write_key_file(dir: &Path, keys: &[Key]) -> Result<()> {
    let known = read_key_file(dir)?;
    let text = Key::join(&[keys, &known].concat());
    if text == Key::join(&known) {
        return Ok(());
    }
    let path = dir.join(SECRETS_KEY_FILE);
    replace(&path, format!("{text}\n").as_bytes()).map_err(ConductorError::io("write", &path))?;
    tracing::info!(
        file = %path.display(),
        "this file has the key for saved secrets; keep a copy, because backups do not contain it"
    );
    Ok(())
}

/// The keys for saved secrets. The first key encrypts, and all keys decrypt. The default has no key.
#[derive(Debug, Default, Clone)]
pub struct Vault {
    /// The operator's keys.
    given: Vec<Key>,
    /// The keys in the cluster's state, the newest first.
    pub(crate) own: Vec<Key>,
    /// The keys that were in the key file when this member started.
    pub(crate) of_file: Vec<Key>,
}

impl Vault {
    /// Reads keys of 32 bytes in Base64, which are separated by commas. Returns `None` for any other text.
    pub fn parse(text: &str) -> Option<Self> {
        Some(Self { given: text.split(',').map(Key::parse).collect::<Option<_>>()?, ..Self::default() })
    }

    /// Whether the operator has given a key.
    pub fn has_given_key(&self) -> bool {
        !self.given.is_empty()
    }

    fn keys(&self) -> impl Iterator<Item = &Key> {
        self.given.iter().chain(&self.own).chain(&self.of_file)
    }

    /// Whether new values are encrypted with the cluster's own key.
    fn uses_own_key(&self) -> bool {
        self.given.is_empty() && !self.own.is_empty()
    }

    /// Returns the stored form of a value, or `None` if there is no key.
    pub(crate) fn seal(&self, place: &[u8], json: &str) -> Option<String> {
        let nonce: [u8; NONCE_LEN] = rand::random();
        let mut bytes = json.as_bytes().to_vec();
        let cipher = self.keys().next()?.cipher()?;
        cipher
            .seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::from(place), &mut bytes)
            .ok()?;
        let marker = if self.uses_own_key() { OWN } else { "" };
        Some(format!("{PREFIX}{marker}{}\"", BASE64_STANDARD.encode([&nonce[..], &bytes].concat())))
    }

    /// Returns the JSON of a stored value, or `None` if it is encrypted and no key fits.
    pub(crate) fn open<'a>(&self, place: &[u8], stored: &'a str) -> Option<Cow<'a, str>> {
        if !is_sealed(stored) {
            return Some(stored.into());
        }
        self.keys().find_map(|key| key.open(place, stored)).map(Cow::from)
    }

    /// Whether a stored value should be encrypted again, because the first key has not encrypted it.
    pub(crate) fn is_outdated(&self, place: &[u8], stored: &str) -> bool {
        let Some(first) = self.given.first().or(self.own.first()) else { return false };
        first.open(place, stored).is_none() || has_own_key(stored) != self.uses_own_key()
    }

    /// Whether only a key of the key file decrypts a stored value, so that other members cannot read it.
    pub(crate) fn needs_key_file(&self, place: &[u8], stored: &str) -> bool {
        let opens = |key: &Key| key.open(place, stored).is_some();
        self.of_file.iter().any(opens) && !self.own.iter().any(opens)
    }
}

/// Whether a stored value is encrypted.
pub(crate) fn is_sealed(stored: &str) -> bool {
    stored.starts_with(PREFIX)
}

/// Whether a cluster's own key has encrypted a stored value.
pub(crate) fn has_own_key(stored: &str) -> bool {
    stored.strip_prefix(PREFIX).is_some_and(|rest| rest.starts_with(OWN))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn vault(keys: &[u8]) -> Vault {
        Vault::parse(&Vec::from_iter(keys.iter().map(|byte| BASE64_STANDARD.encode([*byte; 32]))).join(","))
            .unwrap()
    }

    #[test]
    fn a_value_opens_only_with_its_key_and_in_its_place() {
        let stored = vault(&[1]).seal(b"here", "{}").unwrap();
        assert_eq!(vault(&[1]).open(b"here", &stored).as_deref(), Some("{}"));
        assert_eq!(vault(&[1]).open(b"there", &stored), None);
        assert_eq!(vault(&[2]).open(b"here", &stored), None);
        assert_eq!(Vault::default().open(b"here", &stored), None);
    }

    #[test]
    fn a_new_first_key_still_opens_old_values_and_finds_them_outdated() {
        let stored = vault(&[1]).seal(b"here", "{}").unwrap();
        for old in [stored.as_str(), "{}"] {
            assert_eq!(vault(&[2, 1]).open(b"here", old).as_deref(), Some("{}"));
            assert!(vault(&[2, 1]).is_outdated(b"here", old));
        }
        assert!(!vault(&[1, 2]).is_outdated(b"here", &stored));
        assert!(Vault::parse("c2hvcnQ=").is_none());
    }
}
