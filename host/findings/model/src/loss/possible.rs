//! The numbers that unreadable cells could stand for.

use serde::{Deserialize, Serialize};

/// The range of the numbers that unreadable cells could stand for, for each of their units. For example, `12,4` in a
/// file with decimal points could be 12.4. A code such as `E04` stands for no number.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct PossibleValues(Vec<PossibleRange>);

// All numbers are finite, so each equals itself.
impl Eq for PossibleValues {}

/// The possible numbers in one unit.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PossibleRange {
    /// The least number.
    pub least: f64,
    /// The greatest number.
    pub greatest: f64,
    /// The UCUM code of the cell or its column. Absent if neither states a unit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unit: Option<String>,
}

impl PossibleValues {
    /// Adds a number, unless it is infinite or NaN.
    pub fn add(&mut self, value: f64, unit: Option<&str>) {
        if !value.is_finite() {
            return;
        }
        match self.0.iter_mut().find(|range| range.unit.as_deref() == unit) {
            Some(range) => {
                range.least = range.least.min(value);
                range.greatest = range.greatest.max(value);
            }
            None => {
                self.0.push(PossibleRange { least: value, greatest: value, unit: unit.map(str::to_owned) });
            }
        }
    }

    /// Adds all numbers of `other`.
    pub fn merge(&mut self, other: &Self) {
        for range in &other.0 {
            self.add(range.least, range.unit.as_deref());
            self.add(range.greatest, range.unit.as_deref());
        }
    }

    /// Returns the range of each unit.
    pub fn ranges(&self) -> &[PossibleRange] {
        &self.0
    }

    /// Returns whether the cells stand for no number.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}
