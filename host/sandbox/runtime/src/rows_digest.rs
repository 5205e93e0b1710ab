//! The digest of the rows that a component has read.

use bytemuck::NoUninit;
use inquisitor_substrate::batch::{Batch, ColumnValues};

/// Adds a batch to a digest. The index of the first row and the size of the batch are hashed first. Each
/// column then adds a letter for its type, its values in little-endian form, and its presence bits. Texts and
/// byte strings are prefixed with their length.
pub(crate) fn digest_batch(hash: &mut blake3::Hasher, batch: &Batch) {
    hash.update(&batch.first_row.to_le_bytes());
    hash.update(&(batch.rows as u64).to_le_bytes());
    hash.update(&(batch.columns.len() as u64).to_le_bytes());
    for column in &batch.columns {
        match &column.values {
            ColumnValues::Number(values) => plain(hash, b'n', values),
            ColumnValues::Integer(values) => plain(hash, b'i', values),
            ColumnValues::Timestamp(values) => plain(hash, b't', values),
            ColumnValues::Boolean(values) => plain(hash, b'b', values),
            ColumnValues::Text(values) => with_lengths(hash, b's', values),
            ColumnValues::Bytes(values) => with_lengths(hash, b'y', values),
        }
        match &column.present {
            None => {
                hash.update(&[0]);
            }
            Some(bits) => {
                hash.update(&[1]);
                hash.update(bits);
            }
        }
    }
}

/// Hashes `letter` and the in-memory bytes of `values`. All hosts are little-endian, so the digest is the
/// same on all of them.
fn plain<T: NoUninit>(hash: &mut blake3::Hasher, letter: u8, values: &[T]) {
    const { assert!(cfg!(target_endian = "little"), "records of little-endian machines could not be compared") };
    hash.update(&[letter]);
    hash.update(bytemuck::cast_slice(values));
}

/// Hashes `letter` and each value after its length. One long input is hashed many times faster than its short parts.
fn with_lengths(hash: &mut blake3::Hasher, letter: u8, values: &[impl AsRef<[u8]>]) {
    let mut bytes = vec![letter];
    for value in values.iter().map(AsRef::as_ref) {
        bytes.extend((value.len() as u64).to_le_bytes());
        bytes.extend_from_slice(value);
    }
    hash.update(&bytes);
}

#[cfg(test)]
mod tests {
    use inquisitor_substrate::batch::Column;

    use super::*;

    #[test]
    fn every_part_of_a_batch_changes_its_digest() {
        let batch = |first_row, values: Vec<f64>, present: Option<Vec<u8>>| {
            let rows = values.len();
            let columns = vec![Column { values: ColumnValues::Number(values), present }];
            let mut hash = blake3::Hasher::new();
            digest_batch(&mut hash, &Batch { first_row, rows, columns });
            hash.finalize()
        };
        let base = batch(0, vec![1.0, 2.0], None);
        assert_eq!(base, batch(0, vec![1.0, 2.0], None));
        assert_ne!(base, batch(1, vec![1.0, 2.0], None));
        assert_ne!(base, batch(0, vec![1.0, 3.0], None));
        assert_ne!(base, batch(0, vec![1.0, 2.0], Some(vec![3])));
    }
}
