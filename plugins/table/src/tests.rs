use inquisitor_sdk::Value;
use inquisitor_sdk::testing::{Bench, Columns, Json, json};

use super::*;

const WAFER: &str =
    "instrument,resistivity,u,day\n1,196.3052,0.1,3\n1,196.1240,0.2,3\n2,196.3042,0.1,4\n2,,0.1,5\n";

fn observe(csv: &str, parameters: Json) -> Result<Observation, Error> {
    Bench::<Table>::new().parameters(parameters).substrate(Columns::from_csv(csv)).observe(json!({}))
}

#[test]
fn a_column_becomes_a_series() {
    let parameters = json!({
        "value": "resistivity", "quantity": "resistivity", "unit": "Ohm.cm", "where": { "instrument": "1" }, "confidence": 0.9,
    });
    let observation = observe(WAFER, parameters).unwrap();
    let series = &observation.series()[0];
    assert_eq!(series.values, [196.3052, 196.1240]);
    assert_eq!(
        (series.quantity.as_str(), series.unit.as_str(), series.confidence),
        ("resistivity", "Ohm.cm", 0.9)
    );
    assert!(series.times.is_empty() && series.uncertainties.is_empty());
}

#[test]
fn absent_values_are_left_out_and_counted() {
    let bench = Bench::<Table>::new()
        .parameters(json!({ "value": "resistivity", "uncertainty": "u" }))
        .substrate(Columns::from_csv(WAFER));
    let observation = bench.observe(json!({})).unwrap();
    assert_eq!(observation.series()[0].values.len(), 3);
    assert_eq!(observation.series()[0].uncertainties, [0.1, 0.2, 0.1]);
    let logs = bench.logs();
    assert_eq!(logs[0].message, "column `resistivity` has no value in 1 rows; they are left out");
    assert_eq!(logs[0].attributes, [("rows".to_owned(), Value::Integer(1))]);
}

#[test]
fn the_time_column_and_the_units_of_the_source_are_taken_up() {
    for name in ["time", "timestamp", "logged_at"] {
        let table = Columns::new().timestamps(name, [10, 20]).numbers("temperature", [4.0, 5.0]).unit("Cel");
        let bench = Bench::<Table>::new()
            .parameters(json!({ "value": "temperature", "uncertainty": 0.5 }))
            .substrate(table);
        let observation = bench.observe(json!({})).unwrap();
        let series = &observation.series()[0];
        assert_eq!((series.times.as_slice(), series.unit.as_str()), (&[10, 20][..], "Cel"));
        assert_eq!(series.uncertainties, [0.5]);
    }
}

#[test]
fn of_several_columns_of_times_one_must_be_named() {
    let table = || {
        Columns::new()
            .timestamps("sent", [10, 20])
            .timestamps("received", [11, 21])
            .numbers("level", [4.0, 5.0])
    };
    let observe =
        |parameters| Bench::<Table>::new().parameters(parameters).substrate(table()).observe(json!({}));
    let error = observe(json!({ "value": "level" })).unwrap_err();
    assert!(error.to_string().contains("sent, received"), "{error}");
    let observation = observe(json!({ "value": "level", "time": "sent" })).unwrap();
    assert_eq!(observation.series()[0].times, [10, 20]);
}

#[test]
fn integers_booleans_and_texts_become_readings() {
    let csv = "n,open,name\n1,true,a\n,false,b\n3,true,\n";
    let observation = observe(csv, json!({ "value": ["n", "open", "name"] })).unwrap();
    let of = |quantity: &str| -> Vec<_> {
        let readings = observation.readings().iter().filter(|reading| reading.quantity == quantity);
        readings.map(|reading| (reading.value.clone(), reading.attributes[0].1.clone())).collect()
    };
    assert_eq!(of("n"), [(Value::Integer(1), Value::Integer(0)), (Value::Integer(3), Value::Integer(2))]);
    assert_eq!(of("open").len(), 3);
    assert_eq!(of("name"), [("a".into(), Value::Integer(0)), ("b".into(), Value::Integer(1))]);
    assert!(observation.series().is_empty());
}

