//! The traits that the conductor implements. The conductor turns each [`Command`] into a committed, deterministic change, and
//! callers only learn whether the change was accepted.

use std::collections::BTreeSet;
use std::ops::Range;

use async_trait::async_trait;
use inquisitor_attempts::{AttemptStore, JournalError, StepRecord};
use inquisitor_model::alarm::{Alarm, Pause, Watch};
use inquisitor_values::{InquiryId, TenantName, Timestamp, WatchId};
use serde::{Deserialize, Serialize};

use crate::command::{Applied, Command};
use crate::lineage::{
    AlarmNote, Chunk, Chunks, Lineage, Link, Period, PeriodFinding, SeriesChunk, StoredReadings,
};
use crate::log::{Backlog, Copies, Position, Reader, RecordedSummaries};
use crate::saved::{FailedCleanup, Saved};

/// The size and root hash of the ledger at one moment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = LedgerCheckpoint)]
pub struct Checkpoint {
    /// Number of entries.
    pub size: u64,
    /// The Merkle tree hash of the entries (RFC 6962), in lower-case hex.
    pub root: String,
}

/// The interface of the conductor that the engine uses.
#[async_trait]
pub trait Journal: AttemptStore + LineageStore {
    /// Commits a command. When this returns `Ok`, the change is durable and [`AttemptStore::inquiry`] shows
    /// it.
    ///
    /// Submitted inquiries and pushed rows are an exception. They are durable too, but are guaranteed to be
    /// visible immediately only on the member that drives inquiries.
    async fn propose(&self, command: Command) -> Result<Applied, JournalError>;

    /// Ids of the inquiries that have not ended, oldest first.
    async fn unfinished(&self) -> Result<Vec<InquiryId>, JournalError>;

    /// Returns the current size and root hash of the ledger.
    async fn checkpoint(&self) -> Result<Checkpoint, JournalError>;

    /// Whether the cluster is known to have only one tenant.
    fn has_one_tenant(&self) -> bool {
        false
    }

    /// Returns the public key for verifying the ledger's checkpoints, or `None` if there is no signing key.
    fn verifier_key(&self) -> Option<String> {
        None
    }

    /// Returns a tenant's cleanups that have failed and are not settled yet.
    ///
    /// # Errors
    /// If the store cannot be read.
    fn failed_cleanups(&self, tenant: &TenantName) -> Result<Vec<Saved<FailedCleanup>>, JournalError> {
        let _ = tenant;
        Ok(Vec::new())
    }

    /// Returns the time up to which the readings of a watch have arrived from its site, or are no longer waited for.
    ///
    /// # Errors
    /// If the store cannot be read.
    fn settled_until(&self, watch: &WatchId, site: &str, now: Timestamp) -> Result<Timestamp, JournalError> {
        let _ = (watch, site);
        Ok(now)
    }

    /// Like [`LineageStore::blocks`], for an inquiry that has a site.
    ///
    /// # Errors
    /// If the store cannot be read.
    fn copies(&self, inquiry: &InquiryId, from: Position) -> Result<Copies, JournalError> {
        let _ = (inquiry, from);
        Ok(Copies::default())
    }

    /// Like [`Self::copies`], but waits until there is a block.
    async fn await_copies(&self, inquiry: &InquiryId, from: Position) -> Result<Copies, JournalError> {
        let _ = (inquiry, from);
        std::future::pending().await
    }

    /// Returns the positions of the steps that failed to read the rows of an inbox and have not caught up since.
    async fn behind(&self, inquiry: &InquiryId) -> Result<Vec<usize>, JournalError> {
        let _ = inquiry;
        Ok(Vec::new())
    }

    /// Returns the positions of the steps for which rows wait in an inbox.
    async fn steps_with_rows(&self, inquiry: &InquiryId) -> Result<BTreeSet<usize>, JournalError> {
        let _ = inquiry;
        Ok(BTreeSet::new())
    }
}

