//! Queries about alarms, pauses and periods.

use std::ops::Range;

use async_trait::async_trait;
use inquisitor_journal::lineage::{
    AlarmNote, Chunk, Chunks, Lineage, Link, Period, PeriodFinding, Receipt, SeriesChunk, StoredAlarm,
    StoredReadings,
};
use inquisitor_journal::log::{Backlog, Position, Reader, RecordedSummaries};
use inquisitor_journal::sign_off::SignOff;
use inquisitor_journal::site_log::SiteEntry;
use inquisitor_journal::{Attempted, JournalError, LineageStore, StepRecord};
use inquisitor_model::alarm::{Alarm, Pause, Watch};
use inquisitor_values::{InquiryId, TenantName, Timestamp, WatchId};

use super::Conductor;
use crate::error::Result;
use crate::state::lineages::{self, AlarmFilter, Unsettled};
use crate::state::list::Page;
use crate::state::rows::View;
use crate::state::table::Table;
use crate::state::{log, read, series};

/// The number of attempts that are read in one batch. A round has at most ten attempts.
const ATTEMPTS_AT_ONCE: usize = 256;

impl Conductor {
    /// Returns the entries of this [site's log](inquisitor_journal::site_log) from a position on, and the position that its
    /// next block gets.
    pub async fn site_log(&self, from: Position) -> Result<(Vec<(Position, SiteEntry)>, Position)> {
        self.read(move |store| log::of_site(&View::new(store)?, from)).await
    }

    /// Returns the alarm with this id, if it exists.
    pub fn alarm(&self, id: u64) -> Result<Option<StoredAlarm>> {
        self.read_few(|store| lineages::alarm(&View::new(store)?, id))
    }

    /// Returns the notes on an alarm, oldest first.
    pub fn notes_on(&self, stored: &StoredAlarm) -> Result<Vec<AlarmNote>> {
        self.read_few(|store| lineages::notes_on(&View::new(store)?, stored))
    }

    /// The notices of an alarm that receivers have accepted, oldest first.
    pub fn receipts(&self, alarm: u64) -> Result<Vec<Receipt>> {
        self.read_few(|store| lineages::receipts(&View::new(store)?, alarm))
    }

    /// Returns a page of at most `limit` alarms with ids below `before`, newest first. As in [`Self::inquiries`], only the
    /// last page may be empty.
    pub async fn alarms(
        &self,
        filter: AlarmFilter,
        mut before: u64,
        limit: usize,
    ) -> Result<Page<StoredAlarm>> {
        loop {
            let filter = filter.clone();
            let page = self
                .read(move |store| lineages::list(&View::new(store)?, &filter, before, limit.max(1)))
                .await?;
            match page.next {
                Some(next) if page.items.is_empty() => before = next,
                _ => return Ok(page),
            }
        }
    }

    /// Returns the pauses that end after `since`, sorted by their end. This includes the pauses of the
    /// inquiry's whole lineage (the chain of inquiries that took over from each other).
    pub fn pauses(&self, inquiry: &InquiryId, since: Timestamp) -> Result<Vec<Pause>, JournalError> {
        Ok(self.read_few(|store| {
            let view = View::new(store)?;
            lineages::pauses(&view, &lineages::link(&view, inquiry)?.lineage, since)
        })?)
    }

    /// Returns the signatures on the reports of an inquiry's whole lineage, oldest first.
    pub async fn sign_offs(&self, inquiry: &InquiryId) -> Result<Vec<SignOff>, JournalError> {
        self.of_inquiry(inquiry, |view, id| {
            lineages::all(view, Table::SignOffs, &lineages::link(view, id)?.lineage)
        })
        .await
    }

    /// Returns the last inquiry of a watch, running or not. Returns `None` if the watch has no readings, alarms or pauses.
    pub async fn last_of_watch(&self, watch: &WatchId) -> Result<Option<InquiryId>> {
        let watch = watch.clone();
        self.read(move |store| lineages::last_of_watch(&View::new(store)?, &watch)).await
    }

    /// The alarms that may still send notices, oldest first.
    pub async fn unsettled_alarms(&self) -> Result<Vec<Unsettled>> {
        self.read(|store| lineages::unsettled(&View::new(store)?)).await
    }

    /// Returns a tenant's running inquiries whose lineage has a period, an alarm or a pause that ended before
    /// `before`. If `only_readings` is set, only the readings of periods are considered.
    pub async fn expiring_lineages(
        &self,
        tenant: &TenantName,
        before: Timestamp,
        only_readings: bool,
    ) -> Result<Vec<InquiryId>> {
        let tenant = tenant.clone();
        self.read(move |store| lineages::expiring(&View::new(store)?, &tenant, before, only_readings)).await
    }

    /// Returns each lineage that has archived readings which belong to no period. Each item holds the
    /// lineage's id, its tenant, and the time at which the oldest of those readings were archived.
    pub async fn oldest_series(&self) -> Result<Vec<(InquiryId, TenantName, Timestamp)>> {
        self.read(|store| series::oldest(&View::new(store)?)).await
    }