#[test]
fn integers_with_an_uncertainty_are_measured_numbers() {
    let observation = observe(WAFER, json!({ "value": "day", "uncertainty": 0.5 })).unwrap();
    assert_eq!(observation.series()[0].values, [3.0, 3.0, 4.0, 5.0]);
}

#[test]
fn many_rows_come_in_batches_and_none_is_lost() {
    let rows = 50_000;
    let table = Columns::new().numbers("value", (0..rows).map(f64::from));
    let observation = Bench::<Table>::new()
        .parameters(json!({ "value": "value" }))
        .substrate(table)
        .observe(json!({}))
        .unwrap();
    let series = &observation.series()[0];
    assert_eq!(series.values.len(), rows as usize);
    assert_eq!(series.values.last(), Some(&f64::from(rows - 1)));
}

#[test]
fn a_wrong_parameter_is_pointed_at() {
    let cases = [
        (json!({ "value": "restivity" }), "/value", "it has instrument, resistivity, u, day"),
        (json!({ "value": ["resistivity", "x"] }), "/value/1", "no column `x`"),
        (json!({ "value": [] }), "/value", "1 to 64 columns"),
        (json!({ "value": "resistivity", "time": "day" }), "/time", "holds integer values where timestamps"),
        (json!({ "value": "resistivity", "uncertainty": "v" }), "/uncertainty", "no column `v`"),
        (json!({ "value": "resistivity", "uncertainty": -1.0 }), "/uncertainty", "zero or more"),
        (json!({ "value": "resistivity", "accuracy": -1.0 }), "/accuracy", "zero or more"),
        (json!({ "value": "resistivity", "accuracy": { "percent_of_range": 1 } }), "/accuracy", "no range"),
        (json!({ "value": "resistivity", "time": true }), "/time", "or be `false`"),
        (json!({ "value": "resistivity", "confidence": 1.5 }), "/confidence", "between 0 and 1"),
        (json!({ "value": "resistivity", "where": { "a/b": 1 } }), "/where/a~1b", "no column `a/b`"),
        (json!({ "value": ["day", "u"], "quantity": "q" }), "/quantity", "only for one column"),
        (json!({ "value": "day", "quantity": "Day" }), "/quantity", "lower-case"),
        (json!({ "value": "day", "unit": "" }), "/unit", "UCUM"),
    ];
    for (parameters, expected, message) in cases {
        match observe(WAFER, parameters).unwrap_err() {
            Error::InvalidParameters { pointer, message: text } => {
                assert_eq!(pointer, expected, "{text}");
                assert!(text.contains(message), "{text:?} should contain {message:?}");
            }
            other => panic!("{other}"),
        }
    }
}

#[test]
fn a_text_column_with_a_unit_is_refused() {
    let error = observe("name\na\n", json!({ "value": "name", "unit": "Cel" })).unwrap_err();
    let expected = Error::invalid(
        "/value",
        "column `name` holds text values where numbers are needed, and `unit` is Cel",
    );
    assert_eq!(error, expected);
}

#[test]
fn without_a_substrate_it_says_what_is_missing() {
    let error = Bench::<Table>::new().parameters(json!({ "value": "x" })).observe(json!({})).unwrap_err();
    assert!(error.to_string().contains("add a `substrate` section"), "{error}");
}

#[test]
fn silence_that_was_written_down_is_part_of_the_record() {
    let csv = "time,t\n2026-02-16T06:00:00Z,5.0\n2026-02-16T06:05:00Z,5.1\n2026-02-16T06:10:00Z,\n2026-02-16T06:15:00Z,\n";
    let observation = observe(csv, json!({ "value": "t", "accuracy": 0.3 })).unwrap();
    let series = &observation.series()[0];
    assert_eq!(series.values.len(), 2);
    let until = ("record_until".to_owned(), inquisitor_sdk::Value::Integer(1_771_222_500_000_000_000));
    assert!(series.attributes.contains(&until), "{:?}", series.attributes);
    assert!((series.uncertainties[0] - 0.3 / 3.0_f64.sqrt()).abs() < 1e-12);
}

