//! The Brooks–Iyengar algorithm, a hybrid of approximate agreement and sensor fusion.
//!
//! R. R. Brooks and S. S. Iyengar 1996, "Robust distributed computing and sensing algorithm", IEEE Computer
//! 29(6), 53–60. Each input is the interval value ± 2u. The algorithm takes the regions that at least n − f
//! intervals cover. The estimate is the mean of their midpoints, each weighted by the number of intervals
//! that cover the region. The resulting interval runs from the lowest to the highest such region. The
//! algorithm needs n ≥ 3f + 1. The module `intervals` computes the uncertainty.

use inquisitor_manifest::spec::Method;

use super::intervals::{self, Region};
use super::{Combined, Input, Refusal};
use crate::arithmetic::{self, count, midpoint};

/// Combines the inputs, of which at most `f` are wrong.
///
/// # Errors
/// When there are no inputs, an input has no uncertainty, or no point lies in n − f of the intervals.
pub fn combine(inputs: &[Input], f: usize) -> Result<Combined, Refusal> {
    let n = inputs.len();
    if n == 0 {
        return Err(Refusal::Nothing);
    }
    let intervals = intervals::of(inputs, Method::BrooksIyengar)?;
    let needed = n.saturating_sub(f).max(1);
    let regions = agreed(&intervals, needed);
    let (Some(first), Some(last)) = (regions.first(), regions.last()) else {
        return Err(Refusal::NoOverlap { intervals: n, max_faulty: f, needed });
    };
    let lower = first.lower;
    let upper = last.upper;
    let votes = arithmetic::sum(regions.iter().map(|region| count(region.covered_by)));
    // Compute the mean relative to the lower end, so that a large common offset does not reduce precision.
    let shift =
        arithmetic::sum(regions.iter().map(|r| count(r.covered_by) * (midpoint(r.lower, r.upper) - lower)))
            / votes;
    let weights: Vec<f64> = intervals
        .iter()
        .map(|interval| {
            let covers = |r: &&Region| interval.0 <= r.lower && r.upper <= interval.1;
            count(regions.iter().filter(covers).count()) / votes
        })
        .collect();
    Ok(Combined {
        value: (lower + shift).clamp(lower, upper),
        uncertainty: intervals::uncertainty(inputs, &weights, (lower, upper)),
        interval: Some((lower, upper)),
        weights,
    })
}

/// Returns the regions that at least `needed` intervals cover. Regions that are single points are returned
/// only if no region of nonzero width qualifies.
fn agreed(intervals: &[(f64, f64)], needed: usize) -> Vec<Region> {
    let all = intervals::regions(intervals);
    let of = |points: bool| -> Vec<Region> {
        all.iter().filter(|r| (r.lower == r.upper) == points && r.covered_by >= needed).copied().collect()
    };
    let stretches = of(false);
    if stretches.is_empty() { of(true) } else { stretches }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_example_of_five_sensors() {
        // The worked example of the literature: five intervals, of which one is wrong.
        let inputs: Vec<Input> = [(2.7, 6.7), (0.0, 3.2), (1.5, 4.5), (0.8, 2.8), (1.4, 4.6)]
            .iter()
            .map(|(lower, upper): &(f64, f64)| {
                Input::stated(f64::midpoint(*lower, *upper), (upper - lower) / 4.0)
            })
            .collect();
        let combined = combine(&inputs, 1).unwrap();
        // (4 · 2.1 + 5 · 2.75 + 4 · 3.0) / 13
        assert!((combined.value - 34.15 / 13.0).abs() < 1e-12, "{}", combined.value);
        let (lower, upper) = combined.interval.unwrap();
        assert!((lower - 1.5).abs() < 1e-12 && (upper - 3.2).abs() < 1e-12);
        assert!((combined.weights.iter().sum::<f64>() - 1.0).abs() < 1e-12);
    }

    #[test]
    fn exact_instruments_agree_in_a_point() {
        let inputs = [3.0, 3.0, 3.0, 8.0].map(|value| Input::stated(value, 0.0));
        let combined = combine(&inputs, 1).unwrap();
        assert_eq!((combined.value, combined.uncertainty.standard), (3.0, 0.0));
        assert!((combined.weights[0] - 1.0 / 3.0).abs() < 1e-15);
    }

    #[test]
    fn contradiction_is_refused() {
        let inputs = [0.0, 10.0, 20.0, 30.0].map(|value| Input::stated(value, 1.0));
        assert_eq!(combine(&inputs, 1), Err(Refusal::NoOverlap { intervals: 4, max_faulty: 1, needed: 3 }));
    }
}
