//! The plugin on a bench, with devices that bend the standard.

mod controller;

use std::cell::Cell;
use std::rc::Rc;

use inquisitor_sdk::testing::{Bench, Json, damaged, json};
use inquisitor_sdk::{Error, Value};

use crate::{Bacnet, point, properties};
use controller::{
    CONTACT, Controller, FLAGS, Multiple, NAME, OUT_OF_SERVICE, PROBE, RELIABILITY, UNITS, VALUE,
};

const FAULT: &[u8] = b"\x82\x04\x40";

fn bench(fields: &Json, mut device: impl FnMut(&[u8]) -> Vec<u8> + 'static) -> Bench<Bacnet> {
    let mut entry = json!({ "object": "analog-input:1", "quantity": "temperature" });
    entry.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    let parameters = json!({ "address": "fridge:47808", "values": [entry] });
    Bench::new().parameters(parameters).udp("fridge:47808", move |request| device(request).into())
}

/// The reading with its unit, or the error.
fn outcome(bench: &Bench<Bacnet>) -> String {
    match bench.observe(json!({})) {
        Ok(observation) => {
            let reading = &observation.readings()[0];
            format!("{} {}", reading.value.as_f64().unwrap(), reading.unit)
        }
        Err(error) => error.message().to_owned(),
    }
}

/// Checks the end of the outcome, however the device treats a request for several properties.
#[track_caller]
fn assert_reads(controller: &Controller, fields: &Json, expected: &str) {
    use Multiple::{Aborts, Answers, FailsIfOneIsAbsent, Ignores, OmitsOne, Rejects, Reorders};
    for multiple in [Answers, Reorders, OmitsOne, FailsIfOneIsAbsent, Rejects, Aborts, Ignores] {
        let mut controller = controller.clone();
        controller.multiple = multiple;
        let got = outcome(&bench(fields, move |request| controller.answer(request)));
        assert!(got.ends_with(expected), "{multiple:?}: {got:?} should end with {expected:?}");
    }
}

fn names(controller: Controller, search: &str) -> Vec<Value> {
    let list =
        bench(&json!({}), move |request| controller.answer(request)).observe(json!({ "list": search }));
    list.unwrap().readings().iter().map(|offer| offer.value.clone()).collect()
}

#[test]
fn each_sign_of_a_bad_value_counts_alone() {
    for (property, value, expected) in [
        (FLAGS, FAULT, "reports a fault"),
        (FLAGS, b"\x82\x04\x20", "is overridden"),
        (FLAGS, b"\x82\x04\x10", "is out of service"),
        (FLAGS, b"\x82\x04\x80", "4.5 Cel"),
        (FLAGS, b"\x81\0", "may be a bad one"),
        (FLAGS, b"\x80", "holds no plain value"),
        (RELIABILITY, b"\x91\0", "4.5 Cel"),
        (RELIABILITY, b"\x91\x01", "reports the fault no-sensor"),
        (RELIABILITY, b"\x21\x04", "reports the fault open-loop"),
        (OUT_OF_SERVICE, b"\x11", "is out of service"),
    ] {
        assert_reads(&Controller::new().with(PROBE, property, value), &json!({}), expected);
    }
}

#[test]
fn an_end_of_a_type_or_of_the_range_is_an_overload() {
    let overload = format!("{} Cel", 9.9e37);
    for (property, value, expected) in [
        (VALUE, &b"\x44\x7f\x7f\xff\xff"[..], overload.clone()),
        (VALUE, b"\x24\xff\xff\xff\xff", overload.clone()),
        (VALUE, b"\x34\x80\0\0\0", format!("-{overload}")),
        (VALUE, b"\x21\xff", "255 Cel".to_owned()),
        (RELIABILITY, b"\x91\x02", overload.clone()),
        (RELIABILITY, b"\x91\x03", format!("-{overload}")),
    ] {
        assert_reads(&Controller::new().with(PROBE, property, value), &json!({}), &expected);
    }
    let tested = Controller::new().with(PROBE, RELIABILITY, b"\x91\x02").with(PROBE, OUT_OF_SERVICE, b"\x11");
    assert_reads(&tested, &json!({}), "over-range");
}

