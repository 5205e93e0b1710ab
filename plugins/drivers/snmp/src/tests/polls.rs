//! Values with their neighbours.

use inquisitor_sdk::testing::{Answer, Bench};
use serde_json::json;

use super::device::{ADDRESS, Device, Quirk, assert_has, bytes, own, shown};
use crate::Snmp;

const SENSORS: &str = "1.3.6.1.2.1.99.1.1.1";

#[test]
fn a_value_and_its_neighbours_come_in_one_request() {
    let device = Device::default();
    let entry = json!({
        "oid": own("5.1.1.3.7"),
        "quantity": "temperature",
        "where": { own("5.1.2.*"): "A7" },
        "status": { own("5.1.3.*"): [1, 2] },
        "unit_at": own("5.1.4.*"),
        "exponent_at": own("5.1.5.*"),
    });
    for (cells, expected) in [
        (json!([43, "A7", 1, "C", -1]), "4.3 Cel"),
        (json!([40, "A7", 2, "°F", 0]), "40 [degF]"),
        (json!([-1, "A7", 3, "C", -1]), "has the status `3`"),
        (json!([43, "A7", 1, "C", -24]), "cannot be right"),
        (json!([43, "A7", 1, "", 0]), "add its UCUM code to `units`"),
        (json!([43, "A7", 1, "N/A", 0]), "add its UCUM code to `units`"),
        (json!(["40 F", "A7", 1, "C", 0]), "is in [degF], but"),
    ] {
        device.set_row(&own("5.1"), "3.7", &cells);
        assert_has(&device.read(&entry), expected);
        assert_eq!(device.requests.take(), 1);
    }
}

#[test]
fn an_id_finds_its_probe_in_any_row() {
    for quirk in [Quirk::None, Quirk::OnlyVersion1, Quirk::IgnoresBulk, Quirk::SmallBuffer] {
        for oid in ["5.1.2.1", "5.1.2.*"] {
            let device = Device::new(quirk);
            let entry = json!({ "oid": own(oid), "where": { own("5.1.1.*"): "A" }, "quantity": "value" });
            let version = if quirk == Quirk::OnlyVersion1 { "1" } else { "2c" };
            let mut session = device.bench(json!({ "values": [entry], "version": version })).open().unwrap();
            for (ids, expected) in [
                (["A", "B", "C"], "10 1"),
                (["B", "C", "A"], "30 1"),
                (["B", "C", ""], "no entry has `A`"),
                (["A", "A", "B"], "2 entries have `A`"),
                (["C", "A", "B"], "20 1"),
            ] {
                for (row, id) in (1..).zip(ids) {
                    device.set_row(&own("5.1"), &row.to_string(), &json!([id, 10 * row]));
                }
                assert_has(&shown(session.observe(json!({}))), expected);
            }
        }
    }
}

#[test]
fn version_1_names_the_neighbour_that_is_missing() {
    let device = Device::new(Quirk::OnlyVersion1);
    device.set(&own("1.0"), 4);
    let entry = json!({ "oid": own("1.0"), "status": { own("2.0"): [1] }, "quantity": "value" });
    assert_has(&device.read(&entry), "`version: 1`");
    let result = device.bench(json!({ "values": [entry], "version": 1 })).observe(json!({}));
    assert_has(&shown(result), "has no status: `1.3.6.1.4.1.32473.2.0` does not exist");
}

#[test]
fn the_ends_of_an_integer_and_a_gauge_are_overloads_and_that_of_a_counter_is_not() {
    let device = Device::default();
    for (encoded, full_range, expected) in [
        ("02 04 80000000", false, -9.9e37),
        ("02 04 7fffffff", false, 9.9e37),
        ("42 05 00ffffffff", false, 9.9e37),
        ("42 05 00ffffffff", true, 4_294_967_295.0),
        ("41 05 00ffffffff", false, 4_294_967_295.0),
    ] {
        device.set_encoded(&own("1.0"), bytes(encoded));
        let entry = json!({ "oid": own("1.0"), "quantity": "value", "full_range": full_range });
        assert_eq!(device.read(&entry), format!("{expected} 1"), "{encoded}");
    }
}

#[test]
fn a_reading_outlives_a_later_request_that_fails() {
    let device = Device::default();
    device.set(&own("1.0"), 92);
    let values = ["1.0", "2.0"].map(|end| json!({ "oid": own(end), "quantity": "value" }));
    let bench = Bench::<Snmp>::new().parameters(json!({ "address": ADDRESS, "values": values })).udp(
        ADDRESS,
        move |request| match device.requests.get() {
            0 => device.answer(request).unwrap().into(),
            _ => Answer::silence(),
        },
    );
    assert!(bench.observe(json!({})).is_err());
    assert_eq!(shown(Ok(bench.salvaged().unwrap())), "92 1");
}

#[test]
fn an_absurd_scale_gives_no_reading() {
    let device = Device::default();
    for (cells, expected) in [
        (json!([8, 8, 0, 52_000, 1]), "52 Cel"),
        (json!([5, 6, 0, 52, 1]), "0.000000052 A"),
        (json!([8, 1, 0, 52, 1]), "cannot be right; its bare number is 52"),
        (json!([4, 1, 0, 52, 1]), "cannot be right"),
        (json!([8, 6, 0, 52, 1]), "cannot be right"),
        (json!([8, 10, 0, 52, 1]), "cannot be right"),
    ] {
        device.set_row(SENSORS, "3", &cells);
        assert_has(&device.read(&json!({ "sensor": 3, "quantity": "value" })), expected);
    }
}

#[test]
fn the_oid_of_a_sensor_gets_its_status_but_not_its_scale() {
    for table in [SENSORS, "1.3.6.1.4.1.9.9.91.1.1.1.1"] {
        let device = Device::default();
        for (status, expected) in [(None, "215 1"), (Some(1), "215 1"), (Some(2), "is unavailable")] {
            device.set_row(table, "3", &json!([8, 9, 1, 215, status]));
            assert_has(
                &device.read(&json!({ "oid": format!("{table}.4.3"), "quantity": "value" })),
                expected,
            );
        }
    }
}

#[test]
fn mistakes_are_found_before_any_request() {
    for (mut entry, words) in [
        (json!({ "oid": own("5.*") }), "`where` needs an address with a `*`"),
        (json!({ "oid": own("5.1"), "status": { "state": [1] } }), "`state` must be an identifier"),
        (json!({ "oid": own("5.1"), "unit_at": own("*.1.*") }), "at most one `*`"),
        (json!({ "oid": own("5.1"), "unit_at": own("6.1.1.*") }), "name that end as `row`"),
        (json!({ "oid": own("5.1"), "unit_at": own("6.*"), "row": "2" }), "must end in the row"),
        (json!({ "oid": own("5.1"), "row": "1" }), "needs `oid` and a neighbour"),
    ] {
        let device = Device::default();
        entry["quantity"] = "value".into();
        assert_has(&device.read(&entry), words);
        assert_eq!(device.requests.get(), 0);
    }
    for login in
        [json!({ "version": 3 }), json!({ "version": 1, "user": "ada", "auth_password": "open sesame" })]
    {
        assert_has(&shown(Device::default().bench(login).observe(json!({}))), "must be `3` with a `user`");
    }
}
