//! A loaded component, ready to be opened any number of times.

use std::sync::Arc;

use futures::future::BoxFuture;
use inquisitor_manifest::spec::Parameters;
use inquisitor_model::call::{Transcript, Usage};
use inquisitor_model::reading::Observation;
use inquisitor_values::Failure;

use crate::description::Description;
use crate::ended::Ended;
use crate::entropy::Entropy;
use crate::guest::{self, Guest};
use crate::kept::Kept;
use crate::loaded::Loaded;
use crate::purpose::Purpose;
use crate::request::{Report, SessionRequest};
use crate::session::{Session, SessionEnd};
use crate::tape::Optional;

/// The maximum number of connections that a session may hold and still stay open between steps. A session
/// with more connections is closed, and reopened for the next step. The limit is needed because some guests
/// open a connection for each observation and never close any.
const MAX_CONNECTIONS: u64 = 8;

/// A loaded plugin; clones share it.
#[derive(Clone)]
pub struct Plugin(pub(crate) Arc<Loaded>);

impl std::fmt::Debug for Plugin {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let description = &self.0.description;
        write!(f, "Plugin({} {} sha256:{})", description.name, description.version, self.0.digest_hex)
    }
}

impl Plugin {
    /// SHA-256 of the component, lower-case hex.
    pub fn digest(&self) -> &str {
        &self.0.digest_hex
    }

    /// Returns the instrument's description of itself.
    pub fn description(&self) -> &Description {
        &self.0.description
    }

