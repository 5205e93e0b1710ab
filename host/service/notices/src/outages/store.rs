//! Saves and loads outages, and finds the outage of an alarm.

use std::sync::Arc;

use inquisitor_conductor::Conductor;
use inquisitor_journal::JournalError;
use inquisitor_journal::lineage::StoredAlarm;
use inquisitor_journal::saved::{Savable, Saved, SavedKind};
use inquisitor_model::alarm::{Alarm, AlarmCause};
use inquisitor_values::{TenantName, TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use super::cause::OutageCause;
use super::part::{Outage, OutagePart, SensorState};

/// A saved value has a limited size, so a part is saved in slices of this many sensors.
const SENSORS_IN_A_VALUE: usize = 50;

#[derive(PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
pub(super) enum SavedOutage {
    /// No host was monitoring before `until`, for long enough to cause alarms.
    Downtime { until: Timestamp },
    /// A part with some of its sensors.
    Slice(OutagePart),
}

impl Savable for SavedOutage {
    const KIND: SavedKind = SavedKind::Outage;
}

/// Returns the names and the values under which a part is saved. The names sort in the order of parts and sensors.
pub(super) fn slices(part: &OutagePart) -> Vec<(String, SavedOutage)> {
    let empty = OutagePart { sensors: Vec::new(), ..part.clone() };
    let mut slices = Vec::new();
    for (number, sensors) in part.sensors.chunks(SENSORS_IN_A_VALUE).enumerate() {
        let slice = OutagePart { sensors: sensors.to_vec(), ..empty.clone() };
        slices.push((format!("{:019}-{number:04}", part.id), SavedOutage::Slice(slice)));
    }
    slices
}

/// Returns whether a silence ran out before a host resumed monitoring at `until`, and its alarm opened only then.
pub(super) fn is_of_downtime(alarm: &Alarm, until: Timestamp) -> bool {
    alarm.incident.topic.cause == AlarmCause::NoData
        && alarm.incident.raised <= until
        && (until..until + 10 * TimeSpan::MINUTE).contains(&alarm.opened)
}

/// The present and the recent outages.
#[derive(Default)]
pub struct Outages {
    /// The outages of the host.
    pub(super) downtimes: Vec<Outage>,
    /// The parts of each tenant are oldest first.
    pub(super) parts: Vec<Arc<OutagePart>>,
}

impl Outages {
    /// Loads the outages of one tenant, or of all tenants.
    ///
    /// # Errors
    /// If the state cannot be read.
    pub fn load(conductor: &Conductor, tenant: Option<&TenantName>) -> Result<Self, JournalError> {
        let mut all = Self::default();
        for Saved { tenant, value, .. } in conductor.all_saved(tenant)? {
            match (value, all.parts.last_mut()) {
                (SavedOutage::Downtime { until }, _) => {
                    all.downtimes.push(Outage { tenant, cause: OutageCause::Host, noticed: until });
                }
                (SavedOutage::Slice(slice), Some(last)) if last.id == slice.id => {
                    Arc::make_mut(last).sensors.extend(slice.sensors);
                }
                (SavedOutage::Slice(slice), _) => all.parts.push(Arc::new(slice)),
            }
        }
        Ok(all)
    }

    /// Returns the outage of the host during which an alarm's silence ran out.
    pub fn downtime_of(&self, stored: &StoredAlarm) -> Option<&Outage> {
        self.downtimes
            .iter()
            .rfind(|one| one.tenant == stored.tenant && is_of_downtime(&stored.alarm, one.noticed))
    }

    /// Returns the outage that explains an alarm.
    pub fn outage_of(&self, stored: &StoredAlarm) -> Option<&Outage> {
        match self.part_of(stored) {
            Some(part) => Some(&part.outage),
            None if self.outlasted_by(stored).is_some() => None,
            None => self.downtime_of(stored),
        }
    }

    /// Returns the part that an alarm belongs to.
    pub fn part_of(&self, stored: &StoredAlarm) -> Option<&Arc<OutagePart>> {
        self.parts
            .iter()
            .find(|part| matches!(state_in(part, stored), Some(SensorState::Silent | SensorState::Back)))
    }

    /// Returns the latest outage that has released an alarm's sensor.
    pub(crate) fn outlasted_by(&self, stored: &StoredAlarm) -> Option<&Outage> {
        let part = self.parts.iter().rfind(|part| state_in(part, stored) == Some(SensorState::Released))?;
        Some(&part.outage)
    }

    fn parts<'a>(&'a self, outage: &'a Outage) -> impl Iterator<Item = &'a Arc<OutagePart>> {
        self.parts.iter().filter(move |part| part.outage == *outage)
    }

    pub(crate) fn is_over(&self, outage: &Outage) -> bool {
        !self.parts(outage).any(|part| part.has_silent_sensors())
    }

    /// Returns when the cause of an outage was first seen to work again.
    pub(super) fn resumed(&self, outage: &Outage) -> Option<Timestamp> {
        if outage.cause == OutageCause::Host {
            return Some(outage.noticed);
        }
        self.parts(outage).filter_map(|part| part.resumed).min()
    }
}

fn state_in(part: &OutagePart, stored: &StoredAlarm) -> Option<SensorState> {
    part.position_of(stored).map(|position| part.sensors[position].state)
}
