//! Judging the points of a sweep.

use inquisitor_tests::{Ended, run, run_manifest};

use super::simulator::{Bench, device};

const SWEEP: &str = r#"
protocol:
  type: sequential
  phases:
    - name: sweep
      for_each: { setpoint: { values: [1, 2, 5], unit: V } }
      steps:
        - { name: set, type: diagnostic, instrument: supply, parameters: { commands: ["VOLT {{setpoint}}", "OUTP ON"] } }
        - { name: read, type: measurement, instrument: meter }
"#;

fn ended(manifest: &str) -> Ended {
    run_manifest(tempfile::tempdir().unwrap().path(), manifest, &[])
}

#[test]
fn a_failure_names_its_point_and_the_limit_there() {
    let bench = Bench::new();
    bench.with(|state| state.errors = vec![(2.0, 0.006), (5.0, 0.005)]);
    let requirement =
        "requirements: [{ quantity: voltage, within: { percent: 0.1, plus: 0.002, around: setpoint } }]";
    let finding = &ended(&format!("{}{SWEEP}{requirement}", bench.instruments())).json()["finding"];
    assert_eq!(finding["verdict"], "FALSIFIED");
    assert_eq!(
        finding["requirements"][0]["subjects"][0]["summary"],
        "at point 2 (setpoint = 2 V), 2.006 V is above 2.004 V"
    );
    assert_eq!(finding["points"][2]["checks"][0]["decision"], "conforms");
}

#[test]
fn a_failed_setting_keeps_good_readings_from_verifying_also_in_a_bundle() {
    let meter = device(|command| (command == "READ?").then(|| "1.0".to_owned()));
    let supply = device(|command| (command == "VOLT?").then(|| "no number".to_owned()));
    let manifest = format!(
        r#"
capabilities: {{ tcp: ["{supply}", "{meter}"] }}
instruments:
  - {{ id: supply, type: scpi, parameters: {{ address: "{supply}", queries: [{{ ask: "VOLT?", quantity: setpoint, unit: V }}] }} }}
  - {{ id: meter, type: scpi, parameters: {{ address: "{meter}", queries: [{{ ask: "READ?", quantity: voltage, unit: V, accuracy: 0.001 }}] }} }}
protocol:
  type: sequential
  phases:
    - name: test
      steps:
        - {{ name: switch-on, type: diagnostic, instrument: supply, parameters: {{ commands: ["OUTP ON"] }} }}
        - {{ name: read, type: measurement, instrument: meter }}
requirements: [{{ quantity: voltage, min: 0, max: 5 }}]
"#
    );
    let folder = tempfile::tempdir().unwrap();
    let bundle = folder.path().join("bundle.tar.zst");
    let bundle = bundle.to_str().unwrap();
    let finding = &run_manifest(folder.path(), &manifest, &["--bundle", bundle]).json()["finding"];
    assert_eq!(finding["verdict"], "INCONCLUSIVE");
    let cause = &finding["requirements"][0]["subjects"][0]["reasons_details"][0]["cause"];
    assert_eq!(*cause, serde_json::json!({ "code": "setting_failed", "step": "switch-on" }));
    let verified = run(["verify", bundle]);
    assert!(
        verified.stdout.contains("AGREES: INCONCLUSIVE follows"),
        "{}{}",
        verified.stdout,
        verified.stderr
    );
}

#[test]
fn fields_that_mean_nothing_at_points_are_refused() {
    let bench = Bench::new();
    for (rest, message) in [
        ("requirements: [{ quantity: voltage, max: 5, max_gap: 1s }]", "`max_gap` is about time"),
        ("requirements: [{ quantity: voltage, within: { percent: 1 } }]", "does not say of what"),
        ("requirements: [{ quantity: voltage, max: 5, within: { plus: 1 } }]", "sets both limits"),
        ("requirements: [{ quantity: voltage, within: { plus: 1, around: set } }]", "has the variable `set`"),
        (
            "requirements: [{ quantity: voltage, unit: A, within: { percent: 1, of: setpoint } }]",
            "another unit",
        ),
        ("derived: [{ quantity: it, unit: V, expression: dmm.voltage }]", "no instrument `dmm`"),
        ("derived: [{ quantity: it, unit: V, expression: rms(setpoint) }]", "no instrument reads `setpoint`"),
    ] {
        let Ended { stdout, stderr, .. } = ended(&format!("{}{SWEEP}{rest}", bench.instruments()));
        assert!(format!("{stdout}{stderr}").contains(message), "{rest}: {stdout}{stderr}");
    }
    let Ended { stdout, stderr, .. } = ended(&(bench.instruments() + &SWEEP.replace("setpoint", "voltage")));
    assert!(format!("{stdout}{stderr}").contains("both a variable and a quantity"), "{stdout}{stderr}");
    assert!(bench.with(|state| state.commands.is_empty()));
}
