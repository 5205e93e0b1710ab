//! Middleware around every request.

use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::Instant;

use axum::body::Body;
use axum::extract::{MatchedPath, Request, State};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use futures::FutureExt as _;
use http::{Extensions, HeaderMap, HeaderName, HeaderValue, Method, Version, header};
use inquisitor_access::error::AppError;
use inquisitor_access::gate::Principal;
use inquisitor_app::App;
use inquisitor_app::metrics::Metrics;
use inquisitor_values::text::shorten;
use tracing::Instrument as _;

use super::body::{BodyMemory, TimedBody};
use crate::problem::{self, HttpError, Result};

static REQUEST_ID: HeaderName = HeaderName::from_static("x-request-id");
/// The maximum length of a request id that a client chooses.
const MAX_REQUEST_ID: usize = 128;
/// The maximum number of characters of an error's detail text that are logged.
const MAX_WHY: usize = 300;
/// The route for the reports of a site.
pub(crate) const REPORTS: &str = "/v1/link/{tenant}/{site}/reports";
/// The route for the readings of a site, whose link may be very slow.
pub(crate) const DELIVERIES: &str = "/v1/link/{tenant}/{site}/deliveries";
/// The routes for uploads. Only on these routes may a body take unlimited time, provided that data keep arriving.
const UPLOADS: [(&Method, &str); 3] =
    [(&Method::POST, "/v1/plugins"), (&Method::PUT, "/plugins"), (&Method::POST, DELIVERIES)];

/// The id of a request. It is the id that the client sent if that is valid, and a generated id otherwise.
#[derive(Debug, Clone)]
pub struct RequestId(Arc<str>);

impl RequestId {
    /// Returns the request id stored in these extensions. The id is empty only if the request has not passed
    /// through `outermost`.
    pub fn of(extensions: &Extensions) -> &str {
        extensions.get::<Self>().map_or("", |id| &id.0)
    }

    /// Returns the id.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    fn of_headers(headers: &HeaderMap) -> Self {
        let chosen = headers.get(&REQUEST_ID).and_then(|value| value.to_str().ok());
        let good = |id: &&str| {
            (1..=MAX_REQUEST_ID).contains(&id.len()) && id.bytes().all(|byte| byte.is_ascii_graphic())
        };
        match chosen.filter(good) {
            Some(id) => Self(id.into()),
            None => Self(uuid::Uuid::now_v7().to_string().into()),
        }
    }
}

/// Assigns an id to the request, writes the access log, and adds the id to problem responses.
pub(crate) async fn outermost(mut request: Request, next: Next) -> Response {
    let began = Instant::now();
    let id = RequestId::of_headers(request.headers());
    request.extensions_mut().insert(id.clone());
    let method = request.method().clone();
    let route = request.extensions().get::<MatchedPath>().cloned();
    // Log the route instead of the path, because a path may be long or contain data that do not belong in a
    // log.
    let route = route.as_ref().map_or("none", MatchedPath::as_str);
    let span = tracing::info_span!("request", request = &*id.0, %method, route);
    let response = match which_host(&request) {
        Ok(()) => next.run(request).instrument(span.clone()).await,
        Err(error) => error.into_response(),
    };
    let why: Option<String> =
        response.extensions().get::<HttpError>().map(|error| shorten(error.detail(), MAX_WHY));
    let mut response = problem::with_request(response, &id.0);
    let is_frequent = method.is_safe() || [REPORTS, DELIVERIES].contains(&route);
    span.in_scope(|| log(is_frequent, &response, why.as_deref(), began));
    if let Ok(value) = HeaderValue::from_str(&id.0) {
        response.headers_mut().insert(REQUEST_ID.clone(), value);
    }
    response.headers_mut().insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    response
}

/// Checks that an HTTP/1.1 request has exactly one `Host` header (RFC 9112, section 3.2). With two such
/// headers, a proxy and this host might use different ones.
fn which_host(request: &Request) -> Result<()> {
    let said = request.headers().get_all(header::HOST).iter().count();
    let must_say = request.version() == Version::HTTP_11;
    match said {
        0 if must_say => {
            Err(HttpError::bad_request("the header Host is missing; HTTP/1.1 requests have one"))
        }
        0 | 1 => Ok(()),
        _ => Err(HttpError::bad_request("the header Host is there more than once; send one")),
    }
}

