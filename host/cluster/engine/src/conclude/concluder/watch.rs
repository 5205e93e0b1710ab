//! Reads the series of a watch for its finding, from the last sound checkpoint on.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use inquisitor_alarms::Failures;
use inquisitor_codec::archive::Archive;
use inquisitor_decision::Clock;
use inquisitor_journal::lineage::LineageChange;
use inquisitor_journal::{Inquiry, JournalError};
use inquisitor_manifest::plan::Plan;
use inquisitor_model::alarm::Pause;
use inquisitor_model::cause::Cause;
use inquisitor_model::finding::{self, Finding};
use inquisitor_model::loss::{Loss, Part};
use inquisitor_resources::shares::Share;
use inquisitor_values::json::Json as _;
use inquisitor_values::{Digest, InquiryId, Timestamp};

use super::Concluder;
use crate::error::EngineError;
use crate::judge::Judge;
use crate::log::defect;
use crate::series::{SeriesReader, VerdictReader};
use crate::verdict::{Checkpoint, Circumstances, Verdict};

/// The readings are summarized in parts of about this many.
const READINGS_AT_ONCE: u64 = 100_000;

/// The memory that a reading takes while a finding is computed, in bytes.
const READING_BYTES: u64 = 256;

/// What the judge knew when a finding was wanted.
pub(crate) struct Question {
    pub(crate) plan: Arc<Plan>,
    pub(crate) verdict: Verdict,
    pub(crate) circumstances: Arc<Circumstances>,
}

impl Question {
    pub(crate) fn new(
        plan: Arc<Plan>,
        judge: &Judge,
        now: Timestamp,
        has_ended: bool,
        behind: &[usize],
        pauses: Vec<Pause>,
    ) -> Self {
        let circumstances = Circumstances {
            clock: Clock { since: judge.verdict.began, now, has_ended },
            unread: judge.unread(&plan, behind),
            failures: judge.failures(&plan),
            pauses,
        };
        Self { verdict: judge.verdict.clone(), circumstances: Arc::new(circumstances), plan }
    }
}

/// A checkpoint and all readings after it.
pub(crate) struct Tail {
    pub(crate) checkpoint: Checkpoint,
    pub(crate) readings: Archive,
    /// The date from which the readings were read.
    pub(crate) from: Timestamp,
    /// The checkpoints that were stored on the way.
    pub(crate) stored: Vec<(Timestamp, Digest)>,
    /// The slot and the memory for judging the readings.
    pub(crate) room: [Share; 2],
    /// How long the slots and the memory were waited for.
    pub(crate) waited: Duration,
}

impl Concluder {
    /// Summarizes the series until the rest can be judged at once, and returns that rest.
    pub(crate) async fn tail(&self, inquiry: &Inquiry, question: &Question) -> Result<Tail, EngineError> {
        let journal = self.journal.as_ref();
        let Question { plan, verdict, circumstances } = question;
        let mut checkpoint = self.last_checkpoint(verdict).await?;
        let source =
            VerdictReader::open(journal, inquiry, verdict.began, checkpoint.continues_from(plan)).await?;
        let start = |checkpoint: &Checkpoint| checkpoint.continues_from(plan).unwrap_or(source.from);

        // The last window may be nearly empty, so the estimates get two.
        let settled = start(&checkpoint)..circumstances.clock.now - plan.settling();
        let windows = source.series.windows_of(&settled, READINGS_AT_ONCE);
        let mut stored = Vec::new();
        let mut waited = Duration::ZERO;
        for window in &windows[..windows.len().saturating_sub(2)] {
            if Some(window.end) <= checkpoint.until || window.end <= verdict.began {
                continue;
            }
            let times = start(&checkpoint)..window.end;
            let _room = self.room(inquiry, &source.series, &times, &mut waited).await;
            let readings = self.read_after(&mut checkpoint, plan, &source, times).await?;
            checkpoint = self.advance(question, checkpoint, readings, window.end, &mut stored).await?;
        }

        let mut from = start(&checkpoint);
        let room = self.room(inquiry, &source.series, &(from..Timestamp::MAX), &mut waited).await;
        let mut readings = self.read_after(&mut checkpoint, plan, &source, from..Timestamp::MAX).await?;
        if !circumstances.clock.has_ended
            && let Some(until) = checkpoint.next_end(plan, &readings, circumstances.clock.now)
            && until > verdict.began
        {
            let covered = readings.filtered(|time| time < until);
            checkpoint = self.advance(question, checkpoint, covered, until, &mut stored).await?;
            from = start(&checkpoint);
            readings = readings.filtered(|time| time >= from);
        }
        Ok(Tail { checkpoint, readings, from, stored, room, waited })
    }

