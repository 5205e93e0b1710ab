//! Calls an instrument once the host has enough memory and file descriptors for the call.

mod grace;
mod idle;
mod procedure;
mod small_first;

use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::join_all;
use inquisitor_attempts::Listening;
use inquisitor_attempts::recording::SessionUse;
use inquisitor_attempts::rounds::Rounds;
use inquisitor_model::call::Usage;
use inquisitor_net::HANDOVER;
use inquisitor_resources::shares::{Share, Shares};
use inquisitor_resources::threads::Threads;
use inquisitor_runtime::request::{Limits, Report, SessionRequest};
use inquisitor_runtime::{Plugin, Runtime, Session};
use inquisitor_values::{Failure, InquiryId, TimeSpan, Timestamp};

use self::grace::EndingCalls;
pub use self::grace::LONGEST_ENDING;
use self::idle::{Idle, IdleSessions, Owner};
use self::procedure::LastStep;
use self::small_first::{PluginUse, SmallFirst};
use crate::attempt::Attempt;
use crate::crash_guard::CrashGuard;
use crate::limits::{attempt_timeout, timed_out};
use crate::recording::{Taped, new_tape};
use crate::request::{Call, Prepared};
use crate::secrets::redact_report;
use crate::turns::{Turn, Turns, User};

/// The longest interval between two rounds for which an instrument stays connected. Many devices serve one
/// client at a time, so a device that is rarely polled should be free for other clients between rounds.
pub const LONGEST_IDLE: TimeSpan = TimeSpan::MINUTE;

/// The minimum time for which an idle session stays open after its next round is due. If the probe interval
/// is longer, that interval is used instead. Closing sooner would make a busy host reconnect in every round.
/// Waiting longer would block the device if the step has moved to another host.
const MAX_LATENESS: Duration = Duration::from_secs(10);

/// The WebAssembly runtime, and the state that the host keeps between calls.
pub(crate) struct Sandbox {
    pub(crate) runtime: Runtime,
    pub(crate) crash_guard: CrashGuard,
    /// The memory budget, in KiB, for data that continuous inquiries keep between rounds.
    pub(crate) retained_memory: Shares,
    small_first: SmallFirst,
    idle: Arc<IdleSessions>,
    turns: Turns,
    ending: EndingCalls,
}

/// The values that a sandbox call returns to its attempt in addition to the report.
#[derive(Default)]
pub(crate) struct Running {
    /// The memory reservation of the call. It is held until the readings are stored, because they occupy
    /// memory too.
    memory: Option<Share>,
    /// The call's turn at its devices.
    pub(crate) turn: Option<Turn>,
    /// When the plugin was called. Time spent waiting before the call does not count as the plugin's time.
    pub(crate) since: Option<Instant>,
    /// The tape of the call, or `None` if the plugin was not called.
    pub(crate) taped: Option<Taped>,
    /// `None` unless the session goes on listening to a device.
    pub(crate) listening: Option<Listening>,
}

impl Sandbox {
    pub(crate) fn new(
        runtime: Runtime,
        crash_guard: CrashGuard,
        retained_kib: usize,
        idle_sessions: usize,
    ) -> Self {
        Self {
            runtime,
            crash_guard,
            retained_memory: Shares::new(retained_kib),
            small_first: SmallFirst::default(),
            idle: IdleSessions::new(idle_sessions),
            turns: Turns::default(),
            ending: EndingCalls::default(),
        }
    }

    /// Waits until the call has its devices, and ends other steps' idle sessions that use them. One of those
    /// may leave its connection to the call. The caller must hold the returned turn during the call.
    pub(crate) async fn turn(&self, call: &Call<'_>, patience: Duration) -> Result<Option<Turn>, Failure> {
        let attempt = call.attempt;
        let owner = owner(attempt);
        let user = User::new(attempt);
        self.idle.close_if_stale(&owner, attempt.number);
        if user.granted().is_empty() {
            return Ok(None);
        }
        let turn = tokio::select! {
            biased;
            turn = self.turns.wait(user, patience) => turn?,
            () = attempt.cancel.cancelled() => return Err(Failure::Cancelled),
        };
        let user = turn.user();
        let has_closed = self.make_way(call, user).await;
        let will_connect = self.idle.memory(&owner).is_none();
        if has_closed || (will_connect && (user.granted().has_exclusive_address() || turn.needs_handover)) {
            tokio::time::sleep(HANDOVER).await;
        }
        Ok(Some(turn))
    }

