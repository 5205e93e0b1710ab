//! Calls the instrument of a step once, on whichever host has a slot for it.

use std::sync::Arc;
use std::time::Duration;

use inquisitor_executor::{Attempt, Device};
use inquisitor_journal::events::Event;
use inquisitor_journal::execution::{Assignment, Executors as _, InputValue, Lost, OnMessage, Scope};
use inquisitor_journal::{Answer, Applied, Command, JournalError, KeptState, StepResult, Token};
use inquisitor_manifest::plan::PlannedStep;
use inquisitor_manifest::spec::Substrate;
use inquisitor_model::cause::Cause;
use inquisitor_model::loss::{Loss, Part};
use inquisitor_values::text::bounded;
use inquisitor_values::{Digest, Failure, InstrumentId, TimeSpan, Timestamp};

use super::context::Run;
use super::leases::needs_own_lease;
use super::progress::StepProgress;
use crate::commit::commit;
use crate::error::EngineError;
use crate::placement::Slot;
use crate::plugin_state;

/// The calls of one step, or of one of its rounds.
pub(super) struct Calls {
    pub(super) position: usize,
    pub(super) round: u32,
    /// The number of the last attempt, counted over all rounds.
    pub(super) number: u32,
    /// No call begins at or after this time.
    pub(super) until: Option<Timestamp>,
    /// The earlier readings for the step's parameters.
    pub(super) sent_readings: Vec<InputValue>,
    /// If set, the instrument is not called, and each answer has this failure.
    pub(super) refusal: Option<Failure>,
    state: Option<KeptState>,
    /// Whether the answers refer to `state` if they bring no new one. The history may soon drop the round that has saved
    /// it, and a blob that nothing refers to is deleted.
    names_state: bool,
    /// Since when the instrument's state was lost, if it is damaged.
    state_lost_since: Option<Timestamp>,
}

/// The answer of a call, with what is needed to commit it.
pub(super) struct Called {
    pub(super) token: Token,
    pub(super) executor: String,
    pub(super) answer: Answer,
}

impl Calls {
    /// Completes an answer with what is known of the instrument's state.
    pub(super) fn add_state(&self, answer: &mut Answer) {
        let trace = &mut answer.trace;
        if self.names_state && trace.state.is_none() {
            trace.state.clone_from(&self.state);
        }
        if let Some(since) = self.state_lost_since {
            trace.losses.push(Loss::new(Part::Window, since, trace.ended, Cause::Damaged));
        }
    }
}

