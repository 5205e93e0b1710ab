//! The tables of the applied state, and reading and writing their rows.
//!
//! Every table has byte strings as keys and values, so that snapshots and the state hash can treat all tables
//! in the same way. [`crate::state::store`] keeps the rows, in memory and in a file.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::ops::{Bound, Range};
use std::sync::Arc;

use inquisitor_ledger::Hash;
use itertools::{EitherOrBoth, Itertools as _};
use serde::Serialize;
use serde::de::DeserializeOwned;
use sha2::{Digest as _, Sha256};

use crate::error::Result;
use crate::state::file::FileReader;
use crate::state::keys::{number_of, numbered_key, prefix_end};
use crate::state::plans::Plans;
use crate::state::store::{StateStore, Unflushed};
use crate::state::table::{ChangedRow, Counts, Row, Table};
use crate::storage::encoding::{decode, encode};
use crate::storage::vault::Vault;

/// The number of rows that are removed in one batch.
const SLICE: usize = 100;

/// Read access to rows, either in a consistent snapshot ([`View`]) or during a write ([`RowWriter`]).
pub(crate) trait ReadRows {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>>;
    /// Returns at most `limit` rows with keys in `from..to`, in key order, or in reverse order if `backwards`
    /// is set.
    fn range(&self, table: Table, from: &[u8], to: &[u8], limit: usize, backwards: bool) -> Result<Vec<Row>>;
    /// Returns the row counts of the tables in [`Table::COUNTED`].
    fn counts(&self) -> Counts;

    /// Returns the number of rows in a table. If the table is not in [`Table::COUNTED`], this reads all of
    /// its rows.
    fn count(&self, table: Table) -> Result<u64> {
        match table.counted() {
            Some(place) => Ok(self.counts()[place]),
            None => Ok(self.starting_with(table, &[], usize::MAX)?.len() as u64),
        }
    }

    /// Reads a row and decodes it with postcard.
    fn row<T: DeserializeOwned>(&self, table: Table, key: &[u8]) -> Result<Option<T>> {
        self.get(table, key)?.map(|bytes| decode(table.into(), &bytes)).transpose()
    }

    fn has(&self, table: Table, key: &[u8]) -> Result<bool> {
        Ok(self.get(table, key)?.is_some())
    }

    /// The rows whose keys begin with `prefix`, in order, at most `limit`.
    fn starting_with(&self, table: Table, prefix: &[u8], limit: usize) -> Result<Vec<Row>> {
        self.range(table, prefix, &prefix_end(prefix), limit, false)
    }

    /// Returns the values whose [keys](numbered_key) consist of `text` and one of `numbers`, each with its number.
    fn numbered(&self, table: Table, text: &str, numbers: Range<u64>) -> Result<Vec<(u64, Vec<u8>)>> {
        let from = numbered_key(&[text], numbers.start);
        let to = numbered_key(&[text], numbers.end);
        let rows = self.range(table, &from, &to, usize::MAX, false)?;
        rows.into_iter().map(|(key, value)| Ok((number_of(&key)?, value))).collect()
    }
}

/// Rows in the order of their keys or in reverse, with tombstones (`None`) for removed rows.
type Rows<'a> = Box<dyn Iterator<Item = Result<ChangedRow>> + 'a>;

/// Merges two row iterators. If both have a row with the same key, the newer row wins.
fn merged<'a>(newer: impl Iterator<Item = ChangedRow> + 'a, older: Rows<'a>, backwards: bool) -> Rows<'a> {
    let order = move |newer: &Result<ChangedRow, _>, older: &Result<ChangedRow, _>| match (newer, older) {
        (Ok((newer, _)), Ok((older, _))) if backwards => older.cmp(newer),
        (Ok((newer, _)), Ok((older, _))) => newer.cmp(older),
        // An error sorts before any row, so that it is returned first.
        (_, Err(_)) => Ordering::Greater,
        (Err(_), _) => Ordering::Less,
    };
    Box::new(newer.map(Ok).merge_join_by(older, order).map(|row| match row {
        EitherOrBoth::Both(row, _) | EitherOrBoth::Left(row) | EitherOrBoth::Right(row) => row,
    }))
}

