//! Stores the rows of the applied state. The newest rows are in memory, and the others are in a redb file.
//!
//! Commands are applied in memory, which takes microseconds each. The file is written rarely, with many rows
//! at once. Nothing is lost in a crash, because rows that were not yet in the file are applied again from the
//! log. The log is durable before anything is applied, and is never purged beyond what the file holds
//! ([`crate::state::snapshot`]). etcd keeps its state in the same way.
//!
//! Using non-durable redb transactions instead of keeping rows in memory would save 300 lines. In a
//! measurement with them, a host accepted 5 to 44 % fewer submissions per second
//! (`cargo xtask bench server`), because each commit creates new pages for all its tables.
//!
//! [`StateStore::write`] lets one task write at a time. Readers see the rows of one moment and never wait.

use std::collections::HashSet;
use std::path::Path;
use std::sync::Arc;

use inquisitor_values::DataFormat;
use parking_lot::{Mutex, MutexGuard};

use crate::command::parts::RawDigest;
use crate::error::{ConductorError, Result};
use crate::state::file::{FileReader, FileWriter, RowBytes};
use crate::state::keys::prefix_end;
use crate::state::memtable::Memtable;
use crate::state::plans::Plans;
use crate::state::table::{ChangedRow, Counts, Table};
use crate::storage::database::{Commit, Store};
use crate::storage::format::mark;
use crate::storage::vault::Vault;
use crate::storage::volume::Volume;

/// The size at which the rows in memory are flushed to the file. A larger value means fewer transactions, so
/// pages with frequently changed rows are rewritten less often. But after an unclean stop, up to this many
/// bytes of rows must be rebuilt from the log.
pub(crate) const FLUSH_BYTES: usize = 32 << 20;
/// The size of redb's cache for the state's file. A small cache suffices, because frequently used rows are
/// few and small, and the operating system caches the file too.
const CACHE_BYTES: usize = 6 << 20;

pub(crate) struct StateStore {
    file: Store,
    recent: Mutex<Unflushed>,
    /// Held while rows are written, and while the active memtable is swapped out for a flush.
    writing: Mutex<()>,
    /// Held while the file is written.
    flushing: Mutex<()>,
    /// The blobs that lost their last reference since the last [`Self::take_released`]. `None` means that
    /// this is unknown, so any blob may be unreferenced.
    released: Mutex<Option<HashSet<RawDigest>>>,
    /// The keys for saved secrets.
    pub(crate) vault: Arc<Vault>,
    pub(crate) plans: Arc<Plans>,
}

/// A memtable that is being flushed to the file.
#[derive(Clone)]
struct Leaving {
    rows: Arc<Memtable>,
    /// The latest version of these rows.
    version: u64,
}

/// The rows that are in memory and have not been flushed to the file yet.
#[derive(Clone, Default)]
pub(crate) struct Unflushed {
    /// The memtable that receives new writes.
    active: Arc<Memtable>,
    /// The memtable that is being flushed to the file, if any.
    leaving: Option<Leaving>,
    /// The version of the last completed write. Rows with a later version are still being written.
    version: u64,
    /// All rows up to this version are in the file.
    flushed: u64,
    counts: Counts,
    /// A reader of the file as of the last flush. It is `None` until the first read after a flush. While the
    /// reader is open, redb cannot free the pages that the reader can see.
    file: Option<Arc<FileReader>>,
}

impl Unflushed {
    /// Creates an empty set of unflushed rows. `counts` are the row counts of the file.
    pub(crate) fn none(counts: Counts) -> Self {
        Self { counts, ..Self::default() }
    }

    /// Returns the latest row version that readers of these memtables may see.
    pub(crate) fn version(&self) -> u64 {
        self.version
    }

    pub(crate) fn counts(&self) -> Counts {
        self.counts
    }

    /// Iterates over the memtables, oldest first.
    pub(crate) fn oldest_first(&self) -> impl Iterator<Item = &Memtable> {
        self.leaving.iter().map(|leaving| &leaving.rows).chain([&self.active]).map(Arc::as_ref)
    }

