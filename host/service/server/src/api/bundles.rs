//! Bundles, which hold a finding and all of its evidence, for `inquisitor verify`.

use std::sync::Arc;

use axum::body::Body;
use axum::response::Response;
use futures::StreamExt as _;
use inquisitor_access::gate::Principal;
use inquisitor_api_types::problem::Problem;
use inquisitor_app::App;
use inquisitor_app::queries::bundle;
use inquisitor_values::InquiryId;
use serde::Deserialize;
use tokio_util::io::ReaderStream;
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::{Caller, Named};
use super::binary::Binary;
use super::download;
use super::extract::{Path, Query};
use super::problems::OfSomething;
use crate::problem::{HttpError, Result};

/// Bytes that are read from the disk at once.
const CHUNK: usize = 256 << 10;

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(of_inquiry)).routes(routes!(of_period))
}

#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct BundleQuery {
    /// The format: `tar` (the default), or `pdf` for the PDF report with the bundle attached.
    #[param(inline)]
    format: Option<Format>,
    /// Whether to include the whole answers of devices that need a login, so that their steps can be replayed. The key must
    /// be allowed to submit.
    whole_answers: Option<bool>,
}

#[derive(PartialEq, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
enum Format {
    Tar,
    Pdf,
}

/// Download the bundle of a concluded inquiry.
///
/// The response is a tar file with the finding and the data from which it was computed. `inquisitor verify`
/// checks the file without this host.
#[utoipa::path(
    get, path = "/v1/inquiries/{id}/bundle", tag = "inquiries",
    params(("id" = String, Path, description = "Id of the inquiry, or of its manifest."), BundleQuery),
    responses(
        (status = 200, description = "The bundle.", content((inline(Binary) = "application/x-tar"), (inline(Binary) = "application/pdf"))),
        (status = 409, description = "There is no final finding, no PDF report, or no time stamp.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn of_inquiry(
    Caller(app, principal): Caller,
    Named(id): Named,
    Query(query): Query<BundleQuery>,
) -> Result<Response> {
    send(&app, &principal, &id, None, query).await
}

/// Download the bundle of a closed period.
#[utoipa::path(
    get, path = "/v1/inquiries/{id}/periods/{period}/bundle", tag = "monitoring",
    params(
        ("id" = String, Path, description = "Id of the inquiry, or of its manifest."),
        ("period" = String, Path, description = "Name of a closed period, or a range: `FROM..UNTIL`.", example = "2026-03-29"),
        BundleQuery,
    ),
    responses(
        (status = 200, description = "The bundle.", content((inline(Binary) = "application/x-tar"), (inline(Binary) = "application/pdf"))),
        (status = 409, description = "There is no PDF report, or no time stamp.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn of_period(
    Caller(app, principal): Caller,
    Named(id): Named,
    Path((_id, period)): Path<(String, String)>,
    Query(query): Query<BundleQuery>,
) -> Result<Response> {
    send(&app, &principal, &id, Some(&period), query).await
}

async fn send(
    app: &App,
    principal: &Principal,
    id: &InquiryId,
    period: Option<&str>,
    query: BundleQuery,
) -> Result<Response> {
    let as_pdf = query.format == Some(Format::Pdf);
    let (ending, media_type) = if as_pdf { ("pdf", "application/pdf") } else { ("tar", "application/x-tar") };
    let turn = app.budgets.large_response(principal.sees()).await?;
    let file = bundle::export(app, principal, id, period, as_pdf, query.whole_answers == Some(true)).await?;
    let name = period.map_or_else(|| format!("{id}.{ending}"), |period| format!("{period}_{id}.{ending}"));
    stream(turn, &name, media_type, file)
}

/// Sends an exported file. The body holds `turn`, the permit for a large response, until the body is dropped.
pub(super) fn stream(
    turn: impl Send + 'static,
    name: &str,
    media_type: &'static str,
    file: std::fs::File,
) -> Result<Response> {
    let length = file.metadata().map_err(|error| HttpError::internal(&error))?.len();
    let chunks = ReaderStream::with_capacity(tokio::fs::File::from(file), CHUNK).inspect(move |_| {
        let _ = &turn;
    });
    Ok(download::streamed(name, media_type, length, Body::from_stream(chunks)))
}
