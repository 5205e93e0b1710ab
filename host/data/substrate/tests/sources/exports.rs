//! Tests that exports in the layouts of common loggers and programs can be read without parameters. The data
//! are made up.

use std::fmt::Write as _;

use inquisitor_model::cause::{Cause, Excerpt, Place};
use inquisitor_substrate::batch::{Scalar, Selection};
use inquisitor_substrate::description::{ColumnRead, Skipped};
use serde_json::json;

use crate::common::{export, log_of, open_text, rows};

const RECORD: [&str; 3] =
    ["2026-03-22T08:00:00Z 4.6", "2026-03-22T08:10:00Z -0.5", "2026-03-22T08:20:00Z 12"];
const CELSIUS: Option<&str> = Some("Cel");
const FAHRENHEIT: Option<&str> = Some("[degF]");

/// Builds a file in which the template `row` is repeated for each of the three readings. In the template, `#`
/// is replaced by the reading's number and `MM` by its minute. `V` is replaced by its value with a decimal
/// point, and `W` by its value with a decimal comma.
fn text(above: &str, row: &str, below: &str) -> String {
    let mut text = above.to_owned();
    for (number, value) in ["4.6", "-0.5", "12"].into_iter().enumerate() {
        let row = row.replace('#', &(number + 1).to_string()).replace("MM", &format!("{number}0"));
        writeln!(text, "{}", row.replace('V', value).replace('W', &value.replace('.', ","))).unwrap();
    }
    text + below
}

fn refusal(text: &str, column: &str) -> String {
    export(text, column, &json!({})).unwrap_err()
}

#[test]
fn a_date_with_its_hour_is_no_unix_time() {
    for name in ["MESS_DATUM", "Time", "When"] {
        let (log, _) =
            export(format!("{name};T\n2018091523;13.7\n2018091600;13.9\n"), "T", &json!({})).unwrap();
        assert_eq!(log.rows, ["2018-09-15T23:00:00Z 13.7", "2018-09-16T00:00:00Z 13.9"], "{name}");
    }
}

#[test]
fn rows_before_the_clock_was_set_stay_below_the_header() {
    let early = "20s after startup,21.5,\n90s after startup,,3.1\n".repeat(6);
    let later = Vec::from_iter((10..60).map(|minute| format!("2026-03-22 08:{minute},4.6,3.1\n")));
    let (_folder, source) =
        open_text("a.csv", format!("Timestamp,Temp,Tilt\n{early}{}", later.concat()), &json!({}));
    let source = source.unwrap();
    rows(
        &*source,
        &Selection { columns: vec!["Timestamp".into(), "Temp".into()], ..Selection::default() },
        99,
    )
    .unwrap();
    let lost = source.lost(0);
    assert_eq!(lost.len(), 6, "{lost:?}");
    let Cause::UnreadableRow(row) = &lost[0].cause else { panic!("{lost:?}") };
    assert_eq!((row.place, &row.reading), (Some(Place { line: 2, item: None }), &Some(Excerpt::of("21.5"))));
}

#[test]
fn the_logger_is_named_in_the_preamble_the_header_or_a_column() {
    for (above, row, model, serial) in [
        ("Device: Tag 2\n Serial: 130500\nTime,T\n", "V", Some("Tag 2"), Some("130500")),
        ("Model:,RC-5,Serial No.:,EF71\nGateway serial,9\nTime,T\n", "V", Some("RC-5"), Some("EF71")),
        ("Time,\"T, °C (LGR S/N: 2002, SEN S/N: 2003)\"\n", "V", None, Some("2002")),
        ("Time,T,Serial Number\n", "V,00111", None, Some("00111")),
        ("Salinity model:,Standard\nSerial number,0000\nTime,T,Serial\n", "V,#", None, None),
    ] {
        let (_folder, source) =
            open_text("a.csv", text(above, &format!("2026-03-22 08:MM,{row}"), ""), &json!({}));
        let source = source.unwrap();
        let logger = source.description().unwrap().logger;
        assert_eq!((logger.model.as_deref(), logger.serial.as_deref()), (model, serial), "{above}");
    }
}

