//! A cell or row that cannot be read gets a marker with its time, and does not cause any other row to be
//! lost.

use std::io::Write as _;

use inquisitor_model::legacy::losses::sentence;
use inquisitor_substrate::batch::{Scalar, Selection, Source};
use inquisitor_substrate::file::{MAX_LINE_BYTES, Opened, Origin, SAMPLE_ROWS};
use serde_json::{Value, json};

use crate::common::{log_of, open_text};

/// When the test files were written.
const WRITTEN: i64 = 0;

/// Formats each loss marker as `from-until why`, where `from` and `until` are times of day.
pub(crate) fn markers(source: &dyn Source) -> Vec<String> {
    let clock =
        |time: i64| jiff::Timestamp::from_nanosecond(time.into()).unwrap().to_string()[11..16].to_owned();
    let lost = source.lost(WRITTEN);
    lost.iter()
        .map(|marker| format!("{}-{} {}", clock(marker.from), clock(marker.until), sentence(&marker.cause)))
        .collect()
}

/// Reads `text` as a file, and returns the values of the column `v` and the loss markers.
fn read(text: &str, parameters: &Value, sensor: Option<&str>) -> (String, Vec<String>) {
    let (_folder, source) = open_text("export", text, parameters);
    let source = source.unwrap();
    let where_equal =
        sensor.map(|name| ("sensor".to_owned(), Scalar::Text(name.into()))).into_iter().collect();
    let log = log_of(&*source, "v", Selection { where_equal, ..Selection::default() }).unwrap();
    let values: Vec<&str> =
        log.rows.iter().filter_map(|row| row.rsplit(' ').next()).filter(|value| *value != "-").collect();
    (values.join(" "), markers(&*source))
}

#[test]
fn a_name_that_first_occurs_after_the_sample_is_a_column() {
    for (early, late) in [
        ("{\"a\":1.5}\n", "{\"a\":1.5,\"v\":20}\n{\"v\":20.5}\n"),
        ("{\"a\":1.5,\"v\":null}\n", "{\"v\":20}\n{\"v\":20.5}\n"),
        (
            "{\"a\":1.5,\"v\":\"---\"}\n{\"b\":2}\n",
            "{\"a\":1.5,\"v\":\"20\"}\n{\"b\":2}\n{\"a\":1,\"v\":20.5}\n",
        ),
        ("room a=1.5 1772442000\n", "room v=20 1772442001\nroom v=20.5 1772442002\n"),
    ] {
        let text = early.repeat(SAMPLE_ROWS + 200) + late;
        assert_eq!(read(&text, &json!({}), None), ("20 20.5".to_owned(), vec![]), "{late}");
    }
}

#[test]
fn the_last_row_of_a_rested_file_is_read_or_lost() {
    for (text, growing, rested) in [
        ("v\n4.5\n4.6\n20.5", (2, 0), (3, 0)),
        ("{\"v\":4.5}\n{\"v\":20", (1, 0), (1, 1)),
        ("[{\"v\":4.5},{\"v\":4.6},", (2, 0), (2, 0)),
    ] {
        let rows_and_losses = |origin| {
            let mut file = tempfile::tempfile().unwrap();
            file.write_all(text.as_bytes()).unwrap();
            let source =
                inquisitor_substrate::read(Opened::new(file, "log", origin), &Default::default(), None)
                    .unwrap();
            let rows = log_of(&*source, "v", Selection::default()).unwrap().rows;
            (rows.iter().filter(|row| *row != "-").count(), source.lost(WRITTEN).len())
        };
        assert_eq!([Origin::Growing, Origin::Rested].map(rows_and_losses), [growing, rested], "{text}");
    }
}

#[test]
fn the_first_row_does_not_choose_among_several_quantities() {
    let text = "time,sensor,v,unit\n2026-03-02 08:00,noise,172,mV\n2026-03-02 08:10,water,12.5,°C\n";
    let (_folder, source) = open_text("export", text, &json!({}));
    let error = log_of(&*source.unwrap(), "v", Selection::default()).err().unwrap().to_string();
    assert!(error.contains("line 3") && error.contains("with `where`"), "{error}");
    assert_eq!(read(text, &json!({}), Some("water")), ("12.5".to_owned(), vec![]));
}

