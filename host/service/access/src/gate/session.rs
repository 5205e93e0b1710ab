//! The session cookie of a browser that has signed in with a key. For the cookie of a person, see `person`.
//!
//! The cookie holds the id of a key, an expiry time and an HMAC of both. The host stores no session state, so
//! every member accepts the cookie. The HMAC's key is the hash of `API_KEY`, which never appears in a log or
//! a backup.

use hmac::{Hmac, KeyInit as _, Mac as _};
use inquisitor_values::Timestamp;
use sha2::Sha256;

/// The name of the cookie.
pub const SESSION_COOKIE: &str = "inquisitor-session";

/// The contents of a session cookie.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Session<'a> {
    /// The id of the key.
    pub(super) key: &'a str,
    /// When the session ends.
    pub(super) expires: Timestamp,
}

impl<'a> Session<'a> {
    /// The value of the cookie.
    pub(super) fn signed(&self, secret: &[u8]) -> Option<String> {
        let signature = hex::encode(self.mac(secret)?.finalize().into_bytes());
        Some(format!("{}.{}.{signature}", self.key, self.expires.as_nanos()))
    }

    /// The session of a cookie, if it was signed with `secret` and has not expired.
    pub(super) fn verified(cookie: &'a str, secret: &[u8], now: Timestamp) -> Option<Self> {
        let (claim, signature) = cookie.rsplit_once('.')?;
        let (key, expires) = claim.rsplit_once('.')?;
        let session = Self { key, expires: Timestamp::from_nanos(expires.parse().ok()?) };
        session.mac(secret)?.verify_slice(&hex::decode(signature).ok()?).ok()?;
        if now < session.expires { Some(session) } else { None }
    }

    fn mac(&self, secret: &[u8]) -> Option<Hmac<Sha256>> {
        let claim = format!("{SESSION_COOKIE} {} {}", self.expires.as_nanos(), self.key);
        Some(Hmac::new_from_slice(secret).ok()?.chain_update(claim))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cookie_holds_until_it_expires_and_only_as_it_was_signed() {
        let session = Session { key: "key_1", expires: Timestamp::from_nanos(100) };
        let cookie = session.signed(b"secret").unwrap();
        assert_eq!(Session::verified(&cookie, b"secret", Timestamp::from_nanos(99)), Some(session));
        assert_eq!(Session::verified(&cookie, b"secret", Timestamp::from_nanos(100)), None);
        assert_eq!(Session::verified(&cookie, b"other", Timestamp::from_nanos(99)), None);
        let cut = cookie[..cookie.len() - 2].to_owned();
        for changed in
            [cookie.replace("key_1", "bootstrap"), cookie.replace(".100.", ".999."), cut, "key_1.100.".into()]
        {
            assert_eq!(Session::verified(&changed, b"secret", Timestamp::from_nanos(99)), None, "{changed}");
        }
    }
}
