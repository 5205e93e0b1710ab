//! The stages of driving an inquiry: preflight checks, steps, the finding, and notices.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures::FutureExt as _;
use inquisitor_executor::LocalExecutor;
use inquisitor_journal::events::{Ending, Event, Observer};
use inquisitor_journal::{Abort, Command, Inquiry, Journal, JournalError, Status};
use inquisitor_policy::Origin;
use inquisitor_sources::{Leaving, keeps_listening};
use inquisitor_values::{InquiryId, Timestamp};
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;
use tracing::Instrument as _;

use super::ending::{EarlyEnd, TestEnding};
use super::preflight::preflight;
use super::recovery::repeat_failed_cleanups;
use super::sessions::save_left_sessions;
use crate::commit::{commit, load};
use crate::conclude::{Concluder, Notices};
use crate::continuous;
use crate::error::EngineError;
use crate::placement::{Pool, Suspects};
use crate::run::{FailedSettings, Holder, Holds, Listeners, LogLines, Progress, Run, Safeguards, Salvage};
use crate::signals::{Signals, Stop};

/// How an inquiry is driven, and the tokens that stop it.
#[derive(Debug, Clone, Default)]
pub struct Drive {
    /// Whether instruments with a probe interval are observed again and again, until the inquiry is stopped. Otherwise every
    /// step runs once.
    pub continuous: bool,
    /// Cancel this token to end the inquiry. An inquiry that runs once is aborted as cancelled. A continuous
    /// inquiry concludes with the readings that it has.
    pub end: CancellationToken,
    /// Cancel this token to make this host hand the inquiry back. Running steps are finished and recorded,
    /// and no new step starts. The inquiry continues when it is driven again.
    pub hand_back: CancellationToken,
    /// Whether the inquiry counts as interrupted, whatever its manifest says. Only its cleanup then runs.
    pub is_abandoned: bool,
    /// The engine sets this once the inquiry holds its devices. Other inquiries may then wait for it.
    pub holds_devices: Arc<AtomicBool>,
}

impl Drive {
    /// Returns a `Drive` that runs every step once.
    pub fn once() -> Self {
        Self::default()
    }

    /// Returns a `Drive` that observes instruments continuously if the manifest gives them a probe interval.
    pub fn continuous() -> Self {
        Self { continuous: true, ..Self::default() }
    }
}

/// The state that is shared by all inquiries that this host drives.
pub(crate) struct Driver {
    /// Computes findings. It also holds the journal, the executor and the clock that the driver uses.
    pub(crate) concluder: Concluder,
    pub(crate) pool: Arc<Pool>,
    holds: Holds,
    log_lines: LogLines,
    successions: continuous::Successions,
    pub(crate) inboxes: Arc<continuous::Inboxes>,
}

impl Driver {
    pub(crate) fn new(concluder: Concluder) -> Self {
        Self {
            concluder,
            pool: Arc::default(),
            holds: Holds::default(),
            log_lines: LogLines::default(),
            successions: Default::default(),
            inboxes: Default::default(),
        }
    }

    fn journal(&self) -> &dyn Journal {
        self.concluder.journal.as_ref()
    }

    pub(crate) async fn drive(
        &self,
        id: &InquiryId,
        observer: Arc<dyn Observer>,
        drive: Drive,
    ) -> Result<Inquiry, EngineError> {
        let inquiry = load(self.journal(), id).await?;
        if !matches!(inquiry.status, Status::Running) {
            return Ok(inquiry);
        }
        let span = tracing::info_span!(
            "inquiry",
            inquiry = id.as_str(),
            tenant = inquiry.bounds.tenant.as_str(),
            manifest = inquiry.plan.manifest_id
        );
        self.drive_from(inquiry, observer, drive).instrument(span).await
    }

