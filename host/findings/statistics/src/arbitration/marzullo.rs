//! Marzullo's fault-tolerant intersection of intervals.
//!
//! K. Marzullo 1990, "Tolerating failures of continuous-valued sensors", ACM Trans. Comput. Syst. 8, 284–304.
//! Each input is the interval value ± 2u. At least n − f of the n intervals are correct, so the true value
//! lies at a point where at least n − f intervals overlap. The result is the smallest interval that contains
//! all such points. For n ≥ 2f + 1, the result is no wider than the widest correct interval. The estimate is
//! the midpoint of the result.
//!
//! The width of the overlap is not a measure of the uncertainty, because intervals that barely agree have the
//! narrowest overlap. The module `intervals` computes the uncertainty instead.

use inquisitor_manifest::spec::Method;

use super::{Combined, Input, Refusal, intervals};
use crate::arithmetic::{count, midpoint};

/// Combines the inputs, of which at most `f` are wrong.
///
/// # Errors
/// When there are no inputs, an input has no uncertainty, or no point lies in n − f of the intervals.
pub fn combine(inputs: &[Input], f: usize) -> Result<Combined, Refusal> {
    let n = inputs.len();
    if n == 0 {
        return Err(Refusal::Nothing);
    }
    let intervals = intervals::of(inputs, Method::Marzullo)?;
    let Some((lower, upper)) = intersect(&intervals, f) else {
        return Err(Refusal::NoOverlap { intervals: n, max_faulty: f, needed: n.saturating_sub(f).max(1) });
    };
    // The inputs whose intervals touch the result share the weight equally.
    let carries = |interval: &(f64, f64)| interval.0 <= upper && interval.1 >= lower;
    let carriers = count(intervals.iter().filter(|interval| carries(interval)).count());
    let weights: Vec<f64> = intervals.iter().map(|i| if carries(i) { 1.0 / carriers } else { 0.0 }).collect();
    Ok(Combined {
        value: midpoint(lower, upper),
        uncertainty: intervals::uncertainty(inputs, &weights, (lower, upper)),
        interval: Some((lower, upper)),
        weights,
    })
}

/// Returns the smallest interval that contains every point covered by at least n − f of the n closed
/// intervals. If n − f is less than one, one interval is required. Returns `None` if there is no such point.
pub fn intersect(intervals: &[(f64, f64)], f: usize) -> Option<(f64, f64)> {
    let needed = intervals.len().saturating_sub(f).max(1);
    let regions = intervals::regions(intervals);
    let enough = |region: &&intervals::Region| region.covered_by >= needed;
    let lower = regions.iter().find(enough)?.lower;
    let upper = regions.iter().rev().find(enough)?.upper;
    Some((lower, upper))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clocks() {
        // The usual example for this algorithm in network time synchronization: 10 ± 2, 12 ± 1, 11 ± 1.
        assert_eq!(intersect(&[(8.0, 12.0), (11.0, 13.0), (10.0, 12.0)], 0), Some((11.0, 12.0)));
        // 10 ± 2, 12 ± 1 and a third that agrees with neither.
        assert_eq!(intersect(&[(8.0, 12.0), (11.0, 13.0), (14.0, 15.0)], 1), Some((11.0, 12.0)));
        assert_eq!(intersect(&[(8.0, 12.0), (11.0, 13.0), (14.0, 15.0)], 0), None);
        // Two separate regions are each covered by two intervals, and the result holds both.
        assert_eq!(intersect(&[(8.0, 9.0), (8.0, 12.0), (10.0, 12.0)], 1), Some((8.0, 12.0)));
    }

    #[test]
    fn touching_ends_overlap() {
        assert_eq!(intersect(&[(0.0, 1.0), (1.0, 2.0)], 0), Some((1.0, 1.0)));
    }

    #[test]
    fn a_small_overlap_is_no_certainty() {
        let combined = combine(&[Input::stated(10.0, 0.5), Input::stated(11.99, 0.5)], 0).unwrap();
        assert!((combined.value - 10.995).abs() < 1e-12);
        assert!(combined.uncertainty.expanded() > 0.7, "{combined:?}");
        let inputs = [Input::stated(10.0, 1.0), Input::stated(12.0, 0.5), Input::stated(100.0, 0.5)];
        let combined = combine(&inputs, 1).unwrap();
        assert_eq!((combined.value, combined.interval), (11.5, Some((11.0, 12.0))));
        assert_eq!(combined.weights, vec![0.5, 0.5, 0.0]);
        let error = combine(&[Input::stated(0.0, 1.0), Input::stated(10.0, 1.0)], 0).unwrap_err();
        assert_eq!(error, Refusal::NoOverlap { intervals: 2, max_faulty: 0, needed: 2 });
    }
}
