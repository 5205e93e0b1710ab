//! Errors of the API: RFC 9457 problem details, each with a stable `type`.

use axum::Json;
use axum::response::{IntoResponse, Response};
use http::{HeaderValue, StatusCode, header};
use inquisitor_conductor::ConductorError;
use inquisitor_engine::EngineError;
use inquisitor_journal::{JournalError, Refusal};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::violation::{Obstacles, Remedy};

/// A result whose error is a [`Problem`].
pub(crate) type Result<T, E = Problem> = std::result::Result<T, E>;

/// What every problem's `type` begins with. The rest is [`Kind::slug`].
pub(crate) const TYPE_PREFIX: &str = "urn:inquisitor:problem:";

pub(crate) const MEDIA_TYPE: &str = "application/problem+json";

/// An error as a client sees it (RFC 9457, `application/problem+json`).
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[schema(example = json!({
    "type": "urn:inquisitor:problem:not-found",
    "title": "Not found",
    "status": 404,
    "detail": "there is no inquiry 0190b2f0-0000-7000-8000-000000000000"
}))]
pub struct Problem {
    /// What kind of problem it is; stable, for programs.
    #[serde(rename = "type")]
    #[schema(value_type = String)]
    pub kind: Box<str>,
    /// The kind in words.
    #[schema(value_type = String)]
    pub title: Box<str>,
    /// HTTP status.
    pub status: u16,
    /// What happened here, and what to do.
    pub detail: String,
    /// Id of the request; the host's log has it too.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub request: Option<Box<str>>,
    /// Seconds after which asking again makes sense; also the header `Retry-After`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub retry_after: Option<u32>,
    /// What is wrong with a manifest, a component or a request, one by one.
    #[serde(default, skip_serializing_if = "<[_]>::is_empty")]
    #[schema(value_type = Vec<Object>)]
    pub errors: Box<[serde_json::Value]>,
    /// With 403, the commands that would allow it: at most one for each decision that refuses it.
    #[serde(default, skip_serializing_if = "<[_]>::is_empty")]
    #[schema(value_type = Vec<Remedy>)]
    pub remedies: Box<[Remedy]>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::IntoStaticStr)]
#[cfg_attr(test, derive(strum::VariantArray))]
#[strum(serialize_all = "kebab-case")]
pub(crate) enum Kind {
    /// 400: not what the endpoint takes.
    BadRequest,
    /// 401: no key, or not a good one.
    Unauthorized,
    /// 403: the key, the tenant's policy or the host's configuration does not allow it; `errors` says which.
    Forbidden,
    /// 404: missing, or another tenant's.
    NotFound,
    /// 405: the path does not have this method.
    MethodNotAllowed,
    /// 408: the request did not come in time.
    Timeout,
    /// 409: conflicts with something that exists.
    Conflict,
    /// 409: needs a data format that some member of the cluster is not known to read.
    UpgradeIncomplete,
    /// 413: too large.
    TooLarge,
    /// 415: not a content type that is read.
    UnsupportedMediaType,
    /// 422: a manifest with mistakes; `errors` has them.
    InvalidManifest,
    /// 422: a component that cannot be installed; `errors` has why.
    InvalidPlugin,
    /// 422: an idempotency key that was used for something else.
    IdempotencyKeyReused,
    /// 429: too often or too much at once.
    TooManyRequests,
    /// 500: a defect of this host.
    Internal,
    /// 503: the host still loads its plugins. If it compiles them for the first time, that takes minutes.
    Loading,
    /// 503: the cluster cannot commit, or this host is stopping.
    Unavailable,
}

