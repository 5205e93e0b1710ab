//! Applies calibrations to the readings of an export.

use std::collections::{HashMap, HashSet};

use inquisitor_decision::Correction;
use inquisitor_manifest::plan::Plan;

/// Remembers the numeric quantities of each instrument, because some calibrations apply only if the instrument reports
/// a single quantity.
#[derive(Default)]
pub(in crate::queries) struct Corrections {
    quantities: HashMap<String, HashSet<String>>,
}

impl Corrections {
    /// Records that an instrument reports numeric readings of a quantity.
    pub(in crate::queries) fn note(&mut self, instrument: &str, quantity: &str) {
        self.quantities.entry(instrument.to_owned()).or_default().insert(quantity.to_owned());
    }

    /// Returns the correction of the readings that were taken under this plan.
    pub(in crate::queries) fn of<'p>(
        &self,
        plan: &'p Plan,
        instrument: &str,
        quantity: &str,
        unit: &str,
    ) -> Correction<'p> {
        let calibrations = plan.instruments.get(instrument).map_or(&[][..], |one| &one.calibrations);
        let gives_several = self.quantities.get(instrument).is_some_and(|all| all.len() > 1);
        Correction::new(calibrations, quantity, unit, gives_several)
    }
}
