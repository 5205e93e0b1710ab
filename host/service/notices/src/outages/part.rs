//! The record of an outage. The JSON form of these types belongs to data format 11. This module does no I/O.

use inquisitor_journal::lineage::StoredAlarm;
use inquisitor_model::alarm::AlarmCause;
use inquisitor_model::format::counted;
use inquisitor_values::{InquiryId, SubjectName, TenantName, TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use super::cause::OutageCause;

/// Identifies an outage.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outage {
    /// The tenant whose sensors are silent.
    pub tenant: TenantName,
    /// What these sensors depend on.
    pub cause: OutageCause,
    /// When the host noticed the outage. It notices its own outage when it is back.
    pub noticed: Timestamp,
}

impl Outage {
    /// Describes this many of its sensors, as in `3 sensors behind the gateway`.
    pub fn sensors(&self, count: usize) -> String {
        match &self.cause {
            OutageCause::Host => counted(count, "sensor"),
            cause => format!("{} behind {cause}", counted(count, "sensor")),
        }
    }
}

/// The sensors of one watch that were found silent at one moment. The list never grows, so that an acknowledgement
/// covers no sensor that the person did not see. Sensors that are found later form another part of the outage.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct OutagePart {
    /// A number that is larger for each later part.
    pub id: i64,
    /// The outage that the part belongs to.
    pub outage: Outage,
    /// The lineage of the watch.
    pub(crate) lineage: InquiryId,
    /// When the sensors were found.
    pub(crate) found: Timestamp,
    /// The time of the last reading that any of the sensors gave before.
    pub(crate) since: Timestamp,
    /// Whether all sensors of the watch that depend on the cause were silent.
    pub(crate) is_total: bool,
    /// When the host first saw one of the sensors read again.
    pub(crate) resumed: Option<Timestamp>,
    /// The sensors, in the order in which their silences run out.
    pub sensors: Vec<SilentSensor>,
}

/// One sensor in an outage.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SilentSensor {
    /// The subject of its alarms.
    pub subject: SubjectName,
    /// How long it may be silent without an alarm.
    pub(crate) limit: TimeSpan,
    /// The ids of its alarms. A sensor that is only overdue has none yet.
    pub(crate) alarms: Vec<u64>,
    /// What has become of it.
    pub state: SensorState,
}

/// What has become of a sensor in an outage.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SensorState {
    /// It has given no reading yet.
    Silent,
    /// It has read again.
    Back,
    /// The outage no longer explains it, because it has stayed silent when others were back, or is no longer watched.
    Released,
}

impl OutagePart {
    /// Returns the position of the sensor that an alarm belongs to, even if that sensor was released.
    pub(crate) fn position_of(&self, stored: &StoredAlarm) -> Option<usize> {
        let alarm = &stored.alarm;
        if stored.lineage != self.lineage || alarm.incident.topic.cause != AlarmCause::NoData {
            return None;
        }
        let position = self.sensors.iter().position(|one| one.subject == alarm.incident.topic.subject)?;
        let sensor = &self.sensors[position];
        let was_foreseen = sensor.state == SensorState::Silent
            && alarm.incident.since < self.found
            && alarm.incident.raised > self.since;
        if was_foreseen || sensor.alarms.contains(&alarm.id) { Some(position) } else { None }
    }

    pub(crate) fn has_silent_sensors(&self) -> bool {
        self.sensors.iter().any(|sensor| sensor.state == SensorState::Silent)
    }
}
