use serde_json::json;

use super::*;
use crate::Value;

fn value(mut fields: Held) -> DeviceValue {
    fields["quantity"] = "temperature".into();
    let value: DeviceValue = serde_json::from_value(fields).unwrap();
    value.check("").unwrap();
    value
}

fn at(device: &Held, address: &str) -> Result<Held, String> {
    device.get(address).cloned().ok_or_else(|| "does not exist".to_owned())
}

fn read(fields: &Held, number: f64, device: &Held) -> Result<Reading, String> {
    value(fields.clone()).reading(Raw::whole(number), &DeviceUnit::Unstated, |address| at(device, address))
}

#[test]
fn only_a_good_status_gives_a_reading() {
    let fields = json!({ "status": { "state": [1, "ok"] } });
    for good in [json!(1), json!(1.0), json!("1"), json!(true), json!("ok ")] {
        assert!(read(&fields, 4.0, &json!({ "state": good })).is_ok(), "{good}");
    }
    for bad in [json!(2), json!(false), json!(null), json!("not ok")] {
        assert!(read(&fields, 4.0, &json!({ "state": bad })).is_err(), "{bad}");
    }
    assert_eq!(read(&fields, 4.0, &json!({})).unwrap_err(), "has no status: `state` does not exist");
}

#[test]
fn an_id_selects_exactly_one_entry() {
    let entries = [json!("1.1"), json!("1.10"), json!(u64::MAX - 1), json!(u64::MAX), json!(7), json!(7)];
    let select = |id: &str| {
        value(json!({ "where": { "id": id } })).select(0..entries.len(), |row, _| Ok(entries[*row].clone()))
    };
    assert_eq!(select("1.10"), Ok(1));
    assert_eq!(select(&u64::MAX.to_string()), Ok(3));
    assert!(select("7").unwrap_err().contains("2 entries have `7` at `id`"));
    assert!(select("8").unwrap_err().contains("no entry has `8` at `id`"));
    assert!(read(&json!({ "where": { "id": 7 } }), 4.0, &json!({ "id": 8 })).is_err());
}

#[test]
fn the_unit_follows_the_device_unless_the_manifest_fixes_it() {
    let mut fields = json!({ "scale": 0.1, "unit_at": "unit", "units": { "0": "[degF]", "1": "Cel" } });
    let unit = |fields: &Held, code: i32| read(fields, 45.0, &json!({ "unit": code })).map(|one| one.unit);
    assert_eq!(unit(&fields, 0).unwrap(), "[degF]");
    assert!(unit(&fields, 2).unwrap_err().contains("add its UCUM code to `units`"));
    fields["unit"] = "Cel".into();
    assert_eq!(unit(&fields, 1).unwrap(), "Cel");
    assert!(unit(&fields, 0).is_err());
}

#[test]
fn a_power_of_ten_moves_the_value_and_its_step_but_not_the_invalid_numbers() {
    let fields = json!({ "exponent_at": "factor", "invalid": [-32768], "accuracy": 0.001 });
    let reading = read(&fields, 82.0, &json!({ "factor": -1 })).unwrap();
    assert_eq!(reading.value, Value::Number(8.2));
    assert_eq!(reading.uncertainty, Some(0.1 / 12.0_f64.sqrt()));
    assert!(read(&fields, -32768.0, &json!({ "factor": -1 })).is_err());
    for absurd in [json!(-32768), json!(0.5), json!("")] {
        assert!(read(&fields, 82.0, &json!({ "factor": absurd })).is_err(), "{absurd}");
    }
}

#[test]
fn it_can_be_flattened_into_parameters_that_refuse_unknown_fields() {
    #[derive(Deserialize, JsonSchema)]
    #[serde(deny_unknown_fields)]
    struct Entry {
        #[serde(flatten)]
        value: DeviceValue,
    }
    let parse = serde_json::from_value::<Entry>;
    assert_eq!(parse(json!({ "quantity": "level", "unit_at": "u" })).unwrap().value.unit_at(), Some("u"));
    assert!(parse(json!({ "quantity": "level", "unti": "m" })).is_err());
    let schema = schemars::schema_for!(Entry).to_value();
    let mut names = Vec::from_iter(schema["properties"].as_object().unwrap().keys());
    names.sort();
    assert_eq!(names, NAMES);
    assert_eq!(schema["additionalProperties"], false);
}
