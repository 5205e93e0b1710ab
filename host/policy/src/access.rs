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

/// A decision of gating, as the ledger keeps it.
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
    /// How many decisions this entry stands for: 1, except for refusals of callers without a key, which are counted together.
    pub count: u32,
    /// Nanoseconds since the Unix epoch.
    pub at: Timestamp,
}
