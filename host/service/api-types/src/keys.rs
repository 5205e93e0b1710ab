//! API keys.

use std::collections::BTreeSet;

use inquisitor_policy::Role;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::time::Rfc3339;

/// A key, without its secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Key {
    /// Identifier. The ledger names the key by it.
    pub id: String,
    /// A name that describes the key's purpose.
    pub name: String,
    /// The role, which decides what the key may do.
    pub role: Role,
    /// The key's tenant; null if the key is not limited to one tenant.
    pub tenant: Option<String>,
    /// If set, the key may only push rows to the manifest with this id. If null, the key may do everything
    /// that its role allows.
    pub push_to: Option<String>,
    /// The ids of the manifests to which the role is limited. Absent if the role holds for the whole tenant.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub watches: BTreeSet<String>,
    /// When it was created (RFC 3339).
    #[schema(value_type = String)]
    pub created: Rfc3339,
    /// When the key expires (RFC 3339); null if it never expires.
    #[schema(value_type = Option<String>)]
    pub expires: Option<Rfc3339>,
    /// When it was revoked (RFC 3339).
    #[schema(value_type = Option<String>)]
    pub revoked: Option<Rfc3339>,
    /// Whether the key is currently valid.
    pub works: bool,
}

/// The query parameters for listing keys.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ListQuery {
    /// Only keys of this tenant.
    #[param(max_length = 63)]
    pub tenant: Option<String>,
    /// Maximum number of keys on the page.
    #[param(minimum = 1, maximum = 500, default = 50)]
    pub limit: Option<usize>,
    /// The `next` value of the previous page.
    pub cursor: Option<String>,
}

/// The query parameters for revoking a key.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct RevokeQuery {
    /// Whether the keys that were created with this key keep working.
    #[serde(default)]
    pub keep_created_keys: bool,
}

/// The keys that a revocation has ended besides the named one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Revocation {
    /// The keys that were created with the revoked key, directly or through other keys.
    pub also_revoked: Vec<Key>,
}

/// A key that was just created.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CreatedKey {
    /// The secret of the key. Only this response contains it, and the host does not store it.
    #[schema(example = "inq_4fW1c0p8Qm6ZrT2bYs9dXvKj3LhNgEu7AaRoCtPiVwB")]
    pub secret: String,
    /// The key as it is stored, without the secret.
    #[serde(flatten)]
    pub key: Key,
}

/// A key to be created.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewKey {
    /// A name that describes the key's purpose.
    #[schema(example = "nightly calibration", min_length = 1, max_length = 100)]
    pub name: String,
    /// The role, which decides what the key may do. Required unless `push_to` is set. With `push_to`, the
    /// only allowed role is `submitter`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role: Option<Role>,
    /// The id of a manifest. The key may then push rows to that manifest, and do nothing else. The manifest need not exist yet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "fridge", min_length = 1, max_length = 256)]
    pub push_to: Option<String>,
    /// The ids of some manifests. The key then sees only their inquiries. Not for the roles `admin` and `author`.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    #[schema(example = json!(["north"]), max_items = 100)]
    pub watches: BTreeSet<String>,
    /// The new key's tenant. The default is the tenant of the key that sends this request. If that key has no
    /// tenant, the default is `default`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tenant: Option<String>,
    /// Whether the key is host-wide, so that its role applies in all tenants. Only a host-wide key can create such a key.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub all_tenants: bool,
    /// When it expires (RFC 3339). If left out, it never does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "2030-01-01T00:00:00Z", format = DateTime)]
    pub expires: Option<String>,
}
