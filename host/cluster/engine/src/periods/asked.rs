//! Computes, on request, the finding of the current period or of any range of time. Nothing is stored.

use std::ops::Range;

use inquisitor_decision::lead_in;
use inquisitor_journal::lineage::Chunks;
use inquisitor_journal::{BASIS, Status};
use inquisitor_manifest::spec::{ArtifactFormat, ArtifactKind};
use inquisitor_model::finding::Remark;
use inquisitor_model::format::time;
use inquisitor_model::reading::CLOCK_TOLERANCE;
use inquisitor_values::{InquiryId, TimeSpan, Timestamp};
use tokio::sync::mpsc;

use super::draw::{Drawing, DrawnPeriod, Extent, draw};
use crate::conclude::Concluder;
use crate::error::EngineError;
use crate::series::spans::Span;
use crate::series::{Revisions, SeriesReader};

/// A selection from the readings of an inquiry and its predecessors: a range of time, and optionally one
/// instrument.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SeriesRange {
    /// The name of the range in reports.
    pub name: String,
    /// The range of time.
    pub times: Range<Timestamp>,
    /// The instrument that the range is limited to. `None` means all instruments.
    pub instrument: Option<String>,
}

/// The purpose for which a finding is computed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Purpose {
    /// The caller wants the finding itself.
    Finding,
    /// The caller wants a chart. The finding of a range then omits the losses.
    Chart,
    /// The finding is needed to render a report.
    Report {
        /// The name of the file.
        name: String,
        /// Whether the report of a range charts every sensor. The reports of a period follow the manifest.
        has_all_charts: bool,
    },
}

/// The finding of a period or range, and the bytes of the requested report if the plan has a report of that
/// name.
pub type PeriodWithReport = (DrawnPeriod, Option<Vec<u8>>);

pub(crate) async fn running_period(
    concluder: &Concluder,
    id: &InquiryId,
    purpose: Purpose,
) -> Result<Option<PeriodWithReport>, EngineError> {
    let journal = concluder.journal.as_ref();
    let now = concluder.clock.now();
    let mut periods = concluder.open_periods(id).await?.peekable();
    let Some(open_from) = periods.peek().map(|first| first.from) else { return Ok(None) };
    let Some(period) = periods.find(|period| period.until > now) else { return Ok(None) };
    let span = period.span(journal, id).await?;
    if span.revisions.newest.status != Status::Running {
        return Ok(None);
    }
    let reader = SeriesReader::open(journal, &span.revisions, Chunks::Open, None).await?;
    let times = span.from..now.max(span.from + TimeSpan::NANOSECOND);
    let remark = Some(Remark::PeriodOpen);
    let drawing = Drawing {
        span: span.ending_at(times.end),
        reader,
        extent: Extent::Period { open: open_from..Timestamp::MAX },
        reaches_now: true,
        remark,
    };
    let (mut drawn, report) = answer(concluder, id, drawing, purpose).await?;
    drawn.readings = drawn.readings.filtered(|time| time < open_from || times.contains(&time));
    drawn.damaged.retain(|one| one.chunk.touches(&times));
    Ok(Some((drawn, report)))
}

pub(crate) async fn range(
    concluder: &Concluder,
    revisions: Revisions,
    range: SeriesRange,
    purpose: Purpose,
) -> Result<PeriodWithReport, EngineError> {
    let id = revisions.newest.id.clone();
    let extent = Extent::Range {
        instrument: range.instrument.clone(),
        is_chart: purpose == Purpose::Chart,
        is_proof: false,
        needs_estimates: purpose == Purpose::Finding,
        has_all_charts: matches!(purpose, Purpose::Report { has_all_charts: true, .. }),
    };
    answer(concluder, &id, drawing_of(concluder, revisions, range, extent).await?, purpose).await
}

/// A range with everything from which [`redraw::range`](crate::redraw::range) computes its finding again.
pub struct ProvableRange {
    /// The finding and the readings.
    pub drawn: DrawnPeriod,
    /// The PDF report and the basis, each with its name.
    pub artifacts: Vec<(String, Vec<u8>)>,
}

pub(crate) async fn provable_range(
    concluder: &Concluder,
    revisions: Revisions,
    range: SeriesRange,
) -> Result<ProvableRange, EngineError> {
    let refusal = |message: String| Err(EngineError::Range { message });
    if range.instrument.is_some() {
        return refusal("a proof covers all instruments of a watch; leave out the instrument".to_owned());
    }
    let id = revisions.newest.id.clone();
    let began = revisions.at(Timestamp::MIN).submitted;
    let extent = Extent::Range {
        instrument: None,
        is_chart: false,
        is_proof: true,
        needs_estimates: true,
        has_all_charts: false,
    };
    let drawing = drawing_of(concluder, revisions, range, extent).await?;
    if drawing.span.from < began {
        return refusal(format!(
            "imported readings have no proof; let the range begin after {}",
            time(began)
        ));
    }
    let (rendered, mut reports) = mpsc::channel(2);
    let pdf = inquisitor_report::file_name(ArtifactKind::ComplianceReport, ArtifactFormat::Pdf);
    let drawn =
        Box::pin(draw(concluder, &id, drawing, move |name| name == BASIS || name == pdf, rendered)).await?;
    let mut artifacts = Vec::new();
    reports.recv_many(&mut artifacts, 2).await;
    Ok(ProvableRange { drawn, artifacts })
}

async fn drawing_of(
    concluder: &Concluder,
    revisions: Revisions,
    range: SeriesRange,
    extent: Extent,
) -> Result<Drawing, EngineError> {
    let SeriesRange { name, times, instrument } = range;
    let ended = revisions.end().unwrap_or_else(|| concluder.clock.now());
    let until = times.end.min(ended);
    let lead = revisions.iter().map(|one| lead_in(&one.plan)).max().unwrap_or(TimeSpan::ZERO);
    let reaches_now = revisions.newest.status == Status::Running && until > ended - CLOCK_TOLERANCE;
    let wanted = Chunks::Touching(times.start - lead..if reaches_now { Timestamp::MAX } else { until });
    let reader =
        SeriesReader::open(concluder.journal.as_ref(), &revisions, wanted, instrument.as_deref()).await?;
    let began = revisions.at(Timestamp::MIN).submitted.min(reader.imported_from().unwrap_or(Timestamp::MAX));
    let from = times.start.max(began);
    if from >= until {
        let (verb, at) = if times.end <= began { ("begins", began) } else { ("ends", ended) };
        return Err(EngineError::Range {
            message: format!("the range lies outside the record, which {verb} at {}", time(at)),
        });
    }
    let is_cut =
        ![Timestamp::MIN, from].contains(&times.start) || ![Timestamp::MAX, until].contains(&times.end);
    let remark = if is_cut { Some(Remark::RangePartlyCovered { from, until }) } else { None };
    Ok(Drawing { span: Span { name, from, until, revisions }, reader, extent, reaches_now, remark })
}

async fn answer(
    concluder: &Concluder,
    id: &InquiryId,
    drawing: Drawing,
    purpose: Purpose,
) -> Result<PeriodWithReport, EngineError> {
    let (rendered, mut reports) = mpsc::channel(1);
    let is_wanted =
        move |name: &str| matches!(&purpose, Purpose::Report { name: wanted, .. } if wanted == name);
    let drawn = Box::pin(draw(concluder, id, drawing, is_wanted, rendered)).await?;
    Ok((drawn, reports.recv().await.map(|(_, bytes)| bytes)))
}
