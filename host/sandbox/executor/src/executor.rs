//! The stages of an attempt: wait for the circuit breaker, fetch the data, wait for devices, take a slot, call the instrument, and store the result.

use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use futures::future::BoxFuture;
use inquisitor_attempts::events::Event;
use inquisitor_attempts::execution::Propagation;
use inquisitor_attempts::{Answer, AttemptStore, InboxEnd, Inquiry, KeptState, StepResult, Trace};
use inquisitor_folder::confine::{FolderGrant, Refusal};
use inquisitor_manifest::line_and_rest;
use inquisitor_manifest::plan::{Action, Plan};
use inquisitor_manifest::spec::{FileGrant, Substrate};
use inquisitor_model::files::FileRead;
use inquisitor_model::loss::Loss;
use inquisitor_model::reading::Observation;
use inquisitor_net::Egress;
use inquisitor_net::http::KeepAlive;
use inquisitor_net::redact::Redactor;
use inquisitor_net::serial::Ports;
use inquisitor_policy::Origin;
use inquisitor_resources::shares::Shares;
use inquisitor_resources::threads::Threads;
use inquisitor_runtime::request::{Limits, Report};
use inquisitor_runtime::{Plugin, Runtime};
use inquisitor_sources::{Data, Host, Opening, ReadError, Request, Sources, Wanted};
use inquisitor_values::{Digest, Failure, InquiryId, TimeSpan, Timestamp};

use crate::answer::{StatePlace, answer};
use crate::attempt::{Attempt, AttemptError};
use crate::breaker::{BreakerKey, Breakers, open_message};
use crate::catalogue::Catalogue;
use crate::config::ExecutorConfig;
use crate::crash_guard::CrashGuard;
use crate::disk::Disk;
use crate::limits::{self, HostLimits, attempt_timeout, timed_out};
use crate::losses;
use crate::named_secrets::NamedSecrets;
use crate::recording::Captured;
use crate::request::{Call, RequestBuilder};
use crate::sandbox::{KeptSessions, Running, Sandbox};

/// The memory for instruments is divided by this number to size an extra budget for buffered broker messages.
///
/// Such data may be held for months. If they used the memory for instruments, instruments would have to wait.
const RETAINED_DIVISOR: usize = 8;

/// The number of concurrent calls that each tenant may always make. This guarantee is needed because other
/// tenants may hold all slots for minutes.
const MIN_CALLS: usize = 1;

/// An attempt that has waited this long for the rows of a server no longer counts against the slots of its host.
const SLOW_SERVER: Duration = Duration::from_millis(50);

/// Runs attempts in this process.
pub struct LocalExecutor {
    name: String,
    catalogue: Arc<Catalogue>,
    sources: Sources,
    requests: RequestBuilder,
    sandbox: Sandbox,
    breakers: Breakers,
    call_slots: Shares,
    takes_steps: bool,
    disk: Disk,
    traces: Arc<dyn Propagation>,
}

/// The information that an attempt collects in addition to the instrument's report.
#[derive(Default)]
struct Progress {
    running: Running,
    /// When the call got its turn and its slot, if that is the start of the attempt.
    started: Option<Timestamp>,
    /// The value for [`Trace::data_written`]. It is set even if the instrument does not read the data.
    data_written: Option<Timestamp>,
    files: Vec<FileRead>,
    losses: Vec<Loss>,
    recording: Option<Captured>,
    state_place: StatePlace,
}

impl Progress {
    /// Keeps the losses of a source that failed, and returns its failure. Secrets are redacted from both.
    fn failed(&mut self, mut error: ReadError, secrets: &Redactor) -> Failure {
        secrets.redact_failure(&mut error.failure);
        inquisitor_sources::redact_losses(&mut error.losses, secrets);
        self.losses = error.losses;
        error.failure
    }
}

