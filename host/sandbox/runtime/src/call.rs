//! Runs one call into a guest, enforces its time limit, and determines why it ended.

use std::future::Future;
use std::time::{Duration, Instant};

use inquisitor_model::call::LogLevel;
use inquisitor_resources::reservation::Reservation;
use inquisitor_values::Failure;
use tokio_util::sync::CancellationToken;
use wasmtime::component::ResourceTableError;
use wasmtime::{PoolConcurrencyLimitError, Store, Trap};
use wasmtime_wasi::I32Exit;

use crate::ended::Ended;
use crate::engine::GUEST_STACK;
use crate::guest::Guest;
use crate::handles::MAX_RESOURCES;
use crate::stack;
use crate::ticker::{Running, Ticker};

/// How long a guest may continue after cancellation, so that a guest that checks `cancelled` can return by
/// itself.
pub const CANCEL_GRACE: Duration = Duration::from_secs(2);

/// The maximum length of a trap's message, in bytes.
const MAX_TRAP_TEXT: usize = 2 << 10;

/// A call that is running, from [`begin`] to [`Call::end`].
pub(crate) struct Call {
    /// This time and the deadline are by the clock of [`Guest::now`].
    started: Instant,
    deadline: Instant,
    reservation: Reservation,
    /// How long the call may go on after its deadline, to put a device into a safe state.
    grace: Duration,
    cancel: CancellationToken,
    fuel: u64,
    _running: Running,
}

/// How a call ended.
pub(crate) enum CallEnd<T> {
    /// The guest returned.
    Returned(T),
    /// The guest trapped or was ended by a limit within wasmtime.
    Error(wasmtime::Error),
    /// The deadline passed while the guest was waiting for the host, or the guest returned after it.
    OutOfTime,
    /// The guest was cancelled and did not return within [`CANCEL_GRACE`].
    Cancelled,
}

/// Resources that one call used.
pub(crate) struct Used {
    pub(crate) wall: Duration,
    pub(crate) fuel: u64,
}

/// Starts a call by setting its deadline and fuel in the store.
pub(crate) fn begin(store: &mut Store<Guest>, ticker: &Ticker) -> wasmtime::Result<Call> {
    let running = ticker.run();
    let started = store.data().now();
    let wall = store.data().limits.wall;
    let fuel = store.data().limits.fuel.unwrap_or(u64::MAX);
    // If adding the time limit would overflow `Instant`, use a deadline one year from now.
    let deadline = started.checked_add(wall).unwrap_or_else(|| started + Duration::from_secs(86_400 * 365));
    store.set_fuel(fuel)?;
    store.set_epoch_deadline(1);
    // A call that reaches nothing outside the sandbox has nothing to put in order.
    let grace = if store.data().wasi.gate.grants().is_empty() { Duration::ZERO } else { CANCEL_GRACE };
    store.data_mut().begin(deadline, grace);
    let cancel = store.data().cancel.clone();
    let reservation = store.data().limiter.reservation.clone();
    Ok(Call { started, deadline, reservation, grace, cancel, fuel, _running: running })
}

impl Call {
    /// Waits for the guest, up to the deadline. A guest that is computing is stopped by wasmtime's epoch
    /// interruption. If the guest is waiting for a host function, its future is dropped, which also cancels
    /// that function. A guest that returns in the grace period is out of time too.
    pub(crate) async fn drive<T>(&self, guest: impl Future<Output = wasmtime::Result<T>>) -> CallEnd<T> {
        // The timers are set up only if the guest waits for something.
        let expiry = async {
            tokio::select! {
                () = self.reservation.sleep_until(self.deadline.into()) => {
                    if !self.grace.is_zero() {
                        self.reservation.sleep_until((self.deadline + self.grace).into()).await;
                    }
                    false
                }
                () = self.cancel.cancelled() => {
                    let end = (self.real_deadline() + self.grace).min(Instant::now() + CANCEL_GRACE);
                    tokio::time::sleep_until(end.into()).await;
                    true
                }
            }
        };
        tokio::select! {
            biased;
            result = guest => match result {
                Ok(_) if !self.grace.is_zero() && Instant::now() >= self.real_deadline() => CallEnd::OutOfTime,
                Ok(value) => CallEnd::Returned(value),
                Err(error) => CallEnd::Error(error),
            },
            cancelled = expiry => if cancelled { CallEnd::Cancelled } else { CallEnd::OutOfTime },
        }
    }

    fn real_deadline(&self) -> Instant {
        self.deadline + self.reservation.waited()
    }

    /// Ends the call and returns the time and fuel that it used.
    pub(crate) fn end(self, store: &Store<Guest>) -> Used {
        Used {
            wall: store.data().now().saturating_duration_since(self.started),
            fuel: self.fuel.saturating_sub(store.get_fuel().unwrap_or_default()),
        }
    }
}

