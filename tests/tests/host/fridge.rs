//! A fridge whose readings a test pushes, for the tests of alarms and periods.

use inquisitor_tests::Ended;
use inquisitor_tests::history::request;
use inquisitor_tests::server::Server;
use serde_json::Value;

/// Add `alarms` or `period` to it.
pub(crate) const FRIDGE: &str = "id: fridge
name: Vaccine fridge
substrate: { source: { type: push, parameters: { types: { time: timestamp, temperature: number }, units: { temperature: Cel } } } }
instruments:
  - { id: shelf, type: table, probeInterval: 200ms, parameters: { value: temperature, quantity: temperature, accuracy: 0.1 } }
requirements:
  - { id: storage, quantity: temperature, unit: Cel, min: 2, max: 8, max_gap: 1h }
";

pub(crate) fn succeeded(ended: Ended) -> Ended {
    assert_eq!(ended.code, 0, "{}", ended.stderr);
    ended
}

/// Runs a command whose words have no spaces, and returns its JSON.
pub(crate) fn json(server: &Server, command: &str) -> Value {
    server.run(command.split(' ').chain(["-o", "json"])).json()
}

pub(crate) fn submit(server: &Server, manifest: &str, options: &[&str]) -> String {
    let file = server.file("manifest.yaml", manifest);
    succeeded(server.run(["submit", file.to_str().unwrap()].iter().chain(options))).stdout.trim().to_owned()
}

/// Returns a document of the API. A request costs a fifth of a command, so this suits what a test asks again and again.
pub(crate) fn document(server: &Server, path: &str) -> Value {
    let answer = request(server, "GET", path, b"");
    assert!(answer.is_good(), "{path}: {}", answer.json());
    answer.json()
}

pub(crate) fn push(server: &Server, id: &str, row: &Value) {
    let answer = request(server, "POST", &format!("/v1/inquiries/{id}/rows"), row.to_string().as_bytes());
    assert!(answer.is_good() && answer.json()["detail"].is_null(), "{}", answer.json());
}

/// Pushes a reading, and waits until a finding has it.
pub(crate) fn read(server: &Server, id: &str, value: f64) {
    push(server, id, &serde_json::json!({ "temperature": value }));
    server.until("the reading", || {
        let running = document(server, "/v1/inquiries?state=running");
        let shown = document(server, &format!("/v1/inquiries/{}", running["items"][0]["id"].as_str()?));
        (shown["states"][0]["value"] == value).then_some(())
    });
}

/// Pushes a row again and again, until a history of 16 rounds has dropped the first ones.
pub(crate) fn fill_history(server: &Server, id: &str, row: &Value) {
    server.until("more rounds than the history keeps", || {
        push(server, id, row);
        (document(server, &format!("/v1/inquiries/{id}"))["step_details"][0]["round"].as_u64()? > 20)
            .then_some(())
    });
}

/// The bodies of the ledger entries of this kind.
pub(crate) fn entries(server: &Server, kind: &str) -> Vec<Value> {
    let page = document(server, "/v1/ledger/entries?limit=500");
    let entries = page["items"].as_array().unwrap().iter().map(|item| item.get("entry").unwrap_or(item));
    entries.filter(|entry| entry["kind"] == kind).map(|entry| entry["body"].clone()).collect()
}
