//! The data of a session's wasmtime store, which is everything that the session owns on the host's side.

use std::sync::Arc;
use std::time::{Duration, Instant};

use inquisitor_model::loss::Loss;
use inquisitor_model::reading::Observation;
use inquisitor_substrate::batch::Source;
use inquisitor_values::{Failure, TimeSpan};
use rand_chacha::ChaCha20Rng;
use tokio_util::sync::CancellationToken;
use wasmtime::component::ResourceTable;
use wasmtime::{CallHook, Store, StoreContextMut, UpdateDeadline};
use wasmtime_wasi_http::p2::bindings::http::types::{
    FutureIncomingResponse, FutureTrailers, IncomingBody, IncomingResponse,
};

use crate::call_memory::needed_mib;
use crate::ended::Ended;
use crate::entropy::Entropy;
use crate::footprint::{Addresses, Footprint};
use crate::handles::MAX_RESOURCES;
use crate::limiter::Limiter;
use crate::logs::Logs;
use crate::request::{Facts, Limits, Listener, SessionRequest};
use crate::seat::Seat;
use crate::tape::Tape;
use crate::wasi_state::Wasi;

/// The maximum number of handles in the guest's own resource tables. The limit is needed because handles use
/// the host's memory.
const MAX_HANDLES: usize = 10_000;

/// The maximum total size of the arguments of one host call, such as a chunk of a file, a request body or a
/// saved state.
pub(crate) const MAX_ARGUMENT_BYTES: u64 = 4 << 20;

/// A guest gets its grace period only if it runs this close to its time limit. One that hangs in a longer wait
/// could not react, and would only delay the procedure's cleanup. The Python SDK wakes every 100 ms.
const LAST_MOMENT: Duration = Duration::from_millis(200);

pub(crate) struct Guest {
    pub(crate) table: ResourceTable,
    pub(crate) wasi: Wasi,
    pub(crate) limiter: Limiter,
    pub(crate) seat: Option<Arc<dyn Seat>>,
    pub(crate) addresses: Addresses,
    pub(crate) meter: Meter,
    pub(crate) tape: Tape,
    /// The tape that records or replays the rows of the data source. It is the same as `tape` if rows are
    /// recorded. Otherwise it records nothing.
    pub(crate) rows_tape: Tape,
    /// The instant at which the guest's monotonic clock reads zero.
    pub(crate) opened: Instant,
    pub(crate) seed: Option<[u8; 32]>,
    pub(crate) calendar_lag: TimeSpan,
    /// `None` once the step has asked for secure random bytes.
    pub(crate) entropy: Option<Entropy>,
    // The next three fields are boxed because they are large and `Guest` is moved several times. They are
    // created on first use.
    pub(crate) random: Option<Box<ChaCha20Rng>>,
    pub(crate) secure_random: Option<Box<ChaCha20Rng>>,
    pub(crate) rows_digest: Option<Box<blake3::Hasher>>,
    pub(crate) logs: Logs,
    /// The section with the [lines](crate::lines) of the plugin's sources.
    pub(crate) lines: Option<Arc<[u8]>>,
    /// The input that the latest observation did not get.
    pub(crate) losses: Vec<Loss>,
    /// The readings that the latest observation had taken when it failed.
    pub(crate) salvaged: Option<Observation>,
    pub(crate) facts: Facts,
    pub(crate) limits: Limits,
    pub(crate) cancel: CancellationToken,
    /// The caller's token during the grace period after the time limit. `cancel` is then a cancelled one.
    callers_cancel: Option<CancellationToken>,
    pub(crate) listener: Option<Arc<dyn Listener>>,
    pub(crate) last_progress: Option<Instant>,
    /// Whether the guest reports its own progress. If not, the host reports how much of the file was read.
    pub(crate) reports_progress: bool,
    pub(crate) substrate: Option<Arc<dyn Source>>,
    /// The state that the instrument stored in an earlier step.
    pub(crate) state: Option<Vec<u8>>,
    /// Whether the guest stored `state` in this session.
    pub(crate) stored: bool,
    /// The instrument's checkpoint, which is stored together with `state`.
    pub(crate) checkpoint: Option<Vec<u8>>,
    /// If this is `Some`, the times and values of each observed series are stored here in packed form, and
    /// the series in the observation are left empty.
    pub(crate) packed: Option<Vec<[Vec<u8>; 2]>>,
}