impl LocalExecutor {
    /// An executor that takes its plugins from `catalogue`, and its other inputs from `store`.
    pub fn new(
        store: Arc<dyn AttemptStore>,
        runtime: Runtime,
        catalogue: Arc<Catalogue>,
        config: ExecutorConfig,
    ) -> Self {
        let threads = Threads::new(config.low_priority);
        let egress = Egress::new(config.secrets, config.networks, threads.clone());
        // Allow fewer calls than the sandbox has instances, so that no call waits for an instance. At least a
        // quarter of the instances is reserved for idle sessions.
        let instances = runtime.max_sessions();
        let calls = config.max_calls.min(instances - instances / 4);
        let memory_mib = runtime.memory().whole();
        let retained_kib = (memory_mib << 10) / RETAINED_DIVISOR;
        let host = Host {
            store,
            egress,
            threads: threads.clone(),
            memory: runtime.memory().clone(),
            descriptors: runtime.files().clone(),
            substrate_root: config.substrate_root,
        };
        let limits = HostLimits { call: config.limits, memory_mib };
        Self {
            name: config.name,
            catalogue,
            sources: Sources::new(host, retained_kib),
            requests: RequestBuilder {
                secrets: NamedSecrets::new(),
                limits,
                grantable_folders: config.grantable_folders,
                serial_ports: config.serial_ports,
                // Idle connections have their own budget of file descriptors, in addition to the budget for
                // calls, so that they never make a call wait.
                keep_alive: KeepAlive::new(Shares::new(runtime.files().whole() / 4)),
            },
            sandbox: Sandbox::new(runtime, threads, CrashGuard::new(config.running_dir), instances - calls),
            breakers: Breakers::new(config.breaker),
            call_slots: Shares::with_least(calls, MIN_CALLS),
            takes_steps: config.takes_steps,
            disk: Disk(config.storage),
            traces: config.traces,
        }
    }

    /// Returns the name that identifies this executor in leases.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The plugins that this executor runs.
    pub fn catalogue(&self) -> &Arc<Catalogue> {
        &self.catalogue
    }

    /// The data sources that this executor reads.
    pub fn sources(&self) -> &Sources {
        &self.sources
    }

    /// The threads, memory and network access that other work on this host shares with attempts.
    pub fn host(&self) -> &Host {
        self.sources.host()
    }

    /// The serial ports of this host.
    pub fn serial_ports(&self) -> &Ports {
        &self.requests.serial_ports
    }

    /// The slots for instrument calls, shared by all inquiries.
    pub fn call_slots(&self) -> &Shares {
        &self.call_slots
    }

    /// Returns the number of slots that this host offers for attempts that any host could run.
    pub fn offered_slots(&self) -> usize {
        if self.takes_steps { self.call_slots.whole() } else { 0 }
    }

    /// Returns the number and the memory of the sessions that stay open between calls.
    pub fn kept_sessions(&self) -> KeptSessions {
        self.sandbox.kept_sessions()
    }

    /// The guard for any work that may crash this host.
    pub fn crash_guard(&self) -> &CrashGuard {
        &self.sandbox.crash_guard
    }

    /// The disk on which results are stored.
    pub fn disk(&self) -> &Disk {
        &self.disk
    }

    /// Returns the propagator that carries trace context between hosts.
    pub fn traces(&self) -> &dyn Propagation {
        self.traces.as_ref()
    }

    /// The number of open circuit breakers. There is one breaker for each instrument.
    pub fn open_breakers(&self) -> usize {
        self.breakers.count_open(Instant::now())
    }

    /// A message for the user if an instrument's circuit breaker is open.
    pub fn open_breaker(&self, inquiry: &Inquiry, id: &str) -> Option<String> {
        let instrument = inquiry.plan.instruments.get(id)?;
        let wait =
            self.breakers.open_for(&BreakerKey::new(inquiry.watch(), id, instrument), Instant::now())?;
        Some(open_message(instrument, wait))
    }

    /// Opens a folder that a plan grants to its instruments.
    ///
    /// # Errors
    /// If this host does not allow the folder to be granted, or cannot open it.
    pub fn open_grant(
        &self,
        grant: &FileGrant,
        origin: &Origin,
        plan: &Plan,
    ) -> Result<FolderGrant, Refusal> {
        self.requests.open_grant(grant, origin, plan)
    }

    /// Ends the open sessions, subscriptions and cached responses that are kept for an inquiry's next
    /// rounds.
    pub fn forget(&self, inquiry: &InquiryId) {
        self.sandbox.forget(inquiry);
        self.sources.forget(inquiry);
    }

    /// Waits until the calls of an inquiry have ended, after the futures of their attempts were dropped. This takes
    /// at most [`LONGEST_ENDING`](crate::LONGEST_ENDING). Meanwhile, the open instruments of a procedure are closed.
    pub async fn calls_ended(&self, inquiry: &InquiryId) {
        self.sandbox.calls_ended(inquiry).await;
    }

    /// Returns the limits of one call of an inquiry.
    pub fn call_limits(&self, inquiry: &Inquiry) -> Limits {
        self.requests.limits.of_call(inquiry, 0)
    }

    /// Loads the component that a plan names, even if it is no longer installed.
    ///
    /// # Errors
    /// The reason why it cannot be read or compiled.
    pub fn plugin<'a>(&'a self, digest: &'a Digest) -> BoxFuture<'a, Result<Plugin, String>> {
        Box::pin(self.catalogue.plugin(&self.sandbox.runtime, self.host().store.as_ref(), digest))
    }

