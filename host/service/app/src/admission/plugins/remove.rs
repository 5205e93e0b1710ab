//! Removes uploaded plugins.

use futures::future::BoxFuture;
use inquisitor_access::error::{AppError, Result, shortened};
use inquisitor_access::gate::{Action, Permit, Principal};
use inquisitor_journal::Command;
use inquisitor_policy::PluginRecord;
use inquisitor_values::Timestamp;

use crate::queries::plugins::{digest_of, find, scope};
use crate::state::App;

/// Removes the one uploaded plugin that a digest, a `name@version` or a name refers to. `tenant` narrows the search.
pub fn by_reference<'a>(
    app: &'a App,
    principal: &'a Principal,
    reference: &'a str,
    tenant: Option<&'a str>,
) -> BoxFuture<'a, Result<()>> {
    Box::pin(async move {
        let narrowed = tenant.is_some();
        let sees = scope(app, principal, tenant)?;
        // Search the records rather than the loaded plugins, so that a plugin that fails to load can be removed
        // too.
        let records: Vec<PluginRecord> = app
            .conductor
            .registry()
            .plugins()
            .filter(|record| record.tenant.is_none() || sees.is_none() || record.tenant == sees)
            .filter(|record| is_meant(record, reference))
            .cloned()
            .collect();
        let own = |record: &&PluginRecord| record.tenant == sees;
        let record = match records.as_slice() {
            [] => {
                let shown = shortened(reference);
                app.gate.permit(principal, Action::PluginRemove, &shown, principal.sees()).await.map(drop)?;
                // The reference matches no uploaded plugin. If the plugin ships with the host, report that
                // instead of a missing plugin.
                let shipped = find(app, reference, sees.as_ref())?;
                return Err(AppError::conflict(format!(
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
                    let detail = format!(
                        "several plugins are meant: {}; name one by digest and tenant",
                        names.join(", ")
                    );
                    return Err(AppError::conflict(detail));
                }
            },
        };
        // Removing a plugin that all tenants share requires a key that does not belong to a tenant.
        let permit =
            app.gate.permit(principal, Action::PluginRemove, &record.digest, record.tenant.as_ref()).await?;
        uninstall(app, permit, record).await?;
        Ok(())
    })
}

/// Removes an uploaded plugin.
///
/// # Errors
/// Fails if an unfinished inquiry uses the plugin.
async fn uninstall(app: &App, permit: Permit, plugin: &PluginRecord) -> Result<()> {
    let digest = plugin.digest.clone();
    let tenant = plugin.tenant.clone();
    app.gate.commit(permit, Command::RemovePlugin { digest, tenant, at: Timestamp::now() }).await?;
    app.plugins.catalogue.remove_uploaded(&plugin.digest, plugin.tenant.as_ref());
    Ok(())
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