    /// A row's value, if it is in memory. `Some(None)` marks a deleted row.
    pub(crate) fn get(&self, table: Table, key: &[u8]) -> Option<Option<Vec<u8>>> {
        let newer = self.active.get(table, key, self.version);
        newer.or_else(|| self.leaving.as_ref()?.rows.get(table, key, self.version))
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    // The locked data are always changed in one step, so a panic cannot leave them half updated.
    mutex.lock()
}

impl StateStore {
    /// Opens or creates the file. A file from an earlier version is rewritten in the current format.
    pub(crate) fn open(path: &Path) -> Result<Self> {
        let file = Store::open(path, CACHE_BYTES)?;
        let found = FileReader::new(&file)?;
        let recent = Mutex::new(Unflushed::none(found.counts()?));
        let (writing, flushing, released, vault, plans) = Default::default();
        let store = Self { file, recent, writing, flushing, released, vault, plans };
        if found.row_bytes()?.is_none() && found.range(Table::Meta, &[], &prefix_end(&[]))?.next().is_some() {
            tracing::info!("the state of an earlier version is compressed, which is done once");
            store.replace(|rows| found.for_each(|table, key, value| rows.put(table, key, value)))?;
        }
        Ok(store)
    }

    /// Flushes all rows written so far, and returns a reader of the file. Blocking.
    pub(crate) fn flushed(&self) -> Result<FileReader> {
        self.flush()?;
        FileReader::new(&self.file)
    }

    /// Like [`Self::flushed`], but writes nothing to a volume that is nearly full, because a failed write stops the member.
    pub(crate) fn flushed_if_room(&self) -> Result<FileReader> {
        if Volume::of(self.file.path()).is_ok_and(|volume| volume.obstacle().is_some()) {
            return FileReader::new(&self.file);
        }
        self.flushed()
    }

    /// Returns the blobs that lost their last reference since the previous call, and clears the set. Returns
    /// `None` if they are unknown, which is the case at the first call and after all rows were replaced.
    pub(crate) fn take_released(&self) -> Option<HashSet<RawDigest>> {
        lock(&self.released).replace(HashSet::new())
    }

    /// Makes the next [`Self::take_released`] return `None`.
    pub(crate) fn forget_released(&self) {
        *lock(&self.released) = None;
    }

    /// Returns the underlying database, which also holds data outside the replicated state, such as the
    /// member's identity.
    pub(crate) fn file(&self) -> &Store {
        &self.file
    }

    /// Marks the data directory with a data format. Call this before writing any row of that format.
    pub(crate) fn mark_directory(&self, format: DataFormat) -> Result<()> {
        self.file.path().parent().map_or(Ok(()), |dir| mark(dir, format))
    }

    /// Returns a consistent snapshot of the rows, as the rows in memory and a reader of the file.
    pub(crate) fn begin_read(&self) -> Result<(Unflushed, Arc<FileReader>)> {
        // Open the reader under the lock, so that every row is either in the returned memtables or in the
        // file that the reader sees.
        let mut recent = lock(&self.recent);
        let file = match &recent.file {
            Some(file) => file.clone(),
            None => recent.file.insert(Arc::new(FileReader::new(&self.file)?)).clone(),
        };
        Ok((recent.clone(), file))
    }

    /// Takes the lock that must be held while rows are written, so that there is only one writer at a time.
    pub(crate) fn writing(&self) -> MutexGuard<'_, ()> {
        lock(&self.writing)
    }

    /// Adds the rows of one write to the active memtable. They become visible all at once. The caller must
    /// hold the [`StateStore::writing`] lock.
    pub(crate) fn take_in(&self, rows: impl Iterator<Item = (Table, ChangedRow)>, counts: Counts) {
        let (active, version) = {
            let recent = lock(&self.recent);
            (recent.active.clone(), recent.version + 1)
        };
        for (table, row) in rows {
            active.put(table, row, version);
        }
        let mut recent = lock(&self.recent);
        recent.version = version;
        recent.counts = counts;
    }

    /// Returns the size in bytes of the rows in memory, excluding rows that are already being flushed.
    pub(crate) fn unflushed_bytes(&self) -> usize {
        lock(&self.recent).active.bytes()
    }

    /// Writes all rows written so far to the file, and returns once they are durable. Blocking.
    pub(crate) fn flush(&self) -> Result<()> {
        let wanted = lock(&self.recent).version;
        let _flushing = lock(&self.flushing);
        while lock(&self.recent).flushed < wanted {
            let Leaving { rows, version } = self.set_apart();
            let released = self.file.write(Commit::DurableQuickRepair, |transaction| {
                let mut file = FileWriter::new(&self.file, transaction);
                for &table in Table::ALL {
                    for (key, value) in rows.range(table, &[], &prefix_end(&[]), version, false) {
                        file.write(table, &key, value.as_deref())?;
                    }
                }
                file.finish()
            })?;
            if let Some(known) = &mut *lock(&self.released) {
                known.extend(released);
            }
            let mut recent = lock(&self.recent);
            recent.leaving = None;
            recent.file = None;
            recent.flushed = version;
        }
        Ok(())
    }

