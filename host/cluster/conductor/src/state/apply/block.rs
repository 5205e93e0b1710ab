//! Applies a block: all of its rounds are recorded, or none.

use inquisitor_journal::Refusal;
use inquisitor_values::InquiryId;

use super::effect::{Effect, already_done, done_without_entry, no_such_inquiry, refused};
use super::inquiries::inquiry_row;
use super::kept_rounds::RoundOf;
use super::progress::{Gathered, Progress};
use super::steps::{Lease, RoundEnd, grant, lease_refusal};
use super::{gathered, pushed};
use crate::command::block::{Block, StoredRound};
use crate::command::round_entry::round_entries;
use crate::error::Result;
use crate::state::blocks;
use crate::state::head::read_format;
use crate::state::keys::{numbered_key, record_key, step_key};
use crate::state::record::{
    BlockPlace, InquiryRow, InquiryStage, KeptAttempt, RecordContent, RecordRow, StepRow,
};
use crate::state::rows::{ReadRows, RowWriter};
use crate::state::table::Table;

/// Records the rounds of a block, and adds a gathered entry for each.
pub(super) fn record(
    rows: &mut RowWriter,
    progress: &mut Progress,
    id: &InquiryId,
    block: &Block,
) -> Result<Effect> {
    let Some(mut inquiry) = inquiry_row(rows, id)? else { return no_such_inquiry(id) };
    let rounds = StoredRound::decode_all(&block.rounds)?;
    let mut steps = Vec::new();
    for round in &rounds {
        let step: StepRow = rows.row(Table::Steps, &step_key(id, round.step))?.unwrap_or_default();
        if let Some(refusal) = refusal(&inquiry, &step, round, progress.term) {
            // If the first answer was lost, the proposer must learn that the block is stored.
            return if is_stored(rows, id, round, block)? { already_done() } else { refused(refusal) };
        }
        steps.push(step);
    }

    let number = gathered::next_number(rows, id)?;
    let format = read_format(rows)?;
    blocks::add(rows, id, number, block, rounds.len())?;
    for (index, (round, mut step)) in rounds.iter().zip(steps).enumerate() {
        if !has_own_lease(&step, round) {
            grant(rows, (id, &mut inquiry), &mut step, &renewal(round), &round.executor)?;
            pushed::take(rows, id, round.step)?;
        }
        let key = record_key(id, round.step, round.round, round.attempt);
        let content = RecordContent::InBlock(BlockPlace { block: number, index, session: round.session });
        let row = RecordRow { term: round.term, is_final: true, blobs: round.blobs.clone(), content };
        rows.put_row(Table::Records, &key, &row)?;
        pushed::round_ended(rows, id, round.step, &round.outcome)?;
        let of = RoundOf { inquiry: id, step: round.step, round: round.round };
        RoundEnd { of, outcome: &round.outcome, format }.apply(
            rows,
            &inquiry,
            step,
            KeptAttempt { key, row },
        )?;
    }

    let entries = round_entries(id, number, &rounds)?;
    gathered::append(rows, id, &entries)?;
    for entry in entries {
        progress.gathered.push(Gathered { inquiry: id.clone(), entry: entry.into() });
    }
    done_without_entry()
}

fn has_own_lease(step: &StepRow, round: &StoredRound) -> bool {
    step.final_attempt.is_none()
        && (step.round, step.term, step.attempt) == (round.round, round.term, round.attempt)
}

fn renewal(round: &StoredRound) -> Lease {
    Lease { step: round.step, round: round.round, attempt: round.attempt, term: round.term, at: round.ended }
}

/// Returns why a round cannot be recorded, if it cannot. `term` is the term of the block's log entry.
fn refusal(inquiry: &InquiryRow, step: &StepRow, round: &StoredRound, term: u64) -> Option<Refusal> {
    if inquiry.stage != InquiryStage::Running {
        Some(Refusal::Ended)
    } else if has_own_lease(step, round) {
        None
    } else if round.term != term {
        Some(Refusal::LeaseLost)
    } else {
        lease_refusal(inquiry, step, &renewal(round))
    }
}

/// Returns whether a round is recorded as a part of this very block.
fn is_stored(rows: &impl ReadRows, id: &InquiryId, round: &StoredRound, block: &Block) -> Result<bool> {
    let row = rows.row(Table::Records, &record_key(id, round.step, round.round, round.attempt))?;
    let Some(RecordRow { content: RecordContent::InBlock(place), .. }) = row else { return Ok(false) };
    Ok(rows
        .get(Table::Blocks, &numbered_key(&[id], place.block))?
        .is_some_and(|stored| stored == block.rounds))
}
