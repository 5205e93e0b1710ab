//! What people see of a step's checks, and the values that operators type.

use std::fs::{self, File};

use inquisitor_tests::{Ended, inquisitor};
use tempfile::TempDir;

use super::simulator::{Bench, device};
use super::units::Station;

const TEST: &str = r#"id: board
name: Board test
inputs:
  serial: { type: string, pattern: "SN[0-9]+" }
protocol:
  type: sequential
  phases:
    - name: rails
      for_each: { rail: { rows: { core: { volts: 1, limit: 1.1 }, io: { volts: 3, limit: 3.1 } }, units: { volts: V, limit: V } } }
      steps:
        - { name: set, type: diagnostic, instrument: supply, parameters: { commands: ["VOLT {{volts}}", "OUTP ON"] } }
        - { name: read, type: measurement, instrument: meter, expect: { voltage: { max: "{{limit}}", unit: V } }, break_on_failure: true }
    - name: inspection
      steps:
        - { name: lamp, type: operator, ask: "Is the lamp green?", expect: { answer: { equals: true } } }
        - { name: gap, type: operator, ask: "Measure the gap", answer: { type: number, min: 0, max: 9, unit: mm }, expect: { answer: { max: 2, unit: mm } } }
        - { name: switch-off, type: cleanup, instrument: supply, parameters: { commands: ["OUTP OFF"] } }
reporting: { artifacts: [{ type: compliance_report, format: markdown }] }
"#;
const RESULTS: [&str; 3] = ["checks.csv", "result.xml", "proof.tar"];

struct Folder(TempDir);

impl Folder {
    fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    fn run(&self, manifest: &str, serial: &str, answers: &str) -> Ended {
        let folder = self.0.path();
        fs::write(folder.join("board.yaml"), manifest).unwrap();
        fs::write(folder.join("answers"), answers).unwrap();
        let [csv, xml, bundle] = RESULTS;
        let mut command = inquisitor();
        command.current_dir(folder).stdin(File::open(folder.join("answers")).unwrap());
        command.args(["run", "board.yaml", "--set", &format!("serial={serial}"), "--artifact-dir", "out"]);
        command.args(["--readings", csv, "--junit", xml, "--bundle", bundle]).output().unwrap().into()
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.0.path().join(name)).unwrap()
    }

    /// Returns a column of the CSV file that comes before any quoted cell.
    fn column(&self, name: &str) -> Vec<String> {
        let csv = self.read("checks.csv");
        let mut rows = csv.lines().map(|line| line.split(','));
        let position = rows.next().unwrap().position(|own| own == name).expect(name);
        rows.map(|mut row| row.nth(position).unwrap().to_owned()).collect()
    }

    fn report(&self) -> String {
        let only = self.0.path().join("out").read_dir().unwrap().next().unwrap().unwrap();
        fs::read_to_string(only.path().join("compliance_report.md")).unwrap()
    }

    fn results(&self) -> Vec<&str> {
        RESULTS.into_iter().filter(|name| self.0.path().join(name).exists()).collect()
    }
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "no `{part}` in {text}");
    }
}

