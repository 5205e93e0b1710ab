//! Values, their neighbours and times, and lists.

use inquisitor_sdk::testing::{Bench, Json, damaged, json};
use inquisitor_sdk::{Reading, Value};
use opcua_types::{StatusCode, StatusCodeLimit};

use super::plant::{CERTIFICATE, Plant};
use super::support::{ADDRESS, assert_outcome, connect, entry, parameters};
use crate::Opcua;
use crate::certificate::{Certificate, Fingerprint, Identity};
use crate::encoding::date_time;
use crate::nodes::Node;

fn probes() -> Plant {
    Plant::new()
        .with("Probes", vec![45, -801, 0])
        .with("Ids", vec!["left", "right", "spare"])
        .with("Plugged", vec![true, true, false])
        .with("Serials", vec![1_u64 << 60, (1 << 60) + 1, 0])
        .with("Exponent", -1)
}

#[track_caller]
fn assert_reads(plant: Plant, name: &str, fields: &Json, words: &str) {
    assert_outcome(&connect(plant, &json!({ "values": [entry(name, fields)] })).0, words);
}

fn list(plant: Plant, more: &Json, text: &str) -> Vec<Reading> {
    connect(plant, more).0.observe(json!({ "list": text })).unwrap().readings().to_vec()
}

fn attribute<'a>(reading: &'a Reading, name: &str) -> Option<&'a Value> {
    reading.attributes.iter().find(|(known, _)| known == name).map(|(_, value)| value)
}

fn offered_entry(offer: &Reading) -> Json {
    let Some(Value::Text(entry)) = attribute(offer, "inquisitor:offer") else { panic!("{offer:?}") };
    entry.parse().unwrap()
}

#[test]
fn an_element_is_chosen_by_its_index_or_its_id_and_has_its_own_neighbours() {
    for (fields, expected) in [
        (json!({}), "choose an element with `index` or `where`"),
        (json!({ "index": 1 }), "-801 1"),
        (json!({ "index": 3 }), "Probes[3] does not exist: the array's last index is 2"),
        (json!({ "where": { "nsu=urn:plant;s=Ids": "right" } }), "-801 1"),
        (json!({ "where": { "ns=1;s=Serials": (1_u64 << 60) + 1 } }), "-801 1"),
        (json!({ "where": { "ns=1;s=Ids": "top" } }), "is missing"),
        (json!({ "where": { "ns=1;s=Plugged": true } }), "is unclear"),
        (
            json!({ "where": { "ns=1;s=Absent": 1 } }),
            "has no id: `ns=1;s=Absent` has the status BadNodeIdUnknown",
        ),
        (json!({ "where": { "nsu=urn:other;s=Ids": 1 } }), "needs a namespace"),
        (
            json!({ "where": { "Ids": 1 } }),
            "invalid parameter at `/values/0`: `Ids` must be the id of a node",
        ),
        (json!({ "index": 0, "where": { "ns=1;s=Ids": "right" } }), "has the id `left`"),
        (json!({ "index": 0, "status": { "ns=1;s=Plugged": [true] } }), "45 1"),
        (json!({ "index": 2, "status": { "ns=1;s=Plugged": [true] } }), "has the status `false`"),
        (
            json!({ "index": 1, "exponent_at": "ns=1;s=Exponent", "unit_at": "ns=1;s=Fridge.Unit" }),
            "-80.1 Cel",
        ),
        (json!({ "index": 0, "unit_at": "ns=1;s=Ids", "units": { "left": "K" } }), "45 K"),
    ] {
        assert_reads(probes(), "Probes", &fields, expected);
    }
    assert_reads(probes(), "Fridge", &json!({ "index": 0 }), "holds no array");
}

