//! Digests of readings, which are recorded in the ledger soon after the readings arrive. The digests can
//! still be recomputed after the chunks that store the readings have been merged.

use std::collections::BTreeMap;

use inquisitor_values::{Digest, Timestamp};
use serde::{Deserialize, Serialize};

use super::Archive;

/// A digest of the readings of one batch within one period.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Commitment {
    /// The times of the first and the last reading, in nanoseconds since the Unix epoch.
    pub span: (Timestamp, Timestamp),
    /// SHA-256, lower-case hex.
    pub digest: Digest,
}

impl Archive {
    /// Splits the readings into the batches in which they were archived.
    pub fn batches(&self) -> impl Iterator<Item = Self> + use<> {
        let mut batches: BTreeMap<_, Self> = BTreeMap::new();
        for column in self.of_readings() {
            let mut rows: BTreeMap<_, Vec<usize>> = BTreeMap::new();
            for (row, origin) in column.provenances.iter().enumerate() {
                rows.entry((origin.submitted, origin.batch)).or_default().push(row);
            }
            rows.into_iter()
                .for_each(|(batch, rows)| batches.entry(batch).or_default().add(column.select(&rows)));
        }
        batches.into_values()
    }

    /// Computes the commitment of `self`, which must be one batch from [`Self::batches`] with its readings
    /// sorted by time. Bundles depend on the hashed bytes, so their encoding must never change.
    pub fn commitment(&self) -> Commitment {
        // The stored encoding turns -0.0 into 0.0. Adding zero does the same here, so that the digest is the
        // same before and after storing.
        let stored = |numbers: &[f64]| Vec::from_iter(numbers.iter().map(|number| number + 0.0));
        let columns = self.of_readings().map(|one| {
            (one.key(), (&one.times, stored(&one.numbers), &one.others, stored(&one.uncertainties)))
        });
        let bytes = postcard::to_stdvec(&BTreeMap::from_iter(columns)).unwrap_or_default();
        Commitment { span: self.span().unwrap_or_default(), digest: Digest::of(bytes) }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::archive::Provenance;

    fn batch(batch: u32, times: [Timestamp; 3], values: [f64; 3]) -> Archive {
        let series =
            json!({ "quantity": "level", "unit": "m", "times": times, "values": values, "confidence": 1 });
        let mut archive = Archive::default();
        let observed =
            json!({ "instrument": "a", "step": "s", "time": 0, "observation": { "series": [series] } });
        archive.add_round(
            serde_json::from_value(observed).unwrap(),
            Provenance { batch, ..Provenance::default() },
            false,
        );
        archive.filtered(|_| true)
    }

    #[test]
    fn commitments_outlast_merging_and_storing_and_cover_each_value() {
        let mut merged = batch(
            0,
            [Timestamp::from_nanos(5), Timestamp::from_nanos(1), Timestamp::from_nanos(5)],
            [2.5, -0.0, 1.5],
        );
        let late = batch(
            1,
            [Timestamp::from_nanos(5), Timestamp::from_nanos(2), Timestamp::from_nanos(9)],
            [0.1 + 0.2, 7.0, 8.0],
        );
        let committed = [merged.commitment(), late.commitment()];
        merged.extend(late);
        let stored = Archive::decode(&merged.filtered(|_| true).encode().unwrap(), None).unwrap();
        assert_eq!(Vec::from_iter(stored.batches().map(|one| one.commitment())), committed);
        assert_ne!(
            batch(
                0,
                [Timestamp::from_nanos(5), Timestamp::from_nanos(1), Timestamp::from_nanos(5)],
                [2.5, 0.0, 1.6]
            )
            .commitment(),
            committed[0]
        );
        assert_eq!(committed[0].digest, "dd38b44895d6b12432c5b6264695dba107b89ae08217c6363c97617a7e840554");
    }
}
