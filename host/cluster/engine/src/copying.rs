//! Turns a part of a site's log into a block for the log of its watch.

use std::collections::BTreeMap;
use std::ops::Range;

use inquisitor_decision::revisions::reads_alike;
use inquisitor_journal::log::CopiedBlock;
use inquisitor_journal::{Inquiry, Journal, JournalError};
use inquisitor_log::{Block, Round};
use inquisitor_model::loss::Loss;
use inquisitor_model::reading::{Observation, Observed};
use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_values::{InquiryId, InstrumentId, Timestamp};

use crate::error::EngineError;
use crate::log::{defect, store, store_block};
use crate::records::counts;
use crate::series::repeats::remove_known_rows;

/// The memory that the rounds of one part may take.
const MAX_MEMORY: usize = 128 << 20;

/// Fewer bytes than this are decoded without a thread of their own. A site in contact sends no more.
const FEW_BYTES: usize = 1 << 10;

/// The number of edits that are searched for the revision which took a round.
const MAX_SEARCHED_EDITS: usize = 64;

/// Checks the encoded rounds that a site has taken for this `revision`, and stores their blob if they need one. Only those that
/// ended within `times` count. Returns `None` if none does.
///
/// # Errors
/// [`JournalError::Invalid`] if the rounds are malformed.
pub async fn copied_rounds(
    journal: &dyn Journal,
    inquiry: &Inquiry,
    revision: &InquiryId,
    bytes: Vec<u8>,
    times: Range<Timestamp>,
) -> Result<Option<CopiedBlock>, EngineError> {
    let is_small = bytes.len() < FEW_BYTES;
    let decode = move || (checked(&bytes), bytes);
    let (block, bytes) = if is_small { decode() } else { spawn_blocking(decode).await.map_err(defect)? };
    let mut block = block.map_err(JournalError::Invalid)?;

    let sent = block.rounds.len();
    block.rounds.retain(|round| times.contains(&round.ended));
    let Some((arrived, _)) = block.arrival() else { return Ok(None) };
    let mut has_changed = block.rounds.len() < sent;
    let is_before_edit = *revision != inquiry.id;
    if is_before_edit {
        has_changed |=
            set_replaced_apart(&mut block, &replaced_instruments(journal, inquiry, revision).await?);
    }
    has_changed |= remove_known_rows(journal, inquiry, &mut block.rounds, times.start).await?;

    let block = match block.span() {
        Some(span) if !has_changed => store(journal, bytes, block.readings(), span).await?,
        _ => store_block(journal, block).await?,
    };
    Ok(Some(CopiedBlock { block, arrived, is_before_edit }))
}

/// Returns a block that tells each step of rounds which its site no longer has.
///
/// # Errors
/// If the block cannot be stored.
pub async fn copied_loss(
    journal: &dyn Journal,
    inquiry: &Inquiry,
    loss: &Loss,
) -> Result<CopiedBlock, EngineError> {
    let mut block = Block::default();
    for step in inquiry.plan.steps.iter().filter(|step| counts(step)) {
        let instrument = step.action.instrument().unwrap_or_default().into();
        let observed = Observed {
            instrument,
            step: step.name.clone(),
            time: loss.until,
            observation: Observation::default(),
        };
        block.rounds.push(Round { delivery: None, losses: vec![loss.clone()], ..Round::of(observed) });
    }
    Ok(CopiedBlock { block: store_block(journal, block).await?, arrived: loss.until, is_before_edit: false })
}

/// No reader would ever get past a block that fails these checks.
fn checked(bytes: &[u8]) -> Result<Block, String> {
    let block = Block::decode_within(bytes, MAX_MEMORY).map_err(|error| error.to_string())?;
    for Round { observed: Observed { observation, .. }, .. } in &block.rounds {
        let has_even_columns = observation.series.iter().all(|series| {
            let rows = series.values.len();
            [0, rows].contains(&series.times.len()) && [0, 1, rows].contains(&series.uncertainties.len())
        });
        if !has_even_columns || !observation.is_finite() {
            return Err(
                "a block has a number that is not finite, or columns that differ in length".to_owned()
            );
        }
    }
    Ok(block)
}

/// Returns the instruments of a revision that read something else now, each with the time of the edit that has changed it.
/// If this host does not know the revision, the ids of its instruments are all that tells them apart.
async fn replaced_instruments(
    journal: &dyn Journal,
    inquiry: &Inquiry,
    revision: &InquiryId,
) -> Result<BTreeMap<InstrumentId, Timestamp>, EngineError> {
    let mut chain = vec![inquiry.clone()];
    while chain.len() <= MAX_SEARCHED_EDITS
        && let Some(predecessor) = journal.predecessor(&chain[chain.len() - 1].id).await?
        && let Some(earlier) = journal.definition(&predecessor).await?
    {
        if earlier.id != *revision {
            chain.push(earlier);
            continue;
        }
        let mut replaced = BTreeMap::new();
        for id in earlier.plan.instruments.keys() {
            if let Some(edit) = chain.iter().rfind(|later| !reads_alike(&earlier.plan, &later.plan, id)) {
                replaced.insert(id.clone(), edit.submitted);
            }
        }
        return Ok(replaced);
    }
    Ok(BTreeMap::new())
}

/// A reading belongs to the probe that took it. So what a site has read before it learned of an edit gets a series of its own,
/// which no requirement judges. Returns whether any round has changed.
fn set_replaced_apart(block: &mut Block, replaced: &BTreeMap<InstrumentId, Timestamp>) -> bool {
    let mut has_changed = false;
    for Round { observed, started, .. } in &mut block.rounds {
        if replaced.get(&observed.instrument).is_some_and(|edit| *started >= *edit) {
            observed.instrument = format!("{} (replaced)", observed.instrument).into();
            observed.step += " (replaced)";
            has_changed = true;
        }
    }
    has_changed
}
