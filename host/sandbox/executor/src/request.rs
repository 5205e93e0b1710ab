//! Builds the inputs that the sandbox needs for one call: the parameters with their secrets filled in, the
//! limits, the grants and the data.

use std::sync::Arc;

use inquisitor_attempts::events::{Event, Observer};
use inquisitor_folder::confine::{FolderGrant, Refusal, open_grant};
use inquisitor_manifest::plan::{Plan, PlannedInstrument};
use inquisitor_manifest::spec::{self, FileGrant, Parameters};
use inquisitor_model::call::LogLine;
use inquisitor_net::Grants;
use inquisitor_net::http::{KEEP_ALIVE, KeepAlive, ProxyUse};
use inquisitor_net::networks::named;
use inquisitor_net::redact::Redactor;
use inquisitor_net::secrets::{ResolveError, Resolver};
use inquisitor_net::serial::Ports;
use inquisitor_policy::Origin;
use inquisitor_runtime::request::{Facts, Listener, SessionRequest};
use inquisitor_runtime::{Entropy, Purpose};
use inquisitor_sources::{Data, Host, Opening, ReadError, file_failure, seed};
use inquisitor_values::text::bounded;
use inquisitor_values::{Failure, InquiryId, TimeSpan, Timestamp};

use crate::attempt::Attempt;
use crate::limits::HostLimits;
use crate::named_secrets::NamedSecrets;
use crate::state_secrets::StateSecrets;

/// The call of an instrument that an attempt makes.
pub(crate) struct Call<'a> {
    pub(crate) host: &'a Host,
    pub(crate) attempt: &'a Attempt<'a>,
    /// The instrument's id in the manifest.
    pub(crate) id: &'a str,
    pub(crate) instrument: &'a PlannedInstrument,
    /// The step's parameters, or `None` for a self-test.
    pub(crate) parameters: Option<&'a Parameters>,
    /// When the attempt began.
    pub(crate) started: Timestamp,
}

/// What an instrument is opened with. It is the same in all rounds, so it stays with an open session.
pub(crate) struct Setup {
    /// The value that each secret of the inquiry had. The setup is outdated when one of them changes.
    secret_values: Vec<Option<String>>,
    parameters: Parameters,
    pub(crate) grants: Grants,
    /// A redactor that knows all secrets of the inquiry.
    redactor: Redactor,
    pub(crate) state_secrets: StateSecrets,
}

/// A call that is ready to be made.
pub(crate) struct Prepared {
    pub(crate) setup: Arc<Setup>,
    /// The request without the setup's parameters and grants, which only a new session needs.
    pub(crate) request: SessionRequest,
    pub(crate) step_parameters: Option<Parameters>,
    /// The setup's redactor, with the secrets as the step and its source have read them.
    pub(crate) redactor: Redactor,
    pub(crate) data: Option<Data>,
}

impl Prepared {
    /// Returns the request for a new session.
    pub(crate) fn opening_request(&self) -> SessionRequest {
        let parameters = self.setup.parameters.clone();
        SessionRequest { parameters, grants: self.setup.grants.clone(), ..self.request.clone() }
    }
}

/// The host's limits and grantable resources, from which the request for each call is built.
pub(crate) struct RequestBuilder {
    pub(crate) limits: HostLimits,
    pub(crate) grantable_folders: Vec<FileGrant>,
    pub(crate) serial_ports: Ports,
    pub(crate) keep_alive: KeepAlive,
    pub(crate) secrets: NamedSecrets,
}

impl RequestBuilder {
    /// Prepares a call. `state` is the state that the instrument stored in an earlier step, and `earlier` is the setup of
    /// the round before.
    pub(crate) async fn prepare(
        &self,
        call: &Call<'_>,
        earlier: Option<Arc<Setup>>,
        mut state: Option<Vec<u8>>,
        source: Option<Opening<'_>>,
    ) -> Result<Prepared, ReadError> {
        let Call { host, attempt, .. } = *call;
        let inquiry = attempt.inquiry;
        let plan = &inquiry.plan;
        let mut resolver = host.egress.resolver(&inquiry.bounds);
        let secret_values = self.secrets.values(&resolver, inquiry);
        let setup = match earlier {
            Some(setup) if setup.secret_values == secret_values => setup,
            _ => Arc::new(self.setup(call, &mut resolver, secret_values)?),
        };
        if let Some(state) = &mut state {
            setup.state_secrets.restore(state);
        }
        let step_parameters = call.parameters.map(|parameters| resolver.parameters(parameters)).transpose();
        let step_parameters = step_parameters.map_err(invalid("/parameters"))?;
        let data = match source {
            None => None,
            Some(source) => Some(source.open(&mut resolver).await?),
        };
        let redactor = setup.redactor.clone().and(resolver.redactor());
        let keeps_files = match &data {
            Some(data) => data.can_keep_files(host, inquiry, &redactor).await,
            None => false,
        };
        let request = SessionRequest {
            facts: Facts {
                inquiry: inquiry.id.clone(),
                step: attempt.step.name.clone(),
                instrument: call.id.to_owned(),
                attempt: attempt.number,
                started: call.started,
                purpose: Purpose::of(plan, attempt.step),
            },
            limits: self.limits.of_call(inquiry, data.as_ref().map_or(0, |data| data.bytes)),
            substrate: data.as_ref().map(|data| data.rows.clone()),
            state,
            seed: Some(seed(&plan.manifest_digest, call.id, &attempt.step.name, attempt.round)),
            entropy: Entropy::of(plan, attempt.step),
            tapes_rows: !keeps_files,
            listener: Some(Arc::new(Forward {
                observer: attempt.observer.clone(),
                inquiry: inquiry.id.clone(),
                step: attempt.step.name.clone(),
                redactor: redactor.clone(),
            })),
            // The sandbox adds the rest, when it knows which session the call continues.
            ..SessionRequest::default()
        };
        Ok(Prepared { setup, request, step_parameters, redactor, data })
    }

