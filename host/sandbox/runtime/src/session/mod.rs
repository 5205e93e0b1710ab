//! A session is an open instrument. It holds an instance of the component from the call to `open` until the
//! session ends.

mod handover;

use std::sync::Arc;

use inquisitor_codec::packed::unpack_series;
use inquisitor_manifest::spec::Parameters;
use inquisitor_model::call::{LogLevel, LogLine, Transcript, Usage};
use inquisitor_model::loss::Loss;
use inquisitor_model::reading::{Observation, Value};
use inquisitor_resources::reservation::Reservation;
use inquisitor_values::{Failure, TimeSpan};
use tokio::sync::OwnedSemaphorePermit;
use wasmtime::Store;
use wasmtime::component::ResourceAny;

use crate::call::{self, Call, CallEnd};
use crate::contract::{check_limit, check_observation};
use crate::description::Calibration;
use crate::guest::Guest;
use crate::kept::Kept;
use crate::loaded::Loaded;
use crate::logs::attribute;
use crate::request::{Limits, SessionRequest};
use crate::tape::Optional;
use crate::world_v1;

/// The logs, resource usage and state that a session returns in addition to its results.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct SessionEnd {
    /// Log lines, in order.
    pub logs: Vec<LogLine>,
    /// Resources used.
    pub usage: Usage,
    /// The seed of the guest's random numbers, and the digest of the rows that the guest read.
    pub transcript: Transcript,
    /// State to keep, if the guest stored any.
    pub state: Option<Vec<u8>>,
    /// The requests that were denied.
    pub denials: Vec<String>,
    /// What devices sent, and the guest did not get.
    pub losses: Vec<Loss>,
    /// The readings that the last observation had taken when it failed.
    pub salvaged: Option<Observation>,
}

/// An open instrument. Its calls run one after another. A call that traps or hits a limit ends the session,
/// and every later call returns the same failure. The instrument's own errors (`invalid-parameters`,
/// `unavailable`, `failed`) do not end the session.
///
/// The futures of a session need tokio with its timer. Dropping an unfinished future also ends the session.
pub struct Session {
    store: Store<Guest>,
    instance: Option<world_v1::Instance>,
    session: Option<ResourceAny>,
    plugin: Arc<Loaded>,
    wall: TimeSpan,
    fuel: u64,
    /// The failure that made the session unusable, if any. Further calls return this failure.
    dead: Option<Failure>,
    /// Whether a call is running. It stays true if the call's future was dropped, because the guest is then
    /// stuck in the middle of that call.
    in_call: bool,
    /// The parameters that the next user of its connection must have too. `None` if the plugin hands over none.
    connection_parameters: Option<Parameters>,
    is_resumable: bool,
    /// The permit that counts this session against the limit on open sessions.
    _slot: OwnedSemaphorePermit,
}

impl std::fmt::Debug for Session {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Session")
            .field("plugin", &self.plugin.digest_hex)
            .field("dead", &self.dead)
            .finish_non_exhaustive()
    }
}

impl Session {
    pub(crate) fn new(store: Store<Guest>, plugin: Arc<Loaded>, slot: OwnedSemaphorePermit) -> Self {
        Self {
            store,
            instance: None,
            session: None,
            plugin,
            wall: TimeSpan::ZERO,
            fuel: 0,
            dead: None,
            in_call: false,
            connection_parameters: None,
            is_resumable: true,
            _slot: slot,
        }
    }

    /// Instantiates the component and opens the instrument. Both count as one call and share its limits.
    pub(crate) async fn open(&mut self, parameters: &Parameters) -> Result<(), Failure> {
        self.connection_parameters = self.plugin.description.connection_parameters(parameters);
        let parameters = json(parameters)?;
        let call = self.begin()?;
        let opened = {
            let store = &mut self.store;
            let plugin = &self.plugin;
            let instance = &mut self.instance;
            call.drive(async move {
                let made = instance.insert(plugin.pre.instantiate(store).await?);
                made.open(store, &parameters).await
            })
            .await
        };
        self.session = Some(self.end(call, opened)?);
        Ok(())
    }

