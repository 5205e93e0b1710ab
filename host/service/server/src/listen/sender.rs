//! Lets a member tell a worker which principal sent a forwarded request. The worker cannot check keys itself,
//! but needs the principal to share its connections and threads fairly between tenants.

use axum::response::Response;
use http::{HeaderName, HeaderValue};
use inquisitor_access::gate::Principal;

/// This header is sent only to workers, which remove it.
static SENDER: HeaderName = HeaderName::from_static("inquisitor-sender");

/// Copies the principal from the response's extensions into the `inquisitor-sender` header.
pub(super) fn tell(response: &mut Response) {
    let json =
        response.extensions().get::<Principal>().and_then(|principal| serde_json::to_vec(principal).ok());
    if let Some(value) = json.and_then(|json| HeaderValue::from_bytes(&json).ok()) {
        response.headers_mut().insert(&SENDER, value);
    }
}

/// Removes the `inquisitor-sender` header and stores its principal in the response's extensions. Returns
/// whether the request had a valid key.
pub(crate) fn learn_sender(response: &mut Response) -> bool {
    let value = response.headers_mut().remove(&SENDER);
    let principal = value.and_then(|value| serde_json::from_slice::<Principal>(value.as_bytes()).ok());
    principal.map(|principal| response.extensions_mut().insert(principal)).is_some()
}