    async fn drive_from(
        &self,
        mut inquiry: Inquiry,
        observer: Arc<dyn Observer>,
        drive: Drive,
    ) -> Result<Inquiry, EngineError> {
        let Concluder { executor, clock, .. } = &self.concluder;
        let id = inquiry.id.clone();
        let recorded = inquiry.steps.values().filter(|step| step.record.is_some()).count();
        observer.event(&id, Event::Started { steps: inquiry.plan.steps.len(), recorded });

        let continuous = drive.continuous && inquiry.plan.is_continuous();
        let _driven = if continuous { Some(self.concluder.vitals.begin(&id)) } else { None };

        if continuous {
            continuous::convert(&self.concluder, &mut inquiry).boxed().await?;
        }
        let mut progress = Progress::new(&inquiry);
        let failed_settings = if continuous { Some(FailedSettings::new(&inquiry)) } else { None };
        for (position, step) in &mut inquiry.steps {
            // Drop each step's history, except the last completed record of a step that listens for messages.
            // That record shows when the step last read its messages.
            let listens = keeps_listening(&inquiry.plan, &inquiry.plan.steps[*position]);
            let mut history = std::mem::take(&mut step.history).into_iter();
            step.history.extend(history.rfind(|(_, record)| listens && record.result.is_completed()));
        }
        let end = drive.end.child_token();
        if inquiry.cancel_requested.is_some() {
            end.cancel();
        }
        let mut signals = Signals { end, hand_back: drive.hand_back, ..Signals::default() };
        let holds_devices = inquiry.plan.holds_devices();
        let mut _hold = None;
        if holds_devices {
            let waiting = |holder: &Holder| {
                observer.event(
                    &id,
                    Event::WaitingForDevice {
                        device: holder.device.to_string(),
                        holder: holder.inquiry.clone(),
                    },
                );
            };
            // An inquiry that ends while it waits must not clean up, because the devices belong to another one.
            tokio::select! {
                biased;
                hold = self.holds.take(self.journal(), &inquiry, waiting).boxed() => _hold = Some(hold?),
                stop = signals.stopped() => return self.end(&id, observer.as_ref(), Some(stop.into()), Ok(())).await,
            }
        }
        if holds_devices {
            drive.holds_devices.store(true, Ordering::Relaxed);
        }
        signals.deadline = inquiry.plan.execution.timeout.map(|seconds| {
            // The timeout starts at the first attempt, so that time in the queue does not count. For a
            // continuous inquiry it starts at submission, because such an inquiry discards the records of its
            // first attempts and spends little time in the queue.
            let now = clock.now();
            let begun = if continuous { inquiry.submitted } else { first_attempt(&inquiry).unwrap_or(now) };

            let left = Duration::from_secs(seconds).saturating_sub(now.since(begun).into());
            tokio::time::Instant::now() + left
        });
        // This token cancels the calls in progress when the work ends or this future is dropped.
        let calls = CancellationToken::new();
        let _ends_calls = calls.clone().drop_guard();
        let _forgets = ForgetsAtEnd { executor, inquiry: &id };
        let notices = Notices { journal: self.journal(), inquiry: &inquiry, last: Mutex::default() };
        let mut run = Run {
            journal: self.journal(),
            executor,
            pool: &self.pool,
            holds: &self.holds,
            log_lines: &self.log_lines,
            clock,
            inquiry: &inquiry,
            observer: observer.clone(),
            continuous,
            holds_devices,
            signals: signals.clone(),
            calls,
            suspects: Suspects::new(&inquiry),
            failed_settings,
            safeguards: Safeguards::new(&inquiry.plan),
            salvage: Salvage::new(&inquiry),
            leases: Default::default(),
            block: Default::default(),
            listeners: Listeners::default(),
            homes: Mutex::default(),
            inherited: Default::default(),
            inherited_states: Default::default(),
            sent_before: Default::default(),
        };
        if let Some(interim) = inquiry.interim.as_ref().filter(|_| continuous) {
            notices.queue(Some((interim.finding.verdict, interim.at))).await?;
        }
        let (outcome, has_failed_cleanup) =
            self.run_and_clean_up(&mut run, &mut progress, &notices, drive.is_abandoned).boxed().await?;
        if !matches!(outcome, Some(EarlyEnd::HandedBack)) {
            save_left_sessions(&run).boxed().await?;
        }
        if continuous {
            signals = signals.while_ending();
        } else if inquiry.plan.is_test() {
            // The test is over, so there is nothing left for a signal to stop.
            signals = Signals::default();
        }
        if outcome.is_none() || has_failed_cleanup {
            notices.queue(None).await?;
        }
        let (outcome, delivered) = match outcome {
            None => {
                match self.concluder.conclude((&id, &inquiry.bounds.tenant), continuous, &signals).await {
                    Ok(stop) => (stop.map(EarlyEnd::from), Ok(())),
                    Err(error) => (None, Err(error)),
                }
            }
            outcome => (outcome, Ok(())),
        };
        self.end(&id, observer.as_ref(), outcome, delivered).await
    }

