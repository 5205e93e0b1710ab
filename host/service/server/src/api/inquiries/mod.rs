//! Inquiries: submitting, watching and cancelling them, and their findings.

mod form;
mod submit;

use std::sync::Arc;

use axum::Json;
use axum::response::{IntoResponse as _, Response};
use bytes::Bytes;
use http::{StatusCode, header};
use inquisitor_api_types::inquiries::{
    FindingDocument, InquiryDetails, InquirySummary, ListQuery, NewAnswer, StepLogs,
};
use inquisitor_api_types::page::Page;
use inquisitor_api_types::problem::Problem;
use inquisitor_app::queries::inquiries::{self, Retained};
use inquisitor_app::{App, admission};
use inquisitor_conductor::SummaryStage;
use serde::Deserialize;
use utoipa::IntoParams;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::{Caller, Named};
use super::extract::{NoQuery, Path, Query, QueryAndInputs};
use super::json;
use super::problems::{OfSomething, Usual};
use crate::problem::{HttpError, Result};
use submit::{__path_submit, submit};

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new()
        .routes(routes!(list, submit))
        .merge(submit::routes())
        .routes(routes!(details, remove))
        .routes(routes!(cancel))
        .routes(routes!(answer))
        .routes(routes!(findings))
        .routes(routes!(manifest))
        .routes(routes!(logs))
}

/// List inquiries, newest first.
///
/// With filters, a page may be short even if another page follows.
#[utoipa::path(
    get,
    path = "/v1/inquiries",
    tag = "inquiries",
    params(
        ListQuery,
        ("input.NAME" = Option<String>, Query, description = "Lists only inquiries whose input `NAME` has this value."),
    ),
    responses((status = 200, description = "A page of inquiries.", body = Page<InquirySummary>), Usual)
)]
async fn list(
    Caller(app, principal): Caller,
    QueryAndInputs(query, inputs): QueryAndInputs<ListQuery>,
) -> Result<Json<Page<InquirySummary>>> {
    Ok(Json(inquiries::list(&app, &principal, ListQuery { inputs, ..query }).await?))
}

/// Show an inquiry with its instruments, steps and finding.
#[utoipa::path(
    get,
    path = "/v1/inquiries/{id}",
    tag = "inquiries",
    params(("id" = String, Path, description = "Id of the inquiry, or of its manifest.")),
    responses((status = 200, description = "The inquiry.", body = InquiryDetails), OfSomething)
)]
async fn details(Caller(app, principal): Caller, Named(id): Named, _: NoQuery) -> Result<Response> {
    let Retained { summary, removed } = inquiries::retained(&app, &principal, &id).await?;
    // Bypass the cache if the readings have been removed, because a cached response would be out of date.
    let is_final = !matches!(summary.stage, SummaryStage::Running) && removed.is_none();
    // The tag is weak, because it names the revision of a watch, while its readings go on changing.
    let headers =
        [(header::CONTENT_TYPE, "application/json".to_owned()), (header::ETAG, format!("W/\"{id}\""))];
    if is_final && let Some(cached) = app.caches.ended.get(&id) {
        return Ok((headers, cached).into_response());
    }
    let json = inquiries::details(&app, summary, removed, serde_json::to_vec).await?;
    let json = Bytes::from(json.map_err(|error| HttpError::internal(&error))?);
    if is_final {
        app.caches.ended.keep(&id, &json);
    }
    Ok((headers, json).into_response())
}

