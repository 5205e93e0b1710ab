//! Keys: their form, and whose key a request has.

use axum::extract::Request;
use http::{HeaderMap, HeaderName, header};
use inquisitor_conductor::Registry;
use inquisitor_journal::policy::{KeyRecord, Role};
use rand::Rng as _;
use sha2::{Digest, Sha256};
use subtle::ConstantTimeEq as _;

use super::principal::Principal;
use super::session::{SESSION_COOKIE, Session, cookie};
use super::site::is_of_this_machine;
use crate::problem::{Kind, Problem};
use crate::violation::Obstacles;

/// What the ledger calls the key `API_KEY`.
const BOOTSTRAP: &str = "bootstrap";
/// What the ledger calls every client of a host that asks for no key.
const LOCAL: &str = "local";

/// Prefix of every generated key, by which scanners for leaked secrets know it.
const PREFIX: &str = "inq_";
/// Characters after the prefix: 62^43 is just more than 2^256.
const DRAWN: usize = 43;
/// Longest key that is looked at. `API_KEY` may have any form.
const MAX_KEY: usize = 512;

/// The same message for a key that is missing, malformed, unknown, revoked or expired, so that it tells nothing about keys.
pub(crate) const NO_GOOD_KEY: &str =
    "send a key that is good here, as `Authorization: Bearer KEY` or `X-Inquisitor-Key: KEY`";

const FOREIGN_SITE: &str = "this host asks for no key and so answers only what is addressed to it by a loopback name and not sent by \
                            another site's page; set API_KEY to open it to others";

static KEY_HEADER: HeaderName = HeaderName::from_static("x-inquisitor-key");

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

/// Generate a key. It is shown once and never stored.
pub(crate) fn draw_secret() -> String {
    const ALPHABET: &[u8; 62] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
    let mut rng = rand::rng();
    let mut secret = String::with_capacity(PREFIX.len() + DRAWN);
    secret.push_str(PREFIX);
    while secret.len() < PREFIX.len() + DRAWN {
        // Take six bits, and throw them away if they are beyond the alphabet, so that all characters are equally likely.
        let drawn = (rng.next_u32() >> 26) as usize;
        if let Some(&character) = ALPHABET.get(drawn) {
            secret.push(char::from(character));
        }
    }
    secret
}

/// The hash of a key as it is kept: lower-case hex.
pub(crate) fn hash_secret(secret: &str) -> String {
    SecretHash::of(secret).hex()
}

/// Why a request is not let in.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum AuthError {
    /// No key, or none that is good.
    NoGoodKey,
    /// Keys that contradict each other.
    TwoKeys,
    /// The host asks for no key, and the request may come from a page of another site.
    ForeignSite,
}

impl From<AuthError> for Problem {
    fn from(error: AuthError) -> Self {
        match error {
            AuthError::NoGoodKey => Self::new(Kind::Unauthorized, NO_GOOD_KEY),
            AuthError::TwoKeys => {
                Self::bad_request("the request has two keys that are not the same; send one")
            }
            AuthError::ForeignSite => Self::forbidden(FOREIGN_SITE, Obstacles::of_open_host(FOREIGN_SITE)),
        }
    }
}

/// Whether the cookie of a browser counts in place of a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cookies {
    Accepted,
    Ignored,
}

/// Find out whose request this is.
pub(super) fn authenticate(
    sent: &Request,
    cookies: Cookies,
    bootstrap: &[SecretHash],
    registry: &Registry,
    now: i64,
    request: &str,
) -> Result<Principal, AuthError> {
    let principal = |key: &str, role, tenant: Option<&str>| Principal {
        key: key.to_owned(),
        role,
        tenant: tenant.map(str::to_owned),
        request: request.to_owned(),
    };
    let secret = match sent_key(sent.headers())? {
        Some(secret) => SecretHash::of(secret),
        None if !bootstrap.is_empty() => {
            let cookie = cookie(sent.headers(), SESSION_COOKIE).filter(|_| cookies == Cookies::Accepted);
            let session = bootstrap.iter().find_map(|secret| Session::verified(cookie?, &secret.0, now));
            let key = session.ok_or(AuthError::NoGoodKey)?.key;
            return match registry.key(key).filter(|record| still_good(record, now)) {
                Some(record) => Ok(principal(&record.id, record.role, record.tenant.as_deref())),
                None if key == BOOTSTRAP => Ok(principal(BOOTSTRAP, Role::Admin, None)),
                None => Err(AuthError::NoGoodKey),
            };
        }
        None if !is_of_this_machine(sent) => return Err(AuthError::ForeignSite),
        None => return Ok(principal(LOCAL, Role::Admin, None)),
    };
    if bootstrap.iter().any(|bootstrap| bootstrap.is(&secret)) {
        return Ok(principal(BOOTSTRAP, Role::Admin, None));
    }
    let record = good_record(&secret, registry, now).ok_or(AuthError::NoGoodKey)?;
    Ok(principal(&record.id, record.role, record.tenant.as_deref()))
}

/// The cookie for a good key. That of a former `API_KEY` is signed with the former key, and so ends with it.
pub(super) fn sign_in(
    key: &str,
    bootstrap: &[SecretHash],
    registry: &Registry,
    now: i64,
    expires: i64,
) -> Option<String> {
    let secret = SecretHash::of(key);
    if bootstrap.iter().any(|bootstrap| bootstrap.is(&secret)) {
        return Session { key: BOOTSTRAP, expires }.signed(&secret.0);
    }
    Session { key: &good_record(&secret, registry, now)?.id, expires }.signed(&bootstrap.first()?.0)
}

