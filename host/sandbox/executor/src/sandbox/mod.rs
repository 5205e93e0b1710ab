//! Calls an instrument once the host has enough memory and file descriptors for the call.

mod closer;
mod grace;
mod idle;
mod procedure;
mod room;
mod rooms;
mod seat;

use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::join_all;
use inquisitor_attempts::recording::{LONGEST_UNCONNECTED_SESSION, SessionUse};
use inquisitor_attempts::rounds::Rounds;
use inquisitor_attempts::{Listening, Shortage};
use inquisitor_net::HANDOVER;
use inquisitor_resources::reservation::Reservation;
use inquisitor_resources::shares::Share;
use inquisitor_resources::threads::Threads;
use inquisitor_runtime::request::{Limits, Report, files_at_most};
use inquisitor_runtime::{Plugin, Runtime, Session, reserve};
use inquisitor_values::{Failure, InquiryId, TimeSpan, Timestamp};

use self::closer::Closer;
use self::grace::EndingCalls;
pub use self::grace::LONGEST_ENDING;
use self::idle::{Idle, IdleSessions, Importance, OpenedWith, Owner};
use self::procedure::LastStep;
use self::room::{Needs, Room};
pub use self::rooms::KeptSessions;
use self::rooms::Rooms;
use self::seat::{CallSeat, Hanging};
use crate::attempt::Attempt;
use crate::crash_guard::CrashGuard;
use crate::limits::{attempt_timeout, timed_out};
use crate::recording::{Taped, new_tape};
use crate::request::{Call, Prepared, Setup};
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
    rooms: Arc<Rooms>,
    hanging: Hanging,
    idle: Arc<IdleSessions>,
    closer: Closer,
    turns: Turns,
    ending: EndingCalls,
}

/// The values that a sandbox call returns to its attempt in addition to the report.
#[derive(Default)]
pub(crate) struct Running {
    /// The memory reservation of the call. It is held until the readings are stored, because they occupy
    /// memory too.
    reservation: Reservation,
    /// The call slot, and the open files once the call has begun.
    pub(crate) shares: Vec<Share>,
    /// The call's turn at its devices.
    pub(crate) turn: Option<Turn>,
    /// When the plugin was called. Time spent waiting before the call does not count as the plugin's time.
    pub(crate) since: Option<Instant>,
    /// The tape of the call, or `None` if the plugin was not called.
    pub(crate) taped: Option<Taped>,
    /// `None` unless the session goes on listening to a device.
    pub(crate) listening: Option<Listening>,
    /// Why the session was closed, although the next round or step could have used it.
    pub(crate) shortage: Option<Shortage>,
}

impl Sandbox {
    /// Creates a sandbox that keeps at most `idle_sessions` sessions open between calls.
    pub(crate) fn new(
        runtime: Runtime,
        threads: Threads,
        crash_guard: CrashGuard,
        idle_sessions: usize,
    ) -> Self {
        let closer = Closer::new(runtime.memory().clone(), threads);
        let idle = IdleSessions::new(closer.clone());
        let rooms = Arc::new(Rooms::new(&runtime, idle_sessions, idle.clone()));
        Self {
            hanging: Hanging::new(&rooms),
            rooms,
            runtime,
            crash_guard,
            idle,
            closer,
            turns: Turns::default(),
            ending: EndingCalls::default(),
        }
    }

    /// Waits for the call's turn among those whose devices hang, if its own does. The caller must hold the result during the call.
    pub(crate) async fn turn_among_hanging(&self, attempt: &Attempt<'_>) -> Option<Share> {
        self.hanging.turn(&owner(attempt), &attempt.inquiry.bounds.tenant, &attempt.on_waiting).await
    }

    /// Waits until the call has its devices, and ends other steps' idle sessions that use them. One of those
    /// may leave its connection to the call. The caller must hold the returned turn during the call.
    pub(crate) async fn turn(&self, call: &Call<'_>, patience: Duration) -> Result<Option<Turn>, Failure> {
        let attempt = call.attempt;
        let user = User::new(attempt);
        if user.granted().is_empty() {
            self.close_if_unfit(call).await;
            return Ok(None);
        }
        let turn = tokio::select! {
            biased;
            turn = self.turns.wait(user, patience) => turn?,
            () = attempt.cancel.cancelled() => return Err(Failure::Cancelled),
        };
        let user = turn.user();
        let has_closed_own = self.close_if_unfit(call).await;
        let has_closed_others = self.make_way(call, user).await;
        let will_connect = self.idle.linear_memory(&owner(attempt)).is_none();
        let may_be_busy = user.granted().has_exclusive_address() || turn.needs_handover;
        if has_closed_own || has_closed_others || (will_connect && may_be_busy) {
            tokio::time::sleep(HANDOVER).await;
        }
        Ok(Some(turn))
    }

