//! The published JSON Schema and the parser agree.
// The linter does not treat test helpers as tests.

use crate::common::Installed;
use inquisitor_manifest::{Code, parse, schema, validate};
use serde_json::{Value, json};

const HELLO: &str = include_str!("fixtures/hello-world.yaml");
const QUICKSTART: &str = include_str!("fixtures/quickstart.yaml");
const EVERYTHING: &str = include_str!("fixtures/everything.yaml");
const COLD_CHAIN: &str = include_str!("fixtures/cold-chain.yaml");

fn validator() -> jsonschema::Validator {
    jsonschema::draft202012::new(&schema()).unwrap()
}

/// Converts YAML to JSON by parsing it as the parameters of a manifest, which accept any value.
fn as_json(yaml: &str) -> Value {
    let indented: String = yaml.lines().map(|line| format!("      {line}\n")).collect();
    let parsed = parse("y", &format!("instruments:\n  - type: a\n    parameters:\n{indented}"));
    Value::Object(parsed.manifest.unwrap().instruments[0].parameters.clone())
}

fn paths(value: &Value) -> Vec<String> {
    validator().iter_errors(value).map(|error| error.to_string()).collect()
}

#[test]
fn it_is_a_valid_schema() {
    assert!(jsonschema::meta::is_valid(&schema()));
    assert_eq!(schema(), schema());
}

#[test]
fn it_accepts_the_good_manifests() {
    for text in [HELLO, QUICKSTART, EVERYTHING, COLD_CHAIN] {
        assert_eq!(paths(&as_json(text)), Vec::<String>::new());
    }
    let bare = as_json(EVERYTHING)["manifest"].clone();
    assert_eq!(paths(&bare), Vec::<String>::new());
}

/// Replaces the value at a JSON Pointer; null removes it.
fn changed(mut value: Value, pointer: &str, to: Value) -> Value {
    let (parent, key) = pointer.rsplit_once('/').unwrap();
    match (value.pointer_mut(parent).unwrap(), to) {
        (Value::Object(fields), Value::Null) => {
            fields.remove(key).unwrap();
        }
        (Value::Object(fields), to) => {
            fields.insert(key.to_owned(), to);
        }
        (other, to) => other[key.parse::<usize>().unwrap()] = to,
    }
    value
}