#[test]
fn damage_in_a_table_costs_only_its_own_row() {
    let damaged = [
        "2026-03-02 08:10,E04",
        "2026-03-02 08:1O,5",
        "2026-03-02 08:10,5,2026-03-02 08:15,5",
        "2026-03-02 08:10,\"5",
        "\"2026-03-02 08:10,5",
        "Logger restarted",
        "\0\0\0\0",
    ];
    let all = damaged.map(|row| {
        let text = format!("time,v\n2026-03-02 08:00,4\n{row}\n2026-03-02 08:20,12\n2026-03-02 08:30,6\n");
        let (values, markers) = read(&text, &json!({}), None);
        assert_eq!(values, "4 12 6", "{row}");
        markers.join("\n")
    });
    insta::assert_snapshot!(all.join("\n"));
}

#[test]
fn a_last_line_that_is_torn_is_no_trailer() {
    for torn in ["2026-03-02 0", "2026-0", "20", "\0\0\0", "\"2026-03-02 08:2"] {
        let (values, markers) =
            read(&format!("time,v\n2026-03-02 08:00,4\n2026-03-02 08:10,12\n{torn}"), &json!({}), None);
        assert!(
            values == "4 12" && markers.len() == 1 && markers[0].starts_with("08:10-08:20 line 4"),
            "{torn}: {markers:?}"
        );
    }
}

#[test]
fn the_rows_of_a_second_table_are_not_taken_for_those_of_the_first() {
    for header in ["time,humidity", "\nZeit,Feuchte"] {
        let text = format!(
            "time,v\n2026-03-02 08:00,4\n2026-03-02 08:10,5\n2026-03-02 08:20,6\n{header}\n2026-03-02 08:00,40\n"
        );
        let (_folder, source) = open_text("export", &text, &json!({}));
        let mut rows =
            source.unwrap().open(&Selection { columns: vec!["v".into()], ..Selection::default() }).unwrap();
        assert_eq!(rows.next(99).unwrap().unwrap().rows, 3);
        assert!(rows.next(99).unwrap_err().to_string().contains("begins a second table"));
    }
}

#[test]
fn a_row_is_lost_only_to_a_selection_that_could_have_included_it() {
    let text = "time,sensor,v,w\n2026-03-02 08:00,a,4,x\n2026-03-02 08:00,b,E04,1\n2026-03-02 08:10,a,5,1\n2026-03-02 08:10,b,5,1\n";
    let count = |text: &str, sensor| read(text, &json!({}), Some(sensor)).1.len();
    assert_eq!((count(text, "a"), count(text, "b")), (0, 1));
    for unknown in ["2026-03-0", "2026-03-02 08:20,b,5,1,7"] {
        assert_eq!(count(&format!("{text}{unknown}"), "a"), 1, "{unknown}");
    }
}

#[test]
fn an_error_code_that_is_accepted_is_a_missing_reading() {
    let text = "v\n4\nE04\n5\nE04\n6\n";
    assert_eq!(
        read(text, &json!({}), None).1[1],
        "00:00-00:00 line 5: column \"v\" holds \"E04\", which is not a number; if it stands for a missing reading, add it to `null_values`"
    );
    assert_eq!(read(text, &json!({ "null_values": ["E04"] }), None), ("4 5 6".to_owned(), Vec::new()));
}

#[test]
fn a_column_that_is_hardly_readable_puts_the_layout_in_doubt() {
    let (_folder, source) = open_text("export", format!("v\n4.5\n12.5\n{}", "E04\n".repeat(200)), &json!({}));
    let source = source.unwrap();
    for _ in 0..2 {
        assert_eq!(log_of(&*source, "v", Selection::default()).unwrap().rows[..3], ["4.5", "12.5", "-"]);
    }
    assert_eq!(source.lost(WRITTEN).len(), inquisitor_substrate::lost::MAX_MARKERS);
    let assumptions = source.description().unwrap().assumptions;
    assert!(
        matches!(&assumptions[..], [one] if one.to_string().contains("200 of 202, so the layout may be misread. The first is line 4")),
        "{assumptions:?}"
    );
}

#[test]
fn json_is_read_in_every_arrangement() {
    let rows = [4, 12].map(|value| json!({ "v": value, "rx": [{ "v": 99 }, { "v": 98 }] }));
    let pretty = |value: &Value| serde_json::to_string_pretty(value).unwrap();
    for text in [
        format!("{}\n{}", rows[0], rows[1]),
        format!("\u{feff}{}\r\n\r\n{}\r\n", rows[0], rows[1]),
        format!("{}{}", rows[0], rows[1]),
        format!("{}\n{}\n", pretty(&rows[0]), pretty(&rows[1])),
        format!("[{}]\n[{}]\n[]", rows[0], rows[1]),
        json!(rows).to_string(),
        pretty(&json!(rows)),
    ] {
        assert_eq!(read(&text, &json!({}), None), ("4 12".to_owned(), Vec::new()), "{text}");
    }
    let row = rows[0].to_string();
    let count = 2 * MAX_LINE_BYTES / row.len();
    let long = format!("[{}]", vec![row; count].join(","));
    assert_eq!(read(&long, &json!({}), None).0.len(), 2 * count - 1, "a list may be longer than a line");
}

