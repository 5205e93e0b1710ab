//! Correlations between the errors of measured quantities (GUM 5.2).
//!
//! It is not always known how two quantities are correlated. A correlation is therefore a range, and the
//! calculation uses the end of the range that gives the larger uncertainty.
//!
//! - Quantities were read together if they have the same timestamps or come from one instrument. The part of
//!   their uncertainty that is due to scatter has the same correlation as their readings (5.2.3). Different
//!   instruments whose readings have no timestamps may also have been read together.
//! - Quantities whose instruments share a reference are correlated through that reference (5.2.4).
//! - An instrument's stated accuracy may describe one error that is common to all its quantities of one kind.
//!   That error increases the uncertainty of a sum, but is not assumed to cancel in a difference.

use std::collections::BTreeMap;

use inquisitor_model::finding::{Estimate, Moment, Source};
use inquisitor_model::units::Converter;
use inquisitor_statistics::arithmetic::{self, Spread, Squared, count};
use inquisitor_statistics::coverage::Uncertainty;
use inquisitor_values::TimeSpan;

use crate::estimate::Estimated;
use crate::groups::{Group, of_quantity};
use crate::table::Table;
use crate::trace;

/// The minimum number of pairs of readings from which a correlation is computed.
const MIN_PAIRS: usize = 3;

/// A measured quantity with the components of its error.
pub(super) struct Measured<'a> {
    pub(super) estimate: &'a Estimate,
    /// The uncertainty of the estimate, or `None` if no interval can be stated.
    pub(super) uncertainty: Option<Uncertainty>,
    /// The uncertainty of the errors that persist over the whole record. It excludes the scatter of the
    /// readings.
    pub(super) lasting: Uncertainty,
    errors: &'a Estimated,
    /// The part of the uncertainty that is scatter.
    scatter: f64,
    readings: Readings<'a>,
}

enum Readings<'a> {
    OverTime(&'a [Moment]),
    /// Repeated readings of one instrument at one moment.
    Repeated(u32, Vec<f64>),
    /// Readings of several instruments at one moment.
    Mixed,
}

/// Least and greatest correlation that two quantities may have.
type Range = (f64, f64);

impl<'a> Measured<'a> {
    pub(super) fn of(table: &Table<'_>, groups: &[Group], one: &'a Estimated) -> Self {
        let of_scatter = one.estimate.budget.iter().filter(|line| line.evaluation == Source::Readings);
        let readings = match table.quantity_named(&one.estimate.quantity).map(|of| of_quantity(groups, of)) {
            _ if !one.course.is_empty() => Readings::OverTime(&one.course),
            Some([only]) => {
                let values = only.rows.iter().map(|row| table.value[*row as usize]);
                Readings::Repeated(only.instrument, values.collect())
            }
            _ => Readings::Mixed,
        };
        Self {
            estimate: &one.estimate,
            uncertainty: one.uncertainty,
            lasting: one.lasting,
            errors: one,
            scatter: arithmetic::sum(of_scatter.map(|line| line.standard_uncertainty.squared())).sqrt(),
            readings,
        }
    }

    /// The moments of a quantity that was read over time.
    pub(super) fn course(&self) -> Option<&'a [Moment]> {
        match self.readings {
            Readings::OverTime(course) => Some(course),
            _ => None,
        }
    }

    /// Returns the range of the correlation between the errors of two quantities. If `of_lasting` is true,
    /// only errors that persist over the whole record are considered.
    fn correlation(&self, other: &Self, of_lasting: bool) -> Range {
        let both = match of_lasting {
            true => self.lasting.standard * other.lasting.standard,
            false => self.uncertainty.zip(other.uncertainty).map_or(0.0, |(a, b)| a.standard * b.standard),
        };
        if both <= 0.0 {
            return (0.0, 0.0);
        }
        let by_reference = in_common(&self.errors.shared, &other.errors.shared) / both;
        let is_of_a_kind = Converter::between(&self.estimate.unit, &other.estimate.unit).is_ok();
        let by_accuracy = if is_of_a_kind {
            in_common(&self.errors.accuracies, &other.errors.accuracies) / both
        } else {
            0.0
        };
        let scatter = if of_lasting { 0.0 } else { self.scatter * other.scatter / both };
        let (least, greatest) = self.readings.correlation(&other.readings);
        let limited = |r: f64| r.clamp(-1.0, 1.0);
        (
            limited(least * scatter + by_reference + by_accuracy.min(0.0)),
            limited(greatest * scatter + by_reference + by_accuracy.max(0.0)),
        )
    }
}

