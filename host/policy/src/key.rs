//! Keys and their roles.

use inquisitor_values::Timestamp;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The maximum number of keys, revoked ones included.
pub const MAX_KEYS: usize = 100_000;

/// What a key may do.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// Everything in its tenant; without a tenant, everything.
    Admin,
    /// Runs the service: inquiries of its tenant, plugins of everybody, declared manifests; no tenants and no keys.
    Operator,
    /// Submits, validates, watches and cancels inquiries of its tenant.
    Submitter,
    /// Uploads and removes plugins of its tenant, and validates manifests with them.
    Author,
    /// Reads everything of its tenant, keys and policy included, and changes nothing.
    Auditor,
    /// Reads the inquiries of its tenant, acknowledges their alarms and pauses them.
    Responder,
}

impl Role {
    /// All of them.
    pub const ALL: [Self; 6] =
        [Self::Admin, Self::Operator, Self::Submitter, Self::Author, Self::Auditor, Self::Responder];

    /// The word in manifests, in the API and in the ledger.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Admin => "admin",
            Self::Operator => "operator",
            Self::Submitter => "submitter",
            Self::Author => "author",
            Self::Auditor => "auditor",
            Self::Responder => "responder",
        }
    }
}

/// A key as it is stored. Its secret is shown only once, to the key's creator.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyRecord {
    /// Identifier, public.
    pub id: String,
    /// What it is for.
    pub name: String,
    /// SHA-256 of the secret, lower-case hex.
    pub secret_hash: String,
    /// What it may do.
    pub role: Role,
    /// The key's tenant, or `None` for a key that is not limited to one tenant.
    pub tenant: Option<String>,
    /// When it was created.
    pub created: Timestamp,
    /// When it stops working by itself.
    pub expires: Option<Timestamp>,
    /// When it was revoked.
    pub revoked: Option<Timestamp>,
    /// The id of a manifest of its tenant. If there is one, the key may push rows to that manifest, and do nothing else.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub push_to: Option<String>,
}
