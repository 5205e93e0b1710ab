//! The present state of a continuous inquiry, as clients see it.

use inquisitor_access::error::{AppError, Result};
use inquisitor_model::finding::{Present, State};
use inquisitor_values::InquiryId;
use serde::Deserialize;

use crate::state::{App, off_thread};

/// The part of a finding that holds the states. The rest of the finding may be large, so deserialization
/// skips it.
#[derive(Deserialize)]
struct Finding {
    #[serde(default)]
    requirements: Vec<Requirement>,
}

#[derive(Deserialize)]
struct Requirement {
    subjects: Vec<Subject>,
}

#[derive(Deserialize)]
struct Subject {
    present: Option<Present>,
}

/// The worst present state in an inquiry's latest finding.
pub(super) async fn worst(app: &App, id: &InquiryId) -> Result<Option<State>> {
    let Some(stored) = app.conductor.finding(id).await? else { return Ok(None) };
    let finding = off_thread(move || serde_json::from_slice::<Finding>(&stored.json)).await?;
    let requirements = finding.map_err(|error| AppError::internal(&error))?.requirements;
    let subjects = requirements.into_iter().flat_map(|requirement| requirement.subjects);
    Ok(subjects.filter_map(|subject| Some(subject.present?.state)).max())
}