#[test]
fn what_could_hide_an_excursion_is_refused() {
    let cases = [
        ("time,t\n2026-02-16 06:00,5\n", json!({ "value": "t" }), "`time_zone`"),
        ("Date,clock,t\n2026-02-16,06:00,5\n", json!({ "value": "t" }), "column `clock` holds text"),
        ("time,t\n1771221600,5\n", json!({ "value": "t" }), "`timestamp_format`"),
        (
            "time,rack,t\n2026-02-16T06:00:00Z,1,5.0\n2026-02-16T06:00:00Z,2,10.0\n2026-02-16T06:05:00Z,1,5.1\n2026-02-16T06:05:00Z,2,10.1\n",
            json!({ "value": "t" }),
            "as if they were of several sensors",
        ),
    ];
    for (csv, parameters, message) in cases {
        let error = observe(csv, parameters).unwrap_err().to_string();
        assert!(error.contains(message), "{csv}: {error}");
    }
}

#[test]
fn a_column_without_values_is_no_mistake_of_the_manifest() {
    let error = |texts: &[&'static str]| {
        let bench = Bench::<Table>::new().parameters(json!({ "value": "v", "uncertainty": 0.1 }));
        bench.substrate(Columns::new().texts("v", texts.iter().copied())).observe(json!({})).unwrap_err()
    };
    assert!(error(&[]).to_string().contains("no row has a value"));
    assert!(error(&["OVERRANGE"]).to_string().contains("/uncertainty"));
}

#[test]
fn a_percentage_gives_each_reading_its_own_uncertainty() {
    let accuracy = json!({ "percent_of_reading": 1, "percent_of_range": 0.1, "range": 10, "absolute": 0.02 });
    let observation = observe("v\n5\n13\n-10\n", json!({ "value": "v", "accuracy": accuracy })).unwrap();
    let [specified, beyond_the_range] = observation.series() else { panic!("{observation:?}") };
    assert_eq!(specified.values, [5.0, -10.0]);
    let half_widths = specified.uncertainties.iter().map(|one| (one * 3.0_f64.sqrt() * 1e6).round() / 1e6);
    assert_eq!(half_widths.collect::<Vec<_>>(), [0.08, 0.13]);
    assert_eq!(beyond_the_range.values, [13.0]);
    assert!(beyond_the_range.uncertainties.is_empty());
}

#[test]
fn an_absolute_accuracy_is_one_uncertainty_for_the_series() {
    for (accuracy, half_width) in [(json!(0.3), 0.3), (json!({ "absolute": 0.3 }), 0.3), (json!(0), 0.0)] {
        let observation = observe("v\n5.5\n6.5\n", json!({ "value": "v", "accuracy": accuracy })).unwrap();
        assert_eq!(observation.series()[0].uncertainties, [half_width / 3.0_f64.sqrt()]);
    }
}

#[test]
fn times_can_be_ignored() {
    let csv = "time,mass\n2026-02-16T00:00:00Z,500.2\n2026-02-16T00:00:00Z,455.0\n";
    let observation = observe(csv, json!({ "value": "mass", "time": false })).unwrap();
    assert_eq!(observation.series()[0].values, [500.2, 455.0]);
    assert!(observation.series()[0].times.is_empty());
}

#[test]
fn whole_numbers_that_end_early_keep_the_span_of_their_record() {
    let last_attributes = |end: &str| {
        let csv =
            format!("time,t\n1970-01-01T00:00:01Z,5\n1970-01-01T00:00:02Z,6\n1970-01-01T00:00:03Z,{end}\n");
        let observation = observe(&csv, json!({ "value": "t" })).unwrap();
        observation.readings().last().unwrap().attributes[1..].to_vec()
    };
    let span = [("record_from", 1_000_000_000), ("record_until", 3_000_000_000)];
    assert_eq!(last_attributes(""), span.map(|(name, time)| (name.to_owned(), Value::Integer(time))));
    assert_eq!(last_attributes("7"), []);
}

