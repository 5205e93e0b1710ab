//! Lists of agents with quirks, and of agents without a profile.

use serde_json::json;

use super::device::{Device, Quirk, bytes, lines, own};

#[test]
fn a_quirk_does_not_change_the_list() {
    for quirk in [
        Quirk::None,
        Quirk::OnlyVersion1,
        Quirk::IgnoresBulk,
        Quirk::SmallBuffer,
        Quirk::AnswersOnlyFirstObject,
        Quirk::NextOnlyOfKnown,
        Quirk::Unsorted,
        Quirk::Circles,
        Quirk::PadsDatagrams,
    ] {
        let device = Device::new(quirk);
        device.set_row("1.3.6.1.4.1.21796.4.1.3.1", "2", &json!([null, "Cold room", 1, null, 43, null, 1]));
        device.set_encoded(&own("3.0"), bytes("06 00"));
        device.set(&own("2.0"), "ready");
        device.set(&own("4.0"), 234);
        let offers = device.list("");
        let expected = [
            "Probe 2, Cold room: 4.3 Cel",
            "1.3.6.1.4.1.32473.4.0: 234",
            "1.3.6.1.4.1.32473.2.0: is the text \"ready\", which is not a number",
        ];
        assert_eq!(lines(&offers), expected, "{quirk:?}");
        assert_eq!(offers[0].is_cut, quirk == Quirk::Circles, "{quirk:?}");
        assert_eq!(offers[0].parameters, if quirk == Quirk::OnlyVersion1 { r#"{"version":1}"# } else { "" });
    }
}

#[test]
fn a_list_never_falls_back_from_a_version_that_is_settled() {
    let device = Device::new(Quirk::OnlyVersion1);
    device.set(&own("1.0"), 234);
    for login in [json!({ "version": "2c" }), json!({ "user": "ada", "auth_password": "open sesame" })] {
        assert!(device.bench(login).observe(json!({ "list": "" })).is_err());
        assert_eq!(device.requests.take(), 3);
    }
}

#[test]
fn absent_makers_cost_no_requests() {
    let device = Device::default();
    device.set(&own("1.0"), 234);
    device.list("");
    assert_eq!(device.requests.get(), 6);
}

#[test]
fn a_named_row_survives_hundreds_of_settings_and_can_be_searched() {
    let device = Device::default();
    for setting in 1..=300 {
        device.set(&own(&format!("2.{setting}.0")), 7);
    }
    device.set_row(&own("5.1"), "1.2", &json!(["Cold aisle", "2.5"]));
    let line = "Cold aisle (1.3.6.1.4.1.32473.5.1.2.1.2): 2.5";
    let offers = device.list("");
    assert_eq!(offers[0].line, line);
    assert!(offers[0].is_cut);
    for text in ["AISLE", &own("5")] {
        let offers = device.list(text);
        assert_eq!(offers[0].line, line);
        assert!(!offers[0].is_cut);
    }
    assert_eq!(device.list("2.5")[0].line, line);
    assert_eq!(lines(&device.list(&own("2.300.0"))), ["1.3.6.1.4.1.32473.2.300.0: 7"]);
}

#[test]
fn a_single_value_is_named_only_by_a_probes_name_just_before_it() {
    let device = Device::default();
    device.set_row(&own("3.1"), "0", &json!(["Firmware B", 5, "Rack temperature", "18.28"]));
    let expected =
        ["After \"Rack temperature\" (1.3.6.1.4.1.32473.3.1.4.0): 18.28", "1.3.6.1.4.1.32473.3.1.2.0: 5"];
    assert_eq!(lines(&device.list(""))[..2], expected);
}
