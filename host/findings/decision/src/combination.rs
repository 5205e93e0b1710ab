//! Combines the values that several instruments have at one moment, into a consensus or the result of a formula.

use std::collections::BTreeMap;

use inquisitor_statistics::arithmetic::{Squared, mean_of};
use inquisitor_values::Timestamp;

use crate::formula::Formula;
use crate::table::MAX_MAGNITUDE;

/// A reading, or the mean of the readings of one moment.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Value {
    pub(crate) time: Timestamp,
    pub(crate) value: f64,
    /// The least and the greatest of the readings that `value` is the mean of.
    pub(crate) extremes: [f64; 2],
    /// The instrument's own standard uncertainty; NaN if none is stated.
    pub(crate) own: f64,
    /// The standard uncertainty of the instrument's calibration reference.
    pub(crate) shared: f64,
}

impl Value {
    /// Creates a value whose time does not matter.
    pub(crate) fn new(value: f64, own: f64, shared: f64) -> Self {
        Self { time: Timestamp::EPOCH, value, extremes: [value; 2], own, shared }
    }

    /// Returns the mean of the values that are numbers.
    pub(crate) fn mean(values: &[Self]) -> Option<Self> {
        if let [only] = values {
            return Some(*only).filter(|only| !only.value.is_nan());
        }
        let usable: Vec<Self> = values.iter().copied().filter(|one| !one.value.is_nan()).collect();
        (!usable.is_empty()).then(|| Self::mean_of(usable[0], &usable.iter().copied()))
    }

    /// Returns the mean of `values`, which begin with `first`.
    pub(crate) fn mean_of(first: Self, values: &(impl ExactSizeIterator<Item = Self> + Clone)) -> Self {
        let mean = |part: fn(Self) -> f64| mean_of(values.clone().map(part)).unwrap_or(f64::NAN);
        let least = values.clone().map(|one| one.value).fold(first.value, f64::min);
        let greatest = values.clone().map(|one| one.value).fold(first.value, f64::max);
        Self {
            value: mean(|one| one.value).clamp(least, greatest),
            extremes: [least, greatest],
            own: mean(|one| one.own),
            shared: mean(|one| one.shared),
            ..first
        }
    }

    /// Returns the standard uncertainty, or NaN if none is stated.
    pub(crate) fn uncertainty(&self) -> f64 {
        if self.shared > 0.0 { libm::hypot(self.own, self.shared) } else { self.own }
    }
}

/// One instrument's contribution to the combined value at one time.
pub(crate) struct Part<'a> {
    pub(crate) id: &'a str,
    pub(crate) reference: Option<u32>,
    pub(crate) value: Value,
    /// The two readings that `value` was interpolated between.
    pub(crate) between: [Value; 2],
    /// The sensitivity coefficient: how much the combined result changes for each unit of change in this
    /// value.
    pub(crate) weight: f64,
}

impl<'a> Part<'a> {
    pub(crate) fn new(id: &'a str, reference: Option<u32>, value: Value) -> Self {
        Self { id, reference, value, between: [value; 2], weight: 0.0 }
    }
}

/// Returns the value at one moment, with its standard uncertainty. `parts` has the values of the instruments for
/// each input, and `needed` says how many each input must have. Without a formula, the value is the consensus of
/// the only input.
pub(crate) fn at_once(
    formula: Option<&Formula>,
    parts: &mut [Vec<Part<'_>>],
    needed: &[usize],
    is_median: bool,
) -> Option<(f64, f64)> {
    let mut values = Vec::with_capacity(parts.len());
    for (parts, needed) in parts.iter_mut().zip(needed) {
        let spare = parts.len().checked_sub(*needed)?;
        values.push(combine(parts, spare, is_median)?);
    }
    let value = match formula {
        Some(formula) => evaluate(formula, values, parts)?,
        None => *values.first()?,
    };
    Some((value, uncertainty(parts.iter().flatten())))
}

/// Like [`at_once`], for a formula whose inputs each have one instrument.
pub(crate) fn calculate(formula: &Formula, parts: &mut [Vec<Part<'_>>]) -> Option<(f64, f64)> {
    let needed = vec![1; parts.len()];
    at_once(Some(formula), parts, &needed, true)
}

/// Sets the weights of `parts`, and returns their weighted mean. The `spare` highest values and the `spare`
/// lowest values get no weight. If `is_median` is set, only the middle one or two values get weight, so the
/// result is the median.
fn combine(parts: &mut [Part<'_>], spare: usize, is_median: bool) -> Option<f64> {
    parts.sort_by(|a, b| a.value.value.total_cmp(&b.value.value).then(a.value.own.total_cmp(&b.value.own)));
    let most = parts.len().checked_sub(1)? / 2;
    let dropped = if is_median { most } else { spare.min(most) };
    let end = parts.len() - dropped;
    let kept = &mut parts[dropped..end];
    let is_weighted = !is_median && kept.iter().all(|part| part.value.own > 0.0);
    // Compute the weights relative to the smallest uncertainty, so that the squares neither overflow nor
    // underflow.
    let smallest = kept.iter().map(|part| part.value.own).fold(f64::INFINITY, f64::min);
    let weight = |part: &Part<'_>| if is_weighted { (smallest / part.value.own).squared() } else { 1.0 };
    let total: f64 = kept.iter().map(weight).sum();
    kept.iter_mut().for_each(|part| part.weight = weight(part) / total);
    let least = kept[0].value.value;
    Some(least + kept.iter().map(|part| part.weight * (part.value.value - least)).sum::<f64>())
}

/// Evaluates a formula, and returns `None` if it has no result. Also multiplies the weight of each part by
/// the formula's sensitivity to the part's quantity (GUM 5.1.3).
fn evaluate(formula: &Formula, mut values: Vec<f64>, parts: &mut [Vec<Part<'_>>]) -> Option<f64> {
    let mut stack = Vec::new();
    for (at, parts) in parts.iter_mut().enumerate() {
        let value = values[at];
        let step = uncertainty(parts.iter());
        if step > 0.0 {
            let [below, above] = [value - step, value + step].map(|moved| {
                values[at] = moved;
                formula.evaluate(&values, &mut stack)
            });
            values[at] = value;
            let sensitivity = Some((above - below) / (2.0 * step)).filter(|slope| slope.is_finite())?;
            parts.iter_mut().for_each(|part| part.weight *= sensitivity);
        }
    }
    Some(formula.evaluate(&values, &mut stack)).filter(|result| result.abs() <= MAX_MAGNITUDE)
}

/// Returns the standard uncertainty of the weighted sum, or NaN if a part with a nonzero weight states no
/// uncertainty. Errors that come from a shared reference add up linearly.
fn uncertainty<'p, 'a: 'p>(parts: impl Iterator<Item = &'p Part<'a>>) -> f64 {
    let mut variance = 0.0;
    let mut shared = BTreeMap::new();
    for part in parts.filter(|part| part.weight != 0.0) {
        variance += (part.weight * part.value.own).squared();
        if let Some(reference) = part.reference {
            *shared.entry(reference).or_insert(0.0) += part.weight * part.value.shared;
        }
    }
    (variance + shared.values().map(|part: &f64| part.squared()).sum::<f64>()).sqrt()
}