    /// Calibrates the instrument, which brings it into a known state. Does nothing if the instrument's
    /// lifecycle does not include calibration.
    ///
    /// # Errors
    /// Fails if the instrument fails or hits a limit.
    pub async fn calibrate(&mut self) -> Result<Calibration, Failure> {
        if !self.plugin.description.lifecycle.calibrate {
            return Ok(Calibration::default());
        }
        let call = self.begin()?;
        let (Some(instance), Some(session)) = (&self.instance, self.session) else { return Err(not_open()) };
        let calibrated = call.drive(instance.calibrate(&mut self.store, session)).await;
        let calibration = self.end(call, calibrated)?;
        let figures = figures(&calibration);
        if !figures.is_empty() {
            self.store.data().logs.line(LogLevel::Info, "calibrated", figures);
        }
        Ok(calibration)
    }

    /// Asks the instrument for readings.
    ///
    /// # Errors
    /// When the instrument fails, violates the plugin contract, or hits a limit.
    pub async fn observe(&mut self, step: &str, parameters: &Parameters) -> Result<Observation, Failure> {
        let parameters = json(parameters)?;
        let call = self.begin()?;
        let (Some(instance), Some(session)) = (&self.instance, self.session) else { return Err(not_open()) };
        step.clone_into(&mut self.store.data_mut().facts.step);
        self.store.data_mut().wasi.inputs.begin_observation();
        self.store.data_mut().salvaged = None;
        let description = &self.plugin.description;
        let observed =
            call.drive(instance.observe(&mut self.store, session, step, parameters, description)).await;
        self.store.data_mut().facts.step.clear();
        let guest = self.store.data_mut();
        guest.losses = guest.wasi.inputs.end_observation();
        self.end(call, observed)
    }

    /// Returns the session's state, which can be restored in a fresh session.
    ///
    /// # Errors
    /// Fails if the instrument cannot take a checkpoint, if the checkpoint exceeds the limit on state, or if
    /// the call hits a limit.
    pub async fn checkpoint(&mut self) -> Result<Vec<u8>, Failure> {
        let call = self.begin()?;
        let (Some(instance), Some(session)) = (&self.instance, self.session) else { return Err(not_open()) };
        let state = call.drive(instance.checkpoint(&mut self.store, session)).await;
        let state = self.end(call, state)?;
        let limit = self.store.data().limits.state_bytes;
        if state.len() as u64 > limit {
            let asked = state.len() as u64;
            return Err(Failure::ResultLimit { what: "checkpoint bytes".to_owned(), limit, asked });
        }
        Ok(state)
    }

    /// Takes a checkpoint, to be saved with the instrument's state. If that fails, the reason is logged.
    pub(crate) async fn keep_checkpoint(&mut self) {
        match self.checkpoint().await {
            Ok(checkpoint) => self.store.data_mut().checkpoint = Some(checkpoint),
            Err(failure) => self.warn(&format!("there is no checkpoint: {failure}")),
        }
    }

    /// Makes the next observation pack its series to save memory, if that observation may be very large. The
    /// series are then empty until [`Self::finish_with`].
    pub(crate) fn pack_result(&mut self) {
        let guest = self.store.data_mut();
        guest.packed = (guest.limits.readings > Limits::default().readings).then(Vec::new);
    }

    /// Closes the instrument and completes `result`, its last observation, by unpacking any packed series.
    pub(crate) async fn finish_with(
        mut self,
        mut result: Result<Observation, Failure>,
    ) -> (Result<Observation, Failure>, SessionEnd) {
        let packed = self.store.data_mut().packed.take();
        let plugin = self.plugin.clone();
        let limit = self.store.data().limits.readings;
        let mut end = self.finish().await;
        if let Some(packed) = packed
            && let Some(observation) = result.as_mut().ok().or(end.salvaged.as_mut())
        {
            unpack_series(&mut observation.series, &packed);
            let checked = check_limit("readings", observation.len() as u64, limit)
                .and_then(|()| check_observation(observation, &plugin.description));
            if let Err(failure) = checked {
                result = Err(failure);
                end.salvaged = None;
            }
        }
        (result, end)
    }

    /// Whether more calls can be made.
    pub(crate) fn is_alive(&self) -> bool {
        self.dead.is_none()
    }

    /// Writes a warning from the host into the instrument's log.
    pub(crate) fn warn(&self, message: &str) {
        self.store.data().logs.line(LogLevel::Warn, message, Vec::new());
    }