/// For each moment of `x`, returns the value of `y` that is nearest in time. An entry is `None` if no value
/// of `y` lies within half of the shorter sampling interval.
pub(super) fn at_the_moments_of(x: &[Moment], y: &[Moment]) -> Vec<Option<f64>> {
    let interval =
        |of: &[Moment]| trace::interval(of.iter().map(|moment| moment.time)).unwrap_or(TimeSpan::ZERO);
    let same_moment = interval(x).min(interval(y)) / 2;
    let mut next = 0;
    let nearest = |moment: &Moment| {
        let distance = |of: &Moment| of.time.abs_diff(moment.time);
        while y.get(next + 1).is_some_and(|after| distance(after) <= distance(&y[next])) {
            next += 1;
        }
        y.get(next).filter(|nearest| distance(nearest) <= same_moment).map(|nearest| nearest.value)
    };
    x.iter().map(nearest).collect()
}

/// Returns the covariance of two quantities that results from their shared errors.
fn in_common(one: &BTreeMap<u32, f64>, other: &BTreeMap<u32, f64>) -> f64 {
    one.iter().filter_map(|(name, part)| Some(part * other.get(name)?)).sum()
}

impl Readings<'_> {
    fn correlation(&self, other: &Self) -> Range {
        match (self, other) {
            (Self::OverTime(x), Self::OverTime(y)) => {
                let r = of_courses(x, y);
                (r, r)
            }
            (Self::Repeated(a, x), Self::Repeated(b, y)) if x.len() == y.len() => match of_pairs(x, y) {
                None if x.len() > 1 => (-1.0, 1.0),
                r if a == b => (r.unwrap_or(0.0), r.unwrap_or(0.0)),
                r => (r.unwrap_or(0.0).min(0.0), r.unwrap_or(0.0).max(0.0)),
            },
            // The numbers of readings differ, so there is no way to pair them.
            (Self::Repeated(a, x), Self::Repeated(b, y)) if a == b && x.len().min(y.len()) > 1 => (-1.0, 1.0),
            _ => (0.0, 0.0),
        }
    }
}

/// Pearson's correlation; `None` if there are too few pairs.
fn of_pairs(x: &[f64], y: &[f64]) -> Option<f64> {
    let sx = Spread::of(x)?;
    let sy = Spread::of(y)?;
    let products = arithmetic::sum(x.iter().zip(y).map(|(x, y)| (x - sx.mean) * (y - sy.mean)));
    let r = products / (sx.squares * sy.squares).sqrt();
    (x.len() >= MIN_PAIRS).then(|| if r.is_finite() { r } else { 0.0 })
}

/// Returns the correlation of two time series at their common moments. It is scaled down by the fraction of
/// all moments that the two series have in common.
fn of_courses(x: &[Moment], y: &[Moment]) -> f64 {
    let pairs = x.iter().zip(at_the_moments_of(x, y)).filter_map(|(x, y)| Some((x.value, y?)));
    let (in_x, in_y): (Vec<f64>, Vec<f64>) = pairs.unzip();
    let share = count(in_x.len()) / (count(x.len()) * count(y.len())).sqrt();
    of_pairs(&in_x, &in_y).unwrap_or(0.0) * share.min(1.0)
}

/// Returns the correlation matrix of the quantities. Each correlation is known only as a range, and the
/// matrix holds the end of that range which makes the result's uncertainty larger.
pub(super) fn correlations(used: &[&Measured<'_>], parts: &[f64], of_lasting: bool) -> Vec<Vec<f64>> {
    let of = |i: usize, j: usize| {
        let (least, greatest) = used[i].correlation(used[j], of_lasting);
        if parts[i] * parts[j] < 0.0 { least } else { greatest }
    };
    (0..used.len()).map(|i| (0..used.len()).map(|j| if i == j { 1.0 } else { of(i, j) }).collect()).collect()
}
