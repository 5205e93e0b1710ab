//! Leases and records of steps.

use inquisitor_journal::{Applied, Refusal, Token};
use inquisitor_values::{InquiryId, Timestamp};

use super::effect::{Effect, already_done, no_such_inquiry, refused};
use super::inquiries::{inquiry_row, put_inquiry};
use super::kept_rounds::{self, FinalRecord};
use super::pushed;
use crate::command::change::Change;
use crate::command::entry::Note;
use crate::command::parts::RepeatedSteps;
use crate::error::{ConductorError, Result};
use crate::legacy::{KEEPS_FAILED_ROUNDS, NOTES_PRUNED_ROUND, TRACKS_UNREAD_ROWS};
use crate::state::head::read_format;
use crate::state::keys::{prefix_end, record_key, round_key, step_key};
use crate::state::record::{InquiryRow, InquiryStage, KeptAttempt, RecordRow, StepRow};
use crate::state::rows::{ReadRows, RowWriter};
use crate::state::table::Table;
use crate::storage::encoding::encode;

/// A request for a lease on a step.
pub(super) struct Lease {
    pub(super) step: u32,
    pub(super) round: u32,
    pub(super) attempt: u32,
    /// Term of the log entry.
    pub(super) term: u64,
    /// The time of the request.
    pub(super) at: Timestamp,
}

pub(super) fn lease(
    rows: &mut RowWriter,
    inquiry: &InquiryId,
    asked: &Lease,
    executor: &str,
) -> Result<Effect> {
    let Some(mut row) = inquiry_row(rows, inquiry)? else { return no_such_inquiry(inquiry) };
    if asked.step >= row.steps {
        return refused(Refusal::NoSuchStep { step: asked.step as usize });
    }
    if row.stage != InquiryStage::Running {
        return refused(Refusal::Ended);
    }
    let key = step_key(inquiry, asked.step);
    let mut step: StepRow = rows.row(Table::Steps, &key)?.unwrap_or_default();
    if asked.round == step.round {
        if step.final_attempt.is_some() {
            return refused(Refusal::StepDone);
        }
    } else if asked.round < step.round || step.final_attempt.is_none() || !has_rounds(&row, asked.step) {
        return refused(Refusal::RoundOutOfOrder { asked: asked.round, last: step.round });
    }
    // A request that is repeated because its answer was lost gets the same lease again.
    let is_again = asked.round == step.round
        && (step.term, step.attempt, step.executor.as_str()) == (asked.term, asked.attempt, executor);
    if is_again && !rows.has(Table::Records, &record_key(inquiry, asked.step, asked.round, asked.attempt))? {
        let applied = Applied::Leased(Token { term: asked.term, attempt: asked.attempt });
        return Ok(Effect { applied, changed: false, note: Note::None });
    }
    if step.attempt.checked_add(1) != Some(asked.attempt) {
        return refused(Refusal::AttemptOutOfOrder { asked: asked.attempt, last: step.attempt });
    }
    if asked.round > step.round {
        let missed = u64::from(asked.round - step.round - 1);
        step.round = asked.round;
        step.final_attempt = None;
        step.missed += missed;
        if missed > 0 {
            row.missed += missed;
            put_inquiry(rows, inquiry, &row)?;
        }
    }
    step.term = asked.term;
    step.attempt = asked.attempt;
    step.executor = executor.to_owned();
    step.leased = Some(asked.at);
    rows.put_row(Table::Steps, &key, &step)?;
    pushed::leased(rows, inquiry, asked.step)?;
    Ok(Applied::Leased(Token { term: asked.term, attempt: asked.attempt }).into())
}

/// Grants a lease together with the record of a round after the first, so that such a round needs no separate
/// lease command. Does so only if the record's token is from the `current` term. A refused lease is not an
/// error here: [`record`] then refuses the record, or finds that it is already stored.
pub(super) fn renew(
    rows: &mut RowWriter,
    record: &Change,
    executor: &str,
    current: u64,
    at: Timestamp,
) -> Result<()> {
    if let Change::Record { ref inquiry, step, round: round @ 1.., term, attempt, .. } = *record
        && term == current
    {
        lease(rows, inquiry, &Lease { step, round, attempt, term, at }, executor)?;
    }
    Ok(())
}

