mod bench;
mod quirks;

use std::cell::RefCell;
use std::rc::Rc;

use inquisitor_payload::OVERLOAD;
use inquisitor_sdk::testing::{Answer, Bench, Json, json};

use super::*;

const ADDRESS: &str = "10.0.0.7:5025";

/// A meter with this list of queries and answers. It has no errors unless the list says so.
fn bench(answers: &'static [(&'static str, &'static str)]) -> Bench<Scpi> {
    Bench::new().parameters(voltage()).tcp(ADDRESS, move |sent| {
        let sent = std::str::from_utf8(sent).unwrap().trim_end();
        let usual = [("*IDN?", "ACME,34461A,MY1,1.0\n"), ("SYST:ERR?", "+0,\"No error\"\n")];
        let answer = answers.iter().chain(&usual).find(|(query, _)| *query == sent);
        answer.map_or(Answer::silence(), |(_, answer)| answer.into())
    })
}

fn voltage() -> Json {
    json!({
        "address": ADDRESS,
        "queries": [{
            "ask": "MEAS:VOLT:DC?", "quantity": "voltage", "unit": "V",
            "accuracy": { "percent_of_reading": 0.0035, "percent_of_range": 0.0005, "range": 10 },
        }],
    })
}

fn message(bench: &Bench<Scpi>) -> String {
    bench.observe(json!({})).unwrap_err().to_string()
}

#[test]
fn a_voltage_has_the_uncertainty_of_the_data_sheet_and_the_name_of_the_meter() {
    let observation = bench(&[("MEAS:VOLT:DC?", "+5.00000000E+00\r\n")]).observe(json!({})).unwrap();
    let reading = &observation.readings()[0];
    assert_eq!((reading.value.as_f64(), reading.unit.as_str()), (Some(5.0), "V"));
    assert!((reading.uncertainty.unwrap() - 0.000_225 / 3.0_f64.sqrt()).abs() < 1e-12);
    assert_eq!(reading.attributes, [("identification".to_owned(), "ACME,34461A,MY1,1.0".into())]);
}

#[test]
fn a_step_may_set_the_device_and_ask_for_something_else() {
    let step = json!({
        "commands": ["OUTP ON"],
        "queries": [{ "ask": "FETC:CURR?", "quantity": "current", "unit": "A", "all": true }],
    });
    let observation = bench(&[("FETC:CURR?", "0.5,0.25\n")]).observe(step).unwrap();
    let values: Vec<_> = observation.readings().iter().map(|reading| reading.value.as_f64()).collect();
    assert_eq!(values, [Some(0.5), Some(0.25)]);
    assert_eq!(observation.readings()[0].uncertainty, None, "what is not known stays unknown");
}

#[test]
fn one_connection_serves_all_observations_of_a_session() {
    let identified = Rc::new(RefCell::new(0));
    let count = Rc::clone(&identified);
    let bench = Bench::<Scpi>::new().parameters(voltage()).tcp(ADDRESS, move |sent| match sent {
        b"*IDN?\n" => {
            *count.borrow_mut() += 1;
            "ACME\n".into()
        }
        b"SYST:ERR?\n" => "0,\"No error\"\n".into(),
        // A third `*IDN?` means a second connection, which must fail.
        _ if *count.borrow() > 2 => Answer::from("1\n").then_closes(),
        _ => "1\n".into(),
    });
    let mut session = bench.open().unwrap();
    session.calibrate().unwrap();
    session.observe(json!({})).unwrap();
    session.observe(json!({})).unwrap();
    assert_eq!(*identified.borrow(), 2, "asked twice, once");
}

