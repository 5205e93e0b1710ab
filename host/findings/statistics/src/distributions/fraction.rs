//! Continued fractions, by the method of Lentz (1976, Applied Optics 15, 668–671).

/// The maximum number of terms of a continued fraction or a series. The slowest case is the series of χ² at
/// its mean, which needs 20,000 terms for ten million degrees of freedom.
pub(super) const MAX_TERMS: u32 = 200_000;

/// Evaluates the continued fraction b₀ + a₁/(b₁ + a₂/(b₂ + …)), where `first` is b₀ and `term(m)` returns
/// (aₘ, bₘ). Returns NaN if it does not converge.
pub(super) fn evaluate(first: f64, term: impl Fn(f64) -> (f64, f64)) -> f64 {
    let (mut value, mut numerators, mut denominators) = (first, first, 0.0);
    for m in 1..MAX_TERMS {
        let (a, b) = term(f64::from(m));
        numerators = b + a / numerators;
        denominators = 1.0 / (b + a * denominators);
        let change = numerators * denominators;
        value *= change;
        if value.is_nan() || (change - 1.0).abs() <= f64::EPSILON {
            return value;
        }
    }
    f64::NAN
}
