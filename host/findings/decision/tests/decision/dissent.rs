//! Tests that a finding on a consensus names any instrument whose readings differ from those of the others.

use inquisitor_decision::{Draft, conclude};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{Derived, Method, Requirement, Subject};
use inquisitor_model::finding::{InstrumentReading, JudgedReading, Reason, SubjectReason, Verdict, Withheld};
use inquisitor_model::reading::{Observed, Series};
use inquisitor_values::TimeSpan;

use crate::common::{
    START, agreement, cold_chain, noise, of_series, plan, storage, subject_reasons, temperatures, why,
};

const MINUTE: TimeSpan = TimeSpan::MINUTE;

/// Returns a logger with a reading every `interval` minutes, from minute `first` to the end of the twelfth
/// hour.
fn logger(id: &str, first: u64, interval: u64, course: impl Fn(u64) -> f64) -> Observed {
    let minutes: Vec<u64> = (0..).map(|i| first + i * interval).take_while(|minute| *minute <= 720).collect();
    let mut series = temperatures(&minutes.iter().map(|minute| course(*minute)).collect::<Vec<_>>(), 0.17);
    series.times = minutes.iter().map(|minute| START + *minute * MINUTE).collect();
    of_series(id, series)
}

fn consensus(observed: &[Observed], max_faulty: u32, change: impl Fn(&mut Plan)) -> Draft {
    let ids: Vec<&str> = observed.iter().map(|one| one.instrument.as_str()).collect();
    let mut plan = plan(&ids);
    plan.arbitration.max_faulty = max_faulty;
    plan.requirements = vec![Requirement { allow: Vec::new(), ..storage(Subject::Consensus) }];
    change(&mut plan);
    conclude(&plan, observed, &[])
}

/// Returns the temperature at `minute`: 15 °C in the seventh hour, and 5 °C at all other times.
fn warmed(minute: u64) -> f64 {
    if (360..420).contains(&minute) { 15.0 } else { 5.0 }
}

fn steady(_: u64) -> f64 {
    5.0
}

#[test]
fn one_of_three_is_outvoted_and_named() {
    let observed = [logger("a", 0, 5, steady), logger("b", 0, 5, steady), logger("c", 0, 5, warmed)];
    let finding = consensus(&observed, 1, |_| {});
    assert_eq!(finding.verdict, Verdict::Verified);
    let reading = JudgedReading { value: 15.0, at: Some(START + 360 * MINUTE) };
    let readings = vec![InstrumentReading { instrument: "c".into(), reading }];
    assert_eq!(subject_reasons(&finding), [SubjectReason::Outvoted { readings }]);
}

#[test]
fn no_method_outvotes_where_none_may_be_faulty() {
    let hot = |_| 15.0;
    let mut observed: Vec<Observed> = ["a", "b", "c"].map(|id| logger(id, 0, 5, steady)).into();
    observed.extend(["d", "e"].map(|id| logger(id, 0, 5, hot)));
    for method in [Method::Median, Method::Huber, Method::WeightedMean, Method::MandelPaule] {
        let finding = consensus(&observed, 0, |plan| plan.arbitration.method = method);
        assert_eq!(finding.verdict, Verdict::Inconclusive, "{method:?}: {}", why(&finding));
    }
}

#[test]
fn readings_of_one_moment_do_not_average_an_excursion_away() {
    let whole = |minute: u64| if minute < 60 { 15.0 } else { 5.0 };
    let mut without_times = logger("a", 0, 5, whole);
    without_times.observation.series[0].times.clear();
    let finding = consensus(std::slice::from_ref(&without_times), 0, |_| {});
    assert_eq!(finding.verdict, Verdict::Inconclusive, "{}", why(&finding));
    let believed = consensus(&[without_times], 0, |plan| {
        plan.requirements.clear();
        plan.belief = Some(cold_chain());
    });
    assert_eq!(believed.verdict, Verdict::Inconclusive, "{}", why(&believed));
    let Reason::StateWithheld { cause: Withheld::Dissent { readings, .. } } = &believed.reasons_details[0]
    else {
        panic!("{}", why(&believed))
    };
    assert_eq!((readings[0].instrument.as_str(), readings[0].value), ("a", 15.0));
}

#[test]
fn things_that_were_read_at_one_moment_conform_one_by_one() {
    // Each reading is one vial, measured on arrival. Half of the vials are too cold and half are too warm, so
    // none is within the limits.
    let values: Vec<f64> =
        (0..30).map(|i| if i % 2 == 0 { 0.5 } else { 9.3 } + 0.01 * f64::from(i)).collect();
    let mut vials = temperatures(&values, 0.2);
    vials.times.clear();
    for of in [Subject::EachInstrument, Subject::Consensus] {
        let finding =
            consensus(&[of_series("probe", vials.clone())], 0, |plan| plan.requirements[0].of = Some(of));
        assert_eq!(finding.verdict, Verdict::Inconclusive, "{}", why(&finding));
    }
}