/// Determines the failure to report for a call in which the guest did not return, for example because it
/// trapped or ran out of time.
pub(crate) fn failure(store: &mut Store<Guest>, outcome: CallEnd<!>) -> Failure {
    let guest = store.data_mut();
    let was_out_of_time = guest.end_grace();
    let limits = &guest.limits;
    let error = match outcome {
        CallEnd::Returned(never) => match never {},
        CallEnd::OutOfTime => return limits.out_of_time(),
        CallEnd::Cancelled => return Failure::Cancelled,
        CallEnd::Error(error) => error,
    };
    // The failures of limits have no message, so the log gets the stack.
    let is_stopped = matches!(error.downcast_ref(), Some(Ended(Failure::WallLimit { .. })))
        || matches!(error.downcast_ref(), Some(Trap::OutOfFuel | Trap::StackOverflow));
    if is_stopped && let Some(frames) = stack::top(&error, guest.lines.as_deref()) {
        guest.logs.line(LogLevel::Error, &format!("stopped in {frames}"), Vec::new());
    }
    if was_out_of_time {
        return limits.out_of_time();
    }
    if let Some(Ended(failure)) = error.downcast_ref::<Ended>() {
        return failure.clone();
    }
    if let Some(I32Exit(code)) = error.downcast_ref::<I32Exit>() {
        return Failure::Exited { code: *code };
    }
    match error.downcast_ref::<Trap>() {
        Some(Trap::OutOfFuel) => return Failure::FuelLimit { limit: limits.fuel.unwrap_or(u64::MAX) },
        Some(Trap::StackOverflow) => return Failure::StackLimit { limit: GUEST_STACK as u64 },
        Some(Trap::Interrupt) => return limits.out_of_time(),
        _ => {}
    }
    if error.is::<PoolConcurrencyLimitError>() {
        return Failure::Host { message: format!("no free slot for another instance: {error}") };
    }
    if matches!(error.downcast_ref::<ResourceTableError>(), Some(ResourceTableError::Full)) {
        let limit = MAX_RESOURCES as u64;
        return Failure::ResultLimit { what: "host resources".to_owned(), limit, asked: limit + 1 };
    }
    let text = trap_text(&error, guest.lines.as_deref());
    // wasmtime does not export these error types, so they can be recognized only by their messages.
    if text.contains("fuel allocated for hostcalls has been exhausted") {
        let limit = guest.result_limit();
        return Failure::ResultLimit { what: "bytes out of the guest".to_owned(), limit, asked: limit + 1 };
    }
    if text.contains("resource limit exceeded") {
        return Failure::InstanceLimit { message: text };
    }
    // The guest may have trapped because the host refused one of its requests. Check for a refused memory
    // request first, because nothing works without memory.
    if let Some(refused) = guest.limiter.take_refused() {
        return refused;
    }
    if let Some(asked) = guest.wasi.last_denied() {
        return Failure::CapabilityDenied { asked };
    }
    let message = match guest.logs.last_words() {
        Some(words) => inquisitor_values::text::escape(&format!("{words} ({text})"), MAX_TRAP_TEXT),
        None => text,
    };
    Failure::Trap { message }
}

/// Returns the root cause of an error that the guest returned. If the call was cancelled, or the host refused
/// one of the guest's requests, that event is reported instead of the guest's error.
pub(crate) fn returned(store: &mut Store<Guest>, mut failure: Failure) -> Failure {
    let guest = store.data_mut();
    if guest.cancel.is_cancelled() {
        return Failure::Cancelled;
    }
    // Report invalid parameters unchanged, even if the host also refused one of the guest's requests.
    if matches!(failure, Failure::InvalidParameters { .. }) {
        return failure;
    }
    if let Some(asked) = guest.wasi.last_denied() {
        return Failure::CapabilityDenied { asked };
    }
    if let Failure::Unavailable { message, .. } | Failure::Failed { message } = &mut failure
        && let Some(why) = guest.wasi.connection_failure()
    {
        // Append the host's reason for the failed connection, because the guest knows only that it could not
        // connect.
        message.push_str("; ");
        message.push_str(&why);
    }
    guest.limiter.take_refused().unwrap_or(failure)
}

/// Formats the cause of a trap, followed by the top frames of the guest's stack.
fn trap_text(error: &wasmtime::Error, lines: Option<&[u8]>) -> String {
    let mut text = match error.downcast_ref::<Trap>() {
        Some(trap) => trap.to_string(),
        None => format!("{:#}", error.root_cause()),
    };
    if let Some(frames) = stack::top(error, lines) {
        text.push_str(", in ");
        text.push_str(&frames);
    }
    inquisitor_values::text::escape(&text, MAX_TRAP_TEXT)
}
