//! Reads all of a member's data again, in the background and on request, and reports what is damaged.

use std::collections::HashSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::BoxFuture;
use inquisitor_journal::JournalError;
use inquisitor_ledger::Hash;
use inquisitor_values::Timestamp;
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};

use super::Conductor;
use crate::cluster::node::{MemberStage, Originals};
use crate::error::{Result, chain};
use crate::state::damage::{LostBlob, describe};
use crate::state::file::FileReader;
use crate::state::rows::View;
use crate::storage::blocking::blocking;
use crate::storage::database::Store;
use crate::storage::format::{MARKER, marked, repair_marker};
use crate::storage::key_file::{KEY_FILE, repair_key};
use crate::storage::pages::STRIPE_BYTES;
use crate::storage::spare;

/// The time from the end of one check to the start of the next.
const CHECK_EVERY: Duration = Duration::from_secs(24 * 3600);
/// How often a member asks the others for its lost blobs, and tries a failed check again.
const RETRY_EVERY: Duration = Duration::from_secs(60);
/// How often a member looks whether its databases are still in their place.
const FILES_POLL: Duration = Duration::from_secs(5);
/// How often a check looks whether the member has joined its cluster.
const JOINED_POLL: Duration = Duration::from_secs(1);
/// The rate of a check in the background. It leaves most of an SD card's speed to the host, and covers 330 GiB a day.
const BYTES_PER_SECOND: u64 = 4 << 20;
/// A smaller file counts as this large, which bounds the number of seeks.
const MIN_FILE_BYTES: u64 = 64 << 10;

/// The condition of a member's stored data.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StorageReport {
    /// The blobs of which no sound copy was found.
    pub lost_blobs: Vec<LostBlob>,
    /// The number of pages in the log and the state that are damaged beyond repair.
    pub lost_pages: u64,
    /// The number of pages and files that were repaired since the conductor was opened.
    pub repairs: u64,
    /// When the last complete check ended.
    pub last_check: Option<Timestamp>,
    /// Why the last check did not come to its end.
    pub failure: Option<String>,
    /// Whether a requested check has not ended yet.
    pub is_checking: bool,
}

impl StorageReport {
    /// Returns whether any damage is known that was not repaired.
    pub fn is_damaged(&self) -> bool {
        !self.lost_blobs.is_empty() || self.lost_pages > 0
    }
}

#[derive(Clone, Default)]
struct Progress {
    /// The number of requests for a check.
    requested: u64,
    /// The number of requests that came before the last check began.
    served: u64,
    last_check: Option<Timestamp>,
    failure: Option<String>,
}

impl Progress {
    fn is_requested(&self) -> bool {
        self.requested > self.served
    }
}

/// The state of the checks.
pub(super) struct Checks {
    /// Whether the ledger's key comes from the data directory.
    pub(super) has_key_file: bool,
    progress: watch::Sender<Progress>,
    repaired_files: AtomicU64,
    /// The descriptions of lost blobs are kept, because finding them reads much of the state.
    described: Arc<Mutex<Vec<LostBlob>>>,
}

impl Checks {
    pub(super) fn new(has_key_file: bool, repaired_files: u64) -> Self {
        Self {
            has_key_file,
            progress: watch::Sender::default(),
            repaired_files: repaired_files.into(),
            described: Arc::default(),
        }
    }

    /// Waits for this time, or until a check is requested. Returns whether one is requested.
    async fn pause(&self, time: Duration) -> bool {
        let mut progress = self.progress.subscribe();
        timeout(time, progress.wait_for(Progress::is_requested).map(drop)).await.is_ok()
    }

    /// Bounds the rate of a check, after it has read this many bytes.
    async fn pace(&self, bytes: u64) {
        self.pause(Duration::from_secs_f64(bytes.max(MIN_FILE_BYTES) as f64 / BYTES_PER_SECOND as f64)).await;
    }
}

