//! Leases and records of steps.

use inquisitor_journal::{Applied, Refusal, Token};
use inquisitor_values::{DataFormat, InquiryId, Timestamp};

use super::effect::{Effect, already_done, no_such_inquiry, refused};
use super::inquiries::{inquiry_row, put_inquiry};
use super::kept_rounds::{self, RoundOf};
use super::pushed;
use crate::command::change::Change;
use crate::command::entry::Note;
use crate::error::{ConductorError, Result};
use crate::legacy::{KEEPS_FAILED_ROUNDS, NOTES_PRUNED_ROUND, TRACKS_UNREAD_ROWS};
use crate::state::blocks;
use crate::state::head::read_format;
use crate::state::keys::{prefix_end, record_key, round_key, step_key};
use crate::state::record::{InquiryRow, InquiryStage, KeptAttempt, RecordContent, RecordRow, StepRow};
use crate::state::rows::{ReadRows, RowWriter};
use crate::state::table::Table;
use crate::storage::encoding::{decode, encode};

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
    let key = step_key(inquiry, asked.step);
    let mut step: StepRow = rows.row(Table::Steps, &key)?.unwrap_or_default();
    let granted = Applied::Leased(Token { term: asked.term, attempt: asked.attempt });
    if let Some(refusal) = lease_refusal(&row, &step, asked) {
        // A request that is repeated because its answer was lost gets the same lease again.
        let is_again = matches!(refusal, Refusal::AttemptOutOfOrder { .. })
            && (step.round, step.term, step.attempt) == (asked.round, asked.term, asked.attempt)
            && step.executor == executor;
        if is_again
            && !rows.has(Table::Records, &record_key(inquiry, asked.step, asked.round, asked.attempt))?
        {
            return Ok(Effect { applied: granted, changed: false, note: Note::None });
        }
        return refused(refusal);
    }
    grant(rows, (inquiry, &mut row), &mut step, asked, executor)?;
    rows.put_row(Table::Steps, &key, &step)?;
    pushed::take(rows, inquiry, asked.step)?;
    Ok(granted.into())
}

/// Returns why a step cannot be leased, if it cannot.
pub(super) fn lease_refusal(inquiry: &InquiryRow, step: &StepRow, asked: &Lease) -> Option<Refusal> {
    if asked.step >= inquiry.steps {
        return Some(Refusal::NoSuchStep { step: asked.step as usize });
    }
    if inquiry.stage != InquiryStage::Running {
        return Some(Refusal::Ended);
    }
    if asked.round == step.round {
        if step.final_attempt.is_some() {
            return Some(Refusal::StepDone);
        }
    } else if asked.round < step.round || step.final_attempt.is_none() || !has_rounds(inquiry, asked.step) {
        return Some(Refusal::RoundOutOfOrder { asked: asked.round, last: step.round });
    }
    if step.attempt.checked_add(1) != Some(asked.attempt) {
        return Some(Refusal::AttemptOutOfOrder { asked: asked.attempt, last: step.attempt });
    }
    None
}

/// Puts a lease into a step's row, and counts the rounds that were missed before it. The caller stores the step's row.
pub(super) fn grant(
    rows: &mut RowWriter,
    (id, inquiry): (&InquiryId, &mut InquiryRow),
    step: &mut StepRow,
    asked: &Lease,
    executor: &str,
) -> Result<()> {
    if asked.round > step.round {
        let missed = u64::from(asked.round - step.round - 1);
        step.round = asked.round;
        step.final_attempt = None;
        step.missed += missed;
        if missed > 0 {
            inquiry.missed += missed;
            put_inquiry(rows, id, inquiry)?;
        }
    }
    step.term = asked.term;
    step.attempt = asked.attempt;
    executor.clone_into(&mut step.executor);
    step.leased = Some(asked.at);
    Ok(())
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
    let content = RecordContent::Json(record.clone());
    let record = RecordRow { term: *term, is_final: *is_final, blobs: facts.blobs.clone(), content };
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
    let Some(leased) = rows.row::<StepRow>(Table::Steps, &step_key(inquiry, step))? else {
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
    if facts.readings.is_some() || format >= TRACKS_UNREAD_ROWS {
        pushed::round_ended(rows, inquiry, step, &facts.outcome, None)?;
    }
    let end = RoundEnd {
        of: RoundOf { inquiry, step, round },
        outcome: &facts.outcome,
        format: read_format(rows)?,
    };
    let note = end.apply(rows, &row, leased, KeptAttempt { key, row: record })?;
    // Count each step only once, in round 0. A step that reaches a later round has already been counted.
    if round == 0 {
        row.recorded += 1;
        put_inquiry(rows, inquiry, &row)?;
    }
    Ok(Effect { applied: Applied::Done, changed: true, note })
}

/// The end of the round that a step has leased.
pub(super) struct RoundEnd<'a> {
    pub(super) of: RoundOf<'a>,
    pub(super) outcome: &'a str,
    /// The cluster's data format.
    pub(super) format: DataFormat,
}

impl RoundEnd<'_> {
    /// Marks the leased attempt as final, keeps the round if it failed, and shortens the history. The attempt's row must
    /// be stored already.
    pub(super) fn apply(
        &self,
        rows: &mut RowWriter,
        inquiry: &InquiryRow,
        mut leased: StepRow,
        attempt: KeptAttempt,
    ) -> Result<Note> {
        if has_rounds(inquiry, self.of.step) && self.format >= KEEPS_FAILED_ROUNDS {
            kept_rounds::note(rows, self.of, self.outcome, attempt)?;
        }
        leased.final_attempt = Some(leased.attempt);
        leased.kept += 1;
        let mut note = Note::None;
        if leased.kept > inquiry.rounds.as_ref().map_or(1, |rounds| rounds.history) {
            let pruned = prune(rows, self.of.inquiry, self.of.step, &leased)?;
            if leased.pruned.is_some() || self.format >= NOTES_PRUNED_ROUND {
                leased.pruned = Some(pruned);
            }
            leased.kept -= 1;
            note = Note::Pruned(pruned);
        }
        rows.put_row(Table::Steps, &step_key(self.of.inquiry, self.of.step), &leased)?;
        Ok(note)
    }
}

/// Removes the records of a step's oldest round, and returns the number of that round.
fn prune(rows: &mut RowWriter, inquiry: &InquiryId, step: u32, leased: &StepRow) -> Result<u32> {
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
    for (key, row) in oldest {
        rows.delete(Table::Records, &key)?;
        if let RecordContent::InBlock(place) = decode::<RecordRow>("a record", &row)?.content {
            blocks::release(rows, inquiry, place.block)?;
        }
    }
    Ok(round)
}

/// Returns the executor that holds the last lease of a step.
pub(super) fn executor(rows: &impl ReadRows, inquiry: &InquiryId, step: u32) -> Result<String> {
    let row: Option<StepRow> = rows.row(Table::Steps, &step_key(inquiry, step))?;
    Ok(row.map(|row| row.executor).unwrap_or_default())
}

fn has_rounds(row: &InquiryRow, step: u32) -> bool {
    row.rounds.as_ref().is_some_and(|rounds| rounds.has(step))
}
