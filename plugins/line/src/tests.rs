use std::time::Duration;

use inquisitor_payload::OVERLOAD;
use inquisitor_sdk::testing::{Answer, Bench, Json, json};

use super::*;

const WEIGHT: &str = r"^S S +(?<value>\S+) +(?<unit>\S+)";

/// The parameters for an MT-SICS balance, with changes to the query and to the rest.
fn balance(query: &Json, rest: &Json) -> Json {
    let mut parameters = json!({
        "address": "balance",
        "queries": [{ "ask": "S", "pattern": WEIGHT, "quantity": "mass", "unit": "g", "accuracy": 0.02 }],
    });
    parameters["queries"][0].as_object_mut().unwrap().extend(query.as_object().unwrap().clone());
    parameters.as_object_mut().unwrap().extend(rest.as_object().unwrap().clone());
    parameters
}

fn values(parameters: Json, device: impl FnMut(&[u8]) -> Answer + 'static) -> Result<Vec<f64>, String> {
    let observed = Bench::<Line>::new().parameters(parameters).tcp("balance:1", device).observe(json!({}));
    let observation = observed.map_err(|error| error.to_string())?;
    Ok(observation.readings().iter().filter_map(|reading| reading.value.as_f64()).collect())
}

fn read(query: &Json, answer: impl Into<Answer>) -> Result<Vec<f64>, String> {
    let answer = answer.into();
    values(balance(query, &json!({})), move |_| answer.clone())
}

#[test]
fn a_weight_has_its_unit_and_uncertainty() {
    let bench = Bench::<Line>::new().parameters(balance(&json!({}), &json!({}))).tcp("balance:1", |sent| {
        assert_eq!(sent, b"S\r\n");
        "S S     0.10000 kg\r\n".into()
    });
    let observation = bench.observe(json!({})).unwrap();
    let reading = &observation.readings()[0];
    assert_eq!((reading.value.as_f64(), reading.unit.as_str()), (Some(100.0), "g"));
    assert_eq!(reading.uncertainty, Some(0.02 / 3.0_f64.sqrt()));
}

#[test]
fn endings_echoes_and_prompts_do_not_matter() {
    for answer in ["S S 1.5 g\r", "S S 1.5 g\n", "\r\nS S 1.5 g\n\r", "S\r\nS S 1.5 g\r\nOK\r\n> "] {
        assert_eq!(read(&json!({}), answer), Ok(vec![1.5]), "{answer:?}");
    }
    assert_eq!(read(&json!({}), b"S S 1500000 \xb5g\r\n"), Ok(vec![1.5]));
    let slow = b"S S 1.5 g\r\n"
        .iter()
        .fold(Answer::silence(), |answer, byte| answer.then_after(Duration::from_millis(9), [*byte]));
    assert_eq!(read(&json!({}), slow), Ok(vec![1.5]));
}

#[test]
fn an_overload_is_a_reading_without_any_setting() {
    for (sign, answers) in [
        (
            1.0,
            &[
                "S +",
                "SI +",
                "S+",
                "OL,+9999999E+19",
                "   High   ",
                "S S O.L g",
                "S S 9.9E37 g",
                "S S 1 g\r\nS +",
            ][..],
        ),
        (-1.0, &["S -", "OL,-9999999E+19", "Stat   L", "UNDERLOAD"]),
    ] {
        for answer in answers {
            for query in [json!({}), json!({ "ignore": "^S [^S]" })] {
                assert_eq!(read(&query, format!("{answer}\r\n")), Ok(vec![sign * OVERLOAD]), "{answer}");
            }
        }
    }
    assert_eq!(read(&json!({ "overload": "^Err 8.3" }), "Err 8.3\r\n"), Ok(vec![OVERLOAD]));
    assert_eq!(read(&json!({ "underload": "-9999" }), "S S -9999 g\r\n"), Ok(vec![-OVERLOAD]));
}

#[test]
fn a_reading_outlives_a_later_error() {
    let mut parameters = balance(&json!({}), &json!({}));
    let tare = json!({ "ask": "TA", "pattern": r"^TA A +(?<value>\S+)", "quantity": "tare", "unit": "g" });
    parameters["queries"].as_array_mut().unwrap().push(tare);
    let device = |weight: &'static str| {
        move |sent: &[u8]| if sent == b"S\r\n" { weight.into() } else { Answer::silence() }
    };
    for (weight, expected) in [("S +\r\n", OVERLOAD), ("S S 1 g\r\n", 1.0)] {
        let bench = Bench::<Line>::new().parameters(parameters.clone()).tcp("balance:1", device(weight));
        let error = bench.observe(json!({})).unwrap_err().to_string();
        assert!(
            error.starts_with("unavailable: `TA`: balance did not answer within 5 s; check the baud rate"),
            "{error}"
        );
        assert_eq!(bench.salvaged().unwrap().readings()[0].value.as_f64(), Some(expected));
    }
}

