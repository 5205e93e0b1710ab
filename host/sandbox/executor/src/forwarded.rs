//! Runs a step whose instrument is at a site. It calls no plugin, and takes the rows that the site has forwarded.

use inquisitor_attempts::{AttemptStore, InboxRows, SiteRound};
use inquisitor_codec::forwarded::Forwarded;
use inquisitor_model::call::{LogLevel, LogLine};
use inquisitor_model::reading::Observation;
use inquisitor_runtime::request::Report;
use inquisitor_values::Failure;

use crate::attempt::{Attempt, AttemptError};

/// Returns the rows that the step has not read.
pub(crate) async fn unread(
    store: &dyn AttemptStore,
    attempt: &Attempt<'_>,
) -> Result<InboxRows, AttemptError> {
    match attempt.inquiry.plan.steps.iter().position(|step| step.name == attempt.step.name) {
        Some(position) => Ok(store.pushed(&attempt.inquiry.id, position).await?),
        None => Ok(InboxRows::default()),
    }
}

/// Returns the readings of these rows, and the last round among them.
pub(crate) fn report(pushes: &[Vec<u8>]) -> (Report, Option<SiteRound>) {
    let mut report = Report::failed(Failure::Cancelled);
    let mut all = Observation::default();
    let mut last = None;
    let lines = pushes.iter().flat_map(|push| push.split(|byte| *byte == b'\n'));
    for line in lines.filter(|line| !line.is_empty()) {
        let (row, readings) = match decode(line) {
            Ok(decoded) => decoded,
            Err(error) => {
                let message = format!("a site's row is damaged: {error}");
                return (Report::failed(Failure::Failed { message }), None);
            }
        };
        all.readings.extend(readings.readings);
        all.series.extend(readings.series);
        report.losses.extend(row.losses);
        last = Some(SiteRound { failure: row.failure, is_before_edit: row.is_before_edit });
    }
    // A failed round would leave its rows unread. The notice of a silence shows a warning just as well.
    if let Some(SiteRound { failure: Some(failure), .. }) = &last {
        report.logs.push(LogLine {
            level: LogLevel::Warn,
            message: failure.to_string(),
            attributes: Vec::new(),
        });
    }
    report.result = Ok(all);
    (report, last)
}

fn decode(line: &[u8]) -> Result<(Forwarded, Observation), String> {
    let row: Forwarded = serde_json::from_slice(line).map_err(|error| error.to_string())?;
    let readings = row.readings()?;
    Ok((row, readings))
}
