//! Derived quantities whose inputs were not read at the same times.

use std::ops::Range;

use inquisitor_decision::conclude;
use inquisitor_manifest::spec::Derived;
use inquisitor_model::finding::{DerivedFinding, DerivedNote, NoResult};
use inquisitor_model::reading::Series;
use inquisitor_values::TimeSpan;

use crate::common::{START, of_series, plan, temperatures};

const FIVE_MINUTES: TimeSpan = TimeSpan::from_mins(5);

/// Returns readings of a quantity every five minutes, omitting the readings whose index is in `gap`.
fn course(quantity: &str, unit: &str, gap: Range<usize>, value: impl Fn(usize) -> f64) -> Series {
    let read: Vec<usize> = (0..200).filter(|i| !gap.contains(i)).collect();
    let values: Vec<f64> = read.iter().map(|i| value(*i)).collect();
    Series {
        quantity: quantity.to_owned(),
        unit: unit.to_owned(),
        times: read.iter().map(|i| START + FIVE_MINUTES * *i as u64).collect(),
        ..temperatures(&values, 0.1)
    }
}

fn derive(expression: &str, unit: &str, courses: Vec<Series>) -> DerivedFinding {
    let ids = ["a", "b", "c"];
    let mut plan = plan(&ids[..courses.len()]);
    plan.derived = vec![Derived {
        quantity: "result".to_owned(),
        unit: unit.to_owned(),
        expression: expression.to_owned(),
    }];
    let observed: Vec<_> = ids.into_iter().zip(courses).map(|(id, one)| of_series(id, one)).collect();
    conclude(&plan, &observed, &[]).derived[0].clone()
}

/// Derives the difference between an inlet and an outlet temperature. The inlet follows a daily cycle, and
/// the outlet is always 2 K colder.
fn difference(gap: Range<usize>) -> DerivedFinding {
    let inlet = |i: usize| 20.0 + 5.0 * (i as f64 / 32.0).sin();
    let courses = vec![course("inlet", "Cel", 0..0, inlet), course("outlet", "Cel", gap, |i| inlet(i) - 2.0)];
    derive("inlet - outlet", "K", courses)
}

#[test]
fn a_gap_in_one_input_does_not_move_a_difference() {
    for gap in [0..0, 80..120, 100..200, 0..150, 20..190] {
        let finding = difference(gap.clone());
        let result = finding.result.unwrap_or_else(|| panic!("{gap:?}: {:?}", finding.refused_detail));
        assert!((result.value - 2.0).abs() < 1e-9, "{gap:?}: {result:?}");
        assert_eq!(result.notes_details.is_empty(), gap.is_empty(), "{gap:?}: {result:?}");
    }
    let notes = difference(80..120).result.unwrap().notes_details;
    let covered = TimeSpan::from_mins(13 * 60 + 10);
    let whole = TimeSpan::from_mins(16 * 60 + 35);
    assert_eq!(notes, [DerivedNote::PartOfRecord { quantity: "result".to_owned(), covered, whole }]);
}

#[test]
fn a_product_is_that_of_the_moments_at_which_both_were_read() {
    // The voltage drops to zero in the second half of the record, in which the current was not read.
    let courses = vec![
        course("voltage", "V", 0..0, |i| if i < 100 { 230.0 } else { 0.0 }),
        course("current", "A", 100..200, |_| 1.0),
    ];
    let result = derive("voltage * current", "W", courses).result.unwrap();
    assert!((result.value - 230.0).abs() < 1e-9, "{result:?}");
}

#[test]
fn what_was_read_on_different_days_is_not_combined() {
    let courses = vec![course("voltage", "V", 100..200, |_| 230.0), course("current", "A", 0..100, |_| 1.0)];
    let finding = derive("voltage * current", "W", courses);
    let quantities = vec!["voltage".to_owned(), "current".to_owned()];
    assert_eq!(finding.refused_detail, Some(NoResult::NotReadTogether { quantities }));
}

#[test]
fn a_quotient_without_a_mean_is_given_by_its_median() {
    let courses = vec![
        course("x", "V", 0..0, |_| 1.0),
        Series { uncertainties: vec![0.1], ..course("y", "V", 0..0, |_| 0.2) },
    ];
    let result = derive("x / y", "1", courses).result.unwrap();
    let (lower, upper) = result.monte_carlo.interval;
    assert!((result.value - 5.0).abs() < 0.5 && result.coverage_factor > 1.9, "{result:?}");
    assert!(result.value - result.expanded_uncertainty <= lower, "{result:?}");
    assert!(result.value + result.expanded_uncertainty >= upper, "{result:?}");
    assert_eq!(result.notes_details[0], DerivedNote::Median { quantity: "result".to_owned() });
}
