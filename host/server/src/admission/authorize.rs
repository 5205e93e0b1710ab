//! Checks a plan against the tenant's policy and quota, and against the configuration of the host.

use inquisitor_conductor::Usage;
use inquisitor_executor::catalogue::{Installed, Source};
use inquisitor_journal::policy::{Bounds, Origin, Tenant};
use inquisitor_manifest::plan::{Plan, PlannedInstrument};

use crate::app::App;
use crate::gate::{Action, Permit, Principal, find_tenant, policy};
use crate::problem::Result;
use crate::quota;
use crate::violation::{Obstacle, Obstacles};

/// Decide whether an inquiry may be submitted for `tenant`. Checks the role, then the tenant's policy (kind, plugins,
/// capabilities, files, secrets, limits, steps), its quota and what the operator allows at all, then the rate of
/// submissions. The problem lists all that is not allowed in `errors`, and the commands that would allow it in `remedies`.
///
/// `bytes` is the size of the submission, which counts as stored.
pub(super) async fn admit(
    app: &App,
    principal: &Principal,
    tenant: &str,
    plan: &Plan,
    bytes: usize,
) -> Result<(Permit, Bounds)> {
    let action = Action::InquirySubmit;
    let permit = app.gate.permit(principal, action, &plan.manifest_id, Some(tenant)).await?;
    let registry = app.conductor.registry();
    let found = find_tenant(&registry, tenant)?;
    app.quotas.measure_if_full(found).await;
    let obstacles = obstacles(app, found, plan, bytes as u64);
    if !obstacles.violations.is_empty() {
        let reasons: Vec<String> = obstacles.violations.iter().map(ToString::to_string).collect();
        let detail = format!("not allowed by {}: {}", obstacles.who(tenant), reasons.join("; "));
        let resource = &plan.manifest_id;
        return Err(app.gate.refuse(principal, action, resource, Some(tenant), detail, obstacles).await);
    }
    app.gate.count_submission(tenant)?;
    app.quotas.add(tenant, 1, bytes as u64);
    Ok((permit, policy::bounds(tenant, &found.policy)))
}

/// Count `bytes` as stored by a tenant, or refuse if it has reached its quota.
pub(crate) async fn admit_bytes(
    app: &App,
    principal: &Principal,
    action: Action,
    tenant: &str,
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

/// What [`admit`] would refuse in a plan, for clients that ask before they submit.
pub(super) async fn review(app: &App, tenant: &str, plan: &Plan, bytes: usize) -> Result<Obstacles> {
    let registry = app.conductor.registry();
    let found = find_tenant(&registry, tenant)?;
    app.quotas.measure_if_full(found).await;
    Ok(obstacles(app, found, plan, bytes as u64))
}

/// What the tenant's policy and the operator of this host do not allow.
fn obstacles(app: &App, tenant: &Tenant, plan: &Plan, bytes: u64) -> Obstacles {
    let mut found = policy::violations(plan, &tenant.policy);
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
        |secret| engine.executor().host().egress.allows_secret(secret),
        |host| engine.executor().host().egress.networks().allow(host),
    ));
    // With this origin, the engine takes `base_dir` as it is. It is the right folder for every plan.
    let origin = Origin::Declared { file: String::new() };
    let bounds = policy::bounds(&tenant.name, &tenant.policy);
    found.extend(
        engine.check_files(plan, &origin, &bounds, app.config.base_dir()).into_iter().map(Obstacle::from),
    );
    Obstacles::of(&tenant.name, found)
}

/// Whether an instrument uses a tenant's own plugin under a name or alias of one that all tenants have.
fn is_borrowed(installed: &[Installed], instrument: &PlannedInstrument) -> bool {
    let of_all = |one: &&Installed| !matches!(one.source, Source::Uploaded { tenant: Some(_), .. });
    let mut by_name = false;
    for one in installed.iter().filter(of_all) {
        if one.plugin.digest() == instrument.digest {
            return false;
        }
        by_name |= one.info.name == instrument.plugin || one.info.aliases.contains(&instrument.plugin);
    }
    by_name
}
