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
    /// What its keys may do in their tenant, or in all tenants if the key has none.
    pub actions: Vec<String>,
}

/// All roles.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Roles {
    /// The roles, the most powerful first.
    pub items: Vec<RoleActions>,
}

/// What this host knows of the key that a request came with.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Me {
    /// Id of the key: `bootstrap` for the host's `API_KEY`, `local` if the host asks for no key.
    pub key: String,
    /// What it may do.
    pub role: Role,
    /// Its tenant; null for a key above tenants.
    pub tenant: Option<String>,
    /// The policy of its tenant; null for a key above tenants.
    pub policy: Option<Policy>,
    /// The actions that it may do.
    pub actions: Vec<String>,
}
