//! The current state of a requirement's subject. A running inquiry reports it in addition to its verdict.

use inquisitor_values::{SubjectName, Timestamp};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The current state of a subject. The variants are ordered from best to worst.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = FindingState)]
pub enum State {
    /// The latest reading is within all limits.
    Ok,
    /// The latest reading is beyond a warning limit, or in an excursion that an allowance still covers.
    Warning,
    /// There was no usable reading for longer than `max_gap`.
    NoData,
    /// The latest reading is beyond a limit, and no allowance covers it.
    Alarm,
}

impl State {
    /// The name that the API uses.
    pub fn name(self) -> &'static str {
        match self {
            Self::Ok => "ok",
            Self::Warning => "warning",
            Self::NoData => "no_data",
            Self::Alarm => "alarm",
        }
    }
}

/// A state, and when it began.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = FindingPresent)]
pub struct Present {
    /// The state.
    pub state: State,
    /// The time of the first reading in this state, in nanoseconds since the Unix epoch. For `no_data`, the start of the gap.
    pub since: Timestamp,
}

/// The present state of one subject under one requirement.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct SubjectState {
    /// Id of the requirement.
    pub requirement: String,
    /// Id of the instrument, `consensus`, or the name of a derived quantity.
    pub subject: SubjectName,
    /// The state.
    pub present: Present,
    /// The latest value; `None` without data.
    pub value: Option<f64>,
    /// UCUM code of the value.
    pub unit: String,
}
