//! The signatures that people have put on reports. People sign in a browser, so no route here adds one.

use std::sync::Arc;

use axum::Json;
use axum::response::Response;
use inquisitor_api_types::signatures::ReportSignatures;
use inquisitor_app::App;
use inquisitor_app::queries::{bundle, sign_offs};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::{Caller, Named};
use super::binary::Binary;
use super::bundles;
use super::extract::{NoQuery, Path};
use super::problems::OfSomething;
use crate::problem::Result;

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(list)).routes(routes!(report))
}

/// List the signatures on reports, and the daily checks.
///
/// The list includes those of the inquiries that this inquiry replaced or was replaced by.
#[utoipa::path(
    get, path = "/v1/inquiries/{id}/signatures", tag = "monitoring",
    params(("id" = String, Path, description = "Id of the inquiry, or of its manifest.")),
    responses((status = 200, description = "The signatures.", body = ReportSignatures), OfSomething)
)]
async fn list(
    Caller(app, principal): Caller,
    Named(id): Named,
    _: NoQuery,
) -> Result<Json<ReportSignatures>> {
    let all = sign_offs::list(&app, &principal, &id).await?;
    Ok(Json(ReportSignatures { items: all.into_iter().map(Into::into).collect() }))
}

/// Download a signed report with the proof of its signatures.
///
/// A PDF gets a last page with all signatures on it. Any other report comes in a tar file. `inquisitor verify` checks
/// both.
#[utoipa::path(
    get, path = "/v1/inquiries/{id}/signatures/{signature}/report", tag = "monitoring",
    params(
        ("id" = String, Path, description = "Id of the inquiry, or of its manifest."),
        ("signature" = u64, Path, description = "Id of a signature on the report."),
    ),
    responses(
        (status = 200, description = "The signed report.", content((inline(Binary) = "application/pdf"), (inline(Binary) = "application/x-tar"))),
        OfSomething,
    )
)]
async fn report(
    Caller(app, principal): Caller,
    Named(id): Named,
    Path((_id, signature)): Path<(String, u64)>,
    _: NoQuery,
) -> Result<Response> {
    let turn = app.budgets.large_response(principal.sees()).await?;
    let (report, file) = bundle::export_signed(&app, &principal, &id, signature).await?;
    let name = format!("signed_{signature}_{}", report.name);
    if report.name.ends_with(".pdf") {
        bundles::stream(turn, &name, "application/pdf", file)
    } else {
        bundles::stream(turn, &format!("{name}.tar"), "application/x-tar", file)
    }
}
