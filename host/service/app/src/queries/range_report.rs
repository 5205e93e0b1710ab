//! Judges all watches with some labels over one range of time.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use inquisitor_access::error::{AppError, Result, shortened};
use inquisitor_access::gate::{Action, Principal};
use inquisitor_api_types::range_report::{RangeReport, WatchInRange};
use inquisitor_conductor::{InquiryFilter, Summary, SummaryStage};
use inquisitor_engine::Purpose;
use inquisitor_manifest::spec::ArtifactFormat;
use inquisitor_model::finding::Verdict;
use inquisitor_report::many_watches::{self, Row};
use inquisitor_values::{LabelSelector, TenantName, Timestamp};

use super::search::natural_order;
use super::{labels, plan, range};
use crate::state::{App, off_thread};

const PAGE: usize = 500;

/// Judges each watch that the selector selects and that has not ended before the range.
pub async fn judge(
    app: &App,
    principal: &Principal,
    tenant: &TenantName,
    selector: &str,
    range: &str,
) -> Result<RangeReport> {
    app.gate.require(principal, Action::InquiryRead).await?;
    let mut watches = Vec::new();
    for watch in selected(app, principal, tenant, &labels::selector(selector)?).await? {
        watches.extend(Box::pin(in_range(app, watch, range)).await?);
    }
    watches.sort_by_cached_key(|one| (Reverse(one.verdict.severity().max(1)), natural_order(&one.name)));
    let worst = watches.iter().map(|one| one.verdict).max_by_key(|verdict| verdict.severity());
    let verdict = worst.ok_or_else(|| {
        AppError::not_found(format!("no watch in this range has the labels `{}`", shortened(selector)))
    })?;
    Ok(RangeReport { labels: selector.to_owned(), verdict, watches })
}

/// Returns the newest inquiry of each selected watch, whether it runs or not.
async fn selected(
    app: &App,
    principal: &Principal,
    tenant: &TenantName,
    selector: &LabelSelector,
) -> Result<Vec<Summary>> {
    let filter = InquiryFilter { tenant: Some(tenant.clone()), ..principal.filter() };
    let mut seen = BTreeSet::new();
    let mut selected = Vec::new();
    let mut before = None;
    loop {
        let page = app.conductor.inquiries(&filter, before, PAGE).await?;
        for inquiry in page.items.into_iter().filter(|inquiry| inquiry.continuous) {
            if seen.insert(inquiry.manifest_id.clone())
                && labels::selects_inquiry(app, selector, &inquiry).await?
            {
                selected.push(inquiry);
            }
        }
        before = page.next;
        if before.is_none() {
            return Ok(selected);
        }
    }
}

/// Returns `None` if the watch has ended before the range.
async fn in_range(app: &App, watch: Summary, name: &str) -> Result<Option<WatchInRange>> {
    let (revisions, range) = range::find(app, &watch.id, name).await?;
    if let SummaryStage::Concluded { at, .. } | SummaryStage::Aborted { at, .. } = watch.stage
        && at <= range.times.start
    {
        return Ok(None);
    }
    let mut row = WatchInRange {
        site: plan::facts(app, &watch.id).await?.site.clone(),
        id: watch.manifest_id,
        name: watch.name,
        range: range.name.clone(),
        verdict: Verdict::Inconclusive,
        answer: String::new(),
        reasons: Vec::new(),
        readings: 0,
        alarms: 0,
    };
    match app.execution.engine.range(revisions, range, Purpose::Finding).await.map_err(AppError::from) {
        Ok((drawn, _)) => {
            (row.answer, row.reasons) = many_watches::in_words(&drawn.finding, drawn.plan.time_zone());
            row.verdict = drawn.finding.verdict;
            row.readings = drawn.period.readings;
            row.alarms = drawn.period.alarms;
        }
        // A watch without readings in the range is an exception, and must not cost the others their report.
        Err(error @ (AppError::Invalid { .. } | AppError::Damaged(_))) => {
            row.answer = format!("Not judged: {}", error.detail());
            row.reasons.push(row.answer.clone());
        }
        Err(error) => return Err(error),
    }
    Ok(Some(row))
}

/// Writes the report as a document.
pub async fn render(report: RangeReport, format: ArtifactFormat) -> Result<Vec<u8>> {
    let write = move || {
        let rows = Vec::from_iter(report.watches.iter().map(|watch| Row {
            name: &watch.name,
            site: watch.site.as_deref(),
            range: &watch.range,
            verdict: watch.verdict,
            answer: &watch.answer,
            reasons: &watch.reasons,
            readings: watch.readings,
            alarms: watch.alarms,
        }));
        many_watches::render(&report.labels, report.verdict, &rows, format, Timestamp::now())
    };
    off_thread(write).await?.map_err(|error| AppError::internal(&error))
}
