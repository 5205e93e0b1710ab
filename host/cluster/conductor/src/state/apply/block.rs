//! Applies a block: it is appended with the traces of all its calls, or not at all.

use inquisitor_journal::Refusal;
use inquisitor_journal::lineage::Chunk;
use inquisitor_values::InquiryId;

use super::effect::{Effect, already_done, done_without_entry, no_such_inquiry, refused};
use super::inquiries::{inquiry_row, put_inquiry};
use super::kept_rounds::RoundOf;
use super::progress::{Gathered, Progress};
use super::steps::{Lease, RoundEnd, grant, lease_refusal};
use super::{append_to_ledger, gathered, log, pushed, sites};
use crate::command::round_entry::{round_entries, round_entry};
use crate::command::traces::{StoredCall, StoredRound, Traces};
use crate::error::Result;
use crate::legacy::COUNTS_READINGS;
use crate::state::blocks;
use crate::state::head::read_format;
use crate::state::keys::{record_key, step_key};
use crate::state::record::{
    BlockPlace, InquiryRow, InquiryStage, KeptAttempt, LogRow, RecordContent, RecordRow, StepRow,
};
use crate::state::rows::{ReadRows, RowWriter};
use crate::state::table::Table;

/// Stores some traces, and appends their block if they have one.
pub(super) fn append(
    rows: &mut RowWriter,
    progress: &mut Progress,
    id: &InquiryId,
    block: Option<&Chunk>,
    traces: &Traces,
) -> Result<Effect> {
    let Some(mut inquiry) = inquiry_row(rows, id)? else { return no_such_inquiry(id) };
    let calls = StoredCall::decode_all(&traces.rounds)?;
    let mut steps = Vec::new();
    for StoredCall { round, .. } in &calls {
        let step: StepRow = rows.row(Table::Steps, &step_key(id, round.step))?.unwrap_or_default();
        if let Some(refusal) = refusal(rows, (id, &inquiry), &step, round, progress.term)? {
            // If the first answer was lost, the proposer must learn that the block is stored.
            return if is_stored(rows, id, round)? { already_done() } else { refused(refusal) };
        }
        steps.push(step);
    }

    let number = gathered::next_number(rows, id)?;
    let needs_readings = calls.iter().any(|call| call.in_block.is_some());
    let mut position = None;
    if let Some(block) = block {
        let row = LogRow {
            block: block.clone(),
            traces: if needs_readings { Some(number) } else { None },
            copy: None,
        };
        let appended = log::append(rows, id, &row, calls.len())?;
        sites::keep(rows, &inquiry, appended, block)?;
        position = Some(appended);
    }
    // First rounds have entries of their own in the ledger, so a client that comes later sees that each step has begun.
    let are_first = calls.iter().all(|call| call.round.round == 0);
    if !are_first {
        blocks::add(rows, id, number, traces, calls.len(), position.filter(|_| needs_readings))?;
    }
    let counts_readings = read_format(rows)? >= COUNTS_READINGS;
    for (index, (call, step)) in calls.iter().zip(steps).enumerate() {
        let content = if are_first {
            RecordContent::Json(call.round.record.json.clone())
        } else {
            let session = call.round.session;
            let readings = call.round.readings.filter(|_| counts_readings);
            RecordContent::InBlock(BlockPlace { block: number, index, session, readings })
        };
        note_call(rows, (id, &mut inquiry), step, call, content)?;
    }

    if are_first {
        for call in &calls {
            inquiry.recorded += u32::from(call.is_final);
            let entry = round_entry(id, progress.ledger.size(), call)?;
            append_to_ledger(rows, &mut progress.ledger, &entry)?;
        }
        put_inquiry(rows, id, &inquiry)?;
    } else {
        let entries = round_entries(id, number, &calls)?;
        gathered::append(rows, id, &entries)?;
        for entry in entries {
            progress.gathered.push(Gathered { inquiry: id.clone(), entry: entry.into() });
        }
    }
    done_without_entry()
}

/// Adds a call to the history of its step, and moves the step's position in its inbox.
fn note_call(
    rows: &mut RowWriter,
    (id, inquiry): (&InquiryId, &mut InquiryRow),
    mut step: StepRow,
    call: &StoredCall,
    content: RecordContent,
) -> Result<()> {
    let round = &call.round;
    let is_leased = has_own_lease(&step, round);
    if !is_leased {
        grant(rows, (id, inquiry), &mut step, &renewal(round), &round.executor)?;
    }
    // A lease has already given its round the pushes so far.
    if !is_leased || call.inbox_end.is_some() {
        pushed::take_until(rows, id, round.step, call.inbox_end)?;
    }
    let key = record_key(id, round.step, round.round, round.attempt);
    let row = RecordRow { term: round.term, is_final: call.is_final, blobs: round.blobs.clone(), content };
    rows.put_row(Table::Records, &key, &row)?;
    if !call.is_final {
        return rows.put_row(Table::Steps, &step_key(id, round.step), &step);
    }
    pushed::round_ended(rows, id, round.step, &round.outcome, call.inbox_end)?;
    let of = RoundOf { inquiry: id, step: round.step, round: round.round };
    let end = RoundEnd { of, outcome: &round.outcome, format: read_format(rows)? };
    end.apply(rows, inquiry, step, KeptAttempt { key, row }).map(drop)
}

fn has_own_lease(step: &StepRow, round: &StoredRound) -> bool {
    step.final_attempt.is_none()
        && (step.round, step.term, step.attempt) == (round.round, round.term, round.attempt)
}

fn renewal(round: &StoredRound) -> Lease {
    Lease { step: round.step, round: round.round, attempt: round.attempt, term: round.term, at: round.ended }
}

/// Returns why a call cannot be stored, if it cannot. `term` is the term of the block's entry in the Raft log.
fn refusal(
    rows: &impl ReadRows,
    (id, inquiry): (&InquiryId, &InquiryRow),
    step: &StepRow,
    round: &StoredRound,
    term: u64,
) -> Result<Option<Refusal>> {
    Ok(if inquiry.stage != InquiryStage::Running {
        Some(Refusal::Ended)
    } else if has_own_lease(step, round) {
        // A token is valid for only one call.
        let is_used = rows.has(Table::Records, &record_key(id, round.step, round.round, round.attempt))?;
        if is_used { Some(Refusal::LeaseLost) } else { None }
    } else if round.term != term {
        Some(Refusal::LeaseLost)
    } else {
        lease_refusal(inquiry, step, &renewal(round))
    })
}

/// Returns whether this very call is stored.
fn is_stored(rows: &impl ReadRows, id: &InquiryId, round: &StoredRound) -> Result<bool> {
    let row: Option<RecordRow> =
        rows.row(Table::Records, &record_key(id, round.step, round.round, round.attempt))?;
    let Some(row) = row else { return Ok(false) };
    Ok(row.term == round.term && blocks::record(rows, id, row.content)?.bytes.json == round.record.json)
}
