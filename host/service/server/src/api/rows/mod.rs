//! Routes that push rows to inquiries whose substrate accepts pushes.
//!
//! Three routes lead to [`commit::keep`]: by inquiry id, by manifest id, and InfluxDB's write endpoint.

mod commit;
mod form;
mod influx;
mod manifest;

use std::sync::Arc;

use axum::Json;
use axum::body::Body;
use axum::routing::post;
use http::{HeaderMap, header};
use inquisitor_access::gate::Action;
use inquisitor_api_types::problem::Problem;
use inquisitor_api_types::rows::Pushed;
use inquisitor_app::App;
use inquisitor_app::queries::{inquiries, pushes};
use inquisitor_substrate::file::TextFormat;
use serde::Deserialize;
use utoipa::IntoParams;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use self::commit::is_conflict;
use super::auth::{Caller, Named};
use super::binary::Binary;
use super::extract::{Path, Query, content_type, expect_type};
use super::problems::OfSomething;
use crate::problem::{HttpError, Result};
use commit::{Content, Precision, Sent, keep};

#[cfg(test)]
pub(crate) use influx::PATH as INFLUX_PATH;
pub(crate) use influx::errors as influx_errors;

/// The content types in which rows can be pushed, each with its format.
const TYPES: [(&str, Content); 7] = [
    ("application/jsonl", Content::Text(TextFormat::Json)),
    ("application/x-ndjson", Content::Text(TextFormat::Json)),
    ("application/json", Content::Text(TextFormat::Json)),
    ("text/csv", Content::Text(TextFormat::Delimited)),
    ("text/tab-separated-values", Content::Text(TextFormat::Delimited)),
    ("text/plain", Content::Text(TextFormat::LineProtocol)),
    ("application/octet-stream", Content::Binary),
];

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new()
        .routes(routes!(push))
        .routes(routes!(push_to_manifest))
        // Some senders add a slash to each address, and follow no redirect.
        .route("/v1/inquiries/{id}/rows/", post(push))
        .route("/v1/manifests/{id}/rows/", post(push_to_manifest))
        .merge(influx::routes())
}

/// The query parameters of a push. Unknown parameters are ignored, because gateways add their own, such as
/// `event=up`.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct PushQuery {
    /// The unit of the timestamps, if the body is in line protocol.
    #[param(inline)]
    precision: Option<Precision>,
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct TenantQuery {
    /// The tenant. Defaults to the key's tenant, or to `default` if the key has none.
    tenant: Option<String>,
}

async fn sent(mut headers: HeaderMap, query: PushQuery, body: Body) -> Result<Sent> {
    let encoding = headers.remove(header::CONTENT_ENCODING);
    let stated = content_type(&headers)?;
    let is_form = stated.as_deref() == Some(form::TYPE);
    let types = TYPES.map(|(name, _)| name);
    expect_type(&headers, if is_form { &[form::TYPE] } else { &types })?;
    headers.extend(encoding.map(|encoding| (header::CONTENT_ENCODING, encoding)));
    let content = match TYPES.into_iter().find(|(name, _)| Some(*name) == stated.as_deref()) {
        Some((_, content)) => content,
        None if is_form => Content::Text(TextFormat::Json),
        None => Content::Unstated,
    };
    let precision = query.precision.unwrap_or_default();
    let mut sent =
        commit::receive(&headers, body, content, precision, HttpError::UnsupportedMediaType).await?;
    // `curl` gives this type to everything, and JSON is read under every type.
    if is_form && !matches!(sent.body.trim_ascii_start().first(), Some(b'{' | b'[')) {
        sent.body = form::as_json(&sent.body).ok_or_else(|| {
            let detail = format!(
                "the body has no form fields, although its type says so; send {}",
                types.join(" or ")
            );
            HttpError::UnsupportedMediaType(detail)
        })?;
    }
    Ok(sent)
}

