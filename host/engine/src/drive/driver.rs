//! The stages of driving an inquiry: preflight checks, steps, the finding, and notices.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt as _;
use inquisitor_executor::LocalExecutor;
use inquisitor_journal::events::{Ending, Event, Observer};
use inquisitor_journal::{Abort, Command, Inquiry, Journal, Status};
use inquisitor_sources::{Leaving, keeps_listening};
use inquisitor_values::{InquiryId, Timestamp};
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;
use tracing::Instrument as _;

use super::preflight::preflight;
use crate::commit::{commit, load};
use crate::conclude::{Concluder, Notices, UnsavedNotices};
use crate::continuous;
use crate::error::EngineError;
use crate::history::HistoryLocation;
use crate::placement::{Pool, Suspects};
use crate::run::{LogLines, Progress, Run};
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
    pub(crate) unsaved: Arc<UnsavedNotices>,
    log_lines: LogLines,
    successions: continuous::Successions,
}

impl Driver {
    pub(crate) fn new(concluder: Concluder) -> Self {
        Self {
            concluder,
            pool: Arc::default(),
            unsaved: Arc::default(),
            log_lines: LogLines::default(),
            successions: Default::default(),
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
            tenant = inquiry.bounds.tenant,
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
        // Leave the history in the journal for now. The first finding reads it, after waiting until enough
        // memory is free.
        let mut progress = Progress::new(&inquiry, HistoryLocation::Stored);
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
        let deadline = inquiry.plan.execution.timeout.map(|seconds| {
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
        let notices = Notices {
            journal: self.journal(),
            unsaved: &self.unsaved,
            inquiry: &inquiry,
            last: Mutex::default(),
        };
        let mut run = Run {
            journal: self.journal(),
            executor,
            pool: &self.pool,
            log_lines: &self.log_lines,
            clock: *clock,
            inquiry: &inquiry,
            observer: observer.clone(),
            continuous,
            signals: Signals { end, hand_back: drive.hand_back, deadline },
            calls,
            memory: Mutex::default(),
            suspects: Suspects::new(&inquiry),
            leases: Default::default(),
            homes: Mutex::default(),
            inherited: Default::default(),
        };
        if let Some(interim) = inquiry.interim.as_ref().filter(|_| continuous) {
            notices.queue(Some((interim.finding.verdict, interim.at))).await?;
        }
        let outcome = self.run(&mut run, &mut progress, &notices).await?;
        if outcome.is_none() {
            notices.queue(None).await?;
        }
        let (outcome, delivered) = match outcome {
            None => match self
                .concluder
                .conclude((&id, &inquiry.bounds.tenant), progress.history, continuous, &run.signals)
                .await
            {
                Ok(stop) => (stop.map(EarlyEnd::from), Ok(())),
                Err(error) => (None, Err(error)),
            },
            outcome => (outcome, Ok(())),
        };
        let delivered = match outcome {
            Some(EarlyEnd::HandedBack) => return load(self.journal(), &id).await,
            Some(EarlyEnd::Aborted(reason)) => self.abort(&id, reason).await,
            None => delivered,
        };
        if let Err(error) = &delivered
            && !matches!(error, EngineError::Destination { .. })
        {
            return delivered.map(|()| inquiry);
        }
        let ended = load(self.journal(), &id).await?;
        if let Some(event) = ended_event(&ended) {
            if let Event::Ended { ending, took_ms } = &event {
                self.log_lines.ended(&ended, ending, *took_ms);
            }
            observer.event(&id, event);
        }
        delivered.map(|()| ended)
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
        }
        // An inquiry that has begun has already passed its preflight checks, so they are not repeated after
        // an interruption.
        if run.inquiry.steps.is_empty() {
            let checked = tokio::select! {
                biased;
                stop = run.signals.stopped() => Err(stop),
                checked = preflight(run.executor, run.inquiry, &run.calls).boxed() => Ok(checked),
            };
            match checked {
                Ok(Ok(())) => {}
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
                continuous::work(run, progress, &self.concluder, notices, request).boxed().await?
            }
            None => {
                run.executor.sources().leave(&run.inquiry.id, Leaving::ForGood);
                run.schedule(progress, |_| true).boxed().await?
            }
        };
        Ok(stop.map(EarlyEnd::from))
    }

    async fn abort(&self, id: &InquiryId, reason: Abort) -> Result<(), EngineError> {
        let command = Command::Abort { inquiry: id.to_owned(), reason, at: Timestamp::now() };
        commit(self.journal(), "ending the inquiry", command).await.map(|_| ())
    }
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

/// The ways in which driving an inquiry can end without concluding it.
enum EarlyEnd {
    HandedBack,
    Aborted(Abort),
}

impl From<Stop> for EarlyEnd {
    fn from(stop: Stop) -> Self {
        match stop {
            Stop::Asked => Self::Aborted(Abort::Cancelled),
            Stop::TimedOut => Self::Aborted(Abort::TimedOut),
            Stop::Broken { step, message } => Self::Aborted(Abort::Broken { step, message }),
            Stop::NoFinding { message } => Self::Aborted(Abort::NoFinding { message }),
            Stop::HandedBack => Self::HandedBack,
        }
    }
}

fn ended_event(inquiry: &Inquiry) -> Option<Event> {
    let (ending, at) = match &inquiry.status {
        Status::Running => return None,
        Status::Concluded { finding, at, .. } => (Ending::Concluded { verdict: finding.verdict }, *at),
        Status::Aborted { reason, at } => (Ending::Aborted { reason: reason.clone() }, *at),
    };
    let took_ms = at.since(inquiry.submitted).as_millis();
    Some(Event::Ended { ending, took_ms })
}
