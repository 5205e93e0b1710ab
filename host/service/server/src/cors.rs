//! Cross-origin requests (CORS, in the Fetch Standard of WHATWG): the sites whose pages may call this host.

use std::collections::BTreeSet;
use std::time::Duration;

use http::{HeaderValue, header};
use inquisitor_app::origin::Origin;
use tower_http::cors::{AllowHeaders, AllowMethods, AllowOrigin, CorsLayer};

/// Returns the layer that lets pages of these origins call this host from a browser, or `None` if there are
/// no origins. Such pages must send a key in a header, because they cannot use the session cookie.
pub(crate) fn cross_origin(origins: &[Origin]) -> Option<CorsLayer> {
    if origins.is_empty() {
        return None;
    }
    let origins: BTreeSet<Vec<u8>> =
        origins.iter().map(|origin| String::from(origin.clone()).into_bytes()).collect();
    let is_allowed = move |origin: &HeaderValue, _: &_| origins.contains(origin.as_bytes());
    let layer = CorsLayer::new()
        .allow_origin(AllowOrigin::predicate(is_allowed))
        .allow_methods(AllowMethods::mirror_request())
        .allow_headers(AllowHeaders::mirror_request())
        .expose_headers([header::ETAG, header::LOCATION, header::RETRY_AFTER])
        .max_age(Duration::from_secs(3600));
    Some(layer)
}