impl Run<'_> {
    pub(super) async fn prepare_calls(
        &self,
        position: usize,
        round: u32,
        so_far: StepProgress,
        state: Option<KeptState>,
        until: Option<Timestamp>,
    ) -> Calls {
        let instrument = self.inquiry.plan.steps[position].action.instrument();
        let inherited = instrument.and_then(|id| self.inherited_states.get(id));
        let mut state = state.or_else(|| inherited.cloned());
        let mut state_lost_since = None;
        // An instrument whose state is damaged begins anew, because otherwise it could never run again.
        if plugin_state::is_damaged(self.journal, state.as_ref()).await {
            state = None;
            state_lost_since = Some(so_far.ended.max(self.inquiry.submitted));
        }
        Calls {
            position,
            round,
            number: so_far.attempts,
            until,
            sent_readings: Vec::new(),
            refusal: None,
            state,
            names_state: round > 0 || inherited.is_some(),
            state_lost_since,
        }
    }

    /// Makes the next call. If its executor is lost, another one makes it again. Returns `None` if the inquiry was handed
    /// back first.
    pub(super) async fn call(&self, calls: &mut Calls) -> Result<Option<Called>, EngineError> {
        let Calls { position, round, .. } = *calls;
        let step = &self.inquiry.plan.steps[position];
        let mut lost = 0;
        loop {
            let slot = tokio::select! {
                biased;
                slot = self.slot(position, lost) => slot,
                () = self.signals.handed_back() => return Ok(None),
            };
            calls.number += 1;
            let attempt = calls.number;
            let executor = slot.elsewhere.as_ref().map_or(self.executor.name(), |(name, _)| name).to_owned();
            let kept_term = self.leases.term(position).filter(|_| round > 0 && lost == 0);
            let mut token = match kept_term {
                Some(term) => Token { term, attempt },
                None => self.lease(position, round, attempt, executor.clone()).await?,
            };
            let span = self.span(step, round, attempt, &executor);
            let outcome = tracing::Instrument::instrument(self.attempt(calls, token, &executor, slot), span);
            let loss = match outcome.await? {
                Ok(answer) => {
                    self.suspects.recorded(position, &answer.result);
                    return Ok(Some(Called { token, executor, answer }));
                }
                Err(loss) => loss,
            };
            lost += 1;
            if kept_term.is_some() {
                // Only a lease makes the journal count an attempt that has no answer.
                token = self.lease(position, round, attempt, executor.clone()).await?;
            }
            if let Some(failure) = self.note_lost(calls, &executor, loss) {
                let at = self.clock.now();
                let answer = Answer::without_call(StepResult::Failed(failure), at, at);
                return Ok(Some(Called { token, executor, answer }));
            }
        }
    }

    /// Reports an attempt that was lost with its executor. Returns a failure if the call must not be made again.
    fn note_lost(&self, calls: &Calls, executor: &str, lost: Lost) -> Option<Failure> {
        let Lost { reason, is_silent, may_have_run } = lost;
        let step = &self.inquiry.plan.steps[calls.position];
        if is_silent {
            self.suspects.lost(calls.position, executor);
        }
        tracing::warn!(step = step.name, executor, reason, "an attempt was lost with its executor");
        let reason = bounded(reason);
        self.emit(Event::StepLost {
            step: step.name.clone(),
            executor: executor.to_owned(),
            round: calls.round,
            attempt: calls.number,
            reason: reason.clone(),
        });
        if step.at_most_once && may_have_run {
            Some(not_repeated(&format!("the executor `{executor}` was lost: {reason}")))
        } else if self.begins_in_time(calls, Duration::ZERO) {
            None
        } else {
            let message =
                format!("the executor `{executor}` was lost, and the round's time is over: {reason}");
            Some(Failure::Host { message })
        }
    }

    /// Returns whether another call may begin after this wait.
    pub(super) fn begins_in_time(&self, calls: &Calls, wait: Duration) -> bool {
        calls.until.is_none_or(|until| self.clock.now() + TimeSpan::from(wait) < until)
    }

    async fn attempt(
        &self,
        call: &Calls,
        token: Token,
        executor: &str,
        slot: Slot,
    ) -> Result<Result<Answer, Lost>, EngineError> {
        let Calls { position, round, number, .. } = *call;
        let step = &self.inquiry.plan.steps[position];
        let state = call.state.clone();
        self.emit(Event::StepStarted {
            step: step.name.clone(),
            instrument: step.action.instrument().map(InstrumentId::from),
            executor: executor.to_owned(),
            round,
            attempt: number,
        });
        let _exemption = match self.inquiry.plan.named_device(step) {
            Some(named) if self.continuous => Some(self.leases.share_worker(Device::at(&named.address))),
            _ => None,
        };
        let crashes = self.suspects.get(position).crashes;
        let slot = Arc::new(slot);
        // An instrument may outlive its attempt, and must not hold the slot then.
        let weak_slot = Arc::downgrade(&slot);
        let on_waiting = move || weak_slot.upgrade().iter().for_each(|slot| slot.lend());
        let outcome = match (call.refusal.clone().or_else(|| slot.refusal.clone()), &slot.elsewhere) {
            (Some(failure), _) => {
                let at = self.clock.now();
                Ok(Answer::without_call(StepResult::Failed(failure), at, at))
            }
            (None, None) => {
                let cancel = self.calls.clone();
                let observer = self.observer.clone();
                let step = step.with_readings(&call.sent_readings);
                let attempt = Attempt {
                    inquiry: self.inquiry,
                    step: &step,
                    number,
                    round,
                    crashes,
                    state,
                    is_counted: false,
                    cancel,
                    observer,
                    on_waiting: Some(Arc::new(on_waiting)),
                };
                Ok(Box::pin(self.executor.run(&attempt)).await?)
            }
            (None, Some((_, executor))) => {
                let assignment = Assignment {
                    inquiry: self.inquiry.id.clone(),
                    step: position,
                    round,
                    token,
                    crashes,
                    scope: self.scope(step, state.as_ref().and_then(KeptState::blob)),
                    state,
                    predecessor: self
                        .inherited
                        .get(&position)
                        .filter(|_| number == 1)
                        .map(|one| one.predecessor.clone()),
                    readings: call.sent_readings.clone(),
                    trace: self.executor.traces().current(),
                };
                executor.run(&assignment, self.on_message(step, on_waiting)).await
            }
        };
        if outcome.is_err() {
            // The executor may be at fault, so it gets no more attempts until it offers its slots again.
            self.pool.withdraw(executor);
        }
        Ok(outcome)
    }

    /// Returns the scope of an attempt at the step: its tenant, and the blobs that it may use.
    fn scope(&self, step: &PlannedStep, state: Option<&Digest>) -> Scope {
        let plan = &self.inquiry.plan;
        let plugin = step.action.instrument().and_then(|id| plan.instruments.get(id)).map(|one| &one.digest);
        let files = plan.source_of_step(step).into_iter().flat_map(Substrate::files);
        let sent = files.filter_map(|file| Some(file.sent?.blob));
        let blobs = plugin.into_iter().chain(state).cloned().chain(sent).collect();
        Scope { tenant: self.inquiry.bounds.tenant.clone(), blobs }
    }

    /// Returns a callback that forwards the messages of an instrument on another host to the observer.
    fn on_message(&self, step: &PlannedStep, on_waiting: impl Fn() + Send + Sync + 'static) -> OnMessage {
        let observer = self.observer.clone();
        let inquiry = self.inquiry.id.clone();
        let name = step.name.clone();
        Arc::new(move |said| match said.into_event(name.clone()) {
            Some(event) => observer.event(&inquiry, event),
            None => on_waiting(),
        })
    }

    fn span(&self, step: &PlannedStep, round: u32, attempt: u32, executor: &str) -> tracing::Span {
        let instrument = step.action.instrument();
        let plugin = instrument
            .and_then(|id| self.inquiry.plan.instruments.get(id))
            .map(|instrument| format!("{}@{}", instrument.plugin, instrument.version));
        tracing::info_span!("step", step = step.name, instrument, plugin, attempt, round, executor)
    }

    pub(super) async fn lease(
        &self,
        step: usize,
        round: u32,
        attempt: u32,
        executor: String,
    ) -> Result<Token, EngineError> {
        let command = Command::Lease {
            inquiry: self.inquiry.id.clone(),
            step,
            round,
            attempt,
            executor,
            at: self.clock.now(),
        };
        match commit(self.journal, "leasing a step", command).await? {
            Applied::Leased(token) => {
                if !needs_own_lease(&self.inquiry.plan, &self.inquiry.plan.steps[step]) {
                    self.leases.keep(step, token.term);
                }
                Ok(token)
            }
            other => Err(JournalError::Storage(format!("a lease was answered by {other:?}")).into()),
        }
    }
}

/// The failure of a step that is not repeatable, and whose attempt was lost.
pub(super) fn not_repeated(cause: &str) -> Failure {
    let message = format!(
        "the step may have had its effect, and only a step with `repeatable: true` is run again; {cause}"
    );
    Failure::Host { message }
}
