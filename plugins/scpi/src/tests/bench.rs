//! Steps that set a device, cleanups and waveforms.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use inquisitor_payload::OVERLOAD;
use inquisitor_sdk::Series;
use inquisitor_sdk::testing::{Answer, Bench, Json, json};

use crate::Scpi;

const ADDRESS: &str = "10.0.0.7:5025";
const NAME: &str = "ACME,PSU,SN1\n";

fn merged(mut base: Json, more: &Json) -> Json {
    base.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    base
}

/// Runs a step on a supply that rejects `BAD`. `quirk` may answer in its place. Returns the number of readings or the
/// error, and the commands that the supply got.
fn on_supply(
    parameters: &Json,
    commands: &[&str],
    mut quirk: impl FnMut(&str) -> Option<Answer> + 'static,
) -> (Result<usize, String>, Vec<String>) {
    let got = Rc::new(RefCell::new(Vec::new()));
    let log = Rc::clone(&got);
    let mut errors = vec!["-410,\"Query INTERRUPTED\"\n"];
    let parameters = merged(json!({ "address": ADDRESS }), parameters);
    let bench = Bench::<Scpi>::new().parameters(parameters).tcp(ADDRESS, move |sent| {
        let sent = str::from_utf8(sent).unwrap().trim_end();
        if !sent.contains('?') {
            log.borrow_mut().push(sent.to_owned());
        }
        if sent == "BAD" {
            errors.push("-113,\"Undefined header\"\n");
        }
        quirk(sent).unwrap_or_else(|| match sent {
            "*IDN?" => NAME.into(),
            "SYST:ERR?" => errors.pop().unwrap_or("0,\"No error\"\n").into(),
            _ => Answer::silence(),
        })
    });
    let result = bench.observe(json!({ "commands": commands }));
    (result.map(|observation| observation.len()).map_err(|error| error.to_string()), got.take())
}

fn cleanup(more: &Json) -> Json {
    merged(json!({ "inquisitor:cleanup": true }), more)
}

#[test]
fn a_step_with_only_commands_sends_them_and_checks_the_error_queue() {
    let (result, got) = on_supply(&json!({}), &["VOLT 5", "OUTP ON"], |_| None);
    assert_eq!((result, got.join(";")), (Ok(0), "VOLT 5;OUTP ON".to_owned()));
    assert!(on_supply(&json!({}), &["BAD"], |_| None).0.unwrap_err().contains("-113"));
    assert!(on_supply(&json!({}), &[], |_| None).0.unwrap_err().contains("ask for nothing"));
}

#[test]
fn only_a_cleanup_is_sent_after_a_failed_setup() {
    let setup = json!({ "setup": ["BAD"] });
    assert_eq!(on_supply(&setup, &["OUTP ON"], |_| None).1, ["BAD"]);
    let (result, got) = on_supply(&cleanup(&setup), &["OUTP OFF"], |_| None);
    assert_eq!(got, ["BAD", "OUTP OFF"]);
    assert!(result.unwrap_err().contains("the commands were sent, but the device reports -113"));
}

#[test]
fn a_cleanup_is_not_blamed_for_old_errors_and_does_not_measure() {
    let queries = json!({ "queries": [{ "ask": "READ?", "quantity": "voltage", "unit": "V" }] });
    assert_eq!(on_supply(&cleanup(&queries), &["OUTP OFF"], |_| None), (Ok(0), vec!["OUTP OFF".to_owned()]));
}

#[test]
fn a_cleanup_reaches_a_device_that_is_silent_or_full_of_errors() {
    let quirks: [fn(&str) -> Option<Answer>; 4] = [
        |_| Some(Answer::silence()),
        |sent| (sent == "SYST:ERR?").then(Answer::silence),
        |sent| (sent == "SYST:ERR?").then(|| "-350,\"Queue overflow\"\n".into()),
        |sent| (sent == "SYST:ERR?").then(|| "what?\n".into()),
    ];
    for quirk in quirks {
        for parameters in [json!({}), json!({ "identification": "SN1" })] {
            let (result, got) = on_supply(&cleanup(&parameters), &["OUTP OFF"], quirk);
            assert_eq!(got[0], "OUTP OFF");
            assert!(result.is_err(), "the device did not confirm it");
        }
    }
}

