//! The means of groups with their confidence intervals, and the largest difference between two of them.

use inquisitor_model::finding::{TestConclusion, TestRefusal};

use super::{NamedValues, TestFigures, critical_t};
use crate::arithmetic::{self, Spread, count};

/// Compares the means of one or more groups. Each mean gets a Student confidence interval of level 1 − alpha.
/// The largest difference gets a Welch interval, with a Bonferroni correction because it was chosen among all
/// pairs.
///
/// # Errors
/// When there is no group, or a group has fewer than two values.
pub fn compare(groups: &[NamedValues], alpha: f64) -> Result<TestFigures, TestRefusal> {
    if groups.is_empty() {
        return Err(TestRefusal::NoGroups);
    }
    let mut figures = Vec::with_capacity(5 * groups.len() + 3);
    let mut means = Vec::with_capacity(groups.len());
    for group in groups {
        let error = group.standard_error()?;
        let n = count(group.values.len());
        let mean = arithmetic::mean(&group.values).unwrap_or(f64::NAN);
        let deviation = Spread::of(&group.values).and_then(|spread| spread.variance()).unwrap_or(0.0).sqrt();
        let half = critical_t(alpha, error.degrees_of_freedom)? * error.standard;
        let name = &group.name;
        figures.extend([
            (format!("n({name})"), n),
            (format!("mean({name})"), mean),
            (format!("standard_deviation({name})"), deviation),
            (format!("lower({name})"), mean - half),
            (format!("upper({name})"), mean + half),
        ]);
        means.push((mean, error));
    }
    let by_mean = |a: &usize, b: &usize| f64::total_cmp(&means[*a].0, &means[*b].0);
    let lowest = (0..means.len()).min_by(by_mean).unwrap_or(0);
    let highest = (0..means.len()).max_by(by_mean).unwrap_or(0);
    if lowest == highest {
        let conclusion = TestConclusion::Mean { group: groups[0].name.clone(), mean: means[0].0 };
        return Ok(TestFigures { figures, conclusion });
    }
    let ((high, of_high), (low, of_low)) = (means[highest], means[lowest]);
    let difference = high - low;
    let pairs = count(groups.len()) * count(groups.len() - 1) / 2.0;
    let error = of_high.and(of_low);
    let half = if error.standard > 0.0 {
        critical_t(alpha / pairs, error.degrees_of_freedom)? * error.standard
    } else {
        0.0
    };
    figures.extend([
        ("largest_difference".to_owned(), difference),
        ("lower".to_owned(), difference - half),
        ("upper".to_owned(), difference + half),
    ]);
    let conclusion = TestConclusion::LargestDifference {
        significant: difference - half > 0.0,
        highest: groups[highest].name.clone(),
        lowest: groups[lowest].name.clone(),
        difference,
        lower: difference - half,
        upper: difference + half,
        alpha,
    };
    Ok(TestFigures { figures, conclusion })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn intervals_of_means() {
        let groups = [
            NamedValues { name: "a".to_owned(), values: vec![1.0, 2.0, 3.0], in_time: false },
            NamedValues { name: "b".to_owned(), values: vec![11.0, 12.0, 13.0], in_time: false },
        ];
        let result = compare(&groups, 0.05).unwrap();
        let figure = |name: &str| result.figures.iter().find(|(known, _)| known == name).unwrap().1;
        // t(0.975, 2) = 4.302653, s/√3 = 0.577350.
        assert!((figure("upper(a)") - (2.0 + 4.302_652_73 * 0.577_350_269)).abs() < 1e-7);
        assert_eq!(figure("largest_difference"), 10.0);
        assert!(figure("lower") > 0.0);
        assert!(matches!(result.conclusion, TestConclusion::LargestDifference { significant: true, .. }));
    }
}
