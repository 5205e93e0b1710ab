//! Appends to the [log of a watch](inquisitor_journal::log), and removes the blocks that its readers have passed.

use inquisitor_journal::log::{Position, Reader, ReaderCheckpoint};
use inquisitor_values::InquiryId;

use super::effect::{Effect, already_done, done_without_entry, no_such_inquiry, refused};
use super::inquiries::inquiry_row;
use crate::error::Result;
use crate::state::blocks;
use crate::state::head::LOG_END;
use crate::state::keys::numbered_key;
use crate::state::log::{checkpoint, end, reader_key};
use crate::state::record::{InquiryStage, LogRow};
use crate::state::rows::{ReadRows, RowWriter};
use crate::state::table::Table;
use crate::storage::encoding::decode;
use inquisitor_journal::Refusal;

/// Appends a block that has at most so many `rounds` without readings, and returns its position.
pub(super) fn append(
    rows: &mut RowWriter,
    inquiry: &InquiryId,
    row: &LogRow,
    rounds: usize,
) -> Result<Position> {
    let position = end(rows)?;
    rows.put_row(Table::Log, &numbered_key(&[inquiry], position.0), row)?;
    let width = row.block.readings + rounds.max(1) as u64;
    rows.put_row(Table::Meta, LOG_END, &Position(position.0 + width))?;

    let archiver = reader_key(inquiry, Reader::Archiver);
    if !rows.has(Table::LogReaders, &archiver)? {
        rows.put_row(
            Table::LogReaders,
            &archiver,
            &ReaderCheckpoint { position, ..ReaderCheckpoint::default() },
        )?;
    }
    Ok(position)
}

pub(super) fn advance(
    rows: &mut RowWriter,
    inquiry: &InquiryId,
    reader: Reader,
    next: &ReaderCheckpoint,
) -> Result<Effect> {
    let Some(row) = inquiry_row(rows, inquiry)? else { return no_such_inquiry(inquiry) };
    if row.stage != InquiryStage::Running {
        return refused(Refusal::Ended);
    }
    let own = position_of(rows, inquiry, reader)?;
    if next.position < own {
        return already_done();
    }
    let other = match reader {
        Reader::Archiver => position_of(rows, inquiry, Reader::Judge)?,
        Reader::Judge => position_of(rows, inquiry, Reader::Archiver)?,
    };
    rows.put_row(Table::LogReaders, &reader_key(inquiry, reader), next)?;
    for (position, row) in rows.numbered(Table::Log, inquiry, own.min(other).0..next.position.min(other).0)? {
        match decode::<LogRow>("a block", &row)?.traces {
            Some(number) => blocks::release(rows, inquiry, number)?,
            None => rows.delete(Table::Log, &numbered_key(&[inquiry], position))?,
        }
    }
    done_without_entry()
}

fn position_of(rows: &impl ReadRows, inquiry: &InquiryId, reader: Reader) -> Result<Position> {
    Ok(checkpoint(rows, inquiry, reader)?.map(|checkpoint| checkpoint.position).unwrap_or_default())
}
