//! SCPI commands and waveforms.

use std::sync::Mutex;
use std::sync::mpsc::channel;

use inquisitor_tests::{Need, needs, run_manifest, scope};

use super::simulator::device;
use crate::desk::Desk;
use crate::proof::support::{assert_agrees, bundle_of};

#[test]
fn a_cleanup_reaches_a_supply_whose_setup_fails() {
    let (sender, commands) = channel();
    let errors = Mutex::new(Vec::new());
    let supply = device(move |command| {
        let mut errors = errors.lock().unwrap();
        if command == "ERR?" {
            return Some(errors.pop().unwrap_or("0,\"No error\"").to_owned());
        }
        if command == "BAD" {
            errors.push("-113,\"Undefined header\"");
        }
        sender.send(command.to_owned()).unwrap();
        None
    });
    let manifest = format!(
        r#"id: rejected-setup
instruments:
  - id: supply
    type: scpi
    parameters: {{ address: "{supply}", setup: [BAD], error_query: "ERR?" }}
    capabilities: {{ tcp: ["{supply}"] }}
protocol:
  type: sequential
  phases:
    - name: test
      steps:
        - {{ name: set, type: measurement, instrument: supply, parameters: {{ commands: ["OUTP ON"] }} }}
        - {{ name: switch-off, type: cleanup, instrument: supply, parameters: {{ commands: ["OUTP OFF"] }} }}
"#
    );
    let ended = run_manifest(tempfile::tempdir().unwrap().path(), &manifest, &[]);
    let commands: Vec<String> = commands.try_iter().filter(|command| command != "BAD").collect();
    assert!(!commands.is_empty() && commands.iter().all(|command| command == "OUTP OFF"), "{commands:?}");
    assert!(ended.code != 0 && ended.stdout.contains("the commands were sent, but"), "{ended:?}");
}

#[test]
fn a_waveform_of_100_000_samples_is_judged_and_gives_a_small_bundle() {
    let folder = tempfile::tempdir().unwrap();
    let (bundle, document) = bundle_of(folder.path(), &scope::manifest(), &[]);
    assert_eq!(document["finding"]["verdict"], "VERIFIED", "{document:#}");
    let bytes = bundle.metadata().unwrap().len();
    assert!(bytes < 2_000_000, "the bundle has {bytes} bytes");
    assert_agrees(&bundle);
}

/// Requires the rise time of a ramp of 100 samples that are 0.25 ns apart.
const RISE_TIME: &str = "
derived: [{ quantity: edge, unit: s, expression: rise_time(voltage) }]
requirements: [{ quantity: edge, unit: s, min: 1.9e-8, max: 2.1e-8 }]
";

#[test]
fn a_script_returns_a_waveform() {
    let instruments = r#"id: ramp
instruments:
  - type: python
    parameters:
      script: |
        import inquisitor

        def observe(step):
            samples = [min(max(index - 500, 0), 100) for index in range(1000)]
            yield inquisitor.Reading(quantity="voltage", value=samples, unit="V", uncertainty=0.1, sample_interval=2.5e-10)
"#;
    let ended = run_manifest(tempfile::tempdir().unwrap().path(), &format!("{instruments}{RISE_TIME}"), &[]);
    assert_eq!(ended.json()["finding"]["verdict"], "VERIFIED", "{ended:?}");
}

#[test]
fn a_plugin_in_typescript_returns_a_waveform() {
    needs(&[Need::Node]);
    let desk = Desk::new();
    desk.ok("inquisitor plugin new ramp --language typescript --template table; cd ramp; rm -r tests");
    desk.write(
        "ramp/probe.ts",
        r##"import { instrument } from "#inquisitor";

const value = Array.from({ length: 1000 }, (_, index) => Math.min(Math.max(index - 500, 0), 100));

export default instrument({
  quantities: { voltage: { unit: "V" } },
  observe: () => [{ quantity: "voltage", value, uncertainty: 0.1, sampleInterval: 2.5e-10 }],
});
"##,
    );
    desk.write("ramp/inquiry.yaml", format!("id: ramp\ninstruments: [{{ type: ramp }}]{RISE_TIME}"));
    desk.says(
        "cd ramp; inquisitor plugin build; inquisitor run inquiry.yaml --plugin target/ramp.wasm",
        "VERIFIED",
    );
}