/// Cancel an inquiry.
///
/// An inquiry that runs once is aborted. A continuous inquiry concludes with the readings that it has.
/// Repeating the request changes nothing.
#[utoipa::path(
    post,
    path = "/v1/inquiries/{id}/cancel",
    tag = "inquiries",
    params(("id" = String, Path, description = "Id of the inquiry, or of its manifest.")),
    responses(
        (status = 202, description = "It will end. `status` and `Location` say when it has.", body = InquirySummary, headers(("Location" = String, description = "Path of the inquiry."))),
        (status = 409, description = "It has ended.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn cancel(Caller(app, principal): Caller, Named(id): Named, _: NoQuery) -> Result<Response> {
    let summary = admission::request_cancel(&app, &principal, &id).await?;
    let location = [(header::LOCATION, format!("/v1/inquiries/{id}"))];
    Ok((StatusCode::ACCEPTED, location, Json(summary)).into_response())
}

/// Answer the question of a step.
///
/// The inquiry's `questions` lists the steps that wait for an operator. The ledger records the key that answers.
/// A missing or wrong `value` is refused, and the question stays open.
#[utoipa::path(
    post,
    path = "/v1/inquiries/{id}/answers",
    tag = "inquiries",
    request_body = NewAnswer,
    params(("id" = String, Path, description = "Id of the inquiry, or of its manifest.")),
    responses(
        (status = 204, description = "The answer is recorded."),
        (status = 409, description = "The step does not wait for an answer.", body = Problem, content_type = "application/problem+json"),
        (status = 413, description = "The body is too large.", body = Problem, content_type = "application/problem+json"),
        (status = 415, description = "The body is not JSON.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn answer(
    Caller(app, principal): Caller,
    Named(id): Named,
    _: NoQuery,
    json::Json(new): json::Json<NewAnswer>,
) -> Result<StatusCode> {
    admission::procedures::answer(&app, &principal, &id, new).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Remove an inquiry that has ended, with its readings, logs and reports.
///
/// The inquiry's ledger entries are kept, so every proof still verifies. Files that only this inquiry needed
/// are deleted within two hours.
#[utoipa::path(
    delete,
    path = "/v1/inquiries/{id}",
    tag = "inquiries",
    params(("id" = String, Path, description = "Id of the inquiry, or of its manifest.")),
    responses(
        (status = 204, description = "It is removed."),
        (status = 409, description = "It has not ended.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn remove(Caller(app, principal): Caller, Named(id): Named, _: NoQuery) -> Result<StatusCode> {
    admission::remove(&app, &principal, id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Show the finding of an inquiry and its position in the ledger.
///
/// For a running continuous inquiry, returns the latest finding, marked as interim.
#[utoipa::path(
    get,
    path = "/v1/inquiries/{id}/findings",
    tag = "inquiries",
    params(("id" = String, Path, description = "Id of the inquiry, or of its manifest.")),
    responses((status = 200, description = "The finding.", body = FindingDocument), OfSomething)
)]
async fn findings(Caller(app, principal): Caller, Named(id): Named, _: NoQuery) -> Result<Response> {
    Ok(Json(inquiries::finding(&app, &principal, id).await?).into_response())
}

/// Show the manifest of an inquiry, as it was submitted.
#[utoipa::path(
    get,
    path = "/v1/inquiries/{id}/manifest",
    tag = "inquiries",
    params(("id" = String, Path, description = "Id of the inquiry, or of its manifest.")),
    responses((status = 200, description = "The text.", body = serde_json::Value, content_type = "application/yaml"), OfSomething)
)]
async fn manifest(Caller(app, principal): Caller, Named(id): Named, _: NoQuery) -> Result<Response> {
    let text = inquiries::manifest(&app, &principal, &id).await?;
    let headers = [
        (header::CONTENT_TYPE, "application/yaml; charset=utf-8"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::CONTENT_SECURITY_POLICY, "sandbox; default-src 'none'"),
    ];
    Ok((headers, text).into_response())
}

/// Show the log lines that the instrument wrote during a step.
#[utoipa::path(
    get,
    path = "/v1/inquiries/{id}/steps/{position}/logs",
    tag = "inquiries",
    params(
        ("id" = String, Path, description = "Id of the inquiry, or of its manifest."),
        ("position" = usize, Path, description = "Position of the step in the plan, from 0."),
        LogsQuery,
    ),
    responses((status = 200, description = "The lines, attempt by attempt.", body = StepLogs), OfSomething)
)]
async fn logs(
    Caller(app, principal): Caller,
    Named(id): Named,
    Path((_id, position)): Path<(String, usize)>,
    Query(query): Query<LogsQuery>,
) -> Result<Json<StepLogs>> {
    Ok(Json(inquiries::logs(&app, &principal, &id, position, query.round).await?))
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct LogsQuery {
    /// Return only the attempts of this round.
    round: Option<u32>,
}
