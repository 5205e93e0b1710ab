//! Reads and writes the state's file.
//!
//! Besides the rows, the file holds two derived values: the reference count of each blob, and the total size
//! of the rows. Both change in the same transaction as the rows, and neither is part of a snapshot.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::{Arc, OnceLock};

use itertools::Itertools as _;
use redb::{
    ReadOnlyTable, ReadTransaction, ReadableDatabase as _, ReadableTable as _, ReadableTableMetadata as _,
    TableDefinition, TableError, WriteTransaction,
};

use crate::command::parts::RawDigest;
use crate::error::{ConductorError, Result};
use crate::legacy::PACKS_ROUNDS;
use crate::state::keys::FORMAT;
use crate::state::packs::{PackWriter, Stored, WriteTable};
use crate::state::references::named_by;
use crate::state::table::{Counts, Row, Table};
use crate::storage::database::{Errors, Store};
use crate::storage::encoding::decode;

/// The number of rows that refer to each blob, by the blob's digest. A blob without references has no row.
const REFERENCES: TableDefinition<'static, RawDigest, u64> = TableDefinition::new("references");
/// A table with a single row, which holds the two counts of [`RowBytes`].
const ROW_BYTES: TableDefinition<'static, (), (u64, u64)> = TableDefinition::new("row-bytes");

/// The total size of the keys and the compressed values in the file, in bytes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct RowBytes {
    pub(crate) all: u64,
    /// The bytes of the rows that are never deleted ([`Table::is_of_ledger`]).
    pub(crate) ledger: u64,
}

type ReadTable = ReadOnlyTable<&'static [u8], &'static [u8]>;

/// A read transaction on the file. While it exists, redb cannot reuse the pages that the transaction can see.
pub(crate) struct FileReader {
    errors: Arc<Errors>,
    transaction: ReadTransaction,
    // Each table is opened on first use. The value is `None` if nothing was ever written to the table.
    tables: [OnceLock<Option<ReadTable>>; Table::ALL.len()],
}

impl FileReader {
    pub(crate) fn new(store: &Store) -> Result<Self> {
        let transaction = store.with(|database| database.begin_read().map_err(store.error()))?;
        let tables = [const { OnceLock::new() }; Table::ALL.len()];
        Ok(Self { errors: store.errors().clone(), transaction, tables })
    }

    fn error<E: Into<redb::Error>>(&self) -> impl Fn(E) -> ConductorError {
        |error| self.errors.convert(error.into())
    }

    fn open<K: redb::Key, V: redb::Value>(
        &self,
        table: TableDefinition<'_, K, V>,
    ) -> Result<Option<ReadOnlyTable<K, V>>> {
        match self.transaction.open_table(table) {
            Err(TableError::TableDoesNotExist(_)) => Ok(None),
            opened => opened.map(Some).map_err(self.error()),
        }
    }

    fn table(&self, table: Table) -> Result<Option<&ReadTable>> {
        let place = &self.tables[table as usize];
        if let Some(open) = place.get() {
            return Ok(open.as_ref());
        }
        let open = self.open(table.definition())?;
        Ok(place.get_or_init(|| open).as_ref())
    }

    pub(crate) fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>> {
        let Some(open) = self.table(table)? else { return Ok(None) };
        if table.is_packed() {
            let Some(entry) = open.range(key..).map_err(self.error())?.next() else { return Ok(None) };
            let (last, value) = entry.map_err(self.error())?;
            let stored = Stored::new(table, last.value(), value.value())?;
            return Ok(if stored.first <= key {
                stored.rows(|own| own == key)?.pop().map(|(_, value)| value)
            } else {
                None
            });
        }
        let stored = open.get(key).map_err(self.error())?;
        stored.map(|stored| table.value_of(stored.value()).map(Cow::into_owned)).transpose()
    }