#[test]
fn it_refuses_what_the_parser_refuses_and_accepts_what_it_accepts() {
    let body = "/manifest";
    let cases: Vec<(&str, Value, bool)> = vec![
        ("/version", json!("2.0"), false),
        ("/version", json!(1.0), false),
        ("/version", Value::Null, true),
        ("/id", json!(""), false),
        ("/metadata/author", Value::Null, true),
        ("/metadata/editor", json!("x"), false),
        ("/protocol/type", json!("serial"), false),
        ("/protocol/phases", json!([]), false),
        ("/protocol/phases/0", json!("execution"), true),
        ("/protocol/phases/1/steps", json!([]), false),
        ("/protocol/phases/1/steps/1/type", json!("an own word"), false),
        ("/protocol/phases/1/steps/1/depends", json!([]), false),
        ("/substrate/source/type", json!("kafka"), false),
        ("/substrate/source", json!({ "type": "synthetic", "generator": "echo" }), true),
        ("/substrate/source", json!({ "type": "synthetic", "path": "x" }), false),
        ("/substrate/source", json!("a.csv"), true),
        ("/instruments/0/source", json!(["a.csv", "b.csv"]), true),
        ("/instruments/0/source", json!({ "type": "file", "path": ["a.csv"] }), true),
        ("/instruments/0/source", json!({ "path": "a.csv" }), false),
        ("/instruments/0/source", json!([]), false),
        ("/instruments", json!([]), false),
        ("/id", Value::Null, true),
        ("/instruments/0/provider", json!("docker"), false),
        ("/instruments/0/probeInterval", json!(30), true),
        ("/instruments/0/probeInterval", json!("30"), false),
        ("/instruments/0/parameters/anything", json!({ "at": ["all"] }), true),
        ("/execution/concurrency/max_workers", json!(101), false),
        ("/execution/retry_policy/backoff_factor", json!(0.05), false),
        ("/execution/timeout", json!("90min"), true),
        ("/execution/timeout", json!(0), false),
        ("/validation/preflight_checks/0", json!("weather"), false),
        (
            "/falsification/axioms/0",
            json!({ "quantity": "temperature", "min": 1, "max_rate": 2, "per": 1 }),
            false,
        ),
        ("/falsification/axioms/0", json!({ "quantity": "temperature" }), false),
        ("/falsification/axioms/0", json!({ "quantity": "temperature", "max": 3 }), true),
        ("/arbitration/minimum_confidence", json!(1.5), false),
        ("/arbitration/method", json!("mean"), false),
        ("/belief/states", json!(["one"]), false),
        ("/belief/decide_at", json!(0.5), false),
        ("/analysis/visualizations/0/type", json!("heat_map"), false),
        ("/reporting/artifacts/0/format", json!("docx"), false),
        ("/reporting/destinations/0/type", json!("s3"), false),
        ("/limits/memory", json!("64 MiB"), true),
        ("/limits/memory", json!("64 mib"), false),
        ("/limits/memory", json!(1), true),
        ("/limits/fuel", json!(0), false),
        ("/capabilities/http/0", json!("https://api.example.com:443/"), false),
        ("/capabilities/files/0/path", json!("data"), false),
        ("/unknown", json!({}), false),
    ];
    let good = as_json(EVERYTHING);
    let validator = validator();
    for (pointer, to, right) in cases {
        let value = changed(good.clone(), &format!("{body}{pointer}"), to);
        assert_eq!(validator.is_valid(&value), right, "schema: {pointer}");
        // Compare the schema only with the parser. Full validation also uses the catalogue of plugins, which
        // a schema cannot know about.
        let parsed = parse("v", &serde_json::to_string(&value).unwrap());
        assert_eq!(parsed.diagnostics.has_errors(), !right, "parser: {pointer} {:?}", parsed.diagnostics);
    }
}

