//! The bundle of an edited period names the readings that the edit kept from a requirement, and no others.

use inquisitor_tests::server::Server;
use serde_json::json;

use super::support::{assert_agrees, export};
use crate::fridge::{json, push, submit, succeeded};
use crate::periods::{daily, periods};

const COLD: &str = "- { id: cold, quantity: temperature, unit: Cel, of: each_instrument, max_gap: 1h, max: 8, instruments: [shelf, door] }";

/// The changes without their times. Both probes read 5 °C under the first requirement, and 9 °C under the second.
fn changes(before: &str, after: &str) -> Vec<String> {
    let (server, daily, mut id) = (Server::start(), daily(), String::new());
    for (requirement, value, options) in [(before, 5.0, &[][..]), (after, 9.0, &["--replace"])] {
        let manifest = format!(
            "id: fridge\n{daily}
substrate: {{ source: {{ type: push, parameters: {{ types: {{ time: timestamp, a: number, b: number }}, units: {{ a: Cel, b: Cel }} }} }} }}
instruments:
- {{ id: shelf, type: table, probeInterval: 200ms, parameters: {{ value: a, quantity: temperature, accuracy: 0.1 }} }}
- {{ id: door, type: table, probeInterval: 200ms, parameters: {{ value: b, quantity: temperature, accuracy: 0.1 }} }}
requirements:
- {{ id: wide, quantity: temperature, unit: Cel, of: each_instrument, max_gap: 1h, max: 80 }}
{requirement}"
        );
        id = submit(&server, &manifest, options);
        push(&server, &id, &json!({ "a": value, "b": value }));
        server.until("both readings", || {
            let shown = json(&server, &format!("inquiry show {id}"));
            let states = shown["states"].as_array()?;
            (states.len() >= 2 && states.iter().all(|state| state["value"] == value)).then_some(())
        });
    }
    succeeded(server.run(["inquiry", "cancel", &id]));
    let bundle = export(&server, &id, &["--period", periods(&server, &id, 1)[0]["name"].as_str().unwrap()]);
    let changes: Vec<String> = serde_json::from_value(assert_agrees(&bundle)["changes"].clone()).unwrap();
    changes.iter().map(|change| change.split_inclusive("°C").next().unwrap().to_owned()).collect()
}

#[test]
fn a_changed_limit_leaves_no_reading_out() {
    assert_eq!(changes(COLD, &COLD.replace("max: 8", "max: 7")), [""; 0]);
}

#[test]
fn the_readings_after_a_requirement_was_removed_are_named() {
    assert_eq!(
        changes(COLD, ""),
        ["door, shelf: the requirement cold was not applied to 2 readings of temperature: 9 °C"]
    );
}

#[test]
fn the_readings_of_an_instrument_that_left_a_requirement_are_named() {
    let narrowed = COLD.replace(", door", "");
    for after in [narrowed.replace("max: 8", "max: 7"), narrowed] {
        assert_eq!(
            changes(COLD, &after),
            ["door: the requirement cold was not applied to 1 reading of temperature: 9 °C"]
        );
    }
}

#[test]
fn the_readings_before_an_instrument_joined_a_requirement_are_named() {
    assert_eq!(
        changes(&COLD.replace(", door", ""), COLD),
        ["door: the requirement cold was not applied to 1 reading of temperature: 5 °C"]
    );
}