/// The cause and the span in seconds of each loss.
fn losses(observation: &Observation) -> Vec<(Value, Vec<i64>)> {
    let seconds = |(_, value): &(String, Value)| match value {
        Value::Integer(time) => Some(time / 1_000_000_000),
        _ => None,
    };
    let is_row = ("inquisitor:lost-row".to_owned(), Value::Boolean(true));
    let lost = observation.readings().iter().filter(|reading| reading.attributes.contains(&is_row));
    lost.map(|loss| (loss.value.clone(), loss.attributes.iter().filter_map(seconds).collect())).collect()
}

#[test]
fn a_value_without_its_time_is_a_loss_between_its_neighbours() {
    let csv = "time,t,open\n,1.5,\n1970-01-01T00:00:10Z,5.0,false\n,12.5,true\n,,\n1970-01-01T00:00:30Z,6.0,false\n,2.5,\n";
    let observation = observe(csv, json!({ "value": "t" })).unwrap();
    assert_eq!(observation.series()[0].values, [5.0, 6.0]);
    assert_eq!(
        losses(&observation),
        [
            ("row 1 has 1.5 in column \"t\" and no time".into(), vec![-10, 10]),
            ("row 3 has 12.5 in column \"t\" and no time".into(), vec![10, 30]),
            ("row 6 has 2.5 in column \"t\" and no time".into(), vec![30, 50]),
        ]
    );
    let lost_value = ("inquisitor:lost-value".to_owned(), Value::Number(12.5));
    assert!(observation.readings()[1].attributes.contains(&lost_value));
    let observation = observe(csv, json!({ "value": "open" })).unwrap();
    assert_eq!(observation.readings().len(), 3);
    assert_eq!(
        losses(&observation),
        [("row 3 has true in column \"open\" and no time".into(), vec![10, 30])]
    );
}

#[test]
fn a_value_without_its_uncertainty_is_a_loss_at_its_time() {
    let csv = "time,t,u\n1970-01-01T00:00:10Z,5.0,0.1\n1970-01-01T00:00:20Z,12.5,\n";
    let observation = observe(csv, json!({ "value": "t", "uncertainty": "u" })).unwrap();
    assert_eq!(observation.series()[0].values, [5.0]);
    assert_eq!(
        losses(&observation),
        [("row 2 has 12.5 in column \"t\" and no uncertainty".into(), vec![20, 20])]
    );
}

#[test]
fn the_rest_of_a_source_that_fails_follows_its_last_row_only_if_the_rows_are_in_order() {
    const SECOND: i64 = 1_000_000_000;
    for (times, from) in [([10, 20], 20), ([20, 10], 0)] {
        let (mut lost, mut observation) =
            (crate::losses::Losses::default(), observe("t\n1.5\n", json!({ "value": "t" })).unwrap());
        lost.pass_all(&times.map(|time| time * SECOND));
        lost.add_rest("a page is damaged", 99 * SECOND);
        lost.finish("t", "Cel", || 0, &mut observation).unwrap();
        assert_eq!(
            losses(&observation),
            [("the rest of the rows was not read: a page is damaged".into(), vec![from, 99])]
        );
    }
}

#[test]
fn the_quantity_of_a_dotted_path_is_its_last_part() {
    let csv = "DS18B20.Temperature,air.temperature\n4.5,5.5\n";
    let observation = observe(csv, json!({ "value": "DS18B20.Temperature" })).unwrap();
    assert_eq!(observation.series()[0].quantity, "temperature");
    let error = observe(csv, json!({ "value": ["DS18B20.Temperature", "air.temperature"] })).unwrap_err();
    assert!(error.to_string().contains("would both be the quantity `temperature`"), "{error}");
}

#[test]
fn columns_without_times_say_whether_they_lack_the_same_rows() {
    let digest = |column: &str| {
        let csv = "a,b,c,d\n,1.5,,1.5\n2.5,,2.5,2.5\n3.5,3.5,3.5,3.5\n";
        let observation = observe(csv, json!({ "value": column })).unwrap();
        observation.series()[0].attributes.clone()
    };
    assert_eq!(digest("a"), digest("c"));
    assert_ne!(digest("a"), digest("b"));
    assert_eq!(digest("a")[0].0, "inquisitor:skipped-rows");
    assert!(digest("d").is_empty());
}

