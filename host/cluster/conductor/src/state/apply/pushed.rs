//! Keeps pushed rows and the messages of brokers in their [inboxes](crate::state::cursors) until instruments have read them.
//!
//! Rows are numbered in commit order. A call gets all rows that were acknowledged before it asked, and its block says how
//! far it has read. The rows count as read once the round produces readings. Rows that all steps have read are removed. A step that has
//! caught up counts a push as read at once if the push has no route to it.
//!
//! A round may fail because it has too many rows. So after a failed round, the next round reads only the
//! first half of the unread rows. After each successful round, the next one reads 50 % more, until the step
//! has caught up. If a round reads only a single push and the instrument rejects it, the step skips that
//! push. Otherwise the step would never get past that push, and would miss every violation in later rows. A step
//! skips the rejected messages of a broker at once, because its round reports them as a loss.

use std::collections::BTreeMap;

use inquisitor_journal::saved::SavedKind;
use inquisitor_journal::{Applied, InboxEnd, Refusal, Route};
use inquisitor_values::{InquiryId, Timestamp};

use super::effect::{Effect, already_done, done, no_such_inquiry, refused};
use super::inquiries::inquiry_row;
use crate::error::Result;
use crate::legacy::TRACKS_UNREAD_ROWS;
use crate::state::cursors::{Cursor, Cursors, inboxes, own_inbox};
use crate::state::keys::{numbered_key, text_key};
use crate::state::pushes;
use crate::state::record::{Backlog, InquiryStage};
use crate::state::rows::{ReadRows as _, RowWriter};
use crate::state::table::Table;

/// The maximum bytes of unread rows in one inbox. The rows are part of the state, so every member
/// stores them.
const MAX_UNREAD: u64 = 16 << 20;

pub(super) fn push(
    rows: &mut RowWriter,
    inquiry: &InquiryId,
    lines: &[u8],
    routes: Option<&[Route]>,
    format: u16,
) -> Result<Effect> {
    let Some(row) = inquiry_row(rows, inquiry)? else { return no_such_inquiry(inquiry) };
    // Refuse a push if the inquiry has ended or is being cancelled. After a cancellation, the last round may
    // already have begun, so no step would read these rows.
    if row.stage != InquiryStage::Running || (row.cancel_requested.is_some() && format >= TRACKS_UNREAD_ROWS)
    {
        return refused(Refusal::Ended);
    }
    let observes = |step: &u32| row.rounds.as_ref().is_some_and(|rounds| rounds.has(*step));
    add(rows, inquiry, &Vec::from_iter((0..row.steps).filter(observes)), lines, routes)
}

/// Adds to the inbox that a step has to itself. A cancelled inquiry still takes rows, because the step's last round ends
/// its subscription before it reads them.
pub(super) fn receive(rows: &mut RowWriter, inquiry: &InquiryId, step: u32, lines: &str) -> Result<Effect> {
    let Some(row) = inquiry_row(rows, inquiry)? else { return no_such_inquiry(inquiry) };
    if row.stage != InquiryStage::Running {
        return refused(Refusal::Ended);
    }
    add(rows, &own_inbox(inquiry, step), &[step], lines.as_bytes(), None)
}

pub(super) fn name_subscriptions(
    rows: &mut RowWriter,
    inquiry: &InquiryId,
    names: &BTreeMap<usize, String>,
) -> Result<Effect> {
    if inquiry_row(rows, inquiry)?.is_none() {
        return no_such_inquiry(inquiry);
    }
    rows.put_row(Table::Subscriptions, inquiry.as_bytes(), names)?;
    done()
}

/// Adds rows to an inbox. `readers` is sorted.
fn add(
    rows: &mut RowWriter,
    inbox: &str,
    readers: &[u32],
    lines: &[u8],
    routes: Option<&[Route]>,
) -> Result<Effect> {
    let mut cursors = match Cursors::read(rows, inbox)? {
        Some(cursors) => cursors,
        None => Cursors::new(inbox, readers.iter().copied()),
    };
    let pushed = pushes::stored(lines, routes)?;
    let bytes = pushed.len() as u64;
    if cursors.head.unread + bytes > MAX_UNREAD {
        return refused(Refusal::RowsUnread { limit: MAX_UNREAD });
    }
    let number = match routes {
        Some(routes) => {
            cursors.separate(rows)?;
            let steps = routes.iter().flat_map(|route| &route.steps);
            cursors.add_push(rows, steps.copied().filter(|step| readers.binary_search(step).is_ok()))?
        }
        None => cursors.add_push(rows, readers.iter().copied())?,
    };
    if cursors.oldest_unread() <= number {
        rows.put(Table::Pushed, &numbered_key(&[inbox], number), &pushed)?;
        cursors.head.unread += bytes;
    }
    cursors.write(rows)?;
    done()
}

/// Calls `push`, unless the inquiry's watch has taken this delivery of its site or a later one. Only the Raft log of data
/// format 12 has such pushes.
pub(super) fn once(
    rows: &mut RowWriter,
    inquiry: &InquiryId,
    (delivery, at): (u64, Timestamp),
    push: impl FnOnce(&mut RowWriter) -> Result<Effect>,
) -> Result<Effect> {
    let Some(row) = inquiry_row(rows, inquiry)? else { return no_such_inquiry(inquiry) };
    let key = text_key(&[SavedKind::LastDelivery.name(), &row.tenant, &row.manifest_id]);
    let last: Option<(Timestamp, String)> = rows.row(Table::Saved, &key)?;
    if last.and_then(|(_, json)| json.parse::<u64>().ok()).is_some_and(|last| last >= delivery) {
        return already_done();
    }
    let effect = push(rows)?;
    if effect.applied == Applied::Done {
        rows.put_row(Table::Saved, &key, &(at, delivery.to_string()))?;
    }
    Ok(effect)
}

