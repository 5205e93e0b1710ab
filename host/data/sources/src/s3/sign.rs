//! Signs the URL of a request to an object store (AWS Signature Version 4).

use std::time::Duration;

use jiff::Timestamp;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, percent_encode};
use rusty_s3::Method;
use rusty_s3::signing::sign;
use url::Url;

use super::keys::Keys;

/// How long a signature is valid. Short, because the request is sent at once.
const HOLDS_FOR: Duration = Duration::from_secs(300);

/// Returns the signed URL for reading an object.
pub fn signed_get(url: Url, keys: &Keys) -> Url {
    signed(Method::Get, url, keys, &[])
}

/// Returns the signed URL for writing an object. The request must send `content_md5` as its `Content-MD5`
/// header.
pub fn signed_put(url: Url, keys: &Keys, content_md5: &str) -> Url {
    signed(Method::Put, url, keys, &[("content-md5", content_md5)])
}

/// Returns the URL with its signature, or unchanged if there is no key. The URL must be an HTTP or HTTPS URL.
fn signed(method: Method, mut url: Url, keys: &Keys, headers: &[(&str, &str)]) -> Url {
    let Some((name, secret)) = &keys.key else { return url };
    let mut pairs: Vec<(String, String)> = url.query_pairs().into_owned().collect();
    // The signer expects the query parameters to be sorted.
    pairs.sort();
    url.set_query(None);
    url.set_path(&canonical(url.path()));
    let query = pairs.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    let (now, token) = (Timestamp::now(), keys.session_token.as_deref());
    sign(
        &now,
        method,
        url,
        name,
        secret,
        token,
        &keys.region,
        HOLDS_FOR.as_secs(),
        query,
        headers.iter().copied(),
    )
}

/// Returns the canonical path that the store uses to check the signature. All characters except `/` and the
/// unreserved ones (RFC 3986, 2.3) are percent-encoded.
fn canonical(path: &str) -> String {
    const ENCODED: &AsciiSet =
        &NON_ALPHANUMERIC.remove(b'/').remove(b'-').remove(b'.').remove(b'_').remove(b'~');
    percent_encode(&percent_decode_str(path).collect::<Vec<u8>>(), ENCODED).to_string()
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_path_is_encoded_once() {
        assert_eq!(super::canonical("/day=1/a+b%20(%c3%bc)_~-.csv"), "/day%3D1/a%2Bb%20%28%C3%BC%29_~-.csv");
    }
}