/// Writes a line of the access log. Reads and the requests of sites are frequent, so their successes are logged only at
/// debug level.
fn log(is_frequent: bool, response: &Response, why: Option<&str>, began: Instant) {
    let status = response.status();
    let who = response.extensions().get::<Principal>();
    let key = who.map(|who| who.key.as_str());
    let tenant = who.and_then(|who| who.tenant.as_deref());
    let took_ms = began.elapsed().as_secs_f64() * 1000.0;
    let status = status.as_u16();
    if status >= 500 {
        tracing::warn!(status, key, tenant, took_ms, why, "answered");
    } else if key.is_none() {
        // Log at debug level only, because unauthenticated clients could otherwise fill the disk with
        // refusals. The metrics count these requests.
        tracing::debug!(status, took_ms, why, "answered a request that was not let in");
    } else if status >= 400 || !is_frequent {
        tracing::info!(status, key, tenant, took_ms, why, "answered");
    } else {
        tracing::debug!(status, key, tenant, took_ms, "answered");
    }
}

/// Turns a panic into a 500 response, so that a bug affects only the request that triggered it.
pub(crate) async fn panics(State(metrics): State<Arc<Metrics>>, request: Request, next: Next) -> Response {
    match AssertUnwindSafe(next.run(request)).catch_unwind().await {
        Ok(response) => response,
        Err(panic) => {
            metrics.panicked();
            let message = panic
                .downcast_ref::<&str>()
                .copied()
                .or_else(|| panic.downcast_ref::<String>().map(String::as_str))
                .unwrap_or("no message");
            tracing::error!(panic = message, "a request met a defect");
            HttpError::App(AppError::Internal).into_response()
        }
    }
}

/// Limits the number of concurrent requests, and the time that a request body may take to arrive. Health
/// probes bypass this layer, because they matter most when the host is busy.
pub async fn bounded(State(app): State<Arc<App>>, request: Request, next: Next) -> Response {
    let tenant = request.extensions().get::<Principal>().and_then(|principal| principal.tenant.as_deref());
    let _place = match app.budgets.requests.take(tenant, 1, "requests under way") {
        Ok(place) => place,
        Err(detail) => {
            return HttpError::App(AppError::limit_reached(detail.to_string(), 1)).into_response();
        }
    };
    let route = request.extensions().get::<MatchedPath>().map_or("", MatchedPath::as_str);
    let is_upload = UPLOADS.contains(&(request.method(), route));
    let whole = if is_upload { None } else { Some(app.config.body_timeout) };
    let taken = Arc::default();
    let weighed = if is_upload {
        None
    } else {
        Some(BodyMemory {
            memory: app.budgets.bodies.clone(),
            tenant: tenant.map(str::to_owned),
            taken: Arc::clone(&taken),
        })
    };
    let idle = app.config.header_timeout;
    let response = next.run(request.map(|body: Body| TimedBody::wrap(body, idle, whole, weighed))).await;
    drop(taken);
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    fn id(value: &'static str) -> String {
        let headers = HeaderMap::from_iter([(REQUEST_ID.clone(), HeaderValue::from_static(value))]);
        RequestId::of_headers(&headers).0.to_string()
    }

    #[test]
    fn a_good_id_is_taken_and_any_other_replaced() {
        assert_eq!(id("order-42/7"), "order-42/7");
        for bad in ["", "two words", "tab\tbed"] {
            assert_eq!(id(bad).len(), 36, "{bad:?}");
        }
        let long: &'static str = "x".repeat(129).leak();
        assert_eq!(id(long).len(), 36);
        assert_eq!(id(&long[1..]), long[1..]);
    }
    #[tokio::test]
    async fn a_panic_is_a_problem_with_the_id_of_the_request() {
        use axum::middleware::{from_fn, from_fn_with_state};
        use tower::ServiceExt as _;

        async fn defect() {
            panic!("a defect with a secret in it")
        }
        let router = axum::Router::<()>::new()
            .route("/", axum::routing::get(defect))
            .layer(from_fn_with_state(Metrics::new().unwrap(), panics))
            .layer(from_fn(outermost));
        let request =
            Request::get("/").header("host", "x").header("x-request-id", "r-1").body(Body::empty()).unwrap();
        let response = router.oneshot(request).await.unwrap();
        assert_eq!(response.status(), 500);
        let text = axum::body::to_bytes(response.into_body(), 4096).await.unwrap();
        let problem: inquisitor_api_types::problem::Problem = serde_json::from_slice(&text).unwrap();
        assert_eq!(problem.request.as_deref(), Some("r-1"));
        assert!(!problem.detail.contains("secret"), "{problem:?}");
    }
}
