//! Why a query, a change or a duty has failed.

use inquisitor_api_types::violation::Remedy;
use inquisitor_conductor::ConductorError;
use inquisitor_engine::EngineError;
use inquisitor_journal::{JournalError, Refusal};
use inquisitor_manifest::Diagnostic;
use inquisitor_registry::Error as RegistryError;
use inquisitor_values::text::shorten;
use serde::Serialize;

use crate::obstacle::Obstacles;

/// A result whose error is an [`AppError`].
pub type Result<T, E = AppError> = std::result::Result<T, E>;

/// Why a query, a change or a duty has failed. Each `detail` tells a person what happened, and what to do.
#[derive(Debug, Clone, PartialEq, thiserror::Error)]
#[error("{}", self.detail())]
pub enum AppError {
    /// The input cannot be used.
    Invalid {
        /// What is wrong.
        detail: String,
        /// The individual mistakes, for inputs that can have several.
        mistakes: Vec<Mistake>,
    },
    /// The request has no key, or its key is not valid.
    Unauthenticated(String),
    /// The key, the tenant's policy or the host's configuration forbids the request.
    Forbidden {
        /// What is not allowed.
        detail: String,
        /// The violated rules, and the commands that would make the request allowed.
        obstacles: Obstacles,
    },
    /// The resource is missing, or belongs to another tenant.
    NotFound(String),
    /// The change conflicts with the present state.
    Conflict(String),
    /// The change was meant for a version that somebody else has replaced since.
    Outdated(String),
    /// The change needs a data format to which the cluster has not switched, or cannot switch yet.
    UpgradeIncomplete(String),
    /// The input is too large.
    TooLarge(String),
    /// A manifest has mistakes.
    InvalidManifest {
        /// The first mistake.
        detail: String,
        /// All errors and warnings.
        diagnostics: Vec<Diagnostic>,
    },
    /// A component cannot be installed.
    InvalidPlugin {
        /// The first reason.
        detail: String,
        /// All findings from checking the component.
        findings: Vec<inquisitor_runtime::Finding>,
    },
    /// An idempotency key was used for another submission.
    IdempotencyKeyReused(String),
    /// A rate limit, or a limit on the number of some resource, has been reached.
    LimitReached {
        /// A message that names the limit.
        detail: String,
        /// When to try again, if waiting helps.
        retry_after_seconds: Option<u64>,
    },
    /// The host is still loading its plugins. Loading takes minutes if the host compiles them for the first
    /// time.
    Loading {
        /// A message that describes the progress of loading.
        detail: String,
        /// When to try again.
        retry_after_seconds: u64,
    },
    /// The cluster cannot commit, or this host lacks a resource or is stopping.
    Unavailable {
        /// What is missing.
        detail: String,
        /// When to try again, if that is known.
        retry_after_seconds: Option<u64>,
    },
    /// The answer needs stored data that are damaged.
    Damaged(String),
    /// A bug or a disk failure. The reason appears only in the log.
    Internal,
}

/// One mistake in an input.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Mistake {
    /// What is wrong.
    pub message: String,
    /// The field, if the input has fields.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,
}

impl AppError {
    /// An [`AppError::Invalid`] without a list of mistakes.
    pub fn invalid(detail: impl Into<String>) -> Self {
        Self::Invalid { detail: detail.into(), mistakes: Vec::new() }
    }

    /// An [`AppError::Forbidden`].
    pub fn forbidden(detail: impl Into<String>, obstacles: Obstacles) -> Self {
        Self::Forbidden { detail: detail.into(), obstacles }
    }

    /// An [`AppError::NotFound`].
    pub fn not_found(detail: impl Into<String>) -> Self {
        Self::NotFound(detail.into())
    }

    /// An [`AppError::Conflict`].
    pub fn conflict(detail: impl Into<String>) -> Self {
        Self::Conflict(detail.into())
    }

    /// Creates an [`AppError::LimitReached`] for a temporary limit, with a time to retry.
    pub fn limit_reached(detail: impl Into<String>, retry_after_seconds: u64) -> Self {
        Self::LimitReached { detail: detail.into(), retry_after_seconds: Some(retry_after_seconds) }
    }

    /// Creates an [`AppError::Loading`].
    pub fn loading(detail: impl Into<String>, retry_after_seconds: u64) -> Self {
        Self::Loading { detail: detail.into(), retry_after_seconds }
    }

