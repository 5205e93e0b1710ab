//! Writes a watch as its site runs it.

use std::collections::BTreeMap;

use inquisitor_access::error::Result;
use inquisitor_access::gate::policy::saved_secrets_of;
use inquisitor_conductor::Summary;
use inquisitor_journal::AttemptStore as _;
use inquisitor_journal::saved::SavedSecret;
use inquisitor_journal::sites::Site;
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::ReceiverKind;
use inquisitor_notices::NamedReceiver;
use inquisitor_site::protocol::{AssignedPlugin, Assignment, GivenReceivers};
use inquisitor_values::{Digest, TenantName};
use serde_json::{Value, json};

use crate::queries::inquiries::missing;
use crate::queries::plan::from_plan;
use crate::state::{App, off_thread};

/// The fields of a manifest that only the centre acts on.
const OF_THE_CENTRE: [&str; 5] = ["site", "tenant", "notify", "reporting", "period"];

/// Returns the assignment of a watch, and the names of the saved secrets that it uses.
pub(crate) async fn of(app: &App, watch: &Summary) -> Result<(Assignment, Vec<String>)> {
    let plan = from_plan(app, &watch.id, |plan| plan).await?.ok_or_else(|| missing(&watch.id))?;
    let text = app.conductor.blob(&watch.manifest).await?;
    let parsed = off_thread(move || inquisitor_manifest::parse_bytes("manifest", &text)).await?;
    let installed = app.plugins.catalogue.installed();
    let mut plugins = Vec::new();
    for written in parsed.manifest.iter().flat_map(|manifest| &manifest.instruments) {
        let Some(planned) = plan.instruments.get(written.id.as_str()) else { continue };
        let is_uploaded = installed
            .iter()
            .any(|one| one.plugin.digest() == planned.digest.as_str() && !one.source.is_shipped());
        plugins.push(AssignedPlugin {
            name: planned.plugin.clone(),
            digest: planned.digest.clone(),
            is_shipped: !is_uploaded,
        });
    }
    let assignment = Assignment {
        watch: watch.manifest_id.clone(),
        revision: watch.id.clone(),
        manifest: manifest(parsed.body_json(), &plan, watch),
        plugins,
        certificates: plan
            .calibrations_from_files()
            .map(|(path, one)| (path.to_owned(), one.clone()))
            .collect(),
    };
    Ok((assignment, saved_secrets_of(&plan).into_iter().collect()))
}

fn manifest(mut body: Value, plan: &Plan, watch: &Summary) -> Value {
    let Some(fields) = body.as_object_mut() else { return body };
    fields.retain(|name, _| !OF_THE_CENTRE.contains(&name.as_str()));
    fields.insert("id".to_owned(), json!(watch.manifest_id));
    // A person who gets the messages of many sites must see which one this is.
    let site = plan.site.as_deref().unwrap_or_default();
    let name =
        if watch.name.contains(site) { watch.name.clone() } else { format!("{} at {site}", watch.name) };
    fields.insert("name".to_owned(), json!(name));
    // The tag tells the site which revision has taken a reading.
    fields.insert("metadata".to_owned(), json!({ "tags": [watch.id] }));
    if plan.requirements.is_empty() && plan.belief.is_none() {
        fields.remove("time_zone");
    } else if !fields.get("alarms").is_some_and(Value::is_object) {
        fields.insert("alarms".to_owned(), json!({}));
    }
    body
}

/// Returns those of the named secrets that were typed for this site.
pub(crate) fn secrets(
    app: &App,
    tenant: &TenantName,
    site: &str,
    is_named: impl Fn(&str) -> bool,
) -> Result<BTreeMap<String, SavedSecret>> {
    let mut all = app.conductor.all_saved::<SavedSecret>(Some(tenant))?;
    all.retain(|one| one.value.site.as_deref() == Some(site) && is_named(&one.name));
    Ok(all.into_iter().map(|one| (one.name, one.value)).collect())
}

/// Returns the receivers that an administrator has given to a site.
pub(crate) fn receivers(app: &App, tenant: &TenantName, site: &Site) -> Result<GivenReceivers> {
    let mut given = GivenReceivers::new();
    for name in &site.receivers {
        let named = app.conductor.saved::<NamedReceiver>(tenant, name)?;
        let usable = named.filter(|named| !named.is_locked && named.receiver.kind != ReceiverKind::Heartbeat);
        given.extend(usable.map(|named| (name.clone(), named.receiver)));
    }
    Ok(given)
}

/// Returns whether one of these watches uses the plugin with this digest.
pub(crate) async fn use_plugin(app: &App, watches: &[Summary], digest: &Digest) -> Result<bool> {
    for watch in watches {
        let digest = digest.clone();
        let uses = move |plan: Plan| plan.instruments.values().any(|one| one.digest == digest);
        if from_plan(app, &watch.id, uses).await? == Some(true) {
            return Ok(true);
        }
    }
    Ok(false)
}
