//! Queries that the `Journal` trait does not cover: lists, the ledger and its proofs, subscriptions, and the
//! status of this member.

use std::io::Write;
use std::ops::RangeInclusive;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::sync::Arc;

use inquisitor_journal::{Attempted, Inquiry, JournalError, StepRecord};
use inquisitor_ledger::{Checkpoint, Hash};
use inquisitor_manifest::plan::Plan;
use inquisitor_values::{DataFormat, Digest, InquiryId, TenantName, Timestamp, WatchId};
use openraft::ServerState;
use serde::{Deserialize, Serialize};
use tokio::sync::{broadcast, watch};

use super::{Conductor, MemberStatus};
use crate::cluster::identity::show_id;
use crate::cluster::node::Running;
use crate::command::facts::number;
use crate::error::{ConductorError, Result};
use crate::raft::Metrics;
use crate::state::apply::progress::Gathered;
use crate::state::head::Head;
use crate::state::list::{self, InquiryFilter, Page, Summary};
use crate::state::read::{self, Small, StoredFinding};
use crate::state::record::Removed;
use crate::state::registry::Registry;
use crate::state::rows::{ReadRows as _, View};
use crate::state::store::StateStore;
use crate::state::table::Table;
use crate::storage::blocking::panicked;
use crate::storage::volume::Volume;

/// Lists of up to this many rows are read on the calling task, without a blocking thread.
const FEW_ROWS: usize = 64;

/// The Raft status that a member reports about itself.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RaftStatus {
    /// The member's human-readable name.
    pub name: String,
    /// Id in the cluster, 16 hexadecimal digits.
    pub node_id: String,
    /// The cluster's id; empty before there is one.
    pub cluster: String,
    /// The member's role: `leader`, `follower`, `candidate`, `learner` or `shutdown`. The role is `joining`
    /// until the member has found the others. A leader that has lost contact with its majority is reported as
    /// a `candidate`.
    pub role: String,
    /// Whether there is a leader that this member has heard from recently.
    pub has_leader: bool,
    /// Milliseconds since this member last heard from its leader or, if it is the leader, from a majority.
    pub last_contact_ms: Option<u64>,
    /// All members, sorted by name.
    pub members: Vec<MemberStatus>,
    /// The problems that keep this member from working. Empty if there are none.
    pub obstacles: Vec<String>,
    /// The current term.
    pub term: u64,
    /// Id of the leader, if one is known.
    pub leader: Option<String>,
    /// Index of the last log entry.
    pub last_log_index: Option<u64>,
    /// Index of the last log entry applied.
    pub applied_index: Option<u64>,
    /// Index of the last log entry that the latest snapshot includes.
    pub snapshot_index: Option<u64>,
    /// Index of the last entry that was purged from the log.
    pub purged_index: Option<u64>,
    /// A hash over all writes to the state up to `applied_index`. If two members have the same index and
    /// different hashes, their states have diverged.
    pub state_hash: String,
    /// The cluster's data format. A member can be rolled back to any release that reads this format.
    #[serde(default = "unannounced_format")]
    pub data_format: u16,
    /// The newest data format that this member reads.
    #[serde(default = "unannounced_format")]
    pub newest_format: u16,
}

/// The data format that is assumed for a host whose status reports none.
fn unannounced_format() -> u16 {
    DataFormat::UNNAMED.0
}

/// How much is stored on this member.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize)]
pub struct StoreSizes {
    /// The number of ledger entries.
    pub ledger_entries: u64,
    /// Bytes of the Raft log's file.
    pub log_bytes: u64,
    /// The approximate size of the entries in the log file. Until the first purge after startup, this is the
    /// size of the whole file.
    pub log_used_bytes: u64,
    /// Bytes of the applied state's file.
    pub state_bytes: u64,
    /// The bytes that rows occupy in the state's file.
    pub state_used_bytes: u64,
    /// The part of `state_used_bytes` that is never removed: the ledger, and the data needed to find and
    /// prove its entries.
    pub ledger_bytes: u64,
    /// Bytes of all blobs.
    pub blob_bytes: u64,
    /// Number of blobs.
    pub blobs: u64,
    /// The total number of inquiries that were ever submitted.
    pub inquiries: u64,
    /// The number of inquiries that have not ended.
    pub unfinished: u64,
    /// The size and free space of the volume that holds the data directory.
    pub volume: Volume,
}

