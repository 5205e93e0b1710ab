//! Tests of which column holds the times of a file, and of how those times are converted to absolute
//! timestamps.

use std::fmt::Write as _;
use std::io::Write as _;

use inquisitor_substrate::batch::{Scalar, Selection};
use inquisitor_substrate::description::{Description, Zone, ZoneOrigin};
use inquisitor_substrate::file::{Opened, Origin};
use inquisitor_substrate::{OpenError, read};
use inquisitor_values::Setting;
use serde_json::{Value, json};

use crate::common::{export, open_text, rows};

/// Builds a file with two columns: a column `name` that holds `times`, and a value column `v`.
fn text(name: &str, times: &[&str]) -> String {
    times.iter().fold(format!("{name};v\n"), |text, time| text + time + ";1.5\n")
}

fn times(name: &str, cells: &[&str], parameters: &Value) -> Result<(Vec<String>, Description), String> {
    let (log, description) = export(text(name, cells), "v", parameters)?;
    Ok((log.rows.iter().map(|row| row.trim_end_matches("1.5").trim().to_owned()).collect(), description))
}

fn first(name: &str, cells: &[&str]) -> String {
    times(name, cells, &json!({})).map_or_else(|error| error, |(times, _)| times[0].clone())
}

#[test]
fn the_order_of_a_date_follows_from_the_dates() {
    assert_eq!(first("Time", &["03/02/2026 08:00", "03/13/2026 08:00"]), "2026-03-02T08:00:00Z");
    assert_eq!(first("Time", &["03/03/2026 08:00", "03/03/2026 09:00"]), "2026-03-03T08:00:00Z");
    assert_eq!(first("Time", &["02.03.2026 08:00", "02.03.2026 09:00"]), "2026-03-02T08:00:00Z");
    assert_eq!(first("Time", &["15/11/24 08:00", "15/11/24 09:00"]), "2024-11-15T08:00:00Z");
    assert_eq!(first("Time (DD/MM/YYYY)", &["02/03/2026 08:00"]), "2026-03-02T08:00:00Z");
    // The change of date at midnight shows which number is the day.
    assert_eq!(
        first("Time", &["04.08.21 23:00", "04.08.21 23:30", "04.09.21 00:00"]),
        "2021-04-08T23:00:00Z"
    );
    assert_eq!(
        first("Time", &["21.04.08 23:00", "21.04.08 23:30", "21.04.09 00:00"]),
        "2021-04-08T23:00:00Z"
    );
    assert_eq!(
        first("Time", &["09/04/2021 00:30", "09/04/2021 00:00", "08/04/2021 23:30"]),
        "2021-04-09T00:30:00Z"
    );
    let mut long = vec!["03/02/2026 08:00"; 1200];
    long.push("03/13/2026 08:00");
    assert_eq!(first("Time", &long), "2026-03-02T08:00:00Z", "beyond the first rows");
}

#[test]
fn an_order_that_nothing_tells_is_asked_for() {
    let cells = ["03/02/2026 08:00", "03/02/2026 09:00", "04/02/2026 10:00"];
    let (_folder, source) = open_text("a.csv", text("Time", &cells), &json!({}));
    let Some(error @ OpenError::Ambiguous { choices, first_lines, .. }) = &source.err() else { panic!() };
    assert_eq!(*choices, ["dmy", "mdy"].map(|order| Setting::DateOrder { order: order.to_owned() }));
    assert_eq!(first_lines[1], "03/02/2026 08:00;1.5");
    assert!(!error.is_transient());
    assert_eq!(times("Time", &cells, &json!({ "date_order": "dmy" })).unwrap().0[0], "2026-02-03T08:00:00Z");
}

#[test]
fn numbers_are_times_by_name_and_range() {
    for (name, cell) in [
        ("ts", "1772438400"),
        ("Time", "1772438400000"),
        ("Date", "46083.333333"),
        ("time", "20260302080000"),
    ] {
        assert_eq!(first(name, &[cell]), "2026-03-02T08:00:00Z", "{name}");
    }
    assert_eq!(first("", &["1772438400", "1772438460"]), "2026-03-02T08:00:00Z");
    for (name, cell) in
        [("", "1772438400"), ("serial", "1772438400"), ("response_time", "46083.5"), ("t", "12")]
    {
        assert_eq!(first(name, &[cell]), "", "{name}");
    }
}

#[test]
fn what_looks_like_times_is_never_ignored() {
    let (elapsed, description) = times("Time (s)", &["0", "1", "7200"], &json!({})).unwrap();
    assert_eq!(elapsed[2], "1970-01-01T02:00:00Z");
    assert!(description.assumptions[0].to_string().starts_with("Nothing says from when \"Time (s)\" counts"));
    assert!(
        first("when", &["08:00", "08:10"])
            .contains("line 2: column \"when\" has times such as \"08:00\", with no date")
    );
    assert!(first("Date", &["2026-W10-1", "2026-W10-2"]).contains("in an unknown form"));
    let since = json!({ "since": "2026-03-02 08:00", "time_zone": "+01:00" });
    assert_eq!(times("Time (ms)", &["0", "1500"], &since).unwrap().0[1], "2026-03-02T07:00:01.5Z");
    assert_eq!(
        times("when", &["08:00", "08:10"], &json!({ "types": { "when": "text" } })).unwrap().1.zone,
        Zone::NoTimes
    );
}