/// The attribute `inquisitor:NAME` and the values of each series.
fn by_attribute(observation: &Observation, name: &str) -> Vec<(Option<Value>, Vec<f64>)> {
    let name = format!("inquisitor:{name}");
    let of_series = |series: &inquisitor_sdk::Series| {
        let attribute = series.attributes.iter().find(|(own, _)| *own == name);
        (attribute.map(|(_, value)| value.clone()), series.values.clone())
    };
    observation.series().iter().map(of_series).collect()
}

fn with_labels(column: &str, labels: [&str; 4]) -> String {
    let rows =
        labels.iter().enumerate().map(|(row, label)| format!("1970-01-01T00:00:0{row}Z,{label},{row}.5"));
    format!("time,{column},t\n{}\n", Vec::from_iter(rows).join("\n"))
}

#[test]
fn each_sensor_of_a_table_is_a_channel() {
    let apart = vec![(Some("a".into()), vec![0.5, 2.5]), (Some("b".into()), vec![1.5, 3.5])];
    let together = vec![(None, vec![0.5, 1.5, 2.5, 3.5])];
    for (column, labels, parameters, expected) in [
        ("device", ["a", "b", "a", "b"], json!({ "value": "t" }), &apart),
        ("unit_id", ["a", "b", "a", "b"], json!({ "value": "t" }), &apart),
        ("source", ["a", "b", "a", "b"], json!({ "value": "t" }), &apart),
        ("rack", ["a", "b", "a", "b"], json!({ "value": "t", "channel": "rack" }), &apart),
        ("device", ["a", "b", "a", "b"], json!({ "value": "t", "ignore": ["device"] }), &together),
        ("device", ["a", "a", "a", "a"], json!({ "value": "t" }), &together),
        ("device", ["a", "a", "b", "b"], json!({ "value": "t" }), &together),
        ("location", ["dock", "truck", "truck", "dock"], json!({ "value": "t" }), &together),
        ("door", ["open", "shut", "open", "shut"], json!({ "value": "t" }), &together),
    ] {
        let observation = observe(&with_labels(column, labels), parameters).unwrap();
        assert_eq!(by_attribute(&observation, "channel"), *expected, "{column}: {labels:?}");
    }
    let long_form = with_labels("sensor", ["temp", "humidity", "temp", "humidity"]);
    let error = observe(&long_form, json!({ "value": "t" })).unwrap_err().to_string();
    assert!(error.contains("the rows hold humidity and temperature"), "{error}");
}

#[test]
fn a_long_table_with_numbered_rows_shows_a_late_sensor_and_a_late_fault() {
    const ROWS: i64 = 40_000;
    let table = Columns::new()
        .integers("id", 0..ROWS)
        .timestamps("time", 0..ROWS)
        .numbers("t", (0..ROWS).map(|_| 4.5))
        .texts("device", (0..ROWS).map(|row| if row == 20_000 { "b" } else { "a" }))
        .texts("status", (0..ROWS).map(|row| if row == 39_000 { "Sensor fault" } else { "OK" }));
    let bench = Bench::<Table>::new().parameters(json!({ "value": "t" })).substrate(table);
    let channels = by_attribute(&bench.observe(json!({})).unwrap(), "channel");
    let lengths =
        Vec::from_iter(channels.into_iter().map(|(channel, values)| (channel.unwrap(), values.len())));
    assert_eq!(lengths, [("a".into(), 39_998), ("a".into(), 1), ("b".into(), 1)]);
}

#[test]
fn the_first_row_of_a_sensor_may_lack_its_value() {
    let rows = with_labels("rack", ["a", "b", "a", "b"]).replace(",1.5", ",");
    let observation = observe(&rows, json!({ "value": "t", "channel": "rack" })).unwrap();
    let expected = [(Some("a".into()), vec![0.5, 2.5]), (Some("b".into()), vec![3.5])];
    assert_eq!(by_attribute(&observation, "channel"), expected);
    assert!(observation.series()[1].attributes.contains(&("record_from".to_owned(), 1_000_000_000.into())));
}

