//! The names that people gave to watches and sensors, for records that have only ids. The caller checks access.

use inquisitor_access::error::Result;
use inquisitor_journal::LineageStore as _;
use inquisitor_model::subject::Instruments as _;
use inquisitor_values::{InquiryId, WatchId};

use super::plan;
use crate::state::App;

/// Returns the name of the newest inquiry in a lineage, unless that inquiry was removed.
pub(super) async fn of_lineage(app: &App, lineage: &InquiryId) -> Result<Option<String>> {
    let newest = app.conductor.lineage(lineage).await?.1.newest;
    Ok(app.conductor.summary(&newest).await?.map(|summary| summary.name))
}

/// Returns the name of a watch that is running or has a record.
pub(super) async fn of_watch(app: &App, watch: &WatchId) -> Result<Option<String>> {
    let last = match app.conductor.running_of(watch)? {
        Some(running) => Some(running),
        None => app.conductor.last_of_watch(watch).await?,
    };
    let Some(last) = last else { return Ok(None) };
    of_lineage(app, &last).await
}

/// Returns the present name of a subject. A retired sensor has the name that it had in `revision`, or just before.
pub(super) async fn of_subject(
    app: &App,
    lineage: &InquiryId,
    revision: &InquiryId,
    subject: &str,
) -> Result<String> {
    let newest = app.conductor.lineage(lineage).await?.1.newest;
    let (link, _) = app.conductor.lineage(revision).await?;
    let mut revisions = vec![newest, revision.clone()];
    revisions.extend(link.takeover.map(|takeover| takeover.predecessor));
    for inquiry in &revisions {
        let planned = plan::facts(app, inquiry).await?;
        if planned.names.contains_key(planned.names.instrument_of(subject)) {
            return Ok(planned.name_of(subject));
        }
    }
    Ok(subject.to_owned())
}

/// Returns the names of an inquiry's instruments.
pub async fn of_instruments(app: &App, inquiry: &InquiryId) -> Result<Vec<String>> {
    Ok(plan::facts(app, inquiry).await?.names.values().cloned().collect())
}
