//! However a signer gets VERIFIED for a warm shipment, `verify` and the report show how.

use inquisitor_tests::{Need, needs};
use serde_json::{Value, json};

use super::members::Members;
use super::support::{assert_agrees, bundle_of, text};
use crate::desk::Desk;

pub(super) const WARM: &str = "time,sensor,temperature\n2026-03-02T10:00:00Z,a,5.5\n2026-03-02T10:05:00Z,a,6\n2026-03-02T10:10:00Z,b,9.5\n2026-03-02T10:15:00Z,a,6.5\n";

/// The changes, after one object of the manifest got further fields.
fn changes(desk: &Desk, pointer: &str, fields: &Value, options: &[&str]) -> String {
    // A second sensor would be a channel of its own, unless a parameter selects the first.
    let rows = if fields.get("sensor").is_some() { WARM.to_owned() } else { WARM.replace(",b,", ",a,") };
    desk.write("warm.csv", &rows);
    let mut manifest = json!({
        "instruments": [{ "id": "probe", "type": "thermal", "source": { "type": "file", "path": "warm.csv" }, "parameters": { "accuracy": 0.3 } }],
        "requirements": [{ "quantity": "temperature", "unit": "Cel", "min": 2, "max": 8, "max_gap": "1h", "of": "each_instrument" }],
        "reporting": { "artifacts": [{ "type": "compliance_report", "format": "markdown" }] },
    });
    manifest
        .pointer_mut(pointer)
        .unwrap()
        .as_object_mut()
        .unwrap()
        .extend(fields.as_object().unwrap().clone());
    // A file with another sensor is parsed again only if the bundle has it.
    let options = [options, &["--whole-answers"]].concat();
    let (bundle, run) = bundle_of(&desk.path(""), &manifest.to_string(), &options);
    let changes: Vec<String> = serde_json::from_value(assert_agrees(&bundle)["changes"].clone()).unwrap();
    let report =
        String::from_utf8_lossy(&Members::read(&bundle).0["reports/compliance_report.md"]).replace('\\', "");
    assert!(changes.iter().all(|change| report.contains(change)), "{changes:#?}\n{report}");
    format!("{} {}", run["finding"]["verdict"], changes.join(" | "))
}

#[test]
fn each_way_to_hide_an_excursion_is_named_with_its_figures() {
    let (desk, given) = (Desk::new(), "/instruments/0/parameters");
    let points = [(0, 0.0), (7, 0.0), (9, -4.0)]
        .map(|(at, correction)| json!({ "at": at, "correction": correction, "U": 0.1 }));
    desk.write("cold.csv", WARM.replace("9.5", "5"));
    let cold =
        json!({ "id": "cold", "type": "thermal", "source": "cold.csv", "parameters": { "accuracy": 0.3 } });
    let ways = [
        (given, json!({ "offset": 0 })),
        (given, json!({ "offset": -2.43 })),
        (given, json!({ "gain": 0.71, "precision": 0.1 })),
        (given, json!({ "source": "simulated", "baseline": 5 })),
        (given, json!({ "sensor": "a" })),
        ("/instruments/0", json!({ "calibration": { "points": points } })),
        (
            "/instruments/0",
            json!({ "source": { "type": "synthetic", "generator": "temperature_simulator", "parameters": { "baseline": 5, "amplitude": 1 } } }),
        ),
        ("/instruments/0/source", json!({ "parameters": { "null_values": ["9.5"] } })),
        ("/instruments/0/source", json!({ "parameters": { "types": { "temperature": "integer" } } })),
        (
            "",
            json!({ "instruments": [cold, { "id": "warm", "type": "table", "source": "warm.csv", "parameters": { "value": "temperature", "quantity": "temp" } }] }),
        ),
        (
            "",
            json!({
                "instruments": [cold, { "id": "warm", "type": "thermal", "source": "warm.csv" }],
                "protocol": { "type": "sequential", "phases": [{ "name": "execution", "steps": [
                    { "name": "a", "type": "measurement", "instrument": "cold" }, { "name": "b", "type": "calibration", "instrument": "warm" },
                ] }] },
            }),
        ),
        ("/requirements/0", json!({ "until": "2026-03-02T10:05:00Z" })),
        (
            "",
            json!({ "requirements": [
                { "id": "cold", "quantity": "temperature", "unit": "Cel", "max": 8, "until": "2026-03-02T10:05:00Z" },
                { "id": "wide", "quantity": "temperature", "unit": "Cel", "max": 80 },
            ] }),
        ),
        (
            "",
            json!({ "falsification": { "axioms": [{ "quantity": "temperature", "unit": "Cel", "max": 9 }] } }),
        ),
    ];
    insta::assert_snapshot!(ways.map(|(pointer, fields)| changes(&desk, pointer, &fields, &[])).join("\n"));
}

#[test]
fn a_changed_plugin_does_not_pass_for_the_built_in_one() {
    let desk = Desk::new();
    desk.write(
        "changed.wasm",
        [std::fs::read(inquisitor_tests::plugin("thermal-probe")).unwrap(), b"\0\x02\x01x".into()].concat(),
    );
    let told = changes(&desk, "", &json!({}), &["--plugin", text(&desk.path("changed.wasm"))]);
    assert!(told.ends_with("the signer's own plugin thermal-probe, which was given accuracy 0.3"), "{told}");
}

/// The disclosure of a gain of 2 and an offset of -1.
const DECLARED: &str = "temperature was multiplied by 2 and shifted by -1; raw 3, corrected 5 °C";

#[test]
fn the_sdk_for_python_declares_changes() {
    let script = "from inquisitor import *\ndef observe(step): yield Reading(quantity='temperature', value=5, unit='Cel', attributes=changed(gain=2, offset=-1))";
    let instrument = json!({ "type": "python", "parameters": { "script": script } });
    let told = changes(&Desk::new(), "/instruments/0", &instrument, &[]);
    assert!(told.ends_with(DECLARED), "{told}");
}

#[test]
#[ignore = "slow: builds and compiles a component in TypeScript"]
fn the_sdk_for_typescript_declares_changes() {
    needs(&[Need::Node]);
    let desk = Desk::new();
    desk.ok("inquisitor plugin new own --language typescript; rm -r own/tests");
    desk.write("own/probe.ts", r#"import { changed, instrument } from "./inquisitor/index.ts";
        export default instrument({ quantities: { temperature: { unit: "Cel", description: "" } }, parameters: {},
            observe: () => [{ quantity: "temperature", value: 5, attributes: changed({ gain: 2, offset: -1 }) }] });"#);
    desk.ok("inquisitor plugin build own");
    let plugin = desk.path("own/target/own.wasm");
    let instrument = json!({ "type": "own", "parameters": {} });
    let told = changes(&desk, "/instruments/0", &instrument, &["--plugin", text(&plugin)]);
    assert!(told.ends_with(DECLARED), "{told}");
}
