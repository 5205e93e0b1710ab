//! Tests that the numbers in a finding are correct, including their period and their uncertainty.

use inquisitor_decision::conclude;
use inquisitor_manifest::spec::{Derived, Method};
use inquisitor_model::finding::{BudgetLine, Finding, Mean, NoInterval};
use inquisitor_model::reading::{Observed, Series};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use crate::common::{checked, logger, normal, of_series, plan, record, temperatures};

fn mean(finding: &Finding) -> Mean {
    finding.requirements[0].subjects[0].mean.unwrap()
}

#[test]
fn the_extremes_of_a_mapping_are_those_of_its_readings() {
    let finding = checked(
        &[logger("a", 5, &record(30, &[(3, 2, 2.5)])), logger("b", 5, &record(30, &[(9, 2, 13.0)]))],
        |_| (),
    );
    assert_eq!((finding.estimates[0].least.value, finding.estimates[0].greatest.value), (2.5, 13.0));
}

#[test]
fn the_mean_of_a_record_is_weighted_by_time_and_has_the_uncertainty_of_the_instrument() {
    let drifting: Vec<f64> = (0..3000).map(|i| 3.0 + f64::from(i) / 1000.0).collect();
    let finding = checked(&[logger("a", 5, &drifting)], |_| ());
    assert!((mean(&finding).value - 4.4995).abs() < 1e-9, "equal intervals give the plain average");
    for expanded in [mean(&finding).expanded_uncertainty, finding.estimates[0].expanded_uncertainty] {
        assert!((expanded.unwrap() - 1.959_964 * 0.5 / 3.0_f64.sqrt()).abs() < 1e-6);
    }
    let constant = conclude(&plan(&["a"]), &[logger("a", 5, &drifting)], &[]);
    assert_eq!(constant.estimates[0].no_interval_detail, Some(NoInterval::RecordTooShort));

    // The three readings have weights of 10, 15 and 20 minutes.
    let uneven = checked(&[logger("a", 10, &[3.0, 6.0, f64::NAN, 7.5])], |_| ());
    assert!((mean(&uneven).value - 6.0).abs() < 1e-9, "{:?}", mean(&uneven));
}

#[test]
fn every_temperature_has_a_mean_kinetic_temperature() {
    // −10000 K / ln((exp(−10000 / 278.15) + exp(−10000 / 298.15)) / 2)
    let finding = checked(&[logger("a", 10, &record(100, &[(50, 50, 25.0)]))], |_| ());
    assert!((mean(&finding).kinetic_temperature.unwrap() - 19.697).abs() < 1e-3, "{:?}", mean(&finding));
}

#[test]
fn tau_squared_is_the_one_in_the_weights() {
    let laboratories =
        [("a", 2.893, 0.02), ("b", 2.936, 0.0125), ("c", 3.13, 0.06), ("d", 2.96, 0.033), ("e", 3.0, 0.05)];
    let observed = laboratories.map(|(id, value, u)| of_series(id, temperatures(&[value], u)));
    for method in [Method::MandelPaule, Method::DersimonianLaird] {
        let mut plan = plan(&laboratories.map(|(id, ..)| id));
        plan.arbitration.method = method;
        let estimate = conclude(&plan, &observed, &[]).estimates[0].clone();
        let tau_squared = estimate.heterogeneity.unwrap().tau_squared;
        let precisions = laboratories.map(|(_, _, u)| 1.0 / (u * u + tau_squared));
        let weight = precisions[0] / precisions.iter().sum::<f64>();
        assert!((estimate.contributions[0].weight - weight).abs() < 1e-9, "{method:?}");
    }
}

fn combined(budget: &[BudgetLine]) -> f64 {
    budget.iter().map(|line| line.standard_uncertainty.powi(2).copysign(line.share)).sum::<f64>().sqrt()
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::with_cases(200) })]

    #[test]
    #[ignore = "slow: draws hundreds of findings"]
    fn a_budget_combines_to_its_uncertainty(
        instruments in prop::collection::vec((4.5..5.5_f64, prop_oneof![4 => 0.01..0.5_f64, 1 => Just(f64::NAN)]), 1..25),
        readings in prop_oneof![Just(1), Just(4), Just(60)],
        method in prop::sample::select(vec![Method::MandelPaule, Method::WeightedMean, Method::Median, Method::Huber, Method::Marzullo]),
        is_derived in prop::bool::weighted(0.1),
    ) {
        let ids: Vec<String> = (0..instruments.len()).map(|i| format!("i{i}")).collect();
        let observed: Vec<Observed> = (0..).zip(&ids).zip(&instruments).map(|((seed, id), (level, uncertainty))| {
            let values: Vec<f64> = normal(seed).take(readings).map(|noise| level + 0.1 * noise).collect();
            let mut one = of_series(id, temperatures(&values, *uncertainty));
            one.observation.series.push(Series { quantity: "other".to_owned(), ..one.observation.series[0].clone() });
            one
        }).collect();
        let mut plan = plan(&ids.iter().map(String::as_str).collect::<Vec<_>>());
        plan.arbitration.method = method;
        let sum = Derived { quantity: "sum".to_owned(), unit: "K".to_owned(), expression: "temperature + other".to_owned() };
        plan.derived.extend(is_derived.then_some(sum));
        let finding = conclude(&plan, &observed, &[]);
        let estimates = finding.estimates.iter().filter_map(|one| Some((one.standard_uncertainty?, &one.budget)));
        let results = finding.derived.iter().filter_map(|one| one.result.as_ref());
        for (uncertainty, budget) in estimates.chain(results.map(|one| (one.standard_uncertainty, &one.budget))) {
            prop_assert!((combined(budget) / uncertainty - 1.0).abs() < 1e-5, "{uncertainty}: {budget:?}");
        }
    }
}
