//! Plugins: uploading, looking at and removing them.

mod remove;
mod upload;

use std::sync::Arc;

use axum::Json;
use axum::response::{IntoResponse as _, Response};
use http::{HeaderMap, HeaderValue, StatusCode, header};
use inquisitor_api_types::plugins::{ListQuery, OneQuery, PluginDetails, PluginPage};
use inquisitor_api_types::rollouts::{Rollout, RolloutQuery};
use inquisitor_app::App;
use inquisitor_app::admission::plugins::rollout;
use inquisitor_app::queries::plugins;
use serde::Deserialize;
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::Caller;
use super::binary::Binary;
use super::extract::{Path, Query, has_already};
use super::large;
use super::problems::OfSomething;
use crate::problem::Result;
use remove::{__path_remove, remove};
use upload::{__path_upload, upload};

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new()
        .routes(routes!(list, upload))
        .routes(routes!(details, remove))
        .routes(routes!(component))
        .routes(routes!(schema))
        .routes(routes!(roll_out))
}

/// List plugins.
///
/// Returns the built-in plugins, the plugins that were uploaded for all tenants, and the tenant's own. They
/// are sorted by name, version and digest.
#[utoipa::path(
    get,
    path = "/v1/plugins",
    tag = "plugins",
    params(ListQuery),
    responses((status = 200, description = "A page of plugins.", body = PluginPage), OfSomething)
)]
async fn list(Caller(app, principal): Caller, Query(query): Query<ListQuery>) -> Result<Json<PluginPage>> {
    Ok(Json(plugins::list(&app, &principal, query).await?))
}

/// Show the details of a plugin.
#[utoipa::path(
    get,
    path = "/v1/plugins/{ref}",
    tag = "plugins",
    params(
        ("ref" = String, Path, description = "Digest, `name@version`, or a name or alias for the newest version of it.", example = "thermal-probe@1.0.0"),
        OneQuery,
    ),
    responses((status = 200, description = "All that it says of itself.", body = PluginDetails), OfSomething)
)]
async fn details(
    Caller(app, principal): Caller,
    Path(reference): Path<String>,
    Query(query): Query<OneQuery>,
) -> Result<Json<PluginDetails>> {
    Ok(Json(plugins::details(&app, &principal, &reference, query.tenant.as_deref()).await?))
}

/// Move running inquiries to this version of a plugin.
///
/// The version may be newer or older. The host replays recent rounds with it, moves one continuous inquiry, waits
/// for its first round, and moves the others. If an instrument that worked now fails, they all go back.
#[utoipa::path(
    post,
    path = "/v1/plugins/{ref}/rollout",
    tag = "plugins",
    params(("ref" = String, Path, description = "Digest, `name@version`, or a name or alias."), RolloutQuery),
    responses((status = 200, description = "Each inquiry with its successor, or with the reason why it has none.", body = Rollout), OfSomething)
)]
async fn roll_out(
    Caller(app, principal): Caller,
    Path(reference): Path<String>,
    Query(query): Query<RolloutQuery>,
) -> Result<Json<Rollout>> {
    let principal = principal.within(plugins::scope(&app, &principal, query.tenant.as_deref())?);
    let plugin = plugins::details(&app, &principal, &reference, None).await?.plugin;
    Ok(Json(rollout::run(&app, &principal, &plugin, query).await?))
}

/// Download a plugin's WebAssembly component.
#[utoipa::path(
    get,
    path = "/v1/plugins/{ref}/component",
    tag = "plugins",
    params(
        ("ref" = String, Path, description = "Digest, `name@version`, or a name or alias."),
        OneQuery,
        ("If-None-Match" = Option<String>, Header, description = "`ETag` of an earlier answer."),
    ),
    responses(
        (status = 200, description = "The component.", body = inline(Binary), content_type = "application/wasm", headers(("ETag" = String, description = "Its digest."))),
        (status = 304, description = "The client has it."),
        OfSomething,
    )
)]
async fn component(
    Caller(app, principal): Caller,
    Path(reference): Path<String>,
    Query(query): Query<OneQuery>,
    headers: HeaderMap,
) -> Result<Response> {
    let installed = plugins::readable(&app, &principal, &reference, query.tenant.as_deref()).await?;
    let digest = installed.plugin.digest().to_owned();
    let tag = [(header::ETAG, format!("\"{digest}\""))];
    if has_already(&headers, &digest) {
        return Ok((StatusCode::NOT_MODIFIED, tag).into_response());
    }
    let turn = app.budgets.large_response(principal.sees()).await?;
    let bytes = plugins::component(&app, &installed).await?;
    let description = installed.plugin.description();
    let name = format!("attachment; filename=\"{}-{}.wasm\"", description.name, description.version);
    let headers = [
        (header::CONTENT_TYPE, HeaderValue::from_static("application/wasm")),
        (header::CONTENT_LENGTH, HeaderValue::from(bytes.len())),
        (header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff")),
        (
            header::CONTENT_DISPOSITION,
            HeaderValue::try_from(name).unwrap_or(HeaderValue::from_static("attachment")),
        ),
    ];
    Ok((tag, headers, large::body(turn, bytes.into())).into_response())
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct SchemaQuery {
    /// Which parameters to describe: `session` for those of an instrument in a manifest, or `step` for those
    /// of a step. Defaults to `session`.
    #[param(inline)]
    of: Option<SchemaOf>,
    /// Look up the plugin among those that this tenant's manifests can use. Only for keys that do not belong
    /// to a tenant.
    #[param(max_length = 63)]
    tenant: Option<String>,
}

/// Whether a schema describes the parameters of a session or of a step.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum SchemaOf {
    Session,
    Step,
}

/// Get the JSON Schema of a plugin's parameters.
#[utoipa::path(
    get,
    path = "/v1/plugins/{ref}/schema",
    tag = "plugins",
    params(("ref" = String, Path, description = "Digest, `name@version`, or a name or alias."), SchemaQuery),
    responses((status = 200, description = "The schema, as the plugin gave it.", body = Object, content_type = "application/schema+json"), OfSomething)
)]
async fn schema(
    Caller(app, principal): Caller,
    Path(reference): Path<String>,
    Query(query): Query<SchemaQuery>,
) -> Result<Response> {
    let installed = plugins::readable(&app, &principal, &reference, query.tenant.as_deref()).await?;
    let description = installed.plugin.description();
    let schema = match query.of.unwrap_or(SchemaOf::Session) {
        SchemaOf::Session => &description.parameters_schema,
        SchemaOf::Step => &description.step_parameters_schema,
    };
    Ok(([(header::CONTENT_TYPE, "application/schema+json")], Json(schema).into_response().into_body())
        .into_response())
}
