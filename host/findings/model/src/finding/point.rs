//! The results at the points of a sweep.

use inquisitor_manifest::spec::{InputValue, Variable};
use inquisitor_values::SubjectName;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::requirement::Decision;

/// The values and decisions at one point of a sweep.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct PointFinding {
    /// The number of the point. It starts at 1, and counts across all phases.
    pub number: usize,
    /// The name of the phase.
    pub phase: String,
    /// The values of the phase's numeric variables.
    #[schema(value_type = Vec<Object>)]
    pub variables: Vec<Variable>,
    /// The values of its other variables.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<Object>)]
    pub texts: Vec<InputValue>,
    /// The measured values, followed by the derived ones. A quantity without a value here is left out.
    pub values: Vec<PointValue>,
    /// The decision of each requirement that applies to this point, for each of its subjects.
    pub checks: Vec<PointCheck>,
}

/// The value of a quantity at a point.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct PointValue {
    /// The name of the quantity.
    pub quantity: String,
    /// The id of the instrument. `None` for a quantity that is derived from several instruments.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub instrument: Option<String>,
    /// The value after calibration. For several readings, it is their mean.
    pub value: f64,
    /// The UCUM code of the unit.
    pub unit: String,
    /// The standard uncertainty from what is stated about the instruments. `None` if nothing is stated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub standard_uncertainty: Option<f64>,
    /// The number of readings. It is 0 for a derived quantity.
    pub readings: usize,
    /// The standard deviation of the readings, if there are several.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub standard_deviation: Option<f64>,
}

/// The decision of one requirement for one subject at a point.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct PointCheck {
    /// The id of the requirement.
    pub requirement: String,
    /// The name of the subject, as in the requirement's finding.
    #[schema(value_type = String)]
    pub subject: SubjectName,
    /// The value that decided, in the unit of the requirement's finding. For several readings, it is the
    /// worst one. `None` if the point has no value.
    pub value: Option<f64>,
    /// The standard uncertainty of `value`, if it is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub standard_uncertainty: Option<f64>,
    /// The lower limit at this point.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub min: Option<f64>,
    /// The upper limit at this point.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max: Option<f64>,
    /// The decision at this point.
    pub decision: Decision,
}
