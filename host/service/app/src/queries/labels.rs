//! Selects watches and alarms by their labels. The caller checks access.

use std::sync::Arc;

use inquisitor_access::error::{AppError, Result};
use inquisitor_conductor::Summary;
use inquisitor_journal::LineageStore as _;
use inquisitor_journal::lineage::StoredAlarm;
use inquisitor_journal::sites::Site;
use inquisitor_model::subject::Instruments as _;
use inquisitor_model::watch_labels::WatchLabels;
use inquisitor_values::{LabelSelector, TenantName};

use super::plan;
use crate::state::{App, PlanFacts};

/// Returns the labels of a watch, with the present labels of its site.
pub(crate) fn of(app: &App, tenant: &TenantName, planned: &PlanFacts) -> Result<Arc<WatchLabels>> {
    let site = planned.site.as_ref().map(|name| app.conductor.saved::<Site>(tenant, name)).transpose()?;
    Ok(match site.flatten().filter(|site| !site.labels.is_empty()) {
        Some(site) => Arc::new(planned.labels.inheriting(&site.labels)),
        None => planned.labels.clone(),
    })
}

/// Reads the selector of a request.
pub fn selector(text: &str) -> Result<LabelSelector> {
    text.parse::<LabelSelector>().map_err(|error| AppError::invalid(error.to_string()))
}

/// Returns whether the selector selects an inquiry, which it does if it selects one of its instruments.
pub(super) async fn selects_inquiry(app: &App, selector: &LabelSelector, inquiry: &Summary) -> Result<bool> {
    if selector.is_empty() {
        return Ok(true);
    }
    let planned = plan::facts(app, &inquiry.id).await?;
    Ok(of(app, &inquiry.tenant, &planned)?.has_selected(selector))
}

/// Keeps the alarms whose subjects the selector selects.
pub async fn retain_alarms(
    app: &App,
    selector: &LabelSelector,
    alarms: Vec<StoredAlarm>,
) -> Result<Vec<StoredAlarm>> {
    let mut kept = Vec::new();
    for stored in alarms {
        if selects_alarm(app, selector, &stored).await? {
            kept.push(stored);
        }
    }
    Ok(kept)
}

/// The present labels count, so a new label also finds old alarms. A retired sensor has those that it had at its alarm.
pub(super) async fn selects_alarm(app: &App, selector: &LabelSelector, stored: &StoredAlarm) -> Result<bool> {
    if selector.is_empty() {
        return Ok(true);
    }
    let subject = &stored.alarm.incident.topic.subject;
    let mut planned = plan::facts(app, &app.conductor.lineage(&stored.lineage).await?.1.newest).await?;
    if !planned.names.contains_key(planned.names.instrument_of(subject)) {
        let then = plan::facts(app, &stored.alarm.inquiry).await?;
        if then.names.contains_key(then.names.instrument_of(subject)) {
            planned = then;
        }
    }
    Ok(selector.selects(of(app, &stored.tenant, &planned)?.of_subject(subject)))
}
