//! Computes the final finding of an inquiry and commits it.

mod watch;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures::FutureExt as _;
use inquisitor_codec::archive::Archive;
use inquisitor_decision::numbers::Numbers;
use inquisitor_decision::revisions::Edits;
use inquisitor_executor::{Guarded, LocalExecutor};
use inquisitor_journal::lineage::LineageChange;
use inquisitor_journal::{Command, Inquiry, Journal, JournalError};
use inquisitor_report::{AlarmLog, ReportInput};
use inquisitor_resources::shares::{Share, Shares};
use inquisitor_resources::threads::StopOnDrop;
use inquisitor_values::{Failure, InquiryId, TenantName, Timestamp};
use tokio::sync::mpsc;

pub(crate) use self::watch::{Question, Tail};
use super::deliver::Destinations;
use super::outcomes::outcomes;
use super::reports::{self, KeptReports, Report, render, send_basis};
use crate::clock::Clock;
use crate::commit::{commit, load};
use crate::error::EngineError;
use crate::judge::{Judge, behind};
use crate::overload::Overload;
use crate::present_values;
use crate::records::{OnceRecorded, readings_memory};
use crate::series::spans::{Calendars, OpenPeriods};
use crate::signals::{Signals, Stop};
use crate::verdict::SeriesBasis;
use crate::vitals::Vitals;

/// The longest time that computing a finding may take. No partial finding is produced on a timeout, because a
/// finding's content must not depend on speed.
const DEADLINE: Duration = Duration::from_secs(600);

/// Computes the findings of all inquiries that this host drives.
pub(crate) struct Concluder {
    pub(crate) journal: Arc<dyn Journal>,
    pub(crate) executor: Arc<LocalExecutor>,
    pub(crate) destinations: Destinations,
    /// Limits how many findings are computed, and how many rounds are archived, at the same time. Work that
    /// holds a slot cannot be interrupted to let other work run.
    pub(crate) slots: Shares,
    /// One slot for each tenant, for a range that may take minutes. It takes none of `slots`, because alarms wait for those.
    pub(crate) long_ranges: Shares,
    pub(crate) clock: Clock,
    pub(crate) vitals: Arc<Vitals>,
    pub(crate) overload: Overload,
    pub(crate) present_values: Arc<present_values::Table>,
    calendars: Calendars,
}

/// An inquiry whose final finding can be computed now.
struct Loaded {
    inquiry: Inquiry,
    evidence: Evidence,
    log: Option<AlarmLog>,
    /// A slot and the memory.
    room: [Share; 2],
    guarded: Guarded,
}

enum Evidence {
    Once(Box<OnceRecorded>),
    Watch(Box<SeriesBasis>, Archive),
}

impl Concluder {
    pub(crate) fn new(
        journal: Arc<dyn Journal>,
        executor: Arc<LocalExecutor>,
        artifact_root: Option<PathBuf>,
        clock: Clock,
    ) -> Self {
        // Guarantee each tenant one slot, because another tenant's finding may take minutes.
        let slots = Shares::with_least((2 * executor.host().threads.processors()).max(4), 1);
        let destinations = Destinations::new(executor.host(), artifact_root);
        Self {
            journal,
            executor,
            destinations,
            slots,
            long_ranges: Shares::with_least(1, 1),
            clock,
            vitals: Arc::default(),
            overload: Overload::default(),
            present_values: Arc::default(),
            calendars: Calendars::default(),
        }
    }

    /// Returns the periods of an inquiry's lineage that are not closed yet.
    pub(crate) async fn open_periods(&self, id: &InquiryId) -> Result<OpenPeriods, EngineError> {
        self.calendars.open_periods(self.journal.as_ref(), id).await
    }

    /// Returns the folder to which this host confines report files, or `None` if it does not confine them.
    pub(crate) fn artifact_root(&self) -> Option<&Path> {
        self.destinations.artifact_root.as_deref()
    }

