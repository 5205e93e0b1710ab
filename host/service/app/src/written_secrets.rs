//! Turns the passwords and tokens that are written in a manifest into saved secrets. The host stores the manifest with
//! references to them.
//!
//! The same manifest must always become the same text, because idempotency keys, declared files and the controller know a
//! manifest by its digest. So a secret keeps the name under which it is saved, and a new name follows from the secret and
//! the ledger's key. Without that key, a name lets nobody test a guess.

use std::collections::{BTreeMap, BTreeSet};

use futures::{StreamExt as _, TryStreamExt as _, stream};
use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::policy::{saved_secrets_of, uses_of_secrets};
use inquisitor_conductor::{InquiryFilter, Summary, SummaryStage};
use inquisitor_declared::RESOURCE_TAG;
use inquisitor_journal::saved::{SavedSecret, SecretHolder, WrittenPlace};
use inquisitor_journal::{AttemptStore as _, Command};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::written_secrets::{Replaced, WrittenSecret, WrittenSecrets, saved_name};
use inquisitor_manifest::{Parsed, parse_bytes};
use inquisitor_net::secrets::MIN_SECRET_BYTES;
use inquisitor_policy::Origin;
use inquisitor_values::{Digest, TenantName};
use serde_json::json;

use crate::state::{App, off_thread};

/// The signature of this text is the key of the names. It never leaves the host.
const NAMING: &str = "inquisitor names of saved secrets\n";
/// How many secrets are proposed at once, so that they share a commit.
const SAVED_AT_ONCE: usize = 32;
/// How many inquiries of a declared manifest are searched for its own. Operators may have started the others.
const SEARCHED: usize = 500;
/// A receiver's secret below this length in bytes may be an ordinary word, such as a topic of ntfy.
const SHORTEST_UNUSUAL: usize = 12;

/// Saved secrets by name.
pub type Secrets = BTreeMap<String, SavedSecret>;

/// Replaces the secrets of a manifest with the names under which they are saved, or will be. Returns `None` if the
/// manifest has none.
pub(crate) async fn replaced(app: &App, tenant: &TenantName, parsed: &Parsed) -> Result<Option<Replaced>> {
    let found = WrittenSecrets::find(parsed, Some(&app.plugins.catalogue.visible_to(tenant)));
    if found.is_empty() {
        return Ok(None);
    }
    let site = parsed.manifest.as_ref().and_then(|manifest| manifest.site.as_deref());
    let mut known = saved_names(app, tenant, site)?;
    if !found.all().all(|secret| known.contains_key(secret)) {
        // Another member may have saved them a moment ago.
        app.conductor.linearize().await?;
        known = saved_names(app, tenant, site)?;
    }
    let key = app.conductor.signer().sign(NAMING);
    Ok(Some(found.replaced(|secret| match known.get(secret) {
        Some(name) => name.clone(),
        None => saved_name(&json!([key, tenant, site, secret.server, secret.text])),
    })))
}

/// Returns the names of the secrets that earlier manifests of this site have written.
fn saved_names(
    app: &App,
    tenant: &TenantName,
    site: Option<&str>,
) -> Result<BTreeMap<WrittenSecret, String>> {
    let mut all = app.conductor.all_saved::<SavedSecret>(Some(tenant))?;
    all.retain(|saved| saved.value.written.as_ref().is_some_and(|place| place.site.as_deref() == site));
    let mut names = BTreeMap::new();
    for saved in all {
        if let Some(place) = saved.value.written {
            names.insert(WrittenSecret { text: saved.value.text, server: place.server }, saved.name);
        }
    }
    Ok(names)
}

/// Returns a stored manifest without secrets. One that was accepted before data format 13 may have some.
pub(crate) async fn masked(app: &App, tenant: &TenantName, manifest: &Digest) -> Result<Replaced> {
    let text = app.conductor.blob(manifest).await?;
    let plugins = app.plugins.catalogue.visible_to(tenant);
    off_thread(move || WrittenSecrets::find(&parse_bytes("manifest", &text), Some(&plugins)).masked()).await
}

/// Returns whether the host has already stored this very text, with its secrets, and must not take it for a new one.
/// Otherwise a declared manifest would run again, and a rollout would change more than a version.
pub(crate) async fn is_stored(
    app: &App,
    tenant: &TenantName,
    plan: &Plan,
    is_declared: bool,
) -> Result<bool> {
    let counts = |inquiry: &Summary| match inquiry.origin {
        Origin::Declared { .. } => is_declared,
        _ => is_of_controller(plan) || (inquiry.continuous && inquiry.stage == SummaryStage::Running),
    };
    let latest = latest(app, tenant, plan, if is_declared { SEARCHED } else { 1 }).await?;
    Ok(latest
        .iter()
        .find(|inquiry| counts(inquiry))
        .is_some_and(|own| own.manifest_digest == plan.manifest_digest))
}

async fn latest(app: &App, tenant: &TenantName, plan: &Plan, count: usize) -> Result<Vec<Summary>> {
    let filter = InquiryFilter {
        tenant: Some(tenant.clone()),
        manifest: Some(plan.manifest_id.clone()),
        ..InquiryFilter::default()
    };
    Ok(app.conductor.inquiries(&filter, None, count).await?.items)
}

