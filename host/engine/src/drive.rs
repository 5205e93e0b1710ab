//! The life of one inquiry, from wherever it stands to its end.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures::StreamExt as _;
use inquisitor_journal::events::{Ending, Event, Observer};
use inquisitor_journal::policy::Origin;
use inquisitor_journal::{Abort, Applied, Command, Inquiry, Status, now};
use inquisitor_manifest::plan::{Action, PlannedStep};
use inquisitor_manifest::spec::Substrate;
use tokio_util::sync::CancellationToken;
use tracing::Instrument as _;

use crate::Engine;
use crate::data::keeps_listening;
use crate::error::EngineError;
use crate::history::HistoryLocation;
use crate::notify::{self, News, Told};
use crate::run::{Run, Signals, Stop};
use crate::standing::Standing;
use crate::suspects::Suspects;

/// The longest time for the last rounds over pushed rows or messages. Nothing else stops those rounds.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(60);
/// The same for rows that the host must ask for. Without them, the end of the record is a gap like any other.
const LAST_FETCH_TIMEOUT: Duration = Duration::from_secs(10);
/// Most last rounds of a step. It needs more than one if the rows that wait are too many for one.
const MAX_DRAIN_ROUNDS: usize = 5;

/// Why a step is skipped at the end.
const STOPPED: &str = "the inquiry was stopped before it ended";

/// How an inquiry is driven, and the tokens that stop it.
#[derive(Debug, Clone, Default)]
pub struct Drive {
    /// Whether instruments with a probe interval are observed again and again, until the inquiry is stopped. Otherwise every
    /// step runs once.
    pub continuous: bool,
    /// Cancelled when the inquiry is to end: one that runs once is aborted as cancelled, a continuous one concludes with
    /// what it has.
    pub end: CancellationToken,
    /// Cancelled when this host is to hand the inquiry back: steps that run are finished and recorded, no other is started,
    /// and the inquiry goes on when it is driven again.
    pub hand_back: CancellationToken,
}

impl Drive {
    /// Every step once.
    pub fn once() -> Self {
        Self::default()
    }

    /// As the manifest says: continuous where an instrument has a probe interval.
    pub fn continuous() -> Self {
        Self { continuous: true, ..Self::default() }
    }
}

impl Run<'_> {
    /// Run the steps. `None`: every step has its record, and the inquiry can conclude.
    async fn work(&mut self, standing: &mut Standing) -> Result<Option<Stop>, EngineError> {
        if !self.continuous {
            return self.schedule(standing, |_| true).await;
        }
        let first_rounds = self.board(standing, |step| !is_of_the_end(step));
        match self.observe(standing, first_rounds).await? {
            Stop::Asked | Stop::TimedOut => {
                // Nobody needs the results of calls under way.
                std::mem::take(&mut self.calls).cancel();
                let _ends_calls = self.calls.clone().drop_guard();
                self.signals = self.signals.while_ending();
                let is_read_once = self.inquiry.plan.sources().any(Substrate::is_read_once);
                let read = tokio::select! {
                    read = self.read_last_rows(standing) => Some(read),
                    () = self.drain_deadline(), if is_read_once => None,
                    () = tokio::time::sleep(LAST_FETCH_TIMEOUT), if !is_read_once => Some(Ok(None)),
                };
                match read {
                    Some(Ok(None)) => self.wind_up(standing).await,
                    Some(stopped) => stopped,
                    // A finding that has not seen all rows could confirm what they refute.
                    None => Ok(Some(Stop::NoFinding {
                        message: format!(
                            "the instruments did not read the last rows within {} s",
                            DRAIN_TIMEOUT.as_secs()
                        ),
                    })),
                }
            }
            stop => Ok(Some(stop)),
        }
    }

    /// Returns after [`DRAIN_TIMEOUT`] with room on the disk. Without room, the host itself holds the instruments back.
    async fn drain_deadline(&self) {
        while tokio::time::timeout(DRAIN_TIMEOUT, self.engine.disk_is_full()).await.is_ok() {
            self.engine.wait_for_disk().await;
        }
    }

    /// Read the rows that came after the last round. The finding must see them.
    async fn read_last_rows(&self, standing: &mut Standing) -> Result<Option<Stop>, EngineError> {
        let plan = &self.inquiry.plan;
        let has_rows = |step: &PlannedStep| match plan.source_of_step(step) {
            Some(Substrate::Stream { .. }) => keeps_listening(plan, step),
            Some(source) if source.is_read_again() || source.is_read_once() => {
                plan.probe_interval(step).is_some()
            }
            _ => false,
        };
        let mut readers: Vec<usize> =
            (0..plan.steps.len()).filter(|step| has_rows(&plan.steps[*step])).collect();
        if readers.is_empty() {
            return Ok(None);
        }
        if plan.pushed_source().is_some() {
            // From here on the journal refuses rows, also if the inquiry ends because its time is over.
            let end = Command::Cancel { inquiry: self.inquiry.id.clone(), at: now() };
            self.engine.accept("refusing further rows", end).await?;
        }
        // From the journal: rounds that were under way may have been leased or recorded.
        *standing = Standing::new(&self.engine.load(&self.inquiry.id).await?, HistoryLocation::Stored);
        // A step that lacks a result which is never tried again has read nothing so far.
        let is_blocked = |step| {
            standing.missing_need(step).is_some_and(|need| plan.probe_interval(&plan.steps[need]).is_none())
        };
        readers.retain(|position| !is_blocked(&plan.steps[*position]));
        for _ in 0..MAX_DRAIN_ROUNDS {
            let mut rounds = Vec::new();
            for &position in &readers {
                let step = &plan.steps[position];
                if !standing.done.contains_key(&position) {
                    // A first round could wait for a whole window.
                    let mut ran = self.skip(position, 0, standing.turn(position), STOPPED.to_owned()).await?;
                    standing.note(step, &mut ran);
                }
                let turn = standing.turn(position);
                rounds.push(self.step(position, turn.round + 1, turn, standing.state(step), Some(i64::MIN)));
            }
            let mut rounds = futures::stream::iter(rounds).buffer_unordered(self.workers());
            while let Some(ran) = rounds.next().await {
                let Some(mut ran) = ran? else { return Ok(Some(Stop::HandedBack)) };
                standing.note(&plan.steps[ran.position], &mut ran);
            }
            let behind = self.engine.behind(self.inquiry, true).await?;
            readers.retain(|position| behind.contains(position));
        }
        Ok(None)
    }

    /// End a continuous inquiry: record the steps that never ran as skipped, then run the final phases.
    async fn wind_up(&self, standing: &mut Standing) -> Result<Option<Stop>, EngineError> {
        // From the journal: an attempt that was under way has already taken the next number.
        let stored = Standing::new(&self.engine.load(&self.inquiry.id).await?, HistoryLocation::Stored);
        for (position, step) in self.inquiry.plan.steps.iter().enumerate() {
            if !is_of_the_end(step) && !standing.done.contains_key(&position) {
                let turn = stored.turn(position);
                let mut ran = self.skip(position, 0, turn, STOPPED.to_owned()).await?;
                standing.note(step, &mut ran);
            }
        }
        self.schedule(standing, is_of_the_end).await
    }
}