    fn setup(
        &self,
        call: &Call<'_>,
        resolver: &mut Resolver<'_>,
        secret_values: Vec<Option<String>>,
    ) -> Result<Setup, Failure> {
        let parameters = resolver.parameters(&call.instrument.parameters).map_err(invalid("/parameters"))?;
        let grants = self.grants(call, resolver)?;
        Ok(Setup {
            secret_values,
            state_secrets: StateSecrets::of(&call.instrument.parameters, &parameters),
            parameters,
            grants,
            redactor: self.secrets.redactor(resolver, call.attempt.inquiry),
        })
    }

    fn grants(&self, call: &Call<'_>, resolver: &mut Resolver<'_>) -> Result<Grants, Failure> {
        let Call { host, attempt, instrument, .. } = *call;
        let inquiry = attempt.inquiry;
        let plan = &inquiry.plan;
        let capabilities = plan.capabilities.and(&instrument.capabilities);
        let headers = capabilities.headers.iter().map(|added| resolver.headers(added));
        let headers = headers.collect::<Result<Vec<_>, _>>().map_err(invalid("/capabilities/http"))?;
        let mut trust = |named: &[spec::Trust]| {
            named.iter().map(|trust| resolver.trust(trust)).collect::<Result<Vec<_>, _>>()
        };
        let tls = trust(&capabilities.tls).map_err(invalid("/capabilities/tcp"))?;
        let trust = trust(&capabilities.trust).map_err(invalid("/capabilities/http"))?;
        let files = plan.capabilities.files.iter().map(|grant| self.open_grant(grant, &inquiry.origin, plan));
        let files =
            files.collect::<Result<_, _>>().map_err(|refusal| file_failure("capabilities.files", refusal))?;
        let serial = capabilities.serial.iter().map(|name| {
            self.serial_ports.get(name).cloned().ok_or_else(|| Failure::Unavailable {
                message: format!("this host has no serial port `{name}`"),
                retry_after: None,
            })
        });
        let serial = serial.collect::<Result<Vec<_>, _>>()?;
        let keeps_alive =
            plan.probe_interval(attempt.step).is_some_and(|interval| interval <= TimeSpan::from(KEEP_ALIVE))
                && !attempt.step.at_most_once
                && capabilities.exclusive.is_empty();
        Ok(Grants {
            proxy: ProxyUse::Never,
            tap: None,
            named: match &inquiry.bounds.addresses {
                Some(addresses) => addresses.clone(),
                None => named(capabilities.all_addresses()),
            },
            http: capabilities.http,
            keep_alive: keeps_alive.then(|| self.keep_alive.of(&inquiry.bounds.tenant)),
            headers,
            trust,
            tcp: capabilities.tcp,
            udp: capabilities.udp,
            tls,
            networks: host.egress.networks().clone(),
            serial,
            files,
        })
    }

    /// Opens a folder that a manifest grants to its instruments. Inquiries from the local command line may
    /// grant any folder.
    pub(crate) fn open_grant(
        &self,
        grant: &FileGrant,
        origin: &Origin,
        plan: &Plan,
    ) -> Result<FolderGrant, Refusal> {
        match origin {
            Origin::Local => open_grant(grant, &plan.capabilities.files),
            Origin::Key { .. } | Origin::Declared { .. } => open_grant(grant, &self.grantable_folders),
        }
    }
}

/// Returns the conversion of an error about a secret into the failure of the field at `pointer`.
fn invalid(pointer: &'static str) -> impl Fn(ResolveError) -> Failure {
    move |error| Failure::InvalidParameters { pointer: pointer.to_owned(), message: error.to_string() }
}

/// A listener that forwards a plugin's log lines and progress to the observer of its inquiry.
struct Forward {
    observer: Arc<dyn Observer>,
    inquiry: InquiryId,
    step: String,
    redactor: Redactor,
}

impl Forward {
    fn redacted(&self, text: &str) -> String {
        let mut text = text.to_owned();
        self.redactor.redact(&mut text);
        text
    }
}

impl Listener for Forward {
    fn log(&self, line: &LogLine) {
        let line = LogLine {
            level: line.level,
            message: self.redacted(&line.message),
            attributes: line
                .attributes
                .iter()
                .map(|(name, value)| (name.clone(), self.redacted(value)))
                .collect(),
        };
        self.observer.event(&self.inquiry, Event::StepLog { step: self.step.clone(), line });
    }

    fn progress(&self, fraction: f64, message: &str) {
        let message = bounded(self.redacted(message));
        self.observer
            .event(&self.inquiry, Event::StepProgress { step: self.step.clone(), fraction, message });
    }
}
