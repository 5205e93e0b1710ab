//! Charts as SVG.

use inquisitor_decision::conclude;
use inquisitor_manifest::plan::{Action, PlannedStep};
use inquisitor_manifest::spec::{ArtifactFormat, ArtifactKind, Axiom, ChartKind, Parameters};
use inquisitor_model::reading::{Observation, Value};
use inquisitor_report::{ReportError, chart, check_chart, word};
use inquisitor_values::TimeSpan;

use crate::common::{
    Case, MINUTE, START, fridge, good, interrupted, measured, reading, undecided, violated, visualization,
};

#[test]
fn charts() {
    let draw = |case: &Case, kind, parameters: &str| {
        chart(&visualization(kind, parameters), &case.input(), &case.numbers()).unwrap().svg
    };
    insta::assert_snapshot!("time_series_violated", draw(&violated(), ChartKind::TimeSeries, "{}"));
    insta::assert_snapshot!("time_series_undecided", draw(&undecided(), ChartKind::TimeSeries, "{}"));
    let case = good();
    insta::assert_snapshot!(
        "scatter_plot",
        draw(&case, ChartKind::ScatterPlot, r#"{"instruments": ["logger-b"], "title": "Second"}"#)
    );
    insta::assert_snapshot!("histogram", draw(&case, ChartKind::Histogram, r#"{"bins": 8}"#));
    let nothing = draw(&case, ChartKind::TimeSeries, r#"{"quantity": "pressure"}"#);
    insta::assert_snapshot!("nothing_to_draw", nothing);
}

/// The chart of a compliance report.
fn in_report(case: &Case) -> String {
    let page = case.text(ArtifactKind::ComplianceReport, ArtifactFormat::Html);
    page[page.find("<figure>").unwrap()..page.find("</figure>").unwrap()].to_owned()
}

#[test]
fn a_chart_labels_the_limits_and_the_peak_on_the_local_clock() {
    let svg = in_report(&fridge());
    for text in ["max 8 °C", "min 2 °C", "13 °C", "beyond a limit", "02:00", "Europe/Berlin"] {
        assert!(svg.contains(&format!(">{text}</text>")), "{text} is not in {svg}");
    }
}

#[test]
fn a_chart_shows_the_whole_period_and_what_was_not_seen() {
    let svg = in_report(&interrupted());
    assert!(svg.contains(">31 Dec 2025<") && svg.contains(">not seen<"), "{svg}");
}

#[test]
fn only_the_limits_are_red_on_a_passing_report() {
    let svg = in_report(&good());
    assert!(svg.contains("1 excluded reading"));
    assert_eq!(svg.matches("<path class=\"ink-bad\"").count(), 2);
}

#[test]
fn of_many_instruments_those_that_need_attention_are_named() {
    let mut case = good();
    let first = case.observed[0].clone();
    let planned = case.plan.instruments["logger-a"].clone();
    for number in 0..30 {
        let mut one = first.clone();
        one.instrument = format!("shelf-{number}").into();
        one.observation.series[0].values[70] =
            if number == 29 { 9.5 } else { 5.0 + f64::from(number) / 100.0 };
        one.observation.series[0].values[20] = if number == 7 { 3.0 } else { 5.0 };
        case.plan.instruments.insert(one.instrument.clone(), planned.clone());
        one.step = one.instrument.to_string();
        let action = Action::Observe {
            instrument: one.instrument.clone(),
            parameters: Parameters::new(),
            counts: true,
        };
        let step = PlannedStep { name: one.step.clone(), action, ..case.plan.steps[0].clone() };
        case.plan.steps.push(step);
        case.observed.push(one);
    }
    case.finding = word(conclude(&case.plan, &case.observed, &[]));
    let svg = in_report(&case);
    for text in [
        "shelf-29 (does not conform)",
        "shelf-7",
        "22 other instruments (conforming)",
        "10 more instruments not drawn",
    ] {
        assert!(svg.contains(&format!(">{text}</text>")), "{text} is not in {svg}");
    }
}

#[test]
fn one_quantity_against_another() {
    let mut case = good();
    for one in &mut case.observed[..2] {
        let humidity = reading("humidity", Value::Number(45.0), "%", None);
        one.observation.readings.push(humidity);
    }
    let pairs = visualization(ChartKind::ScatterPlot, r#"{"x": "humidity", "y": "temperature"}"#);
    let pairs = chart(&pairs, &case.input(), &case.numbers()).unwrap().svg;
    // Each logger read the humidity once, at the time of the first temperature.
    assert!(
        pairs.contains(">logger-a<") && pairs.contains(">logger-b<") && !pairs.contains("logger-c"),
        "{pairs}"
    );
}

#[test]
fn degrees_of_equivalence() {
    let case = measured();
    let draw = |parameters: &str| {
        let wanted = visualization(ChartKind::Equivalence, parameters);
        chart(&wanted, &case.input(), &case.numbers()).unwrap().svg
    };
    let all = draw("{}");
    insta::assert_snapshot!("equivalence", all);
    assert!(all.contains("differs from it by more"), "what stands apart is said, not only coloured");
    assert!(draw(r#"{"quantity": "resistance"}"#).contains("fewer than two instruments"));
    assert!(draw(r#"{"quantity": "mass"}"#).contains("there is no estimate of mass"));
}

#[test]
fn wrong_parameters_of_charts_are_named() {
    let problems = |kind, parameters: &str| check_chart(&visualization(kind, parameters)).len();
    assert_eq!(
        problems(ChartKind::TimeSeries, r#"{"quantity": "x", "instruments": ["a"], "title": "t"}"#),
        0
    );
    assert_eq!(problems(ChartKind::TimeSeries, r#"{"bins": 3}"#), 1);
    assert_eq!(problems(ChartKind::Histogram, r#"{"bins": 0, "quantity": 3, "instruments": "a"}"#), 3);
    assert_eq!(problems(ChartKind::ScatterPlot, r#"{"x": "a"}"#), 1);
    assert_eq!(problems(ChartKind::ScatterPlot, r#"{"x": "a", "y": "b", "quantity": "c"}"#), 1);
    let wrong = visualization(ChartKind::Histogram, r#"{"bins": 1000}"#);
    assert!(matches!(chart(&wrong, &good().input(), &good().numbers()), Err(ReportError::Parameters(_))));
}

#[test]
fn units_of_a_chart_are_those_of_the_estimate() {
    let draw = |value: f64, unit: &str| {
        let mut case = good();
        case.plan.requirements.clear();
        case.observed.truncate(1);
        case.observed[0].observation = Observation {
            readings: vec![reading("temperature", Value::Number(value), unit, None)],
            series: Vec::new(),
        };
        chart(&visualization(ChartKind::ScatterPlot, "{}"), &case.input(), &case.numbers()).unwrap().svg
    };
    assert_eq!(draw(278.15, "K"), draw(5.0, "Cel"));
    assert!(draw(5.0, "m").contains("there are no readings of temperature"));
}

#[test]
fn a_chart_shows_what_the_finding_rests_on() {
    let mut case = good();
    let series = &mut case.observed[0].observation.series[0];
    // Exclude so many readings that the finding cannot list them all.
    series.values = vec![5.0; 2000];
    series.values[100..1900].fill(500.0);
    series.times = (0..2000).map(|row| START + row * MINUTE).collect();
    case.plan.falsification.axioms.push(Axiom::Bounds {
        quantity: "temperature".into(),
        unit: Some("Cel".into()),
        min: None,
        max: Some(100.0),
    });
    let svg = chart(&visualization(ChartKind::TimeSeries, "{}"), &case.input(), &case.numbers()).unwrap().svg;
    assert!(svg.contains("1801 excluded readings"), "{svg}");
}

#[test]
fn a_chart_of_many_readings_stays_small() {
    let mut case = good();
    case.plan.falsification.axioms.clear();
    let series = &mut case.observed[0].observation.series[0];
    series.values = (0..100_000).map(|row| 4.0 + f64::from(row % 977) / 1000.0).collect();
    series.times = (0..100_000).map(|row| START + TimeSpan::from_nanos(row)).collect();
    let svg = chart(&visualization(ChartKind::TimeSeries, "{}"), &case.input(), &case.numbers()).unwrap().svg;
    assert!(svg.len() < 200_000, "{}", svg.len());
    assert!(svg.contains("reduced to the least and greatest"));
}
