//! Counts requests for the metrics.

use std::sync::Arc;

use axum::extract::{MatchedPath, Request, State};
use axum::middleware::Next;
use axum::response::Response;
use http::Method;
use inquisitor_app::metrics::{Http, PendingRequest};

/// The label of requests whose path has no route.
const NO_ROUTE: &str = "none";

/// Counts a request. This middleware must be added as a layer of the router. If it wraps the router instead,
/// the matched route is unknown.
pub(crate) async fn count(State(metrics): State<Arc<Http>>, request: Request, next: Next) -> Response {
    let route = request
        .extensions()
        .get::<MatchedPath>()
        .map_or_else(|| NO_ROUTE.to_owned(), |path| path.as_str().to_owned());
    let pending = PendingRequest::begin(metrics, route, method(request.method()));
    let response = next.run(request).await;
    pending.answered(response.status().as_u16());
    response
}

/// Returns the label of a method. Unknown methods share one label, because a client may send any word as the
/// method.
fn method(method: &Method) -> &'static str {
    match *method {
        Method::GET => "GET",
        Method::HEAD => "HEAD",
        Method::POST => "POST",
        Method::PUT => "PUT",
        Method::DELETE => "DELETE",
        Method::PATCH => "PATCH",
        Method::OPTIONS => "OPTIONS",
        _ => "other",
    }
}

#[cfg(test)]
mod tests {
    use axum::Router;
    use axum::body::Body;
    use axum::middleware::from_fn_with_state;
    use axum::routing::get;
    use inquisitor_app::metrics::Metrics;
    use tower::ServiceExt as _;

    use super::*;

    #[tokio::test]
    async fn requests_are_counted_by_route_and_not_by_path() {
        let metrics = Metrics::new().unwrap();
        let router = Router::new()
            .route("/v1/things/{id}", get(|| async { "here" }))
            .fallback(|| async { http::StatusCode::NOT_FOUND })
            .layer(from_fn_with_state(metrics.http.clone(), count));
        for (method, path) in
            [("GET", "/v1/things/1"), ("GET", "/v1/things/2"), ("GET", "/else"), ("BREW", "/v1/things/3")]
        {
            let request = Request::builder().method(method).uri(path).body(Body::empty()).unwrap();
            router.clone().oneshot(request).await.unwrap();
        }
        let text = metrics.text().unwrap();
        for line in [
            "inquisitor_http_requests_total{method=\"GET\",route=\"/v1/things/{id}\",status=\"200\"} 2",
            "inquisitor_http_requests_total{method=\"GET\",route=\"none\",status=\"404\"} 1",
            "inquisitor_http_requests_total{method=\"other\",route=\"/v1/things/{id}\",status=\"405\"} 1",
            "inquisitor_http_requests_in_flight 0",
        ] {
            assert!(text.lines().any(|there| there == line), "{line} is missing:\n{text}");
        }
        assert!(!text.contains("/v1/things/1"));
    }

    #[tokio::test]
    async fn a_request_whose_client_goes_away_is_counted() {
        let metrics = Metrics::new().unwrap();
        let router = Router::new()
            .route("/slow", get(|| async { std::future::pending::<()>().await }))
            .layer(from_fn_with_state(metrics.http.clone(), count));
        let request = Request::builder().uri("/slow").body(Body::empty()).unwrap();
        let answer = router.oneshot(request);
        assert!(futures::FutureExt::now_or_never(answer).is_none());
        let text = metrics.text().unwrap();
        assert!(
            text.contains("inquisitor_http_requests_total{method=\"GET\",route=\"/slow\",status=\"499\"} 1"),
            "{text}"
        );
        assert!(text.contains("inquisitor_http_requests_in_flight 0"));
    }
}
