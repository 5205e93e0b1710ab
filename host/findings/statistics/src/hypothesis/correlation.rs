//! Pearson's correlation of pairs.

use inquisitor_model::finding::{TestConclusion, TestRefusal, TestedValues};

use super::{TestFigures, slope_error, two_sided_t};
use crate::arithmetic::{self, Spread, count};
use crate::series::TooShort;

/// Tests whether two quantities are linearly related. For normally distributed quantities that are unrelated,
/// t = r √((n − 2) / (1 − r²)) follows Student's t with n − 2 degrees of freedom. Surplus values of the
/// longer side are ignored. `in_time` is true if the pairs form a time series. Two time series may look
/// related only because each is autocorrelated, and t is reduced to account for that.
///
/// # Errors
/// When there are fewer than three pairs, or one side does not vary.
pub fn pearson(x: &[f64], y: &[f64], in_time: bool, alpha: f64) -> Result<TestFigures, TestRefusal> {
    let n = x.len().min(y.len());
    let x = &x[..n];
    let y = &y[..n];
    if n < 3 {
        return Err(TestRefusal::TooFewPairs { pairs: n });
    }
    let (Some(sx), Some(sy)) = (Spread::of(x), Spread::of(y)) else {
        return Err(TestRefusal::TooFewPairs { pairs: n });
    };
    if sx.squares <= 0.0 || sy.squares <= 0.0 {
        return Err(TestRefusal::ConstantSide);
    }
    let products = arithmetic::sum(x.iter().zip(y).map(|(x, y)| (x - sx.mean) * (y - sy.mean)));
    let r = (products / sx.squares.sqrt() / sy.squares.sqrt()).clamp(-1.0, 1.0);
    let slope = products / sx.squares;
    let residuals: Vec<f64> = x.iter().zip(y).map(|(x, y)| (y - sy.mean) - slope * (x - sx.mean)).collect();
    let free = count(n - 2);
    let (widened, df) = match slope_error(x, &residuals, in_time) {
        Ok(widened) => widened.unwrap_or((1.0, free)),
        Err(TooShort) => return Err(TestRefusal::Autocorrelated { of: TestedValues::Residuals }),
    };
    // A perfect line has an infinite t, which is represented by the largest finite number.
    let t = (r * (free / ((1.0 - r) * (1.0 + r))).sqrt() / widened).clamp(-f64::MAX, f64::MAX);
    let p = two_sided_t(t, df)?;
    Ok(TestFigures {
        figures: [("r", r), ("n", count(n)), ("t", t), ("df", df), ("p_value", p), ("r_squared", r * r)]
            .map(|(name, figure)| (name.to_owned(), figure))
            .to_vec(),
        conclusion: TestConclusion::Correlation { significant: p < alpha, r, pairs: n, p_value: p, alpha },
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn anscombe() {
        // F. J. Anscombe 1973, "Graphs in statistical analysis", The American Statistician 27, 17–21: first set, r = 0.816.
        let x = [10.0, 8.0, 13.0, 9.0, 11.0, 14.0, 6.0, 4.0, 12.0, 7.0, 5.0];
        let y = [8.04, 6.95, 7.58, 8.81, 8.33, 9.96, 7.24, 4.26, 10.84, 4.82, 5.68];
        let result = pearson(&x, &y, false, 0.05).unwrap();
        assert!((result.figures[0].1 - 0.816_420_5).abs() < 5e-8, "{}", result.figures[0].1);
        assert!((result.figures[4].1 - 0.002_17).abs() < 5e-6, "{}", result.figures[4].1);
    }

    #[test]
    fn a_line_is_perfect_and_finite() {
        let result = pearson(&[1.0, 2.0, 3.0], &[2.0, 4.0, 6.0], false, 0.05).unwrap();
        assert!((result.figures[0].1 - 1.0).abs() < 1e-15);
        assert!(result.figures.iter().all(|(_, figure)| figure.is_finite()));
        assert!(pearson(&[1.0, 1.0, 1.0], &[1.0, 2.0, 3.0], false, 0.05).is_err());
    }
}
