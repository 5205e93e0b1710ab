//! Runs a step whose instrument is at a site. It calls no plugin, and takes the rows that the site has forwarded.

use inquisitor_attempts::{AttemptStore, SiteRound};
use inquisitor_codec::forwarded::Forwarded;
use inquisitor_model::call::{LogLevel, LogLine};
use inquisitor_model::reading::Observation;
use inquisitor_runtime::request::Report;
use inquisitor_values::Failure;

use crate::attempt::{Attempt, AttemptError};

/// Returns the readings of all unread rows, and the last round among them.
pub(crate) async fn report(
    store: &dyn AttemptStore,
    attempt: &Attempt<'_>,
) -> Result<(Report, Option<SiteRound>), AttemptError> {
    let position = attempt.inquiry.plan.steps.iter().position(|step| step.name == attempt.step.name);
    let pushes = match position {
        Some(position) => store.pushed(&attempt.inquiry.id, position).await?,
        None => Vec::new(),
    };
    let mut report = Report::failed(Failure::Cancelled);
    let mut all = Observation::default();
    let mut last = None;
    let lines = pushes.iter().flat_map(|push| push.split(|byte| *byte == b'\n'));
    for line in lines.filter(|line| !line.is_empty()) {
        let (row, readings) = match decode(line) {
            Ok(decoded) => decoded,
            Err(error) => {
                let message = format!("a site's row is damaged: {error}");
                return Ok((Report::failed(Failure::Failed { message }), None));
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
    Ok((report, last))
}

fn decode(line: &[u8]) -> Result<(Forwarded, Observation), String> {
    let row: Forwarded = serde_json::from_slice(line).map_err(|error| error.to_string())?;
    let readings = row.readings()?;
    Ok((row, readings))
}
