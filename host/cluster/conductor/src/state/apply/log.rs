//! Appends to the [log of a watch](inquisitor_journal::log), and removes the blocks that its readers have passed.

use std::ops::Range;

use inquisitor_journal::log::{LogChange, Position, Reader, ReaderCheckpoint, StoredBlock};
use inquisitor_journal::{Applied, Refusal};
use inquisitor_values::InquiryId;

use super::inquiries::inquiry_row;
use crate::error::Result;
use crate::state::keys::{inquiry_prefix, numbered_key};
use crate::state::lineages::{link, link_and_lineage};
use crate::state::log::{END, blocks, checkpoint, reader_key};
use crate::state::record::InquiryStage;
use crate::state::rows::{ReadRows, RowWriter};
use crate::state::table::Table;

pub(super) fn change(rows: &mut RowWriter, inquiry: &InquiryId, change: &LogChange) -> Result<Applied> {
    let Some(row) = inquiry_row(rows, inquiry)? else {
        return Ok(Applied::Refused(Refusal::NoSuchInquiry { inquiry: inquiry.clone() }));
    };
    if row.stage != InquiryStage::Running {
        return Ok(Applied::Refused(Refusal::Ended));
    }
    match change {
        LogChange::Append(block) => {
            append(rows, &StoredBlock { inquiry: inquiry.clone(), block: block.clone() })
        }
        LogChange::Advance(reader, next) => advance(rows, inquiry, *reader, next),
    }
}

fn append(rows: &mut RowWriter, stored: &StoredBlock) -> Result<Applied> {
    let lineage = link(rows, &stored.inquiry)?.lineage;
    let position: Position = rows.row(Table::LogEnds, lineage.as_bytes())?.unwrap_or_default();
    rows.put_row(Table::Log, &numbered_key(&[&lineage], position.0), stored)?;
    rows.put_row(Table::LogEnds, lineage.as_bytes(), &position.next())?;

    let archiver = reader_key(&stored.inquiry, Reader::Archiver);
    if !rows.has(Table::LogReaders, &archiver)? {
        rows.put_row(
            Table::LogReaders,
            &archiver,
            &ReaderCheckpoint { position, ..ReaderCheckpoint::default() },
        )?;
    }
    Ok(Applied::Done)
}

fn advance(
    rows: &mut RowWriter,
    inquiry: &InquiryId,
    reader: Reader,
    next: &ReaderCheckpoint,
) -> Result<Applied> {
    let own = position_of(rows, inquiry, reader)?;
    if next.position < own {
        return Ok(Applied::AlreadyDone);
    }
    let other = match reader {
        Reader::Archiver => position_of(rows, inquiry, Reader::Judge)?,
        Reader::Judge => position_of(rows, inquiry, Reader::Archiver)?,
    };
    rows.put_row(Table::LogReaders, &reader_key(inquiry, reader), next)?;
    remove_blocks(rows, inquiry, own.min(other)..next.position.min(other))?;
    Ok(Applied::Done)
}

fn position_of(rows: &impl ReadRows, inquiry: &InquiryId, reader: Reader) -> Result<Position> {
    Ok(checkpoint(rows, inquiry, reader)?.map(|checkpoint| checkpoint.position).unwrap_or_default())
}

fn remove_blocks(rows: &mut RowWriter, inquiry: &InquiryId, positions: Range<Position>) -> Result<()> {
    let lineage = link(rows, inquiry)?.lineage;
    for (position, _) in blocks(rows, inquiry, positions)? {
        rows.delete(Table::Log, &numbered_key(&[&lineage], position.0))?;
    }
    Ok(())
}

/// Removes the blocks and the readers of an inquiry.
pub(super) fn remove(rows: &mut RowWriter, inquiry: &InquiryId) -> Result<()> {
    remove_blocks(rows, inquiry, Position::default()..END)?;
    rows.delete_starting_with(Table::LogReaders, &inquiry_prefix(inquiry))
}

/// Forgets where the log ends, if the lineage is about to lose its last inquiry.
pub(super) fn remove_end(rows: &mut RowWriter, inquiry: &InquiryId) -> Result<()> {
    let (link, lineage) = link_and_lineage(rows, inquiry)?;
    if lineage.inquiries <= 1 && rows.has(Table::LogEnds, link.lineage.as_bytes())? {
        rows.delete(Table::LogEnds, link.lineage.as_bytes())?;
    }
    Ok(())
}
