//! Calibration: corrections from the certificate, and the uncertainty that remains.
//!
//! Each reading gets a correction that is interpolated between the points of the certificate. Outside the
//! range of the points, the nearest point's correction applies, and its uncertainty grows with the distance
//! from that point. The standard uncertainty U/k is interpolated in the same way (GUM 4.3.3).
//!
//! Since the calibration, the error may have drifted by up to the stated drift in either direction. The drift
//! is modelled as a rectangular distribution with the standard uncertainty drift · time / √3 (GUM 4.3.7). The
//! uncertainty that the instrument states for its readings is added. A stated resolution is added as
//! resolution / √12 (GUM F.2.2.1).

use std::collections::BTreeMap;

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Calibration;
use inquisitor_model::finding::{BudgetLine, BudgetSource, NotApplied, OverdueCalibration, Source};
use inquisitor_model::units::{Converter, UnitError};
use inquisitor_statistics::arithmetic::Squared;
use inquisitor_statistics::budget::{budget_line, with_shares};
use inquisitor_statistics::coverage::Uncertainty;
use inquisitor_values::Timestamp;

use crate::table::Table;

/// The assumed bound on how much the correction changes outside the range of a certificate's points, as a
/// fraction of the distance from the nearest point.
const CHANGE: f64 = 0.1;

/// A Julian year in nanoseconds: the UCUM unit `a`.
const YEAR: f64 = 365.25 * 86_400e9;

#[derive(Debug, Default)]
pub(crate) struct Calibrations<'p> {
    prepared: BTreeMap<(u32, u32), Prepared<'p>>,
    /// The names of the reference standards that the calibrations mention, indexed by reference number.
    pub(crate) references: Vec<&'p str>,
    /// Calibrations that could not be applied as written.
    pub(crate) notes: Vec<NotApplied>,
}

#[derive(Debug)]
struct Prepared<'p> {
    calibration: &'p Calibration,
    /// The converter from the quantity's unit to the calibration's unit. The next field, `back`, is its
    /// reverse.
    there: Converter,
    back: Converter,
    reference: Option<u32>,
}

/// A reading after its correction, in the quantity's unit.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Corrected {
    pub(crate) value: f64,
    /// Standard uncertainty of the instrument alone; NaN if it is unknown.
    pub(crate) own: f64,
    /// The standard uncertainty of the calibration reference, which this instrument shares with other
    /// instruments.
    pub(crate) shared: f64,
}

impl<'p> Calibrations<'p> {
    pub(crate) fn new(plan: &'p Plan, table: &Table<'_>, units: &[Option<&str>]) -> Self {
        let mut all = Self::default();
        // Find the unit in which each instrument reports each quantity. A certificate that names no unit is
        // taken to be in that unit.
        let mut shown: BTreeMap<(u32, u32), &str> = BTreeMap::new();
        if plan.instruments.values().any(|planned| !planned.calibrations.is_empty()) {
            for row in table.firsts() {
                let at = row as usize;
                let of = (table.instrument(row), table.quantity[at]);
                shown.entry(of).or_insert(table.units[table.unit[at] as usize]);
            }
        }
        for (rank, id) in (0..).zip(&table.instruments) {
            let Some(planned) = plan.instruments.get(*id) else { continue };
            let given: Vec<&str> = shown
                .range((rank, 0)..=(rank, u32::MAX))
                .map(|((_, quantity), _)| table.quantities[*quantity as usize])
                .collect();
            let from_files = planned.calibrations.iter().filter(|one| one.file.is_some());
            for quantity in from_files.filter_map(|one| one.quantity.as_deref()) {
                if !given.is_empty() && !given.contains(&quantity) {
                    all.notes.push(NotApplied::CertificateWithoutReadings {
                        instrument: (*id).to_owned(),
                        quantity: quantity.to_owned(),
                    });
                }
            }
            for (quantity, name) in (0..).zip(&table.quantities) {
                let Some(calibration) = of_quantity(&planned.calibrations, name) else { continue };
                let Some(unit) = units[quantity as usize] else { continue };
                if is_unspecific(calibration) && table.gives_several(rank) {
                    all.notes.push(NotApplied::CalibrationWithoutQuantity {
                        instrument: (*id).to_owned(),
                        quantity: (*name).to_owned(),
                    });
                    continue;
                }
                let own = shown.get(&(rank, quantity)).copied().unwrap_or(unit);
                match Prepared::new(calibration, own, unit, &mut all.references) {
                    Ok(prepared) => {
                        all.prepared.insert((rank, quantity), prepared);
                    }
                    Err(error) => {
                        all.notes.push(NotApplied::CalibrationInWrongUnit {
                            instrument: (*id).to_owned(),
                            quantity: (*name).to_owned(),
                            error,
                        });
                    }
                }
            }
        }
        all
    }