#[test]
fn a_reading_outlives_a_later_request_that_fails() {
    let values = [1, 77]
        .map(|number| json!({ "object": format!("analog-input:{number}"), "quantity": "temperature" }));
    let controller = Controller::new();
    let bench = bench(&json!({}), move |request| {
        let is_for_second = request.windows(5).any(|tag| tag == b"\x0c\0\0\0\x4d");
        if is_for_second { Vec::new() } else { controller.answer(request) }
    });
    let bench = bench.parameters(json!({ "address": "fridge:47808", "values": values }));
    assert!(matches!(bench.observe(json!({})), Err(Error::Unavailable { .. })));
    assert_eq!(bench.salvaged().unwrap().readings()[0].value, Value::Number(4.5));
}

#[test]
fn an_object_without_flags_is_judged_by_the_signs_that_it_has() {
    let controller = Controller::new().without(FLAGS);
    assert_reads(&controller, &json!({}), "4.5 Cel");
    assert_reads(&controller.with(PROBE, RELIABILITY, b"\x91\x01"), &json!({}), "no-sensor");
}

#[test]
fn careless_encodings_are_read_unless_the_number_is_in_doubt() {
    for (property, value, expected) in [
        (VALUE, &b"\x45\x04\x40\x90\0\0"[..], "4.5 Cel"),
        (VALUE, b"\x45\xfe\0\x04\x40\x90\0\0", "4.5 Cel"),
        (VALUE, b"\x55\x08\x40\x12\0\0\0\0\0\0", "4.5 Cel"),
        (VALUE, b"\x33\xff\xff\xb0", "-80 Cel"),
        (UNITS, b"\x22\0\x40", "4.5 [degF]"),
        (VALUE, b"\x42\x40\x90", "holds no plain value"),
        (VALUE, b"\x21\x04\x21\x05", "is not a number"),
        (VALUE, b"\0", "is not a number"),
    ] {
        assert_reads(&Controller::new().with(PROBE, property, value), &json!({}), expected);
    }
    assert_reads(
        &Controller::new().with(CONTACT, VALUE, b"\x11"),
        &json!({ "object": "binary-input:1" }),
        "1 1",
    );
}

#[test]
fn padded_answers_and_unusual_headers_are_read() {
    for header in [&b"\x81\x0a\0\0"[..], b"\x81\x0b\0\x30", b"\x81\x04\0\x30\xc0\0\x02\x01\xba\xc0"] {
        let device =
            move |request: &[u8]| [header, &Controller::new().answer(request)[4..], b"\0\xff"].concat();
        assert_eq!(outcome(&bench(&json!({}), device)), "4.5 Cel");
    }
}

#[test]
fn a_truncated_answer_gives_no_reading() {
    for lost in 1..60 {
        let device = move |request: &[u8]| {
            let answer = Controller::new().answer(request);
            answer[..answer.len().saturating_sub(lost)].to_vec()
        };
        assert!(outcome(&bench(&json!({}), device)).contains("did not answer"), "{lost}");
    }
}

#[test]
fn the_answer_for_another_object_gives_no_reading() {
    let device = |request: &[u8]| Controller::new().answer(&[&request[..14], &[1], &request[15..]].concat());
    assert!(outcome(&bench(&json!({ "object": "analog-input:2" }), device)).contains("did not answer"));
}

#[test]
fn neighbours_are_properties_or_other_objects() {
    let controller = Controller::new().with(PROBE, 200, b"\x31\xff");
    for (fields, expected) in [
        (json!({ "where": { "object-name": "Fridge", "binary-input:1/object-name": "Door" } }), "4.5 Cel"),
        (json!({ "where": { "object-name": "Freezer" } }), "and not `Freezer`"),
        (json!({ "where": { "description": "Left" } }), "the error unknown-property"),
        (json!({ "status": { "binary-input:1": [1] } }), "4.5 Cel"),
        (json!({ "status": { "binary-input:1": [0] } }), "which is not a good one; check the probe"),
        (json!({ "unit_at": "binary-input:1", "units": { "0": "Cel", "1": "[degF]" } }), "4.5 [degF]"),
        (json!({ "exponent_at": "200" }), "0.45 Cel"),
    ] {
        assert_reads(&controller, &fields, expected);
    }
    let fields = json!({ "status": { "binary-input:1": [1] } });
    assert_reads(&controller.with(CONTACT, FLAGS, FAULT), &fields, "`binary-input:1` reports a fault");
    let misspelt = bench(&json!({ "unit_at": "unitz" }), |_| Vec::new());
    assert!(matches!(misspelt.open(), Err(Error::InvalidParameters { .. })));
}

