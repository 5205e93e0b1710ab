//! Physically impossible values, which are excluded regardless of the manifest. Devices report such values
//! when a sensor is broken.

use inquisitor_model::finding::Rule;
use inquisitor_values::{TimeSpan, Timestamp};

/// How far a device's clock may be ahead of the host's clock. The limit is a day, because some devices are
/// set to the wrong time zone.
const AHEAD: TimeSpan = TimeSpan::DAY;

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Range {
    least: f64,
    greatest: f64,
    is_percentage: bool,
}

impl Range {
    /// The possible values of a quantity in this unit; `None` if it can have any value.
    pub(super) fn of(quantity: &str, unit: &str) -> Option<Self> {
        let is_humidity = matches!(quantity, "humidity" | "relative_humidity");
        let (least, greatest) = match unit {
            // A negative value in kelvin is impossible only for an absolute temperature. Temperature
            // differences also use kelvin, so the quantity's name must tell the two apart.
            "K" if matches!(quantity, "temperature" | "air_temperature" | "room_temperature") => {
                (-1e-6, f64::INFINITY)
            }
            _ => inquisitor_units::possible(unit, is_humidity)?.into_inner(),
        };
        Some(Self { least, greatest, is_percentage: unit == "%" })
    }

    /// The rule that a value outside of the range violates.
    pub(super) fn rule(&self) -> Rule {
        if self.is_percentage { Rule::PossibleHumidity } else { Rule::PossibleTemperature }
    }

    pub(super) fn has(&self, value: f64) -> bool {
        (self.least..=self.greatest).contains(&value)
    }
}

pub(crate) fn is_possible(quantity: &str, unit: &str, value: f64) -> bool {
    Range::of(quantity, unit).is_none_or(|range| range.has(value))
}

/// Returns whether a reading's time is more than [`AHEAD`] after `given`, the time at which the instrument
/// reported it.
pub(super) fn is_of_the_future(time: Timestamp, given: Timestamp) -> bool {
    time > given + AHEAD
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_broken_sensors_say_is_refused_and_little_else() {
        for (quantity, unit, wrong, right) in [
            ("temperature", "Cel", -3276.8, -273.15),
            ("room", "[degF]", -999.0, -459.6),
            ("temperature", "K", -40.0, 0.0),
            ("relative_humidity", "%", -3276.8, 101.0),
        ] {
            let range = Range::of(quantity, unit).unwrap();
            assert!(!range.has(wrong) && range.has(right), "{quantity}");
        }
        assert_eq!(Range::of("temperature_drift", "K"), None);
        assert_eq!(Range::of("gain", "%"), None);
    }
}
