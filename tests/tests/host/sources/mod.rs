//! Each kind of source with its real peer, or with a mock where no peer can be installed.

mod agreement;
mod api;
mod brokers;
mod damage;
mod databases;
mod files;
mod loss;
mod messages;
mod push;
mod sensors;
mod site;
mod websockets;

use std::path::Path;

use inquisitor_tests::run_manifest;
use serde_json::{Value, json};

fn manifest(source: &Value) -> Value {
    json!({
        "version": "1.0", "id": "levels", "name": "Levels", "metadata": { "author": "Tests" },
        "protocol": { "type": "sequential", "phases": ["execution"] },
        "substrate": { "source": source },
        "execution": { "retry_policy": { "max_attempts": 1 } },
        "instruments": [{ "type": "table", "id": "gauge", "parameters": {
            "value": "level", "quantity": "level", "unit": "m", "time": "time", "where": { "place": "north" },
        } }],
    })
}

/// The number of readings and the estimate.
fn read(folder: &Path, source: &Value) -> (Value, Value) {
    let document = run_manifest(folder, &manifest(source).to_string(), &[]).json();
    let estimate = &document["finding"]["estimates"][0];
    assert!(!estimate.is_null(), "{document:#}");
    (estimate["contributions"][0]["readings"].clone(), estimate["value"].clone())
}

/// The reason why there are no readings.
fn refusal(folder: &Path, source: &Value) -> String {
    let document = run_manifest(folder, &manifest(source).to_string(), &[]).json();
    document["steps"][0]["message"].as_str().unwrap_or_else(|| panic!("{document:#}")).to_owned()
}
