//! Limits the memory of responses that clients have not read yet. Without this limit, a client could request
//! a lot and read nothing.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use http::{HeaderMap, HeaderValue, StatusCode, Version, header};
use hyper::body::Body as _;
use inquisitor_access::gate::Principal;
use inquisitor_app::App;

use super::slots::OpenConnection;
use crate::credentials::has_key;

/// The memory that each response and its stream need in addition to the body, in KiB.
const EACH: usize = 16;
/// The memory needed to compress one response, in KiB.
const COMPRESSING: usize = 256;
/// The minimum size in bytes of a response that is compressed.
pub(crate) const COMPRESSED_FROM: u64 = 4096;
/// The name of the shared resource in error messages.
const WHAT: &str = "KiB of answers that were not taken yet";
/// The paths of health probes. For these, the status code alone is a useful response.
const PROBES: [&str; 2] = ["/health", "/ready"];

/// Whether the client accepts gzip-compressed responses (RFC 9110, section 12.5.3).
pub(crate) fn accepts_gzip(headers: &HeaderMap) -> bool {
    let lists = headers.get_all(header::ACCEPT_ENCODING).iter().filter_map(|list| list.to_str().ok());
    lists.flat_map(|list| list.split(',')).any(|coding| {
        let (name, weight) = coding.split_once(';').unwrap_or((coding, "q=1"));
        let is_gzip = ["gzip", "x-gzip"].iter().any(|gzip| name.trim().eq_ignore_ascii_case(gzip));
        is_gzip && weight.contains(|digit| ('1'..='9').contains(&digit))
    })
}

/// Removes `Accept-Encoding` unless the client names gzip explicitly. Otherwise the compression layer would
/// also compress the response for `Accept-Encoding: *`, and [`weighed`] would not reserve the memory for
/// that.
pub(crate) fn gzip_or_plain(mut request: Request) -> Request {
    if !accepts_gzip(request.headers()) {
        request.headers_mut().remove(header::ACCEPT_ENCODING);
    }
    request
}

/// Reserves memory for a response until its last byte has been sent. If no memory is available, the response
/// is replaced with one that has no body and so needs no reservation.
pub(crate) async fn weighed(State(app): State<Arc<App>>, request: Request, next: Next) -> Response {
    let holder = request.extensions().get::<Arc<OpenConnection>>().cloned();
    let is_packed = accepts_gzip(request.headers());
    let is_probe = PROBES.contains(&request.uri().path());
    let source = holder.as_ref().map(|holder| holder.source.as_str());
    // A request without a key is handled only if memory can be reserved for its response. Health probes are
    // always answered.
    let is_strange = !is_probe && !has_key(request.headers());
    let stranger = if is_strange && request.version() == Version::HTTP_2 { holder.clone() } else { None };
    let _place =
        match is_strange.then(|| app.budgets.anonymous_responses.take(source, EACH, WHAT)).transpose() {
            Ok(place) => place,
            Err(why) => return thrown_away(source, &why.to_string(), stranger.as_deref()),
        };
    let mut response = next.run(request).await;
    let size = response.body().size_hint();
    let mut kibibytes = EACH + usize::try_from(size.lower() / 1024).unwrap_or(usize::MAX - EACH);
    if is_packed && size.upper().is_none_or(|upper| upper >= COMPRESSED_FROM) {
        kibibytes = kibibytes.saturating_add(COMPRESSING);
    }
    let (shares, whose) = match response.extensions().get::<Principal>() {
        Some(principal) => (&app.budgets.responses, principal.tenant.as_deref()),
        None => (&app.budgets.anonymous_responses, source),
    };
    match shares.take(whose, kibibytes, WHAT) {
        Ok(share) => {
            // The connection keeps the memory reserved until it has sent the last byte.
            response.extensions_mut().insert(Arc::new(share));
            response
        }
        Err(_) if is_probe => response.status().into_response(),
        Err(why) => thrown_away(whose, &why.to_string(), stranger.as_deref()),
    }
}

/// Returns the 503 response that is sent when no memory can be reserved for the real response.
///
/// `stranger` is the request's connection, if the request came over HTTP/2 without a key. That connection is
/// closed unless an earlier request on it had a valid key. Otherwise it could carry a hundred more concurrent
/// requests that each cost as much memory.
fn thrown_away(whose: Option<&str>, why: &str, stranger: Option<&OpenConnection>) -> Response {
    if let Some(holder) = stranger.filter(|holder| !holder.has_shown_key()) {
        holder.taken_away.cancel();
    }
    tracing::debug!(whose, why, "an answer was thrown away");
    let again = [(header::RETRY_AFTER, HeaderValue::from_static("1"))];
    (StatusCode::SERVICE_UNAVAILABLE, again).into_response()
}
