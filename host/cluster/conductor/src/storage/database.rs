//! A wrapper around a redb file that can be closed while other tasks still hold a reference to it.

use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::time::Instant;

use parking_lot::RwLock;
use redb::{
    CompactionError, Database, DatabaseError, ReadOnlyTable, ReadableDatabase as _, TableDefinition,
    TableError, WriteTransaction,
};
use tokio::sync::SetOnce;

use crate::error::{ConductorError, Result};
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
    /// The first I/O error. After it, redb refuses all work until the file is opened again.
    failure: SetOnce<String>,
}

impl Store {
    /// Opens or creates the file. `cache` bounds what redb keeps in memory, in bytes.
    pub(crate) fn open(path: &Path, cache: usize) -> Result<Self> {
        let file = path.to_owned();
        let mut builder = Database::builder();
        builder.set_cache_size(cache);
        builder.set_repair_callback(move |session| {
            tracing::info!(file = %file.display(), progress = session.progress(), "checking a file after an unclean stop");
        });
        let database = builder.create(path).map_err(|error| match error {
            DatabaseError::DatabaseAlreadyOpen => {
                ConductorError::InUse { dir: path.parent().unwrap_or(path).to_owned() }
            }
            DatabaseError::UpgradeRequired(found) => ConductorError::damaged(
                path.display().to_string(),
                format!("it is a redb file of the old format {found}, which this program never wrote"),
            ),
            other => ConductorError::Database { path: path.to_owned(), source: Box::new(other.into()) },
        })?;
        Ok(Self { path: path.to_owned(), database: RwLock::new(Some(database)), failure: SetOnce::new() })
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// Returns a function that converts a redb error into a [`ConductorError`], and records the first I/O
    /// error.
    pub(crate) fn error<E: Into<redb::Error>>(&self) -> impl Fn(E) -> ConductorError {
        move |error| {
            let error = error.into();
            if matches!(error, redb::Error::Io(_) | redb::Error::PreviousIo) {
                let _ = self.failure.set(format!("{}: {error}", self.path.display()));
            }
            ConductorError::Database { path: self.path.clone(), source: Box::new(error) }
        }
    }

    /// Waits until an I/O error has made the file unusable, and returns the error. The file must then be
    /// reopened.
    pub(crate) async fn failed(&self) -> String {
        self.failure.wait().await.clone()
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
        let taken = (file.blocks() * 512).max(bytes / 2);
        if !matters || taken < 3 * used + LITTLE || volume.free < LITTLE {
            return Ok(());
        }
        let mut guard = self.database.write();
        match guard.as_mut().ok_or(ConductorError::Closed)?.compact() {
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
        database.close().map_err(self.error())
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