/// Leaves out the tombstones.
fn present(rows: Rows<'_>) -> impl Iterator<Item = Result<Row>> {
    rows.filter_map(|row| match row {
        Ok((key, value)) => value.map(|value| Ok((key, value))),
        Err(error) => Some(Err(error)),
    })
}

/// The rows as they were at one moment.
pub(crate) struct View {
    recent: Unflushed,
    file: Arc<FileReader>,
    pub(crate) vault: Arc<Vault>,
    pub(crate) plans: Arc<Plans>,
}

impl View {
    pub(crate) fn new(store: &StateStore) -> Result<Self> {
        let (recent, file) = store.begin_read()?;
        Ok(Self { recent, file, vault: store.vault.clone(), plans: store.plans.clone() })
    }

    /// Creates a view of only the rows in the file, without the unflushed rows in memory.
    pub(crate) fn of_file(file: Arc<FileReader>) -> Result<Self> {
        Ok(Self {
            recent: Unflushed::none(file.counts()?),
            file,
            vault: Arc::default(),
            plans: Arc::default(),
        })
    }

    /// The rows whose keys begin with `prefix`, one at a time.
    pub(crate) fn iter(
        &self,
        table: Table,
        prefix: &[u8],
    ) -> Result<Box<dyn Iterator<Item = Result<Row>> + '_>> {
        Ok(Box::new(present(self.rows(table, prefix, &prefix_end(prefix), false)?)))
    }

    /// Iterates over the rows with keys in `from..to`.
    fn rows(&self, table: Table, from: &[u8], to: &[u8], backwards: bool) -> Result<Rows<'_>> {
        let stored = self.file.range(table, from, to)?.map(|row| row.map(|(key, value)| (key, Some(value))));
        let mut rows: Rows<'_> = if backwards { Box::new(stored.rev()) } else { Box::new(stored) };
        for memtable in self.recent.oldest_first() {
            rows = merged(memtable.range(table, from, to, self.recent.version(), backwards), rows, backwards);
        }
        Ok(rows)
    }
}

impl ReadRows for View {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>> {
        self.recent.get(table, key).map_or_else(|| self.file.get(table, key), Ok)
    }

    fn range(&self, table: Table, from: &[u8], to: &[u8], limit: usize, backwards: bool) -> Result<Vec<Row>> {
        present(self.rows(table, from, to, backwards)?).take(limit).collect()
    }

    fn counts(&self) -> Counts {
        self.recent.counts()
    }
}

/// A change to a row of one of the registry's tables. A value of `None` means that the row was removed.
pub(crate) type RegistryChange = (Table, Vec<u8>, Option<Vec<u8>>);

/// Rows of one table that are being written.
type Written = BTreeMap<Vec<u8>, Option<Vec<u8>>>;

/// A write buffer on top of the existing rows. Reads see both the buffered and the existing rows. The writer
/// also hashes the rows that each log entry writes, for the state hash.
pub(crate) struct RowWriter {
    view: View,
    written: [Written; Table::ALL.len()],
    counts: Counts,
    hasher: Sha256,
}

impl RowWriter {
    pub(crate) fn new(view: View) -> Self {
        let counts = view.recent.counts();
        Self { view, written: std::array::from_fn(|_| Written::new()), counts, hasher: Sha256::new() }
    }

    /// Writes a row, and adds it to the hash of the current log entry's writes.
    pub(crate) fn put(&mut self, table: Table, key: &[u8], value: &[u8]) -> Result<()> {
        self.hash(table, key, value);
        self.put_quietly(table, key, value)
    }

    /// Adds a row to the hash of the current log entry's writes, without writing the row.
    pub(crate) fn hash(&mut self, table: Table, key: &[u8], value: &[u8]) {
        self.hasher.update([1, table as u8]);
        for part in [key, value] {
            self.hasher.update((part.len() as u64).to_be_bytes());
            self.hasher.update(part);
        }
    }

    /// Encodes a row with postcard, and writes it like [`Self::put`].
    pub(crate) fn put_row(&mut self, table: Table, key: &[u8], row: &impl Serialize) -> Result<()> {
        self.put(table, key, &encode(row)?)
    }

