//! Runs one round of one step. Each attempt is leased, run and recorded, until the round has its final
//! record.

use std::sync::Arc;
use std::time::Duration;

use inquisitor_executor::{Attempt, Device};
use inquisitor_journal::events::Event;
use inquisitor_journal::execution::{Assignment, Executors as _, Lost, OnMessage, Scope};
use inquisitor_journal::{
    Applied, Command, FinishedRound, JournalError, KeptState, StepRecord, StepResult, StepState, Token,
};
use inquisitor_log::Round;
use inquisitor_manifest::plan::{Action, Plan, PlannedStep};
use inquisitor_manifest::spec::Substrate;
use inquisitor_model::cause::Cause;
use inquisitor_model::cause::SkipReason;
use inquisitor_model::loss::{Loss, Part};
use inquisitor_sources::keeps_listening;
use inquisitor_values::text::bounded;
use inquisitor_values::{Digest, Failure, InstrumentId, TimeSpan, Timestamp};

use super::blocks::{Recording, next_tick};
use super::context::Run;
use super::leases::is_poll;
use super::losses::RoundLosses;
use super::progress::{Recorded, StepProgress};
use super::settling::Settling;
use crate::commit::commit;
use crate::error::EngineError;
use crate::placement::Slot;
use crate::plugin_state;
use crate::records::{counts, load_round};

/// The longest wait between two attempts, whatever the backoff or the instrument asks for.
const MAX_WAIT: Duration = Duration::from_secs(300);

/// The smallest number of attempts at a cleanup step, whatever the manifest's retry policy says.
const CLEANUP_ATTEMPTS: u32 = 4;

struct Attempted {
    token: Token,
    executor: String,
    outcome: Result<StepRecord, Lost>,
}

