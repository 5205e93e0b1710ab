//! A wrapper around a redb file that can be closed while other tasks still hold a reference to it.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;

use inquisitor_os::file::allocated_bytes;
use parking_lot::RwLock;
use redb::{
    CompactionError, CompactionMode, Database, ReadOnlyTable, ReadableDatabase as _, TableDefinition,
    TableError, WriteTransaction,
};
use tokio::sync::SetOnce;

use crate::error::{ConductorError, Result};
use crate::storage::files::none_if_missing;
use crate::storage::pages::{self, CheckedFile, parity_path};
use crate::storage::volume::Volume;

/// The minimum number of wasted bytes for which a file is compacted. A compaction may itself write about this
/// much, so it also needs this much free space.
pub(crate) const LITTLE: u64 = 2 << 20;
/// Files below this size are compacted only on a full volume.
pub(crate) const LARGE: u64 = 64 << 20;

/// A redb database, with the path of its file for error messages.
pub(crate) struct Store {
    path: PathBuf,
    // openraft's tasks may still hold the `Store` after a shutdown, but the file's lock must be released at
    // shutdown. So closing takes the database out of the `Option`.
    database: RwLock<Option<Database>>,
    pages: Arc<CheckedFile>,
    errors: Arc<Errors>,
}

/// Converts the errors of one file, also for readers that do not hold its [`Store`].
pub(crate) struct Errors {
    path: PathBuf,
    /// Why the file must be opened again. After an I/O error, redb refuses all work until then.
    first_failure: SetOnce<String>,
}

impl Errors {
    pub(crate) fn convert(&self, error: redb::Error) -> ConductorError {
        if matches!(error, redb::Error::Io(_) | redb::Error::PreviousIo) {
            self.fail(&error.to_string());
        }
        ConductorError::Database { path: self.path.clone(), source: Box::new(error) }
    }

    /// Makes [`Store::failed`] return.
    pub(crate) fn fail(&self, problem: &str) {
        let _ = self.first_failure.set(format!("{}: {problem}", self.path.display()));
    }
}

impl Store {
    /// Opens or creates the file. `cache` bounds what redb keeps in memory, in bytes.
    pub(crate) fn open(path: &Path, cache: usize) -> Result<Self> {
        let (database, pages) = pages::open(path, cache)?;
        let errors = Arc::new(Errors { path: path.to_owned(), first_failure: SetOnce::new() });
        Ok(Self { path: path.to_owned(), database: RwLock::new(Some(database)), pages, errors })
    }

    /// Deletes a file that is not open. Its parity goes first, because parity without a file means a lost file.
    pub(crate) fn remove(path: &Path) -> std::io::Result<()> {
        none_if_missing(std::fs::remove_file(parity_path(path)))?;
        none_if_missing(std::fs::remove_file(path)).map(drop)
    }

    pub(crate) fn pages(&self) -> &CheckedFile {
        &self.pages
    }

    /// Checks and repairs one stripe of the file. Returns `false` after the last stripe. Blocking.
    pub(crate) fn check_stripe(&self, stripe: usize) -> Result<bool> {
        // Holding the database keeps the file locked.
        self.with(|_| self.pages.check_stripe(stripe).map_err(ConductorError::io("check", &self.path)))
    }

