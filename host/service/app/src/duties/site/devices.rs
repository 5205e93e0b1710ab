//! Tries the devices that people are adding in the centre's forms, as the site's own forms would.

use std::collections::HashMap;
use std::sync::{Arc, OnceLock};

use inquisitor_access::error::{AppError, Result};
use inquisitor_manifest::digest;
use inquisitor_policy::default_tenant_name;
use inquisitor_site::protocol::{DeviceAnswer, DeviceQuestion};
use serde_json::{Value, json};
use tokio::sync::Notify;
use tokio_util::task::AbortOnDropHandle;

use super::watches::principal;
use crate::admission::sampling::{Contact, NewSecrets};
use crate::samples::{self, SampledDraft};
use crate::saved::SensorDraft;
use crate::state::App;

/// The trials that the centre still asks for, by the name of its draft.
#[derive(Default)]
pub(super) struct Devices {
    trials: HashMap<String, Trial>,
    answered: Arc<Notify>,
}

struct Trial {
    /// The name of the site's own draft, or why the device could not be read.
    outcome: Arc<OnceLock<Result<String, String>>>,
    /// The digest of the last report.
    reported: Option<String>,
    /// The digest of the report that the centre has.
    sent: Option<String>,
    _task: AbortOnDropHandle<()>,
}

impl Devices {
    /// Begins the new trials, and forgets those that the centre no longer asks for.
    pub(super) fn ask(&mut self, app: &Arc<App>, questions: Vec<DeviceQuestion>) {
        self.trials.retain(|name, _| questions.iter().any(|question| question.name == *name));
        for DeviceQuestion { name, draft } in questions {
            self.trials
                .entry(name)
                .or_insert_with(|| Trial::begin(app.clone(), draft, self.answered.clone()));
        }
    }

    /// Waits until a trial has its outcome.
    pub(super) async fn answered(&self) {
        self.answered.notified().await;
    }

    /// Returns the outcomes and samples that the centre lacks.
    pub(super) async fn answers(&mut self, app: &App) -> Result<Vec<DeviceAnswer>> {
        let mut answers = Vec::new();
        for (name, trial) in &mut self.trials {
            let found = match trial.outcome.get() {
                None => continue,
                Some(Err(why)) => Err(why.clone()),
                Some(Ok(own)) => {
                    let Some(SampledDraft { draft, samples }) =
                        samples::find_draft(app, &principal(), own).await?
                    else {
                        continue;
                    };
                    Ok((json!(draft.value), Vec::from_iter(samples.iter().map(|sample| json!(sample.value)))))
                }
            };
            trial.reported = Some(digest(json!(found).to_string().as_bytes()));
            if trial.reported != trial.sent {
                answers.push(DeviceAnswer { name: name.clone(), found });
            }
        }
        Ok(answers)
    }

    /// Notes that the centre has got the last [`Self::answers`].
    pub(super) fn note_sent(&mut self) {
        for trial in self.trials.values_mut() {
            trial.sent.clone_from(&trial.reported);
        }
    }
}

impl Trial {
    fn begin(app: Arc<App>, draft: Value, answered: Arc<Notify>) -> Self {
        let outcome = Arc::new(OnceLock::new());
        let shared = outcome.clone();
        let task = tokio::spawn(async move {
            let result = contact(&app, draft).await.map_err(|error| error.detail_with_remedies());
            shared.get_or_init(|| result);
            answered.notify_one();
        });
        Self { outcome, reported: None, sent: None, _task: AbortOnDropHandle::new(task) }
    }
}

async fn contact(app: &Arc<App>, draft: Value) -> Result<String> {
    let unknown = || AppError::conflict("the release is too old for this kind of sensor; upgrade the site");
    let mut draft: SensorDraft = serde_json::from_value(draft).map_err(|_| unknown())?;
    let sampling = draft.site.take().ok_or_else(unknown)?.sampling;
    draft.origin = app.config.link("");
    // A centre cannot widen what its site may reach.
    let contact = Contact { app, principal: &principal(), tenant: default_tenant_name(), grants: false };
    contact.begin(draft, NewSecrets::default(), sampling, None).await
}