#[test]
fn one_reading_each_covers_no_more_than_the_default_gap() {
    let observed = [("a", 0), ("b", 300)].map(|(id, minute)| {
        let mut series = temperatures(&[5.0], 0.17);
        series.times = vec![START + minute * MINUTE];
        of_series(id, series)
    });
    let mut plan = plan(&["a", "b"]);
    plan.requirements = vec![storage(Subject::EachInstrument)];
    assert_eq!(conclude(&plan, &observed, &[]).verdict, Verdict::Inconclusive);
}

#[test]
fn places_that_were_read_once_each_conform_at_that_moment() {
    let observed: Vec<Observed> = (0..)
        .zip(["a", "b", "c"])
        .map(|(i, id)| {
            let mut series = temperatures(&[5.0], 0.17);
            series.times.clear();
            // The steps run one after the other.
            Observed { time: START + TimeSpan::from_nanos(i * 30_000_000), ..of_series(id, series) }
        })
        .collect();
    for of in [Subject::EachInstrument, Subject::Consensus] {
        let finding = consensus(&observed, 0, |plan| plan.requirements[0].of = Some(of));
        assert_eq!(finding.verdict, Verdict::Verified, "{}", why(&finding));
    }
}

#[test]
fn an_error_of_the_instrument_moves_the_whole_course() {
    // A fridge that cycles between 5 and 8.1 °C. Its excess above 8 °C is sensitive to an error of a tenth of
    // a kelvin.
    let cycle = |error: f64| move |i: usize| 6.55 + error + 1.55 * (i as f64 / 37.0).sin();
    let values: Vec<f64> = (0..3000).map(cycle(0.0)).collect();
    let excess =
        |error| (0..3000).map(cycle(error)).map(|value| (value - 8.0).max(0.0)).sum::<f64>() / 3000.0;
    let mut plan = plan(&["a"]);
    plan.derived = vec![Derived {
        quantity: "excess".to_owned(),
        unit: "K".to_owned(),
        expression: "max(0, temperature - 8)".to_owned(),
    }];
    let finding = conclude(&plan, &[of_series("a", temperatures(&values, 0.25))], &[]);
    let result = finding.derived[0].result.as_ref().unwrap_or_else(|| panic!("{:?}", finding.derived));
    let greatest = result.monte_carlo.interval.1;
    assert!(greatest > 0.9 * excess(0.49) && greatest < 1.2 * excess(0.49), "{result:?}, {}", excess(0.49));
}

#[test]
fn a_formula_over_a_record_is_the_mean_of_its_results() {
    // The load is on for a tenth of the time, so the mean of the squares differs from the square of the mean.
    let course = |quantity: &str, unit: &str, values: Vec<f64>| Series {
        quantity: quantity.to_owned(),
        unit: unit.to_owned(),
        ..temperatures(&values, 0.01)
    };
    let mut on = noise(1);
    let current: Vec<f64> =
        (0..1000).map(|_| if on.next().is_some_and(|p| p < 0.1) { 10.0 } else { 0.0 }).collect();
    let mut plan = plan(&["a", "b"]);
    plan.derived = vec![Derived {
        quantity: "power".to_owned(),
        unit: "W".to_owned(),
        expression: "current * current * resistance".to_owned(),
    }];
    let on_for = current.iter().filter(|value| **value > 0.0).count() as f64 / 1000.0;
    let observed = [
        of_series("a", course("current", "A", current)),
        of_series("b", course("resistance", "Ohm", vec![5.0; 1000])),
    ];
    let finding = conclude(&plan, &observed, &[]);
    let result = finding.derived[0].result.as_ref().unwrap();
    assert!((result.value - 500.0 * on_for).abs() < 0.5, "{result:?}");
    // One reading in ten is 500 W, so the expected uncertainty is √(0.1 · 0.9) · 500 / √1000.
    assert!((4.0..8.0).contains(&result.standard_uncertainty), "{result:?}");
}

#[test]
fn a_slower_instrument_decides_which_of_two_faster_ones_is_wrong() {
    let observed = [logger("a", 0, 1, |_| 5.0), logger("b", 0, 3, |_| 5.0), logger("c", 0, 1, |_| 7.0)];
    let finding =
        consensus(&observed, 1, |plan| plan.falsification.axioms = vec![agreement("temperature", 0.5)]);
    let excluded: Vec<usize> = finding.instruments.iter().map(|one| one.excluded).collect();
    assert_eq!(excluded, [0, 0, 721]);
}
