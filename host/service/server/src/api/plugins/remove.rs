//! Removing plugins.

use http::StatusCode;
use inquisitor_api_types::plugins::OneQuery;
use inquisitor_api_types::problem::Problem;
use inquisitor_app::admission::plugins::install::uninstall;
use inquisitor_app::error::shortened;
use inquisitor_app::gate::Action;
use inquisitor_app::queries::plugins::{digest_of, find, scope};
use inquisitor_policy::PluginRecord;

use crate::api::auth::Caller;
use crate::api::extract::{Path, Query};
use crate::api::problems::OfSomething;
use crate::problem::{HttpError, Result};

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
    let narrowed = query.tenant.is_some();
    let sees = scope(&app, &principal, query.tenant.as_deref())?;
    // Search the records rather than the loaded plugins, so that a plugin that fails to load can be removed
    // too.
    let records: Vec<PluginRecord> = app
        .conductor
        .registry()
        .plugins()
        .filter(|record| record.tenant.is_none() || sees.is_none() || record.tenant == sees)
        .filter(|record| is_meant(record, &reference))
        .cloned()
        .collect();
    let own = |record: &&PluginRecord| record.tenant == sees;
    let record = match records.as_slice() {
        [] => {
            let shown = shortened(&reference);
            app.gate.permit(&principal, Action::PluginRemove, &shown, principal.sees()).await.map(drop)?;
            // The reference matches no uploaded plugin. If the plugin ships with the host, report that
            // instead of a 404.
            let shipped = find(&app, &reference, sees.as_deref())?;
            return Err(HttpError::conflict(format!(
                "{} {} comes with this host; remove its file and start the host again",
                shipped.plugin.description().name,
                shipped.plugin.description().version
            )));
        }
        [one] => one,
        // If a tenant is given, its own plugin takes precedence over a plugin that all tenants share.
        several => match several.iter().filter(own).collect::<Vec<_>>().as_slice() {
            [one] if narrowed || sees.is_some() => *one,
            _ => {
                let names: Vec<String> = several.iter().map(full_name).collect();
                let detail =
                    format!("several plugins are meant: {}; name one by digest and tenant", names.join(", "));
                return Err(HttpError::conflict(detail));
            }
        },
    };
    // Removing a plugin that all tenants share requires a key that does not belong to a tenant.
    let permit =
        app.gate.permit(&principal, Action::PluginRemove, &record.digest, record.tenant.as_deref()).await?;
    uninstall(&app, permit, record).await?;
    Ok(StatusCode::NO_CONTENT)
}

fn is_meant(record: &PluginRecord, reference: &str) -> bool {
    if let Some(digest) = digest_of(reference) {
        return record.digest == digest;
    }
    match reference.split_once('@') {
        None => record.name == reference,
        Some((name, version)) => record.name == name && record.version == version,
    }
}

fn full_name(record: &PluginRecord) -> String {
    let owner =
        record.tenant.as_deref().map_or_else(|| "everybody".to_owned(), |tenant| format!("tenant {tenant}"));
    format!("{}@{} {} of {owner}", record.name, record.version, record.digest)
}