/// Queries. Unless documented otherwise, they fail only if the state cannot be read.
impl Conductor {
    /// Returns this member's Raft status.
    pub async fn status(&self) -> Result<RaftStatus> {
        let head = self.read_few(read::head)?;
        let running = self.node.running();
        let metrics = running.map_or_else(|| Metrics::new_initial(0), Running::metrics);
        let role = match (running, metrics.state) {
            (None, _) => "joining",
            (_, ServerState::Learner) => "learner",
            (_, ServerState::Follower) => "follower",
            (_, ServerState::Candidate) => "candidate",
            (Some(running), ServerState::Leader) if !self.has_leader(running) => "candidate",
            (_, ServerState::Leader) => "leader",
            (_, ServerState::Shutdown) => "shutdown",
        };
        let identity = self.identity();
        let cluster = *self.node.published.cluster.borrow();
        Ok(RaftStatus {
            name: identity.name,
            node_id: show_id(identity.node_id),
            cluster: cluster.map(|cluster| cluster.to_string()).unwrap_or_default(),
            has_leader: running.is_some_and(|running| self.has_leader(running)),
            last_contact_ms: self.staleness().last_contact_ms,
            members: self.members(),
            obstacles: self.obstacles(),
            role: role.to_owned(),
            term: metrics.current_term,
            leader: running.and_then(|running| self.named_leader(running)).map(show_id),
            last_log_index: metrics.last_log_index,
            applied_index: head.applied.map(|id| id.index),
            snapshot_index: metrics.snapshot.map(|id| id.index),
            purged_index: metrics.purged.map(|id| id.index),
            state_hash: head.state_hash.to_string(),
            data_format: self.node.format().0,
            newest_format: self.node.newest_format().0,
        })
    }

    /// Returns the tenants, keys and uploaded plugins as applied on this member. The call is cheap, so call
    /// it again for each request.
    pub fn registry(&self) -> Arc<Registry> {
        self.node.published.registry.borrow().clone()
    }

    /// Subscribes to the number of ledger entries that this member has applied. The number changes only after
    /// the rows that the new entries describe can be read.
    pub fn subscribe(&self) -> watch::Receiver<u64> {
        self.node.published.ledger.subscribe()
    }

    /// Subscribes to gathered entries. A gathered entry records an event in a later round of a continuous
    /// inquiry, and one ledger entry summarizes many of them. Each entry is sent when this member applies it.
    /// A slow receiver misses some entries.
    pub fn gathered(&self) -> broadcast::Receiver<Gathered> {
        self.node.published.gathered.subscribe()
    }

    /// Returns the canonical bytes of the entries that a `rounds-recorded` ledger entry summarizes, in order.
    /// The result has `count` entries starting at number `first`, or fewer if some have been removed.
    pub async fn gathered_entries(&self, id: &InquiryId, first: u64, count: u64) -> Result<Vec<Vec<u8>>> {
        let id = id.to_owned();
        self.read(move |store| read::gathered_entries(store, &id, first, count)).await
    }

    /// Counts the inquiries of the same tenant that were submitted before this one and are still queued.
    /// Examines at most [`crate::MAX_PAGE`] unfinished inquiries.
    pub async fn queued_before(&self, inquiry: &Summary) -> Result<usize> {
        let inquiry = inquiry.clone();
        self.read(move |store| list::queued_before(store, &inquiry)).await
    }

    /// Returns a page of inquiries that pass the filter, newest first. The page has at most `limit`
    /// inquiries, and at most [`crate::MAX_PAGE`]. With `before`, it has only inquiries that were submitted
    /// before the one with that sequence number.
    ///
    /// One read examines about [`crate::MAX_PAGE_SCAN`] inquiries, and the first read that finds any ends the page. So a
    /// page may hold fewer than `limit` inquiries, but only the last page may be empty.
    pub async fn inquiries(
        &self,
        filter: &InquiryFilter,
        mut before: Option<u64>,
        limit: usize,
    ) -> Result<Page<Summary>> {
        if limit <= FEW_ROWS && !filter.is_narrow() {
            return self.read_few(|store| list::list(store, filter, before, limit));
        }
        loop {
            let filter = filter.clone();
            let page = self.read(move |store| list::list(store, &filter, before, limit)).await?;
            if !page.items.is_empty() || page.next.is_none() {
                return Ok(page);
            }
            before = page.next;
        }
    }