#[test]
fn each_shape_gives_the_same_record() {
    const ISO: &str = "2026-03-22 08:MM:00,V";
    #[rustfmt::skip]
    let shapes = [
        ("Report of logger 3\nMade: by hand\nTime;Temp\n", "2026-03-22 08:MM:00;W", "", "Temp", None),
        ("sep=|\nTime|Temp (°F)\n", "2026-03-22 08:MM|V", "", "Temp (°F)", FAHRENHEIT),
        ("Index,Date,Time,Reading (°C),Type\n", "#,22/03/2026,08:MM:00,V", "", "Reading (°C)", CELSIUS),
        ("\"TOA5\",\"Hut\",\"CR\",\"12\"\n\"TIMESTAMP\",\"RECORD\",\"T\"\n\"TS\",\"RN\",\"Deg C\"\n\"\",\"\",\"Smp\"\n", "\"2026-03-22 08:MM:00\",#,V", "", "T", CELSIUS),
        ("Date/Time,Date/Time,No.1\nDate/Time,Date/Time,Ch.1\n,,F\n", "2026-03-22 08:MM:00,46103.33,V", "", "Ch.1", FAHRENHEIT),
        (",Time,1\nS/N,,612345\nType,,TK-4014\nProperty,,Temperature\n", "#,22 Mar 2026 08:MM:00,V °C", "", "Temperature", CELSIUS),
        ("Mission start:  Sun Mar 22 08:00:00 2026\nSamples:  3\n\nDate/Time,Unit,Value\n", "3/22/2026 8:MM:00 AM,C,V", "", "Value", CELSIUS),
        ("Serial,1234\nStart,2026-03-22 08:00\nUnit,°F\n\nNo.,Time,Temp\n", "#,2026-03-22 08:MM,V", "", "Temp", FAHRENHEIT),
        ("Conf:\n Temp unit: C\n Alarm: +2.0, t AL: 60\nData:\n\tyyyy-MM-dd hh:mm\tT\tOut\n", "\t2026-03-22 08:MM\tV", "Cert:\n From: 2020-08-21 07:43\n", "T", CELSIUS),
        (",temp_c\n", "2026-03-22 09:MM:00+01:00,V", "", "temp_c", CELSIUS),
        ("Timestamp,Temperature_Fahrenheit,Relative_Humidity\n", "\"Mar 22, 2026 08:MM\",V,40", "", "Temperature_Fahrenheit", FAHRENHEIT),
        ("Time,Temp,Temp\n", "2026-03-22 08:MM,1.5,V", "", "Temp (2)", None),
        ("Time,,Note,\n", "2026-03-22 08:MM,V,,", "", "column 2", None),
        ("", "#;2026.03.22 08:MM;V;202", "", "column 3", None),
        ("Time,Temp\n", ISO, "\nMin,-0.5\nMax,12\nSerial number,1234\nEnd of report\n", "Temp", None),
        ("Time,Temp\n,\n", ISO, ",\n  \nTime,Temp\n", "Temp", None),
        ("Date;Time;Temp\n", "22.03.2026;08:MM;W", "Max;;12\n", "Temp", None),
        ("sensor,time,Temp\n", "door,2026-03-22 08:MM,V", "Total,,16.1\n", "Temp", None),
        ("Time, Temp [°C]\n", "2026-03-22 08:MM, \"W\"", "", "Temp [°C]", CELSIUS),
        ("Päivä;Aika;Temp\n", "22.03.2026;08.MM;W", "", "Temp", None),
        ("a;b;Temp\n", "22.03.2026;08.MM.00;V", "", "Temp", None),
        ("Date,HHMM,Temp\n", "2026-03-22,08MM,V", "", "Temp", None),
        ("ID;MESS_DATUM;Temp\n", "320;2026032208MM;V", "", "Temp", None),
        ("Time,Sensor 1 (F)\n", ISO, "", "Sensor 1 (F)", FAHRENHEIT),
        ("1049;Unit;Grad C\nDatum;Uhrzeit;Luft\n", "22.03.2026;08:MM;W", "", "Luft", CELSIUS),
        ("#1\tChannel 1:\tTemp(°C)\t3\n#2\tLine color:\t1\t2\n", "#\t22/03/2026 08:MM:00\tV", "", "Temp(°C)", CELSIUS),
        ("[Channel 1]\n  Range =100\n[Data]\n3\n", "2026/03/22 08:MM:00.0   10.2   V", "", "column 4", None),
        ("date time temp\n", "2026-03-22  08:MM   V", "", "temp", None),
        ("Year,Month,Day,Hour,Minute,Temp\n", "2026,03,22,8,MM,V", "", "Temp", None),
        ("Date,Time,Temp\n", "46103,08:MM:00,V", "", "Temp", None),
        ("#datatype,dateTime,dateTime,double\n,_start,_time,_value\n", ",2026-03-01T00:00:00Z,2026-03-22T08:MM:00Z,V", "", "_value", None),
        ("# Logger 1\ntime,temp\n2026-03-22 08:00,4.6\n# restarted\n2026-03-22 08:10,-0.5\n2026-03-22 08:20,12\n", "", "", "temp", None),
        ("Date,Time,AM/PM,Temp\n", "03/22/2026,8:MM,AM,V", "", "Temp", None),
        ("Date,Time,Temp\n", "2026-03-22 00:00:00,08:MM:00,V", "", "Temp", None),
        ("Local time,UTC time,Temp\n", "2026-03-22 09:MM,2026-03-22 08:MM,V", "", "Temp", None),
        ("Time zone: UTC+13:00\nTime,Temp\n", "2026-03-22 21:MM,V", "", "Temp", None),
        ("\"Date Time, GMT-05:00\",Temp\n", "2026-03-22 03:MM,V", "", "Temp", None),
        ("Date\t2026/03/22\nTime\t08:00:00\nElapsed (min)\tTemp\n", "MM.0\tV", "", "Temp", None),
        ("", "{\"Time\": \"22.03.2026 08:MM\", \"temp\": \"V\", \"unit\": \"°C\"}", "", "temp", CELSIUS),
    ];
    for (above, row, below, column, unit) in shapes {
        let text = text(above, row, below);
        let (log, _) = export(&text, column, &json!({})).unwrap_or_else(|error| panic!("{error}\n{text}"));
        assert_eq!((log.rows, log.unit.as_deref()), (RECORD.map(str::to_owned).to_vec(), unit), "\n{text}");
    }
}

