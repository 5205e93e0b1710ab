//! Stores neighbouring rows of a table as one compressed value, which is called a pack.
//!
//! The records of successive rounds differ in only a few digits, so a pack of them needs a fraction of the
//! space that separate rows would.
//!
//! A pack is stored under the key of its last row. So the first value at or after a key is the only one that
//! can contain that key. Packs and single rows may alternate in a table.

use std::collections::BTreeMap;

use bytes::Bytes;
use redb::ReadableTable as _;

use crate::error::{ConductorError, Result};
use crate::state::table::{Row, Table};
use crate::storage::compression::{compress, decompress};
use crate::storage::database::Store;
use crate::storage::encoding::encode;

/// The prefix that marks a pack. It is followed by the key of the first row and the compressed rows. No
/// single row begins with a zero byte.
const MAGIC: &[u8] = b"\0pack";
/// The total size of the rows in a full pack, in bytes. Reading one row decompresses its whole pack.
const PACK_BYTES: usize = 32 << 10;

pub(super) type WriteTable<'txn> = redb::Table<'txn, &'static [u8], &'static [u8]>;

/// A value as stored in the file: either one row or a pack of rows.
pub(super) struct Stored<'a> {
    table: Table,
    /// The key of the first row.
    pub(super) first: &'a [u8],
    pub(super) is_pack: bool,
    bytes: &'a [u8],
}

impl<'a> Stored<'a> {
    pub(super) fn new(table: Table, key: &'a [u8], value: &'a [u8]) -> Result<Self> {
        let pack = value.strip_prefix(MAGIC).filter(|_| table.is_packed());
        let (first, bytes) = pack.map_or(Ok((key, value)), postcard::take_from_bytes).map_err(damaged)?;
        Ok(Self { table, first, is_pack: pack.is_some(), bytes })
    }

    /// Returns the rows whose keys pass the filter `wanted`, in key order.
    pub(super) fn rows(&self, wanted: impl Fn(&[u8]) -> bool) -> Result<Vec<Row>> {
        let bytes = if self.is_pack { decompress(self.bytes)? } else { self.table.value_of(self.bytes)? };
        if !self.is_pack {
            return Ok(Vec::from_iter(wanted(self.first).then(|| (self.first.to_vec(), bytes.into_owned()))));
        }
        let rows: Vec<(&[u8], &[u8])> = postcard::from_bytes(&bytes).map_err(damaged)?;
        Ok(rows
            .into_iter()
            .filter(|(key, _)| wanted(key))
            .map(|(key, value)| (key.to_vec(), value.to_vec()))
            .collect())
    }
}

/// Returns the part of a key that identifies the row's owner, such as an inquiry or a step. This is the key
/// without its last eight bytes, which hold a number, or a round and an attempt. A pack holds the rows of
/// only one owner. So the owner's new rows sort after the pack, and not into its middle.
fn owner(key: &[u8]) -> &[u8] {
    &key[..key.len().saturating_sub(8)]
}

fn damaged(error: postcard::Error) -> ConductorError {
    ConductorError::damaged("a pack of rows", error)
}

/// Writes to a table whose rows are stored in packs. Rows that are written in key order are packed together.
pub(super) struct PackWriter<'txn> {
    store: &'txn Store,
    table: Table,
    open: WriteTable<'txn>,
    /// Rows that are buffered for the next pack. The file has no row whose key lies between theirs.
    loose: BTreeMap<Vec<u8>, Vec<u8>>,
    /// The bytes that were written to `loose`.
    loose_bytes: usize,
    /// The key of the next row in the file after the rows in `loose`, if there is one.
    next: Option<Vec<u8>>,
    /// By how many bytes the table has grown.
    grown: i64,
}

impl<'txn> PackWriter<'txn> {
    pub(super) fn new(store: &'txn Store, table: Table, open: WriteTable<'txn>) -> Self {
        Self { store, table, open, loose: BTreeMap::new(), loose_bytes: 0, next: None, grown: 0 }
    }

    /// Writes or removes a row, and returns its previous value.
    pub(super) fn write(&mut self, key: &[u8], value: Option<&[u8]>) -> Result<Option<Vec<u8>>> {
        if !self.is_beside_loose(key) {
            self.pack()?;
            self.unpack(key)?;
        }
        self.loose_bytes += value.map_or(0, <[u8]>::len);
        Ok(match value {
            Some(value) => self.loose.insert(key.to_vec(), value.to_vec()),
            None => self.loose.remove(key),
        })
    }

    /// Writes the buffered rows to the file, and returns by how many bytes the table has grown.
    pub(super) fn finish(mut self) -> Result<i64> {
        self.pack().map(|()| self.grown)
    }

