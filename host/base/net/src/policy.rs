//! Interprets the address and secret entries of a tenant's policy.

use inquisitor_manifest::spec::NetworkProtocol;
use inquisitor_policy::{Bounds, Policy};
use inquisitor_values::TenantName;

use crate::networks::{is_reserved, named};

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

/// Whether a `host:port` pattern matches `authority`. Either part of the pattern may be `*`. A `*` in the
/// host part does not match `localhost` or reserved addresses.
pub fn authority_matches(pattern: &str, authority: &str) -> bool {
    let (Some((host, port)), Some((asked_host, asked_port))) =
        (pattern.rsplit_once(':'), authority.rsplit_once(':'))
    else {
        return false;
    };
    ((host == "*" && !is_reserved(asked_host)) || host.eq_ignore_ascii_case(asked_host))
        && (port == "*" || port == asked_port)
}

/// Whether a policy allows a protocol to reach `host:port`.
pub fn allows_address(policy: &Policy, authority: &str, protocol: NetworkProtocol) -> bool {
    policy.capabilities.addresses(protocol).iter().any(|pattern| authority_matches(pattern, authority))
}

/// Whether a policy allows HTTP to `host:port` by the host's name, and not only by `*`.
pub fn names_address(policy: &Policy, authority: &str) -> bool {
    let mut patterns = policy.capabilities.http.iter();
    patterns.any(|pattern| !pattern.starts_with("*:") && authority_matches(pattern, authority))
}