    /// Closes the session that an earlier call has left, unless this call can go on with it. Returns whether it did.
    async fn close_if_unfit(&self, call: &Call<'_>) -> bool {
        let plugin = call.instrument.digest.as_str();
        let Some(unfit) = self.idle.take_if_unfit(&owner(call.attempt), call.attempt, plugin) else {
            return false;
        };
        let _ = self.idle.close(unfit).await;
        true
    }

    /// Ends the idle sessions of other steps that are in the way of a call. Returns whether that has closed a connection.
    async fn make_way(&self, call: &Call<'_>, user: &User) -> bool {
        let owner = owner(call.attempt);
        let stays_open = call.parameters.is_some() && kept_rounds(call.attempt).is_some();
        let mut has_closed = false;
        for mut idle in self.idle.make_way(&owner, user) {
            let fits = idle.last_step.is_none()
                && user.may_take_over(&idle.user)
                && idle.session.plugin_digest() == call.instrument.digest.as_str()
                && idle.session.can_hand_over();
            if fits && stays_open && self.idle.linear_memory(&owner).is_none() {
                idle.session.keep_only_connection();
                idle.opened_with = None;
                self.idle.keep(owner.clone(), idle);
                continue;
            }
            has_closed = true;
            let is_of_same_tenant = idle.user.tenant() == user.tenant();
            let mut closing = self.idle.close(idle);
            if is_of_same_tenant {
                let _ = closing.await;
            } else if tokio::time::timeout(HANDOVER, &mut closing).await.is_err() {
                // Another tenant's plugin must not keep this call from its device.
                closing.abort();
            }
        }
        has_closed
    }

    /// Closes the open sessions of these steps. When this returns, their devices can take another connection.
    pub(crate) async fn close_steps(&self, inquiry: &InquiryId, steps: &[&str]) {
        let mut open = Vec::new();
        for step in steps {
            open.extend(self.idle.take(&Owner::Step(inquiry.clone(), (*step).to_owned())));
        }
        self.close_all(open).await;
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
    pub(crate) async fn calls_ended(&self, inquiry: &InquiryId) {
        let open = self.idle.take_all(|owner, _| matches!(owner, Owner::Instrument(of, _) if of == inquiry));
        tokio::join!(self.close_all(open), self.ending.ended(inquiry));
    }

    async fn close_all(&self, sessions: Vec<Idle>) {
        let closed = join_all(sessions.into_iter().map(|idle| self.idle.close(idle))).await;
        if !closed.is_empty() {
            tokio::time::sleep(HANDOVER).await;
        }
    }

    /// Begins to close the sessions that an inquiry keeps open between its rounds.
    pub(crate) fn forget(&self, inquiry: &InquiryId) {
        self.hanging.forget(inquiry);
        for idle in self.idle.take_all(|owner, _| owner.inquiry() == inquiry) {
            self.idle.close(idle);
        }
    }

    /// Closes all idle sessions, and waits for those that are being closed.
    pub(crate) async fn shut_down(&self) {
        for idle in self.idle.take_all(|_, _| true) {
            self.idle.close(idle);
        }
        self.closer.finished().await;
    }

    pub(crate) fn kept_sessions(&self) -> KeptSessions {
        self.rooms.status()
    }

    /// Returns the setup of the step's last round, if that has left its session open.
    pub(crate) fn kept_setup(&self, attempt: &Attempt<'_>) -> Option<Arc<Setup>> {
        self.idle.setup(&owner(attempt))
    }

    pub(crate) async fn call(
        &self,
        call: &Call<'_>,
        plugin: &Plugin,
        prepared: &Prepared,
        running: &mut Running,
    ) -> Report {
        let Call { host, attempt, .. } = *call;
        let tenant = &attempt.inquiry.bounds.tenant;
        let owner = owner(attempt);
        let limits = &prepared.request.limits;
        let grants = &prepared.setup.grants;
        running.shares.push(self.runtime.files().wait(Some(tenant), files_at_most(grants)).await);
        // An instrument that reads rows mostly returns a reading for each of them.
        let instance = self.idle.linear_memory(&owner).unwrap_or(plugin.description().minimum_memory);
        let expected = instance.saturating_add(prepared.data.as_ref().map_or(0, |data| data.bytes));
        running.reservation = reserve(self.runtime.memory(), tenant, expected, limits).await;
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
        running.since = Some(Instant::now());
        let timeout = attempt_timeout(attempt.inquiry, limits);
        let cancel = attempt.cancel.child_token();
        let plugin = plugin.clone();
        let parameters = prepared.step_parameters.clone();
        let mut open = self.idle.take(&owner);
        if let Some(outdated) = open.take_if(|idle| idle.is_outdated(prepared)) {
            self.idle.close(outdated);
        }
        let stays_open = parameters.is_some()
            && (kept_rounds(attempt).is_some()
                || (attempt.shares_session() && procedure::suits(&plugin, attempt)));
        let taped = recording(attempt, open.as_ref(), stays_open, limits);
        let (open, room) = open.map(|idle| (idle.session, idle.room)).unzip();
        let is_resumed = stays_open && open.as_ref().is_some_and(Session::is_resumable);
        let mut request = if is_resumed { prepared.request.clone() } else { prepared.opening_request() };
        request.tape = taped.tape.clone();
        request.reservation = running.reservation.clone();
        request.cancel = cancel.clone();
        let shares = std::mem::take(&mut running.shares);
        let on_waiting = attempt.on_waiting.clone();
        let seat = CallSeat::new(
            tenant.clone(),
            running.reservation.clone(),
            self.rooms.clone(),
            shares,
            room,
            on_waiting,
        );
        // A room accounts neither for the open files in a folder nor for the rows of a source.
        if !grants.is_empty() && grants.files.is_empty() && prepared.data.is_none() {
            request.seat = Some(seat.clone());
        }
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
            if prepared.setup.grants.is_empty() {
                return host.threads.run(call).await.map_err(|error| error.to_string());
            }
            // The call keeps its turn while it ends.
            let turn = running.turn.take();
            let call = async move { (call.await, turn) };
            let ended = self.ending.run(host.threads.handle(), &attempt.inquiry.id, cancel, call).await;
            let (done, turn) = ended.map_err(|error| format!("the work was broken off: {error}"))?;
            running.turn = turn;
            Ok(done)
        };
        let (mut report, open) = tokio::select! {
            biased;
            done = call => done.unwrap_or_else(|message| (Report::failed(Failure::Host { message }), None)),
            () = running.reservation.sleep_until(tokio::time::Instant::now() + timeout) => {
                (Report::failed(timed_out(timeout)), None)
            }
        };
        let room;
        (running.shares, room) = seat.vacate();
        if attempt.inquiry.plan.probe_interval(attempt.step).is_some() {
            self.hanging.note(owner, seat.long_wait_kib().filter(|_| report.result.is_err()));
        }
        if let Some(open) = open
            && let Some(ended) = self.keep_open((attempt, prepared), open, room, &taped, running)
        {
            // The readings stay valid if the instrument fails to close.
            let closing = host.threads.in_turns(tenant, ended.close(running.reservation.clone()));
            let _ = host.threads.run(closing).await;
        }
        running.taped = Some(taped);
        redact_report(&mut report, &prepared.redactor);
        if let Some(state) = &mut report.state {
            prepared.setup.state_secrets.hide(state);
        }
        report
    }

