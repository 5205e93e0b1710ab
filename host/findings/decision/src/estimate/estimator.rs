//! The inputs that all estimates of a finding share, and the errors that each instrument states.

use inquisitor_manifest::spec::Arbitration;
use inquisitor_statistics::arbitration::Input;
use inquisitor_statistics::arithmetic::mean_of;
use inquisitor_statistics::column::Column;
use inquisitor_statistics::coverage::Uncertainty;

use crate::calibration::Calibrations;
use crate::table::{Row, Table};
use crate::trace::Trace;

pub(crate) struct Estimator<'t, 'a> {
    pub(crate) table: &'t Table<'a>,
    pub(crate) calibrations: &'t Calibrations<'t>,
    pub(crate) arbitration: &'t Arbitration,
    /// Whether to keep [`super::Estimated::course`], which takes more memory than the readings themselves.
    pub(crate) keeps_course: bool,
    /// Whether the estimates are only shown beside the requirements of a running inquiry. They are then computed again
    /// and again, and no verdict rests on them, so they may use coarser moments.
    pub(crate) is_for_display: bool,
}

/// The error components of one instrument, averaged over its readings.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Errors {
    /// The standard uncertainty that is common to all readings of the instrument, or `None` if no accuracy is
    /// known.
    pub(crate) stated: Option<f64>,
    /// The calibration reference that the instrument shares with others, and the reference's standard
    /// uncertainty.
    pub(crate) shared: Option<(u32, f64)>,
    pub(super) confidence: f64,
}

impl Errors {
    pub(super) fn input(&self, value: f64, scatter: Option<Uncertainty>) -> Input {
        let uncertainty = match (self.stated, scatter) {
            (Some(stated), Some(scatter)) => Some(Uncertainty::known(stated).and(scatter)),
            (Some(stated), None) => Some(Uncertainty::known(stated)),
            (None, scatter) => scatter,
        };
        Input {
            value,
            uncertainty,
            states_accuracy: self.stated.is_some(),
            shared: self.shared,
            confidence: self.confidence,
        }
    }
}

impl Estimator<'_, '_> {
    pub(crate) fn errors(&self, quantity: u32, trace: &Trace<'_>) -> Errors {
        let table = self.table;
        let rows = || trace.points().iter().map(|point| point.row as usize);
        let mean = |column: &Column<'_, f64>| {
            column
                .constant()
                .filter(|_| !trace.points().is_empty())
                .or_else(|| mean_of(rows().map(|row| column[row])))
        };
        let reference = self.calibrations.reference(trace.instrument, quantity);
        let shared = reference
            .filter(|_| !table.shared.is_empty())
            .map(|reference| (reference, mean(&table.shared).unwrap_or(0.0)));
        Errors {
            // If any reading has no stated accuracy, the mean accuracy is unknown, because the accuracies of
            // the other readings do not apply to that reading.
            stated: mean(&table.uncertainty).filter(|stated| stated.is_finite()),
            shared,
            confidence: mean(&table.confidence).unwrap_or(0.0).clamp(0.0, 1.0),
        }
    }

    /// Returns two standard uncertainties of one reading: the instrument's own, and the uncertainty of the
    /// shared calibration reference.
    pub(crate) fn uncertainties(&self, row: Row, errors: &Errors) -> (f64, f64) {
        let own = self.table.uncertainty[row as usize];
        let own = if own.is_nan() { errors.stated.unwrap_or(0.0) } else { own };
        (own, self.table.shared.get(row as usize).copied().unwrap_or(0.0))
    }
}
