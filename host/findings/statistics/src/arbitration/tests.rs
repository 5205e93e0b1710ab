use inquisitor_manifest::spec::Method;

use super::*;

const SEVERAL: Quorum = Quorum { listed: 3, max_faulty: 1 };

fn none_faulty(inputs: &[Input]) -> Quorum {
    Quorum { listed: inputs.len(), max_faulty: 0 }
}

fn expanded(method: Method, inputs: &[Input]) -> f64 {
    combine(method, inputs, none_faulty(inputs)).unwrap().uncertainty.expanded()
}

#[test]
fn faults_of_any_kind_count() {
    let a = Input::stated(5.0, 0.17);
    let b = Input::stated(5.1, 0.17);
    let liar = Input::stated(15.0, 0.17);
    for method in [Method::MandelPaule, Method::WeightedMean, Method::Median, Method::Marzullo] {
        let one_lies = combine(method, &[a, b, liar], SEVERAL).unwrap();
        assert!((4.9..5.2).contains(&one_lies.value), "{method:?}: {one_lies:?}");
        let one_is_silent = combine(method, &[a, b], SEVERAL).unwrap();
        assert!((one_is_silent.value - 5.05).abs() < 1e-9, "{method:?}: {one_is_silent:?}");
        assert_eq!(
            combine(method, &[a], SEVERAL),
            Err(Refusal::LostQuorum { instruments: 3, missing: 2, max_faulty: 1 })
        );
    }
    let error = combine(Method::Median, &[a, b], Quorum { listed: 2, max_faulty: 1 }).unwrap_err();
    assert_eq!(error, Refusal::TooFew { method: Method::Median, instruments: 2, max_faulty: 1, needed: 3 });
}

#[test]
fn instruments_that_agree_are_no_wider_together_than_the_widest_alone() {
    let widest = Input::stated(0.0, 0.17).uncertainty.unwrap().expanded();
    for method in [Method::MandelPaule, Method::WeightedMean, Method::DersimonianLaird, Method::Median] {
        let agreeing = expanded(method, &[Input::stated(5.0, 0.17), Input::stated(5.1, 0.17)]);
        assert!(
            agreeing <= widest + 1e-12 && agreeing >= widest / 2.0_f64.sqrt() - 1e-12,
            "{method:?} {agreeing}"
        );
        assert!(expanded(method, &[Input::stated(5.0, 0.17), Input::stated(6.0, 0.17)]) > 1.0, "{method:?}");
    }
}

#[test]
fn an_instrument_is_part_of_the_consensus_that_it_is_compared_with() {
    let inputs = [Input::stated(0.0, 1.0), Input::stated(10.0, 1.0)];
    let combined = combine(Method::WeightedMean, &inputs, none_faulty(&inputs)).unwrap();
    let difference = differences(&inputs, &combined)[0];
    assert!((difference.uncertainty.standard - 0.5_f64.sqrt()).abs() < 1e-12);
    assert!(difference.score() > 3.0);
}

#[test]
fn an_unknown_accuracy_takes_over_nothing() {
    // Two loggers state an accuracy. The third states none, and its readings have little scatter.
    let silent = Input {
        uncertainty: Some(Uncertainty { standard: 0.02, degrees_of_freedom: 99.0 }),
        ..Input::bare(7.0)
    };
    let inputs = [Input::stated(5.0, 0.17), Input::stated(5.0, 0.17), silent];
    let combined = combine(Method::MandelPaule, &inputs, none_faulty(&inputs)).unwrap();
    assert!((5.5..5.8).contains(&combined.value) && combined.uncertainty.expanded() > 1.0, "{combined:?}");
}

#[test]
fn a_shared_calibration_does_not_average_out() {
    let logger = |value| Input { shared: Some((0, 0.17)), ..Input::stated(value, 0.01) };
    let inputs = [5.0, 5.01, 4.99, 5.0].map(logger);
    let combined = combine(Method::MandelPaule, &inputs, none_faulty(&inputs)).unwrap();
    assert!((combined.uncertainty.standard - 0.17).abs() < 0.001, "{combined:?}");
    let differences = differences(&inputs, &combined);
    assert!(differences.iter().all(|d| d.uncertainty.standard < 0.011), "what they share cancels");
}

#[test]
fn nothing_is_certain_because_it_is_all_the_same() {
    for method in [Method::MandelPaule, Method::WeightedMean, Method::Median, Method::Huber] {
        let inputs = [5.0, 5.0, 5.0].map(Input::bare);
        assert_eq!(combine(method, &inputs, none_faulty(&inputs)), Err(Refusal::NoUncertainty), "{method:?}");
    }
    let frozen = Input { uncertainty: Some(Uncertainty::NONE), ..Input::bare(5.0) };
    assert_eq!(combine(Method::MandelPaule, &[frozen], none_faulty(&[frozen])), Err(Refusal::NoUncertainty));
}