    /// Writes a row without adding it to the hash of the current log entry's writes. Use this for rows that
    /// are derived from other data.
    pub(crate) fn put_quietly(&mut self, table: Table, key: &[u8], value: &[u8]) -> Result<()> {
        self.write(table, key, Some(value.to_vec()))
    }

    /// Removes a row, and adds the removal to the hash of the current log entry's writes.
    pub(crate) fn delete(&mut self, table: Table, key: &[u8]) -> Result<()> {
        self.hasher.update([0, table as u8]);
        self.hasher.update((key.len() as u64).to_be_bytes());
        self.hasher.update(key);

        self.write(table, key, None)
    }

    /// Removes the rows whose keys begin with `prefix`. Works in batches, because there may be many rows with
    /// large values.
    pub(crate) fn delete_starting_with(&mut self, table: Table, prefix: &[u8]) -> Result<()> {
        let mut from = prefix.to_vec();
        let end = prefix_end(prefix);
        loop {
            let slice = self.range(table, &from, &end, SLICE, false)?;
            let Some((last, _)) = slice.last() else { return Ok(()) };
            from = [last.as_slice(), &[0]].concat();
            for (key, _) in &slice {
                self.delete(table, key)?;
            }
        }
    }

    fn write(&mut self, table: Table, key: &[u8], value: Option<Vec<u8>>) -> Result<()> {
        if let Some(place) = table.counted() {
            let before = u64::from(self.has(table, key)?);
            self.counts[place] = self.counts[place] + u64::from(value.is_some()) - before;
        }
        self.written[table as usize].insert(key.to_vec(), value);
        Ok(())
    }

    /// Returns the hash of all writes since the last call, and resets the hash.
    pub(crate) fn take_hash(&mut self) -> Hash {
        Hash(self.hasher.finalize_reset().into())
    }

    /// Returns the changed rows of the tables that the registry mirrors.
    pub(crate) fn registry_changes(&self) -> Vec<RegistryChange> {
        let of = |table: Table| {
            self.written[table as usize].iter().map(move |(key, value)| (table, key.clone(), value.clone()))
        };
        Table::REGISTRY.into_iter().flat_map(of).collect()
    }

    pub(crate) fn into_written(self) -> impl Iterator<Item = (Table, ChangedRow)> {
        let by_table = Table::ALL.iter().copied().zip(self.written);
        by_table.flat_map(|(table, rows)| rows.into_iter().map(move |row| (table, row)))
    }

    /// Iterates over the rows that this writer has changed in a table, with keys in `from..to`.
    fn own(&self, table: Table, from: &[u8], to: &[u8]) -> impl DoubleEndedIterator<Item = ChangedRow> {
        let rows = &self.written[table as usize];
        // A range that ends before it begins would panic.
        let range = (from < to).then(|| rows.range::<[u8], _>((Bound::Included(from), Bound::Excluded(to))));
        range.into_iter().flatten().map(|(key, value)| (key.clone(), value.clone()))
    }
}

impl ReadRows for RowWriter {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>> {
        match self.written[table as usize].get(key) {
            Some(value) => Ok(value.clone()),
            None => self.view.get(table, key),
        }
    }

    fn range(&self, table: Table, from: &[u8], to: &[u8], limit: usize, backwards: bool) -> Result<Vec<Row>> {
        let older = self.view.rows(table, from, to, backwards)?;
        let own = self.own(table, from, to);
        let rows =
            if backwards { merged(own.rev(), older, backwards) } else { merged(own, older, backwards) };
        present(rows).take(limit).collect()
    }

    fn counts(&self) -> Counts {
        self.counts
    }
}

impl StateStore {
    /// Runs `work`, which writes rows atomically. When this returns, all of the rows can be read. If `work`
    /// fails, no row is written.
    pub(crate) fn write<T>(&self, work: impl FnOnce(&mut RowWriter) -> Result<T>) -> Result<T> {
        let _writing = self.writing();
        let mut rows = RowWriter::new(View::new(self)?);
        let value = work(&mut rows)?;
        let counts = rows.counts();
        self.take_in(rows.into_written(), counts);
        Ok(value)
    }
}
