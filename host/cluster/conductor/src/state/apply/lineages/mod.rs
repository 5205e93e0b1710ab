//! Applies changes to lineages. A lineage is a chain of inquiries in which each one took over from the one
//! before.
//!
//! - `alarms`: alarms and pauses.
//! - `periods`: the archive and closed periods.
//! - `series`: readings outside periods.
//! - `links`: takeovers and removals.

mod alarms;
mod links;
mod periods;
mod series;

use inquisitor_journal::Refusal;
use inquisitor_journal::lineage::LineageChange;
use inquisitor_journal::sign_off::SignOff;
use inquisitor_values::{InquiryId, Timestamp};

pub(super) use self::alarms::left_open;
use self::links::stored_link;
pub(super) use self::links::{append, may_resume, may_take_over, remove, remove_readings};
use super::effect::{Effect, already_done, done, no_such_inquiry, refused};
use super::gathered;
use super::inquiries::inquiry_row;
use crate::error::Result;
use crate::state::keys::numbered_key;
use crate::state::lineages;
use crate::state::record::InquiryStage;
use crate::state::rows::RowWriter;
use crate::state::table::Table;

/// Applies a change. `entry` is the index that its ledger entry will have.
pub(super) fn change(
    rows: &mut RowWriter,
    inquiry: &InquiryId,
    change: &LineageChange,
    entry: u64,
    at: Timestamp,
) -> Result<Effect> {
    // Handle these changes without looking up the inquiry, because an alarm can outlive the inquiry that
    // opened it.
    match change {
        LineageChange::Acknowledge { alarm, signature } => {
            return alarms::acknowledge(rows, *alarm, signature, None);
        }
        LineageChange::AcknowledgeFor { alarm, signature, cover } => {
            return alarms::acknowledge(rows, *alarm, signature, Some(*cover));
        }
        LineageChange::NoteAlarm(note) => return alarms::add_note(rows, note),
        LineageChange::Notified { alarm, receiver, delivery } => {
            return alarms::notified(rows, *alarm, receiver, *delivery);
        }
        LineageChange::Receipt { alarm, receipt } => return alarms::keep_receipt(rows, *alarm, receipt),
        LineageChange::Settled { alarm } => return alarms::settle(rows, *alarm),
        LineageChange::ExpireSeries { before, .. } => return series::expire(rows, inquiry, *before),
        _ => {}
    }
    let Some(row) = inquiry_row(rows, inquiry)? else { return no_such_inquiry(inquiry) };
    if let LineageChange::SignOff(sign_off) = change {
        let key = numbered_key(&[&lineages::link(rows, inquiry)?.lineage], entry);
        rows.put_row(Table::SignOffs, &key, &SignOff { id: entry, ..SignOff::clone(sign_off) })?;
        return done();
    }
    if row.stage != InquiryStage::Running {
        return refused(Refusal::Ended);
    }
    let link = stored_link(rows, inquiry)?;
    match change {
        LineageChange::Alarm(transition) => {
            alarms::transition(rows, (inquiry, &row), &link, transition, entry, at)
        }
        LineageChange::Pause(pause) => alarms::pause(rows, &link.lineage, pause, entry, at),
        LineageChange::EndPause { pause } => alarms::end_pause(rows, &link.lineage, *pause, at),
        LineageChange::Archive { batch, archived, chunk } => {
            periods::archive(rows, inquiry, link, *batch, archived, chunk.as_ref())
        }
        LineageChange::Commit { batch, .. } | LineageChange::CommitToSeries { batch, .. }
            if link.batches != *batch =>
        {
            already_done()
        }
        LineageChange::Commit { batch, archived, chunk, .. } => {
            let archived = periods::archive(rows, inquiry, link, *batch, archived, chunk.as_ref())?;
            Ok(Effect { changed: true, note: gathered::close_even_if_empty(rows, inquiry)?, ..archived })
        }
        LineageChange::CommitToSeries { batch, archived, chunk, .. } => {
            series::append(rows, &link.lineage, &row.tenant, chunk, at, None)?;
            let archived = periods::archive(rows, inquiry, link, *batch, archived, None)?;
            Ok(Effect { changed: true, note: gathered::close_even_if_empty(rows, inquiry)?, ..archived })
        }
        LineageChange::Append { batch, archived, chunk } => {
            if link.batches == *batch {
                series::append(rows, &link.lineage, &row.tenant, chunk, at, None)?;
            }
            periods::archive(rows, inquiry, link, *batch, archived, None)
        }
        LineageChange::Import { instrument, chunk, .. } => {
            series::append(rows, &link.lineage, &row.tenant, chunk, at, Some(instrument))?;
            done()
        }
        LineageChange::Seal { numbers, chunk } => series::seal(rows, &link.lineage, numbers, chunk),
        LineageChange::ClosePeriod(closed) => periods::close(rows, &link.lineage, closed, &[]),
        LineageChange::CloseDamagedPeriod { closed, damaged } => {
            periods::close(rows, &link.lineage, closed, damaged)
        }
        LineageChange::Delivered { until } => periods::delivered(rows, &link.lineage, *until),
        LineageChange::Expire { before, only_readings, .. } => {
            links::expire(rows, &link.lineage, *before, *only_readings)
        }
        LineageChange::Acknowledge { .. }
        | LineageChange::AcknowledgeFor { .. }
        | LineageChange::NoteAlarm(_)
        | LineageChange::Notified { .. }
        | LineageChange::Receipt { .. }
        | LineageChange::ExpireSeries { .. }
        | LineageChange::SignOff(_)
        | LineageChange::Settled { .. } => already_done(),
    }
}
