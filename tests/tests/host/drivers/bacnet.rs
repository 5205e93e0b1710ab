//! The plugin `bacnet` with a controller of bacpypes3.

use inquisitor_tests::devices::{bacnet_controller, instrument, with};
use serde_json::json;

use super::support::{assert_fails, call, list, plugin_call};
use crate::proof::support::{assert_agrees, bundle_of};

#[test]
fn objects_have_their_own_units_and_flagged_ones_give_no_reading() {
    let controller = bacnet_controller();
    let values = json!([
        { "object": "analog-input:1", "quantity": "freezer" },
        { "object": "analogInput, 2", "quantity": "room" },
        { "object": "analog-input:2", "quantity": "other_unit", "unit": "Cel" },
        { "object": "analog-input:4", "quantity": "fault" },
        { "object": "analog-input:5", "quantity": "out_of_service" },
        { "object": "analog-input:6", "quantity": "overridden" },
        { "object": "analog-input:7", "quantity": "in_alarm" },
        { "object": "analog-input:8", "quantity": "unknown_unit" },
        { "object": "analog-input:77", "quantity": "missing" },
        { "object": "binary-input:1", "quantity": "door" },
    ]);
    let direct = with(&controller.parameters(), &json!({ "values": values, "device": 1 }));
    insta::assert_snapshot!(call("bacnet", &direct).join("\n"));
    insta::assert_snapshot!("list", list("bacnet", &controller.parameters(), "--list"));
    assert_fails("bacnet", &with(&direct, &json!({ "device": 2 })), "does not confirm that it is device 2");

    // This device reads one property at a time.
    let values = json!([
        { "object": "analog-input:1", "quantity": "cold_room" },
        { "object": "analog-input:4", "quantity": "fault" },
    ]);
    let routed = with(&controller.parameters(), &json!({ "network": 2001, "mac": 5, "values": values }));
    assert_eq!(
        call("bacnet", &routed),
        ["cold_room = 4.5 Cel", "no reading of fault: analog-input:4 reports a fault"]
    );
    let narrowed = list("bacnet", &routed, "--list=cold");
    assert!(narrowed.contains("Cold room") && !narrowed.contains("Broken"), "{narrowed}");

    let folder = tempfile::tempdir().unwrap();
    let manifest = json!({ "name": "Cold room", "instruments": [instrument("room", "bacnet", &routed)] });
    assert_agrees(&bundle_of(folder.path(), &manifest.to_string(), &[]).0);

    // The third device has an object for each unit of the standard.
    let all_units = with(&controller.parameters(), &json!({ "network": 2001, "mac": 6 }));
    let listed = plugin_call("bacnet", &all_units, &["--list", "--output", "json"]).json();
    let offers = listed["offers"].as_array().unwrap();
    let units = Vec::from_iter(offers.iter().filter_map(|offer| offer["unit"].as_str()));
    assert!(offers.len() == 236 && units.len() > 70, "{listed:#}");
    for unit in units {
        assert_eq!(inquisitor_model::units::check_unit(unit), Ok(()));
    }
}