    /// Creates an [`AppError::Unavailable`] for a temporary condition, with a time to retry.
    pub fn unavailable(detail: impl Into<String>, retry_after_seconds: u64) -> Self {
        Self::Unavailable { detail: detail.into(), retry_after_seconds: Some(retry_after_seconds) }
    }

    /// Logs the cause, which clients must not see, and returns [`AppError::Internal`].
    pub fn internal(error: &(dyn std::error::Error + 'static)) -> Self {
        tracing::error!(error, "a request failed");
        Self::Internal
    }

    /// Returns the message that tells the user what happened and what to do.
    pub fn detail(&self) -> &str {
        match self {
            Self::Invalid { detail, .. }
            | Self::Unauthenticated(detail)
            | Self::Forbidden { detail, .. }
            | Self::NotFound(detail)
            | Self::Conflict(detail)
            | Self::Outdated(detail)
            | Self::Damaged(detail)
            | Self::UpgradeIncomplete(detail)
            | Self::TooLarge(detail)
            | Self::InvalidManifest { detail, .. }
            | Self::InvalidPlugin { detail, .. }
            | Self::IdempotencyKeyReused(detail)
            | Self::LimitReached { detail, .. }
            | Self::Loading { detail, .. }
            | Self::Unavailable { detail, .. } => detail,
            Self::Internal => "the host's log has the reason, under the id of this request",
        }
    }

    /// Returns the commands that would make the refused request allowed.
    pub fn remedies(&self) -> &[Remedy] {
        match self {
            Self::Forbidden { obstacles, .. } => &obstacles.remedies,
            _ => &[],
        }
    }

    /// The detail and the remedies as one text.
    pub fn detail_with_remedies(&self) -> String {
        let mut text = self.detail().to_owned();
        for remedy in self.remedies() {
            text.push_str(&format!("; {}: {}", remedy.by(), remedy.command));
        }
        text
    }
}

/// Truncates a text from a request to 100 characters, so that a response can quote it.
pub fn shortened(text: &str) -> String {
    shorten(text, 100)
}

impl From<Refusal> for AppError {
    fn from(refusal: Refusal) -> Self {
        let detail = refusal.to_string();
        match refusal {
            Refusal::NoSuchInquiry { .. }
            | Refusal::NoSuchStep { .. }
            | Refusal::NoSuchTenant { .. }
            | Refusal::NoSuchKey { .. }
            | Refusal::NoSuchAlarm { .. }
            | Refusal::NoSuchPause { .. }
            | Refusal::NoSuchPlugin { .. } => Self::NotFound(detail),
            Refusal::KeyRevoked { .. } => Self::Unauthenticated(detail),
            Refusal::IdempotencyKeyReused { .. } => Self::IdempotencyKeyReused(detail),
            Refusal::TooMany { .. } => Self::LimitReached { detail, retry_after_seconds: None },
            Refusal::RowsUnread { .. } => Self::limit_reached(detail, 5),
            _ => Self::Conflict(detail),
        }
    }
}

impl From<JournalError> for AppError {
    fn from(error: JournalError) -> Self {
        match &error {
            JournalError::Unavailable(_) => Self::unavailable(error.to_string(), 1),
            JournalError::Invalid(_) => Self::TooLarge(error.to_string()),
            JournalError::TooEarly(_) => Self::UpgradeIncomplete(error.to_string()),
            JournalError::Damaged { .. } => Self::Damaged(error.to_string()),
            JournalError::Storage(_) | JournalError::Blob { .. } => Self::internal(&error),
        }
    }
}

impl From<ConductorError> for AppError {
    fn from(error: ConductorError) -> Self {
        JournalError::from(error).into()
    }
}

impl From<EngineError> for AppError {
    fn from(error: EngineError) -> Self {
        match error {
            EngineError::Journal(error) => error.into(),
            EngineError::Refused { refusal, .. } => refusal.into(),
            EngineError::Damaged { .. } => Self::Damaged(error.to_string()),
            EngineError::Range { message } => Self::invalid(message),
            EngineError::NoSuchInquiry(id) => Self::not_found(format!("there is no inquiry {id}")),
            other => Self::internal(&other),
        }
    }
}

impl From<RegistryError> for AppError {
    fn from(error: RegistryError) -> Self {
        match error {
            RegistryError::Invalid(why) => Self::invalid(why),
            RegistryError::Missing(_) => Self::not_found(error.to_string()),
            RegistryError::Registry(why) => Self::conflict(why),
            RegistryError::Content(why) => Self::InvalidPlugin { detail: why, findings: Vec::new() },
        }
    }
}
