//! What a message says beside its value: a unit, a time, or a list of stored readings.

use std::time::{SystemTime, UNIX_EPOCH};

use inquisitor_tests::http::{Request, ask};
use inquisitor_tests::run_manifest;
use inquisitor_tests::server::{API_KEY, PATIENCE, Server};
use serde_json::{Value, json};

use crate::fridge::submit;

const WATCH: &str = "id: fridge
substrate: { source: { type: push } }
instruments:
  - { id: shelf, type: table, probeInterval: 200ms, parameters: { value: Temperature, quantity: temperature, unit: Cel, accuracy: 0.1 } }
requirements:
  - { id: shelf, instruments: [shelf], quantity: temperature, unit: Cel, min: 2, max: 8, max_gap: 1h }
";
const JSON: &str = "application/json";
const FORM: &str = "application/x-www-form-urlencoded";

fn send(server: &Server, method: &str, path: &str, media_type: &str, body: &str) -> (u16, String) {
    let headers = [("x-inquisitor-key", API_KEY), ("content-type", media_type)];
    let request = Request { method, path, headers: &headers, body: body.as_bytes() };
    let answer = ask(server.url().trim_start_matches("http://"), &request, PATIENCE).unwrap();
    (answer.status, String::from_utf8(answer.body).unwrap())
}

fn push(server: &Server, path: &str, media_type: &str, body: &str) {
    let (status, answer) = send(server, "POST", path, media_type, body);
    assert_eq!(status, 200, "{answer}");
}

/// Waits until the watch has this many readings, and returns their values.
fn values(server: &Server, count: usize) -> Vec<f64> {
    server.until("the readings", || {
        let page: Value =
            serde_json::from_slice(&server.ask("GET", "/v1/inquiries/fridge/readings", b"")?).ok()?;
        let items = page["items"].as_array().filter(|items| items.len() >= count)?;
        items.iter().map(|item| item["value"].as_f64()).collect()
    })
}

fn sensor_page(server: &Server) -> String {
    send(server, "GET", "/sensors/fridge?sensor=shelf", JSON, "").1
}

fn seconds_ago(seconds: u64) -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs() - seconds
}

#[test]
fn a_value_is_converted_from_the_unit_that_its_message_states() {
    let server = Server::start();
    submit(&server, WATCH, &[]);
    let rows = "/v1/manifests/fridge/rows";
    push(&server, rows, JSON, r#"{"Temperature":41,"TempUnit":"F"}"#);
    push(&server, rows, JSON, r#"{"Temperature":4.4,"TempUnit":"C"}"#);
    let read = values(&server, 2);
    assert!((read[0] - 5.0).abs() < 1e-9 && (read[1] - 4.4).abs() < 1e-9, "{read:?}");

    let (status, answer) = send(&server, "POST", rows, JSON, r#"{"Temperature":4.4,"TemperatureUnit":"V"}"#);
    assert_eq!(status, 400, "{answer}");
}

#[test]
fn a_webhook_may_send_form_fields_a_trailing_slash_or_a_closing_zero() {
    let server = Server::start();
    submit(&server, WATCH, &[]);
    push(&server, "/v1/manifests/fridge/rows", FORM, "Temperature=3&note=door+shut");
    push(&server, "/v1/manifests/fridge/rows/", JSON, r#"{"Temperature":4}"#);
    push(&server, "/v1/inquiries/fridge/rows", JSON, "{\"Temperature\":5}\0");
    assert_eq!(values(&server, 3), [3.0, 4.0, 5.0]);
}

#[test]
fn each_entry_of_a_list_is_a_reading_with_its_own_time() {
    let server = Server::start();
    submit(&server, &WATCH.replace("value: Temperature", "value: log.*.t, time: log.*.at"), &[]);
    let log = [(30, 3), (20, 9), (10, 5)].map(|(age, value)| json!({ "at": seconds_ago(age), "t": value }));
    push(&server, "/v1/manifests/fridge/rows", JSON, &json!({ "log": log }).to_string());
    assert_eq!(values(&server, 3), [3.0, 9.0, 5.0]);
}

#[test]
fn the_page_of_a_sensor_points_out_a_time_and_a_list_that_are_not_read() {
    let server = Server::start();
    submit(&server, WATCH, &[]);
    let rows = "/v1/manifests/fridge/rows";
    push(&server, rows, JSON, r#"{"Temperature":4}"#);
    assert!(!sensor_page(&server).contains("The messages"));

    push(&server, rows, JSON, &json!({ "Temperature": 4, "meta": { "at": seconds_ago(60) } }).to_string());
    assert!(sensor_page(&server).contains("The messages say in “meta.at” when they were measured"));

    let stored = json!({ "Temperature": 4, "log": [{ "Temperature": 12, "at": seconds_ago(60) }] });
    push(&server, rows, JSON, &stored.to_string());
    assert!(sensor_page(&server).contains("a list of stored readings in “log”"));
}

#[test]
fn a_nested_time_of_a_file_needs_no_types() {
    let folder = tempfile::tempdir().unwrap();
    let row = |at: u64| json!({ "time": "2026-03-02T12:00:00Z", "level": 1.5, "meta": { "at": at } });
    std::fs::write(
        folder.path().join("a.jsonl"),
        format!("{}\n{}\n", row(1_772_442_000), row(1_772_442_060)),
    )
    .unwrap();
    let manifest = json!({
        "id": "levels",
        "substrate": { "source": { "type": "file", "path": "a.jsonl" } },
        "instruments": [{ "type": "table", "id": "gauge", "parameters": { "value": "level", "unit": "m", "accuracy": 0.1, "time": "meta.at" } }],
        "requirements": [{ "id": "low", "quantity": "level", "unit": "m", "max": 5 }],
    });
    let document = run_manifest(folder.path(), &manifest.to_string(), &[]).json();
    assert_eq!(document["finding"]["requirements"][0]["from"], 1_772_442_000_000_000_000_i64, "{document:#}");
}

#[test]
fn a_second_device_is_a_channel_and_the_first_keeps_its_readings() {
    let server = Server::start();
    submit(&server, WATCH, &[]);
    let rows = "/v1/manifests/fridge/rows";
    let decisions = || {
        let answer = server.ask("GET", "/v1/inquiries/fridge/findings", b"")?;
        let finding: Value = serde_json::from_slice(&answer).ok()?;
        let subjects = finding["finding"]["requirements"][0]["subjects"].as_array()?;
        Some(Value::from_iter(
            subjects.iter().map(|subject| json!([subject["subject"], subject["decision"]])),
        ))
    };
    let until =
        |expected: Value| server.until("the decisions", || decisions().filter(|found| *found == expected));
    push(&server, rows, JSON, r#"{"device":"warm","Temperature":12}"#);
    until(json!([["shelf", "does not conform"]]));
    push(&server, rows, JSON, r#"{"device":"cold","Temperature":4}"#);
    until(json!([["shelf@[cold]", "conforms"], ["shelf@[warm]", "does not conform"]]));
}
