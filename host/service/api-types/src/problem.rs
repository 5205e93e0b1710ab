//! Errors of the API: RFC 9457 problem details, each with a stable `type`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::violation::Remedy;

/// The prefix of every problem's `type`. [`ProblemKind::slug`] follows it.
const TYPE_PREFIX: &str = "urn:inquisitor:problem:";

/// An error as a client sees it (RFC 9457, `application/problem+json`).
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[schema(example = json!({
    "type": "urn:inquisitor:problem:not-found",
    "title": "Not found",
    "status": 404,
    "detail": "there is no inquiry 0190b2f0-0000-7000-8000-000000000000"
}))]
pub struct Problem {
    /// A stable identifier of the kind of problem, for programs.
    #[serde(rename = "type")]
    #[schema(value_type = String)]
    pub kind: Box<str>,
    /// A readable name for the kind of problem.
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
    /// Seconds to wait before retrying. The `Retry-After` header has the same value.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub retry_after: Option<u32>,
    /// The individual errors in a manifest, a component or a request.
    #[serde(default, skip_serializing_if = "<[_]>::is_empty")]
    #[schema(value_type = Vec<Object>)]
    pub errors: Box<[serde_json::Value]>,
    /// With status 403, the commands that would make the request allowed. There is at most one command for
    /// each decision that refused the request.
    #[serde(default, skip_serializing_if = "<[_]>::is_empty")]
    #[schema(value_type = Vec<Remedy>)]
    pub remedies: Box<[Remedy]>,
}

/// The kinds of [`Problem`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "kebab-case")]
pub enum ProblemKind {
    /// 400: the request is not valid for the endpoint.
    BadRequest,
    /// 401: the key is missing or invalid.
    Unauthorized,
    /// 403: the key, the tenant's policy or the host's configuration does not allow the request. `errors`
    /// says which of them refused.
    Forbidden,
    /// 404: the resource does not exist, or belongs to another tenant.
    NotFound,
    /// 405: the path does not support this HTTP method.
    MethodNotAllowed,
    /// 408: the request did not come in time.
    Timeout,
    /// 409: the request conflicts with an existing resource.
    Conflict,
    /// 409: the request needs a data format to which the cluster has not switched, or cannot switch yet.
    UpgradeIncomplete,
    /// 412: the resource has changed since the version that `If-Match` names.
    PreconditionFailed,
    /// 413: too large.
    TooLarge,
    /// 415: the content type is not supported.
    UnsupportedMediaType,
    /// 422: the manifest is invalid. `errors` lists the mistakes.
    InvalidManifest,
    /// 422: the component cannot be installed. `errors` gives the reasons.
    InvalidPlugin,
    /// 422: the idempotency key was already used for a different request.
    IdempotencyKeyReused,
    /// 429: a rate limit or a concurrency limit was exceeded.
    TooManyRequests,
    /// 500: the answer needs stored data that are damaged.
    Damaged,
    /// 500: a defect of this host.
    Internal,
    /// 503: the host is still loading its plugins. Loading takes minutes if the host compiles them for the
    /// first time.
    Loading,
    /// 503: the cluster cannot commit, or this host is stopping.
    Unavailable,
}

impl ProblemKind {
    /// Returns the last part of the problem's `type`.
    pub fn slug(self) -> &'static str {
        self.into()
    }

    /// The HTTP status.
    pub fn status(self) -> u16 {
        match self {
            Self::BadRequest => 400,
            Self::Unauthorized => 401,
            Self::Forbidden => 403,
            Self::NotFound => 404,
            Self::MethodNotAllowed => 405,
            Self::Timeout => 408,
            Self::Conflict | Self::UpgradeIncomplete => 409,
            Self::PreconditionFailed => 412,
            Self::TooLarge => 413,
            Self::UnsupportedMediaType => 415,
            Self::InvalidManifest | Self::InvalidPlugin | Self::IdempotencyKeyReused => 422,
            Self::TooManyRequests => 429,
            Self::Damaged | Self::Internal => 500,
            Self::Loading | Self::Unavailable => 503,
        }
    }

    fn title(self) -> &'static str {
        match self {
            Self::BadRequest => "The request is not what this endpoint takes",
            Self::Unauthorized => "A good key is needed",
            Self::Forbidden => "The key, the tenant's policy or the host's configuration does not allow it",
            Self::NotFound => "Not found",
            Self::MethodNotAllowed => "This is not possible with this method",
            Self::Timeout => "The request did not come in time",
            Self::Conflict => "The request conflicts with the present state",
            Self::UpgradeIncomplete => "The cluster has not switched its data format",
            Self::PreconditionFailed => "Somebody else has made a change in the meantime",
            Self::Damaged => "Stored data are damaged",
            Self::TooLarge => "The request is too large",
            Self::UnsupportedMediaType => "This content type is not read here",
            Self::InvalidManifest => "The manifest has mistakes",
            Self::InvalidPlugin => "The component cannot be installed",
            Self::IdempotencyKeyReused => "The idempotency key was used for something else",
            Self::TooManyRequests => "Too often, or too much at once",
            Self::Internal => "Something is wrong with this host",
            Self::Loading => "The host loads its plugins",
            Self::Unavailable => "The host cannot do this now",
        }
    }
}

impl Problem {
    /// A problem with nothing but its kind and its detail.
    pub fn new(kind: ProblemKind, detail: impl Into<String>) -> Self {
        Self {
            kind: format!("{TYPE_PREFIX}{}", kind.slug()).into(),
            title: kind.title().into(),
            status: kind.status(),
            detail: detail.into(),
            request: None,
            retry_after: None,
            errors: Box::default(),
            remedies: Box::default(),
        }
    }

    /// Returns whether the request failed only because the host is still loading its plugins.
    pub fn is_loading(&self) -> bool {
        self.kind.strip_prefix(TYPE_PREFIX) == Some(ProblemKind::Loading.slug())
    }
}