    /// Computes the final finding, writes the reports, and concludes the inquiry. Returns `Some` with the reason if the
    /// inquiry could not conclude.
    pub(crate) async fn conclude(
        &self,
        (id, tenant): (&InquiryId, &TenantName),
        is_continuous: bool,
        signals: &Signals,
    ) -> Result<Option<Stop>, EngineError> {
        let load = async {
            if is_continuous { self.load_watch(id).boxed().await } else { self.load_once(id, tenant).await }
        };
        let loaded = tokio::select! {
            biased;
            stop = signals.stopped() => return Ok(Some(stop)),
            loaded = load => loaded,
        };
        let Loaded { inquiry, evidence, log, room, guarded } = match loaded {
            Err(EngineError::Unjudged { message }) => return Ok(Some(Stop::NoFinding { message })),
            loaded => loaded?,
        };
        let guarded = Arc::new(guarded);
        let checkpoint = self.journal.checkpoint().await?;
        let signer = self.journal.verifier_key();
        let outcomes = outcomes(&inquiry);
        let id = inquiry.id.clone();
        let submitted = inquiry.submitted;
        let plan = inquiry.plan.clone();
        let (rendered, reports) = mpsc::channel::<Report>(1);
        let held = (room, guarded.clone());
        let draw = move |stop: &AtomicBool| {
            // Hold the reserved slot and memory until the thread ends, even if the caller has stopped
            // waiting, because the thread uses the memory until then.
            let _held = held;
            let (finding, observed, basis) = match evidence {
                Evidence::Once(recorded) => {
                    recorded.conclude(&plan, stop).map(|(finding, observed)| (finding, observed, None))?
                }
                Evidence::Watch(basis, readings) => {
                    let (finding, observed) = basis.conclude(&plan, readings, stop)?;
                    (finding, observed, Some(*basis))
                }
            };
            let input = ReportInput {
                inquiry: &id,
                plan: &plan,
                edits: &Edits::NONE,
                finding: &finding,
                submitted,
                checkpoint: Some((checkpoint.size, checkpoint.root.as_str())),
                signer: signer.as_deref(),
                steps: &outcomes,
                log: log.as_ref(),
            };
            let done = render(&input, &Numbers::new(&plan, &observed, stop), |_| true, &rendered);
            let done = done.and_then(|()| basis.iter().try_for_each(|basis| send_basis(basis, &rendered)));
            (!stop.load(Ordering::Relaxed)).then(|| done.map(|()| finding))
        };
        let keep = reports::store(self.journal.as_ref(), reports);
        // If the inquiry is stopped, return without waiting for the thread that computes the finding, because
        // none of that thread's results are needed.
        let (drawn, kept) = tokio::select! {
            biased;
            stop = signals.stopped() => return Ok(Some(stop)),
            both = async { tokio::join!(self.draw(draw, std::future::pending()), keep) } => both,
        };
        let kept = kept?;
        let Some(finding) = drawn? else { return Ok(Some(Stop::TimedOut)) };
        let finding = finding?;
        // Deliver the reports before concluding, so that if the host is killed in between, it delivers them
        // after its restart. A failed delivery does not prevent the conclusion, because the inquiry would
        // then never end. The reports are still available from the journal.
        let written = tokio::select! {
            biased;
            stop = signals.stopped() => return Ok(Some(stop)),
            written = self.destinations.deliver(&inquiry, &kept, inquiry.id.as_str()) => written,
        };
        let KeptReports { artifacts, inline, .. } = kept;
        let command = Command::Conclude {
            inquiry: inquiry.id.clone(),
            finding: Box::new(finding),
            artifacts,
            inline,
            at: self.clock.now(),
        };
        match commit(self.journal.as_ref(), "concluding the inquiry", command).await {
            Err(EngineError::Journal(JournalError::Invalid(message))) => {
                Ok(Some(Stop::NoFinding { message }))
            }
            committed => committed.and(written).map(|()| None),
        }
    }

    async fn load_once(&self, id: &InquiryId, tenant: &TenantName) -> Result<Loaded, EngineError> {
        // Many inquiries may end at once. The slots limit how many of them have their readings in memory.
        let slot = self.slots.wait(Some(tenant), 1).await;
        let inquiry = load(self.journal.as_ref(), id).await?;
        let weight = readings_memory(&inquiry) >> 20;
        let there_is = self.executor.host().memory.whole();
        if weight > there_is {
            let message = format!(
                "to weigh its readings takes {weight} MiB of memory, and this host has {there_is}; observe for a shorter time or \
                 at a longer interval"
            );
            return Err(EngineError::Unjudged { message });
        }
        let room = [slot, self.executor.host().memory.wait(Some(tenant), weight).await];
        let guarded = self.guard(tenant, "finding", id).await?;
        let evidence = Evidence::Once(Box::new(OnceRecorded::load(self.journal.as_ref(), &inquiry).await?));
        Ok(Loaded { inquiry, evidence, log: None, room, guarded })
    }

