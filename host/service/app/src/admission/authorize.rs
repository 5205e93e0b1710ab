//! Checks a plan against the tenant's policy and quota, and against the configuration of the host.

use std::collections::BTreeSet;

use inquisitor_access::error::Result;
use inquisitor_access::gate::policy::{self, Address, SecretUse};
use inquisitor_access::gate::{Action, Permit, Principal, find_tenant, signers};
use inquisitor_access::obstacle::{Obstacle, Obstacles};
use inquisitor_conductor::Usage;
use inquisitor_executor::catalogue::{Installed, Source};
use inquisitor_folder::confine::AllowedBy;
use inquisitor_journal::Command;
use inquisitor_journal::saved::{SavedSecret, SecretHolder};
use inquisitor_journal::sites::Site;
use inquisitor_manifest::plan::{Plan, PlannedInstrument};
use inquisitor_manifest::spec::{ReceiverKind, Route};
use inquisitor_policy::{Bounds, Origin, SECRET_PREFIX, Tenant};
use inquisitor_values::{TenantName, Timestamp, WatchId};

use crate::capacity::Demand;
use crate::queries::plan::from_plan;
use crate::queries::{receivers, watches};
use crate::quota;
use crate::state::App;
use crate::written_secrets::{self, Secrets};

/// Decides whether an inquiry may be submitted for `tenant`. The checks run in this order:
/// 1. the role;
/// 2. the tenant's policy (kind, plugins, capabilities, files, secrets, limits, steps), its quota, the
///    operator's configuration, and the host's memory;
/// 3. the rate of submissions.
///
/// The error lists all violations, and the commands that would resolve them.
///
/// `written` has the secrets that the submission will save. `bytes` is the size of the submission, which counts towards the tenant's storage usage.
/// `is_edit` says that the plan replaces the running watch of its id.
pub(super) async fn admit(
    app: &App,
    principal: &Principal,
    tenant: &TenantName,
    plan: &Plan,
    written: &Secrets,
    bytes: usize,
    is_edit: bool,
) -> Result<(Permit, Bounds)> {
    let action = Action::InquirySubmit;
    let permit = app.gate.permit(principal, action, &plan.manifest_id, Some(tenant)).await?;
    let demand = demand(app, tenant, plan, is_edit).await?;
    let (bounds, obstacles) = examine(app, principal, tenant, plan, written, bytes, demand.as_ref()).await?;
    if !obstacles.violations.is_empty() {
        let reasons: Vec<String> = obstacles.violations.iter().map(ToString::to_string).collect();
        let detail = format!("not allowed by {}: {}", obstacles.who(tenant), reasons.join("; "));
        let resource = &plan.manifest_id;
        return Err(app.gate.refuse(principal, action, resource, Some(tenant), detail, obstacles).await);
    }
    app.gate.count_submission(tenant)?;
    app.quotas.add(tenant, 1, bytes as u64);
    if let Some(demand) = demand {
        app.capacity.add(demand).await;
    }
    Ok((permit, bounds))
}

async fn demand(app: &App, tenant: &TenantName, plan: &Plan, is_edit: bool) -> Result<Option<Demand>> {
    let replaced =
        if is_edit { app.conductor.running_of(&WatchId::new(tenant, &plan.manifest_id))? } else { None };
    Demand::of(&app.conductor, tenant, plan, replaced).await
}

/// Adds `bytes` to a tenant's storage usage, or returns an error if the tenant has reached its quota.
pub async fn admit_bytes(
    app: &App,
    principal: &Principal,
    action: Action,
    tenant: &TenantName,
    bytes: usize,
) -> Result<()> {
    let registry = app.conductor.registry();
    let found = find_tenant(&registry, tenant)?;
    app.quotas.measure_if_full(found).await;
    let obstacles = quota::obstacles(app.quotas.of(tenant), found);
    let Some(first) = obstacles.first() else {
        app.quotas.add(tenant, 0, bytes as u64);
        return Ok(());
    };
    let detail = first.message.clone();
    let obstacles = Obstacles::of(tenant, obstacles);
    Err(app.gate.refuse(principal, action, "", Some(tenant), detail, obstacles).await)
}

