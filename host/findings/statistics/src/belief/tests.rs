//! Tests of the model of a belief.

use std::collections::BTreeMap;

use inquisitor_model::units::UnitError;
use inquisitor_values::Timestamp;

use super::*;

fn cold_chain() -> Belief {
    let to = |state: &str, p: f64| BTreeMap::from([(state.to_owned(), p)]);
    Belief {
        states: vec!["compliant".to_owned(), "excursion".to_owned()],
        quantity: "temperature".to_owned(),
        ranges: BTreeMap::from([(
            "compliant".to_owned(),
            StateRange { min: Some(2.0), max: Some(8.0), unit: Some("Cel".to_owned()) },
        )]),
        transition: BTreeMap::from([
            ("compliant".to_owned(), to("excursion", 0.01)),
            ("excursion".to_owned(), to("compliant", 0.05)),
        ]),
        decide_at: 0.95,
        max_loss: None,
        per: TimeSpan::from_nanos(100),
    }
}

fn course(values: &[f64], u: f64) -> Vec<Moment> {
    (0..)
        .zip(values)
        .map(|(time, value)| Moment {
            time: Timestamp::from_nanos(time),
            value: *value,
            standard_uncertainty: u,
            degrees_of_freedom: None,
            instruments: 3,
        })
        .collect()
}

#[test]
fn the_probability_of_a_range() {
    let p = within((-1.0, 1.0), 0.0, 1.0);
    assert!((p - 0.682_689_492_137_086).abs() < 1e-10, "{p}");
    let p = within((-1.96, 1.96), 0.0, 1.0);
    assert!((p - 0.950_004_209_703_559).abs() < 1e-10, "{p}");
    let tail = within((10.0, f64::INFINITY), 0.0, 1.0);
    assert!((tail / 7.619_853_024_160_5e-24 - 1.0).abs() < 1e-9, "{tail}");
    assert_eq!(within((2.0, 8.0), 8.0, 0.0), 1.0);
}

#[test]
fn a_good_record_is_asserted() {
    let believed = believe(&cold_chain(), "Cel", &course(&[5.0; 100], 0.1), TimeSpan::ZERO).unwrap().finding;
    assert_eq!(believed.decision.as_deref(), Some("compliant"));
    assert!(believed.held_throughout > 0.99);
    assert!(believed.departures.is_empty());
}

#[test]
fn an_excursion_is_found_with_its_extreme() {
    let mut values = vec![5.0; 100];
    values[40] = 9.0;
    values[41] = 12.0;
    values[42] = 10.0;
    let believed = believe(&cold_chain(), "Cel", &course(&values, 0.1), TimeSpan::ZERO).unwrap().finding;
    assert_eq!(believed.decision.as_deref(), Some("excursion"));
    assert!(believed.held_throughout < 1e-6);
    assert_eq!(believed.departures.len(), 1);
    let departure = &believed.departures[0];
    assert_eq!((departure.from.as_nanos(), departure.until.as_nanos(), departure.extreme), (40, 42, 12.0));
}

#[test]
fn what_is_not_sure_is_not_decided() {
    // The value lies exactly on the limit, so both states are equally likely at that moment.
    let believed = believe(&cold_chain(), "Cel", &course(&[8.0], 0.5), TimeSpan::ZERO).unwrap().finding;
    assert_eq!(believed.decision, None);
    assert!((believed.held_throughout - 0.5).abs() < 1e-9);
}

#[test]
fn a_single_estimate_gives_its_own_probability() {
    let believed = believe(&cold_chain(), "K", &course(&[278.15], 1.0), TimeSpan::ZERO).unwrap().finding;
    let expected = within((275.15, 281.15), 278.15, 1.0);
    assert!((believed.held_throughout - expected).abs() < 1e-9);
    assert!((believed.final_probabilities[0].1 - expected).abs() < 1e-9);
}

#[test]
fn forwards_and_backwards_agree_with_the_sum_over_all_paths() {
    let belief = cold_chain();
    let model = Model::new(&belief, "Cel").unwrap();
    let course = course(&[5.0, 8.2, 7.9, 8.4, 6.0], 0.3);
    let n = course.len();
    let emissions: Vec<Vec<f64>> =
        course.iter().map(|moment| model.emissions(moment, 0.0, f64::INFINITY)).collect();
    let transitions = model.transitions(&course);
    let mut total = 0.0;
    let mut held = 0.0;
    let mut marginals = vec![[0.0; 2]; n];
    for path in 0..1_usize << n {
        let state = |t: usize| path >> t & 1;
        let mut p = 0.5 * emissions[0][state(0)];
        for t in 1..n {
            p *= transitions[t - 1][state(t - 1)][state(t)] * emissions[t][state(t)];
        }
        total += p;
        held += if path == 0 { p } else { 0.0 };
        for (t, marginal) in marginals.iter_mut().enumerate() {
            marginal[state(t)] += p;
        }
    }
    let mut smoothed = vec![vec![0.0; 2]; n];
    assert!((run(&transitions, &emissions, &mut smoothed) - held / total).abs() < 1e-12);
    for (smoothed, marginal) in smoothed.iter().zip(marginals) {
        assert!((smoothed[1] - marginal[1] / total).abs() < 1e-12);
    }
}

#[test]
fn one_error_holds_for_the_whole_record() {
    // The expected probability is Φ((8 − 7.85)/0.17), however many readings there are.
    for n in [1, 10, 1000] {
        let believed =
            believe(&cold_chain(), "Cel", &course(&vec![7.85; n], 0.17), TimeSpan::ZERO).unwrap().finding;
        assert!((believed.held_throughout - 0.811).abs() < 0.004, "{n}: {}", believed.held_throughout);
        assert_eq!(believed.decision, None);
    }
}

#[test]
fn transitions_count_time_and_not_moments() {
    let model = Model::new(&cold_chain(), "Cel").unwrap();
    let whole = model.over(TimeSpan::from_nanos(100));
    assert!((whole[0][1] - 0.01).abs() < 1e-3, "{whole:?}");
    let half = model.over(TimeSpan::from_nanos(50));
    let twice = half[0][0] * half[0][1] + half[0][1] * half[1][1];
    assert!((twice - whole[0][1]).abs() < 1e-9);
}

#[test]
fn without_transitions_an_excursion_is_one_all_the_same() {
    let belief = Belief { transition: BTreeMap::new(), ..cold_chain() };
    let mut values = vec![5.0; 100];
    values[40..50].fill(12.0);
    let believed = believe(&belief, "Cel", &course(&values, 0.1), TimeSpan::ZERO).unwrap().finding;
    assert_eq!(believed.decision.as_deref(), Some("excursion"));
}

#[test]
fn time_that_nobody_saw_is_not_known_to_be_good() {
    let believed =
        believe(&cold_chain(), "Cel", &course(&[5.0; 100], 0.1), TimeSpan::NANOSECOND).unwrap().finding;
    assert_eq!(believed.decision, None);
}

#[test]
fn a_model_that_is_none_is_refused() {
    let mut belief = cold_chain();
    belief.transition.insert("compliant".to_owned(), BTreeMap::from([("excursion".to_owned(), 1.5)]));
    let state = "compliant".to_owned();
    assert_eq!(
        believe(&belief, "Cel", &[], TimeSpan::ZERO),
        Err(InvalidBelief::NotProbabilities { state: state.clone() })
    );
    let error = UnitError::NotComparable { from: "Cel".to_owned(), to: "m".to_owned() };
    assert_eq!(
        believe(&cold_chain(), "m", &[], TimeSpan::ZERO),
        Err(InvalidBelief::RangeInWrongUnit { state, error })
    );
}