    async fn load_watch(&self, id: &InquiryId) -> Result<Loaded, EngineError> {
        let journal = self.journal.as_ref();
        let slot = self.slots.wait(None, 1).await;
        let inquiry = load(journal, id).await?;
        drop(slot);
        let guarded = self.guard(&inquiry.bounds.tenant, "finding", id).await?;
        let behind = behind(journal, self.executor.sources(), &inquiry, true).await?;
        let judge = Judge::load(journal, &inquiry, &self.clock).await?;
        let mut log = None;
        if inquiry.plan.has_alarms() {
            log = Some(self.alarm_log(id, None, inquiry.submitted, Timestamp::MAX).await?);
        }
        let pauses = log.as_ref().map(|log| log.pauses.clone()).unwrap_or_default();
        let question =
            Question::new(Arc::new(inquiry.plan.clone()), &judge, self.clock.now(), true, &behind, pauses);
        let Tail { checkpoint, readings, from, room, .. } = self.tail(&inquiry, &question).await?;
        let circumstances = Arc::unwrap_or_clone(question.circumstances);
        let basis = SeriesBasis { checkpoint, circumstances, from, readings: readings.readings() };
        Ok(Loaded { inquiry, evidence: Evidence::Watch(Box::new(basis), readings), log, room, guarded })
    }

    /// Returns the alarms and pauses between `from` and `until`, for a report. `until` is exclusive.
    pub(crate) async fn alarm_log(
        &self,
        id: &InquiryId,
        period: Option<String>,
        from: Timestamp,
        until: Timestamp,
    ) -> Result<AlarmLog, EngineError> {
        let (alarms, pauses) = self.journal.log(id, from, until).await?;
        let mut notes = self.journal.alarm_notes(id).await?;
        notes.retain(|note| alarms.iter().any(|alarm| alarm.id == note.alarm));
        Ok(AlarmLog { period, alarms, notes, pauses })
    }

    /// Tells the crash guard that some `work` for an inquiry begins. Fails if the host has crashed too often during that
    /// work. That error ends an inquiry that runs once.
    pub(crate) async fn guard(
        &self,
        tenant: &TenantName,
        work: &str,
        id: &InquiryId,
    ) -> Result<Guarded, EngineError> {
        self.executor.crash_guard().begin(tenant, &[work, id], 0).await.map_err(|times| {
            tracing::error!(times, "the host died while this finding was drawn");
            EngineError::Unjudged { message: Failure::HostDied { times }.to_string() }
        })
    }

    /// Commits a lineage change on behalf of the inquiry that is being driven.
    pub(crate) async fn change(
        &self,
        id: &InquiryId,
        doing: &'static str,
        change: LineageChange,
    ) -> Result<(), EngineError> {
        let command = Command::Lineage { inquiry: id.to_owned(), change, at: self.clock.now() };
        commit(self.journal.as_ref(), doing, command).await.map(drop)
    }

    /// Adds a ledger entry that covers the rounds recorded since the last such entry.
    pub(crate) async fn close_rounds(&self, id: &InquiryId) -> Result<(), EngineError> {
        commit(
            self.journal.as_ref(),
            "closing rounds",
            Command::CloseRounds { inquiry: id.to_owned(), at: self.clock.now() },
        )
        .await
        .map(drop)
    }

    /// Runs blocking work on a thread. The work gets a flag that tells it to give up. The flag is set when
    /// `stop` completes, after [`DEADLINE`], or when this future is dropped.
    pub(crate) async fn draw<T: Send + 'static>(
        &self,
        work: impl FnOnce(&AtomicBool) -> T + Send + 'static,
        stop: impl Future<Output = ()>,
    ) -> Result<T, EngineError> {
        let stops = StopOnDrop::default();
        let flag = stops.flag();
        let mut drawn = self.executor.host().threads.spawn_blocking(move || work(&flag));
        let ended = tokio::select! {
            ended = &mut drawn => ended,
            () = stop => {
                drop(stops);
                drawn.await
            }
            () = tokio::time::sleep(DEADLINE) => {
                tracing::warn!(limit_s = DEADLINE.as_secs(), "a finding takes too long and is given up");
                drop(stops);
                drawn.await
            }
        };
        ended.map_err(|error| EngineError::Defect { message: error.to_string() })
    }
}
