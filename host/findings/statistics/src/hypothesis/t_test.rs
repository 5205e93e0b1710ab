//! Student's and Welch's t-tests.
//!
//! W. S. Gosset ("Student") 1908, Biometrika 6, 1–25; B. L. Welch 1947, Biometrika 34, 28–35, with the
//! degrees of freedom of Welch and Satterthwaite. All p-values are two-sided. Autocorrelated readings count
//! as a smaller number of independent readings ([`crate::series`]).

use inquisitor_model::finding::{TestConclusion, TestRefusal, TestedMean, TestedValues};

use super::{NamedValues, TestFigures, critical_t, standard_error, two_sided_t};
use crate::arithmetic::{self, Squared, count};
use crate::coverage::Uncertainty;

/// Tests whether the mean of a group equals `mu`.
///
/// # Errors
/// When there are fewer than two values, or all are equal.
pub fn one_sample(group: &NamedValues, mu: f64, alpha: f64) -> Result<TestFigures, TestRefusal> {
    let mean = arithmetic::mean(&group.values).unwrap_or(f64::NAN);
    let error = group.standard_error()?;
    test(&Difference {
        estimate: mean,
        against: mu,
        error: error.standard,
        df: error.degrees_of_freedom,
        of: TestedMean::Group { group: group.name.clone() },
        extra: vec![("n", count(group.values.len())), ("mean", mean)],
        alpha,
    })
}

/// Tests whether the difference between the means of two independent groups differs from `mu`. Uses Welch's
/// test, or Student's test if the variances are assumed to be equal.
///
/// # Errors
/// When a group has fewer than two values, or all values of both are equal.
pub fn two_samples(
    a: &NamedValues,
    b: &NamedValues,
    mu: f64,
    equal_variance: bool,
    alpha: f64,
) -> Result<TestFigures, TestRefusal> {
    let ea = a.standard_error()?;
    let eb = b.standard_error()?;
    let mean = |group: &NamedValues| arithmetic::mean(&group.values).unwrap_or(f64::NAN);
    let na = count(a.values.len());
    let nb = count(b.values.len());
    // Pool the variances only if the readings are independent, because pooling assumes that.
    let error = if equal_variance && a.is_independent() && b.is_independent() {
        let squares = ea.standard.squared() * na * (na - 1.0) + eb.standard.squared() * nb * (nb - 1.0);
        let free = na + nb - 2.0;
        Uncertainty { standard: (squares / free * (1.0 / na + 1.0 / nb)).sqrt(), degrees_of_freedom: free }
    } else {
        ea.and(eb)
    };
    test(&Difference {
        estimate: mean(a) - mean(b),
        against: mu,
        error: error.standard,
        df: error.degrees_of_freedom,
        of: TestedMean::Difference { first: a.name.clone(), second: b.name.clone() },
        extra: vec![("mean_a", mean(a)), ("mean_b", mean(b))],
        alpha,
    })
}

/// Tests whether the mean difference of the pairs differs from `mu`.
///
/// # Errors
/// When there are fewer than two pairs, or all pairs have the same difference.
pub fn paired(a: &[f64], b: &[f64], in_time: bool, mu: f64, alpha: f64) -> Result<TestFigures, TestRefusal> {
    let values: Vec<f64> = a.iter().zip(b).map(|(a, b)| a - b).collect();
    let error = standard_error(&values, in_time, TestedValues::Pairs)?;
    test(&Difference {
        estimate: arithmetic::mean(&values).unwrap_or(f64::NAN),
        against: mu,
        error: error.standard,
        df: error.degrees_of_freedom,
        of: TestedMean::Pairs,
        extra: vec![("pairs", count(values.len()))],
        alpha,
    })
}

