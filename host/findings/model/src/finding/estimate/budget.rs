//! The lines of an uncertainty budget.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::detail::Detail;

/// One line of an uncertainty budget.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct BudgetLine {
    /// What causes the uncertainty.
    pub source: String,
    /// The content of `source`, in machine-readable form.
    #[serde(
        default,
        deserialize_with = "crate::detail::or_default",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<Detail>)]
    pub source_detail: Option<BudgetSource>,
    /// How this component was evaluated: Type A or Type B.
    pub evaluation: Source,
    /// This component's contribution to the result's standard uncertainty, in the result's unit.
    pub standard_uncertainty: f64,
    /// Degrees of freedom; `None` if they are infinite.
    pub degrees_of_freedom: Option<f64>,
    /// This component's share of the result's variance. The shares sum to 1. A negative share means that the
    /// component reduces the variance.
    pub share: f64,
}

/// The cause of one component of an uncertainty.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, strum::VariantNames)]
#[serde(tag = "code", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum BudgetSource {
    /// The accuracy of one of the instruments of an estimate.
    Accuracy {
        /// Id of the instrument.
        instrument: String,
    },
    /// The scatter of an instrument's readings.
    Scatter {
        /// Id of the instrument.
        instrument: String,
    },
    /// Accuracy and scatter of the instruments that are not listed one by one.
    OtherInstruments,
    /// A reference against which instruments were calibrated.
    Reference {
        /// Its name in the manifest.
        name: String,
    },
    /// The part of the differences between instruments that their own uncertainties do not explain.
    DifferencesBetweenInstruments,
    /// The resolution of the instruments' displays.
    DisplayStep,
    /// The changes of the quantity over the record.
    ChangesOverRecord,
    /// A quantity that a formula uses.
    Quantity {
        /// Its name.
        quantity: String,
    },
    /// The correlation of the quantities of a formula.
    Correlation,
    /// The nonlinearity of a formula, together with the correlation of its quantities.
    CurvatureAndCorrelation,
    /// The accuracy that is stated for a single reading.
    StatedAccuracy,
    /// The uncertainty of a calibration's correction.
    Calibration {
        /// The number of the certificate, if the manifest gives it.
        certificate: Option<String>,
    },
    /// The drift since the calibration.
    Drift,
    /// The resolution that the calibration states.
    Resolution,
}

/// How a component of uncertainty was evaluated (GUM 2.3.2, 2.3.3).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = FindingSource)]
pub enum Source {
    /// Type A: by the statistics of readings.
    #[serde(rename = "A")]
    Readings,
    /// Type B: by other means, such as a certificate or a data sheet.
    #[serde(rename = "B")]
    Other,
}
