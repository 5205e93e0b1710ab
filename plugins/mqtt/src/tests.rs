use inquisitor_sdk::testing::{Bench, Columns, json};

use super::*;

/// The host's rows for these values of the first topic, one each nanosecond.
fn bench(more: &Json, values: &[&'static str], is_retained: bool) -> Bench<Mqtt> {
    let mut topic = json!({ "topic": "tank/+", "quantity": "level", "unit": "m", "accuracy": 0.01 });
    topic.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    let rows = Columns::new()
        .integers("entry", values.iter().map(|_| 0))
        .texts("topic", values.iter().map(|_| "tank/1"))
        .timestamps("received", (0..).zip(values).map(|(time, _)| time))
        .booleans("retained", values.iter().map(|_| is_retained))
        .texts("value", values.iter().copied())
        .texts("measured", values.iter().map(|_| "1767225600"));
    let flow = json!({ "topic": "flow", "quantity": "flow", "unit": "m3/h" });
    let parameters =
        json!({ "address": "10.0.0.9:1883", "topics": [topic, flow], "null_values": ["asleep"] });
    Bench::new().parameters(parameters).substrate(rows)
}

#[test]
fn a_value_is_a_reading_at_the_time_of_its_arrival() {
    let bench = bench(&json!({}), &["1.25", r#""1.5""#, r#""Over range\n""#], false);
    let observation = bench.observe(json!({})).unwrap();
    let found = Vec::from_iter(observation.readings().iter().map(|one| (one.time, one.value.as_f64())));
    assert_eq!(found, [(Some(0), Some(1.25)), (Some(1), Some(1.5)), (Some(2), Some(9.9e37))]);
    let reading = &observation.readings()[0];
    assert_eq!(reading.uncertainty, Some(0.01 / 3.0_f64.sqrt()));
    assert_eq!(
        reading.attributes,
        Reading::of("level", 0).attribute("topic", "tank/1").channel("tank/1", 0).attributes
    );
    assert_eq!(bench.logs()[0].message, "no reading of flow: no message on `flow` had the value");
}

#[test]
fn a_word_is_a_missing_reading_or_a_loss_and_leaves_its_neighbours() {
    let values = ["1", "null", r#""unavailable""#, r#""Asleep""#, r#""offline""#, r#""50,3""#, "[1]", "9"];
    let observation = bench(&json!({}), &values, false).observe(json!({})).unwrap();
    assert_eq!(observation.len(), 2);
    let losses = observation.losses();
    assert_eq!(Vec::from_iter(losses.iter().map(|loss| (loss.from, loss.until))), [(4, 4), (5, 5), (6, 6)]);
    assert!(losses[0].why.contains("`tank/1` cannot be read: `offline` is no number in m"), "{losses:?}");
}

#[test]
fn a_retained_message_has_the_age_that_it_says_and_is_read_once() {
    let bench = bench(&json!({ "time": "/at" }), &["1.25", r#""offline""#], true);
    let observation = bench.observe(json!({})).unwrap();
    let reading = &observation.readings()[0];
    assert_eq!((reading.time, observation.losses()), (Some(1_767_225_600_000_000_000), &[][..]));
    assert!(reading.attributes.contains(&("retained".to_owned(), true.into())));
    assert!(bench.observe(json!({})).unwrap().is_empty(), "it is the same measurement");
}

#[test]
fn the_values_beyond_the_limit_are_a_loss() {
    let observation = bench(&json!({}), &vec!["1"; MAX_READINGS + 3], false).observe(json!({})).unwrap();
    let loss = &observation.losses()[0];
    assert_eq!((observation.len(), loss.from, loss.until), (MAX_READINGS, 100_000, 100_002));
}

/// One message on the topic `gateway` for each of these notes.
fn with_notes(topic: &str, notes: &[&'static str]) -> Bench<Mqtt> {
    let rows = Columns::new()
        .integers("entry", notes.iter().map(|_| 0))
        .texts("topic", notes.iter().map(|_| "gateway"))
        .timestamps("received", (0..).zip(notes).map(|(time, _)| time))
        .booleans("retained", notes.iter().map(|_| false))
        .texts("value", notes.iter().map(|_| "1"))
        .texts("measured", notes.iter().map(|_| "null"))
        .texts(notes::COLUMN, notes.iter().copied());
    let topics = json!([{ "topic": topic, "value": "/level", "quantity": "level", "unit": "m" }]);
    Bench::new().parameters(json!({ "address": "10.0.0.9:1883", "topics": topics })).substrate(rows)
}

fn attributes(observation: &Observation, name: &str) -> Vec<Option<inquisitor_sdk::Value>> {
    let of = |reading: &Reading| Some(reading.attributes.iter().find(|(own, _)| own == name)?.1.clone());
    observation.readings().iter().map(of).collect()
}

#[test]
fn each_device_behind_one_topic_is_a_channel() {
    let [a, b] = [r#"{"fields":{"device":"a"}}"#, r#"{"fields":{"device":"b"}}"#];
    for (topic, notes, expected) in [
        ("gateway", [a, a, a], [None, None, None]),
        ("gateway", [a, b, a], [Some("a"), Some("b"), Some("a")]),
        ("+", [a, a, a], [Some("gateway"); 3]),
        ("+", [a, b, a], [Some("gateway a"), Some("gateway b"), Some("gateway a")]),
    ] {
        let observation = with_notes(topic, &notes).observe(json!({})).unwrap();
        assert_eq!(attributes(&observation, "inquisitor:channel"), expected.map(|name| name.map(Into::into)));
    }
}

#[test]
fn a_kept_message_and_a_fault_mark_their_readings() {
    let notes = [r#"{"kept":{"from":-7,"until":0}}"#, r#"{"fields":{"status":"Sensor fault"}}"#];
    let observation = with_notes("gateway", &notes).observe(json!({})).unwrap();
    assert_eq!(attributes(&observation, NOT_BEFORE), [Some((-7).into()), None]);
    assert_eq!(attributes(&observation, FAULTY), [None, Some(true.into())]);
    assert_eq!(observation.losses()[0].why, "a message of `gateway` has the status `Sensor fault`");
}

#[test]
fn a_state_without_devices_is_only_the_last_measurements() {
    let stored = r#"{"tank/1 /v level":[5,18446744073709551615]}"#;
    assert_eq!(serde_json::to_string(&serde_json::from_str::<State>(stored).unwrap()).unwrap(), stored);
}

#[test]
fn a_value_without_a_readable_time_is_a_loss_and_counts_as_bad_news() {
    for (is_retained, expected) in [(false, 1), (true, 0)] {
        let rows = Columns::new()
            .integers("entry", [0])
            .texts("topic", ["tank/1"])
            .timestamps("received", [7])
            .booleans("retained", [is_retained])
            .texts("value", ["17.5"])
            .texts("measured", ["null"]);
        let observation =
            bench(&json!({ "time": "/at" }), &[], false).substrate(rows).observe(json!({})).unwrap();
        assert_eq!((observation.readings().len(), observation.losses().len()), (expected, expected));
        let faulty = (FAULTY.to_owned(), true.into());
        assert!(
            observation
                .readings()
                .iter()
                .all(|reading| reading.time == Some(7) && reading.attributes.contains(&faulty))
        );
    }
}