#[test]
fn of_several_values_somebody_has_to_say_which_one_is_meant() {
    // A source meter gives voltage, current, resistance, time and status.
    let answers = &[("READ?", "5.0,0.001,9.91E37,1234.5,21508\n")];
    let asking = |more: Json| {
        let mut query = json!({ "ask": "READ?", "quantity": "current", "unit": "A" });
        query.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        bench(answers).observe(json!({ "queries": [query] }))
    };
    let told = asking(json!({})).unwrap_err().to_string();
    assert!(
        told.contains("5 values") && told.contains("say which one is the current, as `field: 1`"),
        "{told}"
    );
    assert!(asking(json!({ "field": 6 })).is_err());
    let observation = asking(json!({ "field": 2 })).unwrap();
    assert_eq!(observation.readings().len(), 1);
    assert_eq!(observation.readings()[0].value.as_f64(), Some(0.001));
}

#[test]
fn a_device_that_greets_is_not_one_answer_behind() {
    let mut greets = true;
    let bench = Bench::<Scpi>::new().parameters(voltage()).tcp(ADDRESS, move |sent| match sent {
        b"*IDN?\n" if std::mem::take(&mut greets) => "Welcome\nACME\n".into(),
        b"*IDN?\n" => "ACME\n".into(),
        b"SYST:ERR?\n" => "0\n".into(),
        _ => "5\n".into(),
    });
    let observation = bench.observe(json!({})).unwrap();
    assert_eq!(observation.readings()[0].value.as_f64(), Some(5.0));
    assert_eq!(observation.readings()[0].attributes, [("identification".to_owned(), "ACME".into())]);
}

/// A supply that confirms commands, has no queue of errors, and gives 5 V and 0.05 A.
fn confirming() -> Bench<Scpi> {
    Bench::new().parameters(voltage()).tcp(ADDRESS, |sent| match sent {
        b"*IDN?\n" => "ACME\n".into(),
        b"*OPC?\n" => "1\n".into(),
        b"MEAS:VOLT:DC?\n" => "5.006 V\n".into(),
        b"MEAS:CURR?\n" => "0.05\n".into(),
        b"MEAS:TWICE?\n" => "1\n2\n".into(),
        b"SYST:ERR?\n" => "ERR unknown command\n".into(),
        _ => "OK\n".into(),
    })
}

#[test]
fn answers_to_commands_are_not_taken_for_those_to_queries() {
    let mut parameters = voltage();
    parameters["error_query"] = json!("");
    parameters["setup"] = json!(["OUTP ON", "*OPC?"]);
    let current = json!({ "ask": "MEAS:CURR?", "quantity": "current", "unit": "A" });
    parameters["queries"].as_array_mut().unwrap().push(current);
    let observed =
        confirming().parameters(parameters.clone()).observe(json!({ "commands": ["VOLT 5"] })).unwrap();
    let values: Vec<_> = observed.readings().iter().map(|reading| reading.value.as_f64()).collect();
    assert_eq!(values, [Some(5.006), Some(0.05)]);
    parameters["queries"][1]["ask"] = json!("MEAS:TWICE?");
    let message = message(&confirming().parameters(parameters));
    assert!(message.contains("sends more than it is asked for: `2`"), "{message}");
}

#[test]
fn a_device_without_a_queue_of_errors_is_told_how_to_say_so() {
    let message = message(&confirming());
    assert!(
        message.contains("`ERR unknown command`") && message.contains("write `error_query: \"\"`"),
        "{message}"
    );
}

#[test]
fn what_is_no_number_is_no_reading() {
    for (answer, why) in [
        ("9.91E37\n", "no number"),
        ("NAN\n", "no number"),
        ("ready\n", "`ready`, which is no number"),
        ("\n", "no number"),
    ] {
        let answers = Box::leak(Box::new([("MEAS:VOLT:DC?", answer)]));
        let message = message(&bench(answers));
        assert!(message.contains(why), "{message}");
    }
}

