//! The peak-to-peak value, the RMS and the rise time of waveforms whose true figures are known.

use std::f64::consts::TAU;

use inquisitor_decision::check_formula;
use inquisitor_model::finding::{Decision, FormulaError, Verdict};
use inquisitor_model::reading::{Observation, SAMPLE_INTERVAL, Series, Value};

use crate::common::bench::{Procedure, U, between};
use crate::common::{START, normal, temperatures, why};

const INTERVAL: f64 = 0.25e-9;

/// A capture whose samples are too close for their times to tell them apart.
fn capture(values: &[f64]) -> Option<Observation> {
    let series = Series {
        quantity: "voltage".to_owned(),
        unit: "V".to_owned(),
        times: vec![START; values.len()],
        attributes: [(SAMPLE_INTERVAL.to_owned(), Value::Number(INTERVAL))].into(),
        ..temperatures(values, U)
    };
    Some(Observation { readings: Vec::new(), series: vec![series] })
}

/// Returns the result of a formula with its expanded uncertainty.
fn result(expression: &str, unit: &str, values: &[f64]) -> (f64, f64) {
    let mut bench = Procedure::new(&["scope"]);
    let finding =
        bench.step("capture", "scope", true, false, capture(values)).derive("it", unit, expression).finding();
    let result = finding.derived[0].result.as_ref().unwrap_or_else(|| panic!("{:?}", finding.derived));
    (result.value, result.expanded_uncertainty)
}

/// The response of a low-pass filter to a step of 1 V. Its rise time is ln 9 times `tau`, which is in samples.
fn step_response(tau: f64) -> Vec<f64> {
    (-1000..3000).map(|at| 1.0 - (-f64::from(at.max(0)) / tau).exp()).collect()
}

#[test]
fn a_sine_has_its_known_figures_and_many_samples_do_not_average_out_the_accuracy() {
    let sine: Vec<f64> = (0..100_000).map(|at| 2.0 * (TAU * f64::from(at) / 1000.0).sin()).collect();
    let (rms, expanded) = result("rms(voltage)", "V", &sine);
    assert!((rms - 2.0_f64.sqrt()).abs() < 1e-9 && (expanded - 1.96 * U).abs() < 1e-6, "{rms} {expanded}");
    let (span, expanded) = result("peak_to_peak(scope.voltage)", "mV", &sine);
    assert!((span - 4000.0).abs() < 1e-6 && (expanded - 3.92).abs() < 1e-3, "{span} {expanded}");
}

#[test]
#[ignore = "slow: simulates 60 waveforms"]
fn the_interval_of_a_rise_time_covers_the_true_one() {
    let mut covered = 0;
    for seed in 0..60 {
        let tau = [0.2, 3.0, 40.0, 200.0][seed % 4];
        let noise = [0.0, 0.003, 0.02][seed % 3];
        let values: Vec<f64> = step_response(tau)
            .into_iter()
            .zip(normal(seed as u64))
            .map(|(value, z)| value + noise * z)
            .collect();
        let (measured, expanded) = result("rise_time(voltage)", "ns", &values);
        let truth = 9.0_f64.ln() * tau * 0.25;
        assert!(expanded < 0.3 + 0.4 * truth, "seed {seed}: {measured} ± {expanded} is too wide for {truth}");
        covered += usize::from((measured - truth).abs() <= expanded);
    }
    assert!(covered >= 57, "{covered}");
}

#[test]
fn an_overshoot_does_not_move_the_top() {
    let mut ramp: Vec<f64> = (-500..1000).map(|at| (f64::from(at) / 100.0).clamp(0.0, 1.0)).collect();
    ramp[601..610].fill(1.4);
    assert!((result("rise_time(voltage)", "ns", &ramp).0 - 20.0).abs() < 0.01);
}

#[test]
fn each_point_is_judged_by_its_own_waveform() {
    let mut clipped = step_response(10.0);
    clipped[2000] = 9.9e37;
    let falling: Vec<f64> = step_response(10.0).into_iter().rev().collect();
    let mut bench = Procedure::new(&["scope"]);
    for values in [step_response(10.0), step_response(100.0), clipped, falling] {
        bench.point("sweep", "setpoint", 1.0).step("capture", "scope", true, false, capture(&values));
    }
    let finding =
        bench.derive("rise", "ns", "rise_time(voltage)").require(between("rise", 0.0, 10.0)).finding();
    let decisions = Vec::from_iter(finding.points.iter().map(|point| point.checks[0].decision));
    assert_eq!(
        decisions,
        [Decision::Conforms, Decision::DoesNotConform, Decision::Undecided, Decision::Undecided]
    );
}

#[test]
fn a_requirement_on_a_figure_needs_no_points() {
    for (max, verdict) in [(1.1, Verdict::Verified), (0.9, Verdict::Falsified)] {
        let mut bench = Procedure::new(&["scope"]);
        bench.step("capture", "scope", true, false, capture(&step_response(10.0)));
        let finding =
            bench.derive("span", "V", "peak_to_peak(voltage)").require(between("span", 0.0, max)).finding();
        assert_eq!(finding.verdict, verdict, "{}", why(&finding));
    }
}

#[test]
fn samples_that_share_a_time_are_judged_one_by_one() {
    let mut bench = Procedure::new(&["scope"]);
    bench.step("capture", "scope", true, false, capture(&[1.0, 1.0, 6.0, 1.0]));
    assert_eq!(bench.require(between("voltage", 0.0, 5.0)).finding().verdict, Verdict::Falsified);
}

#[test]
fn a_figure_takes_only_a_name() {
    assert_eq!(check_formula("rms(a.b) / rms(c)").unwrap(), ["rms(a.b)", "rms(c)"]);
    for text in ["rms(a - b)", "rms(rms(a))", "rms(a, b)", "rms(a.b.c)"] {
        assert_eq!(check_formula(text), Err(FormulaError::NotAWaveform { function: "rms".to_owned() }));
    }
}
