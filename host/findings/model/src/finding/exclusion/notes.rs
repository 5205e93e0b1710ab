//! Remarks on the axioms and calibrations of a manifest.

use inquisitor_values::Timestamp;
use serde::{Deserialize, Serialize};

use crate::units::UnitError;

/// An axiom or a calibration that could not be applied as written.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, strum::VariantNames)]
#[serde(tag = "code", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum NotApplied {
    /// The quantity of an axiom has no reading.
    AxiomWithoutReadings {
        /// Position of the axiom in the manifest, from 0.
        axiom: usize,
        /// Name of the quantity.
        quantity: String,
    },
    /// An expression names a quantity that has no readings, so the expression was not applied to any reading.
    ExpressionWithoutReadings {
        /// Position of the axiom in the manifest, from 0.
        axiom: usize,
        /// Name of the quantity.
        quantity: String,
    },
    /// A calibration names neither a quantity nor a unit, and its instrument measures several quantities.
    CalibrationWithoutQuantity {
        /// Id of the instrument.
        instrument: String,
        /// The quantity that was not corrected.
        quantity: String,
    },
    /// The unit of a calibration cannot be converted to the quantity's unit.
    CalibrationInWrongUnit {
        /// Id of the instrument.
        instrument: String,
        /// The quantity that was not corrected.
        quantity: String,
        /// The conversion error.
        error: UnitError,
    },
    /// An instrument gave readings, but none of the quantity that the file of its certificate names.
    CertificateWithoutReadings {
        /// Id of the instrument.
        instrument: String,
        /// The quantity of the certificate.
        quantity: String,
    },
}

/// A calibration that was overdue when its instrument last gave a reading.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OverdueCalibration {
    /// Id of the instrument.
    pub instrument: String,
    /// When the calibration was due.
    pub due: Timestamp,
}
