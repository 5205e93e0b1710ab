//! The content of a certificate, from which both its pages and its data are written.

use inquisitor_decision::numbers::Numbers;
use inquisitor_manifest::ReferenceStandard;
use inquisitor_manifest::spec::{Calibration, CalibrationPoint};
use inquisitor_model::format;
use inquisitor_model::reading::Observed;
use inquisitor_values::Timestamp;

use super::comparison::Comparison;
use super::corrections::corrections;
use super::options::Options;
use crate::ReportInput;
use crate::changes::changes;
use crate::times::Times;

/// A certificate that is issued.
pub(super) struct Certificate<'a> {
    pub(super) options: &'a Options,
    pub(super) comparison: &'a Comparison<'a>,
    pub(super) input: &'a ReportInput<'a>,
    pub(super) times: &'a Times,
    pub(super) number: String,
    /// The times of the item's first and last reading.
    pub(super) from: Timestamp,
    pub(super) until: Timestamp,
    /// The start of the last step that measured. The certificate is written when that step has ended.
    pub(super) issued: Timestamp,
    /// The chain of references, beginning with the one of this comparison.
    pub(super) references: Vec<ReferenceStandard>,
    pub(super) corrections: Vec<CalibrationPoint>,
    /// The unit of the figures in the reference's calibration.
    pub(super) unit_of_reference: String,
    /// Everything that changed, created or omitted a reading of the item or the reference.
    pub(super) changes: Vec<String>,
}

impl<'a> Certificate<'a> {
    pub(super) fn new(
        options: &'a Options,
        comparison: &'a Comparison<'a>,
        input: &'a ReportInput<'a>,
        numbers: &Numbers<'_>,
        times: &'a Times,
    ) -> Self {
        let read = || numbers.of(&options.quantity).filter(|one| one.instrument == options.instrument);
        let observed = numbers.observed();
        let shown = || shown_unit(observed, &options.reference, &options.quantity);
        // Leave out the changes that do not matter here, such as readings that no requirement judged. The
        // reference's correction has its own section.
        let mut plan = input.plan.clone();
        plan.requirements.clear();
        plan.instruments.retain(|id, _| *id == options.instrument || *id == options.reference);
        plan.instruments.values_mut().for_each(|instrument| instrument.calibrations.clear());
        Self {
            options,
            comparison,
            input,
            times,
            number: options.particulars.number.clone().unwrap_or_else(|| input.inquiry.to_string()),
            from: read().map(|one| one.time).min().unwrap_or(input.submitted),
            until: read().map(|one| one.time).max().unwrap_or(input.submitted),
            issued: observed.iter().map(|one| one.time).fold(input.submitted, Timestamp::max),
            references: references(options, comparison.reference),
            corrections: corrections(comparison.as_left(), &options.unit),
            unit_of_reference: comparison.reference.unit.as_deref().or_else(shown).unwrap_or("1").to_owned(),
            changes: changes(&plan, input.edits, input.finding, numbers, input.steps, times),
        }
    }
}

fn references(options: &Options, calibration: &Calibration) -> Vec<ReferenceStandard> {
    let origin = calibration.origin.as_ref();
    let name = options.particulars.reference_name.as_ref().or(origin.map(|origin| &origin.item));
    let mut references = vec![ReferenceStandard {
        name: name.unwrap_or(&options.reference).clone(),
        serial: calibration.serial.clone(),
        certificate: calibration.certificate.clone().unwrap_or_default(),
        date: calibration.date.map(format::date).unwrap_or_default(),
        laboratory: origin.map(|origin| origin.laboratory.clone()),
        sha256: origin.map(|origin| origin.sha256.clone()),
    }];
    references.extend(origin.into_iter().flat_map(|origin| origin.references.iter().cloned()));
    references
}

/// Returns the unit in which an instrument reports a quantity.
fn shown_unit<'o>(observed: &'o [Observed], id: &str, quantity: &str) -> Option<&'o str> {
    observed.iter().filter(|one| one.instrument == id).find_map(|one| {
        let series = one.observation.series.iter().map(|series| (&series.quantity, &series.unit));
        let single = one.observation.readings.iter().map(|reading| (&reading.quantity, &reading.unit));
        single.chain(series).find(|(name, _)| *name == quantity).map(|(_, unit)| unit.as_str())
    })
}