#[test]
fn an_id_follows_its_probe_unless_the_ids_are_in_doubt() {
    let fields = json!({ "where": { "ns=1;s=Ids": "right" } });
    let shifted = || probes().with("Probes", vec![-801, 0]);
    assert_reads(shifted().with("Ids", vec!["right", "spare"]), "Probes", &fields, "-801 1");
    assert_reads(shifted(), "Probes", &fields, "does not have the value's length");
    let mut stale = probes();
    stale.variables.get_mut("Ids").unwrap().status = Some(StatusCode::UncertainLastUsableValue);
    assert_reads(stale, "Probes", &fields, "UncertainLastUsableValue");
}

#[test]
fn an_end_of_a_type_or_of_the_range_is_an_overload() {
    let overload = format!("{} 1", 9.9e37);
    assert_reads(Plant::new().with("Level", u16::MAX), "Level", &json!({}), &overload);
    assert_reads(Plant::new().with("Level", i32::MIN), "Level", &json!({}), &format!("-{overload}"));
    assert_reads(Plant::new().with("Level", u16::MAX), "Level", &json!({ "full_range": true }), "65535 1");
    assert_reads(Plant::new().with("Level", u8::MAX), "Level", &json!({}), "255 1");
    let mut held = Plant::new().with("Level", 100.0);
    held.variables.get_mut("Level").unwrap().status = Some(StatusCode::Good.set_limit(StatusCodeLimit::High));
    assert_reads(held, "Level", &json!({}), &overload);
}

#[test]
fn a_reading_outlives_a_later_request_that_fails() {
    let mut plant = Plant::new().with("First", 9.2).with("Second", 0.1);
    plant.max_nodes = 1;
    plant.most_reads = Some(1);
    let (bench, _) =
        connect(plant, &json!({ "values": [entry("First", &json!({})), entry("Second", &json!({}))] }));
    assert!(bench.observe(json!({})).is_err());
    let salvaged = bench.salvaged().unwrap();
    assert_eq!(Vec::from_iter(salvaged.readings().iter().map(|reading| reading.value.as_f64())), [Some(9.2)]);
}

#[test]
fn the_name_of_a_unit_counts_unless_it_is_ambiguous() {
    for (name, fields, expected) in [
        ("degC", json!({}), "4.5 Cel"),
        ("°F", json!({ "unit": "Cel" }), "is in [degF]"),
        ("mbar", json!({}), "4.5 mbar"),
        ("mbar", json!({ "unit": "hPa" }), "4.5 hPa"),
        ("F", json!({}), "is in the unit F"),
    ] {
        assert_reads(Plant::new().with("Fridge.Unit", name), "Fridge", &fields, expected);
    }
}

#[test]
fn an_entry_has_its_own_clock_and_a_repeated_stamp_counts_once() {
    for (of_instrument, of_entry, time) in [
        (None, None, 1000),
        (Some("server"), None, 2000),
        (Some("host"), Some("server"), 2000),
        (None, Some("host"), 3000),
    ] {
        let mut plant = Plant::new();
        let fridge = plant.variables.get_mut("Fridge").unwrap();
        fridge.source_timestamp = Some(date_time(1000));
        fridge.server_timestamp = Some(date_time(2000));
        let more =
            json!({ "time": of_instrument, "values": [entry("Fridge", &json!({ "time": of_entry }))] });
        let mut session = connect(plant, &more).0.clock(3000).open().unwrap();
        assert_eq!(session.observe(json!({})).unwrap().readings()[0].time, Some(time));
        assert_eq!(session.observe(json!({})).unwrap().is_empty(), time < 3000);
    }
}

