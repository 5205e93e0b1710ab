//! Removing plugins.

use http::StatusCode;
use inquisitor_api_types::plugins::OneQuery;
use inquisitor_api_types::problem::Problem;
use inquisitor_app::admission::plugins::remove;

use crate::api::auth::Caller;
use crate::api::extract::{Path, Query};
use crate::api::problems::OfSomething;
use crate::problem::Result;

/// Remove an uploaded plugin.
///
/// Inquiries that have ended keep their copy of the plugin. The request fails while an unfinished inquiry
/// uses the plugin. Cancel that inquiry first, or wait until it ends.
#[utoipa::path(
    delete,
    path = "/v1/plugins/{ref}",
    tag = "plugins",
    params(("ref" = String, Path, description = "Digest or `name@version`; a bare name where there is one version."), OneQuery),
    responses(
        (status = 204, description = "It is removed."),
        (status = 409, description = "An inquiry that has not ended uses it, it comes with the host, or the name fits several.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
pub(super) async fn remove(
    Caller(app, principal): Caller,
    Path(reference): Path<String>,
    Query(query): Query<OneQuery>,
) -> Result<StatusCode> {
    remove::by_reference(&app, &principal, &reference, query.tenant.as_deref()).await?;
    Ok(StatusCode::NO_CONTENT)
}