    fn is_beside_loose(&self, key: &[u8]) -> bool {
        self.loose
            .first_key_value()
            .is_some_and(|(first, _)| first.as_slice() <= key && owner(first) == owner(key))
            && self.next.as_deref().is_none_or(|next| key < next)
            && self.loose_bytes < PACK_BYTES
    }

    /// Moves the stored pack or row that covers this key, if there is one, from the file into `loose`.
    fn unpack(&mut self, key: &[u8]) -> Result<()> {
        (self.next, self.loose_bytes) = (None, 0);
        for entry in self.open.range(key..).map_err(self.store.error())? {
            let (last, value) = entry.map_err(self.store.error())?;
            let stored = Stored::new(self.table, last.value(), value.value())?;
            if stored.first > key {
                self.next = Some(stored.first.to_vec());
                break;
            }
            self.loose.extend(stored.rows(|_| true)?);
            self.grown -= (last.value().len() + value.value().len()) as i64;
        }
        if let Some((last, _)) = self.loose.last_key_value() {
            self.open.remove(last.as_slice()).map_err(self.store.error())?;
        }
        Ok(())
    }

    /// Packs the rows in `loose` and writes the packs to the file.
    fn pack(&mut self) -> Result<()> {
        while !self.loose.is_empty() {
            let mut rows = Vec::new();
            let mut bytes = 0;
            while bytes < PACK_BYTES
                && let Some((key, value)) = self.loose.pop_first()
            {
                bytes += value.len();
                rows.push((Bytes::from(key), Bytes::from(value)));
            }
            let first = &rows[0].0;
            let last = &rows[rows.len() - 1].0;
            let pack = match rows.as_slice() {
                [(_, only)] => self.table.stored(only)?.into_owned(),
                _ => [MAGIC, &encode(first)?, &compress(&encode(&rows)?)?].concat(),
            };
            self.grown += (last.len() + pack.len()) as i64;
            self.open.insert(last.as_ref(), pack.as_slice()).map_err(self.store.error())?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use inquisitor_values::DataFormat;
    use proptest::prelude::*;

    use super::*;
    use crate::state::keys::FORMAT;
    use crate::state::store::StateStore;

    proptest! {
        #![proptest_config(ProptestConfig {
            cases: 24,
            rng_seed: proptest::test_runner::RngSeed::Fixed(7),
            failure_persistence: None,
            ..ProptestConfig::default()
        })]

        #[test]
        fn rows_are_the_same_in_packs_as_alone(
            flushes in prop::collection::vec(prop::collection::vec((0..40_u8, any::<Option<u8>>()), 0..50), 2..8),
        ) {
            try_out(flushes);
        }
    }

    /// Applies each batch of changes to a store and to an in-memory model of it. The first rows are written
    /// before the switch to the data format that allows packs. The values are so large that about four rows
    /// fill a pack.
    fn try_out(flushes: Vec<Vec<(u8, Option<u8>)>>) {
        let dir = tempfile::tempdir().unwrap();
        let store = StateStore::open(&dir.path().join("state.redb")).unwrap();
        let mut model = BTreeMap::new();
        for changes in flushes.into_iter().chain([(0..40).map(|key| (key, None)).collect()]) {
            for (key, size) in changes {
                let written = store.write(|rows| match size.map(|size| vec![size; usize::from(size) * 64]) {
                    Some(value) => {
                        rows.put(Table::Gathered, &[key], &value).map(|()| model.insert(vec![key], value))
                    }
                    None => rows.delete(Table::Gathered, &[key]).map(|()| model.remove(&vec![key])),
                });
                written.unwrap();
            }
            let file = store.flushed().unwrap();
            for key in 0..40 {
                assert_eq!(file.get(Table::Gathered, &[key]).unwrap().as_ref(), model.get(&vec![key]));
                let rows = || file.range(Table::Gathered, &[key], &[key + 7]).unwrap().map(Result::unwrap);
                let expected =
                    || model.range(vec![key]..vec![key + 7]).map(|(key, value)| (key.clone(), value.clone()));
                assert!(rows().eq(expected()) && rows().rev().eq(expected().rev()), "from {key}");
            }
            let mut walked = BTreeMap::new();
            file.for_each(|table, key, value| {
                walked.extend((table == Table::Gathered).then(|| (key.to_vec(), value.to_vec())));
                Ok(())
            })
            .unwrap();
            assert_eq!(walked, model);
            store.write(|rows| rows.put_row(Table::Meta, FORMAT, &DataFormat::NEWEST)).unwrap();
        }
        assert_eq!(store.row_bytes().unwrap().all, FORMAT.len() as u64 + 1);
    }
}
