//! Stores blocks, and finds records in them.
//!
//! A block is one row, which is written once. The table of records has only the place of each of its rounds. The block also
//! stands for the gathered entries of its rounds. It is removed when neither the history nor those entries need it.

use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::ops::Range;

use inquisitor_journal::{KeptState, StepRecord};
use inquisitor_values::InquiryId;

use crate::command::block::{Block, RecordBytes, StoredRound};
use crate::command::round_entry::round_entries;
use crate::error::{ConductorError, Result};
use crate::state::keys::numbered_key;
use crate::state::record::RecordContent;
use crate::state::rows::{ReadRows, RowWriter};
use crate::state::table::Table;
use crate::storage::encoding::decode_json;

/// Stores a block with so many `rounds`. `number` is that of the gathered entry of its first round.
pub(crate) fn add(
    rows: &mut RowWriter,
    inquiry: &InquiryId,
    number: u64,
    block: &Block,
    rounds: usize,
) -> Result<()> {
    let key = numbered_key(&[inquiry], number);
    rows.put(Table::Blocks, &key, &block.rounds)?;
    // Each round is one use, and the gathered entries together are another.
    rows.put_row(Table::BlockUse, &key, &(rounds + 1))
}

/// Notes that one use of a block has ended.
pub(crate) fn release(rows: &mut RowWriter, inquiry: &InquiryId, number: u64) -> Result<()> {
    let key = numbered_key(&[inquiry], number);
    if let Some(uses @ 2..) = rows.row::<usize>(Table::BlockUse, &key)? {
        return rows.put_row(Table::BlockUse, &key, &(uses - 1));
    }
    rows.delete(Table::BlockUse, &key)?;
    rows.delete(Table::Blocks, &key)
}

/// Notes that the gathered entries with these numbers are no longer kept.
pub(crate) fn release_entries(rows: &mut RowWriter, inquiry: &InquiryId, numbers: Range<u64>) -> Result<()> {
    for (number, _) in rows.numbered(Table::BlockUse, inquiry, numbers)? {
        release(rows, inquiry, number)?;
    }
    Ok(())
}

/// Returns the gathered entries of the blocks that begin at these numbers, each with its number.
pub(crate) fn entries(
    rows: &impl ReadRows,
    inquiry: &InquiryId,
    numbers: Range<u64>,
) -> Result<Vec<(u64, Vec<u8>)>> {
    let mut entries = Vec::new();
    for (first, rounds) in rows.numbered(Table::Blocks, inquiry, numbers)? {
        entries.extend((first..).zip(round_entries(inquiry, first, &StoredRound::decode_all(&rounds)?)?));
    }
    Ok(entries)
}

/// Reads one record of an inquiry.
pub(crate) fn record(
    rows: &impl ReadRows,
    inquiry: &InquiryId,
    content: RecordContent,
) -> Result<RecordBytes> {
    RecordReader::new(rows, inquiry).take(content)
}

/// Reads many records of an inquiry, and decodes each block only once.
pub(crate) struct RecordReader<'a, R> {
    rows: &'a R,
    inquiry: &'a InquiryId,
    decoded: HashMap<u64, Vec<StoredRound>>,
}

impl<'a, R: ReadRows> RecordReader<'a, R> {
    pub(crate) fn new(rows: &'a R, inquiry: &'a InquiryId) -> Self {
        Self { rows, inquiry, decoded: HashMap::new() }
    }

    /// Returns a record. The reader then no longer holds it, so each record can be taken only once.
    pub(crate) fn take(&mut self, content: RecordContent) -> Result<RecordBytes> {
        let place = match content {
            RecordContent::Json(json) => return Ok(RecordBytes { json, private_state: None }),
            RecordContent::InBlock(place) => place,
        };
        let missing = || ConductorError::damaged("the state", "the block of a round is missing");
        let rounds = match self.decoded.entry(place.block) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(vacant) => {
                let records = self.rows.get(Table::Blocks, &numbered_key(&[self.inquiry], place.block))?;
                vacant.insert(StoredRound::decode_all(&records.ok_or_else(missing)?)?)
            }
        };
        let round = rounds.get_mut(place.index).ok_or_else(missing)?;
        Ok(std::mem::take(&mut round.record))
    }
}

impl RecordBytes {
    pub(crate) fn decode(self) -> Result<StepRecord> {
        let mut record: StepRecord = decode_json("a record", &self.json)?;
        if let Some(state) = self.private_state {
            record.state = Some(KeptState::Private(state));
        }
        Ok(record)
    }
}