#[test]
fn a_change_between_separate_requests_never_gives_the_other_value() {
    let mut good = Controller::new().with(PROBE, RELIABILITY, b"\x91\0");
    good.multiple = Multiple::Rejects;
    for (property, value) in [(FLAGS, FAULT), (RELIABILITY, b"\x91\x01"), (NAME, b"\x74\0Lab")] {
        let bad = good.clone().with(PROBE, VALUE, b"\x21\x63").with(PROBE, property, value);
        for moment in 0..12 {
            for [before, after] in [[good.clone(), bad.clone()], [bad.clone(), good.clone()]] {
                let mut requests = 0;
                let device = move |request: &[u8]| {
                    requests += 1;
                    if requests <= moment { before.answer(request) } else { after.answer(request) }
                };
                assert_ne!(
                    outcome(&bench(&json!({ "where": { "object-name": "Fridge" } }), device)),
                    "99 Cel"
                );
            }
        }
    }
}

#[test]
fn later_polls_take_few_requests() {
    for (multiple, expected) in
        [(Multiple::Answers, 1), (Multiple::FailsIfOneIsAbsent, 2), (Multiple::Ignores, 6)]
    {
        let mut controller = Controller::new();
        controller.multiple = multiple;
        let requests = Rc::new(Cell::new(0));
        let counter = Rc::clone(&requests);
        let device = move |request: &[u8]| {
            counter.update(|count| count + 1);
            controller.answer(request)
        };
        let mut session = bench(&json!({}), device).open().unwrap();
        session.observe(json!({})).unwrap();
        requests.set(0);
        session.observe(json!({})).unwrap();
        assert_eq!(requests.get(), expected, "{multiple:?}");
    }
}

#[test]
fn a_list_is_searched_and_needs_no_indices() {
    assert_eq!(names(Controller::new(), "4.5"), ["Fridge".into()]);
    let mut small = Controller::new();
    small.has_indices = false;
    small.multiple = Multiple::Rejects;
    assert_eq!(names(small.clone(), ""), ["Fridge".into(), "Door".into()]);
    assert_eq!(names(small, "DOOR"), ["Door".into()]);
}

#[test]
fn names_are_read_in_each_character_set() {
    for name in [
        &b"\x74\0\xc3\x96l"[..],
        b"\x73\0\xd6l",
        b"\x75\x04\x05\xd6l\0",
        b"\x75\x05\x04\0\xd6\0l",
        b"\x75\x09\x03\0\0\0\xd6\0\0\0l",
    ] {
        assert_eq!(names(Controller::new().with(PROBE, NAME, name), "öl"), ["Öl".into()]);
    }
}

#[test]
fn damaged_answers_and_addresses_cause_no_panic() {
    let probe = crate::objects::parse("analog-input:1").unwrap();
    for seed in 0..1000 {
        let mut requests = 0;
        let device = move |request: &[u8]| {
            requests += 1;
            let answer = Controller::new().answer(request);
            if (seed + requests) % 3 == 0 { damaged(&answer, seed * 100 + requests) } else { answer }
        };
        let mut session = bench(&json!({ "status": { "binary-input:1": [1] } }), device).open().unwrap();
        let _ = session.observe(json!({}));
        let _ = session.observe(json!({ "list": "" }));
        point::parse_neighbour(&String::from_utf8_lossy(&damaged(b"device:7/serial-number", seed)), probe);
    }
    assert!(properties::multiple(&[0x1e; 65_000]).is_empty());
}
