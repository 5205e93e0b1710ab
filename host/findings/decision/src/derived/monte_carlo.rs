//! Propagation of distributions (JCGM 101:2008), with as many trials as the result needs.
//!
//! A quantity with few degrees of freedom is drawn from a scaled Student's t distribution (6.4.9). A quantity whose
//! uncertainty is known exactly is drawn from the normal distribution (6.4.7). Correlated quantities are drawn
//! together, from the joint distribution of the same kind (6.4.8). Trials are made in blocks until mean,
//! standard deviation and both ends of the interval are stable to a hundredth of the uncertainty (7.9.4).

use inquisitor_model::finding::MonteCarlo;
use inquisitor_statistics::arithmetic::{Spread, Squared, count};
use inquisitor_statistics::coverage::{LEVEL, Uncertainty};
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};

use super::course::{Input, Results};

/// The number of trials in a block.
const BLOCK: usize = 10_000;
/// The tolerance to which a result must be stable, as a fraction of its uncertainty.
const STABLE: f64 = 0.01;
/// The degrees of freedom above which the normal distribution is used in place of Student's t. Above this
/// number, the two match to two digits.
const MOST_FREEDOM: f64 = 100.0;
/// The maximum number of blocks, after which the result is used even if it is not stable. Distributions with
/// heavy tails never stabilize.
const MAX_BLOCKS: usize = 100;

/// Which quantities are correlated, and how.
pub(super) struct Correlated {
    /// The lower triangular Cholesky factor of the correlation matrix.
    pub(super) factor: Vec<Vec<f64>>,
    /// The positions of the quantities, partitioned into correlated groups.
    pub(super) components: Vec<Vec<usize>>,
}

/// Runs Monte Carlo trials until the results are stable. Returns `None` if the formula has no result for some
/// possible input values.
///
/// `parts` gives, for each quantity, how much one standard uncertainty changes the result under the law of
/// propagation. The same draws also go through that linear model, so the two results differ only if the
/// formula is nonlinear. `scatter` is added to each result. `seed` makes the draws repeatable.
pub(super) fn propagate(
    result: &mut Results<'_>,
    inputs: &[Input],
    parts: &[f64],
    together: &Correlated,
    scatter: Uncertainty,
    seed: u64,
) -> Option<MonteCarlo> {
    let mut random = Random(ChaCha8Rng::seed_from_u64(seed));
    let mut results: Vec<f64> = Vec::with_capacity(4 * BLOCK);
    let mut straight: Vec<f64> = Vec::with_capacity(4 * BLOCK);
    let center = result.at(&inputs.iter().map(|input| input.value).collect::<Vec<_>>());
    let mut blocks: Vec<[f64; 4]> = Vec::new();
    let mut values = vec![0.0; inputs.len()];
    let mut draws = vec![0.0; inputs.len()];
    loop {
        let from = results.len();
        for _ in 0..BLOCK {
            let mut on_the_line = center;
            for component in &together.components {
                let dof = super::fewest(component, inputs);
                if let [i] = component.as_slice() {
                    let draw = random.student(dof);
                    values[*i] = inputs[*i].value + inputs[*i].uncertainty.standard * draw;
                    on_the_line += parts[*i] * draw;
                    continue;
                }
                let wider = random.widening(dof);
                draws.fill_with(|| random.normal());
                for i in component {
                    let sum: f64 =
                        together.factor[*i].iter().zip(&draws).map(|(part, draw)| part * draw).sum();
                    values[*i] = inputs[*i].value + inputs[*i].uncertainty.standard * sum * wider;
                    on_the_line += parts[*i] * sum * wider;
                }
            }
            let added = if scatter.standard > 0.0 {
                scatter.standard * random.student(scatter.degrees_of_freedom)
            } else {
                0.0
            };
            results.push(result.at(&values) + added);
            straight.push(on_the_line + added);
        }
        if results[from..].iter().any(|result| !result.is_finite()) {
            return None;
        }
        blocks.push(summary(&mut results[from..].to_vec())?);
        let [_, deviation, ..] = mean(&blocks);
        let is_stable =
            blocks.len() >= 2 && (0..4).all(|figure| 2.0 * error(&blocks, figure) < STABLE * deviation);
        if is_stable || blocks.len() == MAX_BLOCKS || deviation == 0.0 {
            break;
        }
    }
    let of_results = summary(&mut results)?;
    let of_line = summary(&mut straight)?;
    let [value, standard_uncertainty, lower, upper] = of_results;
    // Compare the formula with its linear model only at the ends of the interval. With long tails, a few
    // extreme draws would dominate the mean and the standard deviation.
    let expanded = (upper - lower) / 2.0;
    let is_near = |end: usize| (of_results[end] - of_line[end]).abs() <= 5.0 * STABLE * expanded;
    let agrees = is_near(2) && is_near(3);
    // `summary` has already sorted the results.
    let median = results[results.len() / 2];
    let trials = results.len();
    let interval = (lower, upper);
    Some(MonteCarlo { trials, value, median, standard_uncertainty, interval, agrees })
}

/// Returns the mean, the standard deviation, and the lower and upper end of the coverage interval. Sorts
/// `results` in place.
fn summary(results: &mut [f64]) -> Option<[f64; 4]> {
    let spread = Spread::of(results)?;
    results.sort_unstable_by(f64::total_cmp);
    let at = |share: f64| {
        // The cast is safe, because `share` is between 0 and 1.
        #[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss)]
        let index = (share * count(results.len())) as usize;
        results[index.min(results.len() - 1)]
    };
    let outside = (1.0 - LEVEL) / 2.0;
    Some([spread.mean, spread.variance()?.sqrt(), at(outside), at(1.0 - outside)])
}