impl Run<'_> {
    /// Runs one round of a step until the round has its final record. No attempt begins at or after `until`.
    /// Returns `None` if the inquiry was handed back before another attempt began.
    pub(crate) async fn step(
        &self,
        position: usize,
        round: u32,
        so_far: StepProgress,
        state: Option<KeptState>,
        until: Option<Timestamp>,
    ) -> Result<Option<Recorded>, EngineError> {
        let step = &self.inquiry.plan.steps[position];
        if so_far.is_spent(step, round) {
            return Box::pin(self.skip(position, round, so_far, SkipReason::Other(String::new())))
                .await
                .map(Some);
        }
        if let Some(result) = self.sent_before.get(&position) {
            return Box::pin(self.record_without_call(position, round, so_far, result.clone()))
                .await
                .map(Some);
        }
        if let Some(wait) = step.wait.filter(|_| round == 0) {
            self.emit(Event::StepWaiting { step: step.name.clone(), wait_ms: wait.as_millis() });
            if !self.pause(wait.into()).await {
                return Ok(None);
            }
        }
        let Action::Ask { question } = &step.action else {
            return self.attempts(position, round, so_far, state, until).await;
        };
        let number = so_far.attempts + 1;
        self.lease(position, round, number, self.executor.name().to_owned()).await?;
        let Some(record) = Box::pin(self.ask(position, question)).await? else { return Ok(None) };
        Ok(Some(self.recorded(position, round, number, record)))
    }

    /// Runs attempts at a round until one is final. The arguments and the result are those of [`Self::step`].
    async fn attempts(
        &self,
        position: usize,
        round: u32,
        so_far: StepProgress,
        state: Option<KeptState>,
        until: Option<Timestamp>,
    ) -> Result<Option<Recorded>, EngineError> {
        let execution = &self.inquiry.plan.execution;
        let step = &self.inquiry.plan.steps[position];
        let inherited = step.action.instrument().and_then(|id| self.inherited_states.get(id));
        let mut state = state.or_else(|| inherited.cloned());
        // An instrument whose state is damaged begins anew, because otherwise it could never run again.
        let has_lost_state = plugin_state::is_damaged(self.journal, state.as_ref()).await;
        if has_lost_state {
            state = None;
        }
        let mut number = so_far.attempts;
        let max_attempts = if step.is_cleanup {
            execution.max_attempts.max(CLEANUP_ATTEMPTS)
        } else {
            execution.max_attempts
        };
        let mut settling =
            step.stable.as_ref().map(|stable| Settling::new(stable, tokio::time::Instant::now()));
        let (leased, failed_before) = so_far.leased;
        let mut failed = if leased == round { failed_before } else { 0 };
        let mut lost = 0;
        let mut losses = RoundLosses::new(self.inquiry, step);
        loop {
            let slot = tokio::select! {
                biased;
                slot = self.slot(position, lost) => slot,
                () = self.signals.handed_back() => return Ok(None),
            };
            number += 1;
            let span = self.span(step, round, number, self.executor_of(&slot));
            let kept = self.leases.term(position).filter(|_| round > 0 && failed == 0 && lost == 0);
            let attempt = self.attempt(position, round, (number, kept), state.clone(), slot);
            let Attempted { mut token, executor, outcome } =
                tracing::Instrument::instrument(attempt, span).await?;
            // An attempt that may be followed by another gets its own lease, which makes the journal count it.
            let mut lacks_lease = kept.is_some();
            if lacks_lease && outcome.is_err() {
                token = self.lease(position, round, number, executor.clone()).await?;
                lacks_lease = false;
            }
            let mut record = match outcome {
                Ok(record) => {
                    self.suspects.recorded(position, &record);
                    record
                }
                Err(Lost { reason, is_silent, may_have_run }) => {
                    lost += 1;
                    if is_silent {
                        self.suspects.lost(position, &executor);
                    }
                    tracing::warn!(
                        step = step.name,
                        executor,
                        reason,
                        "an attempt was lost with its executor"
                    );
                    let reason = bounded(reason);
                    self.emit(Event::StepLost {
                        step: step.name.clone(),
                        executor: executor.clone(),
                        round,
                        attempt: number,
                        reason: reason.clone(),
                    });
                    let failure = if step.at_most_once && may_have_run {
                        not_repeated(&format!("the executor `{executor}` was lost: {reason}"))
                    } else if until.is_none_or(|until| self.begins_before(Duration::ZERO, until)) {
                        continue;
                    } else {
                        let message = format!(
                            "the executor `{executor}` was lost, and the round's time is over: {reason}"
                        );
                        Failure::Host { message }
                    };
                    // Every round needs a record. The driver still holds the lease, so it writes the record
                    // itself.
                    let at = self.clock.now();
                    StepRecord::without_call(StepResult::Failed(failure), at, at)
                }
            };
            lost = 0;
            if let Some(settling) = &mut settling
                && !Box::pin(self.is_last_reading(step, settling, &mut record)).await?
            {
                if self.pause(settling.interval()).await {
                    continue;
                }
                return Ok(None);
            }
            self.listeners.note(position, &mut record);
            self.salvage.add_to(position, round, &mut record);
            losses.carry(&mut record, round == 0 && number > failed + 1);
            if has_lost_state {
                let since = so_far.ended.max(self.inquiry.submitted);
                record.losses.push(Loss::new(Part::Window, since, record.ended, Cause::Damaged));
            }
            if let Some(failed_settings) = &self.failed_settings {
                let since = so_far.ended.max(self.inquiry.submitted);
                let loss = failed_settings.loss(&self.inquiry.plan, position, since, record.ended);
                record.losses.extend(loss);
            }
            let wait = match &record.result {
                StepResult::Failed(failure) if !step.at_most_once && failed + 1 < max_attempts => {
                    wait_before_retry(failure, failed, execution.backoff_factor)
                }
                _ => None,
            };
            let wait = wait.filter(|wait| until.is_none_or(|until| self.begins_before(*wait, until)));
            // If this attempt saved no instrument state, refer to the earlier state in this record. The
            // history may soon drop the round that saved the state, and a blob that no record refers to is
            // deleted.
            let named =
                record.state.clone().or_else(|| state.clone().filter(|_| round > 0 || inherited.is_some()));
            let stored = StepRecord { state: named, ..record.clone() };
            if round > 0 && wait.is_none() {
                let finished = FinishedRound { step: position, round, token, executor, record: stored };
                self.record_in_block(finished, until.unwrap_or(Timestamp::MIN)).await?;
            } else {
                if lacks_lease {
                    token = self.lease(position, round, number, executor).await?;
                }
                self.record(position, round, token, stored, wait.is_none()).await?;
            }
            self.salvage.note(position, round, &record, wait.is_none());
            let may_work_later =
                matches!(&record.result, StepResult::Failed(failure) if failure.is_transient());
            if keeps_listening(&self.inquiry.plan, step) && !may_work_later {
                self.executor.sources().acknowledge(&self.inquiry.id, position);
            }
            let (Some(wait), StepResult::Failed(failure)) = (wait, &record.result) else {
                return Ok(Some(self.recorded(position, round, number, record)));
            };
            failed += 1;
            self.log_lines.failed(self.inquiry, step, failure, false);
            self.emit(Event::StepRetried {
                step: step.name.clone(),
                attempt: number,
                failure: bounded(failure.to_string()),
                wait_ms: u64::try_from(wait.as_millis()).unwrap_or(u64::MAX),
            });
            if !self.pause(wait).await {
                return Ok(None);
            }
        }
    }

    fn executor_of<'p>(&'p self, slot: &'p Slot) -> &'p str {
        slot.elsewhere.as_ref().map_or(self.executor.name(), |(name, _)| name)
    }

    /// Runs one attempt. If an existing lease already covers the attempt, `kept` is the term of that lease.
    async fn attempt(
        &self,
        position: usize,
        round: u32,
        (number, kept): (u32, Option<u64>),
        state: Option<KeptState>,
        slot: Slot,
    ) -> Result<Attempted, EngineError> {
        let step = &self.inquiry.plan.steps[position];
        let executor = self.executor_of(&slot).to_owned();
        let token = match kept {
            Some(term) => Token { term, attempt: number },
            None => self.lease(position, round, number, executor.clone()).await?,
        };
        self.emit(Event::StepStarted {
            step: step.name.clone(),
            instrument: step.action.instrument().map(InstrumentId::from),
            executor: executor.clone(),
            round,
            attempt: number,
        });
        let _exemption = match self.inquiry.plan.named_device(step) {
            Some(named) if self.continuous => Some(self.leases.share_worker(Device::at(&named.address))),
            _ => None,
        };
        let crashes = self.suspects.get(position).crashes;
        let (readings, refusal) = match self.safeguards.readings_for(position, step).await {
            Ok(readings) => (readings, slot.refusal.clone()),
            Err(error) => (Vec::new(), Some(Failure::Failed { message: error.to_string() })),
        };
        let outcome = match (refusal, &slot.elsewhere) {
            (Some(failure), _) => {
                let at = self.clock.now();
                Ok(StepRecord::without_call(StepResult::Failed(failure), at, at))
            }
            (None, None) => {
                let cancel = self.calls.clone();
                let observer = self.observer.clone();
                let step = step.with_readings(&readings);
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
                    readings: readings.clone(),
                    trace: self.executor.traces().current(),
                };
                executor.run(&assignment, self.on_message(step)).await
            }
        };
        if outcome.is_err() {
            // The executor may be at fault, so it gets no more attempts until it offers its slots again.
            self.pool.withdraw(&executor);
        }
        let outcome = outcome.map(|record| StepRecord { sent_readings: readings, ..record });
        Ok(Attempted { token, executor, outcome })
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
    fn on_message(&self, step: &PlannedStep) -> OnMessage {
        let observer = self.observer.clone();
        let inquiry = self.inquiry.id.clone();
        let name = step.name.clone();
        Arc::new(move |said| observer.event(&inquiry, said.into_event(name.clone())))
    }

    fn span(&self, step: &PlannedStep, round: u32, attempt: u32, executor: &str) -> tracing::Span {
        let instrument = step.action.instrument();
        let plugin = instrument
            .and_then(|id| self.inquiry.plan.instruments.get(id))
            .map(|instrument| format!("{}@{}", instrument.plugin, instrument.version));
        tracing::info_span!("step", step = step.name, instrument, plugin, attempt, round, executor)
    }

    fn begins_before(&self, wait: Duration, until: Timestamp) -> bool {
        let wait = TimeSpan::from(wait);
        self.clock.now() + wait < until
    }

    /// Skips a round. The round is leased and recorded like any other, so that its record explains why it
    /// never ran. A round that has already used its only attempt is recorded as failed instead.
    pub(crate) async fn skip(
        &self,
        position: usize,
        round: u32,
        so_far: StepProgress,
        reason: SkipReason,
    ) -> Result<Recorded, EngineError> {
        let result = match so_far.is_spent(&self.inquiry.plan.steps[position], round) {
            true => StepResult::Failed(not_repeated("the attempt was interrupted")),
            false => StepResult::Skipped { reason },
        };
        self.record_without_call(position, round, so_far, result).await
    }

    /// Records the result of a round that does not call its instrument.
    pub(super) async fn record_without_call(
        &self,
        position: usize,
        round: u32,
        so_far: StepProgress,
        result: StepResult,
    ) -> Result<Recorded, EngineError> {
        let number = so_far.attempts + 1;
        // The lease names the executor that may have crashed on this step, so that the next driver also knows
        // which executor is suspected.
        let suspected = self.suspects.get(position).executor.map(|(executor, _)| executor);
        let executor = suspected.unwrap_or_else(|| self.executor.name().to_owned());
        let token = self.lease(position, round, number, executor).await?;
        let at = self.clock.now();
        let mut record = StepRecord::without_call(result, at, at);
        self.salvage.add_to(position, round, &mut record);
        self.record(position, round, token, record.clone(), true).await?;
        self.salvage.note(position, round, &record, true);
        Ok(self.recorded(position, round, number, record))
    }

    /// Reports that a round has been recorded, and returns the data that the driver needs about the round.
    fn recorded(&self, position: usize, round: u32, attempt: u32, record: StepRecord) -> Recorded {
        let step = &self.inquiry.plan.steps[position];
        self.emit(recorded_event(step, round, &record));
        if let Some(failed_settings) = &self.failed_settings {
            failed_settings.note(&self.inquiry.plan, position, &record);
        }
        if let StepResult::Failed(failure) = &record.result {
            self.log_lines.failed(self.inquiry, step, failure, true);
        }
        Recorded { position, round, attempt, record }
    }

    async fn lease(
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
                if is_poll(&self.inquiry.plan, &self.inquiry.plan.steps[step]) {
                    self.leases.keep(step, token.term);
                }
                Ok(token)
            }
            other => Err(JournalError::Storage(format!("a lease was answered by {other:?}")).into()),
        }
    }

    async fn record(
        &self,
        step: usize,
        round: u32,
        token: Token,
        record: StepRecord,
        is_final: bool,
    ) -> Result<(), EngineError> {
        let mut record = Box::new(record);
        record.subscription = self.inherited_subscription(step);
        let for_log =
            if self.continuous && is_final { self.for_log(step, round, &record).await? } else { None };
        let command =
            Command::Record { inquiry: self.inquiry.id.clone(), step, round, token, record, is_final };
        if for_log.is_none() {
            return commit(self.journal, "recording a step", command).await.map(drop);
        }
        self.block
            .append(self.journal, self.inquiry, for_log, Recording::Alone(Box::new(command)), async {})
            .await
    }

    /// Returns the round of a final record as the log takes it, or `None` if the step's readings do not count.
    async fn for_log(
        &self,
        position: usize,
        round: u32,
        record: &StepRecord,
    ) -> Result<Option<Round>, EngineError> {
        let plan = &self.inquiry.plan;
        let step = &plan.steps[position];
        if counts(step) {
            load_round(self.journal, plan, step, round, record).await.map(Some)
        } else {
            Ok(None)
        }
    }

    /// Records a round after the first, together with the other rounds of its tick. `next_round` is the time at which the
    /// step is due again.
    async fn record_in_block(
        &self,
        mut finished: FinishedRound,
        next_round: Timestamp,
    ) -> Result<(), EngineError> {
        let plan = &self.inquiry.plan;
        let step = &plan.steps[finished.step];
        finished.record.subscription = self.inherited_subscription(finished.step);
        let for_log = self.for_log(finished.step, finished.round, &finished.record).await?;
        let reads_pushed_rows = plan.only_reads_pushed_rows(step);
        // A round that only reads pushed rows is exempt from its start.
        let _exemption = if reads_pushed_rows { None } else { Some(self.leases.exempt()) };
        // Other rounds do not wait, because a crash before their commit would cost more than one measurement.
        let may_wait = reads_pushed_rows || self.leases.term(finished.step).is_some();
        let is_due = async {
            if may_wait && let Some(interval) = plan.probe_interval(step) {
                let now = self.clock.now();
                let wait = next_tick(now, next_round, interval).since(now);
                tokio::select! {
                    () = tokio::time::sleep(wait.into()) => {}
                    _ = self.signals.stopped() => {}
                }
            }
        };
        self.block
            .append(self.journal, self.inquiry, for_log, Recording::InBlock(Box::new(finished)), is_due)
            .await
    }
}

