//! The hashes of keys, and the authentication of requests.

use inquisitor_conductor::Registry;
use inquisitor_policy::{KeyRecord, Role};
use inquisitor_values::Timestamp;
use sha2::{Digest, Sha256};
use subtle::ConstantTimeEq as _;

use super::principal::{Credential, Principal};
use super::sent::{AuthError, SentCredentials};
use super::session::Session;

/// The key id that the ledger records for requests that use `API_KEY`.
pub const BOOTSTRAP: &str = "bootstrap";
/// The key id that the ledger records for all requests if the host requires no key.
const LOCAL: &str = "local";

/// SHA-256 of a key.
pub(crate) struct SecretHash([u8; 32]);

impl SecretHash {
    pub(crate) fn of(secret: &str) -> Self {
        Self(Sha256::digest(secret.as_bytes()).into())
    }

    fn hex(&self) -> String {
        hex::encode(self.0)
    }

    /// Compares in constant time.
    fn is(&self, other: &Self) -> bool {
        self.0.ct_eq(&other.0).into()
    }
}

/// Returns the hash of a key in the form in which it is stored: lower-case hex.
pub(crate) fn hash_secret(secret: &str) -> String {
    SecretHash::of(secret).hex()
}

/// Identifies the principal that sent the request.
pub(super) fn authenticate(
    sent: SentCredentials<'_>,
    bootstrap: &[SecretHash],
    registry: &Registry,
    now: Timestamp,
    request: &str,
) -> Result<Principal, AuthError> {
    let administrator = |key: &str| Principal::new(key, Role::Admin, request);
    let holder = |record: &KeyRecord| Principal::of(record, Credential::Key, request);
    let secret = match sent {
        SentCredentials::Key(secret) => SecretHash::of(&secret),
        SentCredentials::Unusable(error) => return Err(error),
        SentCredentials::NoKey { session: cookie, .. } if !bootstrap.is_empty() => {
            let session = bootstrap.iter().find_map(|secret| Session::verified(cookie?, &secret.0, now));
            let key = session.ok_or(AuthError::NoGoodKey)?.key;
            return match registry.key(key).filter(|record| still_good(record, now)) {
                Some(record) => Ok(holder(record)),
                None if key == BOOTSTRAP => Ok(administrator(BOOTSTRAP)),
                None => Err(AuthError::NoGoodKey),
            };
        }
        SentCredentials::NoKey { is_of_this_machine: false, .. } => return Err(AuthError::ForeignSite),
        SentCredentials::NoKey { is_of_this_machine: true, .. } => return Ok(administrator(LOCAL)),
    };
    if bootstrap.iter().any(|bootstrap| bootstrap.is(&secret)) {
        return Ok(administrator(BOOTSTRAP));
    }
    good_record(&secret, registry, now).map(holder).ok_or(AuthError::NoGoodKey)
}

/// Returns the session cookie for a valid key, or `None` if the key is invalid or may only push rows. If
/// `key` is the previous `API_KEY`, the cookie is signed with that key, so the cookie stops working when the
/// host stops accepting the key.
pub(super) fn sign_in(
    key: &str,
    bootstrap: &[SecretHash],
    registry: &Registry,
    now: Timestamp,
    expires: Timestamp,
) -> Option<String> {
    let secret = SecretHash::of(key);
    if bootstrap.iter().any(|bootstrap| bootstrap.is(&secret)) {
        return Session { key: BOOTSTRAP, expires }.signed(&secret.0);
    }
    let record = good_record(&secret, registry, now).filter(|record| record.push_to.is_none())?;
    Session { key: &record.id, expires }.signed(&bootstrap.first()?.0)
}

fn good_record<'r>(secret: &SecretHash, registry: &'r Registry, now: Timestamp) -> Option<&'r KeyRecord> {
    let hash = secret.hex();
    registry.key_by_hash(&hash).filter(|record| is_good(record, &hash, now))
}

/// Whether the record has this hash, and is neither revoked nor expired.
fn is_good(record: &KeyRecord, hash: &str, now: Timestamp) -> bool {
    let same: bool = record.secret_hash.as_bytes().ct_eq(hash.as_bytes()).into();
    same && still_good(record, now)
}

/// Whether a key is neither revoked nor expired.
pub fn still_good(record: &KeyRecord, now: Timestamp) -> bool {
    record.revoked.is_none() && record.expires.is_none_or(|expires| now < expires)
}

/// Returns whether the key with this id is still valid.
pub(crate) fn still_holds(id: &str, registry: &Registry, now: Timestamp) -> bool {
    id == BOOTSTRAP || id == LOCAL || registry.key(id).is_some_and(|record| still_good(record, now))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::secret::draw_secret;

    #[test]
    fn drawn_keys_are_new_and_of_one_form() {
        let one = draw_secret();
        let other = draw_secret();
        assert_ne!(one, other);
        assert_eq!(one.len(), 47);
        assert!(
            one.starts_with("inq_") && one[4..].bytes().all(|byte| byte.is_ascii_alphanumeric()),
            "{one}"
        );
        assert_eq!(hash_secret("a"), "ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb");
    }

    #[test]
    fn expired_and_revoked_keys_are_no_good() {
        let hash = hash_secret("a");
        let record = KeyRecord {
            id: "k".into(),
            name: "n".into(),
            secret_hash: hash.clone(),
            role: Role::Admin,
            tenant: None,
            created: Timestamp::EPOCH,
            expires: Some(Timestamp::from_nanos(10)),
            revoked: None,
            push_to: None,
            watches: Default::default(),
        };
        assert!(is_good(&record, &hash, Timestamp::from_nanos(9)));
        assert!(!is_good(&record, &hash, Timestamp::from_nanos(10)));
        assert!(!is_good(&record, &hash_secret("b"), Timestamp::from_nanos(9)));
        assert!(!is_good(
            &KeyRecord { revoked: Some(Timestamp::from_nanos(1)), ..record },
            &hash,
            Timestamp::from_nanos(9)
        ));
    }
}
