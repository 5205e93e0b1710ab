//! Serves the host under the path of `EXTERNAL_URL`. Routes and handlers know nothing of that path.

use axum::Router;
use axum::extract::{Request, State};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::Response;
use http::header::LOCATION;
use http::{HeaderValue, Uri};

/// Returns a router that answers with and without the prefix, because a proxy may or may not remove it.
pub(crate) fn under(prefix: &str, router: Router) -> Router {
    if prefix.is_empty() {
        return router;
    }
    // A layer of `router` itself would run only after the route is chosen.
    Router::new().fallback_service(router).layer(from_fn_with_state(prefix.to_owned(), translate))
}

async fn translate(State(prefix): State<String>, mut request: Request, next: Next) -> Response {
    if let Some(uri) = without(&prefix, request.uri()) {
        *request.uri_mut() = uri;
    }
    let mut response = next.run(request).await;
    if let Some(location) = response.headers_mut().get_mut(LOCATION)
        && location.as_bytes().starts_with(b"/")
        && let Ok(prefixed) = HeaderValue::from_bytes(&[prefix.as_bytes(), location.as_bytes()].concat())
    {
        *location = prefixed;
    }
    response
}

/// Returns `None` if the path does not begin with the segments of the prefix.
fn without(prefix: &str, uri: &Uri) -> Option<Uri> {
    let rest = uri.path_and_query()?.as_str().strip_prefix(prefix)?;
    let mut parts = uri.clone().into_parts();
    parts.path_and_query = match rest.as_bytes().first() {
        Some(b'/') => rest.parse().ok(),
        Some(b'?') | None => format!("/{rest}").parse().ok(),
        Some(_) => return None,
    };
    Uri::from_parts(parts).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_segments_are_removed() {
        for (path, expected) in [
            ("/lab/v1/me?a=b", Some("/v1/me?a=b")),
            ("/lab", Some("/")),
            ("/lab?a", Some("/?a")),
            ("/labs", None),
            ("/", None),
        ] {
            let found = without("/lab", &path.parse().unwrap()).map(|uri| uri.to_string());
            assert_eq!(found.as_deref(), expected, "{path}");
        }
    }
}
