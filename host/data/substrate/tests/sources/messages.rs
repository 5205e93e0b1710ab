//! Tests of pushed requests and broker messages, from their raw bytes to the rows that an instrument reads in
//! the next round.

use std::io::Write as _;

use inquisitor_model::cause::{Cause, Excerpt, Place, PointProblem, RowFault};
use inquisitor_model::legacy::losses::sentence;
use inquisitor_substrate::batch::{Scalar, Selection};
use inquisitor_substrate::file::{Opened, Origin, TextFormat};
use inquisitor_substrate::message::{Decoded, Decoder, MAX_BYTES, Message, Refused};
use inquisitor_values::Timestamp;
use serde_json::{Value, json};

use crate::common::log_of;
use crate::unreadable::markers;

/// 2026-03-02T09:00:00Z.
const NOW: i64 = 1_772_442_000_000_000_000;

fn decoder(parameters: &Value) -> Decoder {
    Decoder::new(parameters.as_object().unwrap()).unwrap()
}

fn fridge(mut more: Value) -> Decoder {
    more["types"] = json!({ "time": "timestamp", "site": "text", "v": "number" });
    decoder(&more)
}

fn push(decoder: &Decoder, body: impl AsRef<[u8]>) -> Decoded {
    decoder.decode(&Message::new(body.as_ref(), NOW)).unwrap()
}

/// Returns the rows of one column, each formatted as `time value`, and the loss markers.
fn round(
    decoder: &Decoder,
    lines: &str,
    column: &str,
    labels: &[(&str, &str)],
) -> (Vec<String>, Vec<String>) {
    let mut file = tempfile::tempfile().unwrap();
    file.write_all(lines.as_bytes()).unwrap();
    let opened = Opened::new(file, "rows", Origin::Live);
    let source = inquisitor_substrate::read(opened, &decoder.stored_parameters(), None).unwrap();
    let where_equal =
        labels.iter().map(|(name, label)| ((*name).to_owned(), Scalar::Text((*label).to_owned())));
    let log =
        log_of(&*source, column, Selection { where_equal: where_equal.collect(), ..Selection::default() })
            .unwrap();
    let rows = log.rows.iter().filter(|row| !row.ends_with('-')).map(|row| row.replace("2026-03-02T", ""));
    (rows.collect(), markers(&*source))
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut packed = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    packed.write_all(bytes).unwrap();
    packed.finish().unwrap()
}

