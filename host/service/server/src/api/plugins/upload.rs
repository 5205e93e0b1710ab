//! Uploading plugins.

use axum::Json;
use axum::body::Body;
use axum::response::{IntoResponse as _, Response};
use http::{HeaderMap, HeaderName, StatusCode, header};
use inquisitor_access::error::AppError;
use inquisitor_access::gate::Principal;
use inquisitor_api_types::plugins::{Plugin, Upload};
use inquisitor_api_types::problem::Problem;
use inquisitor_app::App;
use inquisitor_app::admission::plugins::install::Installation;
use inquisitor_app::admission::plugins::pull::Pull;
use inquisitor_app::queries::plugins;
use inquisitor_registry::Login;
use serde::Deserialize;
use utoipa::IntoParams;

use crate::api::auth::Caller;
use crate::api::binary::Binary;
use crate::api::extract::Query;
use crate::api::problems::Usual;
use crate::api::{receive, uploads};
use crate::problem::{HttpError, Result};

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct UploadQuery {
    /// Make the plugin available only to this tenant. If omitted, the plugin is available to all tenants.
    /// This applies only to host-wide keys: a tenant's key always uploads to its own tenant.
    #[param(max_length = 63)]
    tenant: Option<String>,
    /// Replace an uploaded plugin with the same owner, name and version, if there is one. This is meant for
    /// plugins under development. Inquiries that have ended keep the plugin that they ran with.
    #[serde(default)]
    #[param(default = false)]
    replace: bool,
    /// An OCI reference from which the host pulls the plugin and its signatures: `oci://REGISTRY/NAME:TAG` or
    /// `…@sha256:DIGEST`. If this is given, send an empty body.
    from: Option<String>,
}

/// Upload a plugin.
///
/// The host checks, compiles and installs the component. Manifests can use the plugin as soon as the response
/// arrives. Uploading the same bytes again changes nothing. With `Prefer: respond-async`, the host responds
/// as soon as it has received the component, and `Location` leads to the status of the installation.
#[utoipa::path(
    post,
    path = "/v1/plugins",
    tag = "plugins",
    params(
        UploadQuery,
        ("Registry-Authorization" = Option<String>, Header, description = "With `from`: a login for the registry, as for Basic authentication. It is not kept."),
        ("Prefer" = Option<String>, Header, description = "`respond-async`: do not wait for the compiler.", example = "respond-async"),
    ),
    request_body(
        description = "The bytes of a component.",
        content(
            (inline(Binary) = "application/wasm"),
            (inline(Binary) = "application/octet-stream"),
        ),
    ),
    responses(
        (status = 201, description = "It is installed.", body = Plugin, headers(("Location" = String, description = "Path of the plugin."))),
        (status = 200, description = "These bytes were installed before.", body = Plugin, headers(("Location" = String, description = "Path of the plugin."))),
        (status = 202, description = "It is here and will be installed.", body = Upload, headers(
            ("Location" = String, description = "Path of the upload's status."),
            ("Preference-Applied" = String, description = "`respond-async`"),
        )),
        (status = 404, description = "There is no such tenant, or no such reference.", body = Problem, content_type = "application/problem+json"),
        (status = 409, description = "The name and version belong to other bytes, the tag has moved, or the registry fails.", body = Problem, content_type = "application/problem+json"),
        (status = 413, description = "The component is larger than this host takes.", body = Problem, content_type = "application/problem+json"),
        (status = 415, description = "The body is said to be no component.", body = Problem, content_type = "application/problem+json"),
        (status = 422, description = "The component cannot be installed; `errors` has what `inquisitor plugin check` prints.", body = Problem, content_type = "application/problem+json"),
        Usual,
    )
)]
pub(super) async fn upload(
    Caller(app, principal): Caller,
    Query(query): Query<UploadQuery>,
    headers: HeaderMap,
    body: Body,
) -> Result<Response> {
    let tenant = query.tenant.as_deref();
    let replace = query.replace;
    let receive = async {
        let Some(reference) = &query.from else { return receive::component(&app, &headers, body).await };
        axum::body::to_bytes(body, 0)
            .await
            .map_err(|_| HttpError::bad_request("send either a component or `from`"))?;
        let login =
            headers.get("registry-authorization").map(|value| value.to_str().ok().and_then(Login::of_basic));
        let login = login.map(|login| {
            login.ok_or_else(|| {
                HttpError::bad_request("Registry-Authorization is `Basic`, then USER:PASSWORD in Base64")
            })
        });
        Ok(Pull { reference, login: login.transpose()?, tenant, replace }.receive(&app, &principal).await?)
    };
    let installation = Installation::begin(&app, &principal, tenant, replace, receive).await?;
    if !wants_no_wait(&headers) {
        let (status, plugin) = install(&app, &principal, installation).await?;
        return Ok((status, [(header::LOCATION, plugin.location())], Json(plugin)).into_response());
    }
    let Installation { tenant, received, .. } = &installation;
    let id = app.plugins.uploads.begin(tenant.clone(), received.digest.to_string(), received.size);
    let location = format!("/v1/uploads/{id}");
    let upload = app.plugins.uploads.get(&id).map(uploads::view);
    tokio::spawn(async move {
        let result = install(&app, &principal, installation).await.map(|(_, plugin)| plugin);
        app.plugins.uploads.finish(&id, result);
    });
    let headers = [
        (header::LOCATION, location),
        (HeaderName::from_static("preference-applied"), "respond-async".to_owned()),
    ];
    Ok((StatusCode::ACCEPTED, headers, Json(upload)).into_response())
}

async fn install(
    app: &App,
    principal: &Principal,
    installation: Installation,
) -> Result<(StatusCode, Plugin), AppError> {
    let installed = installation.run().await?;
    let status = if installed.is_new { StatusCode::CREATED } else { StatusCode::OK };
    Ok((status, plugins::newly_installed(app, principal, installed.plugin).await?))
}

/// Returns whether the client sent `Prefer: respond-async` (RFC 7240).
fn wants_no_wait(headers: &HeaderMap) -> bool {
    headers
        .get_all("prefer")
        .iter()
        .filter_map(|value| value.to_str().ok())
        .flat_map(|value| value.split([',', ';']))
        .any(|preference| preference.trim().eq_ignore_ascii_case("respond-async"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_preference_is_found_among_others() {
        let with = |value: &str| {
            wants_no_wait(&HeaderMap::from_iter([(
                HeaderName::from_static("prefer"),
                value.parse().unwrap(),
            )]))
        };
        assert!(with("respond-async") && with("wait=10, Respond-Async"));
        assert!(!with("respond-asynchronously") && !wants_no_wait(&HeaderMap::new()));
    }
}
