//! Keeps the latest rounds of a step that failed or opened an alarm, however many good rounds follow.
//!
//! Each kind of failure has its own places, so that an unplugged device does not displace a crash. A round that continues
//! a session can be replayed only after the round that opened the session, so that round is kept too.

use inquisitor_journal::recording::{KEPT_FAILURES, LONGEST_UNCONNECTED_SESSION, Recording};
use inquisitor_values::InquiryId;
use serde::Deserialize;

use super::effect::{Effect, done_without_entry};
use crate::command::traces::SessionRole;
use crate::error::Result;
use crate::state::blocks;
use crate::state::keys::{FOR_ALARM, kept_rounds_prefix, prefix_end, round_key, step_key};
use crate::state::record::{KeptAttempt, RecordContent, RecordRow};
use crate::state::rows::{ReadRows, RowWriter};
use crate::state::table::Table;
use crate::storage::encoding::decode;

/// A round of a step.
#[derive(Clone, Copy)]
pub(super) struct RoundOf<'a> {
    pub(super) inquiry: &'a InquiryId,
    pub(super) step: u32,
    pub(super) round: u32,
}

/// Keeps what is needed of a round that has just got its final record. The round before it must still be in the history.
pub(super) fn note(rows: &mut RowWriter, of: RoundOf<'_>, outcome: &str, attempt: KeptAttempt) -> Result<()> {
    let step = step_key(of.inquiry, of.step);
    let has_failed = !["completed", "skipped", "cancelled"].contains(&outcome);
    let mut kept: Vec<KeptAttempt> = Vec::new();
    if role(&attempt.row) == SessionRole::Continues
        && let Some(mut previous) = previous(rows, of, &attempt.key)?
    {
        if role(&previous.row) == SessionRole::Opens {
            previous = with_record(rows, of.inquiry, previous)?;
            rows.put_row(Table::KeptRounds, &step, &std::slice::from_ref(&previous))?;
        } else if has_failed {
            kept = rows.row(Table::KeptRounds, &step)?.unwrap_or_default();
        }
        kept.push(previous);
    }
    if !has_failed {
        return Ok(());
    }
    kept.push(attempt);
    keep(rows, of, outcome, kept)
}

/// Keeps rounds that have opened an alarm. A round that has left the history is passed over.
pub(super) fn keep_for_alarms(
    rows: &mut RowWriter,
    inquiry: &InquiryId,
    rounds: &[(u32, u32)],
) -> Result<Effect> {
    for &(step, round) in rounds {
        let of = RoundOf { inquiry, step, round };
        let kept = with_session(rows, of)?;
        if !kept.is_empty() {
            keep(rows, of, FOR_ALARM, kept)?;
        }
    }
    done_without_entry()
}

/// Returns the last attempt at a round, preceded by the opening of its session and by the attempt before it.
fn with_session(rows: &impl ReadRows, of: RoundOf<'_>) -> Result<Vec<KeptAttempt>> {
    let step = step_key(of.inquiry, of.step);
    let round = round_key(of.inquiry, of.step, of.round);
    let newest_first =
        rows.range(Table::Records, &step, &prefix_end(&round), LONGEST_UNCONNECTED_SESSION as usize, true)?;
    if newest_first.first().is_none_or(|(key, _)| !key.starts_with(&round)) {
        return Ok(Vec::new());
    }
    let mut kept = Vec::new();
    let mut has_opening = false;
    for (age, (key, row)) in newest_first.into_iter().enumerate() {
        let row = decode("a record", &row)?;
        has_opening = role(&row) != SessionRole::Continues;
        if age < 2 || has_opening {
            kept.insert(0, KeptAttempt { key, row });
        }
        if has_opening {
            break;
        }
    }
    if !has_opening {
        kept.splice(..0, rows.row::<Vec<KeptAttempt>>(Table::KeptRounds, &step)?.unwrap_or_default());
    }
    Ok(kept)
}

/// Stores attempts, of which the last is the round itself, and removes the oldest round that was kept for the same reason.
fn keep(rows: &mut RowWriter, of: RoundOf<'_>, reason: &str, attempts: Vec<KeptAttempt>) -> Result<()> {
    let mut kept = Vec::new();
    for attempt in attempts {
        kept.push(with_record(rows, of.inquiry, attempt)?);
    }
    let prefix = kept_rounds_prefix(of.inquiry, of.step, reason);
    rows.put_row(
        Table::KeptRounds,
        &[prefix.as_slice(), &u64::from(of.round).to_be_bytes()].concat(),
        &kept,
    )?;
    for (key, _) in
        rows.starting_with(Table::KeptRounds, &prefix, usize::MAX)?.iter().rev().skip(KEPT_FAILURES)
    {
        rows.delete(Table::KeptRounds, key)?;
    }
    Ok(())
}

/// Replaces the place of a record by the record itself.
fn with_record(rows: &impl ReadRows, inquiry: &InquiryId, mut attempt: KeptAttempt) -> Result<KeptAttempt> {
    attempt.row.content = blocks::record(rows, inquiry, attempt.row.content)?.copy();
    Ok(attempt)
}

fn previous(rows: &impl ReadRows, of: RoundOf<'_>, key: &[u8]) -> Result<Option<KeptAttempt>> {
    // Rounds are seldom missed, and a search of one round reads less.
    for first in [of.round.saturating_sub(1), 0] {
        let from = round_key(of.inquiry, of.step, first);
        if let Some((key, row)) = rows.range(Table::Records, &from, key, 1, true)?.pop() {
            return Ok(Some(KeptAttempt { key, row: decode("a record", &row)? }));
        }
    }
    Ok(None)
}

fn role(row: &RecordRow) -> SessionRole {
    #[derive(Deserialize)]
    struct Part {
        recording: Recording,
    }
    match &row.content {
        RecordContent::InBlock(place) => place.session,
        RecordContent::Json(json) | RecordContent::WithBlock { json, .. } => {
            match serde_json::from_slice(json) {
                Ok(Part { recording: Recording::Kept { session, .. } }) => SessionRole::of(Some(session)),
                _ => SessionRole::Alone,
            }
        }
    }
}
