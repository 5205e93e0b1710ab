//! Sweeps: the variables of `for_each`, the points that they span, and waiting for a stable reading.

use inquisitor_values::TimeSpan;
use serde::{Deserialize, Serialize};

use crate::declare::{Declared, TextRule, duration, duration_at_least, list, positive};

/// The maximum number of points in a manifest. The finding lists every point, and must fit into one log
/// entry.
pub const MAX_POINTS: usize = 1000;
/// The maximum number of variables in one `for_each`.
pub(super) const MAX_VARIABLES: usize = 2;

/// The values that a variable takes. Write either `values`, or `from`, `to` and `step`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Declared)]
#[object(one_of(values, from))]
pub struct Sweep {
    /// The values, in order. A value may occur more than once.
    #[field(value = list(1..=MAX_POINTS), default)]
    pub values: Vec<f64>,
    /// The first value.
    pub from: Option<f64>,
    /// The last value. It may be below `from`.
    pub to: Option<f64>,
    /// The distance between two values. It is positive in both directions.
    #[field(value = positive())]
    pub step: Option<f64>,
    /// The unit of the values, as a UCUM code. The default is `1`, which means no unit.
    #[field(value = TextRule::Unit, default = "1".to_owned())]
    pub unit: String,
}

impl Sweep {
    /// Returns the values in order. A range gives at most one value more than [`MAX_POINTS`], which is enough
    /// to tell that it is too long.
    pub(crate) fn all(&self) -> Vec<f64> {
        let (Some(from), Some(to), Some(step)) = (self.from, self.to, self.step) else {
            return self.values.clone();
        };
        let direction = if to < from { -1.0 } else { 1.0 };
        // Round to the decimals that the author wrote, so that 3 · 0.1 is 0.3 and not 0.30000000000000004.
        let decimals = decimals(from).max(decimals(step));
        let mut values = Vec::new();
        for index in (0_u32..).take(MAX_POINTS + 1) {
            let exact = from + direction * step * f64::from(index);
            let value: f64 = format!("{exact:.decimals$}").parse().unwrap_or(exact);
            if direction * (value - to) > 0.0 {
                break;
            }
            // Adding zero turns -0 into 0.
            values.push(value + 0.0);
        }
        values
    }
}

fn decimals(number: f64) -> usize {
    number.to_string().split_once('.').map_or(0, |(_, decimals)| decimals.len())
}

/// Returns the variables of each point of a `for_each`. The first variable changes most slowly. Returns at
/// most one point more than [`MAX_POINTS`].
pub(crate) fn points_of(sweeps: &[(String, Sweep)]) -> Vec<Vec<Variable>> {
    let mut points = vec![Vec::new()];
    for (name, sweep) in sweeps {
        let values = sweep.all();
        let combinations = points.iter().flat_map(|point| values.iter().map(move |value| (point, *value)));
        let mut longer = Vec::new();
        for (point, value) in combinations.take(MAX_POINTS + 1) {
            let mut point = point.clone();
            point.push(Variable { name: name.clone(), value, unit: sweep.unit.clone() });
            longer.push(point);
        }
        points = longer;
    }
    points
}

/// One repetition of a phase with `for_each`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Point {
    /// The name of the phase.
    pub phase: String,
    /// The values of the phase's variables, in the manifest's order.
    pub variables: Vec<Variable>,
}

/// The value of a variable at one point.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Variable {
    /// The name of the variable. It is also the name of a quantity.
    pub name: String,
    /// The value, which counts as exact.
    pub value: f64,
    /// The UCUM code of the unit.
    pub unit: String,
}

/// The shortest time between two readings of a step that waits for stability.
const MIN_EVERY: TimeSpan = TimeSpan::from_millis(10);

/// Repeats the step until a quantity is stable. Only the last reading is recorded.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Declared)]
pub struct Stable {
    /// The quantity that must be stable.
    #[field(value = TextRule::Name)]
    pub quantity: String,
    /// The largest allowed difference between the highest and the lowest reading, in the unit of the readings.
    #[field(value = positive())]
    pub within: f64,
    /// How long the readings must stay that close together.
    #[field(name = "for", value = duration())]
    #[serde(rename = "for")]
    pub length: TimeSpan,
    /// The time after which the step fails if the quantity is not stable.
    #[field(value = duration())]
    pub timeout: TimeSpan,
    /// The time between two readings. The default is a tenth of `for`.
    #[field(value = duration_at_least(MIN_EVERY))]
    pub every: Option<TimeSpan>,
}

impl Stable {
    /// Returns the time between two readings.
    pub fn interval(&self) -> TimeSpan {
        self.every.unwrap_or((self.length / 10).max(MIN_EVERY))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn range(from: f64, to: f64, step: f64) -> Sweep {
        Sweep { values: Vec::new(), from: Some(from), to: Some(to), step: Some(step), unit: "V".to_owned() }
    }

    #[test]
    fn a_range_has_the_values_that_a_person_would_write() {
        assert_eq!(format!("{:?}", range(-0.2, 0.3, 0.1).all()), "[-0.2, -0.1, 0.0, 0.1, 0.2, 0.3]");
        assert_eq!(range(5.0, 0.0, 2.5).all(), [5.0, 2.5, 0.0]);
        assert_eq!(range(0.0, 1e300, 1.0).all().len(), MAX_POINTS + 1);
    }

    #[test]
    fn the_first_variable_changes_most_slowly() {
        let sweeps = [("b".to_owned(), range(1.0, 2.0, 1.0)), ("a".to_owned(), range(8.0, 9.0, 1.0))];
        let values: Vec<[f64; 2]> =
            points_of(&sweeps).iter().map(|point| [point[0].value, point[1].value]).collect();
        assert_eq!(values, [[1.0, 8.0], [1.0, 9.0], [2.0, 8.0], [2.0, 9.0]]);
    }
}