#[test]
fn every_field_of_the_schema_is_known_to_the_parser_and_the_other_way_round() {
    // The schema and the parser are generated from one description, and this test checks that they still
    // agree. It adds an unknown field `zzz` to each object of the schema. The parser's error must then list
    // exactly the schema's fields as the known fields.
    let schema = schema();
    let definitions = schema["$defs"].as_object().unwrap();
    let everything = changed(as_json(EVERYTHING), "/manifest/instruments/0/capabilities", json!({}));
    let everything = changed(everything, "/manifest/requirements/0/warning", json!({}));
    let everything = changed(everything, "/manifest/requirements/0/alarm", json!({}));
    let everything = changed(everything, "/manifest/alarms", json!({ "notify": [{ "url": "http://hook" }] }));
    let mut seen = 0;
    let places = [
        ("manifest", "/manifest"),
        ("metadata", "/manifest/metadata"),
        ("protocol", "/manifest/protocol"),
        ("phase", "/manifest/protocol/phases/1"),
        ("step", "/manifest/protocol/phases/1/steps/1"),
        ("substrate", "/manifest/substrate"),
        ("file-source", "/manifest/substrate/source"),
        ("instrument", "/manifest/instruments/0"),
        ("network", "/manifest/instruments/0/capabilities"),
        ("execution", "/manifest/execution"),
        ("concurrency", "/manifest/execution/concurrency"),
        ("retry-policy", "/manifest/execution/retry_policy"),
        ("validation", "/manifest/validation"),
        ("falsification", "/manifest/falsification"),
        ("bounds-axiom", "/manifest/falsification/axioms/0"),
        ("rate-axiom", "/manifest/falsification/axioms/1"),
        ("agreement-axiom", "/manifest/falsification/axioms/2"),
        ("expression-axiom", "/manifest/falsification/axioms/4"),
        ("frozen-axiom", "/manifest/falsification/axioms/3"),
        ("arbitration", "/manifest/arbitration"),
        ("calibration", "/manifest/instruments/1/calibration"),
        ("calibration-point", "/manifest/instruments/1/calibration/points/0"),
        ("requirement", "/manifest/requirements/0"),
        ("warning", "/manifest/requirements/0/warning"),
        ("alarm", "/manifest/requirements/0/alarm"),
        ("alarms", "/manifest/alarms"),
        ("receiver", "/manifest/alarms/notify/0"),
        ("allowance", "/manifest/requirements/0/allow/0"),
        ("kinetic-bound", "/manifest/requirements/0/allow/0/mean_kinetic_temperature"),
        ("decision", "/manifest/requirements/0/decision"),
        ("derived", "/manifest/derived/0"),
        ("belief", "/manifest/belief"),
        ("state-range", "/manifest/belief/observe/compliant"),
        ("analysis", "/manifest/analysis"),
        ("test", "/manifest/analysis/statistical/0"),
        ("chart", "/manifest/analysis/visualizations/0"),
        ("reporting", "/manifest/reporting"),
        ("artifact", "/manifest/reporting/artifacts/0"),
        ("file-destination", "/manifest/reporting/destinations/0"),
        ("limits", "/manifest/limits"),
        ("capabilities", "/manifest/capabilities"),
        ("http-grant", "/manifest/capabilities/http/1"),
        ("tcp-grant", "/manifest/capabilities/tcp/1"),
        ("file-grant", "/manifest/capabilities/files/0"),
    ];
    for (name, pointer) in places {
        let fields: Vec<&String> = definitions[name]["properties"].as_object().unwrap().keys().collect();
        let value = changed(everything.clone(), &format!("{pointer}/qqqqqqqqqqqqqqqq"), json!(1));
        let parsed = parse("v", &value.to_string());
        let unknown: Vec<_> =
            parsed.diagnostics.iter().filter(|found| found.code == Code::UnknownField).collect();
        assert_eq!(unknown.len(), 1, "{name}: {:?}", parsed.diagnostics);
        let help = unknown[0].help.as_deref().unwrap();
        let list = help
            .trim_start_matches("known are ")
            .trim_start_matches("write ")
            .replace('`', "")
            .replace(" and ", ", ");
        let mut known: Vec<&str> = list.split(", ").collect();
        known.sort_unstable();
        assert_eq!(known, fields, "{name}");
        seen += 1;
    }
    let elsewhere = [
        "wrapped-manifest",
        "resource",
        "resource-metadata",
        "synthetic-source",
        "notice",
        "api-source",
        "database-source",
        "stream-source",
        "push-source",
        "s3-destination",
        "serial-port",
        "observe",
        "input",
        "sweep",
        "stable",
        "within",
        "expectation",
    ];
    assert_eq!(definitions.len(), seen + elsewhere.len());
}

#[test]
fn every_spelling_requires_only_instruments() {
    let validator = validator();
    let minimal = json!({
        "apiVersion": "apparatus.wadelabs.io/v1", "kind": "InquiryManifest",
        "metadata": { "name": "a" }, "spec": { "instruments": [{ "type": "rfid" }] }
    });
    assert!(validator.is_valid(&minimal));
    assert!(validate("r", &minimal.to_string(), &Installed::new()).plan.is_some());
    assert!(validator.is_valid(&json!({ "manifest": minimal["spec"] })));
    assert!(validator.is_valid(&minimal["spec"]));
    assert!(!validator.is_valid(&json!({ "name": "no instruments" })));
    assert!(!validator.is_valid(&changed(minimal, "/kind", json!("Pod"))));
}
