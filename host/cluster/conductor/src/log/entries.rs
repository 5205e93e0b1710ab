//! How the log's file stores an entry.

use inquisitor_values::DataFormat;

use crate::error::Result;
use crate::legacy::PACKS_ROUNDS;
use crate::raft::Entry;
use crate::storage::compression::{compress, decompress};
use crate::storage::encoding::{decode, encode};

/// A smaller entry is not compressed, because the file is written in pages of this size.
const PAGE_BYTES: usize = 4096;

/// Encodes an entry for the log's file. Returns the bytes and their size before compression. `format` is the cluster's
/// data format.
pub(super) fn encode_entry(entry: &Entry, format: DataFormat) -> Result<(Vec<u8>, usize)> {
    let bytes = encode(entry)?;
    let size = bytes.len();
    if format < PACKS_ROUNDS || size < PAGE_BYTES {
        return Ok((bytes, size));
    }
    Ok((compress(&bytes)?, size))
}

/// Decodes an entry from the log's file. Returns the entry and its size before compression.
pub(super) fn decode_entry(stored: &[u8]) -> Result<(Entry, usize)> {
    let bytes = decompress(stored)?;
    Ok((decode("an entry of the log", &bytes)?, bytes.len()))
}

#[cfg(test)]
mod tests {
    use openraft::EntryPayload;

    use super::*;
    use crate::raft::{Batch, COMMAND_FORMAT, LogId};

    #[test]
    fn a_large_entry_is_compressed_only_when_every_release_of_the_format_reads_it() {
        let batch = Batch { format: COMMAND_FORMAT, changes: vec![vec![7; 10_000].into()] };
        let entry = Entry { log_id: LogId::default(), payload: EntryPayload::Normal(batch) };

        assert_eq!(encode_entry(&entry, DataFormat(8)).unwrap().0, encode(&entry).unwrap());
        let (stored, size) = encode_entry(&entry, DataFormat(9)).unwrap();
        assert!(stored.len() < size / 10);
        assert_eq!(decode_entry(&stored).unwrap(), (entry, size));
    }
}