    /// Ends the idle sessions that are in the way of a call. Returns whether that has closed a connection.
    async fn make_way(&self, call: &Call<'_>, user: &User) -> bool {
        let owner = owner(call.attempt);
        let stays_open = call.parameters.is_some() && kept_rounds(call.attempt).is_some();
        let mut has_closed = false;
        let unfit = self.idle.take_if_unfit(&owner, call.attempt);
        for mut idle in self.idle.make_way(&owner, user).into_iter().chain(unfit) {
            let is_of_procedure = idle.last_step.is_some();
            let fits = !is_of_procedure
                && user.may_take_over(&idle.user)
                && idle.session.plugin_digest() == call.instrument.digest.as_str()
                && idle.session.can_hand_over();
            if fits && stays_open && self.idle.memory(&owner).is_none() {
                idle.session.keep_only_connection();
                self.idle.keep(owner.clone(), idle);
                continue;
            }
            has_closed = true;
            // A server may keep a login after its connection has ended, so the instrument gets to log out. If that
            // fails, the session is dropped like any other.
            if is_of_procedure || user.shares_device_with(&idle.user) {
                let closing = call.host.threads.run(idle.session.close());
                if idle.user.tenant() == user.tenant() {
                    let _ = closing.await;
                } else {
                    // Another tenant's plugin must not make this call wait.
                    let _ = tokio::time::timeout(HANDOVER, closing).await;
                }
            }
        }
        has_closed
    }

    pub(crate) async fn call(
        &self,
        call: &Call<'_>,
        plugin: &Plugin,
        prepared: &Prepared,
        running: &mut Running,
    ) -> Report {
        let tenant = &call.attempt.inquiry.bounds.tenant;
        let _files = self.runtime.files().wait(Some(tenant), prepared.request.files_at_most()).await;
        let limits = &prepared.request.limits;
        // Decide whether the call may be tried with small limits first, in which case it may have to run a
        // second time. A second run is harmless if the call reaches nothing outside the sandbox, or is
        // repeated in every round anyway.
        let may_repeat =
            prepared.request.grants.is_empty() || (call.attempt.round > 0 && !call.attempt.step.at_most_once);
        let is_small = self.idle.memory(&owner(call.attempt)).is_some_and(|memory| memory < limits.memory);
        let of = PluginUse::new(tenant, call.instrument);
        if (is_small || (may_repeat && !self.runtime.memory().has_plenty(tenant, reserved_mib(limits))))
            && let Some(small) = self.small_first.limits(&of, plugin.description().minimum_memory, limits)
        {
            let report = self.call_within(small, call, plugin, prepared, running).await;
            let has_overflowed = running.taped.as_ref().is_some_and(|taped| taped.tape.has_overflowed());
            if !self.small_first.wants_more(&of, &report, has_overflowed) {
                return report;
            }
            // Release the small memory reservation before waiting for the large reservation.
            (running.memory, running.taped) = (None, None);
        }
        let report = self.call_within(limits.clone(), call, plugin, prepared, running).await;
        self.small_first.learn(of, &report);
        report
    }

    pub(crate) fn close(&self, inquiry: &InquiryId, step: &str) {
        self.idle.take(&Owner::Step(inquiry.clone(), step.to_owned()));
    }

    /// Transfers a step's idle session from the inquiry `predecessor` to the same step of the inquiry
    /// `successor`.
    pub(crate) fn pass_on(&self, predecessor: &InquiryId, successor: &InquiryId, step: &str) {
        self.idle.pass_on(
            &Owner::Step(predecessor.clone(), step.to_owned()),
            Owner::Step(successor.clone(), step.to_owned()),
        );
    }

    /// Waits until the cancelled calls of an inquiry have ended. It also closes the instruments of a procedure,
    /// because a destructor must not change a device after its cleanup.
    pub(crate) async fn calls_ended(&self, inquiry: &InquiryId, threads: &Threads) {
        let open = self.idle.take_of_procedure(inquiry);
        let closing = join_all(open.into_iter().map(|idle| threads.run(idle.session.close())));
        let (closed, ()) = tokio::join!(closing, self.ending.ended(inquiry));
        if !closed.is_empty() {
            tokio::time::sleep(HANDOVER).await;
        }
    }

