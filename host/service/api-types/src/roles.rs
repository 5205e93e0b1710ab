//! Roles, and the holder of a key.

use inquisitor_policy::Role;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::policy::Policy;

/// What the keys of a role may do.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RoleActions {
    /// The role.
    pub role: Role,
    /// The actions that a key with this role may perform in its tenant, or in all tenants if the key has no
    /// tenant.
    pub actions: Vec<String>,
}

/// All roles.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Roles {
    /// The roles, the most powerful first.
    pub items: Vec<RoleActions>,
}

/// The role, tenant and permissions of the key that sent the request.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Me {
    /// Id of the key: `bootstrap` for the host's `API_KEY`, `local` if the host asks for no key.
    pub key: String,
    /// The role, which decides what the key may do.
    pub role: Role,
    /// The key's tenant; null if the key is not limited to one tenant.
    pub tenant: Option<String>,
    /// The ids of the manifests to which the role is limited. Absent if the role holds for the whole tenant.
    #[serde(default, skip_serializing_if = "std::collections::BTreeSet::is_empty")]
    pub watches: std::collections::BTreeSet<String>,
    /// The policy of the key's tenant; null if the key has no tenant, or is limited to some watches.
    pub policy: Option<Policy>,
    /// The actions that the key may perform.
    pub actions: Vec<String>,
}