    /// Opens the instrument in a fresh instance. Waits while the host is at its limit of open sessions.
    ///
    /// # Errors
    /// Returns a report whose result is the failure, with everything that the guest logged until then.
    #[allow(clippy::result_large_err)] // The failure is a whole report; it is rare and moved once.
    pub fn open(&self, mut request: SessionRequest) -> BoxFuture<'_, Result<Session, Report>> {
        Box::pin(async move {
            let parameters = std::mem::take(&mut request.parameters);
            match self.0.open(request, &parameters).await {
                Ok(session) => Ok(session),
                Err((failure, end)) => Err(report(Err(failure), end)),
            }
        })
    }

    /// Runs one step of an inquiry: opens the instrument, calibrates it if it supports that, observes once,
    /// and closes it.
    pub fn run<'a>(
        &'a self,
        request: SessionRequest,
        step_parameters: &'a Parameters,
    ) -> BoxFuture<'a, Report> {
        Box::pin(async move {
            match self.observe(None, request, step_parameters, false).await {
                Ok((result, session)) => {
                    let (result, end) = session.finish_with(result).await;
                    report(result, end)
                }
                Err(report) => report,
            }
        })
    }

    /// Runs one step for an instrument that runs repeatedly with the same parameters. `open` is the session
    /// that the previous step left open, if any. The session stays open after this step if the observation
    /// succeeded, and if the instrument holds connections or [asks for it](Description::stays_open). If the instrument
    /// supports checkpoints, a checkpoint is saved with its state, and a new session resumes from that checkpoint.
    ///
    /// If `open` is not [resumable](Session::is_resumable), a new session takes over its connection.
    /// The session of a procedure has no checkpoints, and stays open even without a connection.
    pub fn run_again<'a>(
        &'a self,
        open: Option<Session>,
        request: SessionRequest,
        step_parameters: &'a Parameters,
    ) -> BoxFuture<'a, (Report, Option<Session>)> {
        Box::pin(async move {
            let is_procedure = request.facts.purpose == Purpose::Procedure;
            let needs_connection = !is_procedure && !self.0.description.stays_open();
            let fewest_connections = u64::from(needs_connection);
            let (result, mut session) = match self.observe(open, request, step_parameters, true).await {
                Ok(observed) => observed,
                Err(report) => return (report, None),
            };
            if result.is_ok() && !is_procedure && self.0.description.has_stored_checkpoints() {
                session.keep_checkpoint().await;
            }
            if result.is_ok()
                && session.is_alive()
                && (fewest_connections..=MAX_CONNECTIONS).contains(&session.taped_connections())
            {
                return (report(result, session.pause()), Some(session));
            }
            // A dead probe must not cost the other instruments at its device a login in each round.
            if matches!(result, Err(Failure::Failed { .. })) && !is_procedure && session.can_hand_over() {
                session.keep_only_connection();
                return (report(result, session.pause()), Some(session));
            }
            (report(result, session.finish().await), None)
        })
    }

    #[allow(clippy::result_large_err)] // As for `open`.
    async fn observe(
        &self,
        open: Option<Session>,
        mut request: SessionRequest,
        step_parameters: &Parameters,
        is_again: bool,
    ) -> Result<(Result<Observation, Failure>, Session), Report> {
        // Hide the step's name while the session opens. The guest must learn it only in `observe`.
        let step = std::mem::take(&mut request.facts.step);
        let mut step_parameters = step_parameters.clone();
        let purpose = request.facts.purpose;
        purpose.mark(self.description(), &mut request.parameters, &mut step_parameters, &request.tape);
        restore_state(&mut request)?;
        let mut checkpoint = None;
        if self.0.description.has_stored_checkpoints() {
            let kept = request.state.take().map(Kept::read).unwrap_or_default();
            (request.state, checkpoint) = (kept.state, kept.checkpoint.filter(|_| is_again));
        }
        let (mut session, ready) = match open {
            Some(mut session) if session.is_resumable() => {
                session.resume(request);
                (session, Ok(()))
            }
            previous if is_again && self.0.description.hands_over_connections() => {
                self.take_over(previous, request).await?
            }
            _ => self.begin(request, checkpoint).await?,
        };
        if let Err(failure) = ready {
            return Ok((Err(failure), session));
        }
        if !is_again {
            session.pack_result();
        }
        let mut result = session.observe(&step, &step_parameters).await;
        if purpose == Purpose::Cleanup && result.is_ok() && session.has_sent_nothing() {
            let message = "the cleanup sent nothing to its device; check that the instrument acts on the step's `parameters`";
            result = Err(Failure::InvalidParameters { pointer: "/".to_owned(), message: message.to_owned() });
        }
        Ok((result, session))
    }

    /// Opens a session and restores the checkpoint. If there is no checkpoint or the instrument refuses it,
    /// the session is calibrated instead. The second value tells whether the session is ready to observe.
    #[allow(clippy::result_large_err)] // As for `open`.
    async fn begin(
        &self,
        request: SessionRequest,
        checkpoint: Option<Vec<u8>>,
    ) -> Result<(Session, Result<(), Failure>), Report> {
        let mut refused = None;
        if let Some(checkpoint) = checkpoint {
            let mut session = self.open(request.clone()).await?;
            match session.restore(&checkpoint).await {
                Ok(()) => return Ok((session, Ok(()))),
                Err(failure) => refused = Some(failure),
            }
            session.close(request.reservation.clone()).await;
        }
        let mut session = self.open(request).await?;
        if let Some(failure) = refused {
            session.warn(&format!("begins anew, because it did not take its checkpoint: {failure}"));
        }
        let ready = session.calibrate().await.map(drop);
        Ok((session, ready))
    }

    /// Like [`Self::begin`], but the session takes over the connection of `previous` if that fits.
    #[allow(clippy::result_large_err)] // As for `open`.
    async fn take_over(
        &self,
        mut previous: Option<Session>,
        mut request: SessionRequest,
    ) -> Result<(Session, Result<(), Failure>), Report> {
        // Both sessions are open for a moment. Calls that hold one slot each and wait for a second would deadlock.
        let has_room = self.0.slots.available_permits() > 0;
        if let Some(unfit) =
            previous.take_if(|open| !has_room || !open.connects_like(&self.0, &request.parameters))
        {
            unfit.free_device(request.reservation.clone()).await;
        }
        let mut checkpoint = request.handover.take();
        let has_secret = request.entropy == Entropy::Unrecorded;
        let tape = request.tape.clone();
        let reservation = request.reservation.clone();
        let mut opened = self.open(request).await;
        match (previous, &mut opened) {
            (Some(previous), Ok(session)) => checkpoint = previous.hand_over(session, reservation).await,
            (Some(previous), Err(_)) => previous.free_device(reservation).await,
            (None, _) => {}
        }
        let mut session = opened?;
        // Like the entropy, a checkpoint could reveal the keys that protect a secret.
        let public = checkpoint.as_ref().map(|bytes| if has_secret { Vec::new() } else { bytes.clone() });
        let taped = tape.optional(Optional::Handover, public).flatten();
        let ready = match checkpoint.or(taped) {
            Some(checkpoint) => session.take_over(&checkpoint).await,
            None => session.calibrate().await.map(drop),
        };
        Ok((session, ready))
    }

    /// Tests whether the instrument can measure: opens it, calibrates it if it supports that, and closes it.
    /// The report's observation is empty.
    pub fn self_test(&self, mut request: SessionRequest) -> BoxFuture<'_, Report> {
        Box::pin(async move {
            request.facts.step.clear();
            if request.facts.purpose == Purpose::Procedure {
                Purpose::Procedure.mark(
                    self.description(),
                    &mut request.parameters,
                    &mut Parameters::new(),
                    &request.tape,
                );
            }
            if let Err(report) = restore_state(&mut request) {
                return report;
            }
            let mut session = match self.open(request).await {
                Ok(session) => session,
                Err(report) => return report,
            };
            let result = session.calibrate().await.map(|_| Observation::default());
            report(result, session.finish().await)
        })
    }
}