/// Whether the step belongs to the end of an inquiry: to its analysis, its reports and its cleanup.
fn is_of_the_end(step: &PlannedStep) -> bool {
    matches!(step.action, Action::Analyze | Action::Report | Action::Close)
}

impl Engine {
    /// Run an inquiry from wherever it stands to its end, and return it. One that is handed back is returned as it stands, and
    /// one that has already ended as it is. If this future is dropped, the inquiry can be driven again.
    ///
    /// # Errors
    /// When the journal cannot be reached or refuses: the inquiry can be driven again. Only [`EngineError::Destination`] is
    /// different: the inquiry has concluded, but its reports could not be written to a destination.
    pub async fn drive(
        &self,
        id: &str,
        observer: Arc<dyn Observer>,
        drive: Drive,
    ) -> Result<Inquiry, EngineError> {
        let inquiry = self.load(id).await?;
        if !matches!(inquiry.status, Status::Running) {
            return Ok(inquiry);
        }
        let span = tracing::info_span!(
            "inquiry",
            inquiry = id,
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
        let id = inquiry.id.clone();
        let recorded = inquiry.steps.values().filter(|step| step.record.is_some()).count();
        observer.event(&id, Event::Started { steps: inquiry.plan.steps.len(), recorded });

        let continuous = drive.continuous && inquiry.plan.is_continuous();
        // The history is read when the first finding is drawn, which waits for memory.
        let mut standing = Standing::new(&inquiry, HistoryLocation::Stored);
        for step in inquiry.steps.values_mut() {
            step.history = Vec::new();
        }
        let end = drive.end.child_token();
        if inquiry.cancel_requested.is_some() {
            end.cancel();
        }
        let deadline = inquiry.plan.execution.timeout.map(|seconds| {
            // Time in the queue does not count, so the limit runs from the first attempt. A continuous inquiry forgets its first
            // attempts and hardly waits: for it the limit runs from the submission.
            let now = self.clock.now();
            let begun = if continuous { inquiry.submitted } else { first_attempt(&inquiry).unwrap_or(now) };
            let elapsed = u64::try_from(now.saturating_sub(begun)).unwrap_or(0);
            let left = Duration::from_secs(seconds).saturating_sub(Duration::from_nanos(elapsed));
            tokio::time::Instant::now() + left
        });
        // Cancels the calls under way when the work ends, also if this future is dropped.
        let calls = CancellationToken::new();
        let _ends_calls = calls.clone().drop_guard();
        let _forgets = ForgetsAtEnd { engine: self, inquiry: &id };
        let mut run = Run {
            engine: self,
            inquiry: &inquiry,
            observer: observer.clone(),
            continuous,
            signals: Signals { end, hand_back: drive.hand_back, deadline },
            calls,
            memory: Mutex::default(),
            suspects: Suspects::new(&inquiry),
            told: Told::default(),
            connected: Mutex::default(),
        };
        if let Some(interim) = inquiry.interim.as_ref().filter(|_| continuous) {
            let news = News { verdict: interim.finding.verdict, at: interim.at, is_last: false };
            self.notify(&inquiry, &run.told, &news).detach_all();
        }
        let (outcome, delivered) = match self.run(&mut run, &mut standing).await? {
            None => match self
                .conclude((&id, &inquiry.bounds.tenant), standing.history, continuous, &run.signals)
                .await
            {
                Ok(stop) => (stop.map(Outcome::from), Ok(())),
                Err(error) => (None, Err(error)),
            },
            outcome => (outcome, Ok(())),
        };
        let delivered = match outcome {
            Some(Outcome::HandedBack) => return self.load(&id).await,
            Some(Outcome::Aborted(reason)) => self.abort(&id, reason).await,
            None => delivered,
        };
        if let Err(error) = &delivered
            && !matches!(error, EngineError::Destination { .. })
        {
            return delivered.map(|()| inquiry);
        }
        let ended = self.load(&id).await?;
        if let Status::Concluded { finding, at, .. } = &ended.status {
            let news = News { verdict: finding.verdict, at: *at, is_last: true };
            let mut notices = self.notify(&ended, &run.told, &news);
            if ended.origin == Origin::Local {
                // The process ends with a local inquiry, so it must wait for the notices.
                let _ = tokio::time::timeout(notify::PATIENCE, async {
                    while notices.join_next().await.is_some() {}
                })
                .await;
            }
            notices.detach_all();
        }
        if let Some(event) = ended_event(&ended) {
            if let Event::Ended { ending, took_ms } = &event {
                self.log_lines.ended(&ended, ending, *took_ms);
            }
            observer.event(&id, event);
        }
        delivered.map(|()| ended)
    }

    /// `None`: the inquiry can conclude.
    async fn run(&self, run: &mut Run<'_>, standing: &mut Standing) -> Result<Option<Outcome>, EngineError> {
        // An inquiry that has begun passed its checks; after an interruption they would only repeat.
        if run.inquiry.steps.is_empty() {
            let checked = tokio::select! {
                biased;
                stop = run.signals.stopped() => Err(stop),
                checked = self.preflight(run.inquiry, &run.calls) => Ok(checked),
            };
            match checked {
                Ok(Ok(())) => {}
                Ok(Err(message)) => {
                    return Ok(Some(Outcome::Aborted(Abort::Preflight {
                        message: inquisitor_journal::text::bounded(message),
                    })));
                }
                // `work` sees the same signal, and knows whether an inquiry of this kind aborts or concludes.
                Err(Stop::HandedBack) => return Ok(Some(Outcome::HandedBack)),
                Err(_) => {}
            }
        }
        Ok(run.work(standing).await?.map(Outcome::from))
    }

    pub(crate) async fn load(&self, id: &str) -> Result<Inquiry, EngineError> {
        self.journal.inquiry(id).await?.ok_or_else(|| EngineError::NoSuchInquiry(id.to_owned()))
    }

    async fn abort(&self, id: &str, reason: Abort) -> Result<(), EngineError> {
        let command = Command::Abort { inquiry: id.to_owned(), reason, at: now() };
        self.accept("ending the inquiry", command).await.map(|_| ())
    }

    /// Propose a command; a refusal is an error.
    pub(crate) async fn accept(&self, doing: &'static str, command: Command) -> Result<Applied, EngineError> {
        match self.journal.propose(command).await? {
            Applied::Refused(refusal) => Err(EngineError::Refused { doing, refusal }),
            applied => Ok(applied),
        }
    }
}

/// When the first recorded attempt at a step began.
fn first_attempt(inquiry: &Inquiry) -> Option<i64> {
    let records = inquiry.steps.values().flat_map(|step| step.earlier.iter().chain(&step.record));
    records.map(|record| record.started).min()
}

/// Drops what is kept for the next rounds when the drive ends, however it ends.
struct ForgetsAtEnd<'a> {
    engine: &'a Engine,
    inquiry: &'a str,
}

impl Drop for ForgetsAtEnd<'_> {
    fn drop(&mut self) {
        self.engine.idle.close(self.inquiry);
        self.engine.listeners.close(self.inquiry);
        self.engine.fetched.forget(self.inquiry);
    }
}

/// How the work on an inquiry ends if it does not conclude.
enum Outcome {
    HandedBack,
    Aborted(Abort),
}

impl From<Stop> for Outcome {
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
    let took_ms = u64::try_from(at.saturating_sub(inquiry.submitted) / 1_000_000).unwrap_or(0);
    Some(Event::Ended { ending, took_ms })
}