    /// Returns the summary that lists show for an inquiry, or `None` if the inquiry does not exist. Reads
    /// only one row.
    pub async fn summary(&self, id: &InquiryId) -> Result<Option<Summary>> {
        self.read_few(|store| list::summary(store, id))
    }

    /// Returns the newest inquiry of each lineage that has a closed period or a signature, running or not.
    pub async fn signable(&self, filter: InquiryFilter) -> Result<Vec<Summary>> {
        self.read(move |store| crate::state::signable::inquiries(store, &filter)).await
    }

    /// Returns the record of an inquiry's removal, or `None` if the inquiry was not removed.
    pub async fn removed(&self, id: &InquiryId) -> Result<Option<Removed>> {
        self.read_few(|store| read::removed(store, Table::RemovedInquiries, id))
    }

    /// Why the readings of an inquiry were removed; `None` if they were not.
    pub async fn removed_readings(&self, id: &InquiryId) -> Result<Option<Removed>> {
        self.read_few(|store| read::removed(store, Table::RemovedReadings, id))
    }

    /// Returns at most `limit` inquiries of a tenant that ended before `before` and still have their
    /// readings, in the order of submission.
    pub async fn with_old_readings(
        &self,
        tenant: &TenantName,
        before: Timestamp,
        limit: usize,
    ) -> Result<Vec<InquiryId>> {
        let tenant = tenant.clone();
        self.read(move |store| list::with_old_readings(store, &tenant, before, limit)).await
    }

    /// Returns a tenant's expired inquiries, at most `limit`, ordered by their end. An ended inquiry has
    /// expired if it is not among the `keep` that ended last, or if it ended before `before`.
    pub async fn expired(
        &self,
        tenant: &TenantName,
        keep: Option<usize>,
        before: Option<Timestamp>,
        limit: usize,
    ) -> Result<Vec<InquiryId>> {
        let tenant = tenant.clone();
        self.read(move |store| list::expired(store, &tenant, keep, before, limit)).await
    }

    /// Returns the unfinished inquiries that were started from files in the host's manifest directory, oldest
    /// first.
    pub async fn declared(&self) -> Result<Vec<Summary>> {
        self.read(list::declared).await
    }

    /// Returns a tenant's most recent inquiries, together with the newest unfinished inquiry of each of its
    /// manifests. Each of the two groups has at most `limit` inquiries. The combined list is sorted newest
    /// first.
    pub async fn recent(&self, tenant: &TenantName, limit: usize) -> Result<Vec<Summary>> {
        let tenant = tenant.clone();
        self.read(move |store| list::recent(store, &tenant, limit)).await
    }

    /// Returns the inquiry that a tenant created with this idempotency key and this manifest digest, as far
    /// as this member knows.
    pub fn made_by(
        &self,
        tenant: &TenantName,
        key: &str,
        manifest_digest: &str,
    ) -> Result<Option<InquiryId>> {
        let key = crate::command::facts::idempotency(tenant, key)?;
        let made = self.read_few(|store| read::made_by(store, &key))?;
        Ok(made.filter(|made| made.manifest_digest == manifest_digest).map(|made| made.inquiry))
    }

    /// The newest unfinished inquiry of a tenant's manifest, if there is one.
    pub fn running_of(&self, watch: &WatchId) -> Result<Option<InquiryId>> {
        Ok(self.all_running_of(watch, 1)?.pop())
    }

    /// At most `limit` unfinished inquiries of a manifest, newest first.
    pub fn all_running_of(&self, watch: &WatchId, limit: usize) -> Result<Vec<InquiryId>> {
        self.read_few(|store| list::running(store, watch, limit))
    }

    /// Returns the index and canonical bytes of each ledger entry, starting at index `from`. Returns at most
    /// `limit` entries, and never more than [`crate::MAX_PAGE`].
    pub async fn ledger_entries(&self, from: u64, limit: usize) -> Result<Vec<(u64, Vec<u8>)>> {
        if limit <= FEW_ROWS {
            return self.read_few(|store| read::ledger_entries(store, from, limit));
        }
        self.read(move |store| read::ledger_entries(store, from, limit)).await
    }