fn good_record<'r>(secret: &SecretHash, registry: &'r Registry, now: i64) -> Option<&'r KeyRecord> {
    let hash = secret.hex();
    registry.key_by_hash(&hash).filter(|record| is_good(record, &hash, now))
}

/// Whether the record has this hash, and is neither revoked nor expired.
fn is_good(record: &KeyRecord, hash: &str, now: i64) -> bool {
    let same: bool = record.secret_hash.as_bytes().ct_eq(hash.as_bytes()).into();
    same && still_good(record, now)
}

/// Whether a key is neither revoked nor expired.
pub(crate) fn still_good(record: &KeyRecord, now: i64) -> bool {
    record.revoked.is_none() && record.expires.is_none_or(|expires| now < expires)
}

/// Whether the key of this id still works.
pub(super) fn still_holds(id: &str, registry: &Registry, now: i64) -> bool {
    id == BOOTSTRAP || id == LOCAL || registry.key(id).is_some_and(|record| still_good(record, now))
}

/// Whether a request has a key or its cookie, good or not.
pub(crate) fn has_key(headers: &HeaderMap) -> bool {
    headers.contains_key(header::AUTHORIZATION)
        || headers.contains_key(&KEY_HEADER)
        || cookie(headers, SESSION_COOKIE).is_some()
}

/// The key in the headers. It may be there twice, but two different keys are an error.
fn sent_key(headers: &HeaderMap) -> Result<Option<&str>, AuthError> {
    let mut found: Option<&str> = None;
    let bearer = headers.get_all(header::AUTHORIZATION).iter().map(|value| {
        let (scheme, key) = value.to_str().ok()?.split_once(' ')?;
        // Clients of InfluxDB, such as Telegraf, write `Token`.
        ["bearer", "token"].iter().any(|known| scheme.eq_ignore_ascii_case(known)).then(|| key.trim())
    });
    let plain = headers.get_all(&KEY_HEADER).iter().map(|value| value.to_str().ok().map(str::trim));
    for key in bearer.chain(plain) {
        let key = key.filter(|key| (1..=MAX_KEY).contains(&key.len())).ok_or(AuthError::NoGoodKey)?;
        if found.is_some_and(|found| found != key) {
            return Err(AuthError::TwoKeys);
        }
        found = Some(key);
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn headers(pairs: &[(&'static str, &'static str)]) -> HeaderMap {
        let mut headers = HeaderMap::new();
        for (name, value) in pairs {
            headers.append(*name, value.parse().unwrap());
        }
        headers
    }

    fn request(pairs: &[(&'static str, &'static str)]) -> Request {
        let mut request = Request::default();
        *request.headers_mut() = headers(pairs);
        request
    }

    fn key(pairs: &[(&'static str, &'static str)]) -> Result<Option<String>, AuthError> {
        sent_key(&headers(pairs)).map(|key| key.map(str::to_owned))
    }

    #[test]
    fn a_key_is_found_in_either_header() {
        assert_eq!(key(&[]), Ok(None));
        assert_eq!(key(&[("authorization", "Bearer a")]), Ok(Some("a".into())));
        assert_eq!(key(&[("authorization", "bearer  a ")]), Ok(Some("a".into())));
        assert_eq!(key(&[("x-inquisitor-key", "a")]), Ok(Some("a".into())));
        assert_eq!(key(&[("authorization", "Bearer a"), ("x-inquisitor-key", "a")]), Ok(Some("a".into())));
    }

    #[test]
    fn contradicting_keys_and_other_schemes_are_refused() {
        assert_eq!(key(&[("authorization", "Bearer a"), ("x-inquisitor-key", "b")]), Err(AuthError::TwoKeys));
        assert_eq!(
            key(&[("authorization", "Bearer a"), ("authorization", "Bearer b")]),
            Err(AuthError::TwoKeys)
        );
        assert_eq!(key(&[("authorization", "Basic YTpi")]), Err(AuthError::NoGoodKey));
        assert_eq!(key(&[("authorization", "Bearer ")]), Err(AuthError::NoGoodKey));
        assert_eq!(key(&[("x-inquisitor-key", "")]), Err(AuthError::NoGoodKey));
    }

    #[test]
    fn drawn_keys_are_new_and_of_one_form() {
        let (one, other) = (draw_secret(), draw_secret());
        assert_ne!(one, other);
        assert_eq!(one.len(), 47);
        assert!(
            one.starts_with("inq_") && one[4..].bytes().all(|byte| byte.is_ascii_alphanumeric()),
            "{one}"
        );
        assert_eq!(hash_secret("a"), "ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb");
    }

    #[test]
    fn pages_of_other_sites_are_not_of_this_machine() {
        let ours = [
            &[("host", "127.0.0.1:8000")][..],
            &[("host", "localhost:8000"), ("origin", "http://localhost:8000")],
            &[("host", "[::1]:8000")],
        ];
        for pairs in ours {
            assert!(is_of_this_machine(&request(pairs)), "{pairs:?}");
        }
        let theirs = [
            &[("host", "rebound.example:8000")][..],
            &[("host", "localhost:8000"), ("origin", "https://evil.example")],
            &[("host", "localhost:8000"), ("origin", "null")],
            &[("host", "localhost.evil.example")],
            &[],
        ];
        for pairs in theirs {
            assert!(!is_of_this_machine(&request(pairs)), "{pairs:?}");
        }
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
            created: 0,
            expires: Some(10),
            revoked: None,
        };
        assert!(is_good(&record, &hash, 9));
        assert!(!is_good(&record, &hash, 10));
        assert!(!is_good(&record, &hash_secret("b"), 9));
        assert!(!is_good(&KeyRecord { revoked: Some(1), ..record }, &hash, 9));
    }
}