    /// Returns the memtable to flush next, and makes sure that new writes go to a different one.
    fn set_apart(&self) -> Leaving {
        let _writing = lock(&self.writing);
        let mut recent = lock(&self.recent);
        // If the last flush failed, its rows are still in `leaving` and are flushed again.
        let leaving = recent
            .leaving
            .take()
            .unwrap_or_else(|| Leaving { rows: std::mem::take(&mut recent.active), version: recent.version });
        recent.leaving = Some(leaving.clone());
        leaving
    }

    /// Replaces all rows in one transaction of the file. No other task may write in the meantime.
    pub(crate) fn replace<T>(&self, fill: impl FnOnce(&mut FileWriter<'_>) -> Result<T>) -> Result<T> {
        // Flush first, because rows left in memory would override the replaced rows.
        self.flush()?;
        let value = self.file.write(Commit::DurableQuickRepair, |transaction| {
            let mut file = FileWriter::emptied(&self.file, transaction)?;
            let value = fill(&mut file)?;
            file.finish()?;
            Ok(value)
        })?;
        self.forget_released();
        let counts = FileReader::new(&self.file)?.counts()?;
        let mut recent = lock(&self.recent);
        recent.file = None;
        recent.counts = counts;
        Ok(value)
    }

    /// Bytes of the rows in the file.
    pub(crate) fn row_bytes(&self) -> Result<RowBytes> {
        Ok(FileReader::new(&self.file)?.row_bytes()?.unwrap_or_default())
    }

    /// Returns free space to the file system if most of the file is unused and there are no readers.
    /// Blocking.
    pub(crate) fn compact_if_wasteful(&self) -> Result<()> {
        lock(&self.recent).file = None;
        self.file.compact_if_wasteful(self.row_bytes()?.all)
    }

    /// Flushes the rows in memory and closes the file.
    pub(crate) fn close(&self) -> Result<()> {
        let flushed = match self.flush() {
            // The store was already closed.
            Err(ConductorError::Closed) => Ok(()),
            flushed => flushed,
        };
        let closed = self.file.close();
        lock(&self.recent).file = None;
        closed.and(flushed)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;
    use crate::state::record::{RecordContent, RecordRow};
    use crate::state::rows::{ReadRows, RowWriter, View};
    use crate::state::table::Row;
    use crate::storage::encoding::encode;

    #[derive(Debug, Clone)]
    enum Step {
        /// Rows that are written together; those without a value are removed.
        Write(Vec<(u8, Option<u8>)>),
        /// Like `Write`, but the write fails at its end.
        Fail(Vec<(u8, Option<u8>)>),
        Flush,
        Reopen,
        Replace(Vec<u8>),
    }

    fn step() -> impl Strategy<Value = Step> {
        let rows = || prop::collection::vec((0..12_u8, any::<Option<u8>>()), 0..8);
        prop_oneof![
            6 => rows().prop_map(Step::Write),
            1 => rows().prop_map(Step::Fail),
            2 => Just(Step::Flush),
            1 => Just(Step::Reopen),
            1 => prop::collection::vec(0..12_u8, 0..5).prop_map(Step::Replace),
        ]
    }

    type Model = BTreeMap<Vec<u8>, Vec<u8>>;

    /// Builds a test key. Some of the keys are prefixes of others.
    fn key(number: u8) -> Vec<u8> {
        [vec![number / 4], vec![0; usize::from(number % 4)]].concat()
    }

    fn write(
        rows: &mut RowWriter,
        model: &mut Model,
        changes: &[(u8, Option<u8>)],
    ) -> Result<(), TestCaseError> {
        for (number, value) in changes {
            let key = key(*number);
            match value {
                Some(value) => {
                    rows.put(Table::Keys, &key, &[*value]).unwrap();
                    model.insert(key, vec![*value]);
                }
                None => {
                    rows.delete(Table::Keys, &key).unwrap();
                    model.remove(&key);
                }
            }
        }
        same(rows, model)
    }

    fn same(rows: &impl ReadRows, model: &Model) -> Result<(), TestCaseError> {
        prop_assert_eq!(rows.count(Table::Keys).unwrap(), model.len() as u64);
        for number in 0..12 {
            prop_assert_eq!(rows.get(Table::Keys, &key(number)).unwrap(), model.get(&key(number)).cloned());
        }
        for (from, to) in [(0, 11), (3, 9), (4, 5), (9, 3)] {
            let from = key(from);
            let to = key(to);
            let expected = || model.clone().into_iter().filter(|(key, _)| (&from..&to).contains(&key));
            let forwards: Vec<Row> = expected().take(3).collect();
            let backwards: Vec<Row> = expected().rev().take(3).collect();
            prop_assert_eq!(rows.range(Table::Keys, &from, &to, 3, false).unwrap(), forwards);
            prop_assert_eq!(rows.range(Table::Keys, &from, &to, 3, true).unwrap(), backwards);
        }
        Ok(())
    }

    fn try_out(steps: Vec<Step>) -> Result<(), TestCaseError> {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("state.redb");
        let mut store = StateStore::open(&path).unwrap();
        let mut model = Model::new();
        for step in steps {
            let view = View::new(&store).unwrap();
            let before = model.clone();
            match step {
                Step::Write(changes) => {
                    let written = store.write(|rows| Ok(write(rows, &mut model, &changes)));
                    written.unwrap()?;
                }
                Step::Fail(changes) => {
                    let failed: Result<(), _> = store.write(|rows| {
                        let _ = write(rows, &mut before.clone(), &changes);
                        Err(ConductorError::Closed)
                    });
                    prop_assert!(failed.is_err());
                }
                Step::Flush => store.flush().unwrap(),
                Step::Reopen => {
                    drop(view);
                    store.close().unwrap();
                    store = StateStore::open(&path).unwrap();
                    same(&View::new(&store).unwrap(), &model)?;
                    continue;
                }
                Step::Replace(numbers) => {
                    model = numbers.iter().map(|number| (key(*number), vec![*number])).collect();
                    let replaced = store.replace(|rows| {
                        model.iter().try_for_each(|(key, value)| rows.put(Table::Keys, key, value))
                    });
                    replaced.unwrap();
                }
            }
            same(&view, &before)?;
            same(&View::new(&store).unwrap(), &model)?;
        }
        Ok(())
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            cases: 48,
            rng_seed: proptest::test_runner::RngSeed::Fixed(7),
            failure_persistence: None,
            ..ProptestConfig::default()
        })]