fn mean(blocks: &[[f64; 4]]) -> [f64; 4] {
    std::array::from_fn(|i| blocks.iter().map(|block| block[i]).sum::<f64>() / count(blocks.len()))
}

/// Returns the standard error, over all blocks, of the summary statistic at index `figure`.
fn error(blocks: &[[f64; 4]], figure: usize) -> f64 {
    let figures: Vec<f64> = blocks.iter().map(|block| block[figure]).collect();
    Spread::of(&figures).and_then(|spread| spread.standard_error()).unwrap_or(f64::INFINITY)
}

struct Random(ChaCha8Rng);

impl Random {
    /// Draws a uniformly distributed number between −1 and 1.
    fn uniform(&mut self) -> f64 {
        // The casts are exact, because an `f64` holds 53 significant bits.
        #[allow(clippy::cast_precision_loss)]
        let unit = (self.0.next_u64() >> 11) as f64 / (1_u64 << 53) as f64;
        2.0 * unit - 1.0
    }

    fn normal(&mut self) -> f64 {
        self.student(f64::INFINITY)
    }

    /// Draws from Student's t by the polar method (R. W. Bailey 1994, "Polar generation of random variates
    /// with the t-distribution", Math. Comput. 62, 779–781). With infinite degrees of freedom, this draws
    /// from the normal distribution.
    fn student(&mut self, degrees_of_freedom: f64) -> f64 {
        loop {
            let u = self.uniform();
            let v = self.uniform();
            let square = u * u + v * v;
            if square > 0.0 && square <= 1.0 {
                let radius = if degrees_of_freedom.is_finite() {
                    degrees_of_freedom * (libm::pow(square, -2.0 / degrees_of_freedom) - 1.0)
                } else {
                    -2.0 * libm::log(square)
                };
                return u * (radius / square).sqrt();
            }
        }
    }

    /// Draws the random factor √(ν/χ²), which turns a normal variable into a variable with Student's t
    /// distribution.
    fn widening(&mut self, degrees_of_freedom: f64) -> f64 {
        if degrees_of_freedom > MOST_FREEDOM {
            return 1.0;
        }
        let whole = degrees_of_freedom.floor().max(1.0);
        // The cast is safe, because `whole` is at most `MOST_FREEDOM`.
        #[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss)]
        let squares: f64 = (0..whole as usize).map(|_| self.normal().squared()).sum();
        (whole / squares).sqrt()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::formula::Formula;

    fn known(value: f64, standard: f64) -> Input {
        Input { value, uncertainty: Uncertainty::known(standard) }
    }

    const INDEPENDENT: [[f64; 2]; 2] = [[1.0, 0.0], [0.0, 1.0]];

    fn factor(of: [[f64; 2]; 2]) -> Correlated {
        let components = if of == INDEPENDENT { vec![vec![0], vec![1]] } else { vec![vec![0, 1]] };
        Correlated { factor: of.map(|row| row.to_vec()).to_vec(), components }
    }

    fn alone() -> Correlated {
        Correlated { factor: vec![vec![1.0]], components: vec![vec![0]] }
    }

    fn drawn(formula: &str, inputs: &[Input], parts: &[f64], together: &Correlated) -> Option<MonteCarlo> {
        let formula = Formula::new(formula).unwrap();
        propagate(&mut Results::new(&formula, None, &[]), inputs, parts, together, Uncertainty::NONE, 1)
    }

    #[test]
    fn normal_quantities_that_are_added() {
        let inputs = [known(1.0, 3.0), known(2.0, 4.0)];
        let result = drawn("a + b", &inputs, &[3.0, 4.0], &factor(INDEPENDENT)).unwrap();
        assert!(
            (result.value - 3.0).abs() < 0.1 && (result.standard_uncertainty - 5.0).abs() < 0.05,
            "{result:?}"
        );
        assert!(
            (result.interval.0 + 6.8).abs() < 0.2 && (result.interval.1 - 12.8).abs() < 0.2,
            "{result:?}"
        );
        assert!(result.trials >= 2 * BLOCK && result.agrees);
    }

    #[test]
    fn a_curved_formula_is_told_from_a_straight_one() {
        // The product of two quantities centred on zero has zero sensitivity to both, but still has an
        // uncertainty.
        let inputs = [known(0.0, 1.0), known(0.0, 1.0)];
        let result = drawn("a * b", &inputs, &[0.0, 0.0], &factor(INDEPENDENT)).unwrap();
        assert!(!result.agrees && (result.standard_uncertainty - 1.0).abs() < 0.03, "{result:?}");
    }

    #[test]
    fn what_is_correlated_may_cancel() {
        let together = factor([[1.0, 0.0], [1.0, 0.0]]);
        let inputs = [known(1.0, 3.0), known(1.0, 3.0)];
        let result = drawn("a - b", &inputs, &[3.0, -3.0], &together).unwrap();
        assert!(result.standard_uncertainty < 1e-12);
    }

    #[test]
    fn few_degrees_of_freedom_have_wide_tails() {
        let input = Input { value: 0.0, uncertainty: Uncertainty { standard: 1.0, degrees_of_freedom: 4.0 } };
        let result = drawn("a", &[input], &[1.0], &alone()).unwrap();
        assert!((result.interval.1 - 2.776).abs() < 0.06, "{result:?}");
    }

    #[test]
    fn impossible_values_give_no_result() {
        assert_eq!(drawn("sqrt(a)", &[known(0.0, 1.0)], &[1.0], &alone()), None);
    }
}
