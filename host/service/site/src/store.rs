//! The file of an outbox. Each change is one transaction, which is durable when it returns.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;

use inquisitor_codec::seal::ReadingHash;
use inquisitor_values::Timestamp;
use redb::{Database, ReadableDatabase as _, ReadableTable as _, TableDefinition};

use crate::sealing::WindowKey;

/// The packed rounds of each parcel, by its number.
const PARCELS: TableDefinition<'_, u64, &[u8]> = TableDefinition::new("parcels");
/// The label of each parcel. Labels are read at the start, without their parcels.
const LABELS: TableDefinition<'_, u64, &[u8]> = TableDefinition::new("labels");
/// The hashes of forwarded readings, by the start of their window, their watch and their delivery.
const HASHES: TableDefinition<'_, (i64, &str, u64), &[u8]> = TableDefinition::new("hashes");
const SINGLE: TableDefinition<'_, &str, &[u8]> = TableDefinition::new("single");
const STATE: &str = "state";
const DELIVERY: &str = "delivery";
const CACHE_BYTES: usize = 2 << 20;

/// Why an outbox cannot be read or written.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// The file cannot be used.
    #[error(transparent)]
    File(#[from] redb::Error),
    /// A stored value cannot be packed or unpacked.
    #[error(transparent)]
    Value(#[from] io::Error),
}

impl StoreError {
    /// Returns whether the file is damaged, so that opening it again is of no use.
    pub fn is_damage(&self) -> bool {
        match self {
            Self::File(redb::Error::Io(error)) => error.kind() == io::ErrorKind::InvalidData,
            Self::File(error) => matches!(error, redb::Error::Corrupted(_)),
            Self::Value(_) => true,
        }
    }
}

/// What one transaction changes.
#[derive(Default)]
pub(crate) struct Change<'a> {
    pub(crate) state: Vec<u8>,
    /// The number, the label and the rounds of a new parcel.
    pub(crate) added: Option<(u64, Vec<u8>, &'a [u8])>,
    pub(crate) removed: Vec<u64>,
    /// The delivery that replaces the stored one.
    pub(crate) delivery: Option<NewDelivery<'a>>,
}

pub(crate) struct NewDelivery<'a> {
    pub(crate) number: u64,
    pub(crate) packed: &'a [u8],
    pub(crate) hashes: &'a BTreeMap<WindowKey, BTreeSet<ReadingHash>>,
    /// The hashes of earlier windows are removed, unless those are `unsealed`.
    pub(crate) hashes_from: Timestamp,
    pub(crate) unsealed: &'a BTreeSet<WindowKey>,
}

pub(crate) struct Store(Database);

impl Store {
    pub(crate) fn open(path: &Path) -> Result<Self, redb::Error> {
        let database = Database::builder().set_cache_size(CACHE_BYTES).create(path)?;
        let transaction = database.begin_write()?;
        transaction.open_table(PARCELS)?;
        transaction.open_table(LABELS)?;
        transaction.open_table(HASHES)?;
        transaction.open_table(SINGLE)?;
        transaction.commit()?;
        Ok(Self(database))
    }

    fn single(&self, name: &str) -> Result<Option<Vec<u8>>, redb::Error> {
        Ok(self.0.begin_read()?.open_table(SINGLE)?.get(name)?.map(|found| found.value().to_vec()))
    }

    pub(crate) fn state(&self) -> Result<Option<Vec<u8>>, redb::Error> {
        self.single(STATE)
    }

    pub(crate) fn delivery(&self) -> Result<Vec<u8>, redb::Error> {
        Ok(self.single(DELIVERY)?.unwrap_or_default())
    }

    pub(crate) fn labels(&self) -> Result<Vec<(u64, Vec<u8>)>, redb::Error> {
        let mut labels = Vec::new();
        for row in self.0.begin_read()?.open_table(LABELS)?.iter()? {
            let (number, label) = row?;
            labels.push((number.value(), label.value().to_vec()));
        }
        Ok(labels)
    }

    pub(crate) fn parcel(&self, number: u64) -> Result<Vec<u8>, redb::Error> {
        let parcels = self.0.begin_read()?.open_table(PARCELS)?;
        Ok(parcels.get(number)?.map(|found| found.value().to_vec()).unwrap_or_default())
    }

    pub(crate) fn hashes(&self, (from, watch): &WindowKey) -> Result<BTreeSet<ReadingHash>, redb::Error> {
        let key = |delivery| (from.as_nanos(), watch.as_str(), delivery);
        let mut all = BTreeSet::new();
        for row in self.0.begin_read()?.open_table(HASHES)?.range(key(0)..=key(u64::MAX))? {
            all.extend(row?.1.value().as_chunks().0);
        }
        Ok(all)
    }

    pub(crate) fn commit(&self, change: &Change<'_>) -> Result<(), redb::Error> {
        let transaction = self.0.begin_write()?;
        {
            let mut parcels = transaction.open_table(PARCELS)?;
            let mut labels = transaction.open_table(LABELS)?;
            let mut single = transaction.open_table(SINGLE)?;
            if let Some((number, label, rounds)) = &change.added {
                parcels.insert(number, rounds)?;
                labels.insert(number, label.as_slice())?;
            }
            for number in &change.removed {
                parcels.remove(number)?;
                labels.remove(number)?;
            }
            if let Some(delivery) = &change.delivery {
                single.insert(DELIVERY, delivery.packed)?;
                let mut hashes = transaction.open_table(HASHES)?;
                for ((from, watch), readings) in delivery.hashes {
                    let bytes = Vec::from_iter(readings.iter().flatten().copied());
                    hashes.insert((from.as_nanos(), watch.as_str(), delivery.number), bytes.as_slice())?;
                }
                hashes.retain_in(..(delivery.hashes_from.as_nanos(), "", 0), |(from, watch, _), _| {
                    delivery.unsealed.contains(&(Timestamp::from_nanos(from), watch.to_owned()))
                })?;
            }
            single.insert(STATE, change.state.as_slice())?;
        }
        Ok(transaction.commit()?)
    }
}
