//! Holds the parts of a host that are needed to send notices, and opens the channel to a recipient.

use std::sync::Arc;

use inquisitor_conductor::Conductor;
use inquisitor_engine::{Engine, Vitals};
use inquisitor_executor::LocalExecutor;
use inquisitor_manifest::spec::NetworkProtocol;
use inquisitor_net::http::{ProxyUse, Transport};
use inquisitor_net::redact::Redactor;
use inquisitor_net::secrets::MIN_SECRET_BYTES;
use inquisitor_net::{Trust, policy};
use inquisitor_values::Timestamp;

use crate::recipient::{Recipient, Source};
use crate::services::{Channel, GREETING_TIMEOUT, MailSessions, Undelivered};

const LOCKED: &str =
    "SECRETS_KEY does not decrypt this receiver; add the key that encrypted it, or save it again";

/// The parts of a host that are needed to send notices. `inquisitor run` also provides them.
pub struct Sender {
    pub(super) conductor: Arc<Conductor>,
    pub(super) executor: Arc<LocalExecutor>,
    pub(super) vitals: Arc<Vitals>,
    pub(super) pages: PagesAddress,
    pub(super) mail: Arc<MailSessions>,
    /// Takes the place of the network in a simulation.
    pub(super) transport: Option<Arc<dyn Transport + Send>>,
    calendar: Box<dyn Fn() -> Timestamp + Send + Sync>,
}

/// The address of the host's web pages, which notices link to.
#[derive(Default)]
pub struct PagesAddress {
    /// The base URL for links.
    pub url: String,
    /// Whether the operator configured `url`. If not, links prefer the address that a browser used when it
    /// saved the receiver.
    pub is_stated: bool,
}

impl Sender {
    /// A sender whose notices link to these pages.
    pub fn new(conductor: Arc<Conductor>, engine: &Engine, pages: PagesAddress) -> Self {
        Self {
            conductor,
            executor: engine.executor().clone(),
            vitals: engine.vitals().clone(),
            pages,
            mail: Arc::default(),
            transport: None,
            calendar: Box::new(Timestamp::now),
        }
    }

    /// Replaces the network and the system clock, for a simulation.
    #[must_use]
    pub fn simulated(
        self,
        transport: Arc<dyn Transport + Send>,
        calendar: impl Fn() -> Timestamp + Send + Sync + 'static,
    ) -> Self {
        Self { transport: Some(transport), calendar: Box::new(calendar), ..self }
    }

    pub(super) fn now(&self) -> Timestamp {
        (self.calendar)()
    }

    /// Opens a channel to a recipient. This resolves the receiver's secrets and applies the tenant's
    /// bounds.
    pub(super) fn open_channel(&self, to: &Recipient) -> Result<Channel, Undelivered> {
        if self.conductor.is_rehearsal() {
            return Err("this host was restored as a rehearsal, so it sends nothing".into());
        }
        let mut receiver = to.receiver.clone();
        let egress = self.executor.host().egress.clone();
        let registry = self.conductor.registry();
        let mut pages = self.pages.url.clone();
        let authority =
            receiver.authority().ok_or(if to.is_locked() { LOCKED } else { "this receiver was removed" })?;
        let (mut grants, redactor) = match &to.source {
            Source::Manifest(inquiry) => {
                let mut secrets = egress.resolver(&inquiry.bounds);
                for text in receiver.secret_texts() {
                    *text = secrets.text(text)?;
                }
                (egress.grants(&inquiry.plan, &inquiry.bounds, authority.clone())?, secrets.redactor())
            }
            Source::Locked => return Err(LOCKED.into()),
            Source::Tenant(origin) => {
                if let Some(origin) = origin
                    && !self.pages.is_stated
                {
                    pages.clone_from(origin);
                }
                let tenant = registry.tenant(&to.tenant).ok_or("the tenant was removed")?;
                for (server, is_of_http) in receiver.servers() {
                    if !policy::allows_address(
                        &tenant.policy,
                        &server,
                        NetworkProtocol::of_server(is_of_http),
                    ) {
                        return Err(format!("the tenant's policy no longer allows {server}").into());
                    }
                }
                let path = receiver.url.splitn(4, '/').nth(3).map(str::to_owned);
                let secrets = receiver
                    .secret_texts()
                    .map(|text| text.clone())
                    .chain(path)
                    .filter(|text| text.len() >= MIN_SECRET_BYTES);
                (
                    egress.grants_within(&policy::bounds(&tenant.name, &tenant.policy), authority.clone()),
                    Redactor::new(secrets),
                )
            }
        };
        if let Some(certificates) = &receiver.certificates {
            grants.trust = vec![Trust::new(authority.clone(), certificates, None)?];
        }
        // The only HTTP request of an e-mail receiver is that for its token.
        let web_server = receiver.token_authority().unwrap_or(authority);
        if let Some(tenant) = registry.tenant(&to.tenant) {
            grants.proxy = ProxyUse::of(&tenant.policy, &web_server);
        }
        grants.http = vec![web_server];
        Ok(Channel {
            receiver,
            egress,
            grants,
            redactor,
            pages,
            now: self.now(),
            greeting_timeout: GREETING_TIMEOUT,
            mail: self.mail.clone(),
            transport: self.transport.clone(),
        })
    }
}
