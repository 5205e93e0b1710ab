use super::*;
use crate::samples::rows;

/// Returns the names of the probes that these messages offer for a value.
fn offered(value: &str, messages: &[&str]) -> Vec<String> {
    let samples = distinct(messages.iter().map(|message| rows::of_message(message.as_bytes())));
    let samples = Vec::from_iter(samples.iter().filter(|sample| sample.is_value(value)));
    BTreeSet::from_iter(ids_among(&samples, value)).iter().map(ProbeIds::name).collect()
}

#[test]
fn each_probe_of_a_common_sender_is_offered_once() {
    #[rustfmt::skip]
    let senders = [
        ("The Things Stack", "uplink_message.decoded_payload.t", "a",
         r#"{"end_device_ids":{"device_id":"a","dev_eui":"70B3"},"uplink_message":{"f_port":2,"decoded_payload":{"t":4},
             "rx_metadata":[{"gateway_ids":{"gateway_id":"roof","eui":"B827"},"channel_index":2}]}}"#),
        ("ChirpStack", "object.t", "a84",
         r#"{"deviceInfo":{"deviceName":"Fridge","devEui":"a84"},"fCnt":7,"object":{"t":4},"rxInfo":[{"gatewayId":"g","channel":3}]}"#),
        ("Helium", "decoded.payload.t", "A84",
         r#"{"id":"c1","name":"Fridge","dev_eui":"A84","port":2,"fcnt":9,"decoded":{"payload":{"t":4}},"hotspots":[{"id":"h","channel":5}]}"#),
        ("rtl_433", "temperature_C", "5 1, 5 3",
         r#"{"model":"Prologue","id":5,"channel":1,"temperature_C":4} {"model":"Prologue","id":5,"channel":3,"temperature_C":5}"#),
        ("Monnit", "sensorMessages.*.dataValue", "11, 12",
         r#"{"gatewayMessage":{"gatewayID":"1","count":"2"},
             "sensorMessages":[{"sensorID":"11","sensorName":"A","dataValue":"4"},{"sensorID":"12","sensorName":"B","dataValue":"5"}]}"#),
        ("Tasmota", "DS18B20-2.Temperature", "0C",
         r#"{"DS18B20-1":{"Id":"0B","Temperature":4},"DS18B20-2":{"Id":"0C","Temperature":5},"TempUnit":"C"}"#),
        ("Shelly", "params.temperature:100.tC", "plus1 100", r#"{"src":"plus1","params":{"temperature:100":{"id":100,"tC":4}}}"#),
        ("Ruuvi", "data.tags.F0.temperature", "F0",
         r#"{"data":{"gw_mac":"E4","tags":{"D2":{"id":"D2","temperature":4},"F0":{"id":"F0","temperature":5}}}}"#),
        ("Telegraf", "t", "L 1, L 2", "cold,host=pi,device=L,port=1 t=4\ncold,host=pi,device=L,port=2 t=5\n"),
        ("a table", "t", "007 1.1, 007 1.10", "device,probe,t\n007,1.1,4\n007,1.10,5\n"),
        ("a device that is named like a state", "water", "Leak", r#"{"device":"Leak","water":"dry"}"#),
        ("a value in each row", "value", "L humidity, L temperature",
         r#"[{"device":"L","type":"temperature","value":4},{"device":"L","type":"humidity","value":40}]"#),
    ];
    for (sender, value, expected, message) in senders {
        assert_eq!(offered(value, &[message]).join(", "), expected, "{sender}");
    }
}

#[test]
fn a_counter_a_signal_a_status_and_a_gateway_split_no_probe() {
    let one = r#"{"device":"L","seq":1,"rssi":-80,"status":"fine","gateway":{"id":"roof"},"t":4}"#;
    let other = r#"{"device":"L","seq":2,"rssi":-70,"status":"warm","gateway":{"id":"hall"},"t":9}"#;
    assert_eq!(offered("t", &[one, other, one, other]), ["L"]);
    assert_eq!(offered("t", &[&format!("[{one},{other}]")]), ["L"]);
    assert_eq!(offered("t", &[r#"{"device":"L","id":1,"t":4}"#, r#"{"device":"L","id":2,"t":4}"#]), ["L"]);
}

#[test]
fn a_field_of_any_name_tells_probes_apart_if_its_words_coincide_or_take_turns() {
    let top = r#"{"device":"L","fach":"oben","t":4}"#;
    let bottom = r#"{"device":"L","fach":"unten","t":5}"#;
    assert_eq!(offered("t", &[&format!("[{top},{bottom}]")]), ["L oben", "L unten"]);
    assert_eq!(offered("t", &[top, bottom, top, bottom]), ["L oben", "L unten"]);
    assert_eq!(offered("t", &[top, top, bottom, bottom]), ["L"]);
}

#[test]
fn entries_without_ids_of_their_own_keep_their_positions() {
    for message in [r#"{"all":[{"t":4},{"t":5}]}"#, r#"{"all":[{"name":"NTC","t":4},{"name":"NTC","t":5}]}"#]
    {
        assert_eq!(offered("all.1.t", &[message]).len(), 1, "{message}");
    }
}

#[test]
fn the_uuid_of_a_message_is_no_device() {
    let message = |fields: &str, digit: &str| format!(r#"{{{fields}:"{}","t":4}}"#, digit.repeat(32));
    for (fields, expected) in
        [(r#""id""#, ""), (r#""messageId""#, ""), (r#""device":"L","deduplicationId""#, "L")]
    {
        assert_eq!(offered("t", &[&message(fields, "a"), &message(fields, "b")]), [expected], "{fields}");
    }
    for fields in [r#""deduplicationId""#, r#""device":"L","id""#] {
        let batch = format!("[{},{}]", message(fields, "a"), message(fields, "b"));
        assert_eq!(offered("t", &[&batch]).len(), 1, "{fields}");
    }
    let [one, other] = ["1a", "b"].map(|digit| message(r#""id""#, digit));
    assert_eq!(offered("t", &[&one, &other, &one, &other]).len(), 2);
    assert_eq!(offered("t", &[&format!("[{one},{other}]")]).len(), 2);
}

#[test]
fn the_form_knows_the_ids_that_the_instruments_know() {
    for (fields, expected) in [
        (r#""node":"?""#, "a, b"),
        (r#""unit_id":"?""#, "a, b"),
        (r#""source":"?""#, "a, b"),
        (r#""host":"?","sensor":1"#, "a 1, b 1"),
        (r#""gateway":"?","probe":1"#, "a 1, b 1"),
        (r#""host":"?","sensor":"fridge""#, "fridge"),
        (r#""location":"?""#, ""),
    ] {
        let [one, other] = ["a", "b"].map(|id| format!(r#"{{{},"t":4}}"#, fields.replace('?', id)));
        assert_eq!(offered("t", &[&one, &other]).join(", "), expected, "{fields}");
    }
}