/// Returns the obstacles for which [`admit`] would refuse a plan. This is for clients that validate before
/// they submit.
pub(super) async fn review(
    app: &App,
    principal: &Principal,
    tenant: &TenantName,
    plan: &Plan,
    written: &Secrets,
    bytes: usize,
) -> Result<Obstacles> {
    let demand = demand(app, tenant, plan, true).await?;
    Ok(examine(app, principal, tenant, plan, written, bytes, demand.as_ref()).await?.1)
}

/// Returns every obstacle that would make the host refuse the plan, together with the bounds of its inquiry.
///
/// The bounds also allow each saved secret that the plan uses. Each such secret is allowed only for
/// the server or plugin that it was saved for.
async fn examine(
    app: &App,
    principal: &Principal,
    tenant: &TenantName,
    plan: &Plan,
    written: &Secrets,
    bytes: usize,
    demand: Option<&Demand>,
) -> Result<(Bounds, Obstacles)> {
    let mut found = find_tenant(&app.conductor.registry(), tenant)?.clone();
    let plan = &*plan.at_this_host();
    let mut saved = Secrets::new();
    let uses = policy::uses_of_secrets(plan);
    app.quotas.measure_if_full(&found).await;
    let mut strays = Vec::new();
    for (name, used) in uses.iter().filter(|(name, _)| name.starts_with(SECRET_PREFIX)) {
        let secret = match written.get(name) {
            Some(secret) => Some(secret.clone()),
            None => app.conductor.saved::<SavedSecret>(tenant, name)?,
        };
        match secret {
            Some(secret) => {
                strays.extend(stray_secret(app, tenant, name, &secret, used).await?);
                saved.insert(name.clone(), secret);
            }
            // The operator may have a secret of such a name. The policy decides about that one.
            None if app.execution.engine.executor().host().egress.allows_secret(name) => continue,
            None => strays.push(secret_obstacle(name, "is not on this host")),
        }
        // A saved secret answers to its own holders, and no policy can widen those.
        found.policy.secrets.extend(used.servers.iter().map(|to| format!("{name}@{to}")));
        for plugin in &used.plugins {
            found.policy.plugin_secrets.entry(plugin.clone()).or_default().insert(name.clone());
        }
    }
    let mut all = obstacles(app, &found, plan, bytes as u64);
    all.append(&mut strays);
    if let Some(demand) = demand {
        all.extend(app.capacity.obstacle(&app.conductor, demand).await?);
    }
    let known = receivers::seen(app, principal, tenant).await?;
    for name in plan.receivers().iter().filter_map(Route::name) {
        if !known.iter().any(|one| one.name == name && one.value.receiver.kind != ReceiverKind::Heartbeat) {
            let message = format!(
                "the tenant has no receiver `{name}` for alarms; add it on the page Receivers, or with `inquisitor receiver set`"
            );
            all.push(Obstacle { rule: "alarms.notify".to_owned(), message, allowed_by: AllowedBy::Nobody });
        }
    }
    if let Some(name) = &plan.site
        && app.conductor.saved::<Site>(tenant, name)?.is_none()
    {
        let message = format!(
            "the tenant has no site `{name}`; add it on the page Sites, or with `inquisitor site add`"
        );
        all.push(Obstacle { rule: "site".to_owned(), message, allowed_by: AllowedBy::Nobody });
    }
    let mut bounds = inquisitor_net::policy::bounds(tenant, &found.policy);
    bounds.unredacted = written_secrets::unredacted(plan, &saved);
    Ok((bounds, Obstacles::of(tenant, all)))
}

/// Returns an obstacle if the plan would let a saved secret reach a server or a plugin for which it was not typed. A
/// plugin's secret may also go where running watches already send it, because earlier releases saved no or fewer `servers`.
async fn stray_secret(
    app: &App,
    tenant: &TenantName,
    name: &str,
    secret: &SavedSecret,
    used: &SecretUse,
) -> Result<Option<Obstacle>> {
    let mut allowed = BTreeSet::from_iter(secret.servers.iter().flatten().cloned());
    if !used.through_plugins.is_subset(&allowed) {
        for watch in watches::running(app, Some(tenant)).await? {
            let name = name.to_owned();
            let used = from_plan(app, &watch.id, move |plan| policy::servers_of_secret(&plan, &name));
            allowed.extend(used.await?.unwrap_or_default());
        }
    }
    let server = used.servers.iter().find(|to| !secret.is_held_by(&SecretHolder::Server((*to).clone())));
    let plugin = used.plugins.iter().find(|to| !secret.is_held_by(&SecretHolder::Plugin((*to).clone())));
    let stranger = server.or(plugin).or(used.through_plugins.difference(&allowed).next());
    Ok(stranger.map(|stranger| secret_obstacle(name, &format!("was not typed for `{stranger}`"))))
}

