//! Splits a batch of readings by period and computes a commitment (a digest for the ledger) for each part, so
//! that each period's bundle can present its own part of the batch.

use inquisitor_codec::archive::{Archive, Commitment};
use inquisitor_journal::Inquiry;

use crate::conclude::Concluder;
use crate::error::EngineError;
use crate::series::chunks::problem;

/// The maximum number of periods that one batch has commitments for. This keeps the ledger entry small, even
/// if the rows cover an outage of several months.
const MAX_PERIODS: usize = 100;

/// Returns the batch, and a commitment for each period that it has readings of.
pub(super) async fn prepare(
    concluder: &Concluder,
    inquiry: &Inquiry,
    batch: Archive,
) -> Result<(Archive, Vec<Commitment>), EngineError> {
    let Some((_, last)) = batch.span() else {
        return Ok((batch, Vec::new()));
    };
    let spans = concluder
        .open_periods(&inquiry.id)
        .await?
        .take_while(move |span| span.from <= last)
        .take(MAX_PERIODS);
    let work = move || {
        let parts =
            spans.flat_map(|span| batch.filtered(|time| (span.from..span.until).contains(&time)).batches());
        let commitments = parts.map(|part| part.commitment()).collect();
        (batch, commitments)
    };
    concluder.executor.host().threads.spawn_blocking(work).await.map_err(problem)
}
