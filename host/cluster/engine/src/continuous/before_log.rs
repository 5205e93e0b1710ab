//! Converts a running watch from before data format 13, before its first round is appended.

use std::collections::BTreeMap;

use inquisitor_codec::format_12::ForwardedRow;
use inquisitor_journal::log::Reader;
use inquisitor_journal::{Answer, Command, Inquiry};
use inquisitor_log::Block;
use inquisitor_model::reading::Observation;

use super::succession::store_subscriptions;
use crate::archiver::Archiver;
use crate::commit::commit;
use crate::conclude::Concluder;
use crate::error::EngineError;
use crate::judge::Judge;
use crate::log::{defect, store_block};
use crate::records::readings::stored_result;
use crate::records::{counts, load_round};
use crate::run::{Progress, Run};

/// Does nothing for a watch that has a log, or has not begun.
pub(crate) async fn convert(concluder: &Concluder, inquiry: &mut Inquiry) -> Result<(), EngineError> {
    let journal = concluder.journal.as_ref();
    if !inquiry.has_begun() || journal.backlog(&inquiry.id, Reader::Archiver).await?.checkpoint.is_some() {
        return Ok(());
    }
    let recorded = journal.recorded_summaries(&inquiry.id).await?.into_iter();
    let names = BTreeMap::from_iter(recorded.filter_map(|one| Some((one.step, one.subscription?))));
    inquiry.subscriptions.extend(names.clone());
    store_subscriptions(journal, &inquiry.id, names).await?;
    Archiver::new(concluder, inquiry).archive_records().await?;
    Judge::load(journal, inquiry, &concluder.clock).await?.store(journal, &inquiry.id).await?;

    // A round that waits for a retry may already have readings.
    let mut block = Block::default();
    for (position, state) in &inquiry.steps {
        let step = &inquiry.plan.steps[*position];
        if let (None, Some(failed)) = (&state.record, state.earlier.last())
            && counts(step)
            && failed.readings() > 0
        {
            block
                .rounds
                .push(load_round(journal, &inquiry.plan, step, state.round, &failed.clone().into()).await?);
        }
    }
    if block.rounds.is_empty() {
        return Ok(());
    }
    let block = Some(store_block(journal, block).await?);
    let command = Command::Append { inquiry: inquiry.id.clone(), block, calls: Vec::new() };
    commit(journal, "converting a watch", command).await.map(drop)
}

/// Appends the rows that a site of data format 12 has left in the inbox of its watch.
pub(super) async fn read_forwarded_rows(run: &Run<'_>, progress: &mut Progress) -> Result<(), EngineError> {
    let Inquiry { id, plan, .. } = run.inquiry;
    while let Some(position) = run.journal.steps_with_rows(id).await?.pop_first() {
        let inbox = run.journal.pushed(id, position).await?;
        let mut observation = Observation::default();
        let mut losses = Vec::new();
        for line in inbox.batches.iter().flat_map(|batch| batch.split(|byte| *byte == b'\n')) {
            if !line.is_empty() {
                let row: ForwardedRow = serde_json::from_slice(line).map_err(defect)?;
                row.add_readings_to(&mut observation).map_err(defect)?;
                losses.extend(row.losses);
            }
        }
        let now = run.clock.now();
        let mut answer = Answer::without_call(stored_result(run.journal, observation).await?, now, now);
        answer.trace.losses = losses;
        answer.trace.inbox_end = inbox.end;
        let finished = run.record_of_site(position, progress.of_step(position), answer).await?;
        progress.note(&plan.steps[position], &finished);
    }
    Ok(())
}
