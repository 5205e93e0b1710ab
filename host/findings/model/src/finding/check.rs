//! The decisions on the limits that steps have of their own.

use inquisitor_values::InstrumentId;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use super::derived::NoResult;
use super::requirement::Decision;
use super::unjudged::Unjudged;
use crate::detail::Detail;
use crate::units::UnitError;

/// The decision on one quantity in the `expect` of one step.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize, ToSchema)]
pub struct CheckFinding {
    /// The name of the step, with the number of its point.
    pub step: String,
    /// The number of the point, from 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub point: Option<usize>,
    /// The id of the instrument. `None` for a question to the operator.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub instrument: Option<InstrumentId>,
    /// The name of the quantity.
    pub quantity: String,
    /// The number, text or boolean that decided. For several readings, it is the worst one.
    #[schema(value_type = Option<Object>)]
    pub value: Option<Value>,
    /// Whether the instrument was overloaded. `value` is then the end of its range.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_overload: bool,
    /// The UCUM code for all numbers of the check.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unit: Option<String>,
    /// The standard uncertainty of `value`, if it is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub standard_uncertainty: Option<f64>,
    /// The lower limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub min: Option<f64>,
    /// The upper limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max: Option<f64>,
    /// The only value that passes, as a text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub equals: Option<String>,
    /// The pattern that the value must match.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub matches: Option<String>,
    /// The guard band. A number without one was judged by simple acceptance.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guard_band: Option<f64>,
    /// The decision.
    pub decision: Decision,
    /// Why the check is undecided.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// `reason` in machine-readable form.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Detail>)]
    pub reason_detail: Option<CheckDoubt>,
}

impl CheckFinding {
    /// Returns whether this is an operator's answer without limits, which confirms nothing.
    pub fn only_records(&self) -> bool {
        self.decision == Decision::Conforms
            && self.min.or(self.max).is_none()
            && self.equals.is_none()
            && self.matches.is_none()
    }

    /// Returns whether a fault of the bench kept the unit from being tested.
    pub fn blames_bench(&self) -> bool {
        matches!(
            self.reason_detail,
            Some(
                CheckDoubt::BenchFault
                    | CheckDoubt::Unjudged {
                        cause: Unjudged::StepFailed { .. } | Unjudged::SettingFailed { .. }
                    }
            )
        )
    }
}

/// Why a check is undecided.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, strum::VariantNames)]
#[serde(tag = "code", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum CheckDoubt {
    /// A value is missing, or may be that of another state.
    Unjudged {
        /// The cause.
        cause: Unjudged,
    },
    /// The value is within the guard band of a limit, or one of its repeated readings is beyond the limit.
    NearLimit,
    /// The instrument was overloaded, and its range is unknown or does not decide.
    Overload,
    /// A check of the bench has failed, which says nothing about the unit.
    BenchFault,
    /// A reading is excluded, by an axiom or as an error code.
    Excluded,
    /// The instrument has lost data.
    Lost,
    /// The check asks for a guard band, and the readings have no accuracy.
    NoAccuracy,
    /// A placeholder in a limit has no value that can be used there.
    NoLimit {
        /// The name in the placeholder.
        name: String,
    },
    /// A limit has another unit than the readings.
    WrongUnit {
        /// The cause.
        cause: UnitError,
    },
    /// The formula of a derived quantity cannot be used.
    NoResult {
        /// The cause.
        cause: NoResult,
    },
}
