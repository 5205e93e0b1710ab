//! Summarizes many rounds in one ledger entry. Otherwise continuous inquiries would fill the ledger: a
//! thousand meters that are read each second make 86 million records a day.
//!
//! Entries about the rounds after the first are called gathered entries. They go into a small Merkle tree of
//! their inquiry. Every few minutes, and at the end of the inquiry, the ledger gets one entry with the root
//! of that tree. The gathered entries are kept about as long as the rounds, so that each can be proved.

use inquisitor_ledger::{Frontier, Hash};
use inquisitor_values::{InquiryId, TimeSpan};

use super::inquiries::inquiry_row;
use super::steps;
use crate::command::change::Change;
use crate::command::entry::Note;
use crate::error::Result;
use crate::state::blocks;
use crate::state::keys::{inquiry_prefix, numbered_key};
use crate::state::record::GatheredRow;
use crate::state::rows::{ReadRows, RowWriter};
use crate::state::table::Table;

/// The maximum number of old gathered entries that are removed each time a new one is added. It is greater
/// than one, so that a backlog of old entries shrinks over time.
const REMOVED_AT_ONCE: u64 = 2;

/// The number of gathered entries at which a tree is closed, so that a proof can include them all. A block is never split.
const MOST_IN_ONE: u64 = 10_000;

/// The minimum time between two verdicts that get their own ledger entries. Without it, a verdict that
/// changes with each reading would fill the ledger.
const BETWEEN_VERDICTS: TimeSpan = TimeSpan::MINUTE;

/// Where a change is recorded.
pub(super) enum Place {
    /// In the ledger.
    Ledger,
    /// Among the inquiry's gathered entries, which one ledger entry later summarizes.
    Gathered,
    /// The change gets no entry of its own, because the entry for the round's record covers it.
    Record,
}

/// Decides where a change is recorded. If a changed verdict goes to the ledger, the verdict is also stored
/// for comparison with later updates.
pub(super) fn place(rows: &mut RowWriter, change: &Change) -> Result<Place> {
    match change {
        Change::Lease { round: 1.., .. } => Ok(Place::Record),
        Change::Record { round: 1.., .. } | Change::Push { .. } => Ok(Place::Gathered),
        Change::Update { inquiry, verdict, at, .. } => {
            let mut gathered = row(rows, inquiry)?;
            let is_soon = !gathered.verdict.is_empty() && at.since(gathered.verdict_at) < BETWEEN_VERDICTS;
            if gathered.verdict == *verdict || is_soon {
                return Ok(Place::Gathered);
            }
            gathered.verdict.clone_from(verdict);
            gathered.verdict_at = *at;
            rows.put_row(Table::GatheredUntil, inquiry.as_bytes(), &gathered)?;
            Ok(Place::Ledger)
        }
        _ => Ok(Place::Ledger),
    }
}

/// Returns the number that the inquiry's next gathered entry gets.
pub(super) fn next_number(rows: &RowWriter, inquiry: &InquiryId) -> Result<u64> {
    Ok(row(rows, inquiry)?.next)
}

/// Adds a gathered entry for a change, and returns its bytes. `term` is the term of the Raft log entry.
pub(super) fn add(
    rows: &mut RowWriter,
    inquiry: &InquiryId,
    change: &Change,
    term: u64,
    note: &Note,
) -> Result<Vec<u8>> {
    let number = next_number(rows, inquiry)?;
    let mut entry = change.ledger_entry(number, term, note);
    if let Change::Record { step, .. } = change {
        // The lease of a round after the first gets no entry of its own, so the record's entry names the
        // executor.
        entry.body.insert("executor".to_owned(), steps::executor(rows, inquiry, *step)?.into());
    }
    let bytes = entry.to_bytes()?;
    rows.put(Table::Gathered, &numbered_key(&[inquiry], number), &bytes)?;
    append(rows, inquiry, std::slice::from_ref(&bytes))?;
    Ok(bytes)
}

