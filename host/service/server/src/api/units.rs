//! The results of one procedure over all units that it has tested.

use std::sync::Arc;

use axum::Json;
use axum::response::{IntoResponse as _, Response};
use inquisitor_api_types::readings::Format;
use inquisitor_api_types::units::{UnitsQuery, YieldQuery, YieldReport};
use inquisitor_app::App;
use inquisitor_app::queries::units::{self, Units};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::Caller;
use super::download;
use super::extract::{Path, Query};
use super::problems::OfSomething;
use crate::problem::Result;

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(runs)).routes(routes!(statistics))
}

/// Download the runs of a procedure.
///
/// The CSV has a line for each of the latest 5,000 inquiries that have ended, oldest first. Each line has the
/// inputs, the result, and the value of each requirement at each point.
#[utoipa::path(
    get,
    path = "/v1/procedures/{manifest}/units",
    tag = "inquiries",
    params(("manifest" = String, Path, description = "Id of the manifest."), UnitsQuery),
    responses((status = 200, description = "The runs.", body = String, content_type = "text/csv"), OfSomething)
)]
async fn runs(
    Caller(app, principal): Caller,
    Path(manifest): Path<String>,
    Query(query): Query<UnitsQuery>,
) -> Result<Response> {
    let sheet = units::read(&app, &principal, &manifest, query, |units| units.runs_csv()).await?;
    Ok(download::whole_csv(&format!("units-{manifest}.csv"), sheet))
}

/// Show the yield of a procedure, and Cpk for each requirement and point.
#[utoipa::path(
    get,
    path = "/v1/procedures/{manifest}/yield",
    tag = "inquiries",
    params(("manifest" = String, Path, description = "Id of the manifest."), YieldQuery),
    responses(
        (status = 200, description = "The statistics.", content((YieldReport = "application/json"), (String = "text/csv"))),
        OfSomething,
    )
)]
async fn statistics(
    Caller(app, principal): Caller,
    Path(manifest): Path<String>,
    Query(YieldQuery { tenant, unit, format }): Query<YieldQuery>,
) -> Result<Response> {
    let name = format!("yield-{manifest}.csv");
    let respond = move |units: Units| match format {
        Some(Format::Csv) => download::whole_csv(&name, units.yield_csv()),
        _ => Json(units.report).into_response(),
    };
    Ok(units::read(&app, &principal, &manifest, UnitsQuery { tenant, unit }, respond).await?)
}