    /// Restores a checkpoint. It must have been taken by the same version of the instrument, with the same
    /// parameters.
    ///
    /// # Errors
    /// Fails if the instrument cannot restore the checkpoint, or if the call hits a limit.
    pub async fn restore(&mut self, checkpoint: &[u8]) -> Result<(), Failure> {
        let call = self.begin()?;
        let (Some(instance), Some(session)) = (&self.instance, self.session) else { return Err(not_open()) };
        let restored = call.drive(instance.restore(&mut self.store, session, checkpoint)).await;
        self.end(call, restored)
    }

    /// Returns the number of sockets that the instrument holds.
    pub fn connections(&mut self) -> usize {
        self.store.data_mut().open_sockets()
    }

    /// Returns the size of the instrument's linear memories, in bytes.
    pub fn linear_memory(&self) -> u64 {
        self.store.data().limiter.memory()
    }

    /// Returns the limits with which the session was opened.
    pub fn limits(&self) -> &Limits {
        &self.store.data().limits
    }

    /// Measures the bytes of the host's memory that the session keeps until its next call. That includes the room for what
    /// its devices may send meanwhile.
    pub fn kept_bytes(&mut self) -> usize {
        self.store.data_mut().footprint().bytes()
    }

    /// Returns whether the instrument is connected to a device that sends by itself.
    pub fn is_listening(&self) -> bool {
        self.store.data().wasi.inputs.has_stream()
    }

    /// Returns the addresses and serial ports to which the instrument is connected.
    pub fn devices(&self) -> Vec<String> {
        self.store.data().wasi.inputs.devices()
    }

    /// Discards late answers on serial ports. Returns whether all connections are still open, and have no old input.
    pub fn settle_connections(&self) -> bool {
        self.store.data().wasi.inputs.settle()
    }

    /// Returns whether the latest observation could have sent something to a device, and has not.
    pub(crate) fn has_sent_nothing(&self) -> bool {
        let guest = self.store.data();
        // A grant at the top of a manifest also goes to plugins that cannot use it.
        let mut imports = self.plugin.description.imports.iter();
        let can_send =
            imports.any(|name| name.starts_with("wasi:sockets/") || name.starts_with("wasi:http/"));
        guest.tape.optional(Optional::SentNothing, can_send && guest.wasi.has_sent_nothing()) == Some(true)
    }

    /// Like [`Self::connections`], but a replay takes the number from the tape, because it has no real
    /// connections.
    pub(crate) fn taped_connections(&mut self) -> u64 {
        let connections = self.connections() as u64;
        self.store.data().tape.answer("connections", || connections).unwrap_or(0)
    }

    /// Returns the SHA-256 of the session's component, in lower-case hex.
    pub fn plugin_digest(&self) -> &str {
        &self.plugin.digest_hex
    }

    /// Returns the number of the step attempt that used the session last.
    pub fn attempt(&self) -> u32 {
        self.store.data().facts.attempt
    }

    /// Resets the attempt number, so that the first attempt of another inquiry can reuse the session.
    pub fn forget_attempts(&mut self) {
        self.store.data_mut().facts.attempt = 0;
    }

    /// Takes the session's logs, usage and state, and leaves the session open. [`Session::resume`] continues
    /// it.
    pub(crate) fn pause(&mut self) -> SessionEnd {
        let end = brought(self.store.data_mut(), self.wall, self.fuel);
        self.wall = TimeSpan::ZERO;
        self.fuel = 0;
        let guest = self.store.data_mut();
        guest.limiter.reservation = Reservation::default();
        guest.seat = None;
        // The rows may be large, and do not count as the session's memory.
        guest.substrate = None;
        end
    }

    /// Resumes the session for another step. Grants, limits, the clock and the seeded generator carry over
    /// from when the session was opened.
    pub(crate) fn resume(&mut self, request: SessionRequest) {
        self.store.data_mut().resume(request);
    }

    /// Closes the instrument, and returns the session's logs, usage and state. If the guest fails while
    /// closing, the failure is logged and its readings remain valid.
    pub async fn finish(mut self) -> SessionEnd {
        if self.dead.is_none()
            && !self.in_call
            && let Some(session) = self.session.take()
            && let Ok(call) = self.begin()
        {
            let dropped =
                call.drive(async { Ok(Ok(session.resource_drop_async(&mut self.store).await?)) }).await;
            if let Err(failure) = self.end::<()>(call, dropped) {
                self.warn(&format!("closing the instrument failed: {failure}"));
            }
        }
        let mut guest = self.store.into_data();
        // First drop the streams and responses that the guest left open, because they can still write to the
        // log.
        drop(std::mem::take(&mut guest.table));
        brought(&mut guest, self.wall, self.fuel)
    }

