//! The columns of `push` and `stream` sources are derived from the instruments.

use std::sync::Arc;

use inquisitor_manifest::{Code, Validated, validate};
use serde_json::{Value, json};

use crate::common::{Installed, plugin};

fn validated(text: &str) -> Validated {
    let mut installed = Installed::new();
    let mut humidity = plugin("humidity-sensor", "1.0.0", '7');
    humidity.aliases = vec!["humidity".into()];
    installed.0.extend([humidity, plugin("rfid-reader", "1.0.0", '6')].map(Arc::new));
    validate("inquiry.yaml", text, &installed)
}

/// Returns the `types` that are derived for `source` when it is read by instruments with these types and
/// parameters.
fn types(source: &Value, instruments: &[(&str, Value)]) -> Value {
    let instrument = |(kind, parameters): &(&str, Value)| json!({ "type": kind, "probeInterval": "1s", "parameters": parameters });
    let instruments: Vec<Value> = instruments.iter().map(instrument).collect();
    let found =
        validated(&json!({ "substrate": { "source": source }, "instruments": instruments }).to_string());
    let plan = found.plan.unwrap_or_else(|| panic!("{:#?}", found.diagnostics));
    plan.substrate.unwrap().parameters().get("types").cloned().unwrap_or_default()
}

fn push() -> Value {
    json!({ "type": "push" })
}

#[test]
fn a_table_names_its_columns() {
    let table = json!({ "value": ["a.b", "c"], "uncertainty": "u", "time": "at", "where": { "port": 2, "ok": true } });
    assert_eq!(
        types(&push(), &[("table", table)]),
        json!({ "a.b": "number", "c": "number", "u": "number", "at": "timestamp", "port": "text", "ok": "boolean" })
    );
    let of = |table| types(&push(), &[("table@1.0.0", table)]);
    assert_eq!(
        of(json!({ "value": "t", "uncertainty": 0.1 })),
        json!({ "t": "number", "time": "timestamp" })
    );
    assert_eq!(of(json!({ "value": "t", "time": false })), json!({ "t": "number" }));
    assert_eq!(of(json!({ "value": "${COLUMN}" })), Value::Null);
}

#[test]
fn other_built_in_plugins_name_theirs() {
    let of = |kind, parameters| types(&push(), &[(kind, parameters)]);
    assert_eq!(
        of("humidity", json!({ "sensor": "a" })),
        json!({ "humidity": "number", "sensor": "text", "time": "timestamp" })
    );
    assert_eq!(
        of("rfid-reader", json!({ "tag": "epc" })),
        json!({ "epc": "text", "rssi": "number", "time": "timestamp" })
    );
    assert_eq!(of("echo", json!({})), json!({ "message": "text" }));
    assert_eq!(of("humidity", json!({ "source": "simulated" })), Value::Null);
    assert_eq!(of("python", json!({ "value": "t" })), Value::Null);
}

#[test]
fn declared_columns_win_and_gain_only_what_a_table_lacks() {
    let declared = json!({ "Door": "text", "Temp (C)": "integer" });
    let source = json!({ "type": "push", "parameters": { "types": declared } });
    let known = [("table", json!({ "value": ["door", "temp"] })), ("humidity", json!({}))];
    assert_eq!(types(&source, &known), declared);
    assert_eq!(
        types(&source, &[("table", json!({ "value": "level" }))]),
        json!({ "Door": "text", "Temp (C)": "integer", "level": "number" })
    );
}

#[test]
fn a_stream_has_its_topic_and_arrival_without_a_declaration() {
    let source = json!({ "type": "stream", "url": "mqtt://broker", "parameters": { "topics": ["a/+"] } });
    let table = json!({ "value": "value", "time": "received", "where": { "topic": "a/b", "topic.1": "b" } });
    assert_eq!(types(&source, &[("table", table)]), json!({ "value": "number", "topic.1": "text" }));
}

#[test]
fn instruments_with_the_same_source_get_the_union() {
    let text = "instruments:
  - { type: table, probeInterval: 1s, source: { type: push }, parameters: { value: a, where: { b: 1 } } }
  - { type: table, source: file.csv, parameters: { value: c } }
  - { type: table, probeInterval: 1s, source: { type: push }, parameters: { value: b } }";
    let plan = validated(text).plan.unwrap();
    let pushed = plan.pushed_source().unwrap();
    assert_eq!(pushed.parameters()["types"], json!({ "a": "number", "b": "number", "time": "timestamp" }));
    assert_eq!(plan.sources().filter(|source| *source == pushed).count(), 2);
    assert!(plan.source_of_id("file").unwrap().parameters().is_empty());
}

#[test]
fn copies_of_the_union_are_limited() {
    let instrument = |n: usize| {
        let value: Vec<String> = (0..8).map(|column| format!("{}{n}_{column}", "c".repeat(100))).collect();
        json!({ "type": "table", "probeInterval": "1s", "source": push(), "parameters": { "value": value } })
    };
    let text = json!({ "instruments": (0..200).map(instrument).collect::<Vec<_>>() }).to_string();
    assert!(validated(&text).diagnostics.has(Code::PlanTooLarge));
}