fn is_of_controller(plan: &Plan) -> bool {
    plan.tags.iter().any(|tag| tag.starts_with(RESOURCE_TAG))
}

/// Returns what to save for the secrets of a manifest, given the plan with the references. Each secret may go where that
/// plan sends it.
pub fn to_save(replaced: &Replaced, plan: &Plan) -> Secrets {
    let of_instruments = secrets_of_instruments(plan);
    // At any later time, a watch may be resumed or a procedure started from its stored text, and the controller compares digests.
    let lasts =
        plan.is_continuous() || plan.is_procedure() || !plan.inputs.is_empty() || is_of_controller(plan);
    let mut secrets = Secrets::new();
    for (name, used) in uses_of_secrets(plan) {
        let Some(WrittenSecret { text, server }) = replaced.secrets.get(&name) else { continue };
        let servers = used.servers.into_iter().map(SecretHolder::Server);
        let mut holders = servers.chain(used.plugins.into_iter().map(SecretHolder::Plugin));
        let Some(first) = holders.next() else { continue };
        let secret = SavedSecret {
            further_holders: holders.collect(),
            servers: Some(Vec::from_iter(used.through_plugins)),
            site: plan.site.clone().filter(|_| of_instruments.contains(&name)),
            written: Some(WrittenPlace { server: server.clone(), site: plan.site.clone() }),
            lasts,
            ..SavedSecret::new(text.clone(), first)
        };
        secrets.insert(name, secret);
    }
    secrets
}

/// Lets secrets keep what earlier submissions have allowed them.
pub(crate) fn add_earlier_uses(app: &App, tenant: &TenantName, secrets: &mut Secrets) -> Result<()> {
    for (name, secret) in secrets {
        let Some(mut saved) = app.conductor.saved::<SavedSecret>(tenant, name)? else { continue };
        for holder in secret.further_holders.iter().chain([&secret.holder]) {
            if !saved.is_held_by(holder) {
                saved.further_holders.push(holder.clone());
            }
        }
        let servers = BTreeSet::from_iter(saved.servers.iter().chain(&secret.servers).flatten().cloned());
        saved.servers = Some(Vec::from_iter(servers));
        saved.site = saved.site.or(secret.site.take());
        saved.lasts |= secret.lasts;
        *secret = saved;
    }
    Ok(())
}

/// Returns the secrets that an edit of a [`masked`] manifest refers to. Each may go only where the stored plan sends it.
pub(crate) async fn of_predecessor(
    app: &App,
    tenant: &TenantName,
    plan: &Plan,
    written: &Secrets,
) -> Result<Secrets> {
    let mut missing = BTreeSet::new();
    for name in saved_secrets_of(plan) {
        if !written.contains_key(&name) && app.conductor.saved::<SavedSecret>(tenant, &name)?.is_none() {
            missing.insert(name);
        }
    }
    if missing.is_empty() {
        return Ok(Secrets::new());
    }
    let Some(last) = latest(app, tenant, plan, 1).await?.pop() else { return Ok(Secrets::new()) };
    let Some(before) = app.conductor.definition(&last.id).await? else { return Ok(Secrets::new()) };
    let masked = masked(app, tenant, &before.manifest).await?;
    let mut secrets =
        to_save(&masked, &masked.in_plan(&before.plan).map_err(|error| AppError::internal(&error))?);
    secrets.retain(|name, _| missing.contains(name));
    // A second name for a secret must not change the text that another manifest becomes.
    secrets.values_mut().for_each(|secret| secret.written = None);
    Ok(secrets)
}

/// Saves the secrets of a submission. One that can expire is saved again, so that it does not expire before its inquiry begins.
pub(crate) async fn save(app: &App, tenant: &TenantName, secrets: &Secrets) -> Result<()> {
    let mut commands = Vec::new();
    for (name, secret) in secrets {
        if !secret.lasts || app.conductor.saved::<SavedSecret>(tenant, name)?.as_ref() != Some(secret) {
            commands.push(Command::save(tenant, name, secret));
        }
    }
    let proposals = stream::iter(commands).map(Ok);
    proposals
        .try_for_each_concurrent(SAVED_AT_ONCE, |save| async move { app.gate.propose(save).await.map(drop) })
        .await
}

/// Returns the names of those secrets of a plan that cannot be told from ordinary text.
pub fn unredacted(plan: &Plan, secrets: &Secrets) -> BTreeSet<String> {
    if secrets.is_empty() {
        return BTreeSet::new();
    }
    let public = json!(plan).to_string();
    let of_instruments = secrets_of_instruments(plan);
    let mut names = BTreeSet::new();
    for (name, SavedSecret { text, .. }) in secrets {
        // No device knows the secret of a receiver, so a device that says the same short word does so by chance.
        let shortest = if of_instruments.contains(name) { MIN_SECRET_BYTES } else { SHORTEST_UNUSUAL };
        if text.len() < shortest || public.contains(text.as_str()) {
            names.insert(name.clone());
        }
    }
    names
}

/// Returns the names of the saved secrets that the instruments and their sources use.
fn secrets_of_instruments(plan: &Plan) -> BTreeSet<String> {
    let mut own = plan.clone();
    own.notify.clear();
    own.monitoring = None;
    own.reporting.destinations.clear();
    saved_secrets_of(&own)
}