        #[test]
        fn rows_are_the_same_wherever_they_lie_and_a_view_does_not_change(
            steps in prop::collection::vec(step(), 1..24),
        ) {
            try_out(steps)?;
        }
    }

    #[test]
    fn what_was_not_flushed_is_gone_after_a_crash_and_the_rest_is_whole() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("state.redb");
        let store = StateStore::open(&path).unwrap();
        let put = |value: u8| {
            let written = store.write(|rows| {
                rows.put(Table::Keys, b"a", &[value])?;
                rows.put(Table::Ledger, b"a", &[value])?;
                Ok(())
            });
            written.unwrap();
        };
        put(1);
        assert!(store.unflushed_bytes() > 0);
        store.flush().unwrap();
        assert_eq!(store.unflushed_bytes(), 0);
        put(2);
        drop(store);
        let store = StateStore::open(&path).unwrap();
        let view = View::new(&store).unwrap();
        for table in [Table::Keys, Table::Ledger] {
            assert_eq!(view.get(table, b"a").unwrap(), Some(vec![1]));
        }
    }

    #[test]
    fn a_file_of_an_earlier_version_keeps_its_rows_and_its_blobs() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("state.redb");
        let content = RecordContent::Json(vec![b' '; 1000].into());
        let record = RecordRow { term: 1, is_final: true, blobs: vec![[2; 32]], content };
        let earlier = Store::open(&path, 1 << 20).unwrap();
        let written = earlier.write(Commit::Durable, |transaction| {
            for table in [Table::Meta, Table::Records] {
                let mut table = transaction.open_table(table.definition()).unwrap();
                table.insert(b"a".as_slice(), encode(&record)?.as_slice()).unwrap();
            }
            Ok(())
        });
        written.and_then(|()| earlier.close()).unwrap();

        let store = StateStore::open(&path).unwrap();
        assert_eq!(View::new(&store).unwrap().row(Table::Records, b"a").unwrap(), Some(record));
        let file = store.flushed().unwrap();
        assert_eq!(file.named().unwrap(), [[2; 32]]);
        assert!((1000..1200).contains(&file.row_bytes().unwrap().unwrap().all), "one of two is compressed");
    }
}
