//! Sweeps and failed cleanups in the terminal, in reports and in charts.

use inquisitor_manifest::spec::{ArtifactFormat, ArtifactKind, ChartKind, Derived};
use inquisitor_report::{Audience, PointTable, chart, console_summary, point_chart};
use unicode_width::UnicodeWidthStr;

use crate::common::bench::{
    setpoints, sweep, sweep_of, sweep_plan, waveform, waveform_with, with_failed_cleanup,
};
use crate::common::{Case, good, visualization};

const KINDS: [ArtifactKind; 3] =
    [ArtifactKind::ExecutiveSummary, ArtifactKind::DetailedReport, ArtifactKind::ComplianceReport];
const WARNING: &str =
    "CLEANUP FAILED: `supply` may still be on. The step `switch-off` failed: connection refused";

fn summary(case: &Case, width: usize) -> String {
    console_summary(&case.input().summary(), Audience::Manifest, width, false)
}

fn plot(case: &Case) -> String {
    point_chart(&case.finding, &case.finding.requirements[0]).unwrap().svg
}

#[test]
fn a_failed_cleanup_comes_before_everything_else() {
    let case = with_failed_cleanup(good());
    assert_eq!(summary(&case, 100).lines().next(), Some(WARNING));
    for kind in KINDS.into_iter().chain([ArtifactKind::ConsoleSummary]) {
        let markdown = case.text(kind, ArtifactFormat::Markdown).replace('\\', "");
        assert!(markdown.starts_with(&format!("**{WARNING}**\n")), "{markdown}");
        let html = case.text(kind, ArtifactFormat::Html);
        assert!(html.split_once("<body>\n").unwrap().1.lines().next().unwrap().contains(WARNING), "{html}");
        let json = case.text(kind, ArtifactFormat::Json);
        assert!(json.starts_with(&format!("{{\n  \"failed_cleanups\": [\n    \"{WARNING}\"")), "{json}");
    }
    assert_eq!(crate::pdf::pages(&case)[0][0], WARNING);
}

#[test]
fn a_sweep_is_shown_by_its_points() {
    insta::assert_snapshot!("summary", summary(&sweep(), 100));
    insta::assert_snapshot!("report", sweep().text(ArtifactKind::ComplianceReport, ArtifactFormat::Markdown));
    insta::assert_snapshot!("plot", plot(&sweep()));
}

#[test]
fn every_report_has_the_inputs_the_table_and_the_plot_and_no_durations() {
    for kind in KINDS {
        let html = sweep().text(kind, ArtifactFormat::Html);
        for wanted in ["<dd>SN13</dd>", ">setpoint (V)</th>", ">setpoint in V</text>", ">max 0.05 V</text>"] {
            assert!(html.contains(wanted), "{wanted} is not in {html}");
        }
        for unwanted in ["Period", "Not seen", "Excursions", "Gaps"] {
            assert!(!html.contains(unwanted), "{unwanted} is in {html}");
        }
        let json: serde_json::Value =
            serde_json::from_str(&sweep().text(kind, ArtifactFormat::Json)).unwrap();
        assert_eq!(json["inputs"][0]["value"], "SN13");
        assert_eq!(json["points"][3]["checks"][0]["decision"], "does not conform");
    }
}

#[test]
fn the_terminal_shortens_a_long_sweep_but_shows_every_failing_point() {
    let rows = |is_bad: fn(f64) -> bool| {
        let case = sweep_of(sweep_plan(&setpoints((1..=200).map(f64::from))), |variables| {
            Some(variables[0].value + if is_bad(variables[0].value) { 0.2 } else { 0.0 })
        });
        assert_eq!(PointTable::all(&case.finding)[0].rows.len(), 200);
        let summary = summary(&case, 100);
        let count = |ending: &str| summary.lines().filter(|line| line.ends_with(ending)).count();
        (count("  conforms"), count("  does not conform"))
    };
    assert_eq!(rows(|setpoint| setpoint > 198.0), (18, 2));
    assert_eq!(rows(|setpoint| setpoint > 150.0), (0, 50));
}