#[test]
fn damage_in_json_costs_only_its_own_row() {
    let row = |minute: u8, value: u8| format!(r#"{{"time":"2026-03-02T08:{minute:02}:00Z","v":{value}}}"#);
    let damaged = [
        r#"{"time":"2026-03-02T08:10:00Z","v":"offline"}"#,
        r#"{"time":"2026-03-02T08:10:00Z","v":{"raw":5}}"#,
        r#"{"time":"2026-03-02T08:10:00Z","v":5,"v":6}"#,
        r#"{"time":"soon","v":5}"#,
        r#"{"time":"2026-03-02T08:1"#,
        r#"{"time:"2026-03-02T08:10:00Z","v":5}"#,
        r#"{"battery":{"v":99},"v":"#,
        r#"{"rx":[1"#,
        "offline",
    ];
    let all = damaged.map(|damage| {
        let rows = [row(0, 4), damage.to_owned(), row(20, 12), row(30, 6)];
        let in_list = read(&format!("[{}]", rows.join(",")), &json!({}), None);
        let (values, markers) = read(&rows.join("\n"), &json!({}), None);
        assert_eq!((&*values, &*in_list.0), ("4 12 6", "4 12 6"), "{damage}");
        assert!(in_list.1[0].contains("line 1, item 2: "), "{:?}", in_list.1);
        markers.join("\n")
    });
    insta::assert_snapshot!(all.join("\n"));
    let (values, markers) = read(&format!("[{},{}", row(0, 4), row(10, 12)), &json!({}), None);
    assert_eq!(
        (&*values, &*markers[0]),
        ("4 12", "08:10-08:20 line 1: the list is not closed, so rows may be missing")
    );
}

#[test]
fn a_nested_value_is_a_column_by_its_path() {
    let text = r#"{"a":{"b:0":{"t C":1.5},"c.d":[7,{"e":2}]},"tags":{"D2:5A":{"ts":1772438400}}}"#;
    let (_folder, source) = open_text("export", text, &json!({}));
    insta::assert_snapshot!(crate::common::table(&*source.unwrap()));
    let deep = format!("{{\"v\":4}}\n{}1{}\n{{\"v\":12}}", "{\"a\":".repeat(1000), "}".repeat(1000));
    let (values, markers) = read(&deep, &json!({}), None);
    assert!(values == "4 12" && markers[0].ends_with("is nested more than 64 levels deep"), "{markers:?}");
}

#[test]
fn line_protocol_is_a_file_too() {
    let text = "# DML\nfridge,sensor=a v=4 1772438400000000000\nfridge,sensor=b v=NaN 1772439000\n\
                cpu idle=1,5\nfridge,sensor=b v=12i 1772439600000\n";
    assert_eq!(
        read(text, &json!({ "timestamp_format": "rfc3339", "types": { "time": "timestamp" } }), Some("a")),
        ("4".to_owned(), Vec::new())
    );
    let (values, markers) =
        read(text, &json!({ "timestamp_format": "rfc3339", "types": { "time": "timestamp" } }), Some("b"));
    assert!(
        values == "12" && markers.len() == 1 && markers[0].starts_with("08:10-08:10 line 3: "),
        "{markers:?}"
    );
    assert_eq!(read("fridge v=4 1772438400\nfridge v=12 1772439000\n", &json!({}), None).0, "4 12");
}

#[test]
fn unreadable_rows_at_either_end_last_as_long_as_readable_ones() {
    let text = "time,v\n2026-03-02 07:40,4.1,9\n2026-03-02 07:50,4.1,9\n2026-03-02 08:00,4.5\n2026-03-02 08:10,5.5\n\
        2026-03-02 08:20,5.5\n2026-03-02 08:30,4.1,9\n";
    let (_, markers) = read(text, &json!({}), None);
    let spans = Vec::from_iter(markers.iter().map(|marker| &marker[..11]));
    assert_eq!(spans, ["07:40-08:00", "07:40-08:00", "08:20-08:30"]);
}