    /// Returns the index and canonical bytes of each ledger entry of one inquiry, starting at index `from`.
    /// Returns at most `limit` entries, and never more than [`crate::MAX_PAGE`]. The result is empty if there
    /// is no such inquiry.
    pub async fn inquiry_entries(
        &self,
        id: &InquiryId,
        from: u64,
        limit: usize,
    ) -> Result<Vec<(u64, Vec<u8>)>> {
        if limit <= FEW_ROWS {
            return self.read_few(|store| read::inquiry_entries(store, id, from, limit));
        }
        let id = id.to_owned();
        self.read(move |store| read::inquiry_entries(store, &id, from, limit)).await
    }

    /// Returns the index and canonical bytes of each ledger entry of one inquiry before index `before`,
    /// newest first. Returns at most `limit` entries, and never more than 64.
    pub async fn last_entries(
        &self,
        id: &InquiryId,
        before: u64,
        limit: usize,
    ) -> Result<Vec<(u64, Vec<u8>)>> {
        self.read_few(|store| read::last_entries(store, id, before, limit.min(FEW_ROWS)))
    }

    /// Lets the cache of decoded plans grow to `max_bytes`. Lists read the plan of each running watch, so all of these
    /// should fit.
    pub fn cache_plans(&self, max_bytes: usize) {
        self.node.state.plans.grow_to(max_bytes);
    }

