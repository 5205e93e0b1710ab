//! An edit within a period hides nothing from `verify`.

use inquisitor_tests::server::Server;
use serde_json::{Value, json};

use super::support::{export, verify};
use crate::fridge::{json, push, submit, succeeded};
use crate::periods::{daily, periods};

const WIDE: &str = "id: fridge
substrate: { source: { type: push, parameters: { types: { time: timestamp, a: number, temperature: number }, units: { a: Cel, temperature: Cel } } } }
instruments:
- { id: shelf, type: table, probeInterval: 200ms, parameters: { value: a, quantity: temperature, accuracy: 0.1 } }
- { id: door, type: table, probeInterval: 200ms, parameters: { value: temperature, quantity: temperature, accuracy: 0.1 } }
requirements:
- { id: wide, quantity: temperature, unit: Cel, of: each_instrument, max_gap: 1h, max: 80 }
";
const BOTH: &str = "max: 8, instruments: [shelf, door]";
const SHELF: &str = "max: 8, instruments: [shelf]";

fn with_cold(terms: &str) -> String {
    format!(
        "{WIDE}- {{ id: cold, quantity: temperature, unit: Cel, of: each_instrument, max_gap: 1h, {terms} }}"
    )
}

/// Both probes read 5 °C under the first manifest, and 9 °C under the second.
fn verified(before: &str, after: &str) -> Value {
    let (server, daily, mut id) = (Server::start(), daily(), String::new());
    for (manifest, value, options) in [(before, 5.0, &[][..]), (after, 9.0, &["--replace"])] {
        id = submit(&server, &format!("{daily}{manifest}"), options);
        push(&server, &id, &json!({ "a": value, "temperature": value }));
        server.until("both readings", || {
            let shown = json(&server, &format!("inquiry show {id}"));
            let states = shown["states"].as_array()?;
            (states.len() >= 2 && states.iter().all(|state| state["value"] == value)).then_some(())
        });
    }
    succeeded(server.run(["inquiry", "cancel", &id]));
    let day = periods(&server, &id, 1).remove(0);
    verify(&export(&server, &id, &["--period", day["name"].as_str().unwrap()]), &[])
}

fn agreed(before: &str, after: &str) -> Value {
    let verified = verified(before, after);
    assert_eq!(verified["outcome"], "agrees", "{verified:#}");
    verified
}

/// The changes without their times.
fn changes(verified: &Value) -> Vec<&str> {
    let lines = verified["changes"].as_array().unwrap().iter().map(|line| line.as_str().unwrap());
    let timeless = lines.map(|line| match line.strip_prefix("edit 1, at ") {
        Some(edit) => edit.split_once(": ").unwrap().1,
        None => line.split_inclusive("°C").next().unwrap(),
    });
    timeless.collect()
}

#[test]
fn a_changed_limit_is_named_and_leaves_no_reading_out() {
    assert_eq!(
        changes(&agreed(&with_cold("max: 8"), &with_cold("max: 10"))),
        ["requirements.cold.max: 8 → 10"]
    );
}

#[test]
fn the_readings_after_a_requirement_was_removed_are_named() {
    assert_eq!(
        changes(&agreed(&with_cold(BOTH), WIDE)),
        [
            "door, shelf: the requirement cold was not applied to 2 readings of temperature: 9 °C",
            "requirements.cold: removed"
        ]
    );
}

#[test]
#[ignore = "slow: starts four hosts"]
fn the_readings_of_an_instrument_that_left_or_joined_a_requirement_are_named() {
    for (before, after, value) in
        [(BOTH, SHELF, 9), ("max: 8", SHELF, 9), (BOTH, &SHELF.replace('8', "7"), 9), (SHELF, BOTH, 5)]
    {
        assert_eq!(
            changes(&agreed(&with_cold(before), &with_cold(after)))[0],
            format!("door: the requirement cold was not applied to 1 reading of temperature: {value} °C")
        );
    }
}

#[test]
fn a_generator_from_before_an_edit_is_named() {
    let parameters = json!({ "baseline": 5, "noise": 0, "samples": 600, "interval": "1s", "start": jiff::Timestamp::now().to_string() });
    let source =
        json!({ "type": "synthetic", "generator": "temperature_simulator", "parameters": parameters });
    let verified = verified(&WIDE.replace("id: door,", &format!("id: door, source: {source},")), WIDE);
    // The rows reach beyond the early end of the period, so the bundle is incomplete.
    assert_eq!(verified["differences"], json!([]));
    assert_eq!(
        changes(&verified)[0],
        "door: before an edit, the rows were simulated by temperature_simulator, not measured"
    );
    assert_eq!(
        verified["inputs"],
        json!(["pushed rows, as the host recorded them", "the generator temperature_simulator"])
    );
}