    fn begin(&mut self) -> Result<Call, Failure> {
        if let Some(dead) = &self.dead {
            return Err(dead.clone());
        }
        if self.in_call {
            return Err(Failure::Host { message: "the call before was abandoned".to_owned() });
        }
        if self.store.data().cancel.is_cancelled() {
            return Err(Failure::Cancelled);
        }
        let call = call::begin(&mut self.store, &self.plugin.ticker).map_err(|error| Failure::Host {
            message: format!("cannot set the limits of a call: {error:#}"),
        })?;
        self.in_call = true;
        Ok(call)
    }

    fn end<T>(&mut self, call: Call, outcome: CallEnd<Result<T, Failure>>) -> Result<T, Failure> {
        self.in_call = false;
        let used = call.end(&self.store);
        self.wall += used.wall.into();
        self.fuel = self.fuel.saturating_add(used.fuel);
        let ended = match outcome {
            CallEnd::Returned(answer) => {
                return answer.map_err(|failure| call::returned(&mut self.store, failure));
            }
            CallEnd::Error(error) => CallEnd::Error(error),
            CallEnd::OutOfTime => CallEnd::OutOfTime,
            CallEnd::Cancelled => CallEnd::Cancelled,
        };
        let mut failure = call::failure(&mut self.store, ended);
        // A guest that traps after a cancellation counts as cancelled.
        if self.store.data().cancel.is_cancelled() {
            failure = Failure::Cancelled;
        }
        self.dead = Some(failure.clone());
        Err(failure)
    }
}

/// Collects the session's logs, usage and state for the time since it was opened or resumed.
fn brought(guest: &mut Guest, wall: TimeSpan, fuel: u64) -> SessionEnd {
    let transcript = Transcript {
        seed: guest.seed.filter(|_| guest.random.is_some()).unwrap_or_default(),
        substrate_digest: guest
            .rows_digest
            .as_ref()
            .map(|rows| rows.finalize().to_string())
            .unwrap_or_default(),
        ..Transcript::default()
    };
    SessionEnd {
        logs: guest.logs.take(),
        usage: Usage {
            wall,
            fuel: guest.limits.fuel.map(|_| fuel),
            peak_memory: guest.limiter.memory(),
            host_calls: guest.meter.host_calls,
            rows: guest.meter.rows,
            dropped_log_lines: guest.logs.dropped(),
        },
        transcript,
        state: match guest.checkpoint.take() {
            None if guest.stored => guest.state.take(),
            None => None,
            checkpoint => Kept { state: guest.state.take(), checkpoint }.write(),
        },
        denials: guest.wasi.denials(),
        losses: std::mem::take(&mut guest.losses),
        salvaged: guest.salvaged.take(),
    }
}

/// Converts the values of a calibration into attributes for the session's log. The log is stored with the
/// step, so this records the calibration.
fn figures(calibration: &Calibration) -> Vec<(String, String)> {
    let valid_until = calibration.valid_until.map(|time| attribute("valid_until_ns", &time.to_string()));
    let figures = calibration.attributes.iter().map(|(name, value)| attribute(name, &value_text(value)));
    figures.chain(valid_until).collect()
}

fn value_text(value: &Value) -> String {
    match value {
        Value::Number(number) => number.to_string(),
        Value::Integer(integer) => integer.to_string(),
        Value::Text(text) => text.clone(),
        Value::Boolean(boolean) => boolean.to_string(),
        Value::Bytes(bytes) => format!("{} bytes", bytes.len()),
    }
}

/// Returns the failure for a session that is not open. This never happens, because callers get a session only
/// after it has opened.
fn not_open() -> Failure {
    Failure::Host { message: "the session is not open".to_owned() }
}

fn json(parameters: &Parameters) -> Result<String, Failure> {
    serde_json::to_string(parameters)
        .map_err(|error| Failure::Host { message: format!("cannot write the parameters as JSON: {error}") })
}
