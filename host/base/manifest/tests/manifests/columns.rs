//! The columns of `push` and `stream` sources are derived from the instruments.

use std::sync::Arc;

use inquisitor_manifest::{Code, Edition, Quantity, Validated, parse_stored, validate, validate_parsed};
use serde_json::{Value, json};

use crate::common::{Installed, plugin};

/// Validates a stored manifest, whose plugins need not declare their columns.
fn validated(text: &str) -> Validated {
    let mut installed = Installed::new();
    let mut humidity = plugin("humidity-sensor", "1.0.0", '7');
    humidity.aliases = vec!["humidity".into()];
    installed.0.extend([humidity, plugin("rfid-reader", "1.0.0", '6')].map(Arc::new));
    validate_parsed(parse_stored("inquiry.yaml", text.as_bytes(), Edition::First), &installed)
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
fn released_builds_of_other_built_in_plugins_name_theirs() {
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
fn the_name_of_a_plugin_gives_a_new_manifest_no_columns() {
    let text = json!({ "instruments": [{ "type": "echo", "probeInterval": "1s", "source": push() }] });
    let plan = validate("inquiry.yaml", &text.to_string(), &Installed::new()).plan.unwrap();
    assert_eq!(plan.pushed_source().unwrap().parameters().get("types"), None);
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

/// Validates one instrument of a plugin that the host knows only by its schema.
fn with_own_plugin(schema: &Value, source: &Value, parameters: &Value) -> Validated {
    let mut tank = plugin("tank", "1.0.0", '5');
    tank.parameters_schema = schema.clone().into();
    tank.quantities = vec![Quantity { name: "level".into(), unit: "%".into() }];
    let instrument =
        json!({ "type": "tank", "probeInterval": "1s", "source": source, "parameters": parameters });
    validate(
        "inquiry.yaml",
        &json!({ "instruments": [instrument] }).to_string(),
        &Installed(vec![Arc::new(tank)]),
    )
}

#[test]
fn any_plugin_can_declare_the_parameters_that_name_columns() {
    let parameters = json!({
        "gauge": { "type": "number", "default_is_quantity": true },
        "label": { "type": "text", "default": "tank", "with": "tank" },
        "clock": { "type": "timestamp", "default": "time" },
    });
    let schema = json!({ "x-inquisitor-columns": { "parameters": parameters, "unless": { "dry": true } } });
    let typed = json!({ "type": "push", "parameters": { "types": { "a": "integer" } } });
    for (source, parameters, expected) in [
        (push(), json!({}), json!({ "level": "number", "time": "timestamp" })),
        (
            push(),
            json!({ "gauge": "a", "tank": 7, "clock": false }),
            json!({ "a": "number", "tank": "text" }),
        ),
        (push(), json!({ "dry": true }), Value::Null),
        (typed, json!({ "gauge": ["a", "b"], "tank": 7 }), json!({ "a": "integer", "b": "number" })),
    ] {
        let plan = with_own_plugin(&schema, &source, &parameters).plan.unwrap();
        assert_eq!(json!(plan.pushed_source().unwrap().parameters())["types"], expected, "{parameters}");
    }
}

#[test]
fn a_mistake_in_that_declaration_is_blamed_on_the_plugin() {
    let many = Value::from_iter((0..33).map(|number| (number.to_string(), json!({ "type": "text" }))));
    for (declaration, expected) in [
        (json!({ "parameters": { "gauge": { "type": "float" } } }), "unknown variant `float`"),
        (json!(true), "an object with `parameters`"),
        (json!({ "parameters": many }), "more than 32 parameters"),
    ] {
        let found = with_own_plugin(&json!({ "x-inquisitor-columns": declaration }), &push(), &json!({}));
        assert!(found.diagnostics.has(Code::InvalidPluginSchema));
        assert!(json!(found.diagnostics).to_string().contains(expected), "{:#?}", found.diagnostics);
    }
}

#[test]
fn only_a_plugin_that_declares_it_waits_for_pushed_rows() {
    let declared = json!({ "x-inquisitor-only-reads-rows": true });
    for (schema, source, expected) in
        [(&declared, push(), true), (&declared, json!("levels.csv"), false), (&json!({}), push(), false)]
    {
        let plan = with_own_plugin(schema, &source, &json!({})).plan.unwrap();
        assert_eq!(
            plan.steps.iter().any(|step| plan.only_reads_pushed_rows(step)),
            expected,
            "{schema}, {source}"
        );
    }
}