pub(super) fn record(rows: &mut RowWriter, change: &Change, format: u16) -> Result<Effect> {
    let Change::Record { inquiry, step, round, term, attempt, record, facts, is_final } = change else {
        return Err(ConductorError::damaged("a command in the log", "it is no record"));
    };
    let step = *step;
    let round = *round;
    let attempt = *attempt;
    let Some(mut row) = inquiry_row(rows, inquiry)? else { return no_such_inquiry(inquiry) };
    if step >= row.steps {
        return refused(Refusal::NoSuchStep { step: step as usize });
    }
    let record =
        RecordRow { term: *term, is_final: *is_final, blobs: facts.blobs.clone(), json: record.clone() };
    let encoded = encode(&record)?;
    let key = record_key(inquiry, step, round, attempt);
    let there = rows.get(Table::Records, &key)?;
    // Check for a repeated command first. If the first answer was lost, the caller must learn that the record
    // was stored, no matter what has happened since.
    if there.as_ref() == Some(&encoded) {
        return already_done();
    }
    if row.stage != InquiryStage::Running {
        return refused(Refusal::Ended);
    }
    let step_key = step_key(inquiry, step);
    let Some(mut leased) = rows.row::<StepRow>(Table::Steps, &step_key)? else {
        return refused(Refusal::LeaseLost);
    };
    if round > leased.round {
        return refused(Refusal::RoundOutOfOrder { asked: round, last: leased.round });
    }
    // Refuse a record for a round that already has its final record. That includes every round before the
    // leased one, because the leased round could not have begun otherwise.
    if round < leased.round || leased.final_attempt.is_some() {
        return refused(Refusal::StepDone);
    }
    // A token is valid for only one record, because a recorded attempt is over.
    if (leased.term, leased.attempt) != (record.term, attempt) || there.is_some() {
        return refused(Refusal::LeaseLost);
    }
    rows.put(Table::Records, &key, &encoded)?;
    if !is_final {
        return Ok(Applied::Done.into());
    }
    if facts.readings.is_some() {
        pushed::read(rows, inquiry, step)?;
    } else if format >= TRACKS_UNREAD_ROWS {
        let is_rejected =
            !["unavailable", "wall-limit", "host", "cancelled", "skipped"].contains(&facts.outcome.as_str());
        pushed::not_read(rows, inquiry, step, is_rejected)?;
    }
    if has_rounds(&row, step) && read_format(rows)? >= KEEPS_FAILED_ROUNDS {
        let attempt = KeptAttempt { key, row: record };
        kept_rounds::note(rows, FinalRecord { inquiry, step, round, outcome: &facts.outcome, attempt })?;
    }
    leased.final_attempt = Some(attempt);
    leased.kept += 1;
    let note = prune(rows, inquiry, step, &mut leased, row.rounds.as_ref())?;
    rows.put_row(Table::Steps, &step_key, &leased)?;
    // Count each step only once, in round 0. A step that reaches a later round has already been counted.
    if round == 0 {
        row.recorded += 1;
        put_inquiry(rows, inquiry, &row)?;
    }
    Ok(Effect { applied: Applied::Done, changed: true, note })
}

/// Removes the records of a step's oldest round, if the step has more rounds than the history keeps.
fn prune(
    rows: &mut RowWriter,
    inquiry: &InquiryId,
    step: u32,
    leased: &mut StepRow,
    rounds: Option<&RepeatedSteps>,
) -> Result<Note> {
    let history = rounds.map_or(1, |rounds| rounds.history);
    if leased.kept <= history {
        return Ok(Note::None);
    }
    let prefix = step_key(inquiry, step);
    let mut round = leased.pruned.map_or(0, |round| round + 1);
    // Look up the expected round number first, because rounds are seldom missed. If that round has no
    // records, search for the next round that has some.
    let mut oldest = rows.starting_with(Table::Records, &round_key(inquiry, step, round), usize::MAX)?;
    if oldest.is_empty() {
        round = rows
            .range(Table::Records, &round_key(inquiry, step, round), &prefix_end(&prefix), 1, false)?
            .pop()
            .and_then(|(key, _)| key[prefix.len()..].first_chunk().copied())
            .map(u32::from_be_bytes)
            .ok_or_else(|| ConductorError::damaged("the state", "the records of a step are missing"))?;
        oldest = rows.starting_with(Table::Records, &round_key(inquiry, step, round), usize::MAX)?;
    }
    oldest.iter().try_for_each(|(key, _)| rows.delete(Table::Records, key))?;
    leased.pruned = (leased.pruned.is_some() || read_format(rows)? >= NOTES_PRUNED_ROUND).then_some(round);
    leased.kept -= 1;
    Ok(Note::Pruned(round))
}

/// Returns the executor that holds the last lease of a step.
pub(super) fn executor(rows: &impl ReadRows, inquiry: &InquiryId, step: u32) -> Result<String> {
    let row: Option<StepRow> = rows.row(Table::Steps, &step_key(inquiry, step))?;
    Ok(row.map(|row| row.executor).unwrap_or_default())
}

fn has_rounds(row: &InquiryRow, step: u32) -> bool {
    row.rounds.as_ref().is_some_and(|rounds| rounds.has(step))
}
