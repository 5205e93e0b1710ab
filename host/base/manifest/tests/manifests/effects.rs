//! A field that a manifest accepts either has an effect, or gets a diagnostic.

use std::collections::BTreeSet;

use inquisitor_manifest::{schema, validate};
use serde_json::{Value, json};

use crate::common::Installed;

/// The objects whose fields mean the same wherever the object may stand. Their own rules refuse fields that do not fit
/// together. The other objects of the schema are `step`, and those in [`SETTINGS`].
const INDEPENDENT: &str = "agreement-axiom alarm alarms allowance analysis api-source arbitration artifact belief bounds-axiom \
    calibration calibration-point capabilities chart database-source decision derived expectation expression-axiom \
    falsification file-destination file-grant file-source frozen-axiom http-grant input instrument kinetic-bound limits \
    manifest metadata network notice observe phase protocol push-source rate-axiom receiver reporting requirement resource \
    resource-metadata s3-destination serial-port stable state-range stream-source substrate sweep synthetic-source tcp-grant \
    test warning within wrapped-manifest";
const SETTINGS: [&str; 4] = ["execution", "concurrency", "retry-policy", "validation"];

fn fields_of(object: &str) -> Vec<String> {
    schema()["$defs"][object]["properties"].as_object().unwrap().keys().cloned().collect()
}

fn diagnostics(manifest: &Value) -> usize {
    validate("m.yaml", &manifest.to_string(), &Installed::new()).diagnostics.iter().count()
}

fn with_step(step: &Value) -> Value {
    let first = json!({ "name": "first", "type": "measurement" });
    let protocol = json!({ "type": "sequential", "phases": [{ "name": "test", "steps": [first, step] }] });
    json!({ "instruments": [{ "type": "echo", "id": "a" }], "protocol": protocol })
}

#[test]
fn every_object_of_the_schema_has_been_considered() {
    let considered = BTreeSet::from_iter(INDEPENDENT.split_whitespace().chain(SETTINGS).chain(["step"]));
    let schema = schema();
    assert_eq!(
        BTreeSet::from_iter(schema["$defs"].as_object().unwrap().keys().map(String::as_str)),
        considered
    );
}

#[test]
fn each_field_of_each_kind_of_step_works_or_is_named() {
    let values = json!({
        "instrument": "a", "parameters": { "text": "x" }, "depends_on": ["first"], "break_on_failure": true, "repeatable": false,
        "wait": "1s", "stable": { "quantity": "echo", "within": 1, "for": "1s", "timeout": "9s" }, "ask": "Ready?",
        "answer": { "type": "number" }, "expect": { "echo": { "equals": 1 } },
    });
    let calls = "instrument parameters depends_on break_on_failure repeatable wait stable expect";
    for (mut step, working) in [
        (json!({ "type": "measurement" }), calls),
        (json!({ "type": "diagnostic" }), calls),
        (json!({ "type": "calibration" }), "instrument depends_on break_on_failure repeatable wait"),
        (json!({ "type": "operator", "ask": "Ready?" }), "depends_on break_on_failure wait ask answer"),
        // With an instrument, an analysis is a measurement.
        (json!({ "type": "analysis" }), "instrument depends_on wait"),
        (json!({ "type": "reporting" }), "depends_on wait"),
        (json!({ "type": "cleanup" }), "depends_on wait"),
        // Here `depends_on` works too, and is warned of because it names a measurement.
        (
            json!({ "type": "cleanup", "instrument": "a", "parameters": { "text": "x" } }),
            "instrument parameters wait",
        ),
    ] {
        step["name"] = json!("second");
        assert_eq!(diagnostics(&with_step(&step)), 0, "{step}");
        for field in fields_of("step").iter().filter(|field| !["name", "type"].contains(&field.as_str())) {
            let mut changed = step.clone();
            changed[field] = values.get(field).unwrap_or_else(|| panic!("say where `{field}` works")).clone();
            let works = working.split(' ').any(|name| name == field);
            assert_eq!(diagnostics(&with_step(&changed)) == 0, works, "`{field}` in {step}");
        }
    }
}

#[test]
fn each_setting_works_or_is_named_in_a_procedure_and_in_a_watch() {
    // Each row has a field, a manifest that sets it, and whether it works in a procedure and in a watch.
    let rows = [
        ("timeout", json!({ "execution": { "timeout": 9, "retry_policy": { "timeout": 9 } } }), true, true),
        ("history", json!({ "execution": { "history": 99 } }), false, true),
        ("resume", json!({ "execution": { "resume": true } }), true, false),
        ("hold_devices", json!({ "execution": { "hold_devices": true } }), true, false),
        ("max_workers", json!({ "execution": { "concurrency": { "max_workers": 4 } } }), false, true),
        (
            "max_attempts",
            json!({ "execution": { "retry_policy": { "max_attempts": 2, "backoff_factor": 2 } } }),
            true,
            true,
        ),
        ("backoff_factor", json!({ "execution": { "retry_policy": { "backoff_factor": 2 } } }), false, false),
        (
            "preflight_checks",
            json!({ "validation": { "preflight_checks": ["substrate_accessibility"] } }),
            false,
            false,
        ),
    ];
    let covered = BTreeSet::from_iter(rows.iter().map(|row| row.0).chain(["concurrency", "retry_policy"]));
    let fields = Vec::from_iter(SETTINGS.into_iter().flat_map(fields_of));
    assert_eq!(BTreeSet::from_iter(fields.iter().map(String::as_str)), covered);
    for (field, setting, in_procedure, in_watch) in rows {
        let mut manifest = with_step(&json!({ "name": "second", "type": "measurement" }));
        manifest.as_object_mut().unwrap().extend(setting.as_object().unwrap().clone());
        assert_eq!(diagnostics(&manifest) == 0, in_procedure, "{field}");
        manifest["instruments"][0]["probeInterval"] = json!("1s");
        assert_eq!(diagnostics(&manifest) == 0, in_watch, "{field} in a watch");
    }
}
