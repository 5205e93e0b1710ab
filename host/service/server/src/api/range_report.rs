//! The endpoint for one report on many watches.

use std::sync::Arc;

use axum::Json;
use axum::response::{IntoResponse as _, Response};
use inquisitor_api_types::periods::range_name;
use inquisitor_api_types::range_report::RangeReport;
use inquisitor_app::App;
use inquisitor_app::queries::range_report;
use inquisitor_manifest::spec::ArtifactFormat;
use serde::Deserialize;
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::Caller;
use super::binary::Binary;
use super::download;
use super::extract::Query;
use super::problems::OfSomething;
use crate::problem::Result;

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(report_on_watches))
}

#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ReportQuery {
    /// A selector of labels, such as `region=north`. A watch also has the labels of its site. By default, all watches.
    labels: Option<String>,
    /// The start: a date, a time, or a duration before now. Without an offset, it is in each watch's time zone.
    from: Option<String>,
    /// The end, which is not included. By default, now.
    until: Option<String>,
    /// The format: `json` (the default), `pdf` or `html`.
    #[param(inline)]
    format: Option<Format>,
    /// The tenant. By default, that of the key.
    tenant: Option<String>,
}

#[derive(Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
enum Format {
    Json,
    Pdf,
    Html,
}

/// Judge all watches with some labels over a range of time.
///
/// The exceptions come first.
#[utoipa::path(
    get, path = "/v1/report", tag = "monitoring", params(ReportQuery),
    responses(
        (status = 200, description = "The report.", content(
            (RangeReport = "application/json"), (inline(Binary) = "application/pdf"), (String = "text/html"),
        )),
        OfSomething,
    )
)]
async fn report_on_watches(
    Caller(app, principal): Caller,
    Query(query): Query<ReportQuery>,
) -> Result<Response> {
    let tenant = app.gate.tenant_of(&principal, query.tenant.as_deref())?;
    let [labels, from, until] = [query.labels, query.from, query.until].map(Option::unwrap_or_default);
    let turn = app.budgets.large_response(principal.sees()).await?;
    let report =
        range_report::judge(&app, &principal, &tenant, &labels, &range_name(&from, &until, "")).await?;
    let (format, name) = match query.format {
        None | Some(Format::Json) => return Ok(Json(report).into_response()),
        Some(Format::Pdf) => (ArtifactFormat::Pdf, "summary_report.pdf"),
        Some(Format::Html) => (ArtifactFormat::Html, "summary_report.html"),
    };
    let bytes = range_report::render(report, format).await?;
    Ok(download::response(turn, name, inquisitor_report::media_type(name), bytes))
}