    pub(crate) fn reference(&self, instrument: u32, quantity: u32) -> Option<u32> {
        self.prepared.get(&(instrument, quantity))?.reference
    }

    pub(crate) fn budget(
        &self,
        (instrument, quantity): (u32, u32),
        value: f64,
        (own, shared): (f64, f64),
        time: Timestamp,
    ) -> Vec<BudgetLine> {
        let prepared = self.prepared.get(&(instrument, quantity));
        let in_unit = |prepared: &Prepared<'_>, u: f64| {
            let there = prepared.there.value(value);
            if u.is_nan() { 0.0 } else { prepared.back.uncertainty(there, u) }
        };
        let drift = prepared.map_or(0.0, |prepared| in_unit(prepared, prepared.drift(time)));
        let certified = prepared
            .filter(|prepared| prepared.reference.is_none())
            .map_or(0.0, |prepared| in_unit(prepared, prepared.at(prepared.there.value(value)).1));
        let rounding = prepared.map_or(0.0, |prepared| in_unit(prepared, prepared.rounding()));
        let stated =
            (own.squared() - drift.squared() - certified.squared() - rounding.squared()).max(0.0).sqrt();
        // If no accuracy is stated, the subtraction leaves only a rounding error. Treat that as zero.
        let stated = if stated > 1e-6 * own { stated } else { 0.0 };
        let reference = prepared.and_then(|prepared| self.references.get(prepared.reference? as usize));
        let certificate = prepared.and_then(|prepared| prepared.calibration.certificate.clone());
        let line = |source, part| budget_line(source, Source::Other, Uncertainty::known(part));
        let mut lines = vec![
            line(BudgetSource::StatedAccuracy, stated),
            line(BudgetSource::Calibration { certificate }, certified),
            line(BudgetSource::Drift, drift),
            line(BudgetSource::Resolution, rounding),
        ];
        if let Some(name) = reference {
            lines.push(line(BudgetSource::Reference { name: (*name).to_owned() }, shared));
        }
        with_shares(lines)
    }

    /// Returns the corrected reading, or `None` if the instrument has no calibration for the quantity.
    pub(crate) fn correct(
        &self,
        instrument: u32,
        quantity: u32,
        value: f64,
        stated: f64,
        time: Timestamp,
    ) -> Option<Corrected> {
        Some(self.prepared.get(&(instrument, quantity))?.correct(value, stated, time))
    }

    /// Whether an instrument has a calibration for a quantity.
    pub(crate) fn corrects(&self, instrument: u32, quantity: u32) -> bool {
        self.prepared.contains_key(&(instrument, quantity))
    }
}

/// Returns the calibration for `quantity`, or else the first one in `all` that names no quantity. Returns
/// `None` if neither exists.
pub fn of_quantity<'p>(all: &'p [Calibration], quantity: &str) -> Option<&'p Calibration> {
    [Some(quantity), None]
        .into_iter()
        .find_map(|wanted| all.iter().find(|one| one.quantity.as_deref() == wanted))
}

/// Returns whether a calibration names neither a quantity nor a unit. Such a calibration is not applied to an
/// instrument with several quantities.
fn is_unspecific(calibration: &Calibration) -> bool {
    calibration.quantity.is_none() && calibration.unit.is_none()
}

/// Corrects the readings of one quantity with their calibration, in the same way as a finding does, but
/// without converting their unit.
#[derive(Debug)]
pub struct Correction<'p>(Option<Prepared<'p>>);

impl<'p> Correction<'p> {
    /// Prepares the correction for one quantity. `gives_several` is true if the instrument also reports
    /// numbers for other quantities.
    pub fn new(calibrations: &'p [Calibration], quantity: &str, unit: &str, gives_several: bool) -> Self {
        let calibration =
            of_quantity(calibrations, quantity).filter(|one| !(gives_several && is_unspecific(one)));
        Self(calibration.and_then(|one| Prepared::new(one, unit, unit, &mut Vec::new()).ok()))
    }

    /// Returns the corrected value, rounded to remove floating-point noise.
    pub fn apply(&self, value: f64) -> f64 {
        let corrected = self
            .0
            .as_ref()
            .map(|own| own.correct(value, f64::NAN, Timestamp::EPOCH).value)
            .filter(|corrected| *corrected != value);
        corrected.and_then(|corrected| format!("{corrected:.13e}").parse().ok()).unwrap_or(value)
    }
}