#[test]
fn a_small_server_gets_small_requests_that_keep_a_value_with_its_status() {
    for cuts_requests in [false, true] {
        let mut plant = Plant::new();
        plant.max_nodes = 7;
        plant.cuts_requests = cuts_requests;
        let mut values = Vec::new();
        for number in 0..30 {
            plant = plant.with(&format!("T{number}"), number).with(&format!("S{number}"), true);
            values.push(entry(
                &format!("T{number}"),
                &json!({ "status": { format!("ns=1;s=S{number}"): [true] } }),
            ));
        }
        let (bench, plant) = connect(plant, &json!({ "values": values }));
        let observation = bench.observe(json!({})).unwrap();
        for number in 0..30 {
            assert_eq!(observation.readings()[number].value.as_f64(), Some(number as f64));
            let reads = &plant.borrow().reads;
            let last_read = reads.iter().rfind(|names| names.contains(&format!("T{number}"))).unwrap();
            assert!(last_read.contains(&format!("S{number}")));
        }
    }
}

#[test]
fn a_list_offers_elements_and_dates_by_the_server_unless_a_clock_is_chosen() {
    let offers = list(probes(), &json!({}), "PROBES[1]");
    let expected =
        json!({ "node": "nsu=urn:plant;s=Probes", "index": 1, "time": "server", "quantity": "value" });
    assert_eq!(Vec::from_iter(offers.iter().map(offered_entry)), [expected]);
    assert_eq!(offered_entry(&list(probes(), &json!({ "time": "host" }), "")[0])["time"], "host");
    assert_eq!(list(probes(), &json!({}), "spare")[0].value, "Ids[2]".into());
}

#[test]
fn a_long_array_is_cut_unless_the_list_asks_for_it() {
    let plant = || Plant::new().with("Curve", vec![1.5; 100]);
    let offers = list(plant(), &json!({}), "");
    assert_eq!(offers[32].value, "Fridge".into());
    assert!(attribute(&offers[0], "inquisitor:offer-cut").is_some());
    assert_eq!(list(plant(), &json!({}), "curve").len(), 100);
    assert_eq!(list(plant(), &json!({}), "ns=1;s=Curve").len(), 100);
}

#[test]
fn damaged_answers_cause_no_panic() {
    let fields = json!({ "where": { "nsu=urn:plant;s=Ids": "left" }, "unit_at": "ns=1;s=Fridge.Unit" });
    let parameters = parameters(&json!({ "values": [entry("Probes", &fields)] }));
    for seed in 0..900 {
        let mut plant = probes();
        plant.variables.get_mut("Probes").unwrap().source_timestamp = Some(date_time(1000));
        let mut answers = 0;
        let mut network = move |answer: Vec<u8>| {
            answers += 1;
            if answers != 1 + seed % 9 {
                return answer;
            }
            let mut answer = damaged(&answer, seed);
            // A wrong length would keep most damage from the decoders.
            let length = answer.len() as u32;
            if length >= 8 && seed % 5 > 0 {
                answer[4..8].copy_from_slice(&length.to_le_bytes());
            }
            answer
        };
        let bench = Bench::<Opcua>::new().parameters(parameters.clone());
        let bench = bench.tcp(ADDRESS, move |sent| plant.answer(sent, &mut network));
        let _ = bench.observe(if seed % 2 == 0 { json!({}) } else { json!({ "list": "" }) });
    }
}

#[test]
fn damaged_certificates_and_parameters_cause_no_panic() {
    let base64 = opcua_types::ByteString::from(CERTIFICATE.to_vec()).as_base64();
    let pem = format!("-----BEGIN CERTIFICATE-----\n{base64}\n-----END CERTIFICATE-----");
    for seed in 0..500 {
        let text = |good: &str| String::from_utf8_lossy(&damaged(good.as_bytes(), seed)).into_owned();
        let _ = Certificate::parse(&damaged(CERTIFICATE, seed));
        let _ = Identity::parse(&text(&pem), &text(&pem));
        let _ = Fingerprint::parse(&text(&"ab:".repeat(32)));
        for node in
            ["i=85", "nsu=urn:a%3Bb;s=Öl", "ns=2;b=AAEC", "ns=2;g=09087e75-8e5e-499b-954f-f2a9603db28a"]
        {
            Node::parsed(&text(node));
        }
    }
}
