//! The estimate of a quantity, with its uncertainty budget and the contribution of each instrument.

mod budget;
mod refusal;

use inquisitor_values::Timestamp;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::detail::Detail;

pub use self::budget::{BudgetLine, BudgetSource, Source};
pub use self::refusal::{NoEstimate, NoInterval, Refusal, TooFewInstruments};

/// The estimate of one quantity: its mean over the record. If a requirement refers to the quantity, the
/// estimate covers the requirement's period, and changes over time add nothing to its uncertainty.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Estimate {
    /// Name of the quantity.
    pub quantity: String,
    /// The UCUM code of the unit of all values in this estimate.
    pub unit: String,
    /// The mean over the record, or over repeated readings.
    pub value: f64,
    /// The reason why no interval can be stated. If this is set, the uncertainties are `None`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub no_interval: Option<String>,
    /// The reason in `no_interval`, in machine-readable form.
    #[serde(
        default,
        deserialize_with = "crate::detail::or_default",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<Detail>)]
    pub no_interval_detail: Option<NoInterval>,
    /// Standard uncertainty (k = 1).
    pub standard_uncertainty: Option<f64>,
    /// Effective degrees of freedom; `None` if they are infinite, or if there is no uncertainty.
    #[serde(default)]
    pub degrees_of_freedom: Option<f64>,
    /// Coverage factor of the expanded uncertainty, for a level of confidence of 95 %.
    pub coverage_factor: Option<f64>,
    /// The expanded uncertainty, which is `coverage_factor · standard_uncertainty`.
    pub expanded_uncertainty: Option<f64>,
    /// The lower and upper end of the interval that the arbitration method itself computes. Only the Marzullo
    /// and Brooks–Iyengar methods compute one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub interval: Option<(f64, f64)>,
    /// The name of the arbitration method.
    pub method: String,
    /// The number of readings that were used.
    pub readings: usize,
    /// The latest value.
    #[serde(default)]
    pub latest: Spot,
    /// The lowest value. If it occurs several times, this is the first occurrence.
    #[serde(default)]
    pub least: Spot,
    /// The highest value. If it occurs several times, this is the first occurrence.
    #[serde(default)]
    pub greatest: Spot,
    /// Whether every instrument with a weight above zero states an accuracy. If not, the uncertainty covers scatter
    /// only.
    #[serde(default)]
    pub accuracy_is_known: bool,
    /// What each instrument contributed, in the manifest's order.
    pub contributions: Vec<Contribution>,
    /// How well the instruments agree; `None` if only one contributed.
    pub heterogeneity: Option<Heterogeneity>,
    /// The components of the uncertainty, largest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub budget: Vec<BudgetLine>,
    /// The estimate over time, with at most 10,000 moments. Empty if the
    /// readings do not form a time series.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub course: Vec<Moment>,
    /// The start of the time that this estimate covers, in nanoseconds since the Unix epoch. Set only if a
    /// continuous inquiry has dropped older readings from its history.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub since: Option<Timestamp>,
}

/// A value at a moment.
#[derive(Debug, Clone, Copy, PartialEq, Default, Serialize, Deserialize, ToSchema)]
#[schema(as = FindingSpot)]
pub struct Spot {
    /// The time of the value, in nanoseconds since the Unix epoch.
    pub time: Timestamp,
    /// The value.
    pub value: f64,
}

/// The estimate at one moment.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, ToSchema)]
#[schema(as = FindingMoment)]
pub struct Moment {
    /// The time of the moment, in nanoseconds since the Unix epoch.
    pub time: Timestamp,
    /// The estimate.
    pub value: f64,
    /// Standard uncertainty.
    pub standard_uncertainty: f64,
    /// The degrees of freedom of the uncertainty, or `None` if they are infinite.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub degrees_of_freedom: Option<f64>,
    /// Number of instruments that contributed.
    pub instruments: usize,
}

/// What one instrument contributed to an estimate.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Contribution {
    /// Id of the instrument.
    pub instrument: String,
    /// The instrument's own value.
    pub value: f64,
    /// The standard uncertainty of the instrument's value, or `None` if it is unknown.
    pub standard_uncertainty: Option<f64>,
    /// The expanded uncertainty of the instrument's value, at a confidence level of 95 %.
    #[serde(default)]
    pub expanded_uncertainty: Option<f64>,
    /// Whether the instrument states an accuracy. If not, its uncertainty covers only scatter.
    #[serde(default)]
    pub states_accuracy: bool,
    /// The instrument's weight in the estimate. The weights sum to 1. Zero if arbitration did not use the
    /// instrument's value.
    pub weight: f64,
    /// The number of the instrument's readings that were used.
    pub readings: usize,
    /// The instrument's value minus the estimate, also called its degree of equivalence.
    #[serde(default)]
    pub difference: f64,
    /// Expanded uncertainty of `difference`, 95 %; `None` if there is nothing to compare with.
    #[serde(default)]
    pub difference_uncertainty: Option<f64>,
    /// The normalized error E_n: the magnitude of `difference` divided by `difference_uncertainty`. It is at
    /// most 1 if the instrument agrees with the estimate.
    #[serde(default)]
    pub score: Option<f64>,
    /// Whether the instrument agrees with the estimate.
    pub agrees: bool,
}

/// How well instruments agree.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Heterogeneity {
    /// Cochran's Q.
    pub q: f64,
    /// Degrees of freedom.
    pub degrees_of_freedom: usize,
    /// The probability of a Q at least this large, assuming that the instruments agree.
    pub p_value: f64,
    /// I², the fraction of the total variation that is due to differences between instruments, from 0 to 1.
    pub i_squared: f64,
    /// Variance between instruments.
    pub tau_squared: f64,
    /// How `tau_squared` was estimated, and whether the weights use it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tau_squared_by: Option<String>,
    /// The content of `tau_squared_by`, in machine-readable form.
    #[serde(
        default,
        deserialize_with = "crate::detail::or_default",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<Detail>)]
    pub tau_squared_by_detail: Option<TauSquaredBy>,
    /// The Birge ratio √(Q / ν), where ν is `degrees_of_freedom`.
    pub birge_ratio: f64,
}

/// How the variance between instruments was estimated.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, strum::VariantNames)]
#[serde(tag = "code", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum TauSquaredBy {
    /// Estimated by the method of Paule and Mandel. The weights use this variance.
    MandelPaule,
    /// Estimated by the method of DerSimonian and Laird. The weights use this variance.
    DersimonianLaird,
    /// Estimated by the method of DerSimonian and Laird. The weights do not use this variance.
    DersimonianLairdUnused,
}

/// A quantity without an estimate.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Undetermined {
    /// Name of the quantity.
    pub quantity: String,
    /// Why there is no estimate.
    pub reason: String,
    /// The content of `reason`, in machine-readable form.
    #[serde(
        default,
        deserialize_with = "crate::detail::or_default",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<Detail>)]
    pub reason_detail: Option<NoEstimate>,
}

impl Undetermined {
    /// Notes why a quantity has no estimate.
    pub fn new(quantity: &str, why: NoEstimate) -> Self {
        Self { quantity: quantity.to_owned(), reason: String::new(), reason_detail: Some(why) }
    }
}
