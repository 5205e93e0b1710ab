//! Answers as careless devices and gateways deliver them.

use inquisitor_sdk::testing::damaged;

use super::*;
use crate::place::Place;

#[test]
fn other_answers_are_skipped_and_a_wrong_length_is_tolerated() {
    let bench = bench(temperature(), |request| {
        let mut other = answer(request, &12.5_f32.to_be_bytes());
        other[0] ^= 1;
        let mut own = answer(request, &4.5_f32.to_be_bytes());
        own[5] = request[5];
        [other, own].concat().into()
    });
    assert_eq!(bench.observe(json!({})).unwrap().readings()[0].value, Value::Number(4.5));
}

#[test]
fn a_late_rtu_answer_to_another_instrument_is_noticed_on_a_slow_line() {
    let own = rtu::with_crc(&[1, 3, 2, 0, 7]);
    let response_time = Duration::from_millis(800);
    let parameters =
        json!({ "address": "bus", "registers": [{ "at": 0, "quantity": "level", "unit": "m" }] });
    let mut answers = vec![
        Answer::from(rtu::with_crc(&[1, 3, 2, 0, 9])).then_after(response_time, &own),
        Answer::silence().then_after(response_time, &own),
    ];
    let bench = Bench::<Modbus>::new().parameters(parameters).tcp("bus:1", move |_| answers.pop().unwrap());
    assert_eq!(bench.observe(json!({})).unwrap().readings()[0].value, Value::Number(7.0));
    assert!(bench.observe(json!({})).unwrap_err().message().contains("more than one answer"));
}

#[test]
fn damaged_answers_and_addresses_cause_no_panic_and_pass_no_crc() {
    for seed in 0..2000 {
        let read = on_the_bus(damaged(&rtu::with_crc(&[1, 3, 2, 0, 7]), seed));
        assert!(matches!(read, Err(_) | Ok(Some(7.0))), "seed {seed}: {read:?}");
        let by_tcp =
            bench(temperature(), move |request| damaged(&answer(request, &[64, 144, 0, 0]), seed).into());
        if let Ok(observation) = by_tcp.observe(json!({})) {
            assert_eq!(observation.len(), 1, "seed {seed}");
        }
        let address = String::from_utf8_lossy(&damaged(b"input +7 uint32 bit 31", seed)).into_owned();
        if let Ok(place) = Place::default().neighbour(&address, parameters::Kind::Uint16, None) {
            assert!(place.held(u64::MAX).is_number(), "{address}");
        }
    }
}

#[test]
fn an_rtu_answer_for_another_client_of_a_gateway_is_noticed_on_a_kept_connection() {
    let own = rtu::with_crc(&[1, 3, 2, 0, 7]);
    let response_time = Duration::from_millis(80);
    let mut answers = vec![
        Answer::from(rtu::with_crc(&[1, 3, 2, 0, 9])).then_after(response_time, &own),
        Answer::silence().then_after(response_time, &own),
    ];
    let registers = json!([{ "at": 0, "quantity": "level", "unit": "m" }]);
    let parameters = json!({ "address": ADDRESS, "framing": "rtu", "registers": registers });
    let mut session =
        bench(json!([]), move |_| answers.pop().unwrap()).parameters(parameters).open().unwrap();
    session.observe(json!({})).unwrap();
    assert!(session.observe(json!({})).unwrap_err().message().contains("more than one answer"));
}
