//! The outputs of a sweep: reports, CSV and JUnit.

use std::path::Path;

use inquisitor_tests::{Ended, inquisitor};

use super::simulator::{Bench, device};

const SWEEP: &str = r#"
name: Supply test
inputs:
  serial: { type: string }
protocol:
  type: sequential
  phases:
    - name: sweep
      for_each: { setpoint: { values: [1, 2, 5], unit: V } }
      steps:
        - { name: set, type: diagnostic, instrument: supply, parameters: { commands: ["VOLT {{setpoint}}", "OUTP ON"] } }
        - { name: read, type: measurement, instrument: meter }
    - name: end
      steps:
        - { name: switch-off, type: cleanup, instrument: supply, parameters: { commands: ["OUTP OFF"] } }
derived: [{ quantity: error, unit: V, expression: voltage - setpoint }]
requirements: [{ quantity: error, unit: V, min: -0.05, max: 0.05 }]
reporting: { artifacts: [{ type: compliance_report, format: pdf }] }
"#;

fn run(folder: &Path, manifest: &str, more: &[&str]) -> Ended {
    std::fs::write(folder.join("supply.yaml"), manifest).unwrap();
    let mut command = inquisitor();
    command.current_dir(folder).args(["run", "supply.yaml", "--set", "serial=SN13"]);
    command.args(["--readings", "points.csv", "--junit", "result.xml"]).args(more);
    command.output().unwrap().into()
}

fn read(folder: &Path, name: &str) -> String {
    std::fs::read_to_string(folder.join(name)).unwrap()
}

fn column<'a>(csv: &'a str, name: &str) -> Vec<&'a str> {
    let mut rows = csv.lines().map(|line| line.split(',').collect::<Vec<_>>());
    let position = rows.next().unwrap().iter().position(|own| *own == name).expect(name);
    rows.map(|row| row[position]).collect()
}

#[test]
fn a_bad_point_is_named_in_the_terminal_the_csv_and_the_junit_file() {
    let folder = tempfile::tempdir().unwrap();
    let bench = Bench::new();
    bench.with(|state| state.errors = vec![(2.0, 0.2)]);
    let ended = run(folder.path(), &(bench.instruments() + SWEEP), &[]);
    let failing = ended.stdout.lines().filter(|line| line.ends_with("  does not conform"));
    let points: Vec<&str> = failing.filter_map(|line| line.split_whitespace().next()).collect();
    assert_eq!(points, ["2"], "{ended:?}");

    let csv = read(folder.path(), "points.csv");
    assert_eq!(column(&csv, "serial"), ["SN13"; 3]);
    assert_eq!(column(&csv, "voltage"), ["1", "2.2", "5"]);
    assert_eq!(column(&csv, "decision"), ["conforms", "does not conform", "conforms"]);
    let xml = read(folder.path(), "result.xml");
    assert!(xml.contains(r#"tests="3" failures="1" errors="0""#), "{xml}");
    assert!(xml.contains("point 2 (setpoint = 2 V)\">\n      <failure"), "{xml}");
}

#[test]
fn an_aborted_sweep_gives_an_error_and_the_readings_that_it_took() {
    let folder = tempfile::tempdir().unwrap();
    let bench = Bench::new();
    let meter = std::sync::Mutex::new(["1.001", "no number"].into_iter());
    let meter = device(move |_| Some(meter.lock().unwrap().next().unwrap_or("no number").to_owned()));
    let sweep = SWEEP.replace("instrument: meter", "instrument: meter, break_on_failure: true");
    let ended = run(folder.path(), &(bench.instruments().replace(&bench.meter, &meter) + &sweep), &[]);
    assert_ne!(ended.code, 0);

    let csv = read(folder.path(), "points.csv");
    assert_eq!((column(&csv, "setpoint"), column(&csv, "value")), (vec!["1"], vec!["1.001"]), "{csv}");
    assert!(read(folder.path(), "result.xml").contains(r#"<error type="aborted""#));
}

#[test]
fn a_failed_cleanup_comes_first_and_its_bundle_is_verified() {
    let folder = tempfile::tempdir().unwrap();
    let bench = Bench::new();
    // The cleanup fails, because the answer to its query is not a number.
    let sweep = SWEEP
        .replace(r#"["OUTP OFF"]"#, r#"["OUTP OFF"], queries: [{ ask: "*IDN?", quantity: state, unit: V }]"#);
    let ended = run(folder.path(), &(bench.instruments() + &sweep), &["--bundle", "proof.pdf"]);
    assert!(ended.stdout.starts_with("CLEANUP FAILED: `supply` may still be on."), "{ended:?}");
    assert!(read(folder.path(), "result.xml").contains(r#"<error type="cleanup failed""#));

    let verified: Ended =
        inquisitor().current_dir(folder.path()).args(["verify", "proof.pdf"]).output().unwrap().into();
    assert_eq!(verified.code, 0, "{verified:?}");
    // The supply is only set, so none of its readings was left out.
    assert!(!verified.stdout.contains("no reading went into the answer"), "{verified:?}");
}

#[test]
fn results_do_not_overwrite_another_file() {
    let folder = tempfile::tempdir().unwrap();
    let bench = Bench::new();
    std::fs::write(folder.path().join("points.csv"), "time,temperature\n").unwrap();
    let ended = run(folder.path(), &(bench.instruments() + SWEEP), &[]);
    assert!(ended.stderr.contains("--readings would overwrite points.csv"), "{ended:?}");
    assert_eq!(read(folder.path(), "points.csv"), "time,temperature\n");
    assert!(bench.with(|state| state.commands.is_empty()));
}
