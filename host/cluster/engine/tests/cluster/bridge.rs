//! Lets an engine under a paused clock use a conductor that runs in real time.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use async_trait::async_trait;
use inquisitor_conductor::Conductor;
use inquisitor_journal::lineage::{
    AlarmNote, Chunk, Chunks, Lineage, Link, Period, PeriodFinding, SeriesChunk, StoredReadings,
};
use inquisitor_journal::log::{Backlog, Position, Reader, RecordedSummaries};
use inquisitor_journal::{
    Applied, AttemptStore, Checkpoint, Command, InboxRows, Inquiry, Journal, JournalError, LineageStore,
    StepRecord,
};
use inquisitor_model::alarm::{Alarm, Pause, Watch};
use inquisitor_values::{DataFormat, Digest, InquiryId, Timestamp};
use tokio::runtime::Handle;

/// Runs `work` on the real-time runtime and returns its result. The wait happens in a blocking task, which
/// keeps the test's paused clock from advancing in the meantime.
pub(crate) async fn on<T: Send + 'static>(
    real: &Handle,
    work: impl Future<Output = T> + Send + 'static,
) -> T {
    let real = real.clone();
    tokio::task::spawn_blocking(move || real.block_on(work)).await.unwrap()
}

pub(crate) struct Bridge {
    pub(crate) real: Handle,
    pub(crate) member: Arc<Conductor>,
    pub(crate) wiretap: Option<Arc<dyn Wiretap>>,
}

/// Sees each command before it is proposed.
pub(crate) trait Wiretap: Send + Sync {
    /// Returns false if the command takes effect, but its proposer never learns that.
    fn is_answered(&self, command: &Command) -> bool;
}

#[async_trait]
impl AttemptStore for Bridge {
    fn format(&self) -> DataFormat {
        self.member.format()
    }

    async fn inquiry(&self, id: &InquiryId) -> Result<Option<Inquiry>, JournalError> {
        let member = self.member.clone();
        let id = id.to_owned();
        on(&self.real, async move { member.inquiry(&id).await }).await
    }

    async fn pushed(&self, id: &InquiryId, step: usize) -> Result<InboxRows, JournalError> {
        let member = self.member.clone();
        let id = id.to_owned();
        on(&self.real, async move { member.pushed(&id, step).await }).await
    }

    async fn put_blob(&self, bytes: Vec<u8>) -> Result<Digest, JournalError> {
        let member = self.member.clone();
        on(&self.real, async move { member.put_blob(bytes).await }).await
    }

    async fn blob(&self, id: &Digest) -> Result<Vec<u8>, JournalError> {
        let member = self.member.clone();
        let id = id.to_owned();
        on(&self.real, async move { member.blob(&id).await }).await
    }
}

#[async_trait]
impl Journal for Bridge {
    async fn steps_with_rows(&self, id: &InquiryId) -> Result<BTreeSet<usize>, JournalError> {
        let member = self.member.clone();
        let id = id.to_owned();
        on(&self.real, async move { member.steps_with_rows(&id).await }).await
    }

    async fn propose(&self, command: Command) -> Result<Applied, JournalError> {
        let member = self.member.clone();
        let is_answered = self.wiretap.as_ref().is_none_or(|wiretap| wiretap.is_answered(&command));
        let answer = on(&self.real, async move { member.propose(command).await }).await;
        if is_answered { answer } else { std::future::pending().await }
    }

    async fn unfinished(&self) -> Result<Vec<InquiryId>, JournalError> {
        let member = self.member.clone();
        on(&self.real, async move { member.unfinished().await }).await
    }

    async fn checkpoint(&self) -> Result<Checkpoint, JournalError> {
        let member = self.member.clone();
        on(&self.real, async move { member.checkpoint().await }).await
    }
}

