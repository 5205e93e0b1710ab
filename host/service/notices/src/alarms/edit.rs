//! Finds the edit that has ended an alarm. Such an end is no all-clear, because the readings may be as before.

use inquisitor_conductor::{Conductor, SummaryStage};
use inquisitor_journal::lineage::StoredAlarm;
use inquisitor_journal::{AttemptStore as _, Inquiry, JournalError, LineageStore as _};
use inquisitor_manifest::plan::Plan;
use inquisitor_model::alarm::{Alarm, AlarmCause};
use inquisitor_model::subject::Instruments as _;
use inquisitor_policy::Origin;
use inquisitor_values::Timestamp;
use serde_json::{Value, json};

/// The edit of a watch that has ended an alarm.
#[derive(Debug, Clone, PartialEq)]
pub struct Edit {
    /// The name of the key that made the edit, or of the file that declares the manifest.
    pub by: String,
    /// When the edit was made.
    pub at: Timestamp,
}

/// The settings that decide whether a reading ends an alarm.
#[derive(PartialEq)]
struct Setting {
    limit: Option<f64>,
    unit: Option<String>,
    until: Option<Timestamp>,
    has_subject: bool,
    /// The plugin, the parameters and the source of the instrument, which together say what device it reads.
    device: Option<Value>,
    /// The corrections of the instrument.
    corrections: Vec<(Option<f64>, Vec<f64>)>,
}

impl Setting {
    fn of(plan: &Plan, alarm: &Alarm) -> Option<Self> {
        let topic = &alarm.incident.topic;
        let asked = plan.requirements.iter().find(|asked| asked.id == topic.requirement)?;
        let limit = match topic.cause {
            AlarmCause::Above => asked.max,
            AlarmCause::MeanKineticTemperature => {
                let of_windows = asked.allow.iter().filter_map(|allowance| Some(allowance.kinetic?.max));
                of_windows.chain(asked.max_mkt).reduce(f64::min)
            }
            AlarmCause::Below => asked.min,
            AlarmCause::Disagrees => asked.agree_within(),
            AlarmCause::NoData
            | AlarmCause::Overload
            | AlarmCause::AllowanceUsedUp
            | AlarmCause::InstrumentsFail
            | AlarmCause::Belief => None,
        };
        let id = plan.instrument_of(&topic.subject);
        let instrument = plan.instruments.get(id);
        let calibrations = instrument.into_iter().flat_map(|one| &one.calibrations);
        let corrections = calibrations
            .map(|one| (one.offset, Vec::from_iter(one.points.iter().map(|point| point.correction))));
        Some(Self {
            limit,
            unit: asked.unit.clone(),
            until: asked.until,
            has_subject: instrument.is_some()
                && (asked.instruments.is_empty() || asked.instruments.iter().any(|listed| listed == id)),
            device: instrument.map(|one| json!([one.plugin, one.parameters, one.source])),
            corrections: corrections
                .filter(|(offset, points)| offset.is_some() || !points.is_empty())
                .collect(),
        })
    }
}

/// Returns whether the alarm might still be open if the plan `before` had not become `after`.
fn has_ended(alarm: &Alarm, before: &Plan, after: &Plan) -> bool {
    let before = Setting::of(before, alarm);
    let after = Setting::of(after, alarm);
    let value = alarm.closing.and_then(|closing| closing.value);
    let (Some(value), Some(before), Some(after)) = (value, &before, &after) else {
        return value.is_none() && before != after;
    };
    let is_still_beyond = |limit: f64| match alarm.incident.topic.cause {
        AlarmCause::Above | AlarmCause::MeanKineticTemperature => value > limit,
        AlarmCause::Below => value < limit,
        _ => true,
    };
    let Some(limit) = before.limit else { return false };
    (before.limit != after.limit && is_still_beyond(limit))
        || (&before.unit, &before.device, &before.corrections)
            != (&after.unit, &after.device, &after.corrections)
}

/// Returns the latest edit that has ended an alarm, or `None` if the alarm is open or has ended otherwise.
///
/// # Errors
/// If the journal cannot be read.
pub async fn ending_edit(conductor: &Conductor, stored: &StoredAlarm) -> Result<Option<Edit>, JournalError> {
    let alarm = &stored.alarm;
    let Some(closing) = alarm.closing else { return Ok(None) };
    let mut id = conductor.lineage(&stored.lineage).await?.1.newest;
    while id != alarm.inquiry
        && let Some(predecessor) = conductor.predecessor(&id).await?
        && let Some(summary) = conductor.summary(&id).await?
        && summary.submitted >= alarm.opened
    {
        // The end of a watch closes its alarms, whatever was edited before.
        if closing.value.is_none()
            && let SummaryStage::Concluded { at, .. } | SummaryStage::Aborted { at, .. } = summary.stage
            && at == closing.until
        {
            return Ok(None);
        }
        // The closing reading may have been taken a moment before the edit under which it was judged.
        if summary.submitted <= closing.until + inquisitor_values::TimeSpan::MINUTE
            && conductor.replaced(&id).await?.is_some()
            && let Some(after) = conductor.definition(&id).await?
            && let Some(before) = conductor.definition(&predecessor).await?
            && has_ended(alarm, &before.plan, &after.plan)
        {
            return Ok(Some(Edit { by: author(conductor, &after), at: after.submitted }));
        }
        id = predecessor;
    }
    Ok(None)
}

fn author(conductor: &Conductor, inquiry: &Inquiry) -> String {
    match &inquiry.origin {
        Origin::Key { key } => conductor.key_name(key).unwrap_or_else(|| key.clone()),
        Origin::Declared { file } => format!("the file {file}"),
        Origin::Local => "the command line".to_owned(),
    }
}
