//! The remarks that tell a reader what the bounds of a period mean for its finding.

use std::collections::BTreeSet;
use std::ops::Range;

use inquisitor_codec::archive::Archive;
use inquisitor_findings::finding::Finding;
use inquisitor_findings::format::{counted, time, whole_second};
use inquisitor_journal::LineageStore;
use inquisitor_journal::lineage::Takeover;
use inquisitor_manifest::plan::Plan;
use inquisitor_policy::Origin;

use crate::error::EngineError;
use crate::series::spans::Span;

/// Lists the edits within the span, and says so if one begins or ends it. `judged` may be narrowed to one instrument.
pub(super) async fn edits(
    store: &dyn LineageStore,
    span: &Span,
    judged: &Plan,
) -> Result<Vec<String>, EngineError> {
    let (mut remarks, own) = (Vec::new(), Vec::from_iter(entries(judged)));
    let all = BTreeSet::from_iter(span.revisions.iter().flat_map(|one| entries(&one.plan)));
    let names = |entry: &String, change: &str| {
        change.strip_prefix(entry).is_some_and(|rest| rest.starts_with(['.', ':']))
    };
    let concerns = |change: &String| {
        own.iter().any(|entry| names(entry, change)) || !all.iter().any(|entry| names(entry, change))
    };
    for (number, inquiry) in span.revisions.iter().enumerate() {
        let (link, _) = store.lineage(&inquiry.id).await?;
        if let Some(Takeover { predecessor, changes }) =
            link.takeover.filter(|_| inquiry.submitted >= span.from)
            && (number == 0 || changes.is_empty() || changes.iter().any(concerns))
        {
            let changes = if changes.is_empty() { "no change".to_owned() } else { changes.join("; ") };
            let who = match &inquiry.origin {
                Origin::Key { key } => store
                    .key_name(key)
                    .map_or_else(|| format!("the key {key}"), |name| format!("{name} (key {key})")),
                Origin::Declared { file } => format!("a change of the file {file}"),
                Origin::Local => "a user of the host".to_owned(),
            };
            remarks.push(match number {
                0 => format!("this period begins where the manifest of inquiry {predecessor} was replaced by {who} ({changes}); totals begin anew here"),
                _ => format!("edit {number}, at {} by {who}: {changes}", time(whole_second(inquiry.submitted))),
            });
        }
        if let Some(successor) = link.successor.filter(|_| number == span.revisions.earlier.len())
            && store.definition(&successor).await?.is_some_and(|next| next.submitted == span.until)
        {
            remarks.push(format!("this period ends early, because inquiry {successor} took over"));
        }
    }
    Ok(remarks)
}

/// The instruments and requirements, as a change names them.
fn entries(plan: &Plan) -> impl Iterator<Item = String> {
    let instruments = plan.instruments.keys().map(|id| format!("instruments.{id}"));
    instruments.chain(plan.requirements.iter().map(|asked| format!("requirements.{}", asked.id)))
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
