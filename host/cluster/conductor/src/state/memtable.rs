//! The newest rows of the applied state, kept in memory, sorted and versioned.
//!
//! A newer version of a row sorts before the older ones, which stay for the life of the memtable. So a reader
//! sees the rows of one moment, and readers and writers do not wait for each other. LevelDB's memtable works
//! in the same way.

use std::cmp::Reverse;
use std::ops::Bound;
use std::sync::atomic::{AtomicUsize, Ordering};

use crossbeam_skiplist::SkipMap;
use itertools::Itertools as _;

use crate::state::table::{ChangedRow, Table};

/// The memory that a row needs besides its key and value: its node in the skip list, and two allocations.
const ROW_OVERHEAD: usize = 96;

/// The key of one version of a row. Keys sort by table, then by key, then by version with the newest first.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    table: Table,
    key: Vec<u8>,
    version: Reverse<u64>,
}

impl Key {
    /// Builds the key of a row at `version`. A lower-bound search for this key finds the newest version of
    /// the row that is not newer than `version`.
    fn new(table: Table, key: &[u8], version: u64) -> Self {
        Self { table, key: key.to_vec(), version: Reverse(version) }
    }
}

/// An in-memory sorted map that holds all recent versions of rows. A value of `None` marks a deleted row.
#[derive(Default)]
pub(crate) struct Memtable {
    rows: SkipMap<Key, Option<Vec<u8>>>,
    bytes: AtomicUsize,
}

impl Memtable {
    /// Adds a version, which must be newer than all others of the row.
    pub(crate) fn put(&self, table: Table, (key, value): ChangedRow, version: u64) {
        let bytes = key.len() + value.as_ref().map_or(0, Vec::len) + ROW_OVERHEAD;
        self.bytes.fetch_add(bytes, Ordering::Relaxed);
        self.rows.insert(Key { table, key, version: Reverse(version) }, value);
    }

    /// Returns the row's value as of `version`. Returns `None` if this memtable has no such version of the
    /// row, and `Some(None)` if the row was deleted.
    pub(crate) fn get(&self, table: Table, key: &[u8], version: u64) -> Option<Option<Vec<u8>>> {
        let newest = self.rows.lower_bound(Bound::Included(&Key::new(table, key, version)))?;
        let is_it = newest.key().table == table && newest.key().key == key;
        is_it.then(|| newest.value().clone())
    }

    /// Returns the rows of a table with keys in `from..to`, as they were at `version`. They are in key order,
    /// or in reverse order if `backwards` is set.
    pub(crate) fn range(
        &self,
        table: Table,
        from: &[u8],
        to: &[u8],
        version: u64,
        backwards: bool,
    ) -> Box<dyn Iterator<Item = ChangedRow> + '_> {
        let (from, to) = (Key::new(table, from, u64::MAX), Key::new(table, to, u64::MAX));
        if to <= from {
            return Box::new(std::iter::empty());
        }
        let range = self.rows.range(from..to);
        let row = |entry: crossbeam_skiplist::map::Entry<'_, Key, Option<Vec<u8>>>| {
            (entry.key().key.clone(), entry.value().clone())
        };
        // Newer versions sort first. So take the first version of each key, or the last one when iterating
        // backwards.
        if backwards {
            let seen = range.rev().filter(move |entry| entry.key().version.0 <= version);
            let newest = seen.coalesce(|older, newer| match older.key().key == newer.key().key {
                true => Ok(newer),
                false => Err((older, newer)),
            });
            Box::new(newest.map(row))
        } else {
            let seen = range.filter(move |entry| entry.key().version.0 <= version);
            Box::new(seen.dedup_by(|newer, older| newer.key().key == older.key().key).map(row))
        }
    }

    /// Returns the approximate size of the memtable in bytes.
    pub(crate) fn bytes(&self) -> usize {
        self.bytes.load(Ordering::Relaxed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_version_sees_its_own_rows() {
        let rows = Memtable::default();
        let put = |key: &str, value: Option<&str>, version| {
            let value = value.map(|value| value.as_bytes().to_vec());
            rows.put(Table::Plans, (key.as_bytes().to_vec(), value), version);
        };
        put("a", Some("1"), 1);
        put("b", Some("1"), 1);
        put("b", Some("2"), 2);
        put("a", None, 3);
        put("ab", Some("3"), 3);
        rows.put(Table::Ends, (b"b".to_vec(), Some(b"other".to_vec())), 1);

        let get = |key: &str, version| rows.get(Table::Plans, key.as_bytes(), version);
        assert_eq!([get("a", 0), get("a", 2), get("a", 3)], [None, Some(Some(b"1".to_vec())), Some(None)]);
        assert_eq!([get("b", 1), get("b", 9)], [Some(Some(b"1".to_vec())), Some(Some(b"2".to_vec()))]);
        assert_eq!([get("aa", 9), get("c", 9)], [None, None]);

        let show = |from: &str, to: &str, version, backwards| -> String {
            let range = rows.range(Table::Plans, from.as_bytes(), to.as_bytes(), version, backwards);
            let show = |(key, value): ChangedRow| {
                let text = |bytes| String::from_utf8(bytes).unwrap();
                format!("{}={}", text(key), value.map_or_else(|| "-".to_owned(), text))
            };
            range.map(show).collect::<Vec<_>>().join(" ")
        };
        assert_eq!(show("", "z", 1, false), "a=1 b=1");
        assert_eq!(show("", "z", 2, true), "b=2 a=1");
        assert_eq!(show("", "z", 3, false), "a=- ab=3 b=2");
        assert_eq!(show("a", "b", 3, true), "ab=3 a=-");
        assert_eq!(show("b", "a", 3, false) + &show("b", "b", 3, true), "");
    }
}
