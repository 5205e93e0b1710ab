//! Checks plugins against the `signers` of policies. This module does no I/O.

use std::collections::BTreeSet;

use inquisitor_conductor::Registry;
use inquisitor_executor::catalogue::View;
use inquisitor_folder::confine::AllowedBy;
use inquisitor_manifest::plan::Plan;
use inquisitor_policy::{Pulled, Tenant};
use inquisitor_registry::signer;
use inquisitor_values::TenantName;

use crate::obstacle::Obstacle;

/// Returns the tenant named `only`, or all tenants if `only` is `None`.
fn tenants<'r>(registry: &'r Registry, only: Option<&TenantName>) -> impl Iterator<Item = &'r Tenant> {
    registry.tenants().filter(move |one| only.is_none_or(|only| one.name == *only))
}

fn signer_for(tenant: &Tenant, pulled: Option<&Pulled>) -> Option<String> {
    signer(&tenant.policy.signers, &pulled?.signatures)
}

/// Builds an obstacle for the policy rule `signers`. Its remedy is the option `--signer` with an empty value,
/// because the host knows no signing key to suggest.
fn obstacle(message: String) -> Obstacle {
    Obstacle {
        rule: "signers".to_owned(),
        message,
        allowed_by: AllowedBy::Administrator("--signer", String::new()),
    }
}

fn unsigned(plugin: &str, tenant: &Tenant, pulled: Option<&Pulled>) -> Obstacle {
    let why = match pulled {
        None => {
            "a file has no signature; publish it with `inquisitor plugin publish`, sign it with cosign, and push its oci:// reference"
        }
        Some(pulled) if pulled.signatures.is_empty() => {
            "the registry had no signature for its digest; sign it with cosign, and push it again"
        }
        Some(_) => "its signatures are of other keys",
    };
    obstacle(format!(
        "{plugin} must be signed by {}, but {why}",
        Vec::from_iter(tenant.policy.signers.keys().cloned()).join(" or ")
    ))
}

/// Returns the plugin's signers that are named in the policy of `tenant`, or in any tenant's policy if
/// `tenant` is `None`.
pub fn known(registry: &Registry, tenant: Option<&TenantName>, pulled: &Pulled) -> Vec<String> {
    Vec::from_iter(BTreeSet::from_iter(
        tenants(registry, tenant).filter_map(|one| signer_for(one, Some(pulled))),
    ))
}

/// Checks a new plugin against the `signers` of the tenants that would receive it. If none of these tenants
/// could use the plugin, returns the name of the first tenant and the obstacle in its policy.
pub fn refusal<'r>(
    registry: &'r Registry,
    owner: Option<&TenantName>,
    pulled: Option<&Pulled>,
) -> Option<(&'r TenantName, Obstacle)> {
    let is_usable = tenants(registry, owner)
        .any(|one| one.policy.signers.is_empty() || signer_for(one, pulled).is_some());
    if is_usable {
        return None;
    }
    let first = tenants(registry, owner).next()?;
    Some((&first.name, unsigned("the plugin", first, pulled)))
}

/// Returns the registry origin of each pulled plugin that has this digest and is visible to the tenant.
fn origins<'r>(registry: &'r Registry, tenant: &Tenant, digest: &str) -> Vec<&'r Pulled> {
    let seen = registry
        .plugins()
        .filter(|one| one.digest == digest && one.tenant.as_ref().is_none_or(|owner| *owner == tenant.name));
    seen.filter_map(|one| one.pulled.as_ref()).collect()
}

/// Writes the signer of each plugin into a plan.
pub fn name_in(plan: &mut Plan, registry: &Registry, tenant: &Tenant) {
    if tenant.policy.signers.is_empty() {
        return;
    }
    for instrument in plan.instruments.values_mut() {
        instrument.signer = origins(registry, tenant, &instrument.digest)
            .into_iter()
            .find_map(|pulled| signer_for(tenant, Some(pulled)));
    }
}

/// Returns an obstacle for each script and each unsigned uploaded plugin in the plan. Call [`name_in`] first,
/// to fill in the plan's signers. Plugins that ship with the host need no signature, because the operator
/// vouches for them.
pub fn violations(plan: &Plan, registry: &Registry, tenant: &Tenant, plugins: &View) -> Vec<Obstacle> {
    if tenant.policy.signers.is_empty() {
        return Vec::new();
    }
    let mut found = Vec::new();
    for (id, instrument) in &plan.instruments {
        let plugin = plugins.installed().find(|one| one.info.digest == instrument.digest);
        if plugin
            .and_then(|one| one.info.parameters_schema.script())
            .is_some_and(|name| instrument.parameters.contains_key(name))
        {
            found.push(obstacle(format!("`{id}` runs a script, and only signed code is allowed; make it a plugin with `inquisitor plugin new`")));
        } else if instrument.signer.is_none() && !plugin.is_some_and(|one| one.source.is_shipped()) {
            let name = format!("`{}@{}`", instrument.plugin, instrument.version);
            found.push(unsigned(&name, tenant, origins(registry, tenant, &instrument.digest).pop()));
        }
    }
    found.dedup();
    found
}
