//! Changes of threads: `alarms` has alarms and pauses, `periods` the archive and closed periods, and `links` takeovers and
//! removals.

mod alarms;
mod links;
mod periods;

use inquisitor_journal::Refusal;
use inquisitor_journal::thread::ThreadChange;

pub(super) use self::alarms::left_open;
use self::links::stored_link;
pub(super) use self::links::{may_take_over, remove, remove_readings, take_over};
use super::inquiries::inquiry_row;
use super::outcome::{Outcome, already_done, no_such_inquiry, refused};
use crate::error::Result;
use crate::state::record::InquiryStage;
use crate::state::rows::RowWriter;

/// Applies a change. `entry` is the index that its ledger entry will have.
pub(super) fn change(
    rows: &mut RowWriter,
    inquiry: &str,
    change: &ThreadChange,
    entry: u64,
    at: i64,
) -> Result<Outcome> {
    // An alarm outlives the inquiry that opened it.
    match change {
        ThreadChange::Acknowledge { alarm, signature } => {
            return alarms::acknowledge(rows, *alarm, signature);
        }
        ThreadChange::Notified { alarm, receiver, delivery } => {
            return alarms::notified(rows, *alarm, receiver, *delivery);
        }
        ThreadChange::Settled { alarm } => return alarms::settle(rows, *alarm),
        _ => {}
    }
    let Some(row) = inquiry_row(rows, inquiry)? else { return no_such_inquiry(inquiry) };
    if row.stage != InquiryStage::Running {
        return refused(Refusal::Ended);
    }
    let link = stored_link(rows, inquiry)?;
    match change {
        ThreadChange::Alarm(transition) => {
            alarms::transition(rows, (inquiry, &row), &link, transition, entry, at)
        }
        ThreadChange::Pause(pause) => alarms::pause(rows, &link.thread, pause, entry, at),
        ThreadChange::EndPause { pause } => alarms::end_pause(rows, &link.thread, *pause, at),
        ThreadChange::Archive { batch, archived, chunk } => {
            periods::archive(rows, inquiry, link, *batch, archived, chunk.as_ref())
        }
        ThreadChange::ClosePeriod(closed) => periods::close(rows, &link.thread, closed),
        ThreadChange::Delivered { until } => periods::delivered(rows, &link.thread, *until),
        ThreadChange::Expire { before, only_readings, .. } => {
            links::expire(rows, &link.thread, *before, *only_readings)
        }
        ThreadChange::Acknowledge { .. } | ThreadChange::Notified { .. } | ThreadChange::Settled { .. } => {
            already_done()
        }
    }
}
