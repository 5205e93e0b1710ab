//! Turns the receivers of a manifest or a tenant into recipients, and opens the channels that reach them.

use std::sync::Arc;

use inquisitor_conductor::Conductor;
use inquisitor_engine::Engine;
use inquisitor_journal::{Inquiry, JournalError};
use inquisitor_manifest::digest;
use inquisitor_manifest::spec::{Receiver, Target};
use inquisitor_net::redact::Redactor;
use inquisitor_net::secrets::MIN_SECRET_BYTES;
use inquisitor_net::{Egress, Trust, policy};
use inquisitor_values::TimeSpan;
use serde_json::json;

use crate::saved::NamedReceiver;
use crate::services::{Channel, Undelivered};

/// The parts of a host that are needed to send notices. `inquisitor run` also provides them.
pub struct Sender {
    pub(super) conductor: Arc<Conductor>,
    egress: Egress,
    pages: PagesAddress,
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
        Self { conductor, egress: engine.executor().host().egress.clone(), pages }
    }
}

/// A receiver, or a single address of an e-mail receiver. Each address is its own recipient, so that a wrong
/// address neither blocks nor duplicates the mail to the other addresses.
#[derive(Clone)]
pub struct Recipient {
    pub(super) tenant: String,
    /// A description for people. It contains no secrets.
    pub(crate) label: String,
    /// The key under which the replicated state records the deliveries to this recipient.
    pub(super) key: String,
    pub(super) receiver: Receiver,
    /// How long an alarm must remain unacknowledged before it escalates to this recipient. See
    /// [`inquisitor_manifest::spec::Route::after`].
    pub(super) after: Option<TimeSpan>,
    source: Source,
}

#[derive(Clone)]
enum Source {
    Manifest(Arc<Inquiry>),
    /// A tenant's named receiver. The field is [`NamedReceiver::origin`].
    Tenant(Option<String>),
}

impl Recipient {
    /// Returns the recipients of an inquiry's alarms.
    pub fn of_alarms(conductor: &Conductor, inquiry: &Arc<Inquiry>) -> Result<Vec<Self>, JournalError> {
        let tenant = &inquiry.bounds.tenant;
        let mut all = Vec::new();
        for route in inquiry.plan.receivers() {
            let own = match &route.target {
                Target::Inline(receiver) => Self::inline(inquiry, receiver),
                Target::Named { receiver: name } => {
                    let removed = || NamedReceiver { receiver: Receiver::default(), origin: None };
                    Self::named(tenant, name, conductor.saved(tenant, name)?.unwrap_or_else(removed))
                }
            };
            all.extend(own.into_iter().map(|one| Self { after: route.after, ..one }));
        }
        Ok(all)
    }

    pub(super) fn inline(inquiry: &Arc<Inquiry>, receiver: &Receiver) -> Vec<Self> {
        Self::each(&inquiry.bounds.tenant, None, receiver, &Source::Manifest(inquiry.clone()))
    }

    /// Returns the recipients of a receiver that the tenant has saved under `name`.
    pub fn named(tenant: &str, name: &str, named: NamedReceiver) -> Vec<Self> {
        Self::each(tenant, Some(name), &named.receiver, &Source::Tenant(named.origin))
    }

    fn each(tenant: &str, name: Option<&str>, receiver: &Receiver, source: &Source) -> Vec<Self> {
        let one = |at: usize| {
            let receiver = Receiver { to: Vec::from_iter(receiver.to.get(at).cloned()), ..receiver.clone() };
            // The URL alone does not identify a recipient. The same URL may be listed twice, with an old and
            // a new signing key, or with a different body template for each phone number.
            let [secret, body] =
                [&receiver.secret, &receiver.body].map(|text| text.as_deref().unwrap_or_default());
            let identity = name.map_or_else(|| format!("{} {secret}{body}", receiver.url), str::to_owned)
                + &receiver.to.concat();
            let label =
                name.map_or_else(|| in_words(&receiver), |name| format!("{name} ({})", in_words(&receiver)));
            let key = digest(identity.as_bytes())[..16].to_owned();
            Self { tenant: tenant.to_owned(), label, key, receiver, after: None, source: source.clone() }
        };
        (0..receiver.to.len().max(1)).map(one).collect()
    }

    /// Returns an id that is equal for recipients with the same settings and the same `scope`. Such
    /// recipients share their messages and their retries.
    pub(super) fn queue_name(&self, scope: &str) -> String {
        digest(json!([self.tenant, self.key, self.receiver, scope]).to_string().as_bytes())
    }

    /// Opens a channel to this recipient. This resolves the receiver's secrets and applies the tenant's
    /// bounds.
    pub(super) fn open(&self, sender: &Sender) -> Result<Channel, Undelivered> {
        let mut receiver = self.receiver.clone();
        let egress = sender.egress.clone();
        let mut pages = sender.pages.url.clone();
        let authority = receiver.authority().ok_or("this receiver was removed")?;
        let (mut grants, redactor) = match &self.source {
            Source::Manifest(inquiry) => {
                let mut secrets = egress.resolver(&inquiry.bounds);
                for text in receiver.secret_texts() {
                    *text = secrets.text(text)?;
                }
                (egress.grants(&inquiry.plan, &inquiry.bounds, authority.clone())?, secrets.redactor())
            }
            Source::Tenant(origin) => {
                if let Some(origin) = origin
                    && !sender.pages.is_stated
                {
                    pages.clone_from(origin);
                }
                let registry = sender.conductor.registry();
                let tenant = registry.tenant(&self.tenant).filter(|tenant| {
                    policy::allows_address(&tenant.policy, &authority, receiver.is_of_http())
                });
                let tenant =
                    tenant.ok_or_else(|| format!("the tenant's policy no longer allows {authority}"))?;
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
            grants.trust = vec![Trust::new(authority, certificates, None)?];
        }
        Ok(Channel { receiver, egress, grants, redactor, pages })
    }
}

/// Describes a receiver for display. The description omits the receiver's secrets and the path of its URL.
pub fn in_words(receiver: &Receiver) -> String {
    match receiver.to.as_slice() {
        [] => format!("{} at {}", receiver.kind.in_words(), receiver.authority().unwrap_or_default()),
        to => format!("{} to {}", receiver.kind.in_words(), to.join(", ")),
    }
}
