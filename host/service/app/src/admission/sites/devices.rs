//! Lets a site try the device that somebody is adding in the centre's forms.
//!
//! The sensor's draft is the question. The site gets it with its next instructions, and answers in a later report.

use std::time::Duration;

use inquisitor_access::error::{AppError, Result};
use inquisitor_api_types::sites::SiteState;
use inquisitor_journal::Command;
use inquisitor_journal::saved::Saved;
use inquisitor_journal::sites::SiteStatus;
use inquisitor_site::protocol::{DeviceAnswer, DeviceQuestion};
use inquisitor_values::text::{MAX_MESSAGE_BYTES, cut};
use inquisitor_values::{TenantName, TimeSpan, Timestamp};
use serde_json::json;

use super::link::Link;
use crate::queries::sites;
use crate::samples;
use crate::saved::SensorDraft;
use crate::state::App;

/// How long a form waits for the site. That covers the time to its next report, and a device that does not answer.
const PATIENCE: TimeSpan = TimeSpan::from_secs(28);
const BETWEEN_LOOKS: Duration = Duration::from_millis(200);

pub(in crate::admission) fn require_contact(app: &App, tenant: &TenantName, name: &str) -> Result<()> {
    let status = app.conductor.saved::<SiteStatus>(tenant, name)?;
    match sites::state(&sites::find(app, tenant, name)?, status.as_ref(), Timestamp::now()) {
        SiteState::Connected => Ok(()),
        other => Err(AppError::conflict(format!(
            "the site `{name}` is {}, so it cannot try the sensor; see the page Sites",
            other.in_words()
        ))),
    }
}

/// Waits until the site has tried the device of the draft with this name.
pub(in crate::admission) async fn outcome(app: &App, tenant: &TenantName, name: &str) -> Result<()> {
    let deadline = tokio::time::Instant::now() + PATIENCE.into();
    while tokio::time::Instant::now() < deadline {
        if let Some(trial) = app.conductor.saved::<SensorDraft>(tenant, name)?.and_then(|draft| draft.site)
            && let Some(outcome) = trial.outcome
        {
            return outcome.map_err(|why| AppError::conflict(format!("at the site `{}`, {why}", trial.name)));
        }
        tokio::time::sleep(BETWEEN_LOOKS).await;
    }
    Err(AppError::conflict("the site has not answered in time; try again"))
}

/// Returns the drafts for which the site is to get samples now.
pub(super) fn questions(app: &App, link: &Link) -> Result<Vec<DeviceQuestion>> {
    let now = Timestamp::now();
    let mut questions = Vec::new();
    for Saved { name, at, value: draft, .. } in app.conductor.all_saved::<SensorDraft>(Some(&link.tenant))? {
        let Some(trial) = draft.site.as_ref().filter(|trial| trial.name == link.name) else { continue };
        let is_open = match trial.outcome {
            None => now.since(at) < PATIENCE,
            Some(Ok(())) => now < draft.listens_until,
            Some(Err(_)) => false,
        };
        if is_open {
            questions.push(DeviceQuestion { name, draft: json!(draft) });
        }
    }
    Ok(questions)
}

/// Saves what the site has found out.
pub(super) async fn take(app: &App, link: &Link, DeviceAnswer { name, found }: DeviceAnswer) -> Result<()> {
    let Some(mut draft) = app.conductor.saved::<SensorDraft>(&link.tenant, &name)? else { return Ok(()) };
    let Some(mut trial) = draft.site.take().filter(|trial| trial.name == link.name) else { return Ok(()) };
    let outcome = match found {
        Ok((completed, found)) => {
            let found = found.into_iter().filter_map(|sample| serde_json::from_value(sample).ok()).collect();
            samples::keep(&app.conductor, &link.tenant, &draft, found).await?;
            if let Ok(mut completed) = serde_json::from_value::<SensorDraft>(completed) {
                draft.is_list_cut = completed.is_list_cut;
                draft.origin = completed.origin;
                if let Some(parameters) = completed.instrument.get_mut("parameters") {
                    draft.instrument["parameters"] = parameters.take();
                }
            }
            Ok(())
        }
        Err(why) => Err(cut(&why, MAX_MESSAGE_BYTES)),
    };
    if trial.outcome.is_none() {
        trial.outcome = Some(outcome);
        draft.site = Some(trial);
        app.gate.propose(Command::save(&link.tenant, &name, &draft)).await?;
    }
    Ok(())
}