    /// Closes the sessions that an inquiry keeps open between its rounds.
    pub(crate) fn forget(&self, inquiry: &InquiryId) {
        self.idle.close(inquiry);
    }

    async fn call_within(
        &self,
        limits: Limits,
        call: &Call<'_>,
        plugin: &Plugin,
        prepared: &Prepared,
        running: &mut Running,
    ) -> Report {
        let Call { host, attempt, .. } = *call;
        let tenant = &attempt.inquiry.bounds.tenant;
        running.memory = Some(self.runtime.memory().wait(Some(tenant), reserved_mib(&limits)).await);
        // All rounds of a step share one name in the crash guard, because if one round crashes a host, so
        // will the next.
        let name = [attempt.inquiry.id.as_str(), attempt.step.name.as_str()];
        let _guarded = match self.crash_guard.begin(tenant, &name, attempt.crashes).await {
            Ok(guarded) => guarded,
            Err(times) => {
                let plugin = &plugin.description().name;
                tracing::error!(step = attempt.step.name, plugin, times, "the host died while this step ran");
                return Report::failed(Failure::HostDied { times });
            }
        };
        running.since.get_or_insert_with(Instant::now);
        let timeout = attempt_timeout(attempt.inquiry, &limits);
        let memory = limits.memory;
        let cancel = attempt.cancel.child_token();
        let plugin = plugin.clone();
        let parameters = prepared.step_parameters.clone();
        let rounds = kept_rounds(attempt);
        let mut open = self.idle.take(&owner(attempt));
        // A session keeps the limits and the component that it was opened with, so close it if those have changed.
        let has_changed = |idle: &mut Idle| {
            (idle.memory != memory && idle.session.is_resumable())
                || idle.session.plugin_digest() != plugin.digest()
        };
        if open.take_if(has_changed).is_some() {
            tokio::time::sleep(HANDOVER).await;
        }
        let stays_open = parameters.is_some()
            && (rounds.is_some() || (attempt.shares_session() && procedure::suits(&plugin, attempt)));
        let taped = recording(attempt, open.as_ref(), stays_open, &limits);
        let listening =
            if taped.session == SessionUse::Opens { Listening::Begins } else { Listening::Continues };
        let open = open.map(|idle| idle.session);
        let request = SessionRequest {
            tape: taped.tape.clone(),
            limits,
            cancel: cancel.clone(),
            ..prepared.request.clone()
        };
        running.taped = Some(taped.clone());
        let call = async move {
            match &parameters {
                Some(parameters) if stays_open => plugin.run_again(open, request, parameters).await,
                Some(parameters) => (plugin.run(request, parameters).await, None),
                None => (plugin.self_test(request).await, None),
            }
        };
        let call = host.threads.in_turns(tenant, call);
        let call = async {
            // A call that reaches nothing outside the sandbox has nothing to put in order when it is cancelled.
            if prepared.request.grants.is_empty() {
                return host.threads.run(call).await.map_err(|error| error.to_string());
            }
            // The call keeps its memory and its turn while it ends.
            let reserved = (running.memory.take(), running.turn.take());
            let call = async move { (call.await, reserved) };
            let ended = self.ending.run(host.threads.handle(), &attempt.inquiry.id, cancel, call).await;
            let (done, reserved) = ended.map_err(|error| format!("the work was broken off: {error}"))?;
            (running.memory, running.turn) = reserved;
            Ok(done)
        };
        let (mut report, open) = match tokio::time::timeout(timeout, call).await {
            Ok(Ok(done)) => done,
            Ok(Err(message)) => (Report::failed(Failure::Host { message }), None),
            Err(_) => (Report::failed(timed_out(timeout)), None),
        };
        if let Some(open) = open {
            if let Some(rounds) = rounds {
                running.listening = open.is_listening().then_some(listening);
                let patience = idle_time(rounds, attempt.round, Timestamp::now());
                self.keep_open(attempt, open, memory, &report.usage, patience, None);
            } else if let Some((last_step, patience)) = LastStep::leave(attempt, &open, &taped) {
                self.keep_open(attempt, open, memory, &report.usage, patience, Some(last_step));
            } else {
                // The readings stay valid if the instrument fails to close.
                let _ = host.threads.run(open.close()).await;
            }
        }
        redact_report(&mut report, &prepared.redactor);
        if let (Some(url), Some(state)) = (&prepared.secret_url, &mut report.state) {
            url.hide(state);
        }
        report
    }