impl Conductor {
    /// Checks all data now, then once a day, and after each [`Self::request_check`]. Never returns. A damaged blob is
    /// taken from `originals` or from another member.
    pub fn keep_checking(&self, originals: Originals) -> BoxFuture<'_, ()> {
        self.node.originals.get_or_init(|| originals);
        Box::pin(async move {
            tokio::join!(self.repeat_checks(), self.watch_files());
        })
    }

    async fn watch_files(&self) {
        loop {
            sleep(FILES_POLL).await;
            self.reopen_if_that_helps();
        }
    }

    async fn repeat_checks(&self) {
        loop {
            let requested = self.checks.progress.borrow().requested;
            let failure = self.check_all().await.err().map(|error| chain(&error));
            let mut next = Instant::now() + CHECK_EVERY;
            if let Some(error) = &failure {
                tracing::warn!(error, "the check of the stored data has failed, and is tried again");
                next = Instant::now() + RETRY_EVERY;
            }
            self.checks.progress.send_modify(|progress| {
                progress.served = requested;
                if failure.is_none() {
                    progress.last_check = Some(Timestamp::now());
                }
                progress.failure = failure;
            });
            while !self.checks.pause(RETRY_EVERY).await && Instant::now() < next {
                if !self.is_alone() {
                    // These blobs stay lost if the attempt fails.
                    let _ = self.check_blobs(Vec::from_iter(self.node.blobs.lost())).await;
                }
            }
        }
    }

    /// Makes [`Self::keep_checking`] read all data now, at full speed.
    pub fn request_check(&self) {
        self.checks.progress.send_modify(|progress| progress.requested += 1);
    }

    /// Returns the damage that reads and checks have found.
    ///
    /// # Errors
    /// If the state cannot be read.
    pub fn storage_report(&self) -> BoxFuture<'_, Result<StorageReport>> {
        Box::pin(async move {
            let progress = self.checks.progress.borrow().clone();
            let mut report = StorageReport {
                lost_blobs: self.lost_blobs().await?,
                lost_pages: 0,
                repairs: self.node.blobs.repaired() + self.checks.repaired_files.load(Ordering::Relaxed),
                last_check: progress.last_check,
                is_checking: progress.is_requested(),
                failure: progress.failure,
            };
            for store in self.stores() {
                report.lost_pages += store.pages().lost_pages();
                report.repairs += store.pages().repaired_pages();
            }
            Ok(report)
        })
    }

    fn stores(&self) -> [&Store; 2] {
        [&self.log.store, self.node.state.file()]
    }

    async fn lost_blobs(&self) -> Result<Vec<LostBlob>> {
        let blobs = self.node.blobs.clone();
        if blobs.lost().is_empty() {
            return Ok(Vec::new());
        }
        let described = self.checks.described.clone();
        self.read(move |store| {
            let mut described = described.lock();
            let lost = blobs.lost();
            let file = Arc::new(FileReader::new(store.file())?);
            let mut undescribed = HashSet::new();
            for digest in lost {
                if file.names(&digest.0)? {
                    undescribed.insert(digest);
                } else {
                    blobs.forget_loss(&digest);
                }
            }
            described.retain(|lost| undescribed.remove(&lost.digest));
            described.extend(describe(&View::of_file(file)?, undescribed)?);
            Ok(described.clone())
        })
        .await
    }

    async fn check_all(&self) -> Result<(), JournalError> {
        self.check_small_files().await?;
        let log = self.log.clone();
        self.check_pages(move |stripe| log.store.check_stripe(stripe)).await?;
        let state = self.node.state.clone();
        self.check_pages(move |stripe| state.file().check_stripe(stripe)).await?;
        self.reopen_if_that_helps();
        // A member that is still joining does not know yet which blobs it should have.
        while self.node.stage() != MemberStage::Member && !self.checks.pause(JOINED_POLL).await {}
        let named = self.read(|store| store.flushed_if_room()?.named()).await?;
        let named = Vec::from_iter(named.into_iter().map(Hash));
        let blobs = self.node.blobs.clone();
        let present: HashSet<Hash> = blocking(move || blobs.all()).await?.into_iter().collect();
        let missing = named.iter().filter(|digest| !present.contains(digest)).count();
        if missing > 0 {
            tracing::warn!(missing, "blobs are missing, so this member looks for other copies");
        }
        drop(present);
        self.check_blobs(named).await
    }

    fn reopen_if_that_helps(&self) {
        for store in self.stores() {
            // Closing writes a deleted file back, and opening replaces a damaged one from the other members. A single
            // host has no such copy, so it goes on for as long as it needs none of the lost pages.
            if store.pages().is_deleted() || matches!(store.path().try_exists(), Ok(false)) {
                store.errors().fail("the file was deleted or moved");
            } else if store.pages().lost_pages() > 0 && self.members().len() > 1 {
                store.errors().fail("pages are damaged beyond repair");
            }
        }
    }

    async fn check_small_files(&self) -> Result<()> {
        let dir = self.files.dir.clone();
        let has_key_file = self.checks.has_key_file;
        let repaired = blocking(move || {
            let mut repaired = u64::from(repair_marker(&dir)?);
            // A marker that this release cannot read must not replace the spare copy.
            marked(&dir)?;
            spare::renew(&dir.join(MARKER));
            if has_key_file {
                repaired += u64::from(repair_key(&dir)?);
                spare::renew(&dir.join(KEY_FILE));
            }
            Ok(repaired)
        });
        self.checks.repaired_files.fetch_add(repaired.await?, Ordering::Relaxed);
        Ok(())
    }

    async fn check_pages(
        &self,
        check_stripe: impl Fn(usize) -> Result<bool> + Clone + Send + 'static,
    ) -> Result<()> {
        for stripe in 0.. {
            let check_stripe = check_stripe.clone();
            if !blocking(move || check_stripe(stripe)).await? {
                break;
            }
            self.checks.pace(STRIPE_BYTES).await;
        }
        Ok(())
    }

    async fn check_blobs(&self, digests: Vec<Hash>) -> Result<(), JournalError> {
        for digest in digests {
            let checked = self.node.verify_blob(digest).await;
            if matches!(checked, Err(ref error) if !matches!(error, JournalError::Damaged { .. })) {
                // A member may lack a blob that a majority has. So the blob counts as lost only if a majority answers
                // and the blob still cannot be had.
                self.node.linearize().await?;
                if self.node.verify_blob(digest).await.is_err() {
                    self.node.note_loss(digest).await?;
                }
            }
            self.checks.pace(checked.unwrap_or(0)).await;
        }
        Ok(())
    }
}
