//! Puts the values of two quantities side by side, for a fit or a plot.

use std::sync::atomic::AtomicBool;

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Term;
use inquisitor_model::finding::PairedBy;
use inquisitor_model::reading::Observed;

use super::set::NotPaired;
use super::{Pairing, Set};
use crate::calibration::Calibrations;
use crate::combination::{Part, calculate};
use crate::formula::{Formula, Formulas};
use crate::table::Table;
use crate::{axioms, quantity_units};

/// The paired values of two quantities, after calibration and without the excluded readings.
#[derive(Debug, Clone, PartialEq)]
pub struct Pairs {
    /// The UCUM code of the unit of x.
    pub x_unit: String,
    /// The UCUM code of the unit of y.
    pub y_unit: String,
    /// One series for each instrument. The list is empty if the readings cannot be paired.
    pub series: Vec<PairedSeries>,
}

/// The pairs of one instrument.
#[derive(Debug, Clone, PartialEq)]
pub struct PairedSeries {
    /// The id of the instrument that read y. If there is no single one, the name of y.
    pub name: String,
    /// The values of x and y, in the order in which they were read.
    pub values: Vec<(f64, f64)>,
}

/// Pairs two quantities by point, by step or by row. Each may be measured, derived, or a variable of
/// `for_each`. Returns `None` for time series, which pair by time, and for a name that is unknown.
pub fn pairs(plan: &Plan, observed: &[Observed], x: &str, y: &str) -> Option<Pairs> {
    let mut table = Table::new(plan, observed);
    let units = quantity_units::choose(plan, &table, |_| None);
    let calibrations = Calibrations::new(plan, &table, &units);
    let judged = axioms::judge(plan, &mut table, &units, &calibrations, &AtomicBool::new(false));
    let formulas = Formulas::new(plan, &table, &units, std::iter::empty());
    let pairing = Pairing::new(plan, &table, &judged, &units, &calibrations, &formulas, &[]);
    let of_x = pairing.axis(x, None)?;
    let of_y = pairing.axis(y, None)?;
    let (_, series) = pairing.series(&of_x, &of_y)?;
    Some(Pairs { x_unit: of_x.unit.to_owned(), y_unit: of_y.unit.to_owned(), series })
}

/// One of the two quantities.
pub(crate) struct Axis<'s> {
    name: &'s str,
    unit: &'s str,
    formula: Option<&'s Formula>,
    terms: Vec<Term<'s>>,
}

impl Axis<'_> {
    /// Returns the value in a row that has the parts of this axis alone.
    fn value(&self, row: &mut [Vec<Part<'_>>]) -> Option<f64> {
        match self.formula {
            Some(formula) => Some(calculate(formula, row)?.0),
            None => Some(row[0].first()?.value.value),
        }
    }
}

impl Pairing<'_> {
    /// Returns the axis for a quantity. `instrument` restricts a measured quantity to one instrument.
    pub(crate) fn axis<'s>(&'s self, name: &'s str, instrument: Option<&'s str>) -> Option<Axis<'s>> {
        if let Some(derived) = self.plan.derived.iter().find(|derived| derived.quantity == name) {
            let formula = self.formulas.get(name)?.ok()?;
            return Some(Axis { name, unit: &derived.unit, formula: Some(formula), terms: formula.terms() });
        }
        let term = Term::of(name);
        if let Some(variable) = self.variable(term) {
            return Some(Axis { name, unit: &variable.unit, formula: None, terms: vec![term] });
        }
        let unit = self.units[self.table.quantity_named(name)? as usize]?;
        Some(Axis { name, unit, formula: None, terms: vec![Term { instrument, ..term }] })
    }

    /// Returns how two quantities pair, and their pairs. Returns `None` if they pair by time.
    pub(crate) fn series<'s>(&'s self, x: &Axis<'s>, y: &Axis<'s>) -> Option<(PairedBy, Vec<PairedSeries>)> {
        let terms = [x.terms.as_slice(), y.terms.as_slice()].concat();
        let paired_by = self.paired_by(&self.select(&terms, &[]))?;
        let mut series = Vec::new();
        for terms in self.by_instrument(&terms) {
            let Ok(values) = values(&self.sets(&self.select(&terms, &[])), x, y) else { continue };
            let mut ids = terms[x.terms.len()..].iter().filter_map(|term| term.instrument);
            let name = ids.next().filter(|first| ids.all(|other| other == *first)).unwrap_or(y.name);
            if !values.is_empty() {
                series.push(PairedSeries { name: name.to_owned(), values });
            }
        }
        Some((paired_by, series))
    }
}

fn values(sets: &[Set<'_>], x: &Axis<'_>, y: &Axis<'_>) -> Result<Vec<(f64, f64)>, NotPaired> {
    let mut values = Vec::new();
    for set in sets {
        for mut row in set.all_rows()? {
            let (of_x, of_y) = row.split_at_mut(x.terms.len());
            values.extend(x.value(of_x).zip(y.value(of_y)));
        }
    }
    Ok(values)
}