impl Kind {
    /// The end of the problem's `type`.
    pub(crate) fn slug(self) -> &'static str {
        self.into()
    }

    /// The status, and the kind in words.
    pub(crate) fn parts(self) -> (StatusCode, &'static str) {
        match self {
            Self::BadRequest => (StatusCode::BAD_REQUEST, "The request is not what this endpoint takes"),
            Self::Unauthorized => (StatusCode::UNAUTHORIZED, "A good key is needed"),
            Self::Forbidden => (
                StatusCode::FORBIDDEN,
                "The key, the tenant's policy or the host's configuration does not allow it",
            ),
            Self::NotFound => (StatusCode::NOT_FOUND, "Not found"),
            Self::MethodNotAllowed => {
                (StatusCode::METHOD_NOT_ALLOWED, "This is not possible with this method")
            }
            Self::Timeout => (StatusCode::REQUEST_TIMEOUT, "The request did not come in time"),
            Self::Conflict => (StatusCode::CONFLICT, "The request conflicts with the present state"),
            Self::UpgradeIncomplete => (StatusCode::CONFLICT, "Not all members of the cluster are upgraded"),
            Self::TooLarge => (StatusCode::PAYLOAD_TOO_LARGE, "The request is too large"),
            Self::UnsupportedMediaType => {
                (StatusCode::UNSUPPORTED_MEDIA_TYPE, "This content type is not read here")
            }
            Self::InvalidManifest => (StatusCode::UNPROCESSABLE_ENTITY, "The manifest has mistakes"),
            Self::InvalidPlugin => (StatusCode::UNPROCESSABLE_ENTITY, "The component cannot be installed"),
            Self::IdempotencyKeyReused => {
                (StatusCode::UNPROCESSABLE_ENTITY, "The idempotency key was used for something else")
            }
            Self::TooManyRequests => (StatusCode::TOO_MANY_REQUESTS, "Too often, or too much at once"),
            Self::Internal => (StatusCode::INTERNAL_SERVER_ERROR, "Something is wrong with this host"),
            Self::Loading => (StatusCode::SERVICE_UNAVAILABLE, "The host loads its plugins"),
            Self::Unavailable => (StatusCode::SERVICE_UNAVAILABLE, "The host cannot do this now"),
        }
    }
}

/// A problem that a layer found while the body came in. Whoever reads the body gets it as the body's error.
#[derive(Debug, thiserror::Error)]
#[error("{}", .0.detail)]
pub(crate) struct BodyProblem(pub(crate) Problem);

impl Problem {
    /// Whether the host will answer as soon as it has loaded its plugins.
    pub fn is_loading(&self) -> bool {
        self.kind.strip_prefix(TYPE_PREFIX) == Some(Kind::Loading.slug())
    }

    pub(crate) fn new(kind: Kind, detail: impl Into<String>) -> Self {
        let (status, title) = kind.parts();
        Self {
            kind: format!("{TYPE_PREFIX}{}", kind.slug()).into(),
            title: title.into(),
            status: status.as_u16(),
            detail: detail.into(),
            request: None,
            retry_after: None,
            errors: Box::default(),
            remedies: Box::default(),
        }
    }