#[test]
fn dates_alone_are_times_unless_they_group_rows() {
    assert_eq!(first("date", &["2026-03-02", "2026-03-03"]), "2026-03-02T00:00:00Z");
    let (_, grouped) = times("date", &["03/02/2026", "03/02/2026", "04/02/2026"], &json!({})).unwrap();
    assert!(
        grouped.time_column.is_none() && grouped.assumptions[0].to_string().contains("the dates are labels")
    );
    let (_folder, source) = open_text("a.csv", "date,v\n2026-03-02,1\n2026-03-03,2\n", &json!({}));
    let where_equal = vec![("date".to_owned(), Scalar::Text("2026-03-03".into()))];
    let selection = Selection { columns: vec!["v".into()], where_equal, ..Selection::default() };
    assert_eq!(rows(&*source.unwrap(), &selection, 10).unwrap(), [["2"]]);
}

#[test]
fn the_description_says_how_times_were_placed() {
    let local = ["2026-03-02 08:00", "2026-03-02 08:10"];
    let described = |name, parameters: Value| times(name, &local, &parameters).unwrap().1;
    let as_written = described("Time", json!({}));
    assert_eq!((as_written.zone, as_written.parameters.get("time_zone")), (Zone::AsWritten, None));
    assert_eq!(described("Time (CST)", json!({})).zone, Zone::AsWritten);
    let named = |name: &str, origin| Zone::Named { name: name.to_owned(), origin };
    assert_eq!(described("Time (CEST)", json!({})).zone, named("+02:00", ZoneOrigin::Header));
    assert_eq!(
        described("Time (CEST)", json!({ "time_zone": "UTC+13:00" })).zone,
        named("+13:00", ZoneOrigin::Parameter)
    );
    let reversed = described("Time", json!({ "time_zone": "Etc/GMT+2" }));
    assert_eq!(
        reversed.assumptions,
        ["The zone Etc/GMT+2 is UTC-02:00: such names have the sign reversed.".into()]
    );
    let mixed = first("Time", &["2026-03-02T08:00:00+01:00", "2026-03-02T08:10:00"]);
    assert!(mixed.contains("line 3") && mixed.contains("has no offset"), "{mixed}");
}

#[test]
fn a_change_of_the_clocks_is_followed_or_named() {
    let berlin = json!({ "time_zone": "Europe/Berlin" });
    let autumn = ["2026-10-25 01:30", "2026-10-25 02:30", "2026-10-25 02:30", "2026-10-25 03:30"];
    let hours = times("Time", &autumn, &berlin).unwrap().0.iter().fold(String::new(), |mut hours, time| {
        write!(hours, "{} ", &time[11..13]).unwrap();
        hours
    });
    assert_eq!(hours, "23 00 01 02 ");
    let spring = times("Time", &["2026-03-29 01:30", "2026-03-29 02:30"], &berlin).unwrap_err();
    assert!(spring.contains("line 3") && spring.contains("the clocks of Europe/Berlin skipped"), "{spring}");
}

#[test]
fn a_file_that_still_grows_needs_its_zone() {
    let open = |text: &str, parameters: Value| {
        let mut content = tempfile::tempfile().unwrap();
        content.write_all(text.as_bytes()).unwrap();
        let source =
            read(Opened::new(content, "a.csv", Origin::Growing), parameters.as_object().unwrap(), None);
        source.map(|source| source.description().unwrap().time_column).map_err(|error| error.to_string())
    };
    let record = "Date/Time,Temp\n2026-10-20 22:00:00,7.3\n2026-10-20 22:05:00,7.1\n";
    let refused = open(record, json!({})).unwrap_err();
    assert!(refused.contains("\"Date/Time\" has times as \"2026-10-20 22:00:00\""), "{refused}");
    assert!(refused.contains("such as `time_zone: Europe/Berlin`"), "{refused}");
    assert_eq!(open(record, json!({ "time_zone": "Europe/Berlin" })), Ok(Some("Date/Time".into())));
    assert_eq!(open(record, json!({ "types": { "Date/Time": "text" } })), Ok(None));
    assert_eq!(open(record.rsplit_once("2026").unwrap().0, json!({})), Ok(None), "one row is of now");
}

#[test]
fn a_live_answer_that_begins_in_the_repeated_hour_is_settled_by_its_later_rows() {
    let first_time = |clocks: [&str; 3]| {
        let cells = clocks.map(|clock| format!("2020-10-25 {clock}"));
        let mut content = tempfile::tempfile().unwrap();
        content.write_all(text("time", &cells.each_ref().map(String::as_str)).as_bytes()).unwrap();
        let parameters = json!({ "time_zone": "Europe/Berlin" });
        let source = read(Opened::new(content, "a.csv", Origin::Live), parameters.as_object().unwrap(), None);
        crate::common::log_of(&*source.unwrap(), "v", Selection::default()).unwrap().rows.remove(0)
    };
    assert_eq!(first_time(["02:40", "02:50", "02:00"]), "2020-10-25T00:40:00Z 1.5");
    assert_eq!(first_time(["02:40", "02:50", "03:00"]), "2020-10-25T01:40:00Z 1.5");
}
