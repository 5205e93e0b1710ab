//! Calibration certificates, from the comparison to their use.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use inquisitor_tests::server::Server;
use inquisitor_tests::{inquisitor, run, run_manifest};
use serde_json::Value;

use super::simulator::device;
use crate::proof::support::{assert_agrees, bundle_of, export, text, verify};

/// A bath with a reference thermometer, and a probe that shows 0.5 K too much.
struct Bath {
    bath: String,
    standard: String,
    probe: String,
}

impl Bath {
    fn new() -> Self {
        let temperature = Arc::new(Mutex::new(20.0_f64));
        let thermometer = |error: f64| {
            let temperature = temperature.clone();
            device(move |command| match command {
                "READ?" => Some((*temperature.lock().unwrap() + error).to_string()),
                _ => None,
            })
        };
        let standard = thermometer(0.0);
        let probe = thermometer(0.5);
        let bath = device(move |command| {
            *temperature.lock().unwrap() = command.strip_prefix("TEMP ")?.parse().unwrap();
            None
        });
        Self { bath, standard, probe }
    }

    fn calibration(&self) -> String {
        let Self { bath, standard, probe } = self;
        let query = r#"queries: [{ ask: "READ?", quantity: temperature, unit: Cel }]"#;
        format!(
            r#"inputs:
  serial: {{ type: string }}
capabilities: {{ tcp: ["{bath}", "{standard}", "{probe}"] }}
instruments:
  - {{ id: bath, type: scpi, parameters: {{ address: "{bath}" }} }}
  - {{ id: probe, type: scpi, parameters: {{ address: "{probe}", {query} }} }}
  - id: standard
    type: scpi
    parameters: {{ address: "{standard}", {query} }}
    calibration:
      certificate: NMI-7
      date: 2020-03-11
      points: [{{ at: 0, correction: 0, U: 0.02 }}, {{ at: 100, correction: 0, U: 0.02 }}]
protocol:
  type: sequential
  phases:
    - name: sweep
      for_each: {{ setpoint: {{ values: [0, 50], unit: Cel }} }}
      steps:
        - {{ name: set, type: diagnostic, instrument: bath, parameters: {{ commands: ["TEMP {{{{setpoint}}}}"] }} }}
        - name: settle
          type: measurement
          instrument: standard
          stable: {{ quantity: temperature, within: 0.01, for: 30ms, timeout: 1m }}
        - {{ name: read, type: measurement, instrument: probe }}
        - {{ name: again, type: measurement, instrument: probe }}
    - name: end
      steps:
        - {{ name: cool, type: cleanup, instrument: bath, parameters: {{ commands: ["TEMP 20"] }} }}
reporting:
  artifacts:
    - type: calibration_certificate
      parameters:
        instrument: probe
        reference: standard
        quantity: temperature
        unit: Cel
        resolution: 0.1
        laboratory: Acme
        customer: Cold Stores
        item: Probe
        method: Comparison in a bath
        conditions: 23 °C
        authorized_by: A. Miller
"#
        )
    }

    /// Returns a manifest that is VERIFIED only if the probe's reading of 20.5 °C is corrected to 20 °C.
    fn measurement(&self) -> String {
        let probe = &self.probe;
        format!(
            r#"capabilities: {{ tcp: ["{probe}"] }}
instruments:
  - id: probe
    type: scpi
    parameters: {{ address: "{probe}", queries: [{{ ask: "READ?", quantity: temperature, unit: Cel }}] }}
    calibration: {{ file: cert.pdf, serial: SN13 }}
requirements: [{{ quantity: temperature, unit: Cel, min: 19.8, max: 20.2 }}]
"#
        )
    }

    /// Calibrates the probe, and copies its certificate to `cert.pdf`. Returns the bundle of the calibration.
    fn calibrate(&self, folder: &Path) -> PathBuf {
        let reports = tempfile::tempdir().unwrap();
        let options = ["--set", "serial=SN13", "--artifact-dir", text(reports.path())];
        let (bundle, _) = bundle_of(folder, &self.calibration(), &options);
        let written = fs::read_dir(reports.path()).unwrap().next().unwrap().unwrap().path();
        fs::copy(written.join("calibration_certificate.pdf"), folder.join("cert.pdf")).unwrap();
        bundle
    }
}

#[track_caller]
fn assert_has(lines: &Value, words: &str) {
    assert!(lines.to_string().contains(words), "{words:?} is not in {lines:#}");
}

