//! Finds the key in the headers of a request.

use axum::extract::{MatchedPath, Request};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use http::{HeaderMap, HeaderName, HeaderValue, Method, header};
use inquisitor_access::gate::{AuthError, SESSION_COOKIE, SentCredentials};

use super::cookie::{Cookies, cookie};
use super::site::{is_from_other_site, is_of_this_machine};

/// The routes that accept pushed rows. Only these routes accept Basic credentials and keys that are limited
/// to a manifest.
pub(crate) const PUSH_ROUTES: [&str; 3] =
    ["/v1/inquiries/{id}/rows", "/v1/manifests/{id}/rows", "/api/v2/write"];

/// The maximum length of a key that is accepted. The operator's `API_KEY` need not have the format of a
/// generated key, and the token of an OpenID provider lists a person's groups.
const MAX_KEY: usize = 16 << 10;

static KEY_HEADER: HeaderName = HeaderName::from_static("x-inquisitor-key");

/// Returns the path pattern of the route that matched the request. A push may have a slash after it.
pub(crate) fn route(request: &Request) -> &str {
    let route = request.extensions().get::<MatchedPath>().map_or("", MatchedPath::as_str);
    route.strip_suffix('/').filter(|route| PUSH_ROUTES.contains(route)).unwrap_or(route)
}

/// Whether the request pushes rows.
pub(crate) fn is_push(request: &Request) -> bool {
    request.method() == Method::POST && PUSH_ROUTES.contains(&route(request))
}

/// Returns the `WWW-Authenticate` challenge for a push, because some clients send Basic credentials only when
/// challenged. Returns `None` for browsers, because a browser would prompt for a key and store it. Browsers
/// are recognized by the `Origin` header, which they send with every POST.
pub(crate) fn basic_challenge(request: &Request) -> Option<HeaderValue> {
    if is_push(request) && !request.headers().contains_key(header::ORIGIN) {
        Some(HeaderValue::from_static("Basic realm=\"inquisitor\""))
    } else {
        None
    }
}

/// Returns whether a request carries a key or a session cookie, valid or not.
pub(crate) fn has_key(headers: &HeaderMap) -> bool {
    headers.contains_key(header::AUTHORIZATION)
        || headers.contains_key(&KEY_HEADER)
        || cookie(headers, SESSION_COOKIE).is_some()
}

/// Returns the key in the request's headers. If there is no key, returns the data for the other ways to
/// authenticate: the session cookie, and whether the request is local.
pub(crate) fn sent_credentials(request: &Request, cookies: Cookies) -> SentCredentials<'_> {
    // A browser may have cached Basic credentials after a proxy's challenge. It then adds them to requests
    // that any site causes, so they are not accepted on cross-site requests.
    let takes_basic = is_push(request) && !is_from_other_site(request, None);
    match key_in(request.headers(), takes_basic) {
        Ok(Some(key)) => SentCredentials::Key(key),
        Err(error) => SentCredentials::Unusable(error),
        Ok(None) => {
            let session = match cookies {
                Cookies::Accepted => cookie(request.headers(), SESSION_COOKIE),
                Cookies::Ignored => None,
            };
            SentCredentials::NoKey { session, is_of_this_machine: is_of_this_machine(request) }
        }
    }
}

/// Returns the key of a request that may have no other kind of credentials.
pub(crate) fn bearer(headers: &HeaderMap) -> Option<String> {
    key_in(headers, false).ok().flatten()
}

/// Extracts the key from the headers. The same key may appear twice, but two different keys are an error. An
/// empty key is ignored, because Telegraf sends the header even if it has no token.
fn key_in(headers: &HeaderMap, takes_basic: bool) -> Result<Option<String>, AuthError> {
    let authorized = headers.get_all(header::AUTHORIZATION).iter().map(|value| {
        let value = value.to_str().ok()?.trim();
        let (scheme, rest) = value.split_once(' ').unwrap_or((value, ""));
        match scheme.to_ascii_lowercase().as_str() {
            // InfluxDB clients use the scheme `Token` instead of `Bearer`.
            "bearer" | "token" | "" => Some(rest.trim().to_owned()),
            "basic" => basic_key(rest.trim()).filter(|key| takes_basic || key.is_empty()),
            _ => None,
        }
    });
    let plain = headers.get_all(&KEY_HEADER).iter().map(|value| Some(value.to_str().ok()?.trim().to_owned()));
    let mut found = None;
    for key in authorized.chain(plain).filter(|key| key.as_deref() != Some("")) {
        let key = key.filter(|key| key.len() <= MAX_KEY).ok_or(AuthError::NoGoodKey)?;
        if found.is_some_and(|found| found != key) {
            return Err(AuthError::TwoKeys);
        }
        found = Some(key);
    }
    Ok(found)
}

/// The password of Basic credentials (RFC 7617), or the user name if the password is empty.
fn basic_key(encoded: &str) -> Option<String> {
    let decoded = STANDARD_NO_PAD.decode(encoded.trim_end_matches('=')).ok()?;
    // Split the bytes before decoding them as UTF-8, because the user name may have any encoding.
    let mut parts = decoded.splitn(2, |byte| *byte == b':').map(<[u8]>::trim_ascii);
    let user = parts.next()?;
    let key = parts.next().filter(|password| !password.is_empty()).unwrap_or(user);
    String::from_utf8(key.to_vec()).ok()
}

#[cfg(test)]
mod tests {
    use base64::engine::general_purpose::STANDARD;

    use super::*;

    fn headers(pairs: &[(&'static str, &str)]) -> HeaderMap {
        pairs.iter().map(|(name, value)| (HeaderName::from_static(name), value.parse().unwrap())).collect()
    }

    fn key(pairs: &[(&'static str, &str)]) -> Result<Option<String>, AuthError> {
        key_in(&headers(pairs), false)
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
        for other in ["Basic YTpi", "Digest a", "Digest", "inq_without_a_scheme"] {
            assert_eq!(key(&[("authorization", other)]), Err(AuthError::NoGoodKey), "{other}");
        }
    }

    #[test]
    fn an_empty_key_is_no_key() {
        for empty in ["Token", "Token ", "Bearer", "Basic", "Basic Og==", ""] {
            assert_eq!(key(&[("authorization", empty)]), Ok(None), "{empty}");
            assert_eq!(key(&[("authorization", empty), ("x-inquisitor-key", "a")]), Ok(Some("a".into())));
        }
        assert_eq!(key(&[("x-inquisitor-key", "")]), Ok(None));
    }

    #[test]
    fn the_key_of_basic_credentials_is_the_password_or_else_the_user_name() {
        let basic = |encoded: &str| key_in(&headers(&[("authorization", &format!("Basic {encoded}"))]), true);
        for credentials in [&b"gateway:key"[..], b":key", b"key:", b"key", b"k\xfchl:key", b"a:key\n"] {
            for encoded in [STANDARD.encode(credentials), STANDARD_NO_PAD.encode(credentials)] {
                assert_eq!(basic(&encoded), Ok(Some("key".into())), "{encoded}");
            }
        }
        assert_eq!(basic(&STANDARD.encode("a:b:c")), Ok(Some("b:c".into())));
        assert_eq!(basic("gateway:key"), Err(AuthError::NoGoodKey));
    }
}