    async fn of_inquiry<T: Send + 'static>(
        &self,
        inquiry: &InquiryId,
        read: impl FnOnce(&View, &InquiryId) -> Result<T> + Send + 'static,
    ) -> Result<T, JournalError> {
        let inquiry = inquiry.to_owned();
        Ok(self.read(move |store| read(&View::new(store)?, &inquiry)).await?)
    }
}

#[async_trait]
impl LineageStore for Conductor {
    async fn lineage(&self, inquiry: &InquiryId) -> Result<(Link, Lineage), JournalError> {
        Ok(self.read_few(|store| lineages::link_and_lineage(&View::new(store)?, inquiry))?)
    }

    async fn watch(&self, inquiry: &InquiryId, since: Timestamp) -> Result<Watch, JournalError> {
        Ok(self.read_few(|store| lineages::watch(&View::new(store)?, inquiry, since))?)
    }

    async fn log(
        &self,
        inquiry: &InquiryId,
        from: Timestamp,
        until: Timestamp,
    ) -> Result<(Vec<Alarm>, Vec<Pause>), JournalError> {
        self.of_inquiry(inquiry, move |view, id| lineages::log(view, id, from, until)).await
    }

    async fn alarm_notes(&self, inquiry: &InquiryId) -> Result<Vec<AlarmNote>, JournalError> {
        self.of_inquiry(inquiry, |view, id| lineages::all_notes(view, &lineages::link(view, id)?.lineage))
            .await
    }

    async fn rounds(
        &self,
        inquiry: &InquiryId,
        step: usize,
        first: u32,
    ) -> Result<Vec<(u32, StepRecord)>, JournalError> {
        let attempts = self.attempts(inquiry, step, first..=u32::MAX, ATTEMPTS_AT_ONCE, false).await?;
        let mut rounds = Vec::new();
        let mut salvaged = Vec::new();
        for Attempted { round, is_final, mut record, .. } in attempts {
            // The trace of a call has only the readings that this call has salvaged.
            record.salvaged.retain(|one| !salvaged.contains(one));
            salvaged.append(&mut record.salvaged);
            if is_final {
                rounds.push((round, StepRecord { salvaged: std::mem::take(&mut salvaged), ..record }));
            }
        }
        Ok(rounds)
    }

    async fn latest_records(
        &self,
        id: &InquiryId,
        step: usize,
        count: usize,
    ) -> Result<Vec<StepRecord>, JournalError> {
        let attempts = self.attempts(id, step, 0..=u32::MAX, count, true).await?;
        Ok(attempts.into_iter().map(|one| one.record).collect())
    }

    async fn blocks(
        &self,
        inquiry: &InquiryId,
        from: Position,
    ) -> Result<Vec<(Position, Chunk)>, JournalError> {
        Ok(self.read_few(|store| log::blocks(&View::new(store)?, inquiry, from..log::END))?)
    }

    async fn backlog(&self, inquiry: &InquiryId, reader: Reader) -> Result<Backlog, JournalError> {
        self.of_inquiry(inquiry, move |view, id| log::backlog(view, id, reader)).await
    }

    async fn recorded_summaries(&self, inquiry: &InquiryId) -> Result<Vec<RecordedSummaries>, JournalError> {
        self.of_inquiry(inquiry, log::recorded_summaries).await
    }

    async fn chunks(&self, inquiry: &InquiryId, wanted: Chunks) -> Result<StoredReadings, JournalError> {
        self.of_inquiry(inquiry, move |view, id| series::chunks(view, id, &wanted)).await
    }

    async fn unsealed(&self, inquiry: &InquiryId) -> Result<Vec<SeriesChunk>, JournalError> {
        self.of_inquiry(inquiry, series::unsealed).await
    }

    fn key_name(&self, id: &str) -> Option<String> {
        self.registry().key(id).map(|key| key.name.clone())
    }

    async fn periods(
        &self,
        inquiry: &InquiryId,
        ends: Range<Timestamp>,
        limit: usize,
    ) -> Result<Vec<Period>, JournalError> {
        self.of_inquiry(inquiry, move |view, id| {
            let periods = lineages::periods(view, &lineages::link(view, id)?.lineage, &ends, limit)?;
            let listed = |period: Period| Period { artifacts: read::reports(period.artifacts), ..period };
            Ok(periods.into_iter().map(listed).collect())
        })
        .await
    }

    async fn period_finding(
        &self,
        inquiry: &InquiryId,
        until: Timestamp,
    ) -> Result<Option<PeriodFinding>, JournalError> {
        self.of_inquiry(inquiry, move |view, id| lineages::of_period(view, Table::PeriodFindings, id, until))
            .await
    }

    async fn period_readings(
        &self,
        inquiry: &InquiryId,
        until: Timestamp,
    ) -> Result<Option<Chunk>, JournalError> {
        self.of_inquiry(inquiry, move |view, id| lineages::of_period(view, Table::PeriodReadings, id, until))
            .await
    }
}