    /// Returns the time limit of one attempt of an inquiry.
    pub fn attempt_timeout(&self, inquiry: &Inquiry) -> Duration {
        attempt_timeout(inquiry, &self.call_limits(inquiry))
    }

    /// Transfers a step's open session, if this host has one, to the same step of the successor inquiry.
    pub fn pass_session(&self, predecessor: &InquiryId, successor: &InquiryId, step: &str) {
        self.sandbox.pass_on(predecessor, successor, step);
    }

    /// Closes the sessions that this host has open for these steps, so that their devices can take another connection.
    pub async fn close_sessions(&self, inquiry: &InquiryId, steps: &[&str]) {
        self.sandbox.close_steps(inquiry, steps).await;
    }

    /// Lets the plugins close all open sessions. Call this when the host stops, after its last step.
    pub async fn shut_down(&self) {
        self.sandbox.shut_down().await;
    }

    /// Checks that a source can be opened, without reading its rows.
    ///
    /// # Errors
    /// The failure that a step would get when opening the source. The failure is [`Failure::WallLimit`] if
    /// opening takes too long.
    pub fn check_source<'a>(
        &'a self,
        inquiry: &'a Inquiry,
        source: &'a Substrate,
    ) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move {
            let timeout = self.call_limits(inquiry).wall;
            let request = Request {
                inquiry,
                source,
                step: "preflight",
                wanted: Wanted::Access,
                timeout,
                convert_timeout: timeout,
                inbox_end: &OnceLock::new(),
            };
            let fetching = self.fetch(request, 0);
            // A remote source has its own timeout. A local source needs one here, because it may wait for
            // room on the disk.
            let opening = match request.is_remote() {
                true => fetching.await,
                false => tokio::time::timeout(timeout, fetching).await.map_err(|_| timed_out(timeout))?,
            };
            let opening = opening.map_err(|error| error.failure)?;
            let mut secrets = self.host().egress.resolver(&inquiry.bounds);
            let opened = tokio::time::timeout(timeout, opening.open(&mut secrets)).await;
            opened.map_err(|_| timed_out(timeout))?.map(drop).map_err(|error| error.failure)
        })
    }

    /// Runs one attempt. When this returns, all blobs that the answer refers to have been stored. Dropping
    /// the future cancels the attempt.
    ///
    /// # Errors
    /// If there is no answer. A failure of the instrument is not an error, because it is part of the answer.
    pub fn run<'a>(&'a self, attempt: &'a Attempt<'a>) -> BoxFuture<'a, Result<Answer, AttemptError>> {
        Box::pin(async move {
            let store = self.host().store.as_ref();
            let state = match &attempt.state {
                None => None,
                Some(KeptState::Inline(state) | KeptState::Private(state)) => Some(state.clone()),
                Some(KeptState::Blob(digest)) => Some(store.blob(digest).await?),
            };
            let started = Timestamp::now();
            let (id, parameters) = match &attempt.step.action {
                Action::SelfTest { instrument } => (instrument, None),
                Action::Observe { instrument, parameters, .. } => (instrument, Some(parameters)),
                // These steps call no instrument. Their records only note in the ledger that their phase was
                // reached. The finding is computed after the last step.
                Action::Ask { .. } | Action::Analyze | Action::Report | Action::Close => {
                    return Ok(Answer::without_call(
                        StepResult::Inline(Observation::default()),
                        started,
                        Timestamp::now(),
                    ));
                }
            };
            let mut progress = Progress::default();
            let inbox_end = OnceLock::new();
            let report = match attempt.inquiry.plan.instruments.get(id) {
                None => {
                    Report::failed(Failure::Host { message: format!("the plan has no instrument `{id}`") })
                }
                // The site calls the instrument. This record only shows that the step has begun.
                Some(_) if attempt.inquiry.plan.site.is_some() => {
                    let nothing = StepResult::Inline(Observation::default());
                    return Ok(Answer::without_call(nothing, started, Timestamp::now()));
                }
                Some(instrument) => {
                    let call = Call { host: self.host(), attempt, id, instrument, parameters, started };
                    let report = self
                        .call(&call, state, &mut progress, &inbox_end)
                        .await
                        .unwrap_or_else(Report::failed);
                    progress.running.shares.clear();
                    if let Some(turn) = progress.running.turn.take() {
                        turn.end(report.result.as_ref().err());
                    }
                    attempt
                        .observer
                        .event(&attempt.inquiry.id, called(&call, &report, progress.running.since));
                    report
                }
            };
            let data_written = progress.data_written.filter(|_| report.usage.rows > 0);
            let mut answer = answer(
                store,
                &self.disk,
                attempt.inquiry,
                report,
                progress.recording,
                progress.state_place,
                (attempt.number, progress.started.unwrap_or(started)),
            )
            .await?;
            answer.trace = Trace {
                data_written,
                files: progress.files,
                losses: losses::bounded(progress.losses),
                listening: progress.running.listening,
                shortage: progress.running.shortage,
                inbox_end: inbox_end.into_inner(),
                ..answer.trace
            };
            Ok(answer)
        })
    }

    /// Makes the attempt's call to the instrument. An error means that the instrument was never called, so
    /// the circuit breaker does not count it.
    async fn call(
        &self,
        call: &Call<'_>,
        state: Option<Vec<u8>>,
        progress: &mut Progress,
        inbox_end: &OnceLock<InboxEnd>,
    ) -> Result<Report, Failure> {
        let Call { attempt, instrument, .. } = *call;
        let inquiry = attempt.inquiry;
        let tenant = inquiry.bounds.tenant.as_str();
        let breaker = BreakerKey::new(inquiry.watch(), call.id, instrument);
        let limits = self.call_limits(inquiry);
        let timeout = attempt_timeout(inquiry, &limits);
        // A device may be on, so a cleanup is tried even if its plugin keeps failing.
        if !attempt.step.is_cleanup {
            self.wait_for_breaker(call, &breaker, timeout).await?;
        }

        let secrets =
            || self.requests.secrets.redactor(&self.host().egress.resolver(&inquiry.bounds), inquiry);

        // Fetch the data before taking a call slot, so that a slow server does not keep a slot occupied.
        let mut opening = None;
        if let Some(source) = inquiry.plan.source_of(instrument) {
            let wanted = if call.parameters.is_some() { Wanted::Rows(attempt.round) } else { Wanted::Access };
            let request = Request {
                inquiry,
                source,
                step: &attempt.step.name,
                wanted,
                timeout,
                convert_timeout: limits.wall,
                inbox_end,
            };
            let fetched = tokio::select! {
                biased;
                fetched = self.fetch(request, attempt.crashes) => fetched,
                never = tell_of_slow_server(attempt), if request.is_remote() => never,
            };
            opening = Some(fetched.map_err(|error| progress.failed(error, &secrets()))?);
        }
        let _among_hanging = self.sandbox.turn_among_hanging(attempt).await;
        progress.running.turn = self.sandbox.turn(call, timeout).await?;
        // Count the call against its tenant's share here, unless the leader has already done so. The leader
        // never counts attempts that need a serial port or an exclusive device.
        let is_counted = attempt.is_counted && {
            let granted = inquiry.plan.capabilities_of_step(attempt.step);
            granted.serial.is_empty() && granted.exclusive.is_empty()
        };
        progress.running.shares.push(self.call_slots.wait((!is_counted).then_some(tenant), 1).await);
        // Readings arrive at the start of their round. So a wait of the host must not look like a silence of the device.
        if opening.is_none() {
            progress.started = Some(Timestamp::now());
        }
        let call = &Call { started: progress.started.unwrap_or(call.started), ..*call };
        let preparing = self.requests.prepare(call, self.sandbox.kept_setup(attempt), state, opening);
        let prepared = tokio::time::timeout(timeout, preparing).await;
        let prepared =
            prepared.map_err(|_| timed_out(timeout))?.map_err(|error| progress.failed(error, &secrets()))?;
        progress.data_written = prepared.data.as_ref().and_then(|data| data.written);

        // Load the plugin before taking memory for the call, because compiling takes memory too.
        let mut report = match self.plugin(&instrument.digest).await {
            Ok(plugin) => self.sandbox.call(call, &plugin, &prepared, &mut progress.running).await,
            Err(message) => Report::failed(Failure::Host { message }),
        };
        progress.losses = prepared.data.as_ref().map(Data::losses).unwrap_or_default();
        progress.losses.append(&mut report.losses);
        inquisitor_sources::redact_losses(&mut progress.losses, &prepared.redactor);
        progress.losses.extend(losses::take_from(&mut report, attempt.step));
        if let (Ok(observation), Some(data)) = (&report.result, &prepared.data) {
            progress.files = self.sources.files_read(inquiry, data, observation).await;
        }
        if !prepared.redactor.is_empty() {
            progress
                .files
                .retain(|read| serde_json::to_vec(read).is_ok_and(|json| !prepared.redactor.is_in(&json)));
        }
        if let Some(taped) = progress.running.taped.take() {
            progress.recording = Some(Captured::of(self.host(), inquiry, &prepared, taped).await);
        }
        let is_state_public = matches!(progress.recording, Some(Captured::Whole { .. }))
            && report.state.as_ref().is_some_and(|state| !prepared.redactor.is_in(state));
        if is_state_public {
            progress.state_place = StatePlace::Record;
        } else if attempt.round > 0 {
            progress.state_place = StatePlace::Block;
        }
        if let (Err(failure), Some(first)) = (&mut report.result, instrument.script_line) {
            in_manifest(failure, first);
        }
        let opened = self.breakers.record(
            &breaker,
            report.result.as_ref().err(),
            &limits::declared(inquiry),
            Instant::now(),
        );
        if let Some(cool_down) = opened {
            tracing::warn!(
                plugin = instrument.plugin,
                instrument = call.id,
                tenant,
                inquiry = inquiry.id.as_str(),
                seconds = cool_down.as_secs(),
                "a plugin failed too often in a row, and is left alone for a while"
            );
        }
        Ok(report)
    }

    /// Begins a request to a data source. If the source is remote, also fetches its rows. `crashes` has the
    /// same meaning as [`Attempt::crashes`].
    async fn fetch<'a>(&'a self, request: Request<'a>, crashes: u32) -> Result<Opening<'a>, ReadError> {
        let mut opening = self.sources.begin(request).await?;
        if request.is_remote() {
            let name = [&request.inquiry.id, request.step, "substrate"];
            let guarded = self.crash_guard().begin(&request.inquiry.bounds.tenant, &name, crashes).await;
            let _guarded = guarded.map_err(|times| Failure::HostDied { times })?;
            opening.fetch().await?;
        }
        Ok(opening)
    }

    /// Waits until the circuit breaker allows a call to the plugin, but no longer than the attempt's timeout.
    async fn wait_for_breaker(
        &self,
        call: &Call<'_>,
        breaker: &BreakerKey,
        timeout: Duration,
    ) -> Result<(), Failure> {
        let Call { attempt, instrument, .. } = *call;
        // A poll that waited would keep other instruments from a worker. Its next round tries again anyway.
        let is_poll = attempt.round > 0 && attempt.inquiry.plan.source_of(instrument).is_none();
        let began = tokio::time::Instant::now();
        while let Err(wait) = self.breakers.admit(breaker, Instant::now()) {
            if is_poll || began.elapsed() + wait > timeout {
                return Err(Failure::Unavailable {
                    message: open_message(instrument, wait),
                    retry_after: if is_poll { instrument.probe_interval } else { Some(wait.into()) },
                });
            }
            tokio::time::sleep(wait).await;
        }
        Ok(())
    }
}

