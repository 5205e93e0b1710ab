//! Encrypts the saved values that hold secrets, with a key that is kept outside the data directory.
//!
//! A value is encrypted before it is proposed, so the log, the state, snapshots and backups hold only its ciphertext.
//! The stored form is the JSON text `"sealed:BASE64"`, with a random nonce and the ChaCha20-Poly1305 ciphertext. The
//! value's place is authenticated too, so a ciphertext cannot be moved to another tenant or name.

use std::borrow::Cow;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};

const PREFIX: &str = "\"sealed:";

/// The keys for saved secrets. The first key encrypts, and all keys decrypt. The default has no key.
#[derive(Debug, Default)]
pub struct Vault {
    keys: Vec<LessSafeKey>,
}

impl Vault {
    /// Reads keys of 32 bytes in Base64, which are separated by commas. Returns `None` for any other text.
    pub fn parse(text: &str) -> Option<Self> {
        let key = |text: &str| {
            let bytes = BASE64_STANDARD.decode(text.trim()).ok()?;
            Some(LessSafeKey::new(UnboundKey::new(&CHACHA20_POLY1305, &bytes).ok()?))
        };
        Some(Self { keys: text.split(',').map(key).collect::<Option<_>>()? })
    }

    /// Whether there is a key.
    pub fn has_key(&self) -> bool {
        !self.keys.is_empty()
    }

    /// Returns the stored form of a value, or `None` if there is no key.
    pub(crate) fn seal(&self, place: &[u8], json: &str) -> Option<String> {
        let nonce: [u8; NONCE_LEN] = rand::random();
        let mut bytes = json.as_bytes().to_vec();
        let key = self.keys.first()?;
        key.seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::from(place), &mut bytes)
            .ok()?;
        Some(format!("{PREFIX}{}\"", BASE64_STANDARD.encode([&nonce[..], &bytes].concat())))
    }

    /// Returns the JSON of a stored value, or `None` if it is encrypted and no key fits.
    pub(crate) fn open<'a>(&self, place: &[u8], stored: &'a str) -> Option<Cow<'a, str>> {
        if !stored.starts_with(PREFIX) {
            return Some(stored.into());
        }
        self.keys.iter().find_map(|key| opened(key, place, stored)).map(Cow::from)
    }

    /// Whether a stored value should be encrypted again, because the first key has not encrypted it.
    pub(crate) fn is_outdated(&self, place: &[u8], stored: &str) -> bool {
        self.keys.first().is_some_and(|key| opened(key, place, stored).is_none())
    }
}

fn opened(key: &LessSafeKey, place: &[u8], stored: &str) -> Option<String> {
    let mut bytes = BASE64_STANDARD.decode(stored.strip_prefix(PREFIX)?.strip_suffix('"')?).ok()?;
    let (nonce, ciphertext) = bytes.split_first_chunk_mut()?;
    let json = key.open_in_place(Nonce::assume_unique_for_key(*nonce), Aad::from(place), ciphertext).ok()?;
    String::from_utf8(json.to_vec()).ok()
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