    /// A damaged checkpoint only costs time.
    async fn last_checkpoint(&self, verdict: &Verdict) -> Result<Checkpoint, EngineError> {
        for (_, blob) in verdict.checkpoints.iter().rev() {
            match self.journal.blob(blob).await {
                Err(JournalError::Damaged { .. }) => {}
                json => {
                    let json = json?;
                    return self
                        .draw(move |_| Checkpoint::from_json(&json), std::future::pending())
                        .await?
                        .map_err(defect);
                }
            }
        }
        Ok(verdict.start.clone())
    }

    async fn room(
        &self,
        inquiry: &Inquiry,
        series: &SeriesReader,
        times: &Range<Timestamp>,
        waited: &mut Duration,
    ) -> [Share; 2] {
        let began = tokio::time::Instant::now();
        let tenant = &inquiry.bounds.tenant;
        let memory = &self.executor.host().memory;
        let mib = usize::try_from((series.at_most(times) * READING_BYTES) >> 20).unwrap_or(usize::MAX);
        let room = [
            self.slots.wait(Some(tenant), 1).await,
            memory.wait(Some(tenant), mib.min(memory.whole())).await,
        ];
        *waited += began.elapsed();
        room
    }

    /// Reads the readings of these times. Each damaged chunk becomes a loss in the checkpoint.
    async fn read_after(
        &self,
        checkpoint: &mut Checkpoint,
        plan: &Plan,
        source: &VerdictReader,
        times: Range<Timestamp>,
    ) -> Result<Archive, EngineError> {
        let (readings, damaged) = source.read(self.journal.as_ref(), times).await?;
        for (first, last) in damaged {
            for id in plan.instruments.keys() {
                checkpoint.summary.losses.add(id, Loss::new(Part::Round, first, last, Cause::Damaged));
            }
        }
        Ok(readings)
    }

    /// Returns the next checkpoint. A running watch also stores it, and notes that in `stored`.
    async fn advance(
        &self,
        question: &Question,
        checkpoint: Checkpoint,
        readings: Archive,
        until: Timestamp,
        stored: &mut Vec<(Timestamp, Digest)>,
    ) -> Result<Checkpoint, EngineError> {
        let plan = question.plan.clone();
        let circumstances = question.circumstances.clone();
        let work = move |stop: &AtomicBool| {
            let next = checkpoint.advance(&plan, &circumstances, readings, until, stop)?;
            Some((next.to_json(), next))
        };
        let advanced = self.draw(work, std::future::pending()).await?;
        let (json, next) = advanced.ok_or_else(|| defect("its summary takes too long"))?;
        if !question.circumstances.clock.has_ended {
            match self.journal.put_blob(json.map_err(defect)?).await {
                Ok(blob) => stored.push((until, blob)),
                Err(error) => tracing::warn!(%error, "a checkpoint of a verdict cannot be stored"),
            }
        }
        Ok(next)
    }

    /// Opens an alarm for each failure in a finding that has had none. `is_of_period` is false for the finding of a running
    /// inquiry.
    pub(crate) async fn cover_failures(
        &self,
        id: &InquiryId,
        plan: &Plan,
        finding: &Finding,
        is_of_period: bool,
    ) -> Result<(), EngineError> {
        // A belief may take its decision back, and its alarm must then close.
        if finding.verdict != finding::Verdict::Falsified && plan.belief.is_none() {
            return Ok(());
        }
        let now = self.clock.now();
        // A belief remembers its departures for ever, so the pauses that they lay in count for ever.
        let pauses_since = if plan.belief.is_some() { Timestamp::EPOCH } else { now };
        let watch = self.journal.watch(id, pauses_since).await?;
        for transition in (Failures { plan, finding, is_of_period, watch: &watch, now }).transitions() {
            self.change(id, "changing an alarm", LineageChange::Alarm(transition)).await?;
        }
        Ok(())
    }
}