impl<'p> Prepared<'p> {
    fn new(
        calibration: &'p Calibration,
        shown: &str,
        unit: &str,
        references: &mut Vec<&'p str>,
    ) -> Result<Self, UnitError> {
        let own = calibration.unit.as_deref().unwrap_or(shown);
        let reference = calibration.shared.as_deref().map(|name| {
            let known = references.iter().position(|known| *known == name).unwrap_or_else(|| {
                references.push(name);
                references.len() - 1
            });
            u32::try_from(known).unwrap_or(u32::MAX)
        });
        Ok(Self {
            calibration,
            there: Converter::between(unit, own)?,
            back: Converter::between(own, unit)?,
            reference,
        })
    }

    fn correct(&self, value: f64, stated: f64, time: Timestamp) -> Corrected {
        let shown = self.there.value(value);
        let (correction, of_correction) = self.at(shown);
        let corrected = shown + correction + self.calibration.offset.unwrap_or(0.0);
        let in_unit = |u: f64| self.back.uncertainty(corrected, u);
        let is_as_shown = self.calibration.points.is_empty() && self.calibration.offset.is_none();
        let value = if is_as_shown { value } else { self.back.value(corrected) };
        let drift = in_unit(self.drift(time));
        let certified = if self.calibration.points.is_empty() { f64::NAN } else { in_unit(of_correction) };
        // If the certificate has no points, the stated accuracy is taken as the error of the shared reference.
        let (own, shared) = match (self.reference, certified.is_nan()) {
            (Some(_), true) => (if stated.is_nan() { f64::NAN } else { drift }, stated),
            (Some(_), false) => (libm::hypot(known(stated), drift), certified),
            (None, true) => (if stated.is_nan() { f64::NAN } else { libm::hypot(stated, drift) }, 0.0),
            (None, false) => (libm::hypot(libm::hypot(known(stated), drift), certified), 0.0),
        };
        let drifts_since_nobody_knows_when = self.calibration.drift_per_year.is_some_and(|drift| drift > 0.0)
            && self.calibration.date.is_none();
        let own = if drifts_since_nobody_knows_when {
            f64::NAN
        } else {
            libm::hypot(own, in_unit(self.rounding()))
        };
        Corrected { value, own, shared: known(shared) }
    }

    /// Returns the correction and its standard uncertainty for the indicated value `shown`.
    fn at(&self, shown: f64) -> (f64, f64) {
        let points = &self.calibration.points;
        let standard = |i: usize| points[i].expanded_uncertainty / points[i].coverage_factor;
        // Every change of the correction within the bound is equally likely, so the distribution is
        // rectangular (GUM 4.3.7).
        let beyond = |distance: f64| CHANGE * distance / 3.0_f64.sqrt();
        let above = points.partition_point(|point| point.at < shown);
        match (above.checked_sub(1), points.get(above)) {
            (None, Some(first)) => (first.correction, libm::hypot(standard(0), beyond(first.at - shown))),
            (Some(last), None) => {
                (points[last].correction, libm::hypot(standard(last), beyond(shown - points[last].at)))
            }
            (Some(below), Some(next)) => {
                let share = (shown - points[below].at) / (next.at - points[below].at);
                let between = |a: f64, b: f64| a + share * (b - a);
                (
                    between(points[below].correction, next.correction),
                    between(standard(below), standard(above)),
                )
            }
            (None, None) => (0.0, 0.0),
        }
    }

    fn rounding(&self) -> f64 {
        self.calibration.resolution.unwrap_or(0.0) / 12.0_f64.sqrt()
    }

    fn drift(&self, time: Timestamp) -> f64 {
        let (Some(yearly), Some(date)) = (self.calibration.drift_per_year, self.calibration.date) else {
            return 0.0;
        };
        #[allow(clippy::cast_precision_loss)]
        let years = time.abs_diff(date).as_nanos_f64() / YEAR;
        yearly * years / 3.0_f64.sqrt()
    }
}

/// The stated uncertainty; zero if none is stated (NaN).
fn known(stated: f64) -> f64 {
    if stated.is_nan() { 0.0 } else { stated }
}

/// Returns the calibrations that were already overdue at the time of their instrument's last reading.
pub(crate) fn overdue(plan: &Plan, table: &Table<'_>) -> Vec<OverdueCalibration> {
    let mut overdue = Vec::new();
    for (id, latest) in table.instruments.iter().zip(table.latest()) {
        let Some(last) = latest else { continue };
        let calibrations = plan.instruments.get(*id).into_iter().flat_map(|planned| &planned.calibrations);
        for due in calibrations.filter_map(|calibration| calibration.due).filter(|due| *due < last) {
            overdue.push(OverdueCalibration { instrument: (*id).to_owned(), due });
        }
    }
    overdue
}

