//! Closed intervals, and the number of intervals that cover each part of the number line.

use inquisitor_manifest::spec::Method;

use super::{INTERVAL_COVERAGE, Input, Refusal, propagated, scattered, weighted};
use crate::coverage::{Uncertainty, factor};

/// A maximal part of the number line that is covered by the same number of intervals. It is a single point if
/// `lower == upper`.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Region {
    pub(super) lower: f64,
    pub(super) upper: f64,
    pub(super) covered_by: usize,
}

/// Returns an interval for each input: its value ± 2u, where u is its standard uncertainty.
pub(super) fn of(inputs: &[Input], method: Method) -> Result<Vec<(f64, f64)>, Refusal> {
    if !inputs.iter().any(|input| input.states_accuracy) {
        return Err(Refusal::AccuracyNeeded { method });
    }
    inputs
        .iter()
        .map(|input| {
            let u = input.uncertainty.ok_or(Refusal::UncertaintyNeeded { method })?.standard;
            Ok((input.value - INTERVAL_COVERAGE * u, input.value + INTERVAL_COVERAGE * u))
        })
        .collect()
}

/// Returns the uncertainty of an estimate with these weights. It is the widest of three values, compared as
/// 95 % intervals: the propagated uncertainty, the scatter of the inputs, and half the width of the interval
/// from `lower` to `upper`.
pub(super) fn uncertainty(inputs: &[Input], weights: &[f64], (lower, upper): (f64, f64)) -> Uncertainty {
    let carrying: Vec<(Input, f64)> =
        inputs.iter().copied().zip(weights.iter().copied()).filter(|(_, weight)| *weight > 0.0).collect();
    let (inputs, weights): (Vec<Input>, Vec<f64>) = carrying.into_iter().unzip();
    let width = Uncertainty::known((upper - lower) / 2.0 / factor(f64::INFINITY));
    let own = propagated(&inputs, &weights).unwrap_or(Uncertainty::NONE).wider(width);
    if inputs.len() < 2 {
        return own;
    }
    own.wider(scattered(&inputs, &weights, weighted(&inputs, &weights)))
}

/// Returns the regions in ascending order, each with the number of intervals that cover it. Each end of an
/// interval is a point region, and there is one more region between each two neighbouring ends. Takes O(n log
/// n).
pub(super) fn regions(intervals: &[(f64, f64)]) -> Vec<Region> {
    let mut lowers: Vec<f64> = intervals.iter().map(|interval| interval.0).collect();
    let mut uppers: Vec<f64> = intervals.iter().map(|interval| interval.1).collect();
    lowers.sort_unstable_by(f64::total_cmp);
    uppers.sort_unstable_by(f64::total_cmp);
    let mut ends: Vec<f64> = lowers.iter().chain(&uppers).copied().collect();
    ends.sort_unstable_by(f64::total_cmp);
    ends.dedup();
    let mut regions = Vec::with_capacity(2 * ends.len());
    for (i, &end) in ends.iter().enumerate() {
        let opened = lowers.partition_point(|lower| *lower <= end);
        let closed_before = uppers.partition_point(|upper| *upper < end);
        let closed = uppers.partition_point(|upper| *upper <= end);
        regions.push(Region { lower: end, upper: end, covered_by: opened - closed_before });
        if let Some(&next) = ends.get(i + 1) {
            regions.push(Region { lower: end, upper: next, covered_by: opened - closed });
        }
    }
    regions
}