    /// Keeps a session open for the next round or step, if there is room for it.
    fn keep_open(
        &self,
        attempt: &Attempt<'_>,
        mut open: Session,
        limit: u64,
        used: &Usage,
        patience: Duration,
        last_step: Option<LastStep>,
    ) {
        let tenant = attempt.inquiry.bounds.tenant.as_str();
        let held = idle::HELD + (open.input_capacity() >> 10);
        let memory = usize::try_from(used.peak_memory >> 10).unwrap_or(usize::MAX).saturating_add(held);
        let memory = self.retained_memory.take(Some(tenant), memory, "KiB");
        let files = self.runtime.files().take(Some(tenant), open.connections(), "connections");
        if let (Ok(memory), Ok(files)) = (memory, files) {
            let until = tokio::time::Instant::now() + patience;
            self.idle.keep(
                owner(attempt),
                Idle {
                    is_listening: open.is_listening(),
                    session: open,
                    last_step,
                    user: User::new(attempt),
                    memory: limit,
                    _shares: [memory, files],
                    until,
                },
            );
        } else if last_step.is_some() {
            tracing::warn!(
                step = attempt.step.name,
                "the host has no room to keep the instrument open, so the next step opens it again"
            );
        }
    }
}

/// Begins the recording of a call. `open` is the session that an earlier call has left.
fn recording(attempt: &Attempt<'_>, open: Option<&Idle>, stays_open: bool, limits: &Limits) -> Taped {
    let tape = new_tape(limits);
    let session = match open {
        _ if !stays_open => SessionUse::Once,
        Some(Idle { session, last_step: Some(last), .. }) => {
            return last.next_recording(attempt, session, tape);
        }
        Some(idle) if idle.session.is_resumable() => SessionUse::Continues(idle.session.attempt()),
        _ => SessionUse::Opens,
    };
    Taped { tape, session, ..Taped::default() }
}

fn owner(attempt: &Attempt<'_>) -> Owner {
    let inquiry = attempt.inquiry.id.clone();
    match attempt.step.action.instrument() {
        Some(instrument) if attempt.shares_session() => Owner::Instrument(inquiry, instrument.into()),
        _ => Owner::Step(inquiry, attempt.step.name.clone()),
    }
}

/// Returns the MiB to reserve for a call: its memory limit, its result size limit, and the host's own
/// overhead for the call.
fn reserved_mib(limits: &Limits) -> usize {
    const HELD: u64 = 2 << 20;
    let bytes = limits.memory.saturating_add(limits.result_bytes).saturating_add(HELD);
    usize::try_from(bytes >> 20).unwrap_or(usize::MAX)
}

/// Returns the schedule of rounds if the step keeps its session open between rounds. Returns `None` if the
/// step runs once, or if its interval is longer than [`LONGEST_IDLE`].
///
/// Also returns `None` for a step that must not be repeated. If a kept connection turns out to be broken, the
/// call has to run again, which such a step does not allow.
fn kept_rounds(attempt: &Attempt<'_>) -> Option<Rounds> {
    let interval = attempt.inquiry.plan.probe_interval(attempt.step)?;
    if interval > LONGEST_IDLE || attempt.step.at_most_once {
        return None;
    }
    Some(Rounds { anchor: attempt.inquiry.submitted, interval })
}

/// Returns how long a session stays open for the next round, given that `round` ends at `now`.
fn idle_time(rounds: Rounds, round: u32, now: Timestamp) -> Duration {
    let until_due = rounds.start(round.saturating_add(1)).since(now);
    Duration::from(until_due) + Duration::from(rounds.interval).max(MAX_LATENESS)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_session_waits_for_a_late_round_however_long_its_own_round_took() {
        let idle = |interval_ms: u64, ended_ms: i64| {
            idle_time(
                Rounds { anchor: Timestamp::EPOCH, interval: TimeSpan::from_millis(interval_ms) },
                0,
                Timestamp::from_nanos(ended_ms * 1_000_000),
            )
            .as_millis()
        };
        assert_eq!(idle(100, 30), 10_070);
        assert_eq!(idle(100, 25_000), 10_000);
        assert_eq!(idle(60_000, 1_000), 119_000);
        assert_eq!(idle(60_000, 200_000), 60_000);
    }
}