#[test]
fn a_slow_identification_does_not_fail_a_cleanup() {
    let slow = |sent: &str| match sent {
        "*IDN?" => Some(Answer::silence().then_after(Duration::from_secs(2), NAME)),
        "SYST:ERR?" => Some("0,\"No error\"\n".into()),
        _ => None,
    };
    assert_eq!(on_supply(&cleanup(&json!({})), &["OUTP OFF"], slow), (Ok(0), vec!["OUTP OFF".to_owned()]));
}

#[test]
fn a_cleanup_goes_on_after_a_command_that_closes_the_connection() {
    let closes = |sent: &str| (sent == "BAD").then(|| Answer::silence().then_closes());
    let (result, got) = on_supply(&cleanup(&json!({})), &["BAD", "OUTP OFF"], closes);
    assert_eq!(got, ["BAD", "BAD", "OUTP OFF"]);
    assert!(result.unwrap_err().contains("did not confirm"));
}

#[test]
fn another_device_gets_no_cleanup() {
    let parameters = cleanup(&json!({ "identification": "SN2", "setup": ["*RST"] }));
    let (result, got) = on_supply(&parameters, &["OUTP OFF"], |_| None);
    assert!(result.unwrap_err().contains("and not `SN2`"));
    assert!(got.is_empty());
}

#[test]
fn a_cancelled_call_sends_nothing() {
    let bench = Bench::<Scpi>::new()
        .parameters(json!({ "address": ADDRESS }))
        .cancelled(true)
        .tcp(ADDRESS, |sent| panic!("{sent:?} was sent"));
    assert!(bench.observe(json!({ "commands": ["OUTP ON"] })).unwrap_err().to_string().contains("cancelled"));
}

/// The series that a scope with this answer gives, for a waveform with these fields.
fn waveform(fields: &Json, answer: &[u8]) -> Result<Series, String> {
    let query = json!({
        "ask": "DATA?", "quantity": "voltage", "unit": "V", "accuracy": { "percent_of_reading": 1 },
        "waveform": merged(json!({ "format": "u8", "sample_interval": "XINC?" }), fields),
    });
    let answer = answer.to_vec();
    let parameters = json!({ "address": ADDRESS, "queries": [query] });
    let bench =
        Bench::<Scpi>::new().parameters(parameters).clock(1_000).tcp(ADDRESS, move |sent| match sent {
            b"*IDN?\n" => NAME.into(),
            b"DATA?\n" => Answer::from(&answer),
            b"XINC?\n" => "+5.0E-10\n".into(),
            b"YINC?\n" => ":WAV:YINC 0.5\n".into(),
            b"NONE?\n" => "9.91E37\n".into(),
            _ => "0,\"No error\"\n".into(),
        });
    let observation = bench.observe(json!({})).map_err(|error| error.to_string())?;
    Ok(observation.series()[0].clone())
}

#[test]
fn a_block_becomes_a_series_with_its_sample_interval() {
    let fields = json!({ "scale": "YINC?", "offset": 1, "reference": 10 });
    // The samples are the bytes of line endings and of a block's mark.
    for answer in ["#13\n\r#\n", "#13\n\r#", "#3003\n\r#\r\n\n", ":DATA #13\n\r#\n"] {
        let series = waveform(&fields, answer.as_bytes()).unwrap();
        assert_eq!(series.values, [1.0, 2.5, 13.5]);
        assert_eq!(series.times[2] - series.times[0], 1);
        assert_eq!(series.attributes[0], ("sample_interval".to_owned(), 5e-10.into()));
        assert!((series.uncertainties[0] * 3.0_f64.sqrt() - 0.135).abs() < 1e-12);
    }
}