    /// Reads the plan of an inquiry and converts it with `make`, both on one blocking thread.
    pub async fn plan_into<T: Send + 'static>(
        &self,
        id: &InquiryId,
        make: impl FnOnce(Plan) -> T + Send + 'static,
    ) -> Result<Option<T>> {
        let id = id.to_owned();
        self.read(move |store| Ok(read::plan(store, &id)?.map(make))).await
    }

    /// Returns the record of one attempt, identified by step, round and attempt number. Returns `None` if no
    /// such record is stored.
    pub fn record(&self, id: &InquiryId, attempt: (u32, u32, u32)) -> Result<Option<StepRecord>> {
        self.read_few(|store| read::record(store, id, attempt))
    }

    /// Returns the outcomes of at most `limit` attempts at a step in these rounds. The oldest attempt comes
    /// first, or the newest if `backwards` is set.
    pub async fn attempts(
        &self,
        id: &InquiryId,
        step: usize,
        rounds: RangeInclusive<u32>,
        limit: usize,
        backwards: bool,
    ) -> Result<Vec<Attempted>> {
        let id = id.to_owned();
        let step = number("step", step)?;
        self.read(move |store| read::attempts(store, &id, step, &rounds, limit, backwards)).await
    }

    /// Returns the attempts at a step that are kept beyond its history, oldest first. These are its latest rounds
    /// that failed or opened an alarm, and the rounds that a replay needs before them.
    pub async fn kept_attempts(&self, id: &InquiryId, step: usize) -> Result<Vec<Attempted>> {
        let id = id.to_owned();
        let step = number("step", step)?;
        self.read(move |store| read::kept_attempts(store, &id, step)).await
    }

    /// Returns the latest round of a step that has opened an alarm.
    pub async fn alarm_round(&self, id: &InquiryId, step: usize) -> Result<Option<Attempted>> {
        let id = id.to_owned();
        let step = number("step", step)?;
        self.read(move |store| read::alarm_round(store, &id, step)).await
    }

    /// Names and digests of the reports of an inquiry; empty if it has not concluded.
    pub async fn artifacts(&self, id: &InquiryId) -> Result<Vec<(String, Digest)>> {
        self.read_few(|store| read::artifacts(store, id))
    }

    /// Returns the bytes of one of the reports that [`Self::artifacts`] lists.
    ///
    /// # Errors
    /// If the report is stored as a blob that no member has.
    pub async fn artifact(&self, id: &InquiryId, digest: &Digest) -> Result<Vec<u8>, JournalError> {
        match self.read_few(|store| read::inline_reports(store, id))?.remove(digest) {
            Some(report) => Ok(report.into_bytes()),
            None => self.node.blob(digest).await,
        }
    }

    /// The last finding of an inquiry, as it is stored; `None` if there is none.
    pub async fn finding(&self, id: &InquiryId) -> Result<Option<StoredFinding>> {
        self.read_few(|store| read::finding(store, id))
    }

    /// How much is stored on this member. Cheap enough for every scrape of metrics.
    pub async fn sizes(&self) -> Result<StoreSizes> {
        let log = self.files.log.clone();
        let state = self.files.state.clone();
        let blobs = self.node.blobs.totals();
        let log_used = self.log.used();
        self.read(move |store| {
            let size = |path: &Path| {
                std::fs::metadata(path).map(|file| file.len()).map_err(ConductorError::io("read", path))
            };
            let view = View::new(store)?;
            let head = Head::read(&view)?;
            let log_bytes = size(&log)?;
            let state_bytes = size(&state)?;
            let rows = store.row_bytes()?;
            Ok(StoreSizes {
                ledger_entries: head.size,
                log_bytes,
                log_used_bytes: log_used.min(log_bytes),
                state_bytes,
                state_used_bytes: rows.all,
                ledger_bytes: rows.ledger,
                blob_bytes: blobs.bytes,
                blobs: blobs.blobs,
                inquiries: head.next_sequence,
                unfinished: view.count(Table::Unfinished)?,
                volume: Volume::of(&log)?,
            })
        })
        .await
    }

    /// Returns the checkpoint that the ledger had when it held `size` entries.
    ///
    /// # Errors
    /// If the ledger has fewer than `size` entries, or the state cannot be read.
    pub async fn checkpoint_at(&self, size: u64) -> Result<Checkpoint> {
        self.read_few(|store| read::checkpoint_at(store, size))
    }

    /// Returns the proof that the entry at `index` is among the first `size` entries of the ledger.
    /// [`inquisitor_ledger::verify_inclusion`] checks such a proof.
    ///
    /// # Errors
    /// If the ledger has no such entry or size, or the state cannot be read.
    pub async fn inclusion_proof(&self, index: u64, size: u64) -> Result<Vec<Hash>> {
        self.read_few(|store| read::inclusion(store, index, size))
    }

    /// Returns the proof that the ledger of `from` entries is a prefix of the ledger of `to` entries, for
    /// [`inquisitor_ledger::verify_consistency`].
    ///
    /// # Errors
    /// When the ledger never had these sizes, or the state cannot be read.
    pub async fn consistency_proof(&self, from: u64, to: u64) -> Result<Vec<Hash>> {
        self.read_few(|store| read::consistency(store, from, to))
    }

    /// Writes the whole ledger to `out` as JSON lines, followed by the checkpoint.
    /// [`inquisitor_ledger::verify_export`] checks such an export. Blocking.
    ///
    /// # Errors
    /// If the state cannot be read, or writing to `out` fails.
    pub fn export_ledger(&self, out: &mut dyn Write) -> Result<Checkpoint> {
        read::export(&self.node.state, out)
    }

    /// Reads an inquiry and converts it with `make`. Returns `None` if there is no such inquiry. Unless the
    /// inquiry is small, both happen on one blocking thread, because thousands of steps take long to read and
    /// to convert.
    pub async fn inquiry_into<T: Send + 'static>(
        &self,
        id: &InquiryId,
        make: impl FnOnce(Inquiry) -> T + Send + 'static,
    ) -> Result<Option<T>> {
        if let Small::Read(inquiry) = self.read_few(|store| read::small_inquiry(store, id))? {
            return Ok(inquiry.map(|inquiry| make(*inquiry)));
        }
        let id = id.to_owned();
        self.read(move |store| Ok(read::inquiry(store, &id)?.map(make))).await
    }

    /// The current checkpoint of the ledger.
    pub fn ledger_checkpoint(&self) -> Result<Checkpoint> {
        self.read_few(read::checkpoint)
    }

    /// Reads a few rows on the calling task. The rows are usually in memory, so this is faster than switching
    /// to a blocking thread.
    pub(super) fn read_few<T>(&self, read: impl FnOnce(&StateStore) -> Result<T>) -> Result<T> {
        // redb may panic on a damaged file. Turn the panic into an error, as happens for reads on a blocking
        // thread.
        catch_unwind(AssertUnwindSafe(|| read(&self.node.state)))
            .unwrap_or_else(|panic| Err(panicked(&*panic)))
    }
}