fn secret_obstacle(name: &str, problem: &str) -> Obstacle {
    let message = format!(
        "the saved secret `{name}` {problem}; write the secret itself in its place, or add the sensor with its form again"
    );
    Obstacle { rule: "secrets".to_owned(), message, allowed_by: AllowedBy::Nobody }
}

/// Checks that a tenant may connect to these addresses. If `grants` is true, addresses that the tenant's
/// policy does not allow yet are added to the policy.
pub async fn admit_addresses(
    app: &App,
    principal: &Principal,
    action: Action,
    tenant: &TenantName,
    addresses: &[Address],
    grants: bool,
) -> Result<Bounds> {
    let mut found = find_tenant(&app.conductor.registry(), tenant)?.clone();
    let missing =
        Vec::from_iter(addresses.iter().filter(|one| !one.violations(&found.policy).is_empty()).cloned());
    if !missing.is_empty() && !grants {
        let obstacles =
            Obstacles::of(tenant, missing.iter().flat_map(|one| one.violations(&found.policy)).collect());
        let listed = Vec::from_iter(missing.into_iter().map(|one| one.authority)).join(", ");
        let detail = format!("the policy of the tenant `{tenant}` does not allow connections to {listed}");
        return Err(app.gate.refuse(principal, action, "", Some(tenant), detail, obstacles).await);
    }
    if !missing.is_empty() {
        let permit = app.gate.permit(principal, Action::TenantManage, tenant, Some(tenant)).await?;
        for Address { authority, protocol } in missing {
            found.policy.capabilities.add_address(protocol, authority);
        }
        app.gate
            .commit(permit, Command::UpdateTenant { tenant: Box::new(found.clone()), at: Timestamp::now() })
            .await?;
    }
    Ok(inquisitor_net::policy::bounds(tenant, &found.policy))
}

/// Returns everything in the plan that the tenant's policy or the operator of this host does not allow.
/// Saved secrets belong to the tenant, so they need no permission from the operator.
fn obstacles(app: &App, tenant: &Tenant, plan: &Plan, bytes: u64) -> Vec<Obstacle> {
    let mut found = policy::violations(plan, &tenant.policy);
    found.extend(signers::violations(
        plan,
        &app.conductor.registry(),
        tenant,
        &app.plugins.catalogue.everything(),
    ));
    let stored = app.quotas.of(&tenant.name);
    found.extend(quota::obstacles(Usage { bytes: stored.bytes + bytes, ..stored }, tenant));
    if tenant.policy.plugins.is_some() || !tenant.policy.plugin_secrets.is_empty() {
        let installed = app.plugins.catalogue.installed();
        let is_borrowed = |instrument: &PlannedInstrument| is_borrowed(&installed, instrument);
        found.extend(policy::borrowed_names(plan, &tenant.policy, is_borrowed));
    }
    let engine = &app.execution.engine;
    found.extend(policy::beyond_the_host(
        plan,
        |secret| secret.starts_with(SECRET_PREFIX) || engine.executor().host().egress.allows_secret(secret),
        |host| engine.executor().host().egress.networks().allow(host),
    ));
    // With `Origin::Declared`, the engine looks for the plan's files directly in `base_dir`. This check needs
    // that folder, whatever the plan's real origin is.
    let origin = Origin::Declared { file: String::new() };
    let bounds = inquisitor_net::policy::bounds(&tenant.name, &tenant.policy);
    found.extend(
        engine.check_files(plan, &origin, &bounds, app.config.base_dir()).into_iter().map(Obstacle::from),
    );
    found
}

/// Returns whether an instrument uses a tenant's own plugin that has the same name or alias as a plugin that
/// is available to all tenants.
fn is_borrowed(installed: &[Installed], instrument: &PlannedInstrument) -> bool {
    let of_all = |one: &&Installed| !matches!(one.source, Source::Uploaded { tenant: Some(_), .. });
    let mut by_name = false;
    for one in installed.iter().filter(of_all) {
        if one.plugin.digest() == instrument.digest.as_str() {
            return false;
        }
        by_name |= one.info.name == instrument.plugin || one.info.aliases.contains(&instrument.plugin);
    }
    by_name
}