    /// The rows with keys in `from..to`.
    pub(crate) fn range(
        &self,
        table: Table,
        from: &[u8],
        to: &[u8],
    ) -> Result<impl DoubleEndedIterator<Item = Result<Row>> + use<'_>> {
        let range = |open: &ReadTable| {
            let mut end = Bound::Excluded(to.to_vec());
            // A pack (a group of rows that is stored as one value) has the key of its last row. So a pack
            // whose key is after the range may still begin within the range.
            if table.is_packed()
                && let Some(entry) = open.range(to..).map_err(self.error())?.next()
            {
                let (last, value) = entry.map_err(self.error())?;
                if Stored::new(table, last.value(), value.value())?.first < to {
                    end = Bound::Included(last.value().to_vec());
                }
            }
            open.range_owned((Bound::Included(from), end.as_ref().map(Vec::as_slice))).map_err(self.error())
        };
        let range = self.table(table)?.map(range).transpose()?;
        let from = from.to_vec();
        let to = to.to_vec();
        let rows = range.into_iter().flatten().map(move |entry| {
            let (last, value) = entry.map_err(self.error())?;
            Stored::new(table, last.value(), value.value())?.rows(|key| (&from[..]..&to[..]).contains(&key))
        });
        Ok(rows.flatten_ok())
    }

    /// Calls `work` for every row of every table. Values are passed in the stored form that a snapshot uses
    /// ([`Table::value_of`] decodes it).
    pub(crate) fn for_each(&self, mut work: impl FnMut(Table, &[u8], &[u8]) -> Result<()>) -> Result<()> {
        for &table in Table::ALL {
            let Some(open) = self.table(table)? else { continue };
            for entry in open.iter().map_err(self.error())? {
                let (key, value) = entry.map_err(self.error())?;
                let stored = Stored::new(table, key.value(), value.value())?;
                if !stored.is_pack {
                    work(table, key.value(), value.value())?;
                    continue;
                }
                for (key, value) in stored.rows(|_| true)? {
                    work(table, &key, &table.stored(&value)?)?;
                }
            }
        }
        Ok(())
    }

    pub(crate) fn counts(&self) -> Result<Counts> {
        let mut counts = Counts::default();
        for (count, table) in counts.iter_mut().zip(Table::COUNTED) {
            *count = self.table(table)?.map_or(Ok(0), ReadTable::len).map_err(self.error())?;
        }
        Ok(counts)
    }

    /// Returns the size of the rows, or `None` if the file is new or was written by an earlier version.
    pub(crate) fn row_bytes(&self) -> Result<Option<RowBytes>> {
        let Some(open) = self.open(ROW_BYTES)? else { return Ok(None) };
        let row = open.get(()).map_err(self.error())?;
        Ok(row.map(|row| row.value()).map(|(all, ledger)| RowBytes { all, ledger }))
    }

    /// Returns whether any row refers to this blob.
    pub(crate) fn names(&self, blob: &RawDigest) -> Result<bool> {
        let Some(open) = self.open(REFERENCES)? else { return Ok(false) };
        Ok(open.get(blob).map_err(self.error())?.is_some())
    }

    /// Returns all blobs that rows refer to, in ascending order. A manifest that is stored in the state is
    /// left out, because it needs no blob.
    pub(crate) fn named(&self) -> Result<Vec<RawDigest>> {
        let mut named = Vec::new();
        let Some(open) = self.open(REFERENCES)? else { return Ok(named) };
        for row in open.iter().map_err(self.error())? {
            let blob = row.map_err(self.error())?.0.value();
            if self.get(Table::Manifests, &blob)?.is_none() {
                named.push(blob);
            }
        }
        Ok(named)
    }
}

/// Writes rows in one transaction. Call [`Self::finish`] before committing the transaction.
pub(crate) struct FileWriter<'txn> {
    store: &'txn Store,
    transaction: &'txn WriteTransaction,
    // Each table is opened on first use, because every open table makes the commit slower.
    tables: [Option<WriteTable<'txn>>; Table::ALL.len()],
    /// The writer of each table whose rows can be grouped into packs. The writer is `None` while the data
    /// format does not allow packs.
    packed: BTreeMap<Table, Option<PackWriter<'txn>>>,
    /// The change in each blob's reference count.
    references: BTreeMap<RawDigest, i64>,
    /// The change in the size of the rows, in bytes: first of all rows, then of the ledger's rows (see
    /// [`RowBytes`]).
    grown: (i64, i64),
}

impl<'txn> FileWriter<'txn> {
    pub(crate) fn new(store: &'txn Store, transaction: &'txn WriteTransaction) -> Self {
        let tables = [const { None }; Table::ALL.len()];
        Self {
            store,
            transaction,
            tables,
            packed: BTreeMap::new(),
            references: BTreeMap::new(),
            grown: (0, 0),
        }
    }

