//! Keeps the latest failed rounds of a step, however many good rounds follow.
//!
//! Each kind of failure has its own places, so that an unplugged device does not displace a crash. A round that continues
//! a session can be replayed only after the round that opened the session, so that round is kept too.

use inquisitor_journal::recording::{KEPT_FAILURES, Recording, SessionUse};
use inquisitor_values::InquiryId;
use serde::Deserialize;

use crate::error::Result;
use crate::state::keys::{numbered_key, round_key, step_key, text_key};
use crate::state::record::{KeptAttempt, RecordRow};
use crate::state::rows::{ReadRows, RowWriter};
use crate::state::table::Table;
use crate::storage::encoding::decode;

/// The final record of a round.
pub(super) struct FinalRecord<'a> {
    pub(super) inquiry: &'a InquiryId,
    pub(super) step: u32,
    pub(super) round: u32,
    pub(super) outcome: &'a str,
    pub(super) attempt: KeptAttempt,
}

/// Keeps what is needed of a round. The round before it must still be in the history.
pub(super) fn note(rows: &mut RowWriter, record: FinalRecord<'_>) -> Result<()> {
    let step = step_key(record.inquiry, record.step);
    let has_failed = !["completed", "skipped", "cancelled"].contains(&record.outcome);
    let mut kept: Vec<KeptAttempt> = Vec::new();
    if matches!(session(&record.attempt.row), Some(SessionUse::Continues(_)))
        && let Some(previous) = previous(rows, &record)?
    {
        if session(&previous.row) == Some(SessionUse::Opens) {
            rows.put_row(Table::KeptRounds, &step, &std::slice::from_ref(&previous))?;
        } else if has_failed {
            kept = rows.row(Table::KeptRounds, &step)?.unwrap_or_default();
        }
        kept.push(previous);
    }
    if !has_failed {
        return Ok(());
    }
    kept.push(record.attempt);
    let key = [step.clone(), numbered_key(&[record.outcome], record.round.into())].concat();
    rows.put_row(Table::KeptRounds, &key, &kept)?;
    let of_outcome =
        rows.starting_with(Table::KeptRounds, &[step, text_key(&[record.outcome])].concat(), usize::MAX)?;
    for (key, _) in of_outcome.iter().rev().skip(KEPT_FAILURES) {
        rows.delete(Table::KeptRounds, key)?;
    }
    Ok(())
}

fn previous(rows: &impl ReadRows, record: &FinalRecord<'_>) -> Result<Option<KeptAttempt>> {
    // Rounds are seldom missed, and a search of one round reads less.
    for first in [record.round.saturating_sub(1), 0] {
        let from = round_key(record.inquiry, record.step, first);
        if let Some((key, row)) = rows.range(Table::Records, &from, &record.attempt.key, 1, true)?.pop() {
            return Ok(Some(KeptAttempt { key, row: decode("a record", &row)? }));
        }
    }
    Ok(None)
}

fn session(row: &RecordRow) -> Option<SessionUse> {
    #[derive(Deserialize)]
    struct Part {
        recording: Recording,
    }
    match serde_json::from_slice(&row.json) {
        Ok(Part { recording: Recording::Kept { session, .. } }) => Some(session),
        _ => None,
    }
}
