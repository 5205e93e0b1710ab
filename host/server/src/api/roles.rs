//! Roles, and who the holder of a key is.

use std::sync::Arc;

use inquisitor_policy::Role;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::Caller;
use super::extract::NoQuery;
use super::problems::Usual;
use crate::app::App;
use crate::gate::{Action, Principal};
use crate::problem::Result;
use crate::queries::tenants::policy::Policy;

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(roles)).routes(routes!(me))
}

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

/// List roles.
#[utoipa::path(
    get, path = "/v1/roles", tag = "keys",
    responses((status = 200, description = "What each role may do.", body = Roles), Usual)
)]
async fn roles(_: Caller, _: NoQuery) -> axum::Json<Roles> {
    let actions = |role: Role| {
        let may = Action::ALL.iter().copied().filter(|action| action.roles().contains(&role));
        may.map(|action| action.name().to_owned()).collect()
    };
    let items = Role::ALL.into_iter().map(|role| RoleActions { role, actions: actions(role) }).collect();
    axum::Json(Roles { items })
}

/// Show whose key this is.
///
/// Every key may ask, except one that only pushes rows.
#[utoipa::path(
    get, path = "/v1/me", tag = "keys",
    responses((status = 200, description = "The key, its role and what it may do.", body = Me), Usual)
)]
async fn me(Caller(app, principal): Caller, _: NoQuery) -> Result<axum::Json<Me>> {
    let registry = app.conductor.registry();
    let policy = principal
        .sees()
        .and_then(|tenant| registry.tenant(tenant))
        .map(|tenant| Policy::from(&tenant.policy));
    let may =
        Action::ALL.iter().copied().filter(|action| principal.allowed(*action, principal.sees()).is_ok());
    let actions = may.map(|action| action.name().to_owned()).collect();
    let Principal { key, role, tenant, .. } = principal;
    Ok(axum::Json(Me { key, role, tenant, policy, actions }))
}