#[test]
fn any_other_answer_is_an_error_that_shows_it() {
    for (answer, expected) in [
        ("S D     99.1 g\r\n", "unavailable: `S` was answered with `S D     99.1 g`, which does not match"),
        ("S I\r\n", "unavailable: `S` was answered with `S I`"),
        ("\x02ES\r\n", r"`\x02ES`"),
        (
            "S S 3.5 oz\r\n",
            "failed: `S` was answered with `S S 3.5 oz`, whose unit `oz` is not known to be g",
        ),
        ("S S 1,5 g\r\n", "`decimal_comma: true`"),
        ("S S NaN g\r\n", "no number"),
        ("S S 1", "sent `S S 1` and no end of line"),
        ("S S 1 g\r\nS S 2 g\r\n", "and with `S S 2 g`, so the first may be late"),
    ] {
        let error = read(&json!({}), answer).unwrap_err();
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn a_pattern_cannot_take_a_part_of_a_number() {
    let digits = json!({ "pattern": r"(?<value>\d+)" });
    for answer in ["-12 g", "-   12 g", "12.5 g", "12,5 g", ".5 g", "12E-3 g"] {
        let error = read(&digits, format!("{answer}\r\n")).unwrap_err();
        assert!(error.contains("the pattern takes only"), "{error}");
    }
    assert_eq!(read(&digits, "N + 12 g\r\n"), Ok(vec![12.0]));
    assert_eq!(read(&json!({ "pattern": r"^\d+,(?<value>\d+)," }), "1,2,3\r\n"), Ok(vec![2.0]));
}

#[test]
fn the_manifest_explains_commas_and_units() {
    let query = json!({ "pattern": r"^(?<value>[-+] *\S+) (?<unit>\S+)" });
    let parameters = balance(&query, &json!({ "decimal_comma": true, "units": { "Kilo": "kg" } }));
    assert_eq!(values(parameters.clone(), |_| "-   1,5 Kilo\r\n".into()), Ok(vec![-1500.0]));
    assert!(values(parameters, |_| "+ 1.500 g\r\n".into()).is_err());
}

#[test]
fn the_first_line_of_a_device_that_sends_by_itself_is_dropped() {
    let query = json!({ "ask": null, "pattern": r"(?<value>\S+) (?<unit>\S+)", "ignore": "^Date" });
    let second = Duration::from_secs(1);
    let values = values(balance(&query, &json!({ "setup": ["SIR"] })), move |_| {
        Answer::from("7 g\r\n-1")
            .then_after(second, "20.5 g\r")
            .then_after(second, "\nDate 1\r\n-120.5 g\r\n")
    });
    assert_eq!(values, Ok(vec![-120.5]));
}

#[test]
fn each_line_between_two_rounds_is_a_reading_or_a_loss() {
    let second = Duration::from_secs(1);
    let mut sent = Answer::silence();
    for part in ["0 g\r\n", "S S 1 g\r\n", "S S 400 g\r\nS", " S 2 g\r\n", "S S ? g\r\n", "S +\r\n"] {
        sent = sent.then_after(second, part);
    }
    let bench = Bench::<Line>::new().parameters(balance(&json!({ "ask": null }), &json!({}))).clock(0);
    let mut session = bench.sends("balance", sent.then_closes()).open().unwrap();
    let mut round = || {
        let observation = session.observe(json!({})).unwrap();
        session.wait(10 * second);
        let readings = observation.readings().iter();
        let readings = readings.map(|one| (one.time.unwrap() / 1_000_000_000, one.value.as_f64().unwrap()));
        let losses =
            observation.losses().iter().map(|loss| (loss.from / 1_000_000_000, loss.until / 1_000_000_000));
        (Vec::from_iter(readings), Vec::from_iter(losses))
    };
    assert_eq!(round(), (vec![(2, 1.0)], vec![]));
    assert_eq!(round(), (vec![(3, 400.0), (4, 2.0), (6, OVERLOAD)], vec![(5, 5)]));
    assert_eq!(round(), (vec![(24, 1.0)], vec![(6, 24)]), "the device hung up");
}

#[test]
fn a_setup_command_must_be_confirmed_if_the_manifest_says_so() {
    let parameters = balance(
        &json!({}),
        &json!({ "line_ending": "cr", "setup": ["@", { "send": "Z", "expect": "^Z A" }] }),
    );
    let device = |zeroed: &'static str| {
        move |sent: &[u8]| match sent {
            b"@\r" => "I4 A \"1\"\r".into(),
            b"Z\r" => Answer::silence().then_after(Duration::from_secs(3), zeroed),
            _ => "S S 0 g\r".into(),
        }
    };
    assert_eq!(values(parameters.clone(), device("Z A\r")), Ok(vec![0.0]));
    let error = values(parameters, device("Z I\r")).unwrap_err();
    assert!(error.contains("`Z` was not confirmed") && error.ends_with("the last was `Z I`"), "{error}");
}

#[test]
fn wrong_parameters_say_what_to_write() {
    for (query, expected) in [
        (json!({ "pattern": "(" }), "`/queries/0/pattern`: is no regular expression"),
        (json!({ "pattern": "(.*)" }), "no group named `value`"),
        (json!({ "pattern": "(?<value>.*) (?<units>.*)" }), "a group named `units`"),
        (json!({ "ignore": "" }), "leave it out"),
        (json!({ "accuracy": 0 }), "`/queries/0/accuracy`"),
    ] {
        let error = read(&query, "").unwrap_err();
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn an_address_is_a_serial_port_or_has_a_port_number() {
    let bench = Bench::<Line>::new().parameters(balance(&json!({}), &json!({})));
    let schema = bench.describe().parameters_schema;
    assert_eq!(schema["$defs"]["Query"]["properties"]["pattern"]["type"], "string");
    let pattern =
        regex_lite::Regex::new(schema["properties"]["address"]["pattern"].as_str().unwrap()).unwrap();
    assert!(
        ["balance", "bus_2-a", "10.0.0.7:5025", "[::1]:502"].iter().all(|address| pattern.is_match(address))
    );
    assert!(
        !["10.0.0.7", "meter.lab", "/dev/ttyS0", "Balance", "7"]
            .iter()
            .any(|address| pattern.is_match(address))
    );
    let error = bench.observe(json!({})).unwrap_err().to_string();
    assert_eq!(error, "unavailable: cannot open the serial port balance");
}

#[test]
fn a_late_answer_is_not_left_on_a_serial_line() {
    let late = Answer::silence().then_after(std::time::Duration::from_millis(5500), "S S 5.00 g\r\n");
    let error = read(&json!({}), late).unwrap_err();
    assert!(error.contains("answered after more than 5 s"), "{error}");
}

/// The result of a step with commands on a bath that confirms everything but `BAD`, and the texts that the bath got.
fn commanded(is_cleanup: bool, commands: &[&str]) -> (bool, String) {
    let got = std::rc::Rc::new(std::cell::RefCell::new(String::new()));
    let log = std::rc::Rc::clone(&got);
    let parameters = json!({ "address": "bath:1", "line_ending": "lf", "inquisitor:cleanup": is_cleanup });
    let bench = Bench::<Line>::new().parameters(parameters).tcp("bath:1", move |sent| {
        log.borrow_mut().push_str(str::from_utf8(sent).unwrap());
        if sent == b"BAD\n" { Answer::silence().then_closes() } else { "OK\n".into() }
    });
    let commands: Vec<Json> = commands.iter().map(|text| json!({ "send": text, "expect": "OK" })).collect();
    (bench.observe(json!({ "commands": commands })).is_ok(), got.take())
}

#[test]
fn only_a_cleanup_goes_on_after_a_failed_command() {
    assert_eq!(commanded(false, &["SET 20", "START"]), (true, "SET 20\nSTART\n".to_owned()));
    assert_eq!(commanded(false, &["BAD", "START"]), (false, "BAD\n".to_owned()));
    assert_eq!(commanded(true, &["STOP"]), (true, "STOP\n".to_owned()));
    assert_eq!(commanded(true, &["BAD", "STOP"]), (false, "BAD\nSTOP\n".to_owned()));
    assert_eq!(commanded(false, &[]), (false, String::new()));
}

#[test]
fn the_queries_of_a_step_replace_those_of_the_instrument() {
    let bench = Bench::<Line>::new().parameters(balance(&json!({}), &json!({}))).tcp("balance:1", |sent| {
        if sent == b"I3\r\n" { "I3 A \"2.10 HIGH\"\r\n".into() } else { "S +\r\n".into() }
    });
    let queries = json!([
        { "ask": "I3", "text": true, "quantity": "answer" },
        { "ask": "I3", "text": true, "pattern": "^I3 A (?<value>.*)", "quantity": "version" },
        { "ask": "SI", "pattern": WEIGHT, "quantity": "load", "unit": "g", "range": 220 },
    ]);
    let observation = bench.observe(json!({ "queries": queries })).unwrap();
    let [answer, version, load] = observation.readings() else { panic!("{observation:?}") };
    assert_eq!(answer.value, "I3 A \"2.10 HIGH\"".into());
    assert_eq!(version.value, "2.10 HIGH".into());
    assert_eq!(load.attributes, [("inquisitor:range".to_owned(), 220.0.into())]);
}

#[test]
fn in_a_procedure_another_answer_is_a_rejection_and_an_echo_is_none() {
    for (answer, is_rejected) in [("ERR\r\n", true), ("LIMIT 1\r\n", false)] {
        let parameters = json!({ "address": "relay:1", "inquisitor:procedure": true });
        let bench = Bench::<Line>::new().parameters(parameters).tcp("relay:1", move |sent| {
            assert_eq!(sent, b"LIMIT 1\r\n");
            answer.into()
        });
        let error =
            bench.observe(json!({ "commands": [{ "send": "LIMIT 1", "expect": "^OK" }, "ON"] })).unwrap_err();
        assert_eq!(matches!(error, Error::Failed { .. }), is_rejected, "{error}");
    }
}