#[test]
fn a_reading_of_a_device_that_reports_an_error_counts_only_as_bad_news() {
    let errors = RefCell::new(vec!["0\n", "-222,\"Data out of range\"\n", "0\n", "0\n"]);
    let bench = Bench::<Scpi>::new().parameters(voltage()).tcp(ADDRESS, move |sent| match sent {
        b"SYST:ERR?\n" => errors.borrow_mut().pop().unwrap().into(),
        _ => "1\n".into(),
    });
    assert_eq!(message(&bench), "failed: the device reports -222,\"Data out of range\"");
    let salvaged = bench.salvaged().unwrap();
    let reading = &salvaged.readings()[0];
    assert_eq!((reading.value.as_f64(), reading.confidence), (Some(1.0), 1.0));
    assert!(reading.attributes.contains(&("inquisitor:faulty".to_owned(), true.into())));
    assert_eq!(salvaged.losses()[0].why, "the device reports -222,\"Data out of range\"");
}

#[test]
fn silence_is_explained_by_the_device_where_it_can() {
    let silent = message(&bench(&[]));
    assert_eq!(silent, "unavailable: `MEAS:VOLT:DC?`: 10.0.0.7:5025 did not answer within 5 s");
    let bench = Bench::<Scpi>::new().parameters(voltage()).tcp(ADDRESS, {
        let mut asked = false;
        move |sent| match sent {
            b"*IDN?\n" => "ACME\n".into(),
            b"MEAS:VOLT:DC?\n" => {
                asked = true;
                Answer::silence()
            }
            _ if std::mem::take(&mut asked) => "-113,\"Undefined header\"\n".into(),
            _ => "0\n".into(),
        }
    });
    assert!(message(&bench).ends_with("within 5 s; the device says -113,\"Undefined header\""));
}

#[test]
fn another_device_at_the_address_is_found_out() {
    let mut parameters = voltage();
    parameters["identification"] = json!("MY2");
    let bench = bench(&[]).parameters(parameters);
    assert_eq!(message(&bench), "failed: 10.0.0.7:5025 is `ACME,34461A,MY1,1.0`, and not `MY2`");
}

#[test]
fn wrong_parameters_say_what_to_write() {
    let cases = [
        (json!({ "ask": "MEAS:VOLT:DC" }), "/queries/0/ask", "`ask: \"MEAS:VOLT:DC?\"`"),
        (json!({ "accuracy": { "percent_of_range": 1 } }), "/queries/0/accuracy", "`range: 10`"),
        (json!({ "accuracy": "1 %" }), "/queries/0", "write `accuracy: 0.3`"),
    ];
    for (change, expected, text) in cases {
        let mut parameters = voltage();
        parameters["queries"][0].as_object_mut().unwrap().extend(change.as_object().unwrap().clone());
        match bench(&[]).parameters(parameters).open().err() {
            Some(Error::InvalidParameters { pointer, message }) => {
                assert_eq!(pointer, expected);
                assert!(message.contains(text), "{message}");
            }
            other => panic!("{other:?}"),
        }
    }
}

#[test]
fn an_overload_is_passed_on() {
    let observation = bench(&[("MEAS:VOLT:DC?", "-9.90000000E+37\n")]).observe(json!({})).unwrap();
    assert_eq!(observation.readings()[0].value.as_f64(), Some(-9.9e37));
    // The second line is read as the entry of the error queue.
    let with_error = bench(&[("MEAS:VOLT:DC?", "9.9E37\n-231,\"Data questionable\"\n")]);
    assert_eq!(with_error.observe(json!({})).unwrap().readings()[0].value.as_f64(), Some(9.9e37));
    assert!(with_error.logs().iter().any(|line| line.message.contains("only the overloads")));
}

#[test]
fn a_zero_that_is_left_over_does_not_pass_for_an_empty_queue_of_errors() {
    assert!(bench(&[("MEAS:VOLT:DC?", "5\n"), ("SYST:ERR?", "0\n")]).observe(json!({})).is_ok());
    let message = message(&bench(&[("MEAS:VOLT:DC?", "5\n0\n")]));
    assert!(message.contains("more than it is asked for"), "{message}");
}

