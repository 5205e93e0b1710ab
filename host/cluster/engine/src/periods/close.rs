//! Closes one period, and delivers the reports of closed periods.

use inquisitor_journal::lineage::{
    Chunks, ClosedPeriod, LineageChange, Period, PeriodFinding, StoredReadings,
};
use inquisitor_model::finding::Remark;
use inquisitor_values::json::Json as _;
use inquisitor_values::{InquiryId, TimeSpan, Timestamp};
use tokio::sync::mpsc;

use super::draw::{Drawing, DrawnPeriod, Extent, draw};
use crate::conclude::Concluder;
use crate::conclude::reports::{self, KeptReports};
use crate::error::EngineError;
use crate::series::SeriesReader;
use crate::series::chunks::{Encoded, problem};
use crate::series::spans::Span;

/// Closes the period `span` by storing its finding, reports and readings. Readings between the span's end and
/// `horizon` are kept for the next period.
pub(super) async fn close(
    concluder: &Concluder,
    id: &InquiryId,
    span: Span,
    horizon: Timestamp,
    remark: Option<Remark>,
) -> Result<(), EngineError> {
    let journal = concluder.journal.as_ref();
    let StoredReadings { lineage, chunks, .. } = journal.chunks(id, Chunks::Open).await?;
    let open = span.from..horizon;
    let later = span.until..horizon;
    let drawing = Drawing {
        span,
        reader: SeriesReader::of_chunks(chunks, None),
        extent: Extent::Period { open },
        reaches_now: false,
        remark,
    };
    let (rendered, reports) = mpsc::channel(1);
    let (drawn, kept) =
        tokio::join!(draw(concluder, id, drawing, |_| true, rendered), reports::store(journal, reports));
    let DrawnPeriod { period, finding, plan, readings, damaged, .. } = drawn?;
    let KeptReports { artifacts, inline, bytes } = kept?;
    // This comes first, because nothing looks at a closed period again.
    concluder.cover_failures(id, &plan, &finding, true).await?;
    let encode = move || {
        let own = Encoded::of(&readings.filtered(|time| !later.contains(&time)))?;
        let rest = Encoded::of(&readings.filtered(|time| later.contains(&time)))?;
        let json = String::from_utf8(finding.to_json().map_err(problem)?).map_err(problem)?;
        Ok::<_, EngineError>((own, rest, json))
    };
    let (own, rest, json) =
        concluder.executor.host().threads.spawn_blocking(encode).await.map_err(problem)??;
    let readings = own.store(journal).await?;
    let rest = rest.store(journal).await?;
    let blobs = artifacts
        .iter()
        .map(|(_, digest)| digest)
        .filter(|digest| !inline.contains_key(*digest))
        .cloned()
        .collect();
    let period = Period {
        readings_bytes: Some(readings.bytes),
        report_bytes: bytes + json.len() as u64,
        artifacts,
        ..period
    };
    tracing::info!(period = period.name, verdict = ?period.verdict, readings = period.readings, "a period closes");
    let finding = PeriodFinding { json, inline, blobs };
    let closed = Box::new(ClosedPeriod { period, finding, readings, chunks_until: lineage.next_chunk, rest });
    let change = if damaged.is_empty() {
        LineageChange::ClosePeriod(closed)
    } else {
        LineageChange::CloseDamagedPeriod {
            closed,
            damaged: damaged.iter().map(|one| one.chunk.digest()).collect(),
        }
    };
    concluder.change(id, "closing a period", change).await
}

/// Delivers the reports of the closed periods that have not been delivered yet. Each period gets its own
/// folder. Reports are committed before they are delivered, so a repeated delivery writes the same bytes.
pub(super) async fn deliver(concluder: &Concluder, id: &InquiryId) -> Result<(), EngineError> {
    let store = concluder.journal.as_ref();
    let delivered = store.lineage(id).await?.1.delivered;
    let periods = store.periods(id, delivered + TimeSpan::NANOSECOND..Timestamp::MAX, usize::MAX).await?;
    if periods.is_empty() {
        return Ok(());
    }
    // Use the destinations of the current manifest.
    let inquiry = store.definition(id).await?.ok_or_else(|| EngineError::NoSuchInquiry(id.to_string()))?;
    let mut outcome = Ok(());
    let mut until = None;
    for period in periods.into_iter().rev() {
        let Some(PeriodFinding { inline, .. }) = store.period_finding(id, period.until).await? else {
            continue;
        };
        let folder = format!("{}_{}", period.name, period.inquiry);
        let reports = KeptReports { artifacts: period.artifacts, inline, bytes: period.report_bytes };
        // Continue after a failure, so that the other destinations still get the later periods.
        outcome = outcome.and(concluder.destinations.deliver(&inquiry, &reports, &folder).await);
        until = outcome.is_ok().then_some(period.until).or(until);
    }
    if let Some(until) = until {
        concluder.change(id, "noting a delivery", LineageChange::Delivered { until }).await?;
    }
    outcome
}
