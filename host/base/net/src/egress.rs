//! The host's own requests and connections on behalf of an inquiry: reading sources, delivering reports, and sending notices.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::Request;
use http_body_util::Full;
use inquisitor_manifest::plan::Plan;
use inquisitor_policy::Bounds;
use inquisitor_resources::threads::Threads;
use inquisitor_values::Failure;

use crate::gate::Gate;
use crate::grants::{Grants, ProxyUse};
use crate::http::{Destination, Exchange, HttpError, StreamedResponse, Timeouts, Transport, send};
use crate::networks::{Networks, named};
use crate::secrets::{ResolveError, Resolver, Secrets};
use crate::trust::Trust;

/// The timeout for each stage of a request that is sent through [`Guarded`].
const TIMEOUT: Duration = Duration::from_secs(20);

/// The host's outbound network access. Clones share the same rules and secrets.
#[derive(Clone)]
pub struct Egress {
    secrets: Arc<dyn Secrets>,
    networks: Arc<Networks>,
    threads: Threads,
}

impl Egress {
    /// Creates the egress. Requests run on `threads`, because processing a response may keep a thread busy
    /// for a long time.
    pub fn new(secrets: Arc<dyn Secrets>, networks: Arc<Networks>, threads: Threads) -> Self {
        Self { secrets, networks, threads }
    }

    /// The host's address rules.
    pub fn networks(&self) -> &Arc<Networks> {
        &self.networks
    }

    /// Whether the operator lets manifests refer to this secret.
    pub fn allows_secret(&self, name: &str) -> bool {
        self.secrets.allows(name)
    }

    /// Returns a resolver that looks up only the secrets that `bounds` allows.
    pub fn resolver<'a>(&'a self, bounds: &'a Bounds) -> Resolver<'a> {
        Resolver::new(self.secrets.as_ref(), bounds)
    }

    /// Returns grants for one address (`host:port`), including the certificates that the plan trusts.
    ///
    /// # Errors
    /// Fails if a certificate, or the secret that holds a client identity, cannot be read.
    pub fn grants(&self, plan: &Plan, bounds: &Bounds, authority: String) -> Result<Grants, ResolveError> {
        let mut secrets = self.resolver(bounds);
        let trust = plan.capabilities.trust.iter().map(|trust| secrets.trust(trust));
        Ok(Grants { trust: trust.collect::<Result<_, _>>()?, ..self.grants_within(bounds, authority) })
    }

    /// Returns grants for one address (`host:port`). Use it for a request that does not belong to an inquiry.
    pub fn grants_within(&self, bounds: &Bounds, authority: String) -> Grants {
        Grants {
            named: bounds.addresses.clone().unwrap_or_else(|| named([&authority])),
            networks: self.networks.clone(),
            http: vec![authority],
            ..Grants::default()
        }
    }

    /// Sends an HTTP request. `timeout` applies to connecting, to the first byte, and between two bytes.
    ///
    /// # Errors
    /// If the address is denied, or the server does not answer.
    pub async fn send(
        &self,
        grants: Grants,
        request: Request<Bytes>,
        timeout: Duration,
    ) -> Result<StreamedResponse, Failure> {
        let authority = request.uri().authority().map(ToString::to_string).unwrap_or_default();
        let gate = Arc::new(Gate::new(grants));
        let failure = |error: HttpError| match gate.last_denied() {
            Some(asked) => Failure::CapabilityDenied { asked },
            None => Failure::Unavailable { message: format!("{authority}: {error}"), retry_after: None },
        };
        let each = Some(timeout);
        let timeouts = Timeouts { connect: each, first_byte: each, between_bytes: each };
        let sending = send(gate.clone(), request.map(Full::new), timeouts).map_err(failure)?;
        let sent = self.threads.run(sending).await;
        let (answer, connection) =
            sent.map_err(|error| Failure::Host { message: error.to_string() })?.map_err(failure)?;
        Ok(StreamedResponse::new(answer, connection))
    }
}

/// A [`Transport`] that enforces the host's address rules and the given bounds.
pub struct Guarded<'a>(pub &'a Egress, pub &'a Bounds, pub ProxyUse);

impl Transport for Guarded<'_> {
    fn send(&self, to: Destination, request: Request<Bytes>, limit: usize) -> Exchange<'_> {
        let Self(egress, bounds, proxy) = self;
        Box::pin(async move {
            let mut grants = egress.grants_within(bounds, to.authority.clone());
            grants.proxy = *proxy;
            if let Some(pem) = to.certificates {
                grants.trust.push(Trust::new(to.authority, &pem, None).map_err(|error| error.to_string())?);
            }
            let mut answer =
                egress.send(grants, request, TIMEOUT).await.map_err(|error| error.to_string())?;
            let mut body = Vec::new();
            while body.len() <= limit
                && let Some(next) = answer.next().await.map_err(|error| error.to_string())?
            {
                body.extend_from_slice(&next);
            }
            Ok(answer.head.map(|()| body))
        })
    }
}
