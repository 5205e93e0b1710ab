//! API keys.

use inquisitor_policy::Role;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::time::Rfc3339;

/// A key, without its secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Key {
    /// Identifier. The ledger names the key by it.
    pub id: String,
    /// What it is for.
    pub name: String,
    /// What it may do.
    pub role: Role,
    /// Its tenant; null for a key above tenants.
    pub tenant: Option<String>,
    /// The id of the manifest that it is limited to; null for a key that may do all that its role allows.
    pub push_to: Option<String>,
    /// When it was created (RFC 3339).
    #[schema(value_type = String)]
    pub created: Rfc3339,
    /// When it expires (RFC 3339); null: never.
    #[schema(value_type = Option<String>)]
    pub expires: Option<Rfc3339>,
    /// When it was revoked (RFC 3339).
    #[schema(value_type = Option<String>)]
    pub revoked: Option<Rfc3339>,
    /// Whether it works now.
    pub works: bool,
}

/// The parameters of the list.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ListQuery {
    /// Only keys of this tenant.
    #[param(max_length = 63)]
    pub tenant: Option<String>,
    /// Keys on a page.
    #[param(minimum = 1, maximum = 500, default = 50)]
    pub limit: Option<usize>,
    /// Where to go on: `next` of the page before.
    pub cursor: Option<String>,
}

/// A key that was just created.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CreatedKey {
    /// The key itself. It is shown this once and kept nowhere.
    #[schema(example = "inq_4fW1c0p8Qm6ZrT2bYs9dXvKj3LhNgEu7AaRoCtPiVwB")]
    pub secret: String,
    /// The key as it is stored, without the secret.
    #[serde(flatten)]
    pub key: Key,
}

/// A key to be created.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewKey {
    /// What it is for.
    #[schema(example = "nightly calibration", min_length = 1, max_length = 100)]
    pub name: String,
    /// What it may do. Required, except with `push_to`, where it can only be `submitter`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role: Option<Role>,
    /// The id of a manifest. The key may then push rows to that manifest, and do nothing else. The manifest need not exist yet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "fridge", min_length = 1, max_length = 256)]
    pub push_to: Option<String>,
    /// Its tenant. If left out, it is the tenant of the key that sends this request. A key above tenants then creates
    /// another key above tenants, or with `push_to` a key of the tenant `default`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tenant: Option<String>,
    /// When it expires (RFC 3339). If left out, it never does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "2030-01-01T00:00:00Z", format = DateTime)]
    pub expires: Option<String>,
}
