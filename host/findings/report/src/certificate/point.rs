//! Computes the item's error at one point, with its uncertainty.
//!
//! The error is the mean indication minus the mean of the reference's corrected readings. The components of
//! its uncertainty are independent, and each has the sensitivity 1 (GUM 5.1.2). The item's stated accuracy is
//! not among them, because it is a claim about the very error that is measured.

use inquisitor_manifest::spec::{InputValue, Variable};
use inquisitor_model::finding::{PointFinding, PointValue};
use inquisitor_model::units::{Converter, convert};
use inquisitor_statistics::coverage::{self, Uncertainty};
use serde_json::Value;

use super::obstacle::Obstacle;
use super::options::Options;

/// The result at one point, in the unit of the certificate.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Compared {
    pub(super) number: usize,
    pub(super) phase: String,
    pub(super) variables: Vec<Variable>,
    pub(super) texts: Vec<InputValue>,
    pub(super) reference: f64,
    pub(super) indication: f64,
    /// The number of the item's readings.
    pub(super) readings: usize,
    pub(super) budget: Budget,
}

/// The components of the uncertainty of an error.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Budget {
    /// Everything that is stated about the reference: its certificate, drift, resolution and accuracy.
    pub(super) reference: Uncertainty,
    pub(super) scatter_of_reference: Uncertainty,
    pub(super) repeatability: Uncertainty,
    pub(super) resolution: Uncertainty,
    /// The combination of the parameter `contributions`.
    pub(super) others: Uncertainty,
}

impl Compared {
    pub(super) fn error(&self) -> f64 {
        self.indication - self.reference
    }

    pub(super) fn uncertainty(&self) -> Uncertainty {
        let Budget { reference, scatter_of_reference, repeatability, resolution, others } = self.budget;
        Uncertainty::combined([reference, scatter_of_reference, repeatability, resolution, others])
    }

    pub(super) fn coverage_factor(&self) -> f64 {
        coverage::factor(self.uncertainty().degrees_of_freedom)
    }

    /// Compares the item with the reference at a point.
    pub(super) fn at(point: &PointFinding, options: &Options) -> Result<Self, Obstacle> {
        let item = Mean::of(point, &options.instrument, options)?;
        let reference = Mean::of(point, &options.reference, options)?;
        let Some(stated) = reference.stated.filter(|stated| *stated > 0.0) else {
            return Err(Obstacle::NoUncertainty(options.reference.clone()));
        };
        // A few readings may agree by chance, so a stated repeatability is a lower bound (GUM 4.2.4).
        let known = options.repeatability.map(|one| Uncertainty::known(one / (item.readings as f64).sqrt()));
        let repeatability = match (item.scatter, known) {
            (Some(seen), Some(known)) if seen.standard > known.standard => seen,
            (_, Some(known)) => known,
            (Some(seen), None) => seen,
            (None, None) => return Err(Obstacle::NoRepeatability(options.instrument.clone())),
        };
        let budget = Budget {
            reference: Uncertainty::known(stated),
            scatter_of_reference: reference.scatter.unwrap_or(Uncertainty::NONE),
            repeatability,
            // The rounding error has a rectangular distribution (GUM F.2.2.1).
            resolution: Uncertainty::known(options.resolution / 12.0_f64.sqrt()),
            others: Uncertainty::combined(
                options.contributions.iter().map(|(_, one)| Uncertainty::known(*one)),
            ),
        };
        Ok(Self {
            number: point.number,
            phase: point.phase.clone(),
            variables: point.variables.clone(),
            texts: point.texts.clone(),
            reference: reference.value,
            indication: item.value,
            readings: item.readings,
            budget,
        })
    }
}

/// The mean of one instrument's readings at a point, in the unit of the certificate.
struct Mean {
    value: f64,
    readings: usize,
    /// The standard uncertainty from what is stated about the instrument.
    stated: Option<f64>,
    /// The standard deviation of the mean (GUM 4.2.3). `None` for a single reading.
    scatter: Option<Uncertainty>,
}

impl Mean {
    fn of(point: &PointFinding, id: &str, options: &Options) -> Result<Self, Obstacle> {
        let is_meant = |one: &&PointValue| {
            one.instrument.as_deref() == Some(id) && one.quantity == options.quantity && one.readings > 0
        };
        let Some(found) = point.values.iter().find(is_meant) else {
            let quantity = options.quantity.clone();
            return Err(Obstacle::MissingPoint { point: point.number, id: id.to_owned(), quantity });
        };
        let converter = Converter::between(&found.unit, &options.unit)
            .map_err(|_| Obstacle::WrongUnit { found: found.unit.clone(), wanted: options.unit.clone() })?;
        let converted = |uncertainty: f64| converter.uncertainty(found.value, uncertainty);
        let count = found.readings as f64;
        let scatter = found.standard_deviation.map(|deviation| Uncertainty {
            standard: converted(deviation) / count.sqrt(),
            degrees_of_freedom: count - 1.0,
        });
        Ok(Self {
            value: converter.value(found.value),
            readings: found.readings,
            stated: found.standard_uncertainty.map(converted),
            scatter,
        })
    }
}

/// Returns the values that are equal for points at the same nominal value. This is the first variable in a
/// unit of the quantity, or else all variables.
pub(super) fn level(point: &Compared, unit: &str) -> Vec<Value> {
    match point.variables.iter().find_map(|variable| convert(variable.value, &variable.unit, unit).ok()) {
        Some(nominal) => vec![nominal.into()],
        None => {
            let numbers = point.variables.iter().map(|variable| variable.value.into());
            point.texts.iter().map(|text| text.value.clone()).chain(numbers).collect()
        }
    }
}
