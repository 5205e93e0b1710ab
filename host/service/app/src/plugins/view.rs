//! Describes installed plugins for clients.

use std::collections::BTreeSet;

use inquisitor_access::gate::signers;
use inquisitor_api_types::plugins::{Plugin, PluginCapability, PluginQuantity, PluginSource};
use inquisitor_api_types::time::Rfc3339;
use inquisitor_conductor::Registry;
use inquisitor_executor::catalogue::{Installed, Source};
use inquisitor_runtime::{Capability, Quantity};
use inquisitor_values::{Digest, TenantName};

/// Describes an installed plugin. For a plugin that ships with the host, this function may read the file's
/// size from disk, so do not call it on an async thread. `sees` is the tenant whose policy provides the names
/// of the signers. `withdrawn` holds the components that a rollout has taken back.
pub fn describe(
    installed: &Installed,
    registry: &Registry,
    sees: Option<&TenantName>,
    withdrawn: &BTreeSet<Digest>,
) -> Plugin {
    let description = installed.plugin.description();
    let (source, tenant, size, uploaded, by) = match &installed.source {
        Source::BuiltIn(built_in) => {
            (PluginSource::Shipped, None, Some(built_in.bytes.len() as u64), None, None)
        }
        Source::File(path) => {
            let size = std::fs::metadata(path).ok().map(|metadata| metadata.len());
            (PluginSource::Shipped, None, size, None, None)
        }
        Source::Uploaded { tenant, uploaded, uploaded_by, size } => {
            let uploaded = Rfc3339(*uploaded);
            let by = uploaded_by.clone();
            (PluginSource::Uploaded, tenant.clone(), Some(*size), Some(uploaded), Some(by))
        }
    };
    let pulled = registry
        .plugins()
        .find(|one| one.digest == installed.info.digest && one.tenant == tenant)
        .and_then(|one| one.pulled.as_ref());
    Plugin {
        reference: pulled.map(|pulled| format!("{}@{}", pulled.reference, pulled.manifest)),
        signers: pulled
            .map(|pulled| signers::known(registry, sees.or(tenant.as_ref()), pulled))
            .unwrap_or_default(),
        outdated: Vec::new(),
        withdrawn: withdrawn.contains(&installed.info.digest),
        name: description.name.clone(),
        version: description.version.clone(),
        digest: installed.plugin.digest().to_owned(),
        summary: description.summary.clone(),
        aliases: description.aliases.clone(),
        quantities: description.quantities.iter().map(quantity).collect(),
        capabilities: description.capabilities.iter().map(capability).collect(),
        source,
        tenant: tenant.map(String::from),
        size,
        uploaded,
        uploaded_by: by,
    }
}

fn quantity(quantity: &Quantity) -> PluginQuantity {
    let Quantity { name, unit, description } = quantity.clone();
    PluginQuantity { name, unit, description }
}

fn capability(capability: &Capability) -> PluginCapability {
    let (name, target) = match capability {
        Capability::Http(target) => ("http", target),
        Capability::Tcp(target) => ("tcp", target),
        Capability::ReadFiles(target) => ("read-files", target),
        Capability::WriteFiles(target) => ("write-files", target),
    };
    PluginCapability { capability: name.to_owned(), target: target.clone() }
}
