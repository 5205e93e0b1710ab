//! Reads `If-Match`, with which a client replaces only the version that it has seen (RFC 9110, 13.1.1).

use http::HeaderMap;
use http::header::IF_MATCH;

use crate::problem::{HttpError, Result};

/// Returns the revision that the request may replace, or `None` if it may replace any.
pub(super) fn expected(headers: &HeaderMap) -> Result<Option<String>> {
    let mut values = headers.get_all(IF_MATCH).iter();
    let Some(value) = values.next().filter(|value| *value != "*") else { return Ok(None) };
    let text = value.to_str().unwrap_or_default().trim();
    // A proxy that compresses the response makes its `ETag` weak.
    let revision = text.trim_start_matches("W/").trim_matches('"');
    if revision.is_empty() || revision.contains([',', '"']) || values.next().is_some() {
        return Err(HttpError::bad_request("the header If-Match must have one revision, in quotes"));
    }
    Ok(Some(revision.to_owned()))
}
