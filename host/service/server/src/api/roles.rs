//! Routes that list the roles and describe the caller's key.

use std::sync::Arc;

use inquisitor_access::gate::{Action, Principal};
use inquisitor_api_types::roles::{Me, RoleActions, Roles};
use inquisitor_app::App;
use inquisitor_app::queries::tenants;
use inquisitor_policy::Role;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::Caller;
use super::extract::NoQuery;
use super::problems::Usual;
use crate::problem::Result;

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(roles)).routes(routes!(me))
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

/// Show the key that sent this request, with its role.
///
/// Any key may call this endpoint, except a key that is limited to pushing rows.
#[utoipa::path(
    get, path = "/v1/me", tag = "keys",
    responses((status = 200, description = "The key, its role and what it may do.", body = Me), Usual)
)]
async fn me(Caller(app, principal): Caller, _: NoQuery) -> Result<axum::Json<Me>> {
    let policy = tenants::own_policy(&app, &principal);
    let may = Action::ALL.iter().copied().filter(|action| principal.may(*action));
    let actions = may.map(|action| action.name().to_owned()).collect();
    let Principal { key, role, tenant, watches, .. } = principal;
    Ok(axum::Json(Me { key, role, tenant: tenant.map(String::from), watches, policy, actions }))
}