#[test]
fn each_format_is_read_in_both_byte_orders() {
    for (format, bytes, value) in [
        ("u8", &[254_u8][..], 254.0),
        ("i8", &[254], -2.0),
        ("u16", &[255, 254], 65_534.0),
        ("i16", &[255, 254], -2.0),
        ("u32", &[255, 255, 255, 254], 4_294_967_294.0),
        ("i32", &[255, 255, 255, 254], -2.0),
        ("f32", &1.5_f32.to_be_bytes(), 1.5),
        ("f32", &(-9.9e37_f32).to_be_bytes(), -OVERLOAD),
        ("f64", &0.1_f64.to_be_bytes(), 0.1),
    ] {
        let reversed: Vec<u8> = bytes.iter().rev().copied().collect();
        for (order, bytes) in [("big", bytes), ("little", &reversed)] {
            let answer = [format!("#1{}", bytes.len()).as_bytes(), bytes, b"\n"].concat();
            let series = waveform(&json!({ "format": format, "byte_order": order }), &answer).unwrap();
            assert_eq!(series.values, [value], "{format} {order}");
        }
    }
}

#[test]
fn a_clipped_sample_is_an_overload() {
    for (fields, block, expected) in [
        (json!({}), &b"#13\x00\x01\xff\n"[..], [-OVERLOAD, 1.0, OVERLOAD]),
        (json!({ "format": "i8" }), b"#13\x80\x00\x7f\n", [-OVERLOAD, 0.0, OVERLOAD]),
        (json!({ "format": "i16" }), b"#16\x80\x00\xff\xff\x7f\xff\n", [-OVERLOAD, -1.0, OVERLOAD]),
        (json!({ "clipped_at": [1, 254] }), b"#13\x01\x80\xfe\n", [-OVERLOAD, 128.0, OVERLOAD]),
    ] {
        assert_eq!(waveform(&fields, block).unwrap().values, expected, "{fields}");
    }
}

#[test]
fn the_samples_of_a_logic_channel_use_the_full_range() {
    let waveform = json!({ "format": "u8", "sample_interval": 1 });
    let query =
        json!({ "ask": "POD?", "quantity": "bits", "unit": "1", "full_range": true, "waveform": waveform });
    let parameters = json!({ "address": ADDRESS, "queries": [query] });
    let bench = Bench::<Scpi>::new().parameters(parameters).tcp(ADDRESS, |sent| match sent {
        b"*IDN?\n" => Answer::from(NAME),
        b"POD?\n" => b"#12\x00\xff\n".into(),
        _ => "0,\"No error\"\n".into(),
    });
    assert_eq!(bench.observe(json!({})).unwrap().series()[0].values, [0.0, 255.0]);
}

#[test]
fn an_overload_keeps_its_channel_if_the_step_fails_later() {
    let waveform = json!({ "format": "u8", "sample_interval": 1 });
    let queries = ["ONE?", "TWO?"]
        .map(|ask| json!({ "ask": ask, "quantity": "voltage", "unit": "V", "waveform": waveform }));
    let parameters = json!({ "address": ADDRESS, "queries": queries });
    let bench = Bench::<Scpi>::new().parameters(parameters).tcp(ADDRESS, |sent| match sent {
        b"*IDN?\n" => Answer::from(NAME),
        b"ONE?\n" => "#11\0\n".into(),
        b"TWO?\n" => "no block\n".into(),
        _ => "0,\"No error\"\n".into(),
    });
    assert!(bench.observe(json!({})).is_err());
    let salvaged = bench.salvaged().unwrap();
    let overload = &salvaged.series()[0];
    assert_eq!(overload.values, [-OVERLOAD]);
    assert!(overload.attributes.contains(&("inquisitor:channel".to_owned(), "ONE?".into())));
}