#[test]
fn a_comma_may_be_delimiter_and_decimal_mark() {
    let split = "time,Temp,RH\n2026-03-22 08:00,4,6,40,0\n2026-03-22 08:10,-0,5,41,5\n";
    assert_eq!(export(split, "Temp", &json!({})).unwrap().0.rows, RECORD[..2]);
    let unclear = format!("{split}2026-03-22 08:20,12,41,5\n");
    assert!(refusal(&unclear, "Temp").contains("has 4 fields for 3 columns; the comma is both"));
    // `4,6,` is ambiguous: it may also be two whole numbers followed by a trailing delimiter.
    let either = "time,Temp,Remark\n2026-03-22 08:00,4,6,\n2026-03-22 08:10,-0,5,\n";
    assert!(refusal(either, "Temp").contains("`decimal: comma` if it is"));
    assert_eq!(export(either, "Temp", &json!({ "decimal": "comma" })).unwrap().0.rows, RECORD[..2]);
    assert_eq!(
        export(either, "Remark", &json!({ "decimal": "point" })).unwrap().0.rows[0],
        "2026-03-22T08:00:00Z 6"
    );
}

#[test]
fn a_comma_that_may_separate_thousands_is_not_guessed() {
    let text = "mass\tcount\n1,234\t1\n2,500\t2\n";
    assert!(refusal(text, "mass").contains("line 2: column \"mass\" holds \"1,234\", which has a comma"));
    assert_eq!(export(text, "mass", &json!({ "decimal": "comma" })).unwrap().0.rows, ["1.234", "2.5"]);
}

