//! Tenants and their policies.

use std::sync::Arc;

use axum::response::{IntoResponse as _, Response};
use http::{StatusCode, header};
use inquisitor_access::error::AppError;
use inquisitor_access::gate::{Action, no_tenant};
use inquisitor_api_types::page::Page;
use inquisitor_api_types::policy::Policy;
use inquisitor_api_types::problem::Problem;
use inquisitor_api_types::tenants::{ListQuery, NewTenant, Tenant, TenantChange};
use inquisitor_app::App;
use inquisitor_app::queries::tenants;
use inquisitor_journal::{Applied, Command};
use inquisitor_policy as stored;
use inquisitor_policy::MAX_RECORD_BYTES;
use inquisitor_values::{TenantName, Timestamp};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::Caller;
use super::extract::{NoQuery, Path, Query};
use super::json::Json;
use super::problems::{OfSomething, Usual};
use crate::problem::{HttpError, Result};

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(list, create)).routes(routes!(show, replace, remove))
}

const MAX_NAME: usize = 63;
const MAX_DESCRIPTION: usize = 1000;

/// List tenants.
///
/// The tenants are sorted by name. A tenant's key sees only that tenant.
#[utoipa::path(
    get, path = "/v1/tenants", tag = "tenants", params(ListQuery),
    responses((status = 200, description = "A page of tenants.", body = Page<Tenant>), Usual)
)]
async fn list(
    Caller(app, principal): Caller,
    Query(query): Query<ListQuery>,
) -> Result<axum::Json<Page<Tenant>>> {
    Ok(axum::Json(tenants::list(&app, &principal, query).await?))
}

/// Create a tenant.
#[utoipa::path(
    post, path = "/v1/tenants", tag = "tenants", request_body = NewTenant,
    responses(
        (status = 201, description = "It is created.", body = Tenant, headers(("Location" = String, description = "Path of the tenant."))),
        (status = 409, description = "There is one of this name.", body = Problem, content_type = "application/problem+json"),
        (status = 413, description = "The body is too large.", body = Problem, content_type = "application/problem+json"),
        (status = 415, description = "The body is not JSON.", body = Problem, content_type = "application/problem+json"),
        Usual,
    )
)]
async fn create(Caller(app, principal): Caller, _: NoQuery, Json(new): Json<NewTenant>) -> Result<Response> {
    let permit = app.gate.permit(&principal, Action::TenantManage, &new.name, None).await?;
    if !is_name(&new.name) {
        return Err(HttpError::bad_request(format!(
            "`name` is not a tenant's name: at most {MAX_NAME} lower-case letters, digits and hyphens, with a letter or digit \
             at both ends"
        )));
    }
    let tenant = checked(new.name.into(), new.description, &new.policy, Timestamp::now())?;
    let answer = tenants::view(&tenant, &app);
    let at = tenant.created;
    app.gate.commit(permit, Command::CreateTenant { tenant: Box::new(tenant), at }).await?;
    let location = [(header::LOCATION, format!("/v1/tenants/{}", answer.name))];
    Ok((StatusCode::CREATED, location, axum::Json(answer)).into_response())
}

/// Show a tenant.
#[utoipa::path(
    get, path = "/v1/tenants/{name}", tag = "tenants",
    params(("name" = String, Path, description = "Name of the tenant.", example = "acme")),
    responses((status = 200, description = "The tenant.", body = Tenant), OfSomething)
)]
async fn show(
    Caller(app, principal): Caller,
    Path(name): Path<String>,
    _: NoQuery,
) -> Result<axum::Json<Tenant>> {
    Ok(axum::Json(tenants::show(&app, &principal, &name).await?))
}

/// Replace a tenant's description and policy.
///
/// A policy that forbids what a running watch uses is refused. Other inquiries keep the permissions of their submission.
#[utoipa::path(
    put, path = "/v1/tenants/{name}", tag = "tenants", request_body = TenantChange,
    params(("name" = String, Path, description = "Name of the tenant.", example = "acme")),
    responses(
        (status = 200, description = "The tenant as it is now.", body = Tenant),
        (status = 409, description = "A running watch uses what the policy would forbid.", body = Problem, content_type = "application/problem+json"),
        (status = 413, description = "The body is too large.", body = Problem, content_type = "application/problem+json"),
        (status = 415, description = "The body is not JSON.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn replace(
    Caller(app, principal): Caller,
    Path(name): Path<String>,
    _: NoQuery,
    Json(change): Json<TenantChange>,
) -> Result<axum::Json<Tenant>> {
    let before = tenants::find(&app, &principal, &name)?;
    let permit = app.gate.permit(&principal, Action::TenantManage, &name, Some(&before.name)).await?;
    let tenant = checked(before.name.clone(), change.description, &change.policy, before.created)?;
    tenants::narrowing::check(&app, &before, &tenant).await?;
    let answer = tenants::view(&tenant, &app);
    app.gate.commit(permit, Command::UpdateTenant { tenant: Box::new(tenant), at: Timestamp::now() }).await?;
    Ok(axum::Json(answer))
}

/// Remove a tenant, its keys and its plugins.
///
/// The request fails while the tenant has unfinished inquiries. Host-wide keys can still read the tenant's
/// ended inquiries.
#[utoipa::path(
    delete, path = "/v1/tenants/{name}", tag = "tenants",
    params(("name" = String, Path, description = "Name of the tenant.", example = "acme")),
    responses(
        (status = 204, description = "It is removed."),
        (status = 409, description = "It has inquiries that have not ended, or is the default tenant.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn remove(Caller(app, principal): Caller, Path(name): Path<String>, _: NoQuery) -> Result<StatusCode> {
    let name = tenants::find(&app, &principal, &name)?.name;
    let permit = app.gate.permit(&principal, Action::TenantManage, &name, Some(&name)).await?;
    match app
        .gate
        .commit(permit, Command::RemoveTenant { tenant: name.clone(), at: Timestamp::now() })
        .await?
    {
        Applied::AlreadyDone => Err(no_tenant(&name).into()),
        _ => Ok(StatusCode::NO_CONTENT),
    }
}

fn checked(
    name: TenantName,
    description: String,
    policy: &Policy,
    created: Timestamp,
) -> Result<stored::Tenant> {
    if description.chars().count() > MAX_DESCRIPTION {
        return Err(HttpError::bad_request(format!(
            "`description` has more than {MAX_DESCRIPTION} characters"
        )));
    }
    let policy = tenants::policy::to_stored(policy).map_err(|mistakes| AppError::Invalid {
        detail: "the policy has mistakes; `errors` has them all".to_owned(),
        mistakes,
    })?;
    let tenant = stored::Tenant { name, description, policy, created };
    let bytes = serde_json::to_vec(&tenant).map_err(|error| HttpError::internal(&error))?.len();
    if bytes > MAX_RECORD_BYTES {
        let detail = format!("the tenant takes {bytes} bytes to keep; {MAX_RECORD_BYTES} are possible");
        return Err(HttpError::bad_request(detail));
    }
    Ok(tenant)
}

fn is_name(name: &str) -> bool {
    (1..=MAX_NAME).contains(&name.len())
        && name.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-')
        && !name.starts_with('-')
        && !name.ends_with('-')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_plain() {
        for good in ["a", "acme", "team-7", "0"] {
            assert!(is_name(good), "{good}");
        }
        let long = "a".repeat(64);
        for bad in ["", "-a", "a-", "Acme", "a.b", "a/b", "..", "a b", "é", long.as_str()] {
            assert!(!is_name(bad), "{bad}");
        }
    }
}
