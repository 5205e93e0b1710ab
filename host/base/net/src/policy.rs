//! Interprets the address and secret entries of a tenant's policy.

use inquisitor_manifest::spec::NetworkProtocol;
use inquisitor_policy::{Bounds, Policy};
use inquisitor_values::TenantName;

use crate::address_pattern::AddressPattern;
use crate::networks::named;

/// Converts a tenant's policy into [`Bounds`], the limits on the secrets and addresses that an inquiry may
/// use. The bounds are stored with each inquiry that the policy allows.
pub fn bounds(tenant: &TenantName, policy: &Policy) -> Bounds {
    Bounds {
        tenant: tenant.clone(),
        secrets: Some(
            policy
                .secrets
                .iter()
                .chain(policy.plugin_secrets.values().flatten())
                .map(|entry| secret_entry(entry).0.to_owned())
                .collect(),
        ),
        saved_secrets: Default::default(),
        unredacted: Default::default(),
        addresses: Some(named(policy.capabilities.all_addresses())),
        substrate_files: Some(policy.substrate_files.clone()),
        limits: policy.limits.clone(),
        recordings: policy.recordings,
    }
}

/// Splits an entry of a policy's `secrets` into the secret's name and the optional `host:port` pattern after
/// the `@`.
pub fn secret_entry(entry: &str) -> (&str, Option<&str>) {
    entry.split_once('@').map_or((entry, None), |(name, pattern)| (name, Some(pattern)))
}

/// Whether an [`AddressPattern`] matches `authority`.
pub fn authority_matches(pattern: &str, authority: &str) -> bool {
    AddressPattern::parse(pattern).is_ok_and(|pattern| pattern.matches(authority))
}

/// Whether an [`AddressPattern`] stands for many hosts. One of them could be the submitter's own.
pub fn is_for_many_hosts(pattern: &str) -> bool {
    AddressPattern::parse(pattern).is_ok_and(|pattern| pattern.single_host().is_none())
}

/// Whether a policy allows a protocol to reach `host:port`.
pub fn allows_address(policy: &Policy, authority: &str, protocol: NetworkProtocol) -> bool {
    policy.capabilities.addresses(protocol).iter().any(|pattern| authority_matches(pattern, authority))
}

/// Whether a policy allows HTTP to `host:port` by the host's name, and not only as one of many hosts.
pub fn names_address(policy: &Policy, authority: &str) -> bool {
    let mut patterns = policy.capabilities.http.iter();
    patterns.any(|pattern| !is_for_many_hosts(pattern) && authority_matches(pattern, authority))
}
