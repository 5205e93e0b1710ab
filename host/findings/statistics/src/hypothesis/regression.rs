//! The least-squares line y = intercept + slope · x.
//!
//! Sums are taken about the means, so that no precision is lost when x and y are far from zero. The results
//! match NIST's certified values to at least nine digits.

use inquisitor_model::finding::{FittedLine, Regressor, TestConclusion, TestRefusal};

use super::{TestFigures, slope_error, two_sided_t};
use crate::arithmetic::{self, Spread, count};
use crate::series::TooShort;

/// Fits a line. `regressor` describes x in the conclusion. If `x` and `y` differ in length, the surplus
/// values are ignored. `in_time` means that the points form a time series. In that case, correlated residuals
/// widen the standard errors.
///
/// # Errors
/// When there are fewer than three points, or x does not vary.
pub fn line(
    x: &[f64],
    y: &[f64],
    in_time: bool,
    regressor: Regressor,
    alpha: f64,
) -> Result<TestFigures, TestRefusal> {
    let n = x.len().min(y.len());
    let x = &x[..n];
    let y = &y[..n];
    if n < 3 {
        return Err(TestRefusal::TooFewPoints { points: n });
    }
    let (Some(sx), Some(sy)) = (Spread::of(x), Spread::of(y)) else {
        return Err(TestRefusal::TooFewPoints { points: n });
    };
    if sx.squares <= 0.0 {
        return Err(TestRefusal::ConstantRegressor { x: regressor });
    }
    let products = arithmetic::sum(x.iter().zip(y).map(|(x, y)| (x - sx.mean) * (y - sy.mean)));
    let slope = products / sx.squares;
    let intercept = sy.mean - slope * sx.mean;
    let rest: Vec<f64> = x.iter().zip(y).map(|(x, y)| (y - sy.mean) - slope * (x - sx.mean)).collect();
    let residuals = arithmetic::sum(rest.iter().map(|e| e * e));
    let free = count(n - 2);
    let variance = residuals / free;
    // If y does not vary, a slope of zero fits the points exactly, so R² is 1.
    let r_squared = if sy.squares > 0.0 { (1.0 - residuals / sy.squares).max(0.0) } else { 1.0 };
    let line = FittedLine { x: regressor, intercept, slope, r_squared };
    let widened = match slope_error(x, &rest, in_time) {
        Ok(widened) => widened,
        // The line itself is valid; only its uncertainty is unknown.
        Err(TooShort) => {
            let figures =
                [("slope", slope), ("intercept", intercept), ("r_squared", r_squared), ("n", count(n))];
            return Ok(TestFigures {
                figures: figures.map(|(name, figure)| (name.to_owned(), figure)).to_vec(),
                conclusion: TestConclusion::LineWithoutInterval { line },
            });
        }
    };
    let (widened, df) = widened.unwrap_or((1.0, free));
    let slope_error = widened * (variance / sx.squares).sqrt();
    let intercept_error = widened * (variance * (1.0 / count(n) + sx.mean * sx.mean / sx.squares)).sqrt();
    // A line without residuals has an infinite t, which is represented by the largest finite number.
    let t = if slope == 0.0 { 0.0 } else { (slope / slope_error).clamp(-f64::MAX, f64::MAX) };
    let p = two_sided_t(t, df)?;
    Ok(TestFigures {
        figures: [
            ("slope", slope),
            ("slope_standard_error", slope_error),
            ("intercept", intercept),
            ("intercept_standard_error", intercept_error),
            ("r_squared", r_squared),
            ("residual_standard_deviation", variance.sqrt()),
            ("df", df),
            ("t", t),
            ("p_value", p),
            ("n", count(n)),
        ]
        .map(|(name, figure)| (name.to_owned(), figure))
        .to_vec(),
        conclusion: TestConclusion::Line { significant: p < alpha, line, p_value: p, alpha },
    })
}
