//! Neighbours of a value, prompts, and damaged answers.

use inquisitor_sdk::testing::damaged;

use super::*;

#[test]
fn a_value_has_its_channel_status_and_unit_beside_it() {
    let query = json!({
        "ask": "READ?", "field": 1, "quantity": "temperature", "where": { "#2": 101 }, "status": { "STAT?": [0] },
        "unit_at": "UNIT?", "units": { "F": "[degF]" },
    });
    let meter = |answers| bench(answers).parameters(json!({ "address": ADDRESS, "queries": [query] }));
    let good = meter(&[("READ?", "+4.01E+01,101\n"), ("STAT?", "+0\n"), ("UNIT?", "\"F\"\n")]);
    let observation = good.observe(json!({})).unwrap();
    let reading = &observation.readings()[0];
    assert_eq!((reading.value.as_f64(), reading.unit.as_str()), (Some(40.1), "[degF]"));
    let open = meter(&[("READ?", "0,101\n"), ("STAT?", "+16\n"), ("UNIT?", "F\n")]);
    assert!(message(&open).contains("has the status `16`"));
    let other = meter(&[("READ?", "40,102\n"), ("STAT?", "0\n"), ("UNIT?", "F\n")]);
    assert!(message(&other).contains("has the id `102`"));
}

#[test]
fn the_prompts_of_a_telnet_port_are_no_part_of_an_answer() {
    let telnet = bench(&[
        ("*IDN?", "ACME,33522A,MY1,1.0\r\n33522A> "),
        ("SYST:ERR?", "+0,\"No error\"\r\n33522A> "),
        ("OUTP ON", "33522A> "),
        ("MEAS:VOLT:DC?", "+1.5E+00\r\n33522A> "),
    ]);
    let observation =
        telnet.sends(ADDRESS, "Welcome\r\n33522A> ").observe(json!({ "commands": ["OUTP ON"] })).unwrap();
    assert_eq!(observation.readings()[0].value.as_f64(), Some(1.5));
}

#[test]
fn damaged_answers_give_an_error_or_finite_readings() {
    let answers = [
        ("*IDN?", "ACME,1,1,1\n"),
        ("SYST:ERR?", "+0,\"No error\"\n"),
        ("R?", "#212+1.5E+00,2mV\n"),
        ("CURV?", "#18abcdefgh\n"),
    ];
    let queries = json!([
        { "ask": "R?", "all": true, "quantity": "voltage", "unit": "V" },
        { "ask": "CURV?", "waveform": { "format": "f32", "sample_interval": 0.001 }, "quantity": "ripple", "unit": "V" },
    ]);
    let mut completed = 0;
    for seed in 0..2000 {
        let meter = Bench::<Scpi>::new().parameters(json!({ "address": ADDRESS, "queries": queries }));
        let meter = meter.tcp(ADDRESS, move |sent| {
            let asked = answers.iter().position(|(query, _)| sent.starts_with(query.as_bytes())).unwrap();
            let answer = answers[asked].1;
            if asked as u64 == seed % 4 { damaged(answer.as_bytes(), seed).into() } else { answer.into() }
        });
        let Ok(observation) = meter.observe(json!({})) else { continue };
        completed += 1;
        let mut numbers = observation.readings().iter().filter_map(|reading| reading.value.as_f64());
        assert!(numbers.all(f64::is_finite), "seed {seed}");
    }
    assert!((100..1900).contains(&completed), "{completed}");
}
