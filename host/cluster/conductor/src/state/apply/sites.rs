//! Keeps the log of a site at the site, and appends its parts at the centre.

use std::ops::Range;

use inquisitor_journal::Refusal;
use inquisitor_journal::lineage::Chunk;
use inquisitor_journal::log::{CopiedBlock, Position};
use inquisitor_journal::saved::SavedKind;
use inquisitor_journal::site_log::{SiteContent, SiteEntry, SiteLogChange};
use inquisitor_journal::sites::Copied;
use inquisitor_values::{InquiryId, Timestamp};

use super::effect::{Effect, already_done, done_without_entry, no_such_inquiry, refused};
use super::inquiries::inquiry_row;
use super::{gating, log};
use crate::command::parts::OriginRow;
use crate::error::{ConductorError, Result};
use crate::state::head::{LOG_END, SITE_LOG};
use crate::state::keys::text_key;
use crate::state::lineages::link;
use crate::state::log::end;
use crate::state::record::{CopyFacts, InquiryRow, InquiryStage, LogRow};
use crate::state::rows::{ReadRows as _, RowWriter};
use crate::state::table::Table;

/// Adds a block to the site's log, if this host is a site and the watch is one of its centre.
pub(super) fn keep(
    rows: &mut RowWriter,
    inquiry: &InquiryRow,
    position: Position,
    block: &Chunk,
) -> Result<()> {
    // A site declares its centre's watches, each with the centre's inquiry as its tag.
    let (OriginRow::Declared(_), Some(revision)) = (&inquiry.origin, inquiry.tags.last()) else {
        return Ok(());
    };
    if !rows.has(Table::Meta, SITE_LOG)? {
        return Ok(());
    }
    let entry = SiteEntry {
        watch: inquiry.manifest_id.clone(),
        revision: InquiryId::new(revision),
        content: SiteContent::Block(block.clone()),
    };
    rows.put_row(Table::SiteLog, &position.0.to_be_bytes(), &entry)
}

pub(super) fn change(rows: &mut RowWriter, change: &SiteLogChange) -> Result<Effect> {
    match change {
        SiteLogChange::Keep(from) => {
            let end = end(rows)?.max(*from);
            rows.put_row(Table::Meta, LOG_END, &end)?;
            rows.put(Table::Meta, SITE_LOG, &[])?;
        }
        SiteLogChange::Replace { removed, added: (position, entry) } => {
            for position in removed {
                rows.delete(Table::SiteLog, &position.0.to_be_bytes())?;
            }
            rows.put_row(Table::SiteLog, &position.0.to_be_bytes(), entry)?;
        }
    }
    done_without_entry()
}

/// Appends a part of a site's log. The positions are saved under `name` in the same step, so no round is appended twice.
pub(super) fn copy(
    rows: &mut RowWriter,
    inquiry: &InquiryId,
    (name, positions): (&str, &Range<Position>),
    block: Option<&CopiedBlock>,
    at: Timestamp,
) -> Result<Effect> {
    let Some(row) = inquiry_row(rows, inquiry)? else { return no_such_inquiry(inquiry) };
    // The rounds were compared with this inquiry's plan, so they cannot go to its successor.
    if block.is_some() && (row.stage != InquiryStage::Running || link(rows, inquiry)?.successor.is_some()) {
        return refused(Refusal::Ended);
    }
    let kind = SavedKind::Copied;
    let Copied(mut copied) =
        match rows.row::<(Timestamp, String)>(Table::Saved, &text_key(&[kind.name(), &row.tenant, name]))? {
            Some((_, json)) => {
                serde_json::from_str(&json).map_err(|error| ConductorError::damaged(kind.name(), error))?
            }
            None => Copied::default(),
        };
    if copied.missing(positions.clone()) != std::slice::from_ref(positions) {
        return already_done();
    }
    copied.insert(positions.clone());
    if copied.gaps() > Copied::MAX_GAPS {
        return refused(Refusal::TooMany {
            what: "gaps in the copy of a log".to_owned(),
            limit: Copied::MAX_GAPS,
        });
    }
    if let Some(CopiedBlock { block, arrived, is_before_edit }) = block {
        let copy =
            CopyFacts { arrived: *arrived, is_before_edit: *is_before_edit, has_gap: copied.gaps() > 0 };
        log::append(rows, inquiry, &LogRow { block: block.clone(), traces: None, copy: Some(copy) }, 0)?;
    }
    gating::save(rows, kind, &row.tenant, name, Some((at, &serde_json::json!(copied).to_string())))
}
