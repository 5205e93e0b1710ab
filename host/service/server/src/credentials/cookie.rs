//! Finds cookies in the headers of a request.

use http::{HeaderMap, header};

/// Whether a browser's session cookie is accepted instead of a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cookies {
    /// A session cookie may authenticate the request.
    Accepted,
    /// Cookies are ignored, so the client must authenticate with a key.
    Ignored,
}

/// Returns the value of the cookie with this name. Skips cookies that are not valid UTF-8, which other
/// programs on the same machine may have set.
pub fn cookie<'h>(headers: &'h HeaderMap, name: &str) -> Option<&'h str> {
    let pairs =
        headers.get_all(header::COOKIE).iter().flat_map(|line| line.as_bytes().split(|byte| *byte == b';'));
    pairs
        .filter_map(|pair| str::from_utf8(pair).ok())
        .find_map(|pair| pair.trim().strip_prefix(name)?.strip_prefix('='))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cookie_is_found_among_others() {
        let line = http::HeaderValue::from_bytes(b"a=\xff; zone-x=1; zone=Europe/Berlin").unwrap();
        let headers = HeaderMap::from_iter([(header::COOKIE, line)]);
        assert_eq!((cookie(&headers, "zone"), cookie(&headers, "one")), (Some("Europe/Berlin"), None));
    }
}