#[test]
fn a_good_unit_has_one_row_for_each_check() {
    let folder = Folder::new();
    let ended = folder.run(&(Bench::new().instruments() + TEST), "SN1", "y\n1.5\n");
    assert_eq!(ended.code, 0, "{ended:?}");
    assert_eq!(ended.stdout.lines().filter(|line| line.ends_with("  conforms")).count(), 4, "{ended:?}");
    assert_eq!(folder.column("rail"), ["core", "io", "", ""]);
    assert_eq!(folder.column("value"), ["1", "3", "", "1.5"]);
    assert_has(&folder.read("result.xml"), &[r#"tests="4" failures="0" errors="0""#, "rail = io"]);
    assert_has(
        &folder.report(),
        &["4 of 4 checks conform", "Guard band", "simple acceptance, because no accuracy"],
    );

    let verified =
        Ended::from(inquisitor().current_dir(&folder.0).args(["verify", "proof.tar"]).output().unwrap());
    assert_eq!(verified.code, 0, "{verified:?}");
    assert_has(&verified.stdout, &["rail core or io", "step: gap"]);
}

#[test]
fn a_failed_check_comes_first_and_the_checks_after_a_stop_did_not_run() {
    let folder = Folder::new();
    let bench = Bench::new();
    bench.with(|state| state.errors = vec![(3.0, 0.5)]);
    let ended = folder.run(&(bench.instruments() + TEST), "SN1", "");
    assert_eq!(ended.code, 4, "{ended:?}");
    insta::assert_snapshot!(ended.stdout.split("\nInquiry").next().unwrap());
    assert_eq!(folder.column("result"), ["conforms", "does not conform", "not run", "not run"]);
    assert_has(&folder.read("result.xml"), &[r#"tests="4" failures="1" errors="0""#, r#"skipped="2""#]);
}

#[test]
fn a_broken_meter_is_an_error_and_no_failure_of_the_unit() {
    let folder = Folder::new();
    let bench = Bench::new();
    let instruments = bench.instruments().replace(&bench.meter, &device(|_| Some("no number".to_owned())));
    let ended = folder.run(&(instruments + &TEST.replace(", break_on_failure: true", "")), "SN1", "y\n1\n");
    assert_eq!(ended.code, 3, "{ended:?}");
    assert_has(&folder.read("result.xml"), &[r#"tests="4" failures="0" errors="2""#]);
}

#[test]
fn no_is_an_answer_and_an_empty_line_is_none() {
    let manifest = Bench::new().instruments() + TEST;
    for (answers, code, message) in [
        ("n\n1\n", 4, "a number from 0 to 9 mm"),
        ("\ny\n1\n", 1, "the answer is neither yes nor no"),
        ("y\n15\n", 1, "the answer is above the maximum of 9"),
        ("stop\n", 1, "did not confirm"),
    ] {
        let ended = Folder::new().run(&manifest, "SN1", answers);
        assert!(ended.code == code && ended.stderr.contains(message), "{ended:?}");
    }
}

#[test]
fn a_refused_run_moves_the_earlier_results_aside_but_no_input() {
    let folder = Folder::new();
    let manifest = Bench::new().instruments() + TEST;
    folder.run(&manifest, "SN1", "y\n1\n");
    assert_eq!(folder.results(), RESULTS);
    let earlier = RESULTS.map(|name| std::fs::read(folder.0.path().join(name)).unwrap());
    assert_eq!(folder.run("substrate: { type: fil, path: checks.csv }", "SN2", "").code, 1);
    assert_eq!(folder.results(), ["checks.csv"]);
    assert_eq!(folder.run(&manifest, "misread", "").code, 1);
    assert!(folder.results().is_empty());
    let files = folder.0.path().read_dir().unwrap().map(|entry| entry.unwrap().path());
    let aside = files.filter(|file| file.extension().is_some_and(|ending| ending == "earlier"));
    let kept: Vec<Vec<u8>> = aside.map(|file| std::fs::read(file).unwrap()).collect();
    assert!(earlier.iter().all(|result| kept.contains(result)));
}

#[test]
fn a_host_takes_only_fitting_answers_and_counts_only_the_checks_that_ran() {
    let bench = Bench::new();
    let station = Station::new(&bench, &(bench.instruments() + TEST));
    let id = station.start("SN1");
    let answer = |body: &str| station.ask("POST", &format!("/v1/inquiries/{id}/answers"), body).status;
    assert_eq!(station.until_has(&id, "questions")["questions"][0]["answer"]["type"], "boolean");
    assert_eq!(answer(r#"{"step": "lamp", "done": true}"#), 400);
    assert_eq!(answer(r#"{"step": "lamp", "done": true, "value": false}"#), 204);
    station.until_has(&id, "questions");
    let gap = |value: &str| station.host.run(["inquiry", "answer", &id, "gap", "--value", value]);
    assert_has(&gap("-1").stderr, &["below the minimum of 0"]);
    assert_eq!(gap("1.5").code, 0);
    assert_eq!(station.until_has(&id, "finding")["verdict"], "FALSIFIED");
    assert_has(&station.page(&format!("/inquiries/{id}")), &[r#"id="checks""#, "at most 2 mm"]);

    bench.with(|state| state.errors = vec![(3.0, 0.5)]);
    let junit = station.host.folder().join("result.xml");
    let submit =
        |set: &str| station.submit(&["--set", set, "--wait", "--junit", junit.to_str().unwrap()]).code;
    assert_eq!((submit("serial=SN2"), junit.exists()), (4, true));
    assert_eq!((submit("serial=misread"), junit.exists()), (1, false));
    insta::assert_snapshot!(station.host.run(["inquiry", "units", "board"]).stdout);
}
