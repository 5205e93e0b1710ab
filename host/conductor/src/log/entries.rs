//! How the log's file stores an entry.

use openraft::EntryPayload;

use crate::command::logged::is_round;
use crate::error::Result;
use crate::raft::Entry;
use crate::storage::compression::{Compressor, decompress};
use crate::storage::encoding::{decode, encode};

/// Encodes an entry for the log's file. Returns the bytes and their size before compression.
///
/// Only entries that contain `Round` commands are compressed. Such commands compress well, because they
/// resemble each other. Also, no release before data format 9 has to read them.
pub(super) fn encode_entry(entry: &Entry) -> Result<(Vec<u8>, usize)> {
    let bytes = encode(entry)?;
    let has_rounds = matches!(&entry.payload, EntryPayload::Normal(batch) if batch.changes.iter().any(|one| is_round(one)));
    let size = bytes.len();
    Ok((if has_rounds { Compressor::default().compress(&bytes)? } else { bytes }, size))
}

/// Decodes an entry from the log's file. Returns the entry and its size before compression.
pub(super) fn decode_entry(stored: &[u8]) -> Result<(Entry, usize)> {
    let bytes = decompress(stored)?;
    Ok((decode("an entry of the log", &bytes)?, bytes.len()))
}