#[test]
fn a_table_that_is_too_wide_loses_its_constant_limits_and_is_then_split() {
    let headers = |width: usize| {
        let summary = summary(&sweep(), width);
        let headers: Vec<&str> = summary.lines().filter(|line| line.starts_with("  Point  ")).collect();
        assert!(headers.iter().all(|line| line.width() <= width), "{summary}");
        (headers.len(), summary.contains("Limits (V)"))
    };
    assert_eq!(headers(100), (1, true));
    assert_eq!(headers(80), (1, false));
    assert_eq!(headers(72), (2, true));
}

#[test]
fn a_second_variable_gives_a_curve_for_each_of_its_values() {
    let mut points = Vec::new();
    for load in [0.0, 2.0] {
        points.extend([1.0, 2.0, 5.0].map(|setpoint| vec![("load", load, "A"), ("setpoint", setpoint, "V")]));
    }
    let svg = plot(&sweep_of(sweep_plan(&points), |variables| Some(variables[1].value)));
    for text in ["load = 0 A", "load = 2 A", "setpoint in V"] {
        assert!(svg.contains(&format!(">{text}</text>")), "{text} is not in {svg}");
    }
}

#[test]
fn limits_that_depend_on_the_point_are_listed_and_drawn_for_each_point() {
    let mut plan = sweep_plan(&setpoints([1.0, 10.0]));
    let within = r#"{ "percent": 0.1, "of": "setpoint", "plus": 0.002 }"#;
    plan.requirements[0].within = serde_json::from_str(within).unwrap();
    plan.requirements[0].min = None;
    plan.requirements[0].max = None;
    let case = sweep_of(plan, |variables| Some(variables[0].value));
    let summary = summary(&case, 100);
    assert!(summary.contains("-0.003 to 0.003") && summary.contains("-0.012 to 0.012"), "{summary}");
    assert!(plot(&case).contains(">limits</text>"));
}

#[test]
fn a_scatter_plot_pairs_a_reading_with_the_variable_of_its_point() {
    let case = sweep();
    let asked = visualization(ChartKind::ScatterPlot, r#"{"x": "setpoint", "y": "voltage"}"#);
    insta::assert_snapshot!("scatter_plot", chart(&asked, &case.input(), &case.numbers()).unwrap().svg);
}

#[test]
fn the_chart_of_a_long_waveform_is_small_and_has_times() {
    let html = waveform(100_000).text(ArtifactKind::ComplianceReport, ArtifactFormat::Html);
    let svg = &html[html.find("<svg").unwrap()..html.find("</svg>").unwrap()];
    assert!(svg.len() < 50_000, "{} bytes", svg.len());
    assert!(svg.contains(">+0.02 s<") && svg.contains(">max 3.6 V<"), "{svg}");
}

#[test]
fn a_requirement_on_a_figure_of_a_waveform_shows_the_waveform() {
    let case = waveform_with(1000, |plan| {
        plan.derived =
            vec![Derived { quantity: "level".into(), unit: "V".into(), expression: "rms(voltage)".into() }];
        plan.requirements[0].quantity = "level".into();
        plan.requirements[0].of = None;
    });
    let html = case.text(ArtifactKind::ComplianceReport, ArtifactFormat::Html);
    assert!(html.contains("<title>Voltage in V</title>") && html.contains(">+0.0002 s<"), "{html}");
    assert!(html.contains("The RMS includes the mean") && !html.contains("rise time"), "{html}");
}

#[test]
fn the_rule_states_the_constants_of_a_rise_time() {
    let case = waveform_with(1000, |plan| {
        plan.derived = vec![Derived {
            quantity: "edge".into(),
            unit: "s".into(),
            expression: "rise_time(voltage)".into(),
        }];
        plan.requirements[0].quantity = "edge".into();
        plan.requirements[0].unit = Some("s".into());
        plan.requirements[0].of = None;
    });
    let text = case.text(ArtifactKind::ComplianceReport, ArtifactFormat::Markdown);
    for constant in ["100 bins", "1 in 20", "within 2", "over 3"] {
        assert!(text.contains(constant), "{constant}: {text}");
    }
}
