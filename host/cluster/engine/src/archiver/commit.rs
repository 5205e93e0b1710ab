//! Splits a batch of readings by period and computes a commitment (a digest for the ledger) for each part, so
//! that each period's bundle can present its own part of the batch.

use inquisitor_codec::archive::{Archive, Commitment};
use inquisitor_journal::Inquiry;
use inquisitor_values::Timestamp;

use crate::conclude::Concluder;
use crate::error::EngineError;
use crate::series::chunks::problem;

/// The maximum number of periods that one batch has commitments for. This keeps the ledger entry small, even
/// if the rows cover an outage of several months.
const MAX_PERIODS: usize = 100;

/// Returns the batch, and a commitment for each period that it has readings of. Without periods, one covers them all.
pub(super) async fn prepare(
    concluder: &Concluder,
    inquiry: &Inquiry,
    batch: Archive,
) -> Result<(Archive, Vec<Commitment>), EngineError> {
    let Some((_, last)) = batch.span() else {
        return Ok((batch, Vec::new()));
    };
    let all_time = Timestamp::MIN..Timestamp::MAX;
    let mut spans = vec![all_time];
    if inquiry.plan.calendar().is_some() {
        let periods = concluder.open_periods(&inquiry.id).await?.take_while(|span| span.from <= last);
        spans = periods.take(MAX_PERIODS).map(|span| span.from..span.until).collect();
    }
    let work = move || {
        let parts = spans.iter().flat_map(|span| batch.filtered(|time| span.contains(&time)).batches());
        let commitments = parts.map(|part| part.commitment()).collect();
        (batch, commitments)
    };
    concluder.executor.host().threads.spawn_blocking(work).await.map_err(problem)
}
