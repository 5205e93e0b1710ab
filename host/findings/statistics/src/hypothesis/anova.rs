//! One-way analysis of variance: tests whether groups have the same mean.
//!
//! Sums of squares are taken about the group means and the grand mean in two passes. A common value is
//! subtracted first, so that leading digits which all values share cost no precision. The results match
//! NIST's certified values to at least nine digits.

use inquisitor_model::finding::{TestConclusion, TestRefusal};

use super::{NamedValues, TestFigures, checked};
use crate::arithmetic::{self, Spread, Squared, count};
use crate::distributions::fisher_tail;

/// Compares the means of two or more groups.
///
/// # Errors
/// When there are fewer than two groups, one is empty, no group has more than one value, or all values in each
/// group are equal.
pub fn one_way(groups: &[NamedValues], alpha: f64) -> Result<TestFigures, TestRefusal> {
    if groups.len() < 2 {
        return Err(TestRefusal::TooFewGroupsForAnova { groups: groups.len() });
    }
    if groups.iter().any(|group| group.in_time && group.values.len() > 1 && !group.is_independent()) {
        return with_memory(groups, alpha);
    }
    let origin = groups.iter().find_map(|group| group.values.first()).copied().unwrap_or(0.0);
    let spreads = groups
        .iter()
        .map(|group| {
            let shifted: Vec<f64> = group.values.iter().map(|value| value - origin).collect();
            Spread::of(&shifted).ok_or_else(|| TestRefusal::EmptyGroup { group: group.name.clone() })
        })
        .collect::<Result<Vec<Spread>, TestRefusal>>()?;
    let total: usize = spreads.iter().map(|spread| spread.n).sum();
    let df_between = count(groups.len() - 1);
    let df_within = count(total - groups.len());
    if df_within < 1.0 {
        return Err(TestRefusal::NoRepeatedReadings);
    }
    let grand = arithmetic::sum(spreads.iter().map(|s| s.mean * count(s.n))) / count(total);
    let ss_between = arithmetic::sum(spreads.iter().map(|s| count(s.n) * (s.mean - grand).squared()));
    let ss_within = arithmetic::sum(spreads.iter().map(|s| s.squares));
    if ss_within <= 0.0 {
        return Err(TestRefusal::NoScatterWithinGroups);
    }
    let ms_between = ss_between / df_between;
    let ms_within = ss_within / df_within;
    let f = ms_between / ms_within;
    let p = fisher_tail(f, checked(df_between)?, checked(df_within)?);
    let figures = [
        ("df_between", df_between),
        ("df_within", df_within),
        ("ss_between", ss_between),
        ("ss_within", ss_within),
        ("ms_between", ms_between),
        ("ms_within", ms_within),
        ("f", f),
        ("p_value", p),
        ("r_squared", ss_between / (ss_between + ss_within)),
        ("residual_standard_deviation", ms_within.sqrt()),
    ];
    Ok(TestFigures {
        figures: figures.map(|(name, figure)| (name.to_owned(), figure)).to_vec(),
        conclusion: TestConclusion::Anova {
            significant: p < alpha,
            f,
            df_between,
            df_within,
            p_value: p,
            alpha,
        },
    })
}

/// Runs Welch's test for means with unequal uncertainties. It is used for readings that are correlated in
/// time (B. L. Welch 1951, "On the comparison of several mean values", Biometrika 38, 330–336).
fn with_memory(groups: &[NamedValues], alpha: f64) -> Result<TestFigures, TestRefusal> {
    let errors = groups.iter().map(NamedValues::standard_error).collect::<Result<Vec<_>, _>>()?;
    let means: Vec<f64> = groups.iter().filter_map(|group| arithmetic::mean(&group.values)).collect();
    let weights: Vec<f64> = errors.iter().map(|error| 1.0 / error.standard.squared()).collect();
    let total = arithmetic::sum(weights.iter().copied());
    let mean = arithmetic::sum(weights.iter().zip(&means).map(|(w, mean)| w * mean)) / total;
    let k = count(groups.len());
    let lack = weights.iter().zip(&errors).map(|(w, e)| (1.0 - w / total).squared() / e.degrees_of_freedom);
    let lack = arithmetic::sum(lack);
    let between = arithmetic::sum(weights.iter().zip(&means).map(|(w, one)| w * (one - mean).squared()));
    let f = between / (k - 1.0) / (1.0 + 2.0 * (k - 2.0) / (k * k - 1.0) * lack);
    let df_within = (k * k - 1.0) / (3.0 * lack);
    let p = fisher_tail(f, checked(k - 1.0)?, checked(df_within)?);
    Ok(TestFigures {
        figures: [("df_between", k - 1.0), ("df_within", df_within), ("f", f), ("p_value", p)]
            .map(|(name, figure)| (name.to_owned(), figure))
            .to_vec(),
        conclusion: TestConclusion::WelchAnova {
            significant: p < alpha,
            f,
            df_between: k - 1.0,
            df_within,
            p_value: p,
            alpha,
        },
    })
}