#[cfg(test)]
mod tests {
    use inquisitor_manifest::spec::CalibrationPoint;

    use super::*;

    fn point(at: f64, correction: f64, expanded_uncertainty: f64) -> CalibrationPoint {
        CalibrationPoint { at, correction, expanded_uncertainty, coverage_factor: 2.0 }
    }

    fn correct(calibration: &Calibration, value: f64, stated: f64, time: Timestamp) -> Corrected {
        Prepared::new(calibration, "Cel", "Cel", &mut Vec::new()).unwrap().correct(value, stated, time)
    }

    #[test]
    fn corrections_are_interpolated_and_propagated() {
        let calibration = Calibration {
            points: vec![point(0.0, 0.1, 0.2), point(10.0, 0.3, 0.4)],
            ..Calibration::default()
        };
        let corrected = correct(&calibration, 5.0, 0.2, Timestamp::EPOCH);
        assert!(
            (corrected.value - 5.2).abs() < 1e-12 && (corrected.own - 0.25).abs() < 1e-12,
            "{corrected:?}"
        );
        let near = correct(&calibration, 10.5, f64::NAN, Timestamp::EPOCH);
        assert!((near.value - 10.8).abs() < 1e-12 && (near.own - 0.2).abs() < 3e-3, "{near:?}");
    }

    #[test]
    fn a_certificate_says_less_the_farther_a_value_is_from_its_points() {
        let points = vec![point(0.0, 0.1, 0.2), point(10.0, 0.3, 0.4)];
        let calibration = Calibration { points, ..Calibration::default() };
        let u = |value| correct(&calibration, value, f64::NAN, Timestamp::EPOCH).own;
        assert!((u(10.0) - 0.2).abs() < 1e-12 && u(11.0) < 0.22, "{}", u(11.0));
        assert!((u(40.0) - 0.2_f64.hypot(3.0 / 3.0_f64.sqrt())).abs() < 1e-12 && u(-30.0) > 1.7);
    }

    #[test]
    fn the_error_drifts_away_from_the_certificate() {
        let calibration =
            Calibration { date: Some(Timestamp::EPOCH), drift_per_year: Some(0.3), ..Calibration::default() };
        #[allow(clippy::cast_possible_truncation)]
        let corrected = correct(&calibration, 5.0, 0.4, Timestamp::from_nanos((2.0 * YEAR) as i64));
        assert!((corrected.own - 0.4_f64.hypot(0.6 / 3.0_f64.sqrt())).abs() < 1e-12, "{corrected:?}");
        assert!(
            correct(&calibration, 5.0, f64::NAN, Timestamp::from_nanos(1)).own.is_nan(),
            "drift alone is no accuracy"
        );
    }

    #[test]
    fn a_stated_resolution_adds_to_an_accuracy_and_does_not_replace_it() {
        let calibration = Calibration { resolution: Some(1.0), ..Calibration::default() };
        assert!(
            (correct(&calibration, 5.0, 0.4, Timestamp::EPOCH).own - (0.16_f64 + 1.0 / 12.0).sqrt()).abs()
                < 1e-12
        );
        assert!(correct(&calibration, 5.0, f64::NAN, Timestamp::EPOCH).own.is_nan());
    }

    #[test]
    fn points_in_kelvin_serve_readings_in_fahrenheit() {
        let calibration = Calibration {
            unit: Some("K".to_owned()),
            points: vec![point(273.15, 1.0, 0.2)],
            ..Calibration::default()
        };
        let prepared = Prepared::new(&calibration, "[degF]", "[degF]", &mut Vec::new()).unwrap();
        let corrected = prepared.correct(32.0, f64::NAN, Timestamp::EPOCH);
        assert!(
            (corrected.value - 33.8).abs() < 1e-9 && (corrected.own - 0.18).abs() < 1e-9,
            "{corrected:?}"
        );
    }

    #[test]
    fn a_shared_reference_takes_the_accuracy_that_rests_on_it() {
        let shared = Calibration { shared: Some("bath".to_owned()), ..Calibration::default() };
        let corrected = correct(&shared, 5.0, 0.17, Timestamp::EPOCH);
        assert_eq!((corrected.own, corrected.shared), (0.0, 0.17));
        let with_points = Calibration { points: vec![point(5.0, 0.0, 0.34)], ..shared };
        let corrected = correct(&with_points, 5.0, 0.02, Timestamp::EPOCH);
        assert_eq!((corrected.own, corrected.shared), (0.02, 0.17));
    }
}
