use serde_json::{from_value, json};

use crate::{Conditions, Held, ProfileStep, ProfileValue};

fn device(address: &str) -> Result<Held, String> {
    let held = json!({ "type": 2, "label": " Cold room ", "serial": "A7", "blank": "", "level": "4.5" });
    held.get(address).cloned().ok_or_else(|| "is missing".to_owned())
}

#[test]
fn a_condition_asks_for_a_code_a_range_or_any_answer() {
    let check = |conditions| from_value::<Conditions>(conditions).unwrap().check(device);
    assert_eq!(check(json!({ "type": [1, 2], "blank": [], "level": { "min": 0, "max": 4.5 } })), Ok(()));
    assert_eq!(check(json!({ "type": [1, 3] })).unwrap_err(), "`type` holds `2`");
    assert_eq!(check(json!({ "type": { "min": 3, "max": 9 } })).unwrap_err(), "`type` holds `2`");
    assert_eq!(check(json!({ "model": [] })).unwrap_err(), "`model` is missing");
    assert!(from_value::<Conditions>(json!({ "type": { "min": 3 } })).is_err());
}

#[test]
fn an_entry_is_tied_to_the_present_probe_and_its_type() {
    let value: ProfileValue = from_value(json!({
        "name": "Probe *",
        "name_at": "label",
        "id_at": ["serial", "blank", "model"],
        "when": { "type": [2], "label": [], "level": { "min": 0, "max": 9 } },
        "entry": { "at": 7, "status": { "link": [1] } },
    }))
    .unwrap();
    assert_eq!(value.name("2", device), "Probe 2, Cold room");
    assert_eq!(value.name("2", |_| device("blank")), "Probe 2");
    let expected = json!({ "at": 7, "where": { "serial": "A7" }, "status": { "link": [1], "type": ["2"] } });
    assert_eq!(Held::from(value.entry(device)), expected);
}

#[test]
fn a_profile_serves_only_a_list() {
    let check = |step| from_value::<ProfileStep>(step).unwrap().check();
    let profile = json!({ "name": "Mine", "values": [] });
    assert!(check(json!({ "profile": profile })).is_err());
    assert!(check(json!({ "profile": profile, "list": "" })).is_ok());
}