/// The failure of a step that is not repeatable, and whose attempt was lost.
pub(super) fn not_repeated(cause: &str) -> Failure {
    let message = format!(
        "the step may have had its effect, and only a step with `repeatable: true` is run again; {cause}"
    );
    Failure::Host { message }
}

fn recorded_event(step: &PlannedStep, round: u32, record: &StepRecord) -> Event {
    let (readings, failure) = match &record.result {
        StepResult::Inline(_) | StepResult::Blob { .. } => (Some(record.readings()), None),
        StepResult::Failed(failure) => (None, Some(failure.to_string())),
        StepResult::Skipped { reason } => (None, Some(format!("skipped: {reason}"))),
    };
    let took_ms = record.ended.since(record.started).as_millis();
    Event::StepRecorded { step: step.name.clone(), round, readings, failure: failure.map(bounded), took_ms }
}

/// Returns the time at which a failed step is retried, or `None` if no retry is due.
pub fn next_attempt(plan: &Plan, step: &StepState) -> Option<Timestamp> {
    let (last, before) = step.earlier.split_last().filter(|_| step.record.is_none())?;
    let StepResult::Failed(failure) = &last.result else { return None };
    let before = u32::try_from(before.len()).unwrap_or(u32::MAX);
    let wait = wait_before_retry(failure, before, plan.execution.backoff_factor)?;
    Some(last.ended + wait.into())
}

