//! Prepares a batch of readings so that the bundle of each period can show its own part of it.

use inquisitor_codec::archive::{Archive, Commitment};
use inquisitor_journal::Inquiry;
use inquisitor_journal::lineage::Chunks;
use inquisitor_manifest::spec::Substrate;
use inquisitor_values::TimeSpan;

use super::chunks::{problem, read_chunk};
use super::spans::Spans;
use crate::conclude::Concluder;
use crate::error::EngineError;

/// Keeps a ledger entry small, also for rows that cover the months of an outage.
const MAX_PERIODS: usize = 100;

/// The readings as their periods will keep them, and a commitment for each of those periods.
pub(super) async fn prepare(
    concluder: &Concluder,
    inquiry: &Inquiry,
    mut batch: Archive,
) -> Result<(Archive, Vec<Commitment>), EngineError> {
    let (journal, Some((first, last))) = (concluder.journal.as_ref(), batch.span()) else {
        return Ok((batch, Vec::new()));
    };
    // A period keeps a row that was read again only once, so no second batch may commit to it.
    if inquiry.plan.sources().any(Substrate::is_read_again) {
        for chunk in journal
            .lineages()?
            .chunks(&inquiry.id, Chunks::Touching(first..last + TimeSpan::NANOSECOND))
            .await?
            .chunks
        {
            batch = batch.without(&read_chunk(journal, &chunk, None).await?.read_again());
        }
    }
    let spans =
        Spans::of(journal, &inquiry.id).await?.take_while(move |span| span.from <= last).take(MAX_PERIODS);
    let work = move || {
        let parts =
            spans.flat_map(|span| batch.filtered(|time| (span.from..span.until).contains(&time)).batches());
        let commitments = parts.map(|part| part.commitment()).collect();
        (batch, commitments)
    };
    concluder.executor.host().threads.spawn_blocking(work).await.map_err(problem)
}