/// The values of a query with these fields, from a meter that gives this answer.
fn values(fields: &Json, answer: &str) -> Result<Vec<f64>, String> {
    let mut parameters = voltage();
    parameters["units"] = json!({ "NADC": "A" });
    parameters["queries"][0].as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    let answers = Box::leak(Box::new([("MEAS:VOLT:DC?", &*format!("{answer}\n").leak())]));
    let observation =
        bench(answers).parameters(parameters).observe(json!({})).map_err(|error| error.to_string())?;
    Ok(observation.readings().iter().map(|reading| reading.value.as_f64().unwrap_or(f64::NAN)).collect())
}

#[test]
fn the_usual_forms_of_the_error_queue_are_understood() {
    use error_queue::Entry;
    let ends = [
        "0 No Error",
        "+0,\"No error\"",
        "0, No error",
        "0;No error",
        "0:No Error",
        "No error",
        "\"No error.\"",
        "NO ERRORS",
        "\"0,No error\"",
        ":SYSTEM:ERROR 0,\"NO ERROR\"",
        "*E00 No error",
        "0,\"No error;0;0 0\"",
        "000,\"OK\"",
        "+0 \"No error\"",
    ];
    for (expected, answers) in [
        (Entry::End, &ends[..]),
        (Entry::Zero, &["0", "+0", "0,5", "0;0", "0 V", "0,5VDC", "0 OK"]),
        (
            Entry::Error,
            &["-113 Undefined header", "-113,\"No error\"", "10 No error", ":SYST:ERR 113,\"Header\"", "5"],
        ),
        (Entry::Unknown, &["0.5", "0VDC", "ERR", "", "E10 No error"]),
    ] {
        for answer in answers {
            assert_eq!(Entry::of(answer), expected, "{answer}");
        }
    }
    assert!(bench(&[("MEAS:VOLT:DC?", "5\n"), ("SYST:ERR?", "0 No Error\n")]).observe(json!({})).is_ok());
}

#[test]
fn a_unit_behind_the_number_is_converted_or_refused() {
    for (answer, unit, value) in [
        ("+1.999E-01VDC", "V", 0.1999),
        ("199.9 mV", "V", 0.1999),
        ("2 V AC", "mV", 2000.0),
        ("1.5KOHM", "Ohm", 1500.0),
        ("1.5MOHM", "kOhm", 1500.0),
        ("+1E+02OHM4W", "Ohm", 100.0),
        ("5 µA", "mA", 0.005),
        ("+2E-12NADC", "A", 2e-12),
        ("+2.9E+01C", "Cel", 29.0),
        ("6283.5SECS", "s", 6283.5),
        ("3 m/s", "m/s", 3.0),
        ("+9.9E37mVDC", "V", OVERLOAD),
        ("-9.9E37OHM", "V", -OVERLOAD),
        ("OL VDC", "V", OVERLOAD),
    ] {
        assert_eq!(values(&json!({ "unit": unit }), answer), Ok(vec![value]), "{answer}");
    }
    for (answer, unit) in [
        ("1ADC", "V"),
        ("1 MV", "V"),
        ("1NVDC", "V"),
        ("1 m", "V"),
        ("1 F", "Cel"),
        ("1MOHM", "mOhm"),
        ("1 mohm", "Ohm"),
        ("1 V", "1"),
        ("5 1", "1"),
        ("1.2.3", "V"),
        ("1E", "V"),
    ] {
        let error = values(&json!({ "unit": unit }), answer).unwrap_err();
        assert!(error.contains(&format!("`{answer}`, whose unit")), "{error}");
    }
}

#[test]
fn commas_and_semicolons_separate_values() {
    let keithley = "+1.99919507E-01VDC,+6283.313SECS,+60584RDNG#";
    assert_eq!(values(&json!({ "field": 1 }), keithley), Ok(vec![0.199_919_507]));
    assert!(values(&json!({ "all": true }), keithley).unwrap()[1].is_nan(), "a time is noted as unread");
    assert_eq!(values(&json!({ "field": 3 }), "+5.0E+00;1,2"), Ok(vec![2.0]));
    assert_eq!(values(&json!({}), "5;"), Ok(vec![5.0]));
    assert!(values(&json!({}), "5;0.1").unwrap_err().contains("2 values"));
}