/// How long to wait before another attempt; `None` if another attempt is pointless.
fn wait_before_retry(failure: &Failure, failed_before: u32, backoff_factor: f64) -> Option<Duration> {
    if !failure.is_transient() {
        return None;
    }
    let backoff = backoff_factor * f64::from(2_u32.saturating_pow(failed_before));
    let asked = match failure {
        Failure::Unavailable { retry_after: Some(wait), .. } => Duration::from(*wait),
        _ => Duration::ZERO,
    };
    let backoff = Duration::try_from_secs_f64(backoff).unwrap_or(MAX_WAIT);
    Some(backoff.max(asked).min(MAX_WAIT))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waits_double_and_honour_what_the_instrument_asks() {
        let gone = Failure::Unavailable { message: String::new(), retry_after: None };
        assert_eq!(wait_before_retry(&gone, 0, 1.0), Some(Duration::from_secs(1)));
        assert_eq!(wait_before_retry(&gone, 2, 0.5), Some(Duration::from_secs(2)));
        let later =
            Failure::Unavailable { message: String::new(), retry_after: Some(TimeSpan::from_secs(7)) };
        assert_eq!(wait_before_retry(&later, 0, 1.0), Some(Duration::from_secs(7)));
        assert_eq!(wait_before_retry(&gone, 31, 10.0), Some(MAX_WAIT));
        assert_eq!(wait_before_retry(&gone, 200, 10.0), Some(MAX_WAIT));
    }

    #[test]
    fn what_will_fail_again_is_not_tried_again() {
        assert_eq!(wait_before_retry(&Failure::Failed { message: String::new() }, 0, 1.0), None);
        assert_eq!(wait_before_retry(&Failure::Trap { message: String::new() }, 0, 1.0), None);
    }
}