/// Gives a round the pushes that it would read now.
pub(super) fn take(rows: &mut RowWriter, inquiry: &InquiryId, step: u32) -> Result<()> {
    let Some(mut cursors) = Cursors::read(rows, inquiry)? else { return Ok(()) };
    let cursor = cursors.get(rows, step)?;
    let until = cursors.next_end(step, cursor);
    match cursors.head.behind.get_mut(&step) {
        Some(Backlog { due, .. }) if cursor.from < *due => *due = cursor.end,
        _ if cursor.until == until => return Ok(()),
        _ => {}
    }
    cursors.set(rows, step, Cursor { until, ..cursor })?;
    cursors.write(rows)
}

/// Gives a round the rows that its call has read. A call that has read no push has failed on them all, or needs none.
pub(super) fn take_until(
    rows: &mut RowWriter,
    inquiry: &InquiryId,
    step: u32,
    end: Option<InboxEnd>,
) -> Result<()> {
    let (inbox, until) = match end {
        Some(InboxEnd::Pushes(until)) => (inquiry.to_string(), until),
        Some(InboxEnd::Messages(until)) => {
            take(rows, inquiry, step)?;
            (own_inbox(inquiry, step), until)
        }
        None => return take(rows, inquiry, step),
    };
    let Some(mut cursors) = Cursors::read(rows, &inbox)? else { return Ok(()) };
    let cursor = cursors.get(rows, step)?;
    let until = until.min(cursor.end).max(cursor.from);
    if let Some(Backlog { due, part, .. }) = cursors.head.behind.get_mut(&step)
        && cursor.from < *due
    {
        // A call that got less than its part has read all there was. The rows since then are no backlog.
        *due = if until < cursor.from + *part { until } else { cursor.end };
    }
    cursors.set(rows, step, Cursor { until, ..cursor })?;
    cursors.write(rows)
}

/// Moves a step's cursors according to the outcome of its round, whose last call has read an inbox up to `end`.
pub(super) fn round_ended(
    rows: &mut RowWriter,
    inquiry: &InquiryId,
    step: u32,
    outcome: &str,
    end: Option<InboxEnd>,
) -> Result<()> {
    // Every member must decide alike, whatever its release. So this list stays, even if `Failure::is_transient` changes.
    let may_work_later = matches!(outcome, "unavailable" | "wall-limit" | "host" | "cancelled" | "skipped");
    if outcome == "completed" {
        read(rows, inquiry, step)?;
    } else {
        not_read(rows, inquiry, step, !may_work_later)?;
    }
    match end {
        Some(InboxEnd::Messages(_)) if may_work_later => {
            not_read(rows, &own_inbox(inquiry, step), step, false)
        }
        Some(InboxEnd::Messages(_)) => read(rows, &own_inbox(inquiry, step), step),
        _ => Ok(()),
    }
}

/// Updates the step's backlog after a round has failed or was skipped. `is_rejected` means that another
/// attempt would fail in the same way.
fn not_read(rows: &mut RowWriter, inbox: &str, step: u32, is_rejected: bool) -> Result<()> {
    let Some(mut cursors) = Cursors::read(rows, inbox)? else { return Ok(()) };
    let Cursor { from, until, end } = cursors.get(rows, step)?;
    if from >= until {
        return Ok(());
    }
    let backlog = cursors.head.behind.entry(step).or_default();
    let skips = is_rejected && from < backlog.due && until - from == 1;
    *backlog =
        Backlog { due: end, part: (until - from).div_ceil(2), has_skipped: backlog.has_skipped || skips };
    cursors.write(rows)?;
    if skips { read(rows, inbox, step) } else { Ok(()) }
}

/// Advances a step's cursor after one of its rounds has produced readings. Removes the rows that all steps
/// have read.
fn read(rows: &mut RowWriter, inbox: &str, step: u32) -> Result<()> {
    let Some(mut cursors) = Cursors::read(rows, inbox)? else { return Ok(()) };
    let oldest_before = cursors.oldest_unread();
    let Cursor { until, end, .. } = cursors.get(rows, step)?;
    cursors.set(rows, step, Cursor { from: until, until, end })?;
    match cursors.head.behind.get_mut(&step) {
        Some(Backlog { due, part, .. }) if until < *due => *part += part.div_ceil(2),
        Some(Backlog { has_skipped: false, .. }) => drop(cursors.head.behind.remove(&step)),
        _ => {}
    }
    if cursors.oldest_unread() > oldest_before {
        let first = numbered_key(&[inbox], oldest_before);
        let end = numbered_key(&[inbox], cursors.oldest_unread());
        for (key, pushed) in rows.range(Table::Pushed, &first, &end, usize::MAX, false)? {
            cursors.head.unread = cursors.head.unread.saturating_sub(pushed.len() as u64);
            rows.delete(Table::Pushed, &key)?;
        }
    }
    cursors.write(rows)
}

/// Removes the inboxes of an inquiry that has ended.
pub(super) fn forget(rows: &mut RowWriter, inquiry: &InquiryId) -> Result<()> {
    for (inbox, _) in inboxes(rows, inquiry)? {
        rows.delete_starting_with(Table::Pushed, &text_key(&[&inbox]))?;
        if let Some(cursors) = Cursors::read(rows, &inbox)? {
            cursors.delete(rows)?;
        }
    }
    Ok(())
}
