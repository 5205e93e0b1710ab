//! Pulls a plugin from a registry, under the host's address rules.

use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use http::Request;
use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::policy::Address;
use inquisitor_access::gate::{Action, Principal};
use inquisitor_manifest::spec::NetworkProtocol;
use inquisitor_net::Guarded;
use inquisitor_net::http::{Destination, Exchange, ProxyUse, Transport};
use inquisitor_net::networks::named;
use inquisitor_policy::{Bounds, Pulled, Role, default_tenant_name};
use inquisitor_registry::{Client, Login, Reference};
use inquisitor_values::TenantName;

use super::install::Received;
use crate::admission::authorize::admit_addresses;
use crate::state::App;

/// The timeout of a whole pull.
const PATIENCE: Duration = Duration::from_secs(600);

/// A request for a plugin in a registry.
pub struct Pull<'a> {
    /// The OCI reference, as the client wrote it.
    pub reference: &'a str,
    /// The login for the registry, if the client sent one.
    pub login: Option<Login>,
    /// The tenant that the request names.
    pub tenant: Option<&'a str>,
    /// Whether to accept a tag that points to different content than when it was last pulled.
    pub replace: bool,
}

impl<'a> Pull<'a> {
    /// Downloads the component and its signatures.
    pub fn receive(self, app: &'a App, principal: &'a Principal) -> BoxFuture<'a, Result<Received>> {
        Box::pin(async move {
            let pulled = tokio::time::timeout(PATIENCE, self.download(app, principal)).await;
            let (bytes, pulled) = pulled.map_err(|_| {
                AppError::conflict("the registry did not deliver the plugin within ten minutes")
            })??;
            Received::of(app, bytes, Some(pulled)).await
        })
    }

    async fn download(mut self, app: &App, principal: &Principal) -> Result<(Vec<u8>, Pulled)> {
        let reference: Reference = self.reference.parse()?;
        let asked = self.tenant.map(TenantName::from);
        let owner = asked.as_ref().or(principal.sees());
        // Only an administrator or operator whose key has no tenant may choose any registry and use the
        // host's own logins.
        let way = if principal.tenant.is_none() && matches!(principal.role, Role::Admin | Role::Operator) {
            if self.login.is_none() {
                self.login = Login::stored(&reference).await?;
            }
            // Allow any port, because the registry's token server may listen on another one.
            let any_port = format!("{}*", reference.authority().trim_end_matches(char::is_numeric));
            Admitted {
                app,
                bounds: Bounds { addresses: Some(named([&any_port])), ..Bounds::of_host() },
                limited: None,
            }
        } else {
            let tenant = owner.unwrap_or(default_tenant_name());
            let registry = Address { authority: reference.authority(), protocol: NetworkProtocol::Http };
            Admitted {
                app,
                bounds: admit_addresses(app, principal, Action::PluginUpload, tenant, &[registry], false)
                    .await?,
                limited: Some(principal),
            }
        };
        let mut client = Client::open(&way, reference.clone(), self.login).await;
        let artifact = client.resolve().await?;
        let pinned = pinned(app, owner, &reference);
        if let Some(before) = pinned.first()
            && !pinned.contains(&artifact.digest)
            && !self.replace
        {
            return Err(AppError::conflict(format!(
                "the tag of {reference} has moved from {before} to {}; if that is intended, name the digest or use --replace",
                artifact.digest
            )));
        }
        let signatures = client.signatures(&artifact).await?;
        let bytes = client.component(&artifact, app.config.max_plugin_bytes).await?;
        Ok((
            bytes,
            Pulled {
                reference: reference.unpinned(),
                manifest: artifact.digest,
                signatures,
                signers: Vec::new(),
            },
        ))
    }
}

/// Returns the digests of the OCI manifests of the plugins that were pulled from `reference` for the tenant
/// `owner`. An `owner` of `None` selects the plugins that all tenants share.
pub(crate) fn pinned(app: &App, owner: Option<&TenantName>, reference: &Reference) -> Vec<String> {
    let registry = app.conductor.registry();
    let tagged = reference.unpinned();
    let own =
        registry.plugins().filter(|one| one.tenant.as_ref() == owner).filter_map(|one| one.pulled.as_ref());
    let same = own.filter(|one| {
        reference.digest.as_ref().map_or(one.reference == tagged, |digest| one.manifest == *digest)
    });
    same.map(|one| one.manifest.clone()).collect()
}

struct Admitted<'a> {
    app: &'a App,
    bounds: Bounds,
    /// If set, the tenant's policy must allow each server that the pull contacts. Refusals are attributed to
    /// this principal.
    limited: Option<&'a Principal>,
}

impl Transport for Admitted<'_> {
    fn send(&self, to: Destination, request: Request<Bytes>, limit: usize) -> Exchange<'_> {
        Box::pin(async move {
            let mut proxy = ProxyUse::ByName;
            if let Some(principal) = self.limited {
                let registry = self.app.conductor.registry();
                let tenant = registry.tenant(&self.bounds.tenant);
                proxy =
                    tenant.map_or(ProxyUse::ByAddress, |tenant| ProxyUse::of(&tenant.policy, &to.authority));
                let server = [Address { authority: to.authority.clone(), protocol: NetworkProtocol::Http }];
                admit_addresses(
                    self.app,
                    principal,
                    Action::PluginUpload,
                    &self.bounds.tenant,
                    &server,
                    false,
                )
                .await
                .map_err(|error| error.to_string())?;
            }
            Guarded(&self.app.execution.executor.host().egress, &self.bounds, proxy)
                .send(to, request, limit)
                .await
        })
    }
}