#[test]
fn a_waveform_that_cannot_be_trusted_gives_no_readings() {
    for (fields, answer, why) in [
        (json!({}), &b"1.5,2.5\n"[..], "`1.5,2.5`, which begins no block"),
        (json!({}), b"#0abc\n", "no block of definite length"),
        (json!({}), b"#10\n", "an empty block"),
        (json!({}), b"#12abc\n", "more than the 2 bytes"),
        (json!({}), b"#15abc\n", "did not complete its answer"),
        (json!({}), b"#9999999999", "take fewer samples"),
        (json!({ "format": "i16" }), b"#13abc\n", "3 bytes, but a sample has 2"),
        (json!({ "format": "f32" }), b"#14\xff\xff\xff\xff\n", "sample 1 is no number"),
        (json!({ "format": "f32" }), b"#14\x00\x00\x80\x3f\n", "check `format` and `byte_order`"),
        (json!({ "scale": "NONE?" }), b"#11a\n", "`9.91E37`, which is no number"),
        (json!({ "scale": 0 }), b"#11a\n", "scale is 0"),
        (json!({ "scale": "YINC" }), b"", "`/queries/0/waveform/scale`"),
        (json!({ "sample_interval": 0 }), b"", "must be above zero"),
    ] {
        let error = waveform(&fields, answer).unwrap_err();
        assert!(error.contains(why), "{error}");
    }
}

#[test]
fn in_a_procedure_nothing_follows_a_rejected_command() {
    for (setup, commands) in [(json!([]), &["BAD", "OUTP ON"][..]), (json!(["BAD", "VOLT 5"]), &["OUTP ON"])]
    {
        let (result, got) =
            on_supply(&json!({ "inquisitor:procedure": true, "setup": setup }), commands, |_| None);
        assert_eq!(result.unwrap_err(), "failed: the device reports -113,\"Undefined header\" after `BAD`");
        assert_eq!(got, ["BAD"]);
    }
}

#[test]
fn a_meter_that_waits_for_its_trigger_is_asked_nothing() {
    let mut is_waiting = false;
    let (result, _) = on_supply(&json!({ "inquisitor:procedure": true }), &["INIT", "*TRG"], move |sent| {
        is_waiting = sent == "INIT" || (is_waiting && sent != "*TRG");
        is_waiting.then(Answer::silence)
    });
    assert_eq!(result, Ok(0));
}

fn reading(query: &Json, answer: &'static str) -> Result<inquisitor_sdk::Reading, inquisitor_sdk::Error> {
    let parameters = json!({ "address": ADDRESS, "error_query": "" });
    let bench = Bench::<Scpi>::new()
        .parameters(parameters)
        .tcp(ADDRESS, move |sent| if sent == b"*IDN?\n" { NAME.into() } else { answer.into() });
    let query = merged(json!({ "ask": "X?", "quantity": "x" }), query);
    Ok(bench.observe(json!({ "queries": [query] }))?.readings()[0].clone())
}

#[test]
fn a_text_is_the_answer_or_its_field_without_quotes() {
    for (query, answer, expected) in [
        (json!({ "text": true }), "ACME,2.10\n", "ACME,2.10"),
        (json!({ "text": true }), "\"a \"\"b\"\"\"\n", "a \"b\""),
        (json!({ "text": true, "field": 2 }), "\"a,b\", \"2.10\"\n", "2.10"),
    ] {
        assert_eq!(reading(&query, answer).unwrap().value, expected.into());
    }
    assert!(reading(&json!({ "text": true, "field": 2 }), "a\n").is_err());
    assert!(reading(&json!({ "text": true, "unit": "V" }), "a\n").is_err());
}

#[test]
fn an_overload_has_the_stated_range() {
    let range = ("inquisitor:range".to_owned(), 10.0.into());
    for query in [
        json!({ "unit": "V", "range": 10 }),
        json!({ "unit": "V", "accuracy": { "absolute": 1, "range": 10 } }),
    ] {
        assert!(reading(&query, "-9.9E37\n").unwrap().attributes.contains(&range));
        assert!(!reading(&query, "5\n").unwrap().attributes.contains(&range));
    }
}