#[test]
fn the_rows_of_an_answer_without_times_are_channels_only_in_a_watch() {
    let bench = Bench::<Table>::new()
        .parameters(json!({ "value": "t" }))
        .substrate(Columns::from_csv("id,t\nleft,4.5\nright,12.5\n"));
    assert_eq!(by_attribute(&bench.observe(json!({})).unwrap(), "channel"), [(None, vec![4.5, 12.5])]);
    assert_eq!(
        by_attribute(&bench.observe(json!({ "inquisitor:round": true })).unwrap(), "channel"),
        [(Some("left".into()), vec![4.5]), (Some("right".into()), vec![12.5])]
    );
}

fn messages(times: &[i64], notes: &[&'static str]) -> Bench<Table> {
    let rows = Columns::new()
        .timestamps("time", times.iter().copied())
        .numbers("t", times.iter().map(|time| *time as f64))
        .texts("inquisitor:notes", notes.iter().copied());
    Bench::new().parameters(json!({ "value": "t" })).substrate(rows)
}

#[test]
fn the_first_sender_has_no_channel_until_a_second_one_appears() {
    let first = messages(&[1], &[r#"{"fields":{"device":"warm"}}"#]);
    assert!(first.observe(json!({})).unwrap().series()[0].attributes.is_empty());
    let second = messages(&[2], &[r#"{"fields":{"device":"cold"}}"#]).state(first.kept_state().unwrap());
    let observation = second.observe(json!({})).unwrap();
    assert_eq!(by_attribute(&observation, "channel"), [(Some("cold".into()), vec![2.0])]);
    assert_eq!(by_attribute(&observation, "first-channel"), [(Some("warm".into()), vec![2.0])]);
    let third = messages(&[3], &[r#"{"fields":{"device":"warm"}}"#]).state(second.kept_state().unwrap());
    assert_eq!(
        by_attribute(&third.observe(json!({})).unwrap(), "channel"),
        [(Some("warm".into()), vec![3.0])]
    );
}

#[test]
fn a_kept_message_may_be_older_unless_it_has_a_time_of_its_own() {
    let kept = r#"{"kept":{"from":1,"until":9}}"#;
    let observation = messages(&[5, 9], &[kept, kept]).observe(json!({})).unwrap();
    assert_eq!(by_attribute(&observation, "not-before"), [(None, vec![5.0]), (Some(1.into()), vec![9.0])]);
}

#[test]
fn a_status_that_reports_a_fault_is_a_loss_and_marks_its_reading() {
    let csv = with_labels("Status", ["OK", "Sensor fault", "Door open", ""]);
    let observation = observe(&csv, json!({ "value": "t" })).unwrap();
    assert_eq!(
        by_attribute(&observation, "faulty"),
        [(None, vec![0.5, 2.5, 3.5]), (Some(true.into()), vec![1.5])]
    );
    assert_eq!(
        losses(&observation),
        [("row 2 has 1.5 in column \"t\" and the status \"Sensor fault\"".into(), vec![1, 1])]
    );
    assert!(losses(&observe(&csv, json!({ "value": "t", "ignore": ["status"] })).unwrap()).is_empty());
}

#[test]
fn a_flag_or_a_code_reports_a_fault_and_a_deviation_does_not() {
    for (column, labels, faults) in [
        ("fault", ["false", "true", "false", "false"], 1),
        ("Error code", ["0", "17", "0", "0"], 1),
        ("Error", ["0", "1", "-1", "0"], 0),
    ] {
        let observation = observe(&with_labels(column, labels), json!({ "value": "t" })).unwrap();
        assert_eq!(losses(&observation).len(), faults, "{column}");
    }
}

#[test]
fn a_selected_sensor_stays_whole_behind_changing_hosts() {
    for (sensor, channels) in [("fridge", 1), ("1", 2)] {
        let labels = ["g", "h", "g", "h"].map(|host| format!("{host},{sensor}"));
        let csv = with_labels("host,sensor", labels.each_ref().map(String::as_str));
        let observation = observe(&csv, json!({ "value": "t", "where": { "sensor": sensor } })).unwrap();
        assert_eq!(observation.series().len(), channels, "{sensor}");
    }
}
