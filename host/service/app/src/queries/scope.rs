//! The watch, the sensor and the time to which a reader narrows the alarms or the audit trail.

use std::ops::Range;

use inquisitor_model::subject::Instruments as _;
use inquisitor_values::{LabelSelector, Timestamp};

/// The records that a reader has asked for. An empty text passes all.
#[derive(Debug, Clone)]
pub struct Scope {
    /// A manifest id.
    pub watch: String,
    /// The whole id or name of a sensor, in either case. A part would find "Freezer 12" for "Freezer 1".
    pub sensor: String,
    /// Conditions on the labels of an alarm's sensor. The audit trail has no such field.
    pub labels: LabelSelector,
    /// The range of time.
    pub times: Range<Timestamp>,
}

impl Scope {
    pub(super) fn has_watch(&self, manifest_id: &str) -> bool {
        self.watch.is_empty() || self.watch == manifest_id
    }

    /// Returns whether a subject is the wanted sensor, or one of its channels.
    pub(super) fn has_sensor(&self, id: &str, name: &str) -> bool {
        let wanted = self.sensor.to_lowercase();
        let is_wanted = |subject: &str| [wanted.as_str()].is_part_of(&subject.to_lowercase(), &wanted);
        wanted.is_empty() || is_wanted(id) || is_wanted(name)
    }
}