#[test]
fn an_answer_may_have_100_000_samples() {
    let samples = |count: usize| values(&json!({ "all": true }), &vec!["+1.00042000E+00"; count].join(","));
    assert_eq!(samples(100_000).unwrap().len(), 100_000);
    assert!(samples(100_001).unwrap_err().contains("at most 100000"));
}

#[test]
fn a_serial_meter_has_its_line_ending_and_may_answer_an_earlier_connection() {
    let delay = std::time::Duration::from_millis(9);
    for (name, ending, second) in [("cr", "\r", ""), ("crlf", "\r\n", "\n"), ("cr", "\r", "\n")] {
        let mut parameters = voltage();
        parameters["address"] = json!("meter");
        parameters["line_ending"] = json!(name);
        let mut late = "5\r5\r";
        let bench = Bench::<Scpi>::new().parameters(parameters).tcp("meter:1", move |sent| {
            let answer = match std::str::from_utf8(sent).unwrap().strip_suffix(ending).unwrap() {
                "*IDN?" => "ACME",
                "SYST:ERR?" => "0 No Error",
                _ => "1.5",
            };
            let answer = Answer::from(format!("{}{answer}\r", std::mem::take(&mut late)));
            if second.is_empty() { answer } else { answer.then_after(delay, second) }
        });
        let observation = bench.observe(json!({})).unwrap();
        assert_eq!(observation.readings()[0].value.as_f64(), Some(1.5));
        assert_eq!(observation.readings()[0].attributes[0].1, "ACME".into());
    }
}

#[test]
fn a_reading_outlives_a_later_failure_unless_it_may_answer_another_query() {
    let query = |ask: &str| json!({ "ask": ask, "quantity": "voltage", "unit": "V" });
    let cases: [(&[_], _, &[f64]); 6] = [
        (&[("A?", "9.2\n")], "unavailable: `B?`", &[9.2]),
        (&[("A?", "9.9E37\n")], "unavailable: `B?`", &[OVERLOAD]),
        (&[("A?", "9.2\n"), ("B?", "1,2\n")], "failed: `B?` was answered with 2 values", &[9.2]),
        (&[("A?", "0.1\n9.2\n"), ("B?", "0.5\n")], "failed: `SYST:ERR?` was answered with `0.5`", &[]),
        (&[("A?", "0.1\n1,2\n"), ("B?", "0.5\n")], "failed: `B?` was answered with 2 values", &[]),
        (&[("A?", "0.1\n9.9E37\n"), ("B?", "0.5\n")], "failed: `SYST:ERR?`", &[OVERLOAD]),
    ];
    for (answers, failure, expected) in cases {
        let bench = bench(answers);
        let error = bench.observe(json!({ "queries": [query("A?"), query("B?")] })).unwrap_err().to_string();
        assert!(error.starts_with(failure), "{error}");
        let (readings, _) = bench.salvaged().map(|mut kept| kept.take_readings()).unwrap_or_default();
        assert_eq!(Vec::from_iter(readings.iter().filter_map(|reading| reading.value.as_f64())), expected);
        assert!(readings.iter().all(|reading| reading.confidence == 1.0));
    }
}

#[test]
fn the_header_of_a_block_is_no_part_of_its_first_sample() {
    let query = json!({ "ask": "R?", "quantity": "voltage", "unit": "V", "all": true });
    let observed = bench(&[("R?", "#215+1.0E0,+2.00E+0\n")]).observe(json!({ "queries": [query] })).unwrap();
    assert_eq!(
        Vec::from_iter(observed.readings().iter().map(|one| one.value.as_f64())),
        [Some(1.0), Some(2.0)]
    );
}
