//! Stores the traces beside the blocks of a log, and shows them as records.
//!
//! The traces of a block are one row, which is written once. The table of records has only the place of each. The row also
//! stands for the gathered entries of its calls. It is removed when neither the history nor those entries need it.

use std::cell::OnceCell;
use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::ops::Range;
use std::rc::Rc;

use bytes::Bytes;
use inquisitor_journal::log::Position;
use inquisitor_journal::{KeptState, StepRecord, StepResult};
use inquisitor_model::reading::Observation;
use inquisitor_values::InquiryId;

use crate::command::round_entry::round_entries;
use crate::command::traces::{RecordBytes, StoredCall, Traces};
use crate::error::{ConductorError, Result};
use crate::state::keys::numbered_key;
use crate::state::record::{BlockUseRow, LogRow, RecordContent};
use crate::state::rows::{ReadRows, RowWriter};
use crate::state::table::Table;
use crate::storage::encoding::decode_json;

/// Stores the traces of so many `calls`. `number` is that of the first call's gathered entry. `position` is that of the
/// log's block, if the traces need its readings.
pub(crate) fn add(
    rows: &mut RowWriter,
    inquiry: &InquiryId,
    number: u64,
    traces: &Traces,
    calls: usize,
    position: Option<Position>,
) -> Result<()> {
    let key = numbered_key(&[inquiry], number);
    rows.put(Table::Blocks, &key, &traces.rounds)?;
    // Each call is one use. The gathered entries together are another, and so are the readers of the log.
    let uses = calls + 1 + usize::from(position.is_some());
    rows.put_row(Table::BlockUse, &key, &BlockUseRow { uses, position })
}

/// Notes that one use of a block has ended.
pub(crate) fn release(rows: &mut RowWriter, inquiry: &InquiryId, number: u64) -> Result<()> {
    let key = numbered_key(&[inquiry], number);
    match rows.row(Table::BlockUse, &key)? {
        Some(row @ BlockUseRow { uses: 2.., .. }) => {
            return rows.put_row(Table::BlockUse, &key, &BlockUseRow { uses: row.uses - 1, ..row });
        }
        Some(BlockUseRow { position: Some(position), .. }) => {
            rows.delete(Table::Log, &numbered_key(&[inquiry], position.0))?;
        }
        _ => {}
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
    for (first, calls) in rows.numbered(Table::Blocks, inquiry, numbers)? {
        entries.extend((first..).zip(round_entries(inquiry, first, &StoredCall::decode_all(&calls)?)?));
    }
    Ok(entries)
}

/// A record or a trace, as it is stored.
pub(crate) struct Found {
    pub(crate) bytes: RecordBytes,
    /// The block that has the readings of a trace, and the index of their round.
    readings: Option<(Rc<LogBlock>, usize)>,
}

struct LogBlock {
    bytes: Bytes,
    decoded: OnceCell<Option<inquisitor_log::Block>>,
}

impl LogBlock {
    fn new(bytes: Bytes) -> Rc<Self> {
        Rc::new(Self { bytes, decoded: OnceCell::new() })
    }

    fn readings(&self, index: usize) -> Option<Observation> {
        let block = self.decoded.get_or_init(|| inquisitor_log::Block::decode(&self.bytes).ok());
        Some(block.as_ref()?.rounds.get(index)?.observed.observation.clone())
    }
}

/// Reads one record of an inquiry.
pub(crate) fn record(rows: &impl ReadRows, inquiry: &InquiryId, content: RecordContent) -> Result<Found> {
    RecordReader::new(rows, inquiry).take(content)
}

/// Reads many records of an inquiry, and decodes each block only once.
pub(crate) struct RecordReader<'a, R> {
    rows: &'a R,
    inquiry: &'a InquiryId,
    decoded: HashMap<u64, Decoded>,
}

/// The traces of a block, and the block itself if they need it.
type Decoded = (Vec<StoredCall>, Option<Rc<LogBlock>>);

impl<'a, R: ReadRows> RecordReader<'a, R> {
    pub(crate) fn new(rows: &'a R, inquiry: &'a InquiryId) -> Self {
        Self { rows, inquiry, decoded: HashMap::new() }
    }

    /// Returns a record. The reader then no longer holds it, so each record can be taken only once.
    pub(crate) fn take(&mut self, content: RecordContent) -> Result<Found> {
        let copied = |json, readings| Found { bytes: RecordBytes { json, private_state: None }, readings };
        let place = match content {
            RecordContent::Json(json) => return Ok(copied(json, None)),
            RecordContent::WithBlock { json, block, index } => {
                return Ok(copied(json, Some((LogBlock::new(block), index))));
            }
            RecordContent::InBlock(place) => place,
        };
        let (calls, block) = match self.decoded.entry(place.block) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(vacant) => vacant.insert(traces(self.rows, self.inquiry, place.block)?),
        };
        let call = calls.get_mut(place.index).ok_or_else(missing)?;
        Ok(Found {
            bytes: std::mem::take(&mut call.round.record),
            readings: block.clone().zip(call.in_block),
        })
    }
}

fn traces(rows: &impl ReadRows, inquiry: &InquiryId, number: u64) -> Result<Decoded> {
    let key = numbered_key(&[inquiry], number);
    let calls = StoredCall::decode_all(&rows.get(Table::Blocks, &key)?.ok_or_else(missing)?)?;
    let Some(BlockUseRow { position: Some(position), .. }) = rows.row(Table::BlockUse, &key)? else {
        return Ok((calls, None));
    };
    let row: LogRow = rows.row(Table::Log, &numbered_key(&[inquiry], position.0))?.ok_or_else(missing)?;
    let block = Bytes::copy_from_slice(row.block.inline().map_err(|_| missing())?);
    Ok((calls, Some(LogBlock::new(block))))
}

fn missing() -> ConductorError {
    ConductorError::damaged("the state", "the block of a round is missing")
}

impl Found {
    pub(crate) fn decode(self) -> Result<StepRecord> {
        let mut record: StepRecord = decode_json("a record", &self.bytes.json)?;
        if let Some(state) = self.bytes.private_state {
            record.state = Some(KeptState::Private(state));
        }
        if let Some((block, index)) = self.readings {
            record.result = StepResult::Inline(block.readings(index).ok_or_else(missing)?);
        }
        Ok(record)
    }

    /// Returns the block that the trace names.
    pub(crate) fn block(&self) -> Option<Bytes> {
        self.readings.as_ref().map(|(block, _)| block.bytes.clone())
    }

    /// Returns a content that needs no other row. It lacks a private state.
    pub(crate) fn copy(self) -> RecordContent {
        let json = self.bytes.json;
        match self.readings {
            Some((block, index)) => RecordContent::WithBlock { json, block: block.bytes.clone(), index },
            None => RecordContent::Json(json),
        }
    }
}
