//! Bundles: a finding with all that it rests on, for `inquisitor verify`.

use std::sync::Arc;

use axum::body::Body;
use axum::response::Response;
use futures::StreamExt as _;
use tokio_util::io::ReaderStream;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::{Caller, Named};
use super::binary::Binary;
use super::download;
use super::extract::{NoQuery, Path};
use super::problems::OfSomething;
use crate::app::App;
use crate::gate::Principal;
use crate::problem::{Problem, Result};
use crate::queries::bundle;

/// Bytes that are read from the disk at once.
const CHUNK: usize = 256 << 10;

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(of_inquiry)).routes(routes!(of_period))
}

/// The bundle of an inquiry that has concluded.
///
/// A tar file with the finding and all that it rests on. `inquisitor verify` checks it without this host.
#[utoipa::path(
    get, path = "/v1/inquiries/{id}/bundle", tag = "inquiries",
    params(("id" = String, Path, description = "Id of the inquiry, or of its manifest.")),
    responses(
        (status = 200, description = "The bundle.", body = inline(Binary), content_type = "application/x-tar"),
        (status = 409, description = "The inquiry has no final finding.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn of_inquiry(Caller(app, principal): Caller, Named(id): Named, _: NoQuery) -> Result<Response> {
    send(&app, &principal, &id, None).await
}

/// The bundle of a closed period.
#[utoipa::path(
    get, path = "/v1/inquiries/{id}/periods/{period}/bundle", tag = "monitoring",
    params(
        ("id" = String, Path, description = "Id of the inquiry, or of its manifest."),
        ("period" = String, Path, description = "Name of a closed period.", example = "2026-03-29"),
    ),
    responses((status = 200, description = "The bundle.", body = inline(Binary), content_type = "application/x-tar"), OfSomething)
)]
async fn of_period(
    Caller(app, principal): Caller,
    Named(id): Named,
    Path((_id, period)): Path<(String, String)>,
    _: NoQuery,
) -> Result<Response> {
    send(&app, &principal, &id, Some(&period)).await
}

async fn send(app: &App, principal: &Principal, id: &str, period: Option<&str>) -> Result<Response> {
    let turn = app.budgets.large_response(principal.sees()).await?;
    let file = bundle::export(app, principal, id, period).await?;
    let length = file.metadata().map_err(|error| Problem::internal(&error))?.len();
    let name = period.map_or_else(|| format!("{id}.tar"), |period| format!("{period}_{id}.tar"));
    // The body keeps the turn until it is dropped.
    let chunks = ReaderStream::with_capacity(tokio::fs::File::from(file), CHUNK).inspect(move |_| {
        let _ = &turn;
    });
    Ok(download::streamed(&name, "application/x-tar", length, Body::from_stream(chunks)))
}
