//! Stores the rows that were pushed to an inquiry until its instruments have read them.
//!
//! Rows are numbered in commit order. The last row that a round reads is determined when the round is leased.
//! So every attempt sees all rows that were acknowledged before it began. The rows count as read once the
//! round produces readings. Rows that all steps have read are removed. A step that has caught up counts a push as
//! read at once if the push has no route to it.
//!
//! A round may fail because it has too many rows. So after a failed round, the next round reads only the
//! first half of the unread rows. After each successful round, the next one reads 50 % more, until the step
//! has caught up. If a round reads only a single push and the instrument rejects it, the step skips that
//! push. Otherwise the step would never get past that push, and would miss every violation in later rows.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_journal::{Refusal, Route};
use inquisitor_values::InquiryId;

use super::effect::{Effect, done, no_such_inquiry, refused};
use super::inquiries::inquiry_row;
use crate::error::Result;
use crate::raft::TRACKS_UNREAD_ROWS;
use crate::state::keys::{inquiry_prefix, numbered_key};
use crate::state::pushes;
use crate::state::record::{Backlog, InquiryStage, PushCursorRow};
use crate::state::rows::{ReadRows, RowWriter};
use crate::state::table::Table;

/// The maximum bytes of unread pushed rows for one inquiry. The rows are part of the state, so every member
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
    let mut reading = match reading(rows, inquiry)? {
        Some(reading) => reading,
        // On the first push, give every repeated step a cursor that starts at the first row.
        None => {
            let observes = |step: &u32| row.rounds.as_ref().is_some_and(|rounds| rounds.has(*step));
            let steps = (0..row.steps).filter(observes).map(|step| (step, 0, 0)).collect();
            PushCursorRow { next: 0, unread: 0, steps, behind: BTreeMap::new() }
        }
    };
    let pushed = pushes::stored(lines, routes)?;
    let bytes = pushed.len() as u64;
    if reading.unread + bytes > MAX_UNREAD {
        return refused(Refusal::RowsUnread { limit: MAX_UNREAD });
    }
    let number = reading.next;
    reading.next += 1;
    if let Some(routes) = routes {
        let readers: BTreeSet<u32> = routes.iter().flat_map(|route| &route.steps).copied().collect();
        for (step, from, until) in &mut reading.steps {
            if *from == number && !readers.contains(step) {
                *from = reading.next;
                *until = reading.next;
            }
        }
    }
    if routes.is_none() || reading.steps.iter().any(|(_, from, _)| *from <= number) {
        rows.put(Table::Pushed, &numbered_key(&[inquiry], number), &pushed)?;
        reading.unread += bytes;
    }
    put_reading(rows, inquiry, &reading)?;
    done()
}

/// Determines which pushed rows a round will read, at the moment when the round is leased. These are all rows
/// pushed so far or, if the step is behind, the next part of its backlog.
pub(super) fn leased(rows: &mut RowWriter, inquiry: &InquiryId, step: u32) -> Result<()> {
    let Some(mut reading) = reading(rows, inquiry)? else { return Ok(()) };
    let next = reading.next;
    let Some((_, from, until)) = reading.steps.iter_mut().find(|(known, ..)| *known == step) else {
        return Ok(());
    };
    match reading.behind.get_mut(&step) {
        Some(Backlog { due, part, .. }) if *from < *due => (*until, *due) = (next.min(*from + *part), next),
        _ if *until == next => return Ok(()),
        _ => *until = next,
    }
    put_reading(rows, inquiry, &reading)
}

/// Updates the step's backlog after a round has failed or was skipped. `is_rejected` means that another
/// attempt would fail in the same way.
pub(super) fn not_read(
    rows: &mut RowWriter,
    inquiry: &InquiryId,
    step: u32,
    is_rejected: bool,
) -> Result<()> {
    let Some(mut reading) = reading(rows, inquiry)? else { return Ok(()) };
    let unread = reading.steps.iter().find(|(known, from, until)| *known == step && from < until);
    let Some(&(_, from, until)) = unread else { return Ok(()) };
    let backlog = reading.behind.entry(step).or_default();
    let skips = is_rejected && from < backlog.due && until - from == 1;
    *backlog = Backlog {
        due: reading.next,
        part: (until - from).div_ceil(2),
        has_skipped: backlog.has_skipped || skips,
    };
    put_reading(rows, inquiry, &reading)?;
    if skips { read(rows, inquiry, step) } else { Ok(()) }
}

/// Advances a step's cursor after one of its rounds has produced readings. Removes the rows that all steps
/// have read.
pub(super) fn read(rows: &mut RowWriter, inquiry: &InquiryId, step: u32) -> Result<()> {
    let Some(mut reading) = reading(rows, inquiry)? else { return Ok(()) };
    let needed = |reading: &PushCursorRow| reading.steps.iter().map(|(_, from, _)| *from).min().unwrap_or(0);
    let before = needed(&reading);
    for (known, from, until) in &mut reading.steps {
        if *known == step {
            *from = *until;
            match reading.behind.get_mut(&step) {
                Some(Backlog { due, part, .. }) if *from < *due => *part += part.div_ceil(2),
                Some(Backlog { has_skipped: false, .. }) => drop(reading.behind.remove(&step)),
                _ => {}
            }
        }
    }
    let prefix = inquiry_prefix(inquiry);
    let end = numbered_key(&[inquiry], needed(&reading));
    if needed(&reading) > before {
        for (key, pushed) in rows.range(Table::Pushed, &prefix, &end, usize::MAX, false)? {
            reading.unread = reading.unread.saturating_sub(pushed.len() as u64);
            rows.delete(Table::Pushed, &key)?;
        }
    }
    put_reading(rows, inquiry, &reading)
}

/// Removes all pushed rows of an inquiry that has ended.
pub(super) fn forget(rows: &mut RowWriter, inquiry: &InquiryId) -> Result<()> {
    if !rows.has(Table::PushCursor, inquiry.as_bytes())? {
        return Ok(());
    }
    for (key, _) in rows.starting_with(Table::Pushed, &inquiry_prefix(inquiry), usize::MAX)? {
        rows.delete(Table::Pushed, &key)?;
    }
    rows.delete(Table::PushCursor, inquiry.as_bytes())
}

fn reading(rows: &impl ReadRows, inquiry: &InquiryId) -> Result<Option<PushCursorRow>> {
    rows.row(Table::PushCursor, inquiry.as_bytes())
}

fn put_reading(rows: &mut RowWriter, inquiry: &InquiryId, reading: &PushCursorRow) -> Result<()> {
    rows.put_row(Table::PushCursor, inquiry.as_bytes(), reading)
}
