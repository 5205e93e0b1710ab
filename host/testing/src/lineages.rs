//! The lineages of a [`MemoryJournal`]. Its inquiries have no edits, alarms or periods.

use std::ops::Range;

use async_trait::async_trait;
use inquisitor_journal::lineage::{
    AlarmNote, Chunk, Chunks, Lineage, Link, Period, PeriodFinding, SeriesChunk, StoredReadings,
    SuccessionKind,
};
use inquisitor_journal::log::{Backlog, Position, Reader, RecordedSummaries};
use inquisitor_journal::{JournalError, LineageStore, StepRecord};
use inquisitor_model::alarm::{Alarm, Pause, Watch};
use inquisitor_values::{InquiryId, Timestamp};

use crate::journal::MemoryJournal;
use crate::series::Series;

impl MemoryJournal {
    fn series_of(&self, id: &InquiryId) -> Series {
        self.series.lock().unwrap().get(id).cloned().unwrap_or_default()
    }
}

#[async_trait]
impl LineageStore for MemoryJournal {
    async fn lineage(&self, id: &InquiryId) -> Result<(Link, Lineage), JournalError> {
        let Series { batches, archived, .. } = self.series_of(id);
        let link = Link {
            lineage: id.clone(),
            takeover: None,
            successor: None,
            batches,
            archived,
            kind: SuccessionKind::default(),
        };
        let lineage = Lineage {
            newest: id.clone(),
            inquiries: 1,
            next_chunk: batches + 1,
            open_readings: 0,
            closed: None,
            delivered: Timestamp::MIN,
        };
        Ok((link, lineage))
    }

    async fn watch(&self, _: &InquiryId, _: Timestamp) -> Result<Watch, JournalError> {
        Ok(Watch::default())
    }

    async fn log(
        &self,
        _: &InquiryId,
        _: Timestamp,
        _: Timestamp,
    ) -> Result<(Vec<Alarm>, Vec<Pause>), JournalError> {
        Ok((Vec::new(), Vec::new()))
    }

    async fn alarm_notes(&self, _: &InquiryId) -> Result<Vec<AlarmNote>, JournalError> {
        Ok(Vec::new())
    }

    async fn rounds(
        &self,
        id: &InquiryId,
        step: usize,
        first: u32,
    ) -> Result<Vec<(u32, StepRecord)>, JournalError> {
        let Some(state) = self.get(id).steps.remove(&step) else { return Ok(Vec::new()) };
        let mut rounds = state.history;
        rounds.extend(state.record.map(|record| (state.round, record)));
        rounds.retain(|(round, _)| *round >= first);
        Ok(rounds)
    }

    async fn latest_records(
        &self,
        id: &InquiryId,
        step: usize,
        count: usize,
    ) -> Result<Vec<StepRecord>, JournalError> {
        Ok(self.rounds(id, step, 0).await?.into_iter().rev().take(count).map(|(_, record)| record).collect())
    }

    async fn blocks(&self, id: &InquiryId, from: Position) -> Result<Vec<(Position, Chunk)>, JournalError> {
        Ok(self.series.lock().unwrap().get(id).map(|series| series.blocks_from(from)).unwrap_or_default())
    }

    async fn backlog(&self, id: &InquiryId, reader: Reader) -> Result<Backlog, JournalError> {
        let checkpoint =
            self.series.lock().unwrap().get(id).and_then(|series| series.readers.get(&reader).cloned());
        let from = checkpoint.as_ref().map(|checkpoint| checkpoint.position).unwrap_or_default();
        Ok(Backlog { checkpoint, blocks: self.blocks(id, from).await? })
    }

    async fn recorded_summaries(&self, _: &InquiryId) -> Result<Vec<RecordedSummaries>, JournalError> {
        Ok(Vec::new())
    }

    async fn chunks(&self, id: &InquiryId, wanted: Chunks) -> Result<StoredReadings, JournalError> {
        let (link, lineage) = self.lineage(id).await?;
        let mut chunks: Vec<Chunk> = self.series_of(id).chunks.into_iter().map(|one| one.chunk).collect();
        chunks.retain(|chunk| matches!(&wanted, Chunks::Touching(times) if chunk.touches(times)));
        let Backlog { checkpoint, blocks } = self.backlog(id, Reader::Archiver).await?;
        let blocks = blocks.into_iter().map(|(_, block)| block).collect();
        Ok(StoredReadings {
            lineage,
            blocks: checkpoint.map(|_| (id.clone(), blocks)).into_iter().collect(),
            links: [(id.clone(), link)].into(),
            chunks,
            imports: Default::default(),
        })
    }

    async fn unsealed(&self, id: &InquiryId) -> Result<Vec<SeriesChunk>, JournalError> {
        Ok(self.series_of(id).chunks.into_iter().filter(|one| !one.is_sealed).collect())
    }

    fn key_name(&self, _: &str) -> Option<String> {
        None
    }

    async fn periods(
        &self,
        _: &InquiryId,
        _: Range<Timestamp>,
        _: usize,
    ) -> Result<Vec<Period>, JournalError> {
        Ok(Vec::new())
    }

    async fn period_finding(
        &self,
        _: &InquiryId,
        _: Timestamp,
    ) -> Result<Option<PeriodFinding>, JournalError> {
        Ok(None)
    }

    async fn period_readings(&self, _: &InquiryId, _: Timestamp) -> Result<Option<Chunk>, JournalError> {
        Ok(None)
    }
}
