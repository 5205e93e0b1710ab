//! Reads the [log of a watch](inquisitor_journal::log).

use std::ops::Range;

use inquisitor_journal::lineage::Chunk;
use inquisitor_journal::log::{
    Backlog, CopiedBlock, Copies, Position, Reader, ReaderCheckpoint, RecordedSummaries,
};
use inquisitor_journal::site_log::SiteEntry;
use inquisitor_values::InquiryId;

use crate::error::Result;
use crate::state::blocks::RecordReader;
use crate::state::head::LOG_END;
use crate::state::keys::{inquiry_prefix, number_at, number_of, numbered_key};
use crate::state::record::{CopyFacts, LogRow, RecordRow};
use crate::state::rows::ReadRows;
use crate::state::table::Table;
use crate::storage::encoding::{decode, decode_json};

/// No block has this position.
pub(crate) const END: Position = Position(u64::MAX);

pub(crate) fn reader_key(inquiry: &InquiryId, reader: Reader) -> Vec<u8> {
    numbered_key(&[inquiry], reader as u64)
}

pub(crate) fn checkpoint(
    rows: &impl ReadRows,
    inquiry: &InquiryId,
    reader: Reader,
) -> Result<Option<ReaderCheckpoint>> {
    rows.row(Table::LogReaders, &reader_key(inquiry, reader))
}

/// Returns the blocks that an inquiry has appended at these positions.
pub(crate) fn blocks(
    rows: &impl ReadRows,
    inquiry: &InquiryId,
    positions: Range<Position>,
) -> Result<Vec<(Position, Chunk)>> {
    let mut blocks = Vec::new();
    for (position, row) in rows.numbered(Table::Log, inquiry, positions.start.0..positions.end.0)? {
        blocks.push((Position(position), decode::<LogRow>("a block", &row)?.block));
    }
    Ok(blocks)
}

/// Returns the position that the next block gets.
pub(crate) fn end(rows: &impl ReadRows) -> Result<Position> {
    Ok(rows.row(Table::Meta, LOG_END)?.unwrap_or_default())
}

pub(crate) fn copies(rows: &impl ReadRows, inquiry: &InquiryId, from: Position) -> Result<Copies> {
    let mut copies = Copies::default();
    for (position, row) in rows.numbered(Table::Log, inquiry, from.0..END.0)? {
        let LogRow { block, copy, .. } = decode("a block", &row)?;
        // An upgrade appends the rows that were in the inbox as the host's own block.
        let (arrived, _) = block.span().unwrap_or_default();
        let CopyFacts { arrived, is_before_edit, has_gap } =
            copy.unwrap_or(CopyFacts { arrived, is_before_edit: false, has_gap: false });
        copies.blocks.push((Position(position), CopiedBlock { block, arrived, is_before_edit }));
        copies.has_gap = has_gap;
    }
    Ok(copies)
}

/// Returns the entries of a site's log from a position on, and the position that its next block gets.
pub(crate) fn of_site(
    rows: &impl ReadRows,
    from: Position,
) -> Result<(Vec<(Position, SiteEntry)>, Position)> {
    let mut entries = Vec::new();
    for (key, row) in
        rows.range(Table::SiteLog, &from.0.to_be_bytes(), &END.0.to_be_bytes(), usize::MAX, false)?
    {
        entries.push((Position(number_of(&key)?), decode("an entry of the site's log", &row)?));
    }
    Ok((entries, end(rows)?))
}

pub(crate) fn backlog(rows: &impl ReadRows, inquiry: &InquiryId, reader: Reader) -> Result<Backlog> {
    let checkpoint = checkpoint(rows, inquiry, reader)?;
    let from = checkpoint.as_ref().map(|checkpoint| checkpoint.position).unwrap_or_default();
    Ok(Backlog { checkpoint, blocks: blocks(rows, inquiry, from..END)? })
}

pub(crate) fn recorded_summaries(
    rows: &impl ReadRows,
    inquiry: &InquiryId,
) -> Result<Vec<RecordedSummaries>> {
    let mut records = RecordReader::new(rows, inquiry);
    let mut found = Vec::new();
    let prefix = inquiry_prefix(inquiry);
    for (key, row) in rows.starting_with(Table::Records, &prefix, usize::MAX)? {
        let row: RecordRow = decode("a record", &row)?;
        let summaries: RecordedSummaries = decode_json("a record", &records.take(row.content)?.bytes.json)?;
        if summaries.memory.is_some() || summaries.judge.is_some() || summaries.subscription.is_some() {
            found.push(RecordedSummaries { step: number_at(&key, prefix.len())? as usize, ..summaries });
        }
    }
    Ok(found)
}