impl Loaded {
    #[allow(clippy::result_large_err)] // As for `Plugin::open`.
    async fn open(
        self: &Arc<Self>,
        mut request: SessionRequest,
        parameters: &Parameters,
    ) -> Result<Session, (Failure, SessionEnd)> {
        let none = |failure| (failure, SessionEnd::default());
        let limits = &mut request.limits;
        self.caps.lower(limits);
        limits.through(&request.tape).map_err(|Ended(failure)| none(failure))?;
        // Lower the limits again, because in a replay they come from an untrusted tape.
        self.caps.lower(limits);
        // Check this before instantiation, so that the failure can report both the limit and the required
        // amount.
        if self.description.minimum_memory > limits.memory {
            let limit = limits.memory;
            let asked = self.description.minimum_memory;
            return Err(none(Failure::MemoryLimit { limit, asked }));
        }
        if self.description.minimum_table_elements > limits.table_elements {
            let limit = limits.table_elements;
            let asked = self.description.minimum_table_elements;
            return Err(none(Failure::TableLimit { limit, asked }));
        }
        let cancel = request.cancel.clone();
        let slot = tokio::select! {
            biased;
            slot = Arc::clone(&self.slots).acquire_owned() => slot,
            () = cancel.cancelled() => return Err(none(Failure::Cancelled)),
        };
        let slot =
            slot.map_err(|_| none(Failure::Host { message: "the runtime is shutting down".to_owned() }))?;
        let data = Guest::new(request, self.lines.clone());
        let mut session = Session::new(guest::store(&self.engine, data), Arc::clone(self), slot);
        match session.open(parameters).await {
            Ok(()) => Ok(session),
            Err(failure) => Err((failure, session.finish().await)),
        }
    }
}

/// Writes the state that an earlier step saved to the tape. In a replay, reads that state from the tape
/// instead.
#[allow(clippy::result_large_err)] // As for `open`.
fn restore_state(request: &mut SessionRequest) -> Result<(), Report> {
    let state = request.tape.answer("state", || request.state.take());
    request.state = state.map_err(|Ended(failure)| Report::failed(failure))?;
    Ok(())
}

fn report(result: Result<Observation, Failure>, end: SessionEnd) -> Report {
    let SessionEnd { logs, usage, transcript, state, denials, losses, salvaged } = end;
    // A step that failed must change nothing, so its state is not kept.
    let state = if result.is_ok() { state } else { None };
    Report { result, salvaged, logs, usage, transcript, state, denials, losses }
}

// Steps run as tasks that can move between threads. These assertions fail to compile if one of the types is
// not `Send`.
const _: () = {
    const fn sendable<T: Send>() {}
    sendable::<Session>();
    sendable::<Plugin>();
    sendable::<Usage>();
    sendable::<Transcript>();
};