    /// Keeps a session open for the next round or step. Returns the session if nothing needs it, or if it does not fit.
    /// `room` is the one that the call has inherited.
    fn keep_open(
        &self,
        (attempt, prepared): (&Attempt<'_>, &Prepared),
        mut session: Session,
        room: Option<Room>,
        taped: &Taped,
        running: &mut Running,
    ) -> Option<Session> {
        let mut importance = Importance::Essential;
        let mut opened_with = None;
        let (last_step, patience) = if let Some(rounds) = kept_rounds(attempt) {
            if session.is_listening() {
                let has_opened = taped.session == SessionUse::Opens;
                running.listening = Some(if has_opened { Listening::Begins } else { Listening::Continues });
            } else if session.connections() > 0 {
                importance = Importance::Connected;
            } else if ends_unconnected_session(attempt) {
                return Some(session);
            } else {
                importance = Importance::Unconnected;
            }
            let limits = prepared.request.limits.clone();
            opened_with = Some(OpenedWith { setup: prepared.setup.clone(), limits });
            (None, idle_time(rounds, attempt.round, Timestamp::now()))
        } else if let Some((last_step, patience)) = LastStep::leave(attempt, &session, taped) {
            (Some(last_step), patience)
        } else {
            return Some(session);
        };
        match self.rooms.find(&attempt.inquiry.bounds.tenant, Needs::of(&mut session), room, importance) {
            Ok(room) => {
                let until = tokio::time::Instant::now() + patience;
                let user = User::new(attempt);
                let idle = Idle { session, user, importance, opened_with, last_step, room, until };
                self.idle.keep(owner(attempt), idle);
                None
            }
            // Its device notices nothing, so the operator need not be told.
            Err(_) if importance == Importance::Unconnected => Some(session),
            Err(shortage) => {
                self.rooms.note_refusal(shortage, &attempt.inquiry.id, &attempt.step.name);
                running.shortage = Some(shortage);
                Some(session)
            }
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

/// Returns whether a session without a connection ends after this attempt. A round can be replayed only after the opening
/// of a session, so the history must always hold one.
fn ends_unconnected_session(attempt: &Attempt<'_>) -> bool {
    let rounds = (attempt.inquiry.plan.execution.history / 2).clamp(1, LONGEST_UNCONNECTED_SESSION);
    attempt.number.is_multiple_of(rounds)
}

fn owner(attempt: &Attempt<'_>) -> Owner {
    let inquiry = attempt.inquiry.id.clone();
    match attempt.step.action.instrument() {
        Some(instrument) if attempt.shares_session() => Owner::Instrument(inquiry, instrument.into()),
        _ => Owner::Step(inquiry, attempt.step.name.clone()),
    }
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