#[test]
fn a_certificate_corrects_later_readings_and_verify_names_its_chain() {
    let bath = Bath::new();
    let folder = tempfile::tempdir().unwrap();
    let certificate = folder.path().join("cert.pdf");
    let calibration = verify(&bath.calibrate(folder.path()), &[text(&certificate)]);
    assert_eq!(calibration["outcome"], "agrees", "{calibration:#}");
    assert_has(&calibration["given"], "serial = SN13");
    assert_has(&calibration["points"], "sweep: 2 points, setpoint 0 to 50 °C");
    assert_has(&calibration["not_proved"], "Only the last call");

    fs::remove_file(folder.path().join("bundle.tar")).unwrap();
    let (bundle, _) = bundle_of(folder.path(), &bath.measurement(), &[]);
    let alone = assert_agrees(&bundle);
    assert_eq!(alone["subject"]["verdict"], "VERIFIED");
    let number = calibration["subject"]["inquiry"].as_str().unwrap();
    assert_has(&alone["chain"][0], &format!("probe: Probe, serial SN13, certificate {number}"));
    assert_eq!(alone["chain"][1], "probe: calibrated against standard, certificate NMI-7 of 2020-03-11");
    assert_has(&alone["not_proved"], "That the corrections are those of cert.pdf");
    assert_has(&verify(&bundle, &[text(&certificate)])["proved"], "whose corrections were applied");

    let other = tempfile::tempdir().unwrap();
    bath.calibrate(other.path());
    assert_eq!(verify(&bundle, &[text(&other.path().join("cert.pdf"))])["outcome"], "differs");
}

#[test]
fn a_reading_that_misses_its_correction_does_not_verify() {
    let folder = tempfile::tempdir().unwrap();
    Bath::new().calibrate(folder.path());
    // The certificate is for `temperature`, and validation cannot know what a script measures.
    let manifest = r#"instruments:
  - type: python
    calibration: { file: cert.pdf }
    parameters:
      script: |
        import inquisitor

        def observe(step):
            yield inquisitor.Reading(quantity="air", value=20.0, unit="Cel", uncertainty=0.01)
requirements: [{ quantity: air, unit: Cel, min: 19.8, max: 20.2 }]
"#;
    let finding = &run_manifest(folder.path(), manifest, &[]).json()["finding"];
    assert_eq!(finding["verdict"], "INCONCLUSIVE");
    assert_has(&finding["reasons"], "it is for temperature");
}

#[test]
fn submit_sends_the_certificate_to_the_host() {
    let bath = Bath::new();
    let folder = tempfile::tempdir().unwrap();
    bath.calibrate(folder.path());
    let manifest = folder.path().join("measure.yaml");
    fs::write(&manifest, bath.measurement()).unwrap();
    let server = Server::with(&["--allow-network=127.0.0.1"]);
    assert_eq!(server.run(["tenant", "set", "default", "--allow-tcp", &bath.probe]).code, 0);

    let without = server.run(["submit", text(&manifest), "--no-file"]);
    assert!(without.stderr.contains("did not come with the manifest"), "{without:?}");
    let submitted = server.run(["submit", text(&manifest), "--watch", "--output", "json"]);
    assert_eq!(submitted.code, 0, "{submitted:?}");
    let verification = assert_agrees(&export(&server, submitted.json()["id"].as_str().unwrap(), &[]));
    assert_eq!(verification["subject"]["verdict"], "VERIFIED");
    assert_has(&verification["chain"], "NMI-7");
}

#[test]
fn the_bundle_of_a_procedure_with_an_operator_agrees() {
    let folder = tempfile::tempdir().unwrap();
    let [manifest, answers, bundle] =
        ["inquiry.yaml", "answers", "bundle.tar"].map(|name| folder.path().join(name));
    let question = "      steps:\n        - { name: immerse, type: operator, ask: Immerse the probe }\n";
    fs::write(&manifest, Bath::new().calibration().replacen("      steps:\n", question, 1)).unwrap();
    fs::write(&answers, "\n\n").unwrap();
    let mut command = inquisitor();
    command.args(["run", text(&manifest), "--set", "serial=SN13", "--bundle", text(&bundle)]);
    let output = command.stdin(fs::File::open(answers).unwrap()).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    assert_has(&assert_agrees(&bundle)["not_proved"], "That the operator did");
}

#[test]
fn a_run_fails_if_it_cannot_issue_its_certificate() {
    let folder = tempfile::tempdir().unwrap();
    let manifest =
        Bath::new().calibration().replace("date: 2020-03-11", "date: 2020-03-11\n      due: 2021-03-11");
    let ended = run_manifest(folder.path(), &manifest, &["--set", "serial=SN13"]);
    assert_eq!(ended.code, 1);
    assert!(ended.stderr.contains("no calibration certificate was issued for `probe`"), "{ended:?}");
}

#[test]
fn validate_needs_no_inputs_but_needs_the_certificates() {
    let bath = Bath::new();
    let folder = tempfile::tempdir().unwrap();
    let manifest = folder.path().join("inquiry.yaml");
    fs::write(&manifest, bath.calibration()).unwrap();
    assert_eq!(run(["validate", text(&manifest)]).code, 0);
    fs::write(&manifest, bath.measurement()).unwrap();
    let ended = run(["validate", text(&manifest)]);
    assert!(ended.stdout.contains("`cert.pdf` cannot be read: it is not there"), "{ended:?}");
}
