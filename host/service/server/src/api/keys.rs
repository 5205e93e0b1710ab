//! Keys: creating, listing and revoking them. Also bars and readmits people.

use std::sync::Arc;

use axum::response::{IntoResponse as _, Response};
use http::{StatusCode, header};
use inquisitor_access::keys;
use inquisitor_access::people::bars;
use inquisitor_api_types::keys::{CreatedKey, Key, ListQuery, NewKey, Revocation, RevokeQuery};
use inquisitor_api_types::page::Page;
use inquisitor_api_types::problem::Problem;
use inquisitor_app::App;
use inquisitor_app::queries;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::Caller;
use super::extract::{NoQuery, Path, Query};
use super::json::Json;
use super::problems::OfSomething;
use crate::problem::Result;

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new()
        .routes(routes!(list, create))
        .routes(routes!(show, revoke))
        .routes(routes!(bar))
        .routes(routes!(readmit))
}

/// List keys.
///
/// The oldest key comes first, and revoked and expired keys are included. A tenant's key sees only the keys
/// of that tenant.
#[utoipa::path(
    get, path = "/v1/keys", tag = "keys", params(ListQuery),
    responses((status = 200, description = "A page of keys.", body = Page<Key>), OfSomething)
)]
async fn list(
    Caller(app, principal): Caller,
    Query(query): Query<ListQuery>,
) -> Result<axum::Json<Page<Key>>> {
    Ok(axum::Json(queries::keys::list(&app, &principal, query).await?))
}

/// Create a key.
///
/// The secret appears only in this response. A tenant's key can create keys only for that tenant.
#[utoipa::path(
    post, path = "/v1/keys", tag = "keys", request_body = NewKey,
    responses(
        (status = 201, description = "It is created.", body = CreatedKey, headers(("Location" = String, description = "Path of the key."))),
        (status = 409, description = "The key conflicts with the cluster's present state.", body = Problem, content_type = "application/problem+json"),
        (status = 413, description = "The body is too large.", body = Problem, content_type = "application/problem+json"),
        (status = 415, description = "The body is not JSON.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn create(Caller(app, principal): Caller, _: NoQuery, Json(new): Json<NewKey>) -> Result<Response> {
    let CreatedKey { secret, key } = keys::create(&app.gate, &principal, new).await?;
    let headers =
        [(header::LOCATION, format!("/v1/keys/{}", key.id)), (header::CACHE_CONTROL, "no-store".to_owned())];
    Ok((StatusCode::CREATED, headers, axum::Json(CreatedKey { secret, key })).into_response())
}

/// Show a key.
#[utoipa::path(
    get, path = "/v1/keys/{id}", tag = "keys",
    params(("id" = String, Path, description = "Id of the key.")),
    responses((status = 200, description = "The key, without its secret.", body = Key), OfSomething)
)]
async fn show(Caller(app, principal): Caller, Path(id): Path<String>, _: NoQuery) -> Result<axum::Json<Key>> {
    Ok(axum::Json(queries::keys::show(&app, &principal, &id).await?))
}

/// Revoke a key.
///
/// The key stops working immediately, but remains in the list of keys. The keys that were created with it are
/// revoked too, except for those that only push rows, and the key that sends this request.
#[utoipa::path(
    delete, path = "/v1/keys/{id}", tag = "keys",
    params(("id" = String, Path, description = "Id of the key."), RevokeQuery),
    responses(
        (status = 200, description = "It is revoked, and so are keys that were created with it.", body = Revocation),
        (status = 204, description = "It is revoked, now or before."),
        OfSomething,
    )
)]
async fn revoke(
    Caller(app, principal): Caller,
    Path(id): Path<String>,
    Query(query): Query<RevokeQuery>,
) -> Result<Response> {
    if query.keep_created_keys {
        keys::revoke_alone(&app.gate, &principal, id).await?;
        return Ok(StatusCode::NO_CONTENT.into_response());
    }
    let also_revoked = keys::revoke(&app.gate, &principal, id).await?;
    if also_revoked.is_empty() {
        return Ok(StatusCode::NO_CONTENT.into_response());
    }
    Ok(axum::Json(Revocation { also_revoked }).into_response())
}

/// Bar a person from every tenant.
///
/// The person can no longer use single sign-on, in whichever groups they are. It takes a key above tenants.
#[utoipa::path(
    post, path = "/v1/keys/{id}/bar", tag = "keys",
    params(("id" = String, Path, description = "Id of the person's account.")),
    responses(
        (status = 204, description = "The person is barred."),
        (status = 409, description = "The key is no account of single sign-on.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn bar(Caller(app, principal): Caller, Path(id): Path<String>, _: NoQuery) -> Result<StatusCode> {
    bars::bar(&app.gate, &principal, &id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Readmit a person.
///
/// A revoked person of single sign-on gets a new account. Lifting a bar takes a key above tenants.
#[utoipa::path(
    post, path = "/v1/keys/{id}/readmit", tag = "keys",
    params(("id" = String, Path, description = "Id of the person's account.")),
    responses(
        (status = 204, description = "The person is readmitted, now or before."),
        (status = 409, description = "The key is no account of single sign-on.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn readmit(Caller(app, principal): Caller, Path(id): Path<String>, _: NoQuery) -> Result<StatusCode> {
    bars::readmit(&app.gate, &principal, &id).await?;
    Ok(StatusCode::NO_CONTENT)
}
