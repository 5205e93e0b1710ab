//! Draws the period that has not ended.

use inquisitor_findings::finding::Finding;
use inquisitor_journal::Status;
use inquisitor_journal::archive::Archive;
use inquisitor_journal::lineage::{OpenReadings, Period};
use tokio::sync::mpsc;

use super::chunks::{Collected, collect};
use super::draw::{Drawing, DrawnPeriod, draw};
use super::spans::{Span, Spans};
use crate::conclude::Concluder;
use crate::error::EngineError;

/// The period that is running, as it stands.
pub struct RunningPeriod {
    /// The period, which ends now. Its reports have no digests.
    pub period: Period,
    /// Its finding so far.
    pub finding: Finding,
    /// Its readings so far.
    pub readings: Archive,
    /// The report that was asked for, if the plan has one of that name.
    pub report: Option<Vec<u8>>,
}

pub(crate) async fn running_period(
    concluder: &Concluder,
    id: &str,
    report: Option<String>,
) -> Result<Option<RunningPeriod>, EngineError> {
    let (journal, now) = (concluder.journal.as_ref(), concluder.clock.now());
    let OpenReadings { link, chunks, .. } = journal.lineages()?.open_readings(id).await?;
    let mut spans = Spans::of(journal.lineages()?, id).await?.peekable();
    let Some(open_from) = spans.peek().map(|first| first.from) else { return Ok(None) };
    let Some(span) =
        spans.find(|span| span.until > now).filter(|span| span.inquiry.status == Status::Running)
    else {
        return Ok(None);
    };
    let (mut unarchived, mut archived) = (Archive::default(), link.archived);
    loop {
        let Collected { archive, is_complete } =
            collect(journal, &span.inquiry, &mut archived, open_from).await?;
        unarchived.extend(archive);
        if is_complete {
            break;
        }
    }
    let (from, until) = (span.from, now.max(span.from + 1));
    let remark = Some("this period has not ended, so the finding covers only the time until now".to_owned());
    let drawing =
        Drawing { span: Span { until, ..span }, chunks, unarchived, open: open_from..i64::MAX, remark };
    let (rendered, mut reports) = mpsc::channel(1);
    let is_wanted = move |name: &str| report.as_deref() == Some(name);
    let DrawnPeriod { period, finding, readings } = draw(concluder, id, drawing, is_wanted, rendered).await?;
    let report = reports.recv().await.map(|(_, bytes)| bytes);
    Ok(Some(RunningPeriod {
        period,
        finding,
        readings: readings.filtered(|time| time < open_from || (from..until).contains(&time)),
        report,
    }))
}
