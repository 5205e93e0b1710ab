//! The write endpoint of InfluxDB 2, so that Telegraf and other clients can push rows. `bucket` is the id of a manifest,
//! whose running inquiry gets the rows; `org` is a tenant.

use std::sync::Arc;

use axum::Json;
use axum::body::Body;
use axum::extract::{MatchedPath, Request};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use http::{HeaderMap, StatusCode, header};
use inquisitor_app::App;
use inquisitor_substrate::file::TextFormat;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::commit::{self, Precision};
use super::manifest;
use crate::api::auth::Caller;
use crate::api::extract::Query;
use crate::problem::{HttpError, Result};

pub(crate) const PATH: &str = "/api/v2/write";

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(write))
}

/// The query parameters of a write, as defined by InfluxDB. Like InfluxDB, the host ignores unknown
/// parameters.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct WriteQuery {
    /// Id of the manifest whose running inquiry gets the rows.
    bucket: String,
    /// The tenant. Defaults to the key's tenant, or to `default` if the key has none.
    org: Option<String>,
    /// The unit of the timestamps.
    #[param(inline)]
    precision: Option<Precision>,
}

/// An error in InfluxDB's format.
#[derive(Debug, Serialize, ToSchema)]
struct InfluxError {
    /// InfluxDB's error code, such as `invalid`, `unauthorized` or `not found`.
    code: &'static str,
    /// A description of the error.
    message: String,
}

/// Push rows through the InfluxDB 2 write API.
///
/// This route serves Telegraf's output `influxdb_v2` and other clients of InfluxDB. It takes line protocol,
/// optionally with gzip, for the running inquiry of a manifest. The key may come as
/// `Authorization: Token KEY`. Errors have InfluxDB's format.
#[utoipa::path(
    post,
    path = "/api/v2/write",
    tag = "inquiries",
    params(WriteQuery),
    request_body(description = "Line protocol; 1 MiB at most, unpacked.", content((String = "text/plain"))),
    responses(
        (status = 204, description = "The points are durable."),
        (status = 400, description = "The request is wrong, or a point cannot be read; `message` says which. After `partial write`, the other points are durable.", body = InfluxError),
        (status = 401, description = "No key, or not a good one.", body = InfluxError),
        (status = 403, description = "The key's role does not allow it.", body = InfluxError),
        (status = 404, description = "There is no such manifest, or it is another tenant's.", body = InfluxError),
        (status = 413, description = "That is too much at once; send less.", body = InfluxError),
        (status = 429, description = "Too often, or the instruments have not read what came before; `Retry-After` says when to come again.", body = InfluxError),
        (status = 500, description = "A defect of this host.", body = InfluxError),
        (status = 503, description = "The inquiry does not run now, or the cluster cannot commit; `Retry-After` says when to come again.", body = InfluxError),
    )
)]
async fn write(
    Caller(app, principal): Caller,
    Query(query): Query<WriteQuery>,
    headers: HeaderMap,
    body: Body,
) -> Result<StatusCode> {
    let sent = async {
        let content = commit::Content::Text(TextFormat::LineProtocol);
        let precision = query.precision.unwrap_or_default();
        commit::receive(&headers, body, content, precision, HttpError::bad_request).await
    };
    manifest::push(&app, &principal, (query.org.as_deref(), &query.bucket), sent).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Middleware that converts this endpoint's problems to InfluxDB's error format. It runs outside the gate, so
/// that the gate's refusals are converted too.
pub(crate) async fn errors(request: Request, next: Next) -> Response {
    let is_influx = request.extensions().get::<MatchedPath>().is_some_and(|path| path.as_str() == PATH);
    let mut response = next.run(request).await;
    if !is_influx {
        return response;
    }
    let Some(error) = response.extensions_mut().remove::<HttpError>() else { return response };
    let code = match error.status().as_u16() {
        401 => "unauthorized",
        403 => "forbidden",
        404 => "not found",
        413 => "request too large",
        429 => "too many requests",
        503 => "unavailable",
        500.. => "internal error",
        _ => "invalid",
    };
    let answer =
        (response.status(), Json(InfluxError { code, message: error.detail().to_owned() })).into_response();
    let (mut parts, _) = response.into_parts();
    parts.headers.remove(header::CONTENT_LENGTH);
    parts.headers.extend(answer.headers().clone());
    Response::from_parts(parts, answer.into_body())
}
