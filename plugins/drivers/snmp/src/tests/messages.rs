//! The parsers, with careless and with damaged input.

use inquisitor_sdk::testing::damaged;
use serde_json::json;

use super::device::{ADDRESS, Device, Quirk, assert_has, bytes, own};
use crate::number::Number;
use crate::oid::Pattern;
use crate::{ber, pdu};

fn read_encoded(encoded: Vec<u8>) -> String {
    let device = Device::default();
    device.set_encoded(&own("1.0"), encoded);
    device.read(&json!({ "oid": own("1.0"), "quantity": "value" }))
}

#[test]
fn a_request_has_the_shortest_encoding() {
    let request = pdu::request(pdu::GET_BULK, 128, &[vec![1, 3, 32473, u32::MAX]]);
    assert_eq!(request, bytes("a51b 02020080 020100 020114 300f 300d 0609 2b 81fd59 8fffffff7f 0500"));
    assert_eq!(ber::octets(&[0; 300])[..4], bytes("04 82012c"));
}

#[test]
fn a_careless_encoding_is_read() {
    for (encoded, expected) in [
        ("42 01 ea", "234 1"),
        ("02 01 ea", "-22 1"),
        ("02 04 000000ea", "234 1"),
        ("02 08 ffffffffffffffea", "-22 1"),
        ("02 84 00000001 17", "23 1"),
        ("41 04 ffffffff", "4294967295 1"),
        ("47 01 17", "23 1"),
        ("44 07 9f7804 415b3333", "13.7 1"),
        ("04 06 342e35 b043 00", "4.5 Cel"),
    ] {
        assert_eq!(read_encoded(bytes(encoded)), expected, "{encoded}");
    }
}

#[test]
fn an_empty_number_or_a_wrong_length_gives_no_reading() {
    for encoded in ["02 00", "05 00", "02 02 17", "02 01 0117", "02 80 17 0000", "4f 01 17"] {
        assert_has(&read_encoded(bytes(encoded)), "is empty, malformed or of an unknown type");
    }
}

#[test]
fn a_text_is_a_number_only_if_all_of_it_is_understood() {
    for (text, expected) in [
        (" -18.25 ", "-18.25 1"),
        ("2.34e+01", "23.4 1"),
        ("+023,4°C", "23.4 Cel"),
        ("-0.5 degree C", "-0.5 Cel"),
        ("74.1F", "74.1 [degF]"),
        ("45 %RH", "45 %"),
        ("23°", "23 1"),
        ("120 mA", "120 mA"),
        ("34 C/93 F", "34 Cel"),
        ("Centigrade:34 \tFahrenheit:93", "34 Cel"),
    ] {
        assert_eq!(read_encoded(ber::octets(text.as_bytes())), expected, "{text}");
    }
    for text in [
        "",
        "--",
        "nan",
        "Error 7",
        "2 faults",
        "1,234",
        "3.4.0",
        "12E4",
        "512 K",
        "min:5",
        "2 C/8 C",
        "0 C (lost)",
    ] {
        assert_eq!(Number::parse(text), None, "{text}");
    }
}

#[test]
fn only_silence_is_blamed_on_the_community() {
    let entry = json!({ "oid": own("1.0"), "quantity": "value" });
    for (quirk, words) in [(Quirk::Silent, "did not answer"), (Quirk::CutsDatagrams, "malformed")] {
        let device = Device::new(quirk);
        for error in [device.read(&entry), device.list_step(json!({ "list": "" })).unwrap_err().to_string()] {
            assert_has(&error, words);
            assert_eq!(error.contains("community"), quirk == Quirk::Silent, "{error}");
        }
    }
}

#[test]
fn damaged_texts_never_panic() {
    for seed in 0..2_000 {
        for good in ["-23,4 °C/74.1e0 F", "Centigrade:34 Fahrenheit:93", "1.3.6.1.4.*.2.0"] {
            let text = String::from_utf8_lossy(&damaged(good.as_bytes(), seed)).into_owned();
            Number::parse(&text);
            if let Ok(pattern) = Pattern::parse(&text, "") {
                let oid = pattern.in_row(&[7]);
                assert!(pattern.row_of(&oid).is_some(), "{text}");
                assert_eq!(ber::decode_identifier(&ber::identifier(&oid)[2..]), Some(oid));
            }
        }
    }
}

#[test]
fn damaged_answers_never_panic() {
    let device = Device::default();
    device.set_row(&own("5.1"), "2", &json!(["A7", "4.5 C"]));
    device.set_row("1.3.6.1.2.1.99.1.1.1", "1", &json!([8, 9, 1, 215, 1]));
    device.set("1.3.6.1.2.1.47.1.1.1.1.7.1", "Inlet");
    let values = json!([
        { "sensor": "Inlet", "quantity": "inlet" },
        { "oid": own("5.1.2.1"), "where": { own("5.1.1.*"): "A7" }, "quantity": "probe" },
    ]);
    let bench = device.bench(json!({ "values": values })).udp(ADDRESS, move |request| {
        let answer = device.answer(request).unwrap();
        let seed = device.requests.get() as u64;
        if seed.is_multiple_of(3) { answer.into() } else { damaged(&answer, seed).into() }
    });
    let mut session = bench.open().unwrap();
    for round in 0..1_000 {
        session.observe(if round % 100 == 0 { json!({ "list": "" }) } else { json!({}) }).ok();
    }
}