/// Appends entries to the inquiry's tree, and removes old ones. The caller has stored the entries, or their block.
pub(super) fn append(rows: &mut RowWriter, inquiry: &InquiryId, entries: &[Vec<u8>]) -> Result<()> {
    let mut gathered = row(rows, inquiry)?;
    let mut tree = tree(&gathered)?;
    for entry in entries {
        tree.append(entry);
    }
    let added = entries.len() as u64;
    gathered.next += added;
    gathered.peaks = tree.peaks().iter().map(|hash| hash.0).collect();
    // Keep the entries that the latest ledger entry covers, so that it can still be proved.
    let kept = gathered.next.saturating_sub(most(rows, inquiry)?).min(gathered.before);
    let removed = gathered.oldest..kept.min(gathered.oldest + added * REMOVED_AT_ONCE);
    if !removed.is_empty() {
        for (number, _) in rows.numbered(Table::Gathered, inquiry, removed.clone())? {
            rows.delete(Table::Gathered, &numbered_key(&[inquiry], number))?;
        }
        gathered.oldest = removed.end;
        blocks::release_entries(rows, inquiry, removed)?;
    }
    rows.put_row(Table::GatheredUntil, inquiry.as_bytes(), &gathered)
}

/// Returns whether the inquiry's tree must be closed before it gets another entry.
pub(super) fn is_full(rows: &RowWriter, inquiry: &InquiryId) -> Result<bool> {
    let gathered = row(rows, inquiry)?;
    Ok(gathered.next - gathered.first >= MOST_IN_ONE)
}

/// Closes the inquiry's current Merkle tree of gathered entries, and returns its summary for the ledger.
/// Returns `None` if the tree is empty.
pub(super) fn close(rows: &mut RowWriter, inquiry: &InquiryId) -> Result<Option<Note>> {
    let mut gathered = row(rows, inquiry)?;
    if gathered.next == gathered.first {
        return Ok(None);
    }
    let tree = tree(&gathered)?;
    let note = Note::Gathered { first: gathered.first, count: tree.size(), root: tree.root() };
    gathered.before = gathered.first;
    gathered.first = gathered.next;
    gathered.peaks = Vec::new();
    rows.put_row(Table::GatheredUntil, inquiry.as_bytes(), &gathered)?;
    Ok(Some(note))
}

/// Like `close`, but returns a summary even if the tree is empty. Use this when the ledger entry must be
/// written anyway, because it carries other data besides the root.
pub(super) fn close_even_if_empty(rows: &mut RowWriter, inquiry: &InquiryId) -> Result<Note> {
    let empty = Note::Gathered { first: row(rows, inquiry)?.next, count: 0, root: Frontier::new().root() };
    Ok(close(rows, inquiry)?.unwrap_or(empty))
}

/// Removes all gathered entries of an inquiry.
pub(super) fn remove(rows: &mut RowWriter, inquiry: &InquiryId) -> Result<()> {
    if rows.has(Table::GatheredUntil, inquiry.as_bytes())? {
        rows.delete_starting_with(Table::Gathered, &inquiry_prefix(inquiry))?;
        rows.delete(Table::GatheredUntil, inquiry.as_bytes())?;
    }
    Ok(())
}

/// Returns the number of gathered entries to keep. Each kept round needs one entry for its record and at most
/// one for a finding.
fn most(rows: &RowWriter, inquiry: &InquiryId) -> Result<u64> {
    let rounds = inquiry_row(rows, inquiry)?.and_then(|row| row.rounds);
    Ok(rounds.map_or(0, |rounds| 2 * u64::from(rounds.history) * u64::from(rounds.count())))
}

fn row(rows: &RowWriter, inquiry: &InquiryId) -> Result<GatheredRow> {
    Ok(rows.row(Table::GatheredUntil, inquiry.as_bytes())?.unwrap_or_default())
}

fn tree(gathered: &GatheredRow) -> Result<Frontier> {
    let peaks = gathered.peaks.iter().map(|peak| Hash(*peak)).collect();
    Ok(Frontier::from_parts(gathered.next - gathered.first, peaks)?)
}