    pub(crate) fn errors(&self) -> &Arc<Errors> {
        &self.errors
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// Returns a function that converts a redb error into a [`ConductorError`], and records the first I/O
    /// error.
    pub(crate) fn error<E: Into<redb::Error>>(&self) -> impl Fn(E) -> ConductorError {
        |error| self.errors.convert(error.into())
    }

    /// Waits until an I/O error has made the file unusable, and returns the error. The file must then be
    /// reopened.
    pub(crate) async fn failed(&self) -> String {
        self.errors.first_failure.wait().await.clone()
    }

    pub(crate) fn with<T>(&self, work: impl FnOnce(&Database) -> Result<T>) -> Result<T> {
        // A panic in another thread that held this lock does no harm, because redb protects its own data.
        let guard = self.database.read();
        work(guard.as_ref().ok_or(ConductorError::Closed)?)
    }

    /// Opens a table in a read transaction and passes it to `work`. Returns `None` if the table does not
    /// exist yet.
    pub(crate) fn read<K: redb::Key + 'static, V: redb::Value + 'static, T>(
        &self,
        table: TableDefinition<'_, K, V>,
        work: impl FnOnce(ReadOnlyTable<K, V>) -> Result<T>,
    ) -> Result<Option<T>> {
        self.with(|database| match database.begin_read().map_err(self.error())?.open_table(table) {
            Ok(table) => work(table).map(Some),
            Err(TableError::TableDoesNotExist(_)) => Ok(None),
            Err(error) => Err(self.error()(error)),
        })
    }

    /// Runs one write transaction; durable when this returns.
    pub(crate) fn write<T>(
        &self,
        commit: Commit,
        work: impl FnOnce(&WriteTransaction) -> Result<T>,
    ) -> Result<T> {
        self.with(|database| {
            let mut transaction = database.begin_write().map_err(self.error())?;
            match commit {
                Commit::Durable => {}
                Commit::DurableQuickRepair => transaction.set_quick_repair(true),
            }
            let value = work(&transaction)?;
            transaction.commit().map_err(self.error())?;
            Ok(value)
        })
    }

    pub(crate) fn size(&self) -> Result<u64> {
        std::fs::metadata(&self.path)
            .map(|metadata| metadata.len())
            .map_err(ConductorError::io("read", &self.path))
    }

    /// Compacts the file if its rows take up a third or less of its size on disk. `used` is the size of the
    /// rows in bytes. All other access waits during the compaction. Does nothing while a read transaction is
    /// open.
    ///
    /// redb reuses freed pages, but it returns only those at the end of the file to the file system. So a
    /// file may stay at its largest size. The threshold is a third because pages may be half empty, so even a
    /// file without free pages may be twice the size of its rows.
    pub(crate) fn compact_if_wasteful(&self, used: u64) -> Result<()> {
        let file = std::fs::metadata(&self.path).map_err(ConductorError::io("read", &self.path))?;
        let (begun, bytes, volume) = (Instant::now(), file.len(), Volume::of(&self.path)?);
        let matters = bytes >= LARGE || volume.obstacle().is_some();
        // Measure the file by its allocated blocks, but count at least half of its length, because a
        // compressing file system reports few blocks.
        let taken = allocated_bytes(&file).max(bytes / 2);
        if !matters || taken < 3 * used + LITTLE || volume.free < LITTLE {
            return Ok(());
        }
        let mut guard = self.database.write();
        match guard.as_mut().ok_or(ConductorError::Closed)?.compact(CompactionMode::Balanced) {
            Err(CompactionError::TransactionInProgress) => return Ok(()),
            compacted => compacted.map_err(self.error())?,
        };
        let (freed, took_s) = (bytes.saturating_sub(self.size()?), begun.elapsed().as_secs_f64());
        tracing::info!(file = %self.path.display(), bytes, freed, took_s, "free space was given back");
        Ok(())
    }

    /// Closes the file and frees its lock.
    pub(crate) fn close(&self) -> Result<()> {
        let mut guard = self.database.write();
        let Some(database) = guard.take() else { return Ok(()) };
        let closed = database.close().map_err(self.error());
        // If the parity is gone too, somebody has emptied the directory on purpose.
        if self.pages.is_deleted() && !self.path.exists() && parity_path(&self.path).exists() {
            self.pages.write_back().map_err(ConductorError::io("write", &self.path))?;
            tracing::warn!(file = %self.path.display(), "a deleted file was written again");
        }
        closed
    }
}

/// The kind of commit, which decides what a transaction writes in addition to its rows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Commit {
    /// A durable commit that writes no additional data.
    Durable,
    /// A durable commit that also writes the data with which redb can open the file after an unclean stop
    /// without scanning it.
    DurableQuickRepair,
}
