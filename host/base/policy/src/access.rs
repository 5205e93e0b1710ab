//! The origin of an inquiry, and the access decisions that the ledger records.

use inquisitor_values::{TenantName, Timestamp};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::key::Role;

/// The origin of an inquiry, which identifies who submitted it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(tag = "origin", rename_all = "snake_case")]
#[schema(as = InquiryOrigin)]
pub enum Origin {
    /// A user submitted the inquiry at this host's command line.
    Local,
    /// A client submitted the inquiry with a key.
    Key {
        /// The key's id.
        key: String,
    },
    /// The inquiry comes from a file in the directory of declared manifests.
    Declared {
        /// Path relative to the directory.
        file: String,
    },
}

/// An access decision, as the ledger stores it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Access {
    /// The requested action, such as `inquiry.submit`.
    pub action: String,
    /// Id or name of the object; empty if it does not exist yet.
    pub resource: String,
    /// The tenant that the request concerns.
    pub tenant: Option<TenantName>,
    /// Id of the key; `None` if the caller had no known key.
    pub key: Option<String>,
    /// The key's role.
    pub role: Option<Role>,
    /// Id of the request.
    pub request: String,
    /// Whether the request was allowed.
    pub allowed: bool,
    /// The reason for a refusal, or the reason that the caller gave for an allowed change.
    pub reason: Option<String>,
    /// The number of decisions that this entry represents. It is 1, except that several refusals of callers
    /// without a key may share one entry.
    pub count: u32,
    /// When the decision was made.
    pub at: Timestamp,
}