#[test]
fn a_unit_that_a_message_states_is_converted_or_a_loss() {
    for (column, body, expected) in [
        ("probe.Temperature", r#"{"probe":{"Temperature":41},"TempUnit":"F"}"#, Some(5.0)),
        ("probe.DewPoint", r#"{"probe":{"DewPoint":41},"PressureUnit":"hPa","TempUnit":"F"}"#, Some(5.0)),
        ("probe.Temperature", r#"{"probe":{"Temperature":5,"unit":"\u00b0C"},"unit":"F"}"#, Some(5.0)),
        ("value", "value,unit\n41,°F\n", Some(5.0)),
        ("value", "fridge,unit=F value=41\0", Some(5.0)),
        ("tmp.tC", r#"{"tmp":{"tC":5,"value":41,"units":"F"}}"#, Some(5.0)),
        ("inside", r#"{"inside":5,"outside":41,"outside_unit":"F","unit":"%"}"#, Some(5.0)),
        ("value", r#"{"value":5,"unit":"%"}"#, None),
        ("t", r#"{"t":5,"unit":"V"}"#, None),
        ("t", r#"{"t":5,"battery":3.1,"unit":"V"}"#, Some(5.0)),
    ] {
        let decoder = decoder(&json!({ "types": { column: "number" }, "units": { column: "Cel" } }));
        let decoded = push(&decoder, body);
        let row: Value = serde_json::from_str(decoded.lines.lines().next().unwrap()).unwrap();
        assert_eq!(
            (row[column].as_f64(), decoded.unreadable),
            (expected, usize::from(expected.is_none())),
            "{body}"
        );
    }
}

#[test]
fn each_entry_of_a_list_is_a_row_with_the_labels_of_its_message() {
    let types = json!({ "time": "timestamp", "id": "text", "t": "number", "log.*.at": "timestamp", "log.*.t": "number" });
    let body = r#"{"id":"a","t":4,"log":[{"at":1772440000,"t":5},{"at":1772441000,"t":9}]}"#;
    let decoded = push(&decoder(&json!({ "types": types })), body);
    let rows = decoded.lines.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let cells: Vec<Value> =
        rows.map(|row| json!([row["id"], row["t"].as_f64(), row["log.*.t"].as_f64()])).collect();
    assert_eq!(json!(cells), json!([["a", 4.0, null], ["a", null, 5.0], ["a", null, 9.0]]));
    assert_eq!(decoded.unreadable, 0);
}

#[test]
fn every_format_comes_to_the_same_row() {
    let decoder = fridge(json!({ "time_zone": "Europe/Berlin" }));
    let utf_16: Vec<u8> = "\u{feff}Site\tV\tTime\r\na\t4,5\t2026-03-02 09:00\r\n"
        .encode_utf16()
        .flat_map(u16::to_le_bytes)
        .collect();
    for body in [
        br#" {"time":"2026-03-02T08:00:00Z","site":"a","v":4.5,"x":[]}"#.as_slice(),
        br#"[{"timestamp":1772438400000,"site":"a","v":"4.5"}]"#,
        b"site,v,time\na,4.5,2026-03-02T08:00:00Z\n",
        b"site,v,timestamp\na,4.5,1772438400",
        b"Logger 7\r\nDatum;Zeit;site;v\r\n02.03.2026;09:00;a;4,5\r\n",
        b"Date,Time,site,v,calibrated\n2026-03-02,09:00,a,4.5,2025-01-01T00:00:00Z\n",
        b"tank,site=a,rack=x v=4.5,rest=\"a b\" 1772438400000000000",
        &utf_16,
        &gzip(b"time;site;v\n2026-03-02 09:00;a;4,5"),
    ] {
        let mut row: Value = serde_json::from_str(&push(&decoder, body).lines).unwrap();
        // Only a point has a measurement, which is noted.
        row.as_object_mut().unwrap().remove("inquisitor:notes");
        let expected = json!({ "site": "a", "time": "2026-03-02T08:00:00Z", "v": 4.5 });
        assert_eq!(row, expected, "{}", body.escape_ascii());
    }
}

#[test]
fn a_row_without_a_time_gets_that_of_its_arrival() {
    let decoder = fridge(json!({}));
    let read = |body: &str| round(&decoder, &push(&decoder, body).lines, "v", &[]);
    assert_eq!(
        read("site,v,made\na,1,2025-01-01 08:00\nb,2,2025-01-02 08:00").0,
        ["09:00:00Z 1", "09:00:00Z 2"]
    );
    let (rows, markers) = read(r#"[{"v":1},{"v":12}]"#);
    assert_eq!(rows, ["09:00:00Z 1", "09:00:00.000000001Z 12"]);
    assert!(
        markers[0].contains("line 1, item 2: several rows of the same thing have no time"),
        "{markers:?}"
    );
}

#[test]
fn good_rows_are_kept_beside_those_that_cannot_be_read() {
    let decoder = fridge(json!({ "null_values": ["offline"] }));
    let body = "time,site,v\n2026-03-02T08:00:00Z,a,4\n2026-03-02T08:10:00Z,b,E04\n2026-03-02T08:20:00Z,a,offline\n\
                2026-03-0\n2026-03-02T08:40:00Z,a,12\n2026-03-02 08:50,a,5\n";
    let decoded = push(&decoder, body);
    assert_eq!((decoded.rows, decoded.unreadable, &decoded.notice), (3, 3, &None), "{decoded:?}");
    let (rows, markers) = round(&decoder, &decoded.lines, "v", &[("site", "a")]);
    assert_eq!(rows, ["08:00:00Z 4", "08:40:00Z 12"]);
    insta::assert_snapshot!(markers.join("\n"));
}

#[test]
fn a_loss_knows_the_numbers_that_went_with_it() {
    let decoder = decoder(&json!({ "types": { "time": "timestamp", "v": "number", "w": "number" } }));
    for (body, expected) in [
        (r#"{"time": "soon", "v": 17.5, "w": 99}"#, vec![(17.5, 17.5)]),
        (r#"{"time": "soon", "w": 99}"#, vec![]),
        (r#"{"time": 1772438400, "v": "HI 12.4", "w": "E04"}"#, vec![(12.4, 12.4)]),
        (r#"{"time": 1772438400, "w": "*99", "v": "E04"}"#, vec![]),
    ] {
        let mut file = tempfile::tempfile().unwrap();
        file.write_all(push(&decoder, body).lines.as_bytes()).unwrap();
        let opened = Opened::new(file, "rows", Origin::Live);
        let source = inquisitor_substrate::read(opened, &decoder.stored_parameters(), None).unwrap();
        log_of(&*source, "v", Selection::default()).unwrap();
        let lost = source.lost(NOW);
        let ranges = lost.iter().flat_map(|marker| marker.could_be.ranges());
        assert_eq!(Vec::from_iter(ranges.map(|range| (range.least, range.greatest))), expected, "{body}");
    }
}

#[test]
fn a_message_that_is_no_rows_is_a_loss() {
    let decoder = fridge(json!({}));
    for body in [
        b"offline".as_slice(),
        b"12.5",
        b"[1,2]",
        b"{\"v\":",
        b"offline\nerror",
        b"4.2\n12.5",
        b"\xff\x01",
        b"{\"v\":\"x\",\"site\":\"a\"}",
    ] {
        let decoded = push(&decoder, body);
        assert_eq!((decoded.rows, decoded.unreadable), (0, 1), "{}: {decoded:?}", body.escape_ascii());
        assert_eq!(round(&decoder, &decoded.lines, "v", &[("site", "a")]).1.len(), 1);
    }
    assert_eq!(push(&fridge(json!({ "columns": ["site", "v"] })), "a;12,5").rows, 1);
}

#[test]
fn a_message_without_a_declared_value_is_no_loss_and_names_its_fields() {
    let decoder =
        decoder(&json!({ "types": { "time": "timestamp", "id": "text", "up.temperature": "number" } }));
    let decoded = push(&decoder, r#"{"id":"a","port":2,"up":{"Temp_C":4}}"#);
    let notice = r#"no row has "up.temperature"; the fields that arrived are "up.Temp_C", "id", "port""#;
    assert_eq!((decoded.unreadable, decoded.notice.as_deref()), (0, Some(notice)));
    for body in ["battery,rssi\n3.1,-60\n", "cpu idle=3", r#"{"time":"soon"}"#] {
        let decoded = push(&decoder, body);
        assert_eq!(
            (decoded.lines.as_str(), decoded.ignored, decoded.fields.is_empty()),
            ("", 1, false),
            "{body}"
        );
    }
    assert_eq!(push(&decoder, r#"{"up":{"temperature":null}}"#).notice, None, "a missing reading");
}

#[test]
fn a_bare_value_belongs_to_its_topic() {
    let types = json!({ "received": "timestamp", "topic": "text", "topic.1": "text", "value": "number", "temperature": "number" });
    let decoder = decoder(&json!({ "types": types }));
    let publish = |topic, body: &str| {
        decoder.decode(&Message { topic: Some(topic), ..Message::new(body.as_bytes(), NOW) }).unwrap().lines
    };
    let lines = [
        ("f/a/temperature", "4.5\n"),
        ("f/b/temperature", "offline"),
        ("f/a/temperature", "unavailable"),
        ("f/a/door", "\"1\""),
        ("f/a/x", ""),
    ];
    let lines: String = lines.map(|(topic, body)| publish(topic, body)).concat();
    assert_eq!(
        round(&decoder, &lines, "temperature", &[("topic.1", "a")]),
        (vec!["09:00:00Z 4.5".to_owned()], Vec::new())
    );
    assert_eq!(round(&decoder, &lines, "value", &[("topic", "f/a/door")]).0, ["09:00:00Z 1"]);
    let (_, markers) = round(&decoder, &lines, "temperature", &[("topic.1", "b")]);
    assert!(
        markers[0]
            .starts_with("09:00-09:00 topic \"f/b/temperature\": column \"temperature\" holds \"offline\""),
        "{markers:?}"
    );
}

#[test]
fn units_and_overloads_are_read_as_in_a_file() {
    let read = |decoder: Decoder, bodies: &[&str]| {
        let lines: String = bodies.iter().map(|body| push(&decoder, body).lines).collect();
        round(&decoder, &lines, "v", &[]).0.iter().map(|row| row[10..].to_owned()).collect::<Vec<_>>()
    };
    let bodies = [r#"{"v":"5 °C"}"#, "site;v\na;46,4 °F", r#"{"v":"OL"}"#, r#"{"v":-Infinity}"#];
    assert_eq!(read(fridge(json!({ "units": { "v": "Cel" } })), &bodies), ["5", "8", "9.9e37", "-9.9e37"]);
    assert_eq!(read(fridge(json!({})), &bodies), ["5", "8", "9.9e37", "-9.9e37"]);
    assert_eq!(read(fridge(json!({})), &[bodies[0], "site,v\n,°F\na,46.4"]), ["5", "8"]);
    assert_eq!(
        read(fridge(json!({ "decimal": "comma" })), &[r#"{"v":"4,5"}"#, r#"{"v":4.5}"#]),
        ["4.5", "4.5"]
    );
}

#[test]
fn joined_columns_give_the_time() {
    let mut parameters = json!({ "types": { "v": "number" }, "join": ["d", "t"], "time_zone": "UTC" });
    for _ in 0..2 {
        let decoder = decoder(&parameters);
        let lines = push(&decoder, r#"{"d":"2026-03-02","t":"08:00","v":4}"#).lines;
        assert_eq!(round(&decoder, &lines, "v", &[]).0, ["08:00:00Z 4"]);
        parameters["types"]["time"] = "timestamp".into();
    }
}

#[test]
fn a_message_is_limited_when_unpacked_and_when_converted() {
    let name = "v".repeat(60_000);
    let decoder = decoder(&json!({ "types": { &name: "number" } }));
    let refusal = |body: &[u8]| decoder.decode(&Message::new(body, NOW)).unwrap_err();
    assert_eq!(refusal(format!("{name}\n{}", "1.5\n".repeat(1000)).as_bytes()), Refused::TooLarge);
    assert_eq!(refusal(&gzip(&gzip(&vec![b' '; MAX_BYTES + 1]))), Refused::TooLarge);
    assert!(matches!(refusal(&gzip(b"v\n1")[..12]), Refused::BrokenGzip(_)));
}

const GOOD: &[u8] = b"tank level=1 1700000000000000000\n";

fn write(body: &[u8]) -> Decoded {
    let types = json!({ "time": "timestamp", "measurement": "text", "site": "text", "state": "text", "level": "number", "flow": "number" });
    let message =
        Message { format: Some(TextFormat::LineProtocol), precision: Some(1), ..Message::new(body, NOW) };
    decoder(&json!({ "types": types })).decode(&message).unwrap()
}

/// Sends the line `odd` between two valid line protocol points. Returns the number of rows that have a
/// `level`, and the loss markers.
fn between(odd: &[u8]) -> (usize, Vec<Value>) {
    let lines = write(&[GOOD, odd, b"\n".as_slice(), GOOD].concat()).lines;
    let rows: Vec<Value> = lines.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let markers = rows.iter().filter_map(|row| row.get("inquisitor:lost")).cloned().collect();
    (rows.iter().filter(|row| row.get("level").is_some()).count(), markers)
}

#[test]
fn an_odd_point_of_another_input_is_ignored() {
    let long = format!("x a=\"{}\",{}b=1", "a".repeat(80_000), "b=1,".repeat(20_000));
    let odd: [&[u8]; 14] = [
        b"snmp name=\"K\xfchlraum\"",
        b"\xff,\xfe=\xfd \xfc=1",
        b"opcua,site=north v=1 0",
        b"x v=1 99999999999999999999",
        b"x v=NaN",
        b"x v=1,5",
        b"x,site= v=1",
        b"x,a=1,a=2 v=1",
        b"x,p=C:\\ v=1",
        b"x s=\"open",
        b"x s=\"a\ntank level=9\nb\"",
        b"x v=1\nx v=2",
        b"x timestamp=\"soon\" 1700000000000000000",
        long.as_bytes(),
    ];
    for odd in odd {
        assert_eq!(between(odd), (2, Vec::new()), "{}", odd.escape_ascii());
    }
}

#[test]
fn a_good_value_is_read_from_a_long_line_beside_a_stray_byte_and_after_an_open_quote() {
    let long = format!("tank a=\"{}\",level=9", "a".repeat(80_000));
    let odd: [&[u8]; 3] = [
        long.as_bytes(),
        b"tank,site=K\xfchlraum level=9,s=\"\xb0\"",
        b"x s=\"open\ntank level=9\ny s=\"closed\"",
    ];
    for odd in odd {
        assert_eq!(between(odd), (3, Vec::new()));
    }
}

#[test]
fn an_odd_point_with_a_declared_value_leaves_a_marker() {
    let tank = json!({ "measurement": "tank" });
    let level = json!(["level"]);
    for (odd, rows, labels, columns) in [
        ("tank level=9 0", 2, &tank, &level),
        ("tank level=\"open\"", 2, &tank, &level),
        ("tank level=NaN", 2, &tank, &level),
        ("tank level=1,5", 2, &tank, &level),
        ("tank level=\"9", 2, &tank, &level),
        ("tank level=9 soon", 2, &tank, &level),
        ("tank level=9,time=\"soon\"", 2, &tank, &level),
        ("tank s=\"a\nb\",level=1..2", 2, &tank, &level),
        ("tank level=1\ntank level=9", 4, &tank, &level),
        ("x s=\"a\ntank level=9\nx s=b\"", 2, &tank, &level),
        ("tank level=9,flow=true", 3, &tank, &json!(["flow"])),
        ("tank,site=nor", 2, &tank, &Value::Null),
        ("tank,site=north east level=9", 2, &json!({}), &level),
        ("tank a=1;level=9", 2, &json!({}), &level),
        ("tank,p=C:\\ level=9", 2, &json!({}), &level),
        ("x v=1 1700000000000000000 tank level=9", 2, &json!({}), &level),
        ("door state=\"open\" 0", 2, &json!({ "measurement": "door", "state": "open" }), &json!(["state"])),
    ] {
        let (kept, markers) = between(odd.as_bytes());
        assert_eq!((kept, markers.len()), (rows, 1), "{odd}");
        assert_eq!((&markers[0]["labels"], &markers[0]["columns"]), (labels, columns), "{odd}");
    }
    let (_, markers) = between(b"tank level=NaN 1700000000000000005");
    assert_eq!(markers[0]["until"], 1_700_000_000_000_000_005_i64);
}

#[test]
fn a_wrong_precision_is_named() {
    let decoded = write(b"tank level=1 1700000000\ntank level=2 1700000001");
    let Cause::UnreadableRow(first) = &decoded.faults[0] else { panic!("{decoded:?}") };
    assert_eq!(first.place, Some(Place { line: 1, item: None }));
    let problem = PointProblem::TooEarly { time: Timestamp::from_nanos(1_700_000_000) };
    assert_eq!(first.fault, RowFault::Point { text: Excerpt::of("tank level=1 1700000000"), problem });
    assert_eq!((decoded.rows, decoded.unreadable), (0, 2));
}

#[test]
fn markers_do_not_outgrow_what_may_be_pushed() {
    let good = GOOD.repeat((MAX_BYTES - (4 << 10)) / write(GOOD).lines.len());
    let odd = format!("tank,site={} level={}\n", "s".repeat(100), "\u{1}".repeat(1000)).repeat(100);
    let decoded = write(&[good, odd.into_bytes()].concat());
    assert!(decoded.lines.len() <= MAX_BYTES && decoded.lines.contains("inquisitor:lost"));
    assert_eq!(decoded.unreadable, 100);
    assert!(sentence(&decoded.faults[0]).len() < 1000);
}

#[test]
fn the_arrival_settles_the_hour_in_which_the_clocks_go_back() {
    // The clocks of Berlin show 02:00 to 03:00 from 00:00 UTC, and again from 01:00 UTC.
    let decoder = fridge(json!({ "time_zone": "Europe/Berlin" }));
    for (shown, arrival, expected) in [
        ("02:10", "00:10", "00:10"),
        ("02:10", "01:10", "01:10"),
        ("02:12", "01:10", "01:12"),
        ("02:59", "01:00", "00:59"),
        ("02:00 02:20 02:40", "01:00", "00:00 00:20 00:40"),
        ("02:10 02:40 02:10 02:40", "01:45", "00:10 00:40 01:10 01:40"),
        ("02:31 02:29 02:32", "01:33", "01:31 01:29 01:32"),
        ("02:40 02:50 03:00", "09:00", "01:40 01:50 02:00"),
        ("02:10 02:00 01:50", "09:00", "00:10 00:00 23:50"),
        ("02:10", "09:00", ""),
    ] {
        let row = |clock| format!(r#"{{"time":"2026-10-25 {clock}","v":1}}"#);
        let body = Vec::from_iter(shown.split(' ').map(row)).join("\n");
        let received = format!("2026-10-25T{arrival}:05Z").parse::<jiff::Timestamp>().unwrap();
        let decoded =
            decoder.decode(&Message::new(body.as_bytes(), received.as_second() * 1_000_000_000)).unwrap();
        let rows = decoded.lines.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
        let times = Vec::from_iter(rows.filter_map(|row| Some(row["time"].as_str()?[11..16].to_owned())));
        assert_eq!(times.join(" "), expected, "{shown} at {arrival}");
        assert_eq!(decoded.unreadable, usize::from(expected.is_empty()));
    }
}

#[test]
fn undeclared_ids_and_faults_are_noted_in_every_format() {
    let decoder = fridge(json!({}));
    let both = json!({ "fields": { "device": "a", "status": "Sensor fault" } });
    for (body, expected) in [
        (r#"{"v":4,"device":"a","status":"Sensor fault","message_id":"g"}"#, &both),
        ("v,device,status\n4,a,Sensor fault\n", &both),
        (
            r#"m,device=a v=4,status="Sensor fault""#,
            &json!({ "fields": { "device": "a", "measurement": "m", "status": "Sensor fault" } }),
        ),
        (
            r#"{"v":4,"deviceInfo":{"devEui":"a"},"rx":{"id":1}}"#,
            &json!({ "fields": { "deviceInfo.devEui": "a" } }),
        ),
        (r#"{"v":4,"site":"a","status":"OK","id":null}"#, &Value::Null),
        (r#"{"v":4,"fault":true,"room":true}"#, &json!({ "fields": { "fault": "true" } })),
        (r#"{"v":4,"errors":[0,"probe open"]}"#, &json!({ "fields": { "errors": r#"["probe open"]"# } })),
        (r#"{"v":4,"fault":false,"error":0,"err":null,"errors":[],"sensor":[1]}"#, &Value::Null),
        (
            "m,unit_id=7 v=4,error=t",
            &json!({ "fields": { "error": "true", "measurement": "m", "unit_id": "7" } }),
        ),
    ] {
        let row: Value = serde_json::from_str(&push(&decoder, body).lines).unwrap();
        let notes: Value = serde_json::from_str(row["inquisitor:notes"].as_str().unwrap_or("null")).unwrap();
        assert_eq!(notes, *expected, "{body}");
    }
}