#[test]
fn placeholders_and_overloads_are_counted() {
    let text = "Title\r\ntime,Temp\r\n,°C\r\n1772438400,4.5\r\n1772438460,---\r\n\r\n1772438520,Hi\r\n1772438580,<-40\r\n\
                1772438640,#N/A\r\n1772438700,\r\nAverage,4.5\r\n";
    let (log, description) = export(text, "Temp", &json!({})).unwrap();
    let values: Vec<&str> = log.rows.iter().map(|row| row.split_once(' ').unwrap().1).collect();
    assert_eq!(values, ["4.5", "-", "9.9e37", "-9.9e37", "-", "-"]);
    let name = "Temp".to_owned();
    let unit = Some("Cel".to_owned());
    let counted = ColumnRead {
        name,
        unit,
        values: 1,
        empty: 1,
        placeholders: 2,
        overloads: 2,
        placeholder_lines: vec![5, 9],
    };
    assert_eq!(description.columns_read, [counted]);
    assert_eq!(
        description.skipped,
        Skipped { preamble: 1, units: 1, blank: 1, repeated_header: 0, trailer: 1 }
    );
    assert_eq!(
        (description.rows, description.period),
        (6, Some((1_772_438_400_000_000_000, 1_772_438_580_000_000_000)))
    );
    assert_eq!(description.assumptions, ["The table ends before line 11: \"Average 4.5\".".into()]);
    assert_eq!(description.first_lines[..2], ["time,Temp", ",°C"]);
}

#[test]
fn nothing_that_looks_like_a_reading_is_skipped() {
    let row = "2026-03-22 08:MM,V";
    let table = text("Time,Temp\n", row, "");
    for (text, cause) in [
        (
            format!("{table}2026-03-2X 08:30,40\n"),
            "line 5: \"40\" is not judged, because column \"Time\" holds \"2026-03-2X 08:30\"",
        ),
        (
            format!("{table}ERROR,40\n"),
            "line 5: \"40\" is not judged, because column \"Time\" holds \"ERROR\"",
        ),
        (format!("{table}2026-03-22 08:30;40\n"), "line 5: column \"Time\""),
        (
            format!("{table}Max,12\n2026-03-22 08:30,40\n"),
            "line 5: \"12\" is not judged, because column \"Time\" holds \"Max\"",
        ),
        (
            format!("{table}2026-03-22 08:30,4O\n"),
            "line 5: column \"Temp\" holds \"4O\", which is not a number",
        ),
        (text("Time,Temp\n2026-03-2X 07:50,40\n", row, ""), "line 2: \"40\" is not judged"),
        (text("Time,Temp\n2026-03-22 07:50,ERR\n", row, ""), "line 2: column \"Temp\" holds \"ERR\""),
        (
            text("Time,Temp\n2026-03-22 07:50,40\nLogger,restarted\n", row, ""),
            "line 3: \"restarted\" is not judged",
        ),
        ("n,Temp\n1,40.5\nx,y\n2,4.5\n3,4.5\n4,4.5\n".to_owned(), "line 3: column \"Temp\" holds \"y\""),
    ] {
        let told = refusal(&text, "Temp");
        assert!(told.contains(cause), "{told}\n{text}");
    }
}

#[test]
fn a_file_without_a_header_keeps_its_first_row() {
    assert_eq!(export("250.1\n249.8\n", "column 1", &json!({})).unwrap().0.rows, ["250.1", "249.8"]);
    // Small whole numbers in the first line may be the names of channels.
    let (log, description) = export("place,1,2\nnorth,4.5,5.5\n", "2", &json!({})).unwrap();
    assert_eq!(log.rows, ["5.5"]);
    assert!(description.assumptions[0].to_string().starts_with("Line 1 is taken as the header"));
}

#[test]
fn whole_numbers_may_get_a_fraction_after_the_first_rows() {
    let text = format!("v\n{}4.5\n", "4\n".repeat(1500));
    assert_eq!(export(text, "v", &json!({})).unwrap().0.rows.last().unwrap(), "4.5");
}