#[async_trait]
impl LineageStore for Bridge {
    async fn lineage(&self, id: &InquiryId) -> Result<(Link, Lineage), JournalError> {
        let member = self.member.clone();
        let id = id.to_owned();
        on(&self.real, async move { member.lineage(&id).await }).await
    }

    async fn watch(&self, id: &InquiryId, since: Timestamp) -> Result<Watch, JournalError> {
        let member = self.member.clone();
        let id = id.to_owned();
        on(&self.real, async move { member.watch(&id, since).await }).await
    }

    async fn log(
        &self,
        id: &InquiryId,
        from: Timestamp,
        until: Timestamp,
    ) -> Result<(Vec<Alarm>, Vec<Pause>), JournalError> {
        let member = self.member.clone();
        let id = id.to_owned();
        on(&self.real, async move { member.log(&id, from, until).await }).await
    }

    async fn alarm_notes(&self, id: &InquiryId) -> Result<Vec<AlarmNote>, JournalError> {
        let member = self.member.clone();
        let id = id.to_owned();
        on(&self.real, async move { member.alarm_notes(&id).await }).await
    }

    async fn rounds(
        &self,
        id: &InquiryId,
        step: usize,
        first: u32,
    ) -> Result<Vec<(u32, StepRecord)>, JournalError> {
        let member = self.member.clone();
        let id = id.to_owned();
        on(&self.real, async move { member.rounds(&id, step, first).await }).await
    }

    async fn latest_records(
        &self,
        id: &InquiryId,
        step: usize,
        count: usize,
    ) -> Result<Vec<StepRecord>, JournalError> {
        let member = self.member.clone();
        let id = id.to_owned();
        on(&self.real, async move { member.latest_records(&id, step, count).await }).await
    }

    async fn blocks(&self, id: &InquiryId, from: Position) -> Result<Vec<(Position, Chunk)>, JournalError> {
        let member = self.member.clone();
        let id = id.to_owned();
        on(&self.real, async move { member.blocks(&id, from).await }).await
    }

    async fn backlog(&self, id: &InquiryId, reader: Reader) -> Result<Backlog, JournalError> {
        let member = self.member.clone();
        let id = id.to_owned();
        on(&self.real, async move { member.backlog(&id, reader).await }).await
    }

    async fn recorded_summaries(&self, id: &InquiryId) -> Result<Vec<RecordedSummaries>, JournalError> {
        let member = self.member.clone();
        let id = id.to_owned();
        on(&self.real, async move { member.recorded_summaries(&id).await }).await
    }

    async fn chunks(&self, id: &InquiryId, wanted: Chunks) -> Result<StoredReadings, JournalError> {
        let member = self.member.clone();
        let id = id.to_owned();
        on(&self.real, async move { member.chunks(&id, wanted).await }).await
    }

    async fn unsealed(&self, id: &InquiryId) -> Result<Vec<SeriesChunk>, JournalError> {
        let member = self.member.clone();
        let id = id.to_owned();
        on(&self.real, async move { member.unsealed(&id).await }).await
    }

    fn key_name(&self, id: &str) -> Option<String> {
        self.member.key_name(id)
    }

    async fn periods(
        &self,
        id: &InquiryId,
        ends: Range<Timestamp>,
        limit: usize,
    ) -> Result<Vec<Period>, JournalError> {
        let member = self.member.clone();
        let id = id.to_owned();
        on(&self.real, async move { member.periods(&id, ends, limit).await }).await
    }

    async fn period_finding(
        &self,
        id: &InquiryId,
        until: Timestamp,
    ) -> Result<Option<PeriodFinding>, JournalError> {
        let member = self.member.clone();
        let id = id.to_owned();
        on(&self.real, async move { member.period_finding(&id, until).await }).await
    }

    async fn period_readings(&self, id: &InquiryId, until: Timestamp) -> Result<Option<Chunk>, JournalError> {
        let member = self.member.clone();
        let id = id.to_owned();
        on(&self.real, async move { member.period_readings(&id, until).await }).await
    }
}
