//! The remarks that tell a reader what the bounds of a period mean for its finding.

use std::ops::Range;

use inquisitor_findings::finding::Finding;
use inquisitor_findings::format::{counted, time};
use inquisitor_journal::LineageStore;
use inquisitor_journal::archive::Archive;

use super::spans::Span;
use crate::error::EngineError;

/// Says that the span is only a part of its period, if a takeover begins or ends it.
pub(super) async fn takeovers(store: &dyn LineageStore, span: &Span) -> Result<Vec<String>, EngineError> {
    let (link, _) = store.lineage(&span.inquiry.id).await?;
    let mut remarks = Vec::new();
    if let Some(takeover) = link.takeover.filter(|_| span.from == span.inquiry.submitted) {
        let changes =
            if takeover.changes.is_empty() { "no change".to_owned() } else { takeover.changes.join("; ") };
        remarks.push(format!(
            "this period begins where the manifest of inquiry {} was replaced ({changes}); totals begin anew here",
            takeover.predecessor
        ));
    }
    if let Some(successor) = link.successor
        && store.definition(&successor).await?.is_some_and(|next| next.submitted == span.until)
    {
        remarks.push(format!("this period ends early, because inquiry {successor} took over"));
    }
    Ok(remarks)
}

/// Explains an excursion that begins before the period.
pub(super) fn carried(finding: &Finding, span: &Span) -> Option<String> {
    let subjects = finding.requirements.iter().flat_map(|requirement| &requirement.subjects);
    subjects.flat_map(|subject| &subject.excursions).any(|excursion| excursion.from < span.from).then(|| {
        "an excursion began before this period; its duration counts from its start, and the time out of range counts from the \
         last reading before the period"
            .to_owned()
    })
}

/// Counts the readings that belong to no open period.
pub(super) fn strays(readings: &Archive, open: &Range<i64>) -> Option<String> {
    let strays = readings.filtered(|time| !open.contains(&time));
    let times = || strays.entries().map(|entry| entry.time);
    let (first, last) = times().min().zip(times().max())?;
    Some(format!(
        "{} from {} to {} could not be judged, because the time lies in a closed period, before the inquiry or in the future; \
         `inquisitor period readings` lists them with this period",
        counted(strays.readings() as u64, "reading"),
        time(first),
        time(last)
    ))
}
