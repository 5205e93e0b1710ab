//! Groups alarms by their outages, as people see them.

use std::collections::BTreeSet;

use inquisitor_access::error::Result;
use inquisitor_access::gate::{Action, Principal};
use inquisitor_api_types::alarms::Alarm;
use inquisitor_journal::lineage::StoredAlarm;
use inquisitor_model::alarm::AlarmCause;
use inquisitor_notices::{Outage, Outages, SensorState};
use inquisitor_values::SubjectName;

use super::{alarms, board, names};
use crate::state::App;

/// The alarms and the sensors of one outage, as far as the principal may see them.
pub struct OutageView {
    /// The outage.
    pub outage: Outage,
    /// Its alarms, in the order in which they were given. There is at least one.
    pub alarms: Vec<OutageAlarm>,
    /// Its sensors, including those that are overdue and have no alarm yet.
    pub sensors: Vec<OutageSensor>,
    alarm_ids: BTreeSet<u64>,
}

/// An alarm in an outage.
pub struct OutageAlarm {
    /// The alarm. It has its names and notices only in the result of [`of_alarm`].
    pub alarm: Alarm,
    /// Identifies the list of sensors that the alarm belongs to. Such a list never grows.
    pub list: String,
}

/// A sensor in an outage.
pub struct OutageSensor {
    /// The id of its watch's manifest.
    pub manifest_id: String,
    /// The name of its watch.
    pub watch: String,
    /// The subject of its alarms.
    pub subject: SubjectName,
    /// The name by which people know it.
    pub name: String,
    /// Whether it has not read again yet.
    pub is_silent: bool,
}

impl OutageView {
    /// Returns whether an alarm belongs to the outage.
    pub fn has(&self, id: u64) -> bool {
        self.alarm_ids.contains(&id)
    }

    /// Returns whether a sensor is still silent.
    pub fn lasts(&self) -> bool {
        self.sensors.iter().any(|sensor| sensor.is_silent)
    }

    /// Returns whether all alarms are acknowledged.
    pub fn is_acknowledged(&self) -> bool {
        self.alarms.iter().all(|one| one.alarm.acknowledgement.is_some())
    }
}

/// Returns the outages that these alarms belong to.
pub async fn among(app: &App, principal: &Principal, alarms: &[StoredAlarm]) -> Result<Vec<OutageView>> {
    let outages = Outages::load(&app.conductor, principal.sees())?;
    let mut views: Vec<OutageView> = Vec::new();
    let mut seen_parts = BTreeSet::new();
    for stored in alarms {
        let alarm = &stored.alarm;
        if alarm.incident.topic.cause != AlarmCause::NoData {
            continue;
        }
        let Some(outage) = outages.outage_of(stored) else { continue };
        let position = views.iter().position(|view| view.outage == *outage).unwrap_or(views.len());
        if position == views.len() {
            views.push(OutageView {
                outage: outage.clone(),
                alarms: Vec::new(),
                sensors: Vec::new(),
                alarm_ids: BTreeSet::new(),
            });
        }
        let view = &mut views[position];
        view.alarm_ids.insert(alarm.id);
        // An outage of the host that was stored before data format 11 has no saved parts.
        let Some(part) = outages.part_of(stored) else {
            view.alarms
                .push(OutageAlarm { alarm: stored.clone().into(), list: format!("alarm-{}", alarm.id) });
            let own = (&alarm.incident.topic.subject, alarm.closing.is_none());
            view.sensors.extend(sensors(app, stored, vec![own]).await?);
            continue;
        };
        view.alarms.push(OutageAlarm { alarm: stored.clone().into(), list: format!("part-{}", part.id) });
        if seen_parts.insert(part.id) {
            let held = part.sensors.iter().filter(|own| own.state != SensorState::Released);
            let held = Vec::from_iter(held.map(|own| (&own.subject, own.state == SensorState::Silent)));
            view.sensors.extend(sensors(app, stored, held).await?);
        }
    }
    Ok(views)
}

/// Describes subjects in the watch of an alarm. Each comes with whether it is silent.
async fn sensors(
    app: &App,
    stored: &StoredAlarm,
    subjects: Vec<(&SubjectName, bool)>,
) -> Result<Vec<OutageSensor>> {
    let watch = names::of_lineage(app, &stored.lineage).await?.unwrap_or_else(|| stored.manifest_id.clone());
    let name_of = board::names(app, &stored.lineage).await?;
    let describe = |(subject, is_silent): (&SubjectName, bool)| OutageSensor {
        manifest_id: stored.manifest_id.clone(),
        watch: watch.clone(),
        subject: subject.clone(),
        name: name_of(subject),
        is_silent,
    };
    Ok(subjects.into_iter().map(describe).collect())
}

/// Returns the outage of the alarm `id`, with that alarm and those that are open or unacknowledged.
pub async fn of_alarm(app: &App, principal: &Principal, id: &str) -> Result<Option<OutageView>> {
    let (stored, _permit) = alarms::look_up(app, principal, Action::InquiryRead, id).await?;
    let id = stored.alarm.id;
    let mut all = alarms::unsettled(app, principal, None).await?;
    if all.iter().all(|other| other.alarm.id != id) {
        all.push(stored);
    }
    let Some(mut view) = among(app, principal, &all).await?.into_iter().find(|view| view.has(id)) else {
        return Ok(None);
    };
    all.retain(|stored| view.has(stored.alarm.id));
    for (one, alarm) in view.alarms.iter_mut().zip(alarms::with_notices(app, principal, all).await?) {
        one.alarm = alarm;
    }
    Ok(Some(view))
}