/// Tells the leader if a source's server takes a while, so that a server that hangs holds no slot there.
async fn tell_of_slow_server(attempt: &Attempt<'_>) -> ! {
    tokio::time::sleep(SLOW_SERVER).await;
    attempt.on_waiting.iter().for_each(|on_waiting| on_waiting());
    std::future::pending().await
}

/// Builds the event that reports a call. `since` is the time at which the plugin was called, or `None` if it
/// was not called.
fn called(call: &Call<'_>, report: &Report, since: Option<Instant>) -> Event {
    Event::Called {
        step: call.attempt.step.name.clone(),
        instrument: call.id.into(),
        plugin: call.instrument.plugin.clone(),
        version: call.instrument.version.clone(),
        outcome: report.result.as_ref().map_or_else(Failure::name, |_| "completed"),
        took_ns: since.map_or(TimeSpan::ZERO, |since| since.elapsed().into()),
        usage: report.usage,
        round: call.attempt.round,
        attempt: call.attempt.number,
    }
}

/// Rewrites a script's line number in the failure message as the line number in the manifest. The script
/// begins at line `first` of the manifest.
fn in_manifest(failure: &mut Failure, first: usize) {
    let (Failure::Failed { message }
    | Failure::Unavailable { message, .. }
    | Failure::InvalidParameters { message, .. }) = failure
    else {
        return;
    };
    if let Some((line, rest)) = line_and_rest(message) {
        *message = format!("line {}: {rest}", first.saturating_add(line - 1));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_of_a_script_is_told_as_that_of_the_manifest() {
        let told = |message: &str| {
            let mut failure = Failure::Failed { message: message.to_owned() };
            in_manifest(&mut failure, 12);
            failure.to_string()
        };
        assert_eq!(told("line 3: ValueError: line 1: x"), "failed: line 14: ValueError: line 1: x");
        assert_eq!(told("line 0: x"), "failed: line 0: x");
        assert_eq!(told("no line"), "failed: no line");
    }
}