#[derive(Debug)]
pub(crate) struct Meter {
    /// The total number of host calls so far, summed over all calls into the guest.
    pub(crate) host_calls: u64,
    /// The value of `host_calls` at which the running call reaches its limit.
    host_calls_end: u64,
    /// Rows pulled from the substrate.
    pub(crate) rows: u64,
    /// When the running call is out of time, by the clock of [`Guest::now`].
    pub(crate) time_limit: Instant,
    /// How long the running call may go on after its time limit.
    grace: Duration,
    /// When the host ends the running call: at its time limit, or after its grace period.
    pub(crate) deadline: Instant,
}

impl Guest {
    pub(crate) fn new(request: SessionRequest, lines: Option<Arc<[u8]>>) -> Self {
        let mut table = ResourceTable::new();
        table.set_max_capacity(MAX_RESOURCES);
        let now = Instant::now();
        Self {
            table,
            lines,
            rows_tape: request.rows_tape(),
            calendar_lag: request.calendar_lag(),
            wasi: Wasi::new(request.grants),
            limiter: Limiter::new(&request.limits, request.reservation),
            seat: request.seat,
            addresses: Addresses::default(),
            meter: Meter {
                host_calls: 0,
                host_calls_end: 0,
                rows: 0,
                time_limit: now,
                grace: Duration::ZERO,
                deadline: now,
            },
            tape: request.tape,
            opened: now,
            seed: request.seed,
            entropy: Some(request.entropy),
            random: None,
            secure_random: None,
            rows_digest: None,
            logs: Logs::new(request.listener.clone()),
            facts: request.facts,
            limits: request.limits,
            cancel: request.cancel,
            callers_cancel: None,
            listener: request.listener,
            last_progress: None,
            reports_progress: false,
            substrate: request.substrate,
            state: request.state,
            stored: false,
            checkpoint: None,
            packed: None,
            losses: Vec::new(),
            salvaged: None,
        }
    }

    /// Prepares the open session for another step. The step's facts, data source and tape replace those of
    /// the previous step.
    pub(crate) fn resume(&mut self, request: SessionRequest) {
        self.wasi.forget_denials();
        self.rows_tape = request.rows_tape();
        self.calendar_lag = request.calendar_lag();
        self.limiter.reservation = request.reservation;
        self.seat = request.seat;
        self.entropy = Some(request.entropy);
        (self.tape, self.rows_digest) = (request.tape, None);
        self.logs.resume(request.listener.clone());
        (self.meter.host_calls, self.meter.rows) = (0, 0);
        self.facts = request.facts;
        self.cancel = request.cancel;
        self.listener = request.listener;
        self.last_progress = None;
        self.substrate = request.substrate;
        self.state = request.state;
        self.stored = false;
    }

    /// Returns the time by the clock of the time limits. That clock stands still while the call waits for memory.
    pub(crate) fn now(&self) -> Instant {
        let now = Instant::now();
        now.checked_sub(self.limiter.reservation.waited()).unwrap_or(now)
    }

    /// Returns the size limit of a result, in bytes.
    pub(crate) fn result_limit(&self) -> u64 {
        self.limits.result_of_memory(self.limiter.memory())
    }

    /// Includes the room for what the session's devices may send while the guest does not run.
    pub(crate) fn footprint(&mut self) -> Footprint {
        let state = self.state.as_ref().map_or(0, Vec::len);
        let tape = if self.seat.is_some() { self.tape.recorded_bytes() } else { 0 };
        Footprint {
            addresses: self.addresses.clone(),
            memory: self.limiter.memory() as usize,
            beside: self.limiter.table_bytes() as usize + state + tape + self.wasi.inputs.capacity(),
            connections: self.open_sockets() + self.open_requests(),
        }
    }

    fn open_requests(&mut self) -> usize {
        let entries = self.table.iter_mut();
        entries
            .filter(|entry| {
                entry.is::<FutureIncomingResponse>()
                    || entry.is::<IncomingResponse>()
                    || entry.is::<IncomingBody>()
                    || entry.is::<FutureTrailers>()
            })
            .count()
    }

    /// Returns the MiB that the call needs now.
    fn needed_mib(&self) -> usize {
        needed_mib(self.limiter.memory(), self.tape.recorded_bytes())
    }

    /// Resets the per-call limits at the start of a call.
    pub(crate) fn begin(&mut self, time_limit: Instant, grace: Duration) {
        self.meter.time_limit = time_limit;
        self.meter.grace = grace;
        self.meter.deadline = time_limit;
        self.meter.host_calls_end = self.meter.host_calls.saturating_add(self.limits.host_calls);
        self.logs.begin(self.limits.log_bytes);
        drop(self.limiter.take_refused());
        self.wasi.begin();
    }

