//! Groups alarms by their outages, as people see them.

use std::collections::BTreeSet;

use inquisitor_access::error::Result;
use inquisitor_access::gate::Principal;
use inquisitor_api_types::alarms::Alarm;
use inquisitor_model::alarm::AlarmCause;
use inquisitor_notices::{Outage, Outages, SensorState};
use inquisitor_values::{InquiryId, SubjectName};

use super::{alarms, board};
use crate::state::App;

/// The alarms and the sensors of one outage, as far as the principal may see them.
pub struct OutageView {
    /// The outage.
    pub outage: Outage,
    /// Its alarms, in the order in which they were given. There is at least one.
    pub alarms: Vec<OutageAlarm>,
    /// Its sensors, including those that are overdue and have no alarm yet.
    pub sensors: Vec<OutageSensor>,
}

/// An alarm in an outage.
pub struct OutageAlarm {
    /// The alarm.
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
        self.alarms.iter().any(|one| one.alarm.id == id)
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
pub async fn among(app: &App, principal: &Principal, alarms: &[Alarm]) -> Result<Vec<OutageView>> {
    let outages = Outages::load(&app.conductor, principal.sees())?;
    let mut views: Vec<OutageView> = Vec::new();
    let mut seen_parts = BTreeSet::new();
    for alarm in alarms {
        if alarm.cause != AlarmCause::NoData {
            continue;
        }
        let Some(stored) = app.conductor.alarm(alarm.id)? else { continue };
        let Some(outage) = outages.outage_of(&stored) else { continue };
        let position = views.iter().position(|view| view.outage == *outage).unwrap_or(views.len());
        if position == views.len() {
            views.push(OutageView { outage: outage.clone(), alarms: Vec::new(), sensors: Vec::new() });
        }
        let view = &mut views[position];
        // An outage of the host that was stored before data format 11 has no saved parts.
        let Some(part) = outages.part_of(&stored) else {
            view.alarms.push(OutageAlarm { alarm: alarm.clone(), list: format!("alarm-{}", alarm.id) });
            view.sensors
                .push(sensor(app, alarm, &stored.lineage, &alarm.subject, alarm.until.is_none()).await?);
            continue;
        };
        view.alarms.push(OutageAlarm { alarm: alarm.clone(), list: format!("part-{}", part.id) });
        if seen_parts.insert(part.id) {
            for own in &part.sensors {
                if own.state != SensorState::Released {
                    view.sensors.push(
                        sensor(app, alarm, &stored.lineage, &own.subject, own.state == SensorState::Silent)
                            .await?,
                    );
                }
            }
        }
    }
    Ok(views)
}

/// Describes a subject in the watch of `alarm`.
async fn sensor(
    app: &App,
    alarm: &Alarm,
    lineage: &InquiryId,
    subject: &str,
    is_silent: bool,
) -> Result<OutageSensor> {
    Ok(OutageSensor {
        manifest_id: alarm.manifest_id.clone(),
        watch: alarm.watch().to_owned(),
        subject: subject.into(),
        name: board::name_of(app, lineage, subject).await?,
        is_silent,
    })
}

/// Returns the outage of an alarm, with that alarm and those that are open or unacknowledged.
pub async fn of_alarm(app: &App, principal: &Principal, alarm: &Alarm) -> Result<Option<OutageView>> {
    let mut all = alarms::unsettled(app, principal, None).await?;
    if all.iter().all(|other| other.id != alarm.id) {
        all.push(alarm.clone());
    }
    Ok(among(app, principal, &all).await?.into_iter().find(|view| view.has(alarm.id)))
}
