//! Reads what a stream of an inquiry's events sends. The caller must have checked that the principal may read the
//! inquiry. A stream can only log a failure, so the errors keep their cause.

use inquisitor_api_types::inquiries::InquirySummary;
use inquisitor_conductor::ConductorError;
use inquisitor_journal::{StepRecord, StepResult};
use inquisitor_model::reading::Observation;
use inquisitor_values::InquiryId;

use super::entry::{Body, Entry};
use super::inquiries;
use crate::state::App;

/// Consecutive ledger entries of an inquiry.
pub struct Batch {
    /// The inquiry as it was before the entries were read. If it has ended, its final entry is in the ledger.
    pub summary: InquirySummary,
    /// The index and the canonical bytes of each entry.
    pub entries: Vec<(u64, Vec<u8>)>,
}

/// Returns at most `limit` entries from the index `from` on, or `None` if the inquiry was removed.
pub async fn batch(
    app: &App,
    id: &InquiryId,
    from: u64,
    limit: usize,
) -> Result<Option<Batch>, ConductorError> {
    let Some(summary) = app.conductor.summary(id).await? else { return Ok(None) };
    let entries = app.conductor.inquiry_entries(id, from, limit).await?;
    Ok(Some(Batch { summary: inquiries::summary(summary), entries }))
}

/// Returns the readings of the attempt that an entry records, if they are few enough to be stored in its record.
pub fn observation(app: &App, id: &InquiryId, entry: &Entry) -> Result<Option<Observation>, ConductorError> {
    let Body { step: Some(step), round: Some(round), attempt: Some(attempt), count: Some(1..), .. } =
        entry.body
    else {
        return Ok(None);
    };
    let Ok(step) = u32::try_from(step) else { return Ok(None) };
    match app.conductor.record(id, (step, round, attempt))? {
        Some(StepRecord { result: StepResult::Inline(observation), .. }) => Ok(Some(observation)),
        _ => Ok(None),
    }
}
