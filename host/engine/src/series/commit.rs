//! Splits a batch of readings by period and computes a commitment (a digest for the ledger) for each part, so
//! that each period's bundle can present its own part of the batch.

use inquisitor_codec::archive::{Archive, Commitment};
use inquisitor_journal::Inquiry;
use inquisitor_journal::lineage::Chunks;
use inquisitor_manifest::spec::Substrate;
use inquisitor_values::TimeSpan;

use super::chunks::{problem, read_chunk};
use super::spans::Spans;
use crate::conclude::Concluder;
use crate::error::EngineError;

/// The maximum number of periods that one batch has commitments for. This keeps the ledger entry small, even
/// if the rows cover an outage of several months.
const MAX_PERIODS: usize = 100;

/// Returns the readings in the form that their periods will store, and a commitment for each of those
/// periods.
pub(super) async fn prepare(
    concluder: &Concluder,
    inquiry: &Inquiry,
    mut batch: Archive,
) -> Result<(Archive, Vec<Commitment>), EngineError> {
    let (journal, Some((first, last))) = (concluder.journal.as_ref(), batch.span()) else {
        return Ok((batch, Vec::new()));
    };
    // Some sources return the same rows in every round, but a period stores each row only once. So leave out
    // the rows that an earlier batch already covers.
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
