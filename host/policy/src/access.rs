//! The origin of an inquiry, and the access decisions that the ledger records.

use inquisitor_values::Timestamp;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::key::Role;

/// Who asked for an inquiry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(tag = "origin", rename_all = "snake_case")]
#[schema(as = InquiryOrigin)]
pub enum Origin {
    /// Somebody at the command line of this host.
    Local,
    /// The holder of a key.
    Key {
        /// The key's id.
        key: String,
    },
    /// A file of the directory of declared manifests.
    Declared {
        /// Path relative to the directory.
        file: String,
    },
}

/// An access decision, as the ledger stores it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Access {
    /// What was asked for, as `inquiry.submit`.
    pub action: String,
    /// Id or name of the object; empty if it does not exist yet.
    pub resource: String,
    /// The tenant concerned.
    pub tenant: Option<String>,
    /// Id of the key; `None` if the caller had no known key.
    pub key: Option<String>,
    /// The key's role.
    pub role: Option<Role>,
    /// Id of the request.
    pub request: String,
    /// Whether it was allowed.
    pub allowed: bool,
    /// Why it was refused.
    pub reason: Option<String>,
    /// The number of decisions that this entry represents. It is 1, except that refusals of callers without a
    /// key are counted together.
    pub count: u32,
    /// When the decision was made.
    pub at: Timestamp,
}