/// Push rows to an inquiry.
///
/// The rows are stored durably before the response is sent. Every instrument with a `probeInterval` reads
/// them in its next round. A row without `time` or `timestamp` gets the time of its arrival. If another
/// inquiry has taken over, the rows go to that inquiry.
///
/// The host keeps every readable row, and records each unreadable row as a loss. The response is then 200
/// with `errors`. The response is 400 if no row could be read. For line protocol, any unreadable row gives
/// 400, with a message that begins with `partial write`.
#[utoipa::path(
    post,
    path = "/v1/inquiries/{id}/rows",
    tag = "inquiries",
    params(("id" = String, Path, description = "Id of the inquiry, or of its manifest."), PushQuery),
    request_body(
        description = "JSON, CSV or InfluxDB's line protocol, gzip or not, the fields of a form, or one binary message; 1 MiB at most, unpacked.",
        content(
            (String = "application/jsonl"),
            (Object = "application/json"),
            (String = "application/x-ndjson"),
            (String = "text/csv"),
            (String = "text/plain"),
            (inline(Binary) = "application/octet-stream"),
        ),
    ),
    responses(
        (status = 200, description = "The rows that could be read are kept.", body = Pushed),
        (status = 409, description = "The inquiry has ended, or takes no rows.", body = Problem, content_type = "application/problem+json"),
        (status = 413, description = "That is too much at once.", body = Problem, content_type = "application/problem+json"),
        (status = 415, description = "The rows are of no form that is read here.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn push(
    Caller(app, principal): Caller,
    Named(id): Named,
    Query(query): Query<PushQuery>,
    headers: HeaderMap,
    body: Body,
) -> Result<Json<Pushed>> {
    let (inquiry, mut permit) = inquiries::look_up(&app, &principal, Action::InquiryPush, &id).await?;
    let sent = sent(headers, query, body).await?;
    loop {
        let newest = pushes::recipient(&app, &principal, &id).await?;
        let kept = keep(&app, &principal, permit, (&inquiry.tenant, &newest), sent.clone()).await;
        if !kept.as_ref().is_err_and(is_conflict) {
            return kept.map(Json);
        }
        // Another member may have started a successor of this inquiry in the meantime, so catch up and check.
        if pushes::is_still_recipient(&app, &id, &newest).await? {
            return kept.map(Json);
        }
        permit = app.gate.permit(&principal, Action::InquiryPush, &id, Some(&inquiry.tenant)).await?;
    }
}

/// Push rows to the running inquiry of a manifest.
///
/// The address stays the same when the manifest is edited or submitted again, so it suits a gateway's
/// webhook. The body is the same as for `POST /v1/inquiries/{id}/rows`.
#[utoipa::path(
    post,
    path = "/v1/manifests/{id}/rows",
    tag = "inquiries",
    params(("id" = String, Path, description = "The manifest's `id`."), TenantQuery, PushQuery),
    request_body(
        description = "JSON, CSV or InfluxDB's line protocol, gzip or not, the fields of a form, or one binary message; 1 MiB at most, unpacked.",
        content((Object = "application/json"), (String = "application/jsonl"), (String = "text/csv"), (String = "text/plain"), (inline(Binary) = "application/octet-stream")),
    ),
    responses(
        (status = 200, description = "The rows that could be read are kept.", body = Pushed),
        (status = 409, description = "The inquiry takes no rows.", body = Problem, content_type = "application/problem+json"),
        (status = 413, description = "That is too much at once.", body = Problem, content_type = "application/problem+json"),
        (status = 415, description = "The rows are of no form that is read here.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn push_to_manifest(
    Caller(app, principal): Caller,
    Path(id): Path<String>,
    Query(TenantQuery { tenant }): Query<TenantQuery>,
    Query(query): Query<PushQuery>,
    headers: HeaderMap,
    body: Body,
) -> Result<Json<Pushed>> {
    manifest::push(&app, &principal, (tenant.as_deref(), &id), sent(headers, query, body)).await.map(Json)
}
