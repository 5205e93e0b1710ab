//! The shipped profiles, and those of users.

use serde_json::{Value as Json, json};

use super::device::{Device, assert_has, lines, own};
use crate::list::SHIPPED;

fn in_row(address: &str) -> String {
    address.replace('*', "7")
}

/// An agent that has just the objects of one value of a profile, all in good order.
fn device_for(value: &Json) -> Device {
    let device = Device::default();
    let set = |address: &Json, held: Json| {
        if let Some(address) = address.as_str() {
            device.set(&in_row(address), held);
        }
    };
    let entry = &value["entry"];
    set(&entry["oid"], 24.into());
    set(&value["name_at"], "Cold room".into());
    set(&value["id_at"][0], "A7".into());
    let unit = entry["units"].as_object().and_then(|units| units.keys().next());
    set(&entry["unit_at"], unit.map_or("C", String::as_str).into());
    for conditions in [&value["when"], &entry["status"]] {
        for (address, condition) in conditions.as_object().into_iter().flatten() {
            device.set(&in_row(address), condition.get(0).unwrap_or(&condition["min"]).clone());
        }
    }
    device
}

#[test]
fn each_shipped_value_is_offered_with_a_unit_and_reads_the_same() {
    for profile in serde_json::from_str::<Vec<Json>>(SHIPPED).unwrap() {
        for value in profile["values"].as_array().unwrap() {
            let device = device_for(value);
            let oid = in_row(value["entry"]["oid"].as_str().unwrap());
            let offers = device.list("");
            let offer = offers.iter().find(|offer| offer.entry["oid"] == oid).unwrap();
            assert_eq!(offer.entry["quantity"], value["entry"]["quantity"], "{value}");
            assert_eq!(offer.entry["scale"], value["entry"]["scale"], "{value}");
            let reading = device.read(&offer.entry);
            assert!(offer.line.ends_with(&format!(": {reading}")), "{offer:?} reads {reading}");
            let (_, unit) = reading.split_once(' ').unwrap();
            assert_ne!(unit, "1", "{value}");
            let is_temperature =
                matches!(offer.entry["quantity"].as_str(), Some("temperature" | "dew_point"));
            assert_eq!(inquisitor_units::is_temperature(unit), is_temperature, "{value}");
        }
    }
}

#[test]
fn a_hot_probe_is_read_and_an_unplugged_one_is_not() {
    let device = Device::default();
    let set = |link: i32, tenths: i32, state: i32| {
        let cells = json!([null, null, "Rack 4", null, null, link, null, tenths, state]);
        device.set_row("1.3.6.1.4.1.318.1.1.26.10.2.2.1", "1", &cells);
    };
    set(2, 225, 4);
    let offers = device.list("");
    assert_eq!(lines(&offers), ["Probe 1, Rack 4: 22.5 Cel"]);
    set(2, 610, 6);
    assert_eq!(device.read(&offers[0].entry), "61 Cel");
    set(1, -1, 1);
    assert_has(&device.read(&offers[0].entry), "not a good one; check the probe");
}

#[test]
fn a_missing_status_is_left_out_but_a_missing_unit_is_not_guessed() {
    let device = Device::default();
    device.set("1.3.6.1.4.1.21239.5.1.4.1.5.2", 185);
    assert_eq!(lines(&device.list("")), ["1.3.6.1.4.1.21239.5.1.4.1.5.2: 185"]);
    device.set("1.3.6.1.4.1.21239.5.1.1.7.0", 1);
    let entry = &device.list("")[0].entry;
    assert_eq!(device.read(entry), "18.5 Cel");
    device.set("1.3.6.1.4.1.21239.5.1.1.7.0", 0);
    assert_eq!(device.read(entry), "18.5 [degF]");
}

#[test]
fn whole_degrees_of_a_room_alert_are_not_taken_for_hundredths() {
    let device = Device::default();
    device.set("1.3.6.1.4.1.20916.1.9.1.1.1.1.0", 24);
    assert_eq!(lines(&device.list("")), ["1.3.6.1.4.1.20916.1.9.1.1.1.1.0: 24"]);
}

fn step_with(when: &Json, value: &Json) -> Json {
    json!({ "list": "", "profile": { "name": "Mine", "when": when, "values": [value] } })
}

#[test]
fn an_offered_entry_follows_its_id_unless_several_rows_have_it() {
    for (oid, id) in
        [("5.1.2.*", "5.1.1.*"), ("5.1.2.*", "6.4.1.1.*"), ("5.*.2.0", "5.*.1.0"), ("5.*.2.0", "6.1.*.0")]
    {
        let device = Device::default();
        let plug = |ids: [&str; 3]| {
            for (row, serial) in ["1", "2", "3"].into_iter().zip(ids) {
                device.set(&own(&oid.replace('*', row)), row);
                device.set(&own(&id.replace('*', row)), serial);
            }
        };
        plug(["A", "B", "B"]);
        let entry = json!({ "oid": own(oid), "quantity": "temperature", "unit": "Cel" });
        let value = json!({ "name": "Probe *", "id_at": [own(id)], "entry": entry });
        let offers = device.list_step(step_with(&json!({}), &value)).unwrap();
        assert_eq!(lines(&offers), ["Probe 1: 1 Cel", "Probe 2: 2 Cel", "Probe 3: 3 Cel"]);
        plug(["", "B", "A"]);
        assert_eq!(device.read(&offers[0].entry), "3 Cel");
        assert_has(&device.read(&offers[2].entry), "has the id `A`");
    }
}

#[test]
fn a_users_profile_comes_first_or_says_why_it_does_not_fit() {
    let device = Device::default();
    let battery = "1.3.6.1.2.1.33.1.2.7.0";
    device.set(battery, 235);
    let mut value = json!({ "name": "Cell", "entry": { "oid": battery, "quantity": "temperature", "unit": "Cel", "scale": 0.1 } });
    let list = |when: Json, value: &Json| match device.list_step(step_with(&when, value)) {
        Ok(offers) => lines(&offers).join("\n"),
        Err(error) => error.to_string(),
    };
    assert_eq!(list(json!({}), &value), "Cell: 23.5 Cel");
    assert_has(
        &list(json!({ battery: [1] }), &value),
        "`Mine` does not fit this device: `1.3.6.1.2.1.33.1.2.7.0` holds `235`",
    );
    value["entry"]["status"] = json!({ own("9.0"): [1] });
    assert_has(&list(json!({}), &value), "Cell: has no status");
    value["entry"]["oid"] = own("8.*").into();
    assert_has(&list(json!({}), &value), "the agent lists no object `1.3.6.1.4.1.32473.8.*`");
    value["entry"]["oid"] = "battery".into();
    assert_has(&list(json!({}), &value), "/profile/values/0/entry/oid");
}