#[test]
fn units_that_change_are_converted_or_refused() {
    let read = |text: &str| {
        export(text, "value", &json!({})).map(|(log, _)| (log.rows, log.unit.unwrap_or_default()))
    };
    let converted = Ok((vec!["5".to_owned(), "8".to_owned()], "Cel".to_owned()));
    assert_eq!(read("value,unit\n5,°C\n46.4,°F\n"), converted);
    assert_eq!(read("value\n5 °C\n46.4 °F\n"), converted);
    assert!(
        read("value\n5 °C\n40 %\n")
            .unwrap_err()
            .contains("line 3: column \"value\" holds \"40 %\", which is in \"%\"")
    );
    let long = "kind,value,unit\nheat,41.5,°F\ndamp,40,%\nheat,42,°F\n";
    assert!(read(long).unwrap_err().contains("line 3"));
    let (_folder, source) = open_text("a.csv", long, &json!({}));
    let source = source.unwrap();
    let where_equal = vec![("kind".to_owned(), Scalar::Text("heat".into()))];
    assert_eq!(
        log_of(&*source, "value", Selection { where_equal, ..Selection::default() }).unwrap().rows,
        ["41.5", "42"]
    );
    assert_eq!(source.description().unwrap().columns_read[0].unit.as_deref(), FAHRENHEIT);
    // If a reader also selects the label column or the unit column, it can tell the quantities apart itself,
    // so it gets the values of all rows.
    for other in ["kind", "unit"] {
        let selection = Selection { columns: vec!["value".into(), other.into()], ..Selection::default() };
        assert_eq!(rows(&*source, &selection, 10).unwrap()[1][0], "40.0");
    }
}

#[test]
fn a_letter_that_counts_columns_is_no_unit() {
    assert_eq!(export("temp_a,temp_b,temp_c\n1.5,2.5,3.5\n", "temp_c", &json!({})).unwrap().0.unit, None);
}

#[test]
fn labels_match_regardless_of_case_and_space() {
    let select = |text: &str, label: &str| {
        let (_folder, source) = open_text("a.csv", text, &json!({}));
        let source = source.unwrap();
        let where_equal = vec![("Sensor ".to_owned(), Scalar::Text(label.into()))];
        let selection = Selection { columns: vec!["V".into()], where_equal, ..Selection::default() };
        (rows(&*source, &selection, 10).unwrap().concat(), source.description().unwrap().labels)
    };
    let (values, labels) = select("sensor,v\ndoor,1\ndoor ,2\nDoor,3\nroof,4\n,5\n", "door");
    assert_eq!(values, ["1", "2", "3"]);
    let labels: Vec<_> =
        labels.iter().map(|label| (label.label.as_str(), label.rows, label.is_selected)).collect();
    assert_eq!(labels, [("", 1, false), ("Door", 1, true), ("door", 2, true), ("roof", 1, false)]);
    assert_eq!(select("sensor,v\nmV,1\nMV,2\n", "mV").0, ["1"], "short labels are codes");
    let both = "time,sensor,v\n2026-03-22 08:00,door,1\n2026-03-22 08:00,Door,2\n";
    assert_eq!(select(both, "door").0, ["1"], "two spellings at one time are two sensors");
    assert_eq!(select("sensor,v\n1,1\n2,2\nspare,3\n", "spare").0, ["3"], "a label among numbers");
}

#[test]
fn names_in_options_match_regardless_of_case_and_space() {
    let parameters = json!({ "units": { " temp": "K" }, "types": { "TEMP": "number" } });
    assert_eq!(export("Temp\n280\n", "Temp", &parameters).unwrap().0.unit.as_deref(), Some("K"));
}

#[test]
fn progress_is_the_share_of_bytes_read() {
    let (_folder, source) = open_text("a.csv", format!("v\n{}", "1.25\n".repeat(40_000)), &json!({}));
    let source = source.unwrap();
    let mut reader = source.open(&Selection::default()).unwrap();
    reader.next(20_000).unwrap();
    assert!((0.5..0.9).contains(&source.progress().unwrap()), "{:?}", source.progress());
    while reader.next(20_000).unwrap().is_some() {}
    assert_eq!(source.progress(), Some(1.0));
}