    /// Aborts the inquiry if it ends early, announces its end, and returns it. `delivered` is the result of
    /// concluding it.
    async fn end(
        &self,
        id: &InquiryId,
        observer: &dyn Observer,
        early: Option<EarlyEnd>,
        delivered: Result<(), EngineError>,
    ) -> Result<Inquiry, EngineError> {
        let delivered = match early {
            Some(EarlyEnd::HandedBack) => return load(self.journal(), id).await,
            Some(EarlyEnd::Aborted(reason)) => self.abort(id, reason).await,
            None | Some(EarlyEnd::Halted(_)) => delivered,
        };
        let delivered = match delivered {
            Err(error) if !matches!(error, EngineError::Destination { .. }) => return Err(error),
            delivered => delivered,
        };
        let ended = load(self.journal(), id).await?;
        if let Some(event) = ended_event(&ended) {
            if let Event::Ended { ending, took_ms } = &event {
                self.log_lines.ended(&ended, ending, *took_ms);
            }
            observer.event(id, event);
        }
        delivered.map(|()| ended)
    }

    /// Runs the steps, and then the cleanup, unless the inquiry is only handed back. Returns how the inquiry ends
    /// early, if it does, and whether a cleanup step has failed.
    async fn run_and_clean_up(
        &self,
        run: &mut Run<'_>,
        progress: &mut Progress,
        notices: &Notices<'_>,
        is_abandoned: bool,
    ) -> Result<(Option<EarlyEnd>, bool), EngineError> {
        let inquiry = run.inquiry;
        // Once a cleanup has begun, the devices are no longer as the remaining steps expect them.
        let is_cleaning_up = inquiry.steps.keys().any(|position| inquiry.plan.steps[*position].is_cleanup);
        let resumes = inquiry.plan.resumes() && !is_abandoned && (run.continuous || !is_cleaning_up);
        if !resumes {
            run.signals = run.signals.without_resuming();
        }
        let steps = if !resumes && (inquiry.has_begun() || is_abandoned) && has_steps_left(inquiry) {
            let stop = if inquiry.cancel_requested.is_some() { Stop::Asked } else { Stop::Interrupted };
            Ok(Some(stop.into()))
        } else {
            self.run(run, progress, notices).await
        };
        run.end_calls().await;
        let signals = run.signals.clone();
        let ended = match steps {
            Ok(Some(EarlyEnd::HandedBack)) => return Ok((Some(EarlyEnd::HandedBack), false)),
            Ok(early) => run.clean_up(is_abandoned).await.map(|has_failed| (early, has_failed)),
            Err(error) => Err(error),
        };
        // After other errors the inquiry is soon driven again, perhaps by a new leader that owns the devices then.
        if !resumes && matches!(ended, Err(EngineError::Journal(JournalError::Storage(_)))) {
            run.clean_up_unrecorded().await;
        }
        let (mut early, has_failed_cleanup) = ended?;
        if inquiry.plan.is_test() {
            let ending =
                TestEnding { concluder: &self.concluder, run, progress, signals, has_failed_cleanup };
            early = ending.finish(early).boxed().await?;
        }
        Ok((early, has_failed_cleanup))
    }

