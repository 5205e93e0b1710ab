//! Adds the history of an earlier system to a watch.

use inquisitor_access::error::{AppError, Result, shortened};
use inquisitor_access::gate::{Action, Permit, Principal};
use inquisitor_api_types::imports::{Imported, MAX_READINGS, NewImport};
use inquisitor_decision::MAX_MAGNITUDE;
use inquisitor_engine::{ImportedChunk, Revisions, imported_chunk};
use inquisitor_journal::lineage::LineageChange;
use inquisitor_journal::{Command, LineageStore as _};
use inquisitor_manifest::plan::{Action as StepAction, Plan};
use inquisitor_model::format;
use inquisitor_model::reading::{Observation, Observed, Series};
use inquisitor_model::units::{check_conversion, check_unit};
use inquisitor_values::{InquiryId, TenantName, Timestamp};

use super::admit_bytes;
use crate::queries::inquiries;
use crate::queries::plan::from_plan;
use crate::state::App;

/// The longest name of a file that the ledger takes.
const MAX_NAME_BYTES: usize = 255;

/// A watch that the principal may add readings to.
pub struct Importer {
    id: InquiryId,
    tenant: TenantName,
    permit: Permit,
}

impl Importer {
    /// Checks the principal's rights, before the readings are received.
    pub async fn new(app: &App, principal: &Principal, id: &InquiryId) -> Result<Self> {
        let (summary, permit) = inquiries::look_up(app, principal, Action::InquiryImport, id).await?;
        if !summary.continuous {
            return Err(AppError::conflict(
                "only a watch has a history; `inquisitor check` judges a file by itself",
            ));
        }
        Ok(Self { id: id.clone(), tenant: summary.tenant, permit })
    }

    /// Adds the readings from before the watch began that it does not have yet.
    pub async fn import(self, app: &App, principal: &Principal, mut new: NewImport) -> Result<Imported> {
        check_readings(&new)?;
        let (link, lineage) = app.conductor.lineage(&self.id).await?;
        let inquiry = lineage.newest;
        let sent = std::mem::take(&mut new.readings);
        let asked = new.clone();
        let step = from_plan(app, &inquiry, move |plan| step_for(&plan, &asked));
        let step = step.await?.ok_or_else(|| inquiries::missing(&inquiry))??;
        let began = began(app, &link.lineage, &inquiry).await?;

        let earlier = sent.iter().filter(|reading| reading.time.0 < began);
        let (times, values): (Vec<Timestamp>, Vec<f64>) =
            earlier.map(|reading| (reading.time.0, reading.value)).unzip();
        let in_time = times.len() as u64;
        let series = Series {
            quantity: new.quantity,
            unit: new.unit,
            times,
            values,
            uncertainties: Vec::from_iter(new.uncertainty),
            confidence: 1.0,
            attributes: Default::default(),
        };
        let observation = Observation { readings: Vec::new(), series: vec![series] };
        let observed =
            Observed { instrument: new.instrument.as_str().into(), step, time: began, observation };

        let added = match imported_chunk(app.conductor.as_ref(), &inquiry, observed).await? {
            ImportedChunk::Known => 0,
            ImportedChunk::Differs(time) => {
                return Err(AppError::conflict(format!(
                    "an earlier import into `{}` has another reading for {}; check that the file is that sensor's, and that unit and accuracy are as before",
                    new.instrument,
                    format::time(time)
                )));
            }
            ImportedChunk::New(chunk) => {
                let readings = chunk.readings;
                let bytes = usize::try_from(chunk.bytes).unwrap_or(usize::MAX);
                admit_bytes(app, principal, Action::InquiryImport, &self.tenant, bytes).await?;
                let change =
                    LineageChange::Import { instrument: new.instrument.into(), file: new.file, chunk };
                app.gate
                    .commit(self.permit, Command::Lineage { inquiry, change, at: Timestamp::now() })
                    .await?;
                readings
            }
        };
        Ok(Imported { added, repeated: in_time - added, too_late: sent.len() as u64 - in_time })
    }
}

/// Returns when the oldest stored inquiry of a watch began. `first` is the watch's first inquiry.
async fn began(app: &App, first: &InquiryId, newest: &InquiryId) -> Result<Timestamp> {
    if let Some(first) = app.conductor.summary(first).await? {
        return Ok(first.submitted);
    }
    let all = Revisions::of(app.conductor.as_ref(), newest, &(Timestamp::MIN..Timestamp::MAX)).await?;
    Ok(all.at(Timestamp::MIN).submitted)
}

fn check_readings(new: &NewImport) -> Result<()> {
    if new.readings.len() > MAX_READINGS {
        return Err(AppError::TooLarge(format!("one request imports at most {MAX_READINGS} readings")));
    }
    if new.file.is_empty() || new.file.len() > MAX_NAME_BYTES || new.file.contains(char::is_control) {
        return Err(AppError::invalid(format!(
            "`file` is a name of 1 to {MAX_NAME_BYTES} bytes, on one line"
        )));
    }
    if new.uncertainty.is_some_and(|uncertainty| !(0.0..=MAX_MAGNITUDE).contains(&uncertainty)) {
        return Err(AppError::invalid("`uncertainty` is a standard uncertainty, which is zero or more"));
    }
    check_unit(&new.unit).map_err(|why| AppError::invalid(format!("`unit`: {why}")))
}

/// Returns the name of the step under which the readings are stored. Fails unless a requirement judges them.
fn step_for(plan: &Plan, new: &NewImport) -> Result<String> {
    let observes = |action: &StepAction| matches!(action, StepAction::Observe { instrument, counts: true, .. } if *instrument == new.instrument);
    let Some(step) = plan.steps.iter().find(|step| observes(&step.action)) else {
        return Err(AppError::invalid(format!(
            "the watch has no instrument `{}`",
            shortened(&new.instrument)
        )));
    };
    let mut requirements = plan.requirements.iter().filter(|asked| asked.quantity == new.quantity);
    let Some(asked) = requirements
        .find(|asked| asked.instruments.is_empty() || asked.instruments.contains(&new.instrument))
    else {
        let quantity = shortened(&new.quantity);
        return Err(AppError::invalid(format!("no requirement judges `{quantity}` at `{}`", new.instrument)));
    };
    if let Some(unit) = &asked.unit {
        check_conversion(&new.unit, unit).map_err(|why| AppError::invalid(format!("`unit`: {why}")))?;
    }
    Ok(step.name.clone())
}