/// Reads [lineages](crate::lineage). Each method takes the id of any inquiry of the lineage. Times are nanoseconds since the Unix
/// epoch.
#[async_trait]
pub trait LineageStore: Send + Sync {
    /// Returns the position of the inquiry in its lineage, and the state of that lineage.
    async fn lineage(&self, inquiry: &InquiryId) -> Result<(Link, Lineage), JournalError>;

    /// Returns the inquiry before this one in its lineage.
    async fn predecessor(&self, inquiry: &InquiryId) -> Result<Option<InquiryId>, JournalError> {
        let (link, _) = self.lineage(inquiry).await?;
        Ok(link.takeover.map(|takeover| takeover.predecessor))
    }

    /// Returns the inquiry that this one has taken over from, if an edit made it.
    async fn replaced(&self, inquiry: &InquiryId) -> Result<Option<InquiryId>, JournalError> {
        let (link, _) = self.lineage(inquiry).await?;
        Ok(link.replaced())
    }

    /// Returns the current alarm state of each topic, and the pauses that end after `since`.
    async fn watch(&self, inquiry: &InquiryId, since: Timestamp) -> Result<Watch, JournalError>;

    /// Returns the alarms and pauses that overlap the time from `from` to `until`, oldest first. An alarm that
    /// got a note in that time is included, because the report of its own period may have been closed before.
    async fn log(
        &self,
        inquiry: &InquiryId,
        from: Timestamp,
        until: Timestamp,
    ) -> Result<(Vec<Alarm>, Vec<Pause>), JournalError>;

    /// Returns the notes on all alarms of the lineage, ordered by alarm and then oldest first.
    async fn alarm_notes(&self, inquiry: &InquiryId) -> Result<Vec<AlarmNote>, JournalError>;

    /// The final records of the next few rounds of a step, from round `first` on. Empty if there are no more.
    async fn rounds(
        &self,
        inquiry: &InquiryId,
        step: usize,
        first: u32,
    ) -> Result<Vec<(u32, StepRecord)>, JournalError>;

    /// The records of the last `count` attempts at a step, newest first.
    async fn latest_records(
        &self,
        inquiry: &InquiryId,
        step: usize,
        count: usize,
    ) -> Result<Vec<StepRecord>, JournalError>;

    /// Returns the blocks that this very inquiry has appended to its log, from a position on.
    async fn blocks(
        &self,
        inquiry: &InquiryId,
        from: Position,
    ) -> Result<Vec<(Position, Chunk)>, JournalError>;

    /// Returns the checkpoint of one of this inquiry's readers, and the blocks that the reader has still to read. The
    /// archiver has a checkpoint from the inquiry's first block on.
    async fn backlog(&self, inquiry: &InquiryId, reader: Reader) -> Result<Backlog, JournalError>;

    /// Returns the summaries in the records of an inquiry from before data format 13.
    async fn recorded_summaries(&self, inquiry: &InquiryId) -> Result<Vec<RecordedSummaries>, JournalError>;

    /// Returns the chunks of archived readings that `wanted` selects.
    async fn chunks(&self, inquiry: &InquiryId, wanted: Chunks) -> Result<StoredReadings, JournalError>;

    /// The appended chunks after the last sealed one, oldest first.
    async fn unsealed(&self, inquiry: &InquiryId) -> Result<Vec<SeriesChunk>, JournalError>;

    /// The name of the key with this id.
    fn key_name(&self, id: &str) -> Option<String>;

    /// At most `limit` closed periods whose ends lie in `ends`, newest first.
    async fn periods(
        &self,
        inquiry: &InquiryId,
        ends: Range<Timestamp>,
        limit: usize,
    ) -> Result<Vec<Period>, JournalError>;

    /// The finding of the period that ends at `until`.
    async fn period_finding(
        &self,
        inquiry: &InquiryId,
        until: Timestamp,
    ) -> Result<Option<PeriodFinding>, JournalError>;

    /// The readings of the period that ends at `until`, unless they were removed.
    async fn period_readings(
        &self,
        inquiry: &InquiryId,
        until: Timestamp,
    ) -> Result<Option<Chunk>, JournalError>;
}