    /// Gives a running guest its grace period when that is due. From its time limit on, the guest is told that
    /// it is cancelled.
    fn begin_grace_if_due(&mut self) {
        if self.meter.grace.is_zero() || self.callers_cancel.is_some() {
            return;
        }
        let left = self.meter.time_limit.saturating_duration_since(self.now());
        if left <= LAST_MOMENT {
            self.meter.deadline = self.meter.time_limit + self.meter.grace;
        }
        if left.is_zero() {
            self.callers_cancel = Some(std::mem::take(&mut self.cancel));
            self.cancel.cancel();
        }
    }

    /// Returns whether the running call has passed its time limit, and goes on only because of its grace period.
    pub(crate) fn is_overdue(&self) -> bool {
        !self.meter.grace.is_zero() && self.now() >= self.meter.time_limit
    }

    /// Keeps the readings of an observation that has failed. Those of an instrument that has read rows are dropped, because
    /// the next attempt reads the rows again, or they count as lost.
    pub(crate) fn salvage(&mut self, observation: Observation) {
        if self.meter.rows == 0 {
            self.salvaged = Some(observation);
        }
    }

    /// Puts the caller's token back, so that the call does not count as cancelled. Returns whether the call was
    /// in its grace period.
    pub(crate) fn end_grace(&mut self) -> bool {
        let Some(cancel) = self.callers_cancel.take() else { return false };
        self.cancel = cancel;
        true
    }
}

/// A store that enforces the guest's limits.
pub(crate) fn store(engine: &wasmtime::Engine, guest: Guest) -> Store<Guest> {
    let argument_bytes = bytes(MAX_ARGUMENT_BYTES.max(guest.limits.state_bytes.saturating_add(4096)));
    let mut store = Store::new(engine, guest);
    store.limiter_async(|guest| &mut guest.limiter);
    store.set_max_component_handles(MAX_HANDLES);
    store.call_hook(move |mut context, hook| {
        match hook {
            CallHook::CallingHost => {
                // Limit the number of bytes that wasmtime may copy out of the guest, so that oversized data
                // are rejected before they are copied. During a host call, the limit for arguments applies.
                // The limit for the guest's results is set below.
                context.set_hostcall_fuel(argument_bytes);
                count_host_call(&mut context)?;
                context.data_mut().begin_grace_if_due();
            }
            CallHook::ReturningFromHost => {
                // The answer has made the tape longer. This hook cannot wait for memory, but the interruption can.
                let guest = context.data();
                if !guest.limiter.reservation.try_cover(guest.needed_mib()) {
                    context.set_epoch_deadline(0);
                }
            }
            CallHook::CallingWasm => {
                let on_stack = 0_u8;
                let addresses = &mut context.data_mut().addresses;
                addresses.stack_top = addresses.stack_top.max((&raw const on_stack).addr());
            }
            CallHook::ReturningFromWasm => {
                let limit = bytes(context.data().result_limit());
                context.set_hostcall_fuel(limit);
            }
        }
        Ok(())
    });
    store.epoch_deadline_callback(|mut context| {
        let guest = context.data_mut();
        guest.begin_grace_if_due();
        if guest.now() >= guest.meter.deadline {
            return Err(Ended(guest.limits.out_of_time()).into());
        }
        let reservation = guest.limiter.reservation.clone();
        let needed = guest.needed_mib();
        let pause = async move {
            reservation.cover(needed).await;
            // Let other tasks on this thread run, so that the caller can notice a cancellation.
            tokio::task::yield_now().await;
        };
        Ok(UpdateDeadline::YieldCustom(1, Box::pin(pause)))
    });
    store
}

fn count_host_call(context: &mut StoreContextMut<'_, Guest>) -> wasmtime::Result<()> {
    let guest = context.data_mut();
    if guest.meter.host_calls >= guest.meter.host_calls_end {
        return Err(Ended(Failure::HostCallLimit { limit: guest.limits.host_calls }).into());
    }
    guest.meter.host_calls += 1;
    // Checking the free disk space at each host call is enough, because one call writes a few megabytes at
    // most.
    if let Some(folder) = guest.wasi.full_disk(guest.limits.free_disk) {
        let message = format!("the disk of `{folder}` is full: the rest is kept for others");
        return Err(Ended(Failure::Unavailable { message, retry_after: None }).into());
    }
    Ok(())
}

fn bytes(limit: u64) -> usize {
    usize::try_from(limit).unwrap_or(usize::MAX)
}