    /// Removes all rows from the file, then creates a writer like [`Self::new`].
    pub(crate) fn emptied(store: &'txn Store, transaction: &'txn WriteTransaction) -> Result<Self> {
        for &table in Table::ALL {
            transaction.delete_table(table.definition()).map_err(store.error())?;
        }
        transaction.delete_table(REFERENCES).map_err(store.error())?;
        transaction.delete_table(ROW_BYTES).map_err(store.error())?;
        Ok(Self::new(store, transaction))
    }

    pub(crate) fn put(&mut self, table: Table, key: &[u8], value: &[u8]) -> Result<()> {
        self.write(table, key, Some(value))
    }

    /// Writes a row, or removes it if `value` is `None`. The rows of [`Table::Meta`] must be written before
    /// all others, because they state the data format.
    pub(crate) fn write(&mut self, table: Table, key: &[u8], value: Option<&[u8]>) -> Result<()> {
        let before = match self.packs(table)? {
            Some(packs) => packs.write(key, value)?,
            None => self.write_single(table, key, value)?,
        };
        for (sign, value) in [(1, value), (-1, before.as_deref())] {
            for blob in value.map_or(Ok(Vec::new()), |value| named_by(table, value))? {
                *self.references.entry(blob).or_default() += sign;
            }
        }
        Ok(())
    }

    /// Writes or removes a row that is not packed, and returns its previous value.
    fn write_single(&mut self, table: Table, key: &[u8], value: Option<&[u8]>) -> Result<Option<Vec<u8>>> {
        let store = self.store;
        let size = |stored: &[u8]| (key.len() + stored.len()) as i64;
        let stored = value.map(|value| table.stored(value)).transpose()?;
        let before = match stored.as_deref() {
            Some(stored) => self.table(table)?.insert(key, stored),
            None => self.table(table)?.remove(key),
        };
        let before = before.map_err(store.error())?.map(|before| before.value().to_vec());
        let grown = stored.as_deref().map_or(0, size) - before.as_deref().map_or(0, size);
        self.grown.0 += grown;
        self.grown.1 += if table.is_of_ledger() { grown } else { 0 };
        before.map(|before| table.value_of(&before).map(Cow::into_owned)).transpose()
    }

    fn table(&mut self, table: Table) -> Result<&mut WriteTable<'txn>> {
        Ok(match &mut self.tables[table as usize] {
            Some(open) => open,
            none => none.insert(self.transaction.open_table(table.definition()).map_err(self.store.error())?),
        })
    }

    fn packs(&mut self, table: Table) -> Result<Option<&mut PackWriter<'txn>>> {
        if table.is_packed() && !self.packed.contains_key(&table) {
            let store = self.store;
            let format = self
                .table(Table::Meta)?
                .get(FORMAT)
                .map_err(store.error())?
                .map(|row| decode("the format", row.value()));
            let open = (format.transpose()? >= Some(PACKS_ROUNDS))
                .then(|| self.transaction.open_table(table.definition()));
            self.packed.insert(
                table,
                open.transpose().map_err(store.error())?.map(|open| PackWriter::new(store, table, open)),
            );
        }
        Ok(self.packed.get_mut(&table).and_then(Option::as_mut))
    }

    /// Writes the derived data: the size of the rows and the reference counts. Returns the blobs that lost
    /// their last reference.
    pub(crate) fn finish(mut self) -> Result<Vec<RawDigest>> {
        for packs in self.packed.into_values().flatten() {
            self.grown.0 += packs.finish()?;
        }
        let failed = self.store.error();
        let mut bytes = self.transaction.open_table(ROW_BYTES).map_err(self.store.error())?;
        let (all, ledger) = bytes.get(()).map_err(&failed)?.map_or((0, 0), |row| row.value());
        let now = (all.saturating_add_signed(self.grown.0), ledger.saturating_add_signed(self.grown.1));
        bytes.insert((), now).map_err(&failed)?;

        let mut references = self.transaction.open_table(REFERENCES).map_err(self.store.error())?;
        let mut released = Vec::new();
        for (blob, change) in self.references.into_iter().filter(|(_, change)| *change != 0) {
            let before = references.get(blob).map_err(&failed)?.map_or(0, |count| count.value());
            match before.saturating_add_signed(change) {
                0 => {
                    released.push(blob);
                    references.remove(blob).map_err(&failed)?
                }
                count => references.insert(blob, count).map_err(&failed)?,
            };
        }
        Ok(released)
    }
}
