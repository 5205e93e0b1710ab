//! One round of a watch's instrument: call it, and append what it has answered to the log.

use std::time::Duration;

use inquisitor_journal::log::TracedCall;
use inquisitor_journal::{Answer, Token};
use inquisitor_log::Round;
use inquisitor_manifest::spec::MAX_WORKERS;
use inquisitor_sources::keeps_listening;
use inquisitor_values::{Failure, Timestamp};

use super::call::{Called, Calls};
use super::context::Run;
use super::leases::reads_inbox;
use super::losses::RoundLosses;
use super::progress::{Finished, StepProgress};
use crate::error::EngineError;
use crate::records::{counts, load_round};

/// A round that takes longer is waiting for something, and leaves its worker to the next one.
const SLOW: Duration = Duration::from_millis(50);

impl Run<'_> {
    /// Calls the instrument, and again after a failure that may pass. Returns `None` if the inquiry was handed back first.
    pub(super) async fn round(
        &self,
        mut calls: Calls,
        so_far: StepProgress,
    ) -> Result<Option<Finished>, EngineError> {
        let Calls { position, round, .. } = calls;
        let step = &self.inquiry.plan.steps[position];
        let mut failed = so_far.failed_in(round);
        let mut losses = RoundLosses::new(self.inquiry, step);
        loop {
            let in_progress = self.block.expect_call();
            let Some(mut called) = self.without_worker_if_slow(self.call(&mut calls)).await? else {
                return Ok(None);
            };
            drop(in_progress);
            self.listeners.note(position, &mut called.answer);
            losses.carry(&mut called.answer, round == 0 && calls.number > failed + 1);
            calls.add_state(&mut called.answer);
            self.note_failed_setting(position, so_far.ended, &mut called.answer);

            let Some(retry) = self.retry(&calls, &called.answer.result, failed) else {
                let finished = self.end_round(position, round, called, calls.until).await?;
                let may_work_later = finished.failure.as_ref().is_some_and(Failure::is_transient);
                if keeps_listening(&self.inquiry.plan, step) && !may_work_later {
                    self.executor.sources().acknowledge(&self.inquiry.id, position);
                }
                return Ok(Some(finished));
            };
            self.append(position, round, called, false, None).await?;
            failed += 1;
            if !self.without_worker_if_slow(self.wait_for(&calls, retry)).await {
                return Ok(None);
            }
        }
    }

    /// Keeps a device that hangs from holding up the other instruments of the watch. A manifest that lowers `max_workers` asks
    /// for exactly that, because its steps must not overlap.
    async fn without_worker_if_slow<T>(&self, work: impl Future<Output = T>) -> T {
        let free_worker = async {
            tokio::time::sleep(SLOW).await;
            let _exemption = self.leases.exempt();
            std::future::pending().await
        };
        tokio::select! {
            biased;
            done = work => done,
            never = free_worker, if self.inquiry.plan.execution.max_workers == MAX_WORKERS => never,
        }
    }

    /// Adds a loss if the step follows one that has failed to set a device. Its last round has ended at `since`.
    fn note_failed_setting(&self, position: usize, since: Timestamp, answer: &mut Answer) {
        if let Some(settings) = &self.failed_settings {
            let since = since.max(self.inquiry.submitted);
            answer.trace.losses.extend(settings.loss(
                &self.inquiry.plan,
                position,
                since,
                answer.trace.ended,
            ));
        }
    }

    /// Records a call that the watch's site has made, as the step's next round.
    pub(crate) async fn record_of_site(
        &self,
        position: usize,
        so_far: StepProgress,
        answer: Answer,
    ) -> Result<Finished, EngineError> {
        let round = so_far.round + 1;
        let attempt = so_far.attempts + 1;
        let executor = self.executor.name().to_owned();
        let token = match self.leases.term(position) {
            Some(term) => Token { term, attempt },
            None => self.lease(position, round, attempt, executor.clone()).await?,
        };
        self.end_round(position, round, Called { token, executor, answer }, None).await
    }

    /// Appends the last call of a round. `next_round` is as in [`Self::append`].
    pub(super) async fn end_round(
        &self,
        position: usize,
        round: u32,
        called: Called,
        next_round: Option<Timestamp>,
    ) -> Result<Finished, EngineError> {
        let finished = Finished::new(position, round, called.token.attempt, &called.answer);
        self.append(position, round, called, true, next_round).await?;
        self.announce(&finished);
        Ok(finished)
    }

    /// Appends a call to the open block, and waits until that is committed. If the time of the step's next round is given,
    /// the call can wait for others to share its commit.
    async fn append(
        &self,
        position: usize,
        number: u32,
        Called { token, executor, answer }: Called,
        is_final: bool,
        next_round: Option<Timestamp>,
    ) -> Result<(), EngineError> {
        let plan = &self.inquiry.plan;
        let step = &plan.steps[position];
        let mut round = None;
        // The rounds of a site are in the log already, except for those that an upgrade has found in the inbox.
        let is_copied = plan.site.is_some() && answer.trace.inbox_end.is_none();
        if counts(step) && !is_copied && (is_final || answer.readings() > 0) {
            let whole = load_round(self.journal, plan, step, number, &answer).await?;
            round = Some(if is_final { whole } else { only_readings(whole) });
        }
        let call =
            TracedCall { step: position, round: number, token, executor, is_final, answer, in_block: None };

        // The round needs no worker while it waits. One that only reads an inbox has never taken one.
        let _exemption = if reads_inbox(plan, step) { None } else { Some(self.leases.exempt()) };
        // A call with a lease of its own does not wait, because a crash before its commit would cost more than one reading.
        let may_wait = self.leases.term(position).is_some();
        let is_due = async {
            if may_wait && let Some((next_round, interval)) = next_round.zip(plan.probe_interval(step)) {
                tokio::select! {
                    () = self.block.tick(self.clock.now(), next_round, interval) => {}
                    _ = self.signals.stopped() => {}
                }
            }
        };
        self.block.append(self.journal, self.inquiry, round, call, is_due).await
    }
}

/// The readings of a call that is made again count at once. Only the round's last call says what was not read.
fn only_readings(round: Round) -> Round {
    Round {
        delivery: None,
        failure: None,
        has_rejected_rows: false,
        losses: Vec::new(),
        trouble: None,
        ..round
    }
}