    pub(crate) fn status_code(&self) -> StatusCode {
        StatusCode::from_u16(self.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
    }

    /// Add when to ask again, as `retry_after` and as the header `Retry-After`.
    pub(crate) fn retry_after(mut self, seconds: u64) -> Self {
        self.retry_after = u32::try_from(seconds).ok();
        self
    }

    pub(crate) fn errors(mut self, errors: Vec<serde_json::Value>) -> Self {
        self.errors = errors.into();
        self
    }

    pub(crate) fn bad_request(detail: impl Into<String>) -> Self {
        Self::new(Kind::BadRequest, detail)
    }

    /// A 403 that lists what refuses the request, and the commands that would allow it.
    pub(crate) fn forbidden(detail: impl Into<String>, obstacles: Obstacles) -> Self {
        let Obstacles { violations, remedies } = obstacles;
        let errors = violations.iter().filter_map(|one| serde_json::to_value(one).ok()).collect();
        Self { errors, remedies: remedies.into(), ..Self::new(Kind::Forbidden, detail) }
    }

    /// The detail and the remedies as one text, for places that take no JSON.
    pub(crate) fn told(self) -> String {
        self.remedies
            .iter()
            .fold(self.detail, |text, remedy| format!("{text}; {}: {}", remedy.by(), remedy.command))
    }

    pub(crate) fn not_found(detail: impl Into<String>) -> Self {
        Self::new(Kind::NotFound, detail)
    }

    pub(crate) fn conflict(detail: impl Into<String>) -> Self {
        Self::new(Kind::Conflict, detail)
    }

    /// A defect or a failing disk. The details go to the log and not to the client.
    pub(crate) fn internal(error: &(dyn std::error::Error + 'static)) -> Self {
        tracing::error!(error, "a request failed");
        Self::new(Kind::Internal, "the host's log has the reason, under the id of this request")
    }
}

/// Cut a text from a request to 100 characters, to quote it in an answer.
pub(crate) fn shortened(text: &str) -> String {
    match text.char_indices().nth(100) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

/// The beginning of a text, with an ellipsis if there is more.
pub(crate) fn cut(text: &str, bytes: usize) -> String {
    if text.len() <= bytes {
        text.to_owned()
    } else {
        format!("{}…", &text[..text.floor_char_boundary(bytes)])
    }
}

impl IntoResponse for Problem {
    fn into_response(self) -> Response {
        let status = self.status_code();
        let mut response = (status, Json(&self)).into_response();
        let headers = response.headers_mut();
        headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(MEDIA_TYPE));
        headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
        if let Some(seconds) = self.retry_after {
            headers.insert(header::RETRY_AFTER, seconds.into());
        }
        if status == StatusCode::UNAUTHORIZED {
            headers.insert(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
        }
        // `with_request` takes it from here and adds the id of the request.
        response.extensions_mut().insert(self);
        response
    }
}

/// Add the id of its request to a problem. If the router or a library answered an error in its own words, it becomes a
/// problem first.
pub(crate) fn with_request(mut response: Response, request: &str) -> Response {
    let problem = response.extensions_mut().remove::<Problem>().or_else(|| bare(&response));
    let Some(problem) = problem else { return response };
    let problem = Problem { request: Some(request.into()), ..problem };
    let mut answer = problem.into_response();
    answer.extensions_mut().remove::<Problem>();
    // Keep the other headers, such as `Allow`, and every challenge.
    answer.headers_mut().remove(header::WWW_AUTHENTICATE);
    let (mut parts, _) = response.into_parts();
    parts.headers.remove(header::CONTENT_LENGTH);
    for (name, value) in answer.headers() {
        parts.headers.insert(name, value.clone());
    }
    Response::from_parts(parts, answer.into_body())
}

/// The problem for an error that has no body, or only plain text.
fn bare(response: &Response) -> Option<Problem> {
    let status = response.status();
    let kind = response.headers().get(header::CONTENT_TYPE);
    let is_text = kind.is_none_or(|kind| kind.as_bytes().starts_with(b"text/plain"));
    if !(is_text && (status.is_client_error() || status.is_server_error())) {
        return None;
    }
    let (kind, detail) = match status {
        StatusCode::NOT_FOUND => {
            (Kind::NotFound, "there is nothing under this path; /openapi.json lists what there is")
        }
        StatusCode::METHOD_NOT_ALLOWED => {
            (Kind::MethodNotAllowed, "the header Allow lists the methods that this path has")
        }
        StatusCode::PAYLOAD_TOO_LARGE => (Kind::TooLarge, "the body is larger than what is read here"),
        StatusCode::UNSUPPORTED_MEDIA_TYPE => {
            (Kind::UnsupportedMediaType, "this content type is not read here")
        }
        StatusCode::REQUEST_TIMEOUT => (Kind::Timeout, "the request did not come in time"),
        StatusCode::SERVICE_UNAVAILABLE => (Kind::Unavailable, "the host cannot answer now"),
        status if status.is_server_error() => (Kind::Internal, "the host's log has the reason"),
        _ => (Kind::BadRequest, "the request cannot be read"),
    };
    Some(Problem::new(kind, detail))
}

impl From<Refusal> for Problem {
    fn from(refusal: Refusal) -> Self {
        let kind = match &refusal {
            Refusal::NoSuchInquiry { .. }
            | Refusal::NoSuchStep { .. }
            | Refusal::NoSuchTenant { .. }
            | Refusal::NoSuchKey { .. }
            | Refusal::NoSuchAlarm { .. }
            | Refusal::NoSuchPause { .. }
            | Refusal::NoSuchPlugin { .. } => Kind::NotFound,
            Refusal::KeyRevoked { .. } => Kind::Unauthorized,
            Refusal::IdempotencyKeyReused { .. } => Kind::IdempotencyKeyReused,
            Refusal::TooMany { .. } => Kind::TooManyRequests,
            Refusal::RowsUnread { .. } => {
                return Self::new(Kind::TooManyRequests, refusal.to_string()).retry_after(5);
            }
            _ => Kind::Conflict,
        };
        Self::new(kind, refusal.to_string())
    }
}

impl From<JournalError> for Problem {
    fn from(error: JournalError) -> Self {
        match &error {
            JournalError::Unavailable(_) => Self::new(Kind::Unavailable, error.to_string()).retry_after(1),
            JournalError::Invalid(_) => Self::new(Kind::TooLarge, error.to_string()),
            JournalError::TooEarly(_) => Self::new(Kind::UpgradeIncomplete, error.to_string()),
            JournalError::Storage(_) | JournalError::Blob { .. } => Self::internal(&error),
        }
    }
}

impl From<ConductorError> for Problem {
    fn from(error: ConductorError) -> Self {
        JournalError::from(error).into()
    }
}

impl From<EngineError> for Problem {
    fn from(error: EngineError) -> Self {
        match error {
            EngineError::Journal(error) => error.into(),
            EngineError::Refused { refusal, .. } => refusal.into(),
            EngineError::Range { message } => Self::bad_request(message),
            EngineError::NoSuchInquiry(id) => Self::not_found(format!("there is no inquiry {id}")),
            other => Self::internal(&other),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn body(response: Response) -> Problem {
        let bytes = axum::body::to_bytes(response.into_body(), 1 << 20).await.unwrap();
        serde_json::from_slice(&bytes).unwrap()
    }

    #[tokio::test]
    async fn a_problem_gets_the_id_of_its_request() {
        let response = Problem::new(Kind::TooManyRequests, "slow down").retry_after(7).into_response();
        let response = with_request(response, "r-1");
        assert_eq!(response.status(), 429);
        assert_eq!(response.headers()[header::RETRY_AFTER], "7");
        assert_eq!(response.headers()[header::CONTENT_TYPE], MEDIA_TYPE);
        let problem = body(response).await;
        assert_eq!((problem.request.as_deref(), problem.retry_after), (Some("r-1"), Some(7)));
        assert_eq!(&*problem.kind, "urn:inquisitor:problem:too-many-requests");
    }

    #[tokio::test]
    async fn errors_of_the_router_become_problems_and_keep_their_headers() {
        let bare = (StatusCode::METHOD_NOT_ALLOWED, [(header::ALLOW, "GET,HEAD")]).into_response();
        let response = with_request(bare, "r-2");
        assert_eq!(response.headers()[header::ALLOW], "GET,HEAD");
        assert_eq!(body(response).await.status, 405);
        let text = (StatusCode::NOT_FOUND, "nothing").into_response();
        assert_eq!(body(with_request(text, "r-3")).await.request.as_deref(), Some("r-3"));
    }

    #[tokio::test]
    async fn answers_that_are_no_problems_stay_as_they_are() {
        let ok = with_request("fine".into_response(), "r");
        assert_eq!(axum::body::to_bytes(ok.into_body(), 100).await.unwrap(), "fine");
        let own = (StatusCode::SERVICE_UNAVAILABLE, Json(serde_json::json!({"status": "not ready"})))
            .into_response();
        let own = with_request(own, "r");
        assert_eq!(own.headers()[header::CONTENT_TYPE], "application/json");
    }

    #[test]
    fn kinds_are_distinct_and_refusals_have_one() {
        let problem = Problem::from(Refusal::NoSuchKey { id: "k".into() });
        assert_eq!((problem.status, problem.detail.as_str()), (404, "there is no key k"));
        assert_eq!(Problem::from(Refusal::Ended).status, 409);
        let unavailable = Problem::from(JournalError::Unavailable("no leader".into()));
        assert_eq!((unavailable.status, unavailable.retry_after), (503, Some(1)));
    }

    #[test]
    fn a_request_that_comes_before_the_upgrade_is_a_conflict_and_not_to_be_retried() {
        let early = Problem::from(EngineError::from(JournalError::TooEarly("member `c` is old".into())));
        assert_eq!(&*early.kind, "urn:inquisitor:problem:upgrade-incomplete");
        assert_eq!(
            (early.status, early.retry_after, early.detail.as_str()),
            (409, None, "member `c` is old")
        );
    }
}