    /// Runs the preflight checks and the steps. Returns `None` if the inquiry can conclude.
    async fn run(
        &self,
        run: &mut Run<'_>,
        progress: &mut Progress,
        notices: &Notices<'_>,
    ) -> Result<Option<EarlyEnd>, EngineError> {
        let request = run.continuous.then(|| self.successions.expect(&run.inquiry.id));
        if run.continuous {
            self.successions.inherit(run, progress).boxed().await?;
            run.listeners = Listeners::load(run.journal, run.inquiry).boxed().await?;
        }
        // An inquiry that has begun has already passed its preflight checks, so they are not repeated after
        // an interruption.
        if run.inquiry.steps.is_empty() {
            // The command line keeps track of failed cleanups itself, because it often has no data directory.
            if run.holds_devices
                && run.inquiry.origin != Origin::Local
                && let Some(message) =
                    repeat_failed_cleanups(run.journal, run.executor, run.inquiry).boxed().await?
            {
                return Ok(Some(EarlyEnd::Aborted(Abort::Preflight {
                    message: inquisitor_values::text::bounded(message),
                })));
            }
            let checked = tokio::select! {
                biased;
                stop = run.signals.stopped() => Err(stop),
                checked = preflight(run.executor, run.inquiry, &run.calls).boxed() => Ok(checked),
            };
            match checked {
                Ok(Ok(())) => {}
                // An edit must not end a watch. The instrument that has failed gets an alarm for its silence.
                Ok(Err(message)) if run.journal.replaced(&run.inquiry.id).await?.is_some() => {
                    tracing::warn!(message, "a preflight check has failed after an edit; the watch goes on");
                }
                Ok(Err(message)) => {
                    return Ok(Some(EarlyEnd::Aborted(Abort::Preflight {
                        message: inquisitor_values::text::bounded(message),
                    })));
                }
                // Only a hand-back is handled here. Any other stop signal also reaches the code that runs the
                // steps, which decides whether this kind of inquiry aborts or concludes.
                Err(Stop::HandedBack) => return Ok(Some(EarlyEnd::HandedBack)),
                Err(_) => {}
            }
        }
        // Boxed, because the compiler limits how deeply futures nest.
        let stop = match request {
            Some(request) => {
                continuous::work(run, progress, &self.concluder, notices, &self.inboxes, request)
                    .boxed()
                    .await?
            }
            None => {
                run.executor.sources().leave(&run.inquiry.id, Leaving::ForGood);
                match run.review_recorded_steps(progress).boxed().await? {
                    None => {
                        run.schedule(progress, |step| !step.is_cleanup && !step.follows_cleanup)
                            .boxed()
                            .await?
                    }
                    stop => stop,
                }
            }
        };
        Ok(stop.map(EarlyEnd::from))
    }

    async fn abort(&self, id: &InquiryId, reason: Abort) -> Result<(), EngineError> {
        let command = Command::Abort { inquiry: id.to_owned(), reason, at: self.concluder.clock.now() };
        commit(self.journal(), "ending the inquiry", command).await.map(|_| ())
    }
}

/// Returns whether a step that measures, sets a device or asks the operator still lacks its record. If none does, the
/// unit was tested in full, so an interruption no longer matters.
fn has_steps_left(inquiry: &Inquiry) -> bool {
    inquiry.plan.steps.iter().enumerate().any(|(position, step)| {
        !step.is_final() && inquiry.steps.get(&position).is_none_or(|state| state.record.is_none())
    })
}

/// Returns the start time of the inquiry's earliest recorded attempt.
fn first_attempt(inquiry: &Inquiry) -> Option<Timestamp> {
    let records = inquiry.steps.values().flat_map(|step| step.earlier.iter().chain(&step.record));
    records.map(|record| record.started).min()
}

/// A guard that drops the state which the executor keeps between an inquiry's rounds. It does so however the
/// drive ends.
struct ForgetsAtEnd<'a> {
    executor: &'a LocalExecutor,
    inquiry: &'a InquiryId,
}

impl Drop for ForgetsAtEnd<'_> {
    fn drop(&mut self) {
        self.executor.forget(self.inquiry);
    }
}

fn ended_event(inquiry: &Inquiry) -> Option<Event> {
    let (ending, at) = match &inquiry.status {
        Status::Running | Status::Ended { .. } => return None,
        Status::Concluded { finding, at, .. } => (Ending::Concluded { verdict: finding.verdict }, *at),
        Status::Aborted { reason, at } => (Ending::Aborted { reason: reason.clone() }, *at),
    };
    let took_ms = at.since(inquiry.submitted).as_millis();
    Some(Event::Ended { ending, took_ms })
}