struct Difference {
    estimate: f64,
    against: f64,
    error: f64,
    df: f64,
    of: TestedMean,
    extra: Vec<(&'static str, f64)>,
    alpha: f64,
}

fn test(one: &Difference) -> Result<TestFigures, TestRefusal> {
    if one.error <= 0.0 || !one.df.is_finite() {
        return Err(TestRefusal::NoScatter);
    }
    let t = (one.estimate - one.against) / one.error;
    let p = two_sided_t(t, one.df)?;
    let half = critical_t(one.alpha, one.df)? * one.error;
    let mut figures =
        vec![("t", t), ("df", one.df), ("p_value", p), ("difference", one.estimate - one.against)];
    figures.extend([
        ("standard_error", one.error),
        ("lower", one.estimate - half),
        ("upper", one.estimate + half),
    ]);
    figures.extend(one.extra.iter().copied());
    Ok(TestFigures {
        figures: figures.into_iter().map(|(name, figure)| (name.to_owned(), figure)).collect(),
        conclusion: TestConclusion::TTest {
            significant: p < one.alpha,
            of: one.of.clone(),
            mu: one.against,
            t,
            df: one.df,
            p_value: p,
            alpha: one.alpha,
        },
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn named(name: &str, values: &[f64]) -> NamedValues {
        NamedValues { name: name.to_owned(), values: values.to_vec(), in_time: false }
    }

    fn figure(result: &TestFigures, name: &str) -> f64 {
        result.figures.iter().find(|(known, _)| known == name).unwrap().1
    }

    /// Student's own example of 1908: additional hours of sleep under two drugs, ten patients.
    const DRUG_1: [f64; 10] = [0.7, -1.6, -0.2, -1.2, -0.1, 3.4, 3.7, 0.8, 0.0, 2.0];
    const DRUG_2: [f64; 10] = [1.9, 0.8, 1.1, 0.1, -0.1, 4.4, 5.5, 1.6, 4.6, 3.4];

    #[test]
    fn the_sleep_of_ten_patients() {
        // The expected values are those that the documentation of R gives for these data.
        let paired = paired(&DRUG_1, &DRUG_2, false, 0.0, 0.05).unwrap();
        assert!((figure(&paired, "t") + 4.0621).abs() < 5e-5);
        assert!((figure(&paired, "p_value") - 0.002_833).abs() < 5e-7);
        assert!((figure(&paired, "lower") + 2.459_885_8).abs() < 5e-7);
        assert!((figure(&paired, "upper") + 0.700_114_2).abs() < 5e-7);
        let welch = two_samples(&named("1", &DRUG_1), &named("2", &DRUG_2), 0.0, false, 0.05).unwrap();
        assert!((figure(&welch, "t") + 1.8608).abs() < 5e-5);
        assert!((figure(&welch, "df") - 17.776).abs() < 5e-4);
        assert!((figure(&welch, "p_value") - 0.079_39).abs() < 5e-6);
        let student = two_samples(&named("1", &DRUG_1), &named("2", &DRUG_2), 0.0, true, 0.05).unwrap();
        assert_eq!(figure(&student, "df"), 18.0);
        assert!((figure(&student, "p_value") - 0.079_19).abs() < 5e-6);
    }

    #[test]
    fn one_sample_against_a_value() {
        let result = one_sample(&named("a", &[5.1, 4.9, 5.0, 5.2]), 4.0, 0.05).unwrap();
        assert!(figure(&result, "p_value") < 0.001);
        let TestConclusion::TTest { significant, of, mu, .. } = result.conclusion else {
            panic!("{result:?}")
        };
        assert_eq!((significant, of, mu), (true, TestedMean::Group { group: "a".to_owned() }, 4.0));
    }

    #[test]
    fn without_scatter_there_is_no_test() {
        assert_eq!(one_sample(&named("a", &[1.0, 1.0]), 0.0, 0.05), Err(TestRefusal::NoScatter));
        let of = TestedValues::Group { group: "a".to_owned() };
        assert_eq!(
            one_sample(&named("a", &[1.0]), 0.0, 0.05),
            Err(TestRefusal::TooFewValues { of, values: 1 })
        );
    }
}
