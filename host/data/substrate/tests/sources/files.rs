//! Tests of the behavior that users rely on when they name a file as a source.

use std::fmt::Write as _;
use std::io::Write as _;
use std::path::Path;

use inquisitor_model::legacy::losses::sentence;
use inquisitor_substrate::batch::{Scalar, Selection, SourceError};
use inquisitor_substrate::{OpenError, open};
use serde_json::{Value, json};

use crate::common::{batches, file, open_text, rows, table};

fn text_of(name: &str, text: &str, parameters: &Value) -> String {
    let (_folder, source) = open_text(name, text, parameters);
    source.map_or_else(|error| error_text(&error), |source| table(&*source))
}

/// Returns an error's message without the path of the temporary folder.
fn error_text(error: &OpenError) -> String {
    match error {
        OpenError::Malformed { message, .. } => message.to_string(),
        error => error.to_string(),
    }
}

/// Returns the reason that the file is rejected, or the reason that its first unreadable row is lost.
fn read_error(name: &str, text: impl AsRef<[u8]>, parameters: &Value) -> String {
    let (_folder, source) = open_text(name, text, parameters);
    match source {
        Err(error) => error_text(&error),
        Ok(source) => batches(&*source, &Selection::default(), 1000)
            .map_or_else(|error| error.to_string(), |_| sentence(&source.lost(0)[0].cause)),
    }
}

#[test]
fn a_csv_is_read_with_inferred_and_declared_types() {
    let text = "\u{feff}time,sensor,temperature,ok,door,id\r\n\
        2026-01-01T00:00:00Z,a,5.25,true,1,007\r\n\
        2026-01-01T01:00:00+01:00,\"b, \"\"left\"\"\",,FALSE,,012\r\n\
        \r\n\
        2026-01-01T00:00:00.5Z,\"two\nlines\",NA,true,3,1\r\n";
    let parameters = json!({
        "types": {"door": "number"},
        "units": {"temperature": "Cel"},
        "null_values": ["NA"],
    });
    insta::assert_snapshot!(text_of("data.csv", text, &parameters));
}

#[test]
fn a_header_that_a_logger_writes_again_is_no_row() {
    let read = |text| text_of("a.csv", text, &json!({}));
    assert_eq!(read("a,b\n1,2.5\na,b\n3,4.5\na,b\n"), read("a,b\n1,2.5\n3,4.5\n"));
    assert_ne!(read("open\nshut\nopen\n"), read("open\nshut\n"));
}

#[test]
fn odd_values_in_a_column_that_nobody_reads_do_no_harm() {
    let text = "{\"a\": 1, \"b\": \"weak\"}\n{\"a\": 2, \"b\": -60}\n{\"a\": 3, \"b\": NaN}\n{\"a\": 4, \"b\": Infinity}\n";
    let (_folder, source) = open_text("a.jsonl", text, &json!({}));
    let only_a = Selection { columns: vec!["a".into()], ..Selection::default() };
    assert_eq!(batches(&*source.unwrap(), &only_a, 1000).unwrap()[0].rows, 4);
    assert!(read_error("a.jsonl", text, &json!({})).contains("line 1: column \"b\" holds \"weak\""));
}

#[test]
fn other_delimiters_comments_and_names() {
    let text = "made by hand\n# a comment\n1;2.5\n3;4.5\n";
    let parameters = json!({"delimiter": ";", "comment": "#", "skip_rows": 1, "columns": ["a", "b"], "types": {"a": "text"}});
    insta::assert_snapshot!(text_of("data.txt", text, &parameters));
}

#[test]
fn a_table_of_runs_of_spaces() {
    let text = "Data:  y          x\n\n      0.1        0.2\n  338.8\t 337.4\n\n";
    let parameters = json!({"delimiter": "whitespace", "skip_rows": 1, "columns": ["y", "x"]});
    insta::assert_snapshot!(text_of("Norris.dat", text, &parameters));
}

#[test]
fn times_as_numbers() {
    let parameters = json!({"types": {"t": "timestamp"}, "timestamp_format": "epoch_ms"});
    insta::assert_snapshot!(text_of("a.csv", "t\n1767225600000\n1767225600000.25\n", &parameters));
}

/// The file is in the form that a logger's own software writes.
#[test]
fn a_loggers_export_as_it_comes() {
    let text = "Logger 7\nDatum;Uhrzeit;Temperatur \u{b0}C\n16.02.2026;06:00;5,2\n16.02.2026;06:05;-0,75\n16.02.2026;;4\n";
    let parameters = json!({
        "skip_rows": 1,
        "delimiter": "semicolon",
        "decimal": "comma",
        "join": ["Datum", "Uhrzeit"],
        "timestamp_format": "%d.%m.%Y %H:%M",
        "time_zone": "Europe/Berlin",
    });
    let as_utf8 = text_of("logger.csv", text, &parameters);
    insta::assert_snapshot!(as_utf8);
    let mut of_windows = parameters.clone();
    of_windows["encoding"] = json!("windows-1252");
    let bytes: Vec<u8> = text.chars().map(|letter| u8::try_from(u32::from(letter)).unwrap()).collect();
    let (_folder, source) = open_text("logger.csv", &bytes, &of_windows);
    assert_eq!(table(&*source.unwrap()), as_utf8);
    let (_folder, source) = open_text("logger.csv", &bytes, &json!({ "time_zone": "Europe/Berlin" }));
    assert_eq!(table(&*source.unwrap()), as_utf8);
    let marked: Vec<u8> = format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let (_folder, source) = open_text("logger.csv", &marked, &parameters);
    assert_eq!(table(&*source.unwrap()), as_utf8);
    // Read the same file with a delimiter at the end of each line, and then with a time pattern that does not
    // match.
    let ended = text.replace('\n', ";\n").replace("Logger 7;", "Logger 7");
    assert_eq!(text_of("logger.csv", &ended, &parameters), as_utf8);
    let mut wrong = parameters.clone();
    wrong["timestamp_format"] = json!("%d.%m.%Y %H:%M:%S");
    assert!(read_error("logger.csv", text, &wrong).contains("no column has times in this format"));
    // The file of a logger that has not written any rows yet.
    let started = text.lines().take(2).collect::<Vec<_>>().join("\n");
    assert!(text_of("logger.csv", &started, &wrong).starts_with("Datum:Text"));
    let wrong = json!({ "join": ["Datum", "Zeit"], "delimiter": "semicolon", "skip_rows": 1 });
    assert!(read_error("logger.csv", text, &wrong).contains("`join` names \"Zeit\""));
}

#[test]
fn seconds_since_the_start_of_a_record() {
    let parameters = json!({ "types": { "t": "timestamp" }, "since": "2026-02-16T06:00:00Z" });
    insta::assert_snapshot!(text_of("a.csv", "t,v\n0,1\n0.30000000000000004,2\n", &parameters));
    let mut with_commas = parameters;
    with_commas["decimal"] = json!("comma");
    with_commas["delimiter"] = json!(";");
    assert!(text_of("a.csv", "t;v\n0,5;1\n", &with_commas).contains("@1771221600500000000"));
}

#[test]
fn json_lines() {
    let text = r#"{"t": "2026-01-01T00:00:00Z", "v": 1, "n": 1, "note": "x"}
{"v": 2.5, "ok": true, "n": null, "t": "2026-01-01T00:00:01Z"}

{"n": 3, "note": "007"}
"#;
    insta::assert_snapshot!(text_of("a.jsonl", text, &json!({})));
    let parameters = json!({"columns": ["n", "absent"], "types": {"n": "text"}, "units": {"n": "m"}});
    insta::assert_snapshot!(text_of("a.jsonl", text, &parameters));
}

#[test]
fn a_compressed_file_is_read_as_what_it_holds() {
    let packed = |bytes: &[u8]| {
        let mut file = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::default());
        file.write_all(bytes).unwrap();
        file.finish().unwrap()
    };
    let whole = packed(b"a,b\n1,x\n");
    let of_windows: Vec<u8> = "\u{feff}a,b\n1,x\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
    for file in [&whole, &packed(&of_windows)] {
        let (_folder, source) = open_text("a.csv.gz", file, &json!({}));
        assert_eq!(table(&*source.unwrap()), text_of("a.csv", "a,b\n1,x\n", &json!({})));
    }
    let broken = read_error("a.csv.gz", &whole[..whole.len() - 9], &json!({}));
    assert!(broken.contains("incomplete deflate stream"), "{broken}");
}

#[test]
fn what_is_malformed_is_named_with_its_place() {
    let csv = |text: &str, parameters: Value| read_error("a.csv", text, &parameters);
    let jsonl = |text: &str, parameters: Value| read_error("a.jsonl", text, &parameters);
    let all = [
        csv("", json!({})),
        csv("a,b\n1,2\n1,2,3\n", json!({})),
        csv("a,b\n1,\"2\n\n\"\n1,2,3\n", json!({"skip_rows": 0, "types": {"b": "text"}})),
        csv("x\r\na,b\r\n1,2\r\n1,2.5,3\r\n", json!({"skip_rows": 1})),
        csv("a,b\n1,\"2\n3,4\n", json!({})),
        csv("a\n1\n4.5\n", json!({"types": {"a": "integer"}})),
        csv("a\n1.5\nERR\n2.5\n", json!({})),
        csv("a;b\n1.5;1\n2,5;2\n3.5;3\n", json!({})),
        csv("a\nyes\n", json!({"types": {"a": "boolean"}})),
        csv("a\n2026-02-30\n", json!({"types": {"a": "timestamp"}})),
        csv("%PDF-1.4\n", json!({})),
        csv("<?xml version=\"1.0\"?>\n", json!({})),
        csv("temperature\n1\n", json!({"units": {"temprature": "Cel"}})),
        csv("a,b\n1,2\n", json!({"columns": ["x"], "has_header": true})),
        jsonl("{\"a\": 1}\n[1]\n", json!({})),
        jsonl("{\"a\": 1}\n{\"a\": {\"b\": 1}}\n", json!({})),
        jsonl("{\"a\": 1, \"a\": 2}\n", json!({})),
        jsonl("{\"a\": 1}\n{\"a\": \"x\"}\n", json!({})),
        jsonl("{\"a\": 1}\n{\"a\": 2.5}\n", json!({"types": {"a": "integer"}})),
        jsonl("{}\n", json!({})),
        jsonl("offline\n", json!({})),
    ];
    insta::assert_snapshot!(all.join("\n"));
}

#[test]
fn good_rows_come_before_the_error_and_the_error_stays() {
    let (_folder, source) =
        open_text("a.jsonl", format!("{{\"a\":1}}\n{{\"a\":2}}\n\n{}", "x".repeat(2 << 20)), &json!({}));
    let mut reader = source.unwrap().open(&Selection::default()).unwrap();
    assert_eq!(reader.next(100).unwrap().unwrap().rows, 2);
    let error = reader.next(100).unwrap_err();
    assert!(
        matches!(&error, SourceError::Malformed(message) if message.to_string().contains("line 4")),
        "{error}"
    );
    assert_eq!(reader.next(100), Err(error));
}

#[test]
fn endless_records_end() {
    let long = "x".repeat(2 << 20);
    // An unclosed quote makes the rest of the file one field.
    let quoted = format!("a\n1\n\"{long}\n");
    let error = read_error("a.csv", &quoted, &json!({"types": {"a": "text"}}));
    assert!(error.contains("line 3: longer than"), "{error}");
    let error = read_error(
        "a.csv",
        format!("a\n{long}\n"),
        &json!({"delimiter": "whitespace", "types": {"a": "text"}}),
    );
    assert!(error.contains("line 2: longer than"), "{error}");
    let error = read_error("a.jsonl", format!("{{\"a\": \"{long}\"}}\n"), &json!({}));
    assert!(error.contains("line 1: longer than"), "{error}");
    let columns: Vec<String> = (0..1025).map(|column| column.to_string()).collect();
    let error = read_error("a.csv", columns.join(","), &json!({}));
    assert!(error.contains("at most 1024"), "{error}");
}

#[test]
fn paths() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("a.csv");
    std::fs::write(&path, "a\n1\n").unwrap();
    let no_parameters = json!({});
    let open_at = |path: &Path, base: Option<&Path>| open(&file(path, &no_parameters), base).err();
    assert_eq!(open_at(&path, None), None, "an absolute path needs no folder");
    assert_eq!(open_at(Path::new("a.csv"), Some(folder.path())), None);
    assert_eq!(open_at(Path::new("a.csv"), None), Some(OpenError::NoBaseDirectory { path: "a.csv".into() }));
    let missing = folder.path().join("b.csv");
    assert_eq!(open_at(&missing, None), Some(OpenError::NotFound { path: missing.to_str().unwrap().into() }));
    let directory = folder.path().join("d.csv");
    std::fs::create_dir(&directory).unwrap();
    assert_eq!(
        open_at(&directory, None),
        Some(OpenError::NotAFile { path: directory.to_str().unwrap().into(), what: "a directory" })
    );
}

#[test]
fn what_takes_the_place_of_the_file_is_not_read() {
    let (folder, source) = open_text("a.csv", "a\n1\n", &json!({}));
    let path = folder.path().join("a.csv");
    let other = folder.path().join("b.csv");
    std::fs::write(&other, "a\n2\n").unwrap();
    std::fs::remove_file(&path).unwrap();
    std::os::unix::fs::symlink(&other, &path).unwrap();
    let source = source.unwrap();
    for _ in 0..2 {
        assert_eq!(rows(&*source, &Selection::default(), 10).unwrap(), [["1"]]);
    }
}

#[test]
fn a_changed_header_is_noticed() {
    let (folder, source) = open_text("a.csv", "a,b\n1,2\n", &json!({}));
    std::fs::write(folder.path().join("a.csv"), "b,a\n1,2\n").unwrap();
    let error = source.unwrap().open(&Selection::default()).err().unwrap();
    assert!(
        matches!(&error, SourceError::Malformed(message) if message.to_string().contains("header has changed")),
        "{error}"
    );
}

#[test]
fn selections() {
    let (_folder, source) =
        open_text("a.csv", "n,s,v\n1,a,0.5\n2,b,1.0\n3,a,1\n4,b,\n5,a,1.0e0\n", &json!({}));
    let source = source.unwrap();
    let selection = Selection {
        columns: vec!["v".into(), "n".into(), "n".into()],
        where_equal: vec![("s".into(), Scalar::Text("a".into())), ("v".into(), Scalar::Integer(1))],
        from_row: 1,
        ..Selection::default()
    };
    let all = batches(&*source, &selection, 1).unwrap();
    assert_eq!(all.iter().map(|batch| batch.first_row).collect::<Vec<_>>(), [2, 4]);
    assert_eq!(rows(&*source, &selection, 9).unwrap(), [["1.0", "3", "3"], ["1.0", "5", "5"]]);
    let wrong = Selection { columns: vec!["w".into()], ..Selection::default() };
    assert_eq!(source.open(&wrong).err(), Some(SourceError::NoSuchColumn("w".into())));
    let wrong = Selection { where_equal: vec![("w".into(), Scalar::Boolean(true))], ..Selection::default() };
    assert_eq!(source.open(&wrong).err(), Some(SourceError::NoSuchColumn("w".into())));
    let beyond = Selection { from_row: 99, ..Selection::default() };
    assert_eq!(batches(&*source, &beyond, 9).unwrap(), []);
}

#[test]
fn a_batch_is_bounded_in_bytes() {
    let long = "x".repeat(900 << 10);
    let mut text = "a\n".to_owned();
    (0..20).for_each(|_| writeln!(text, "{long}").unwrap());
    let (_folder, source) = open_text("a.csv", &text, &json!({}));
    let sizes: Vec<usize> = batches(&*source.unwrap(), &Selection::default(), 1000)
        .unwrap()
        .iter()
        .map(|batch| batch.rows)
        .collect();
    // Nine rows take 7.9 MiB, and ten would exceed the batch limit of 8 MiB.
    assert_eq!(sizes, [9, 9, 2]);
}

#[test]
fn rows_that_nobody_wants_are_passed_over_a_part_at_a_time() {
    let text: String = (0..100_000).map(|row| format!("{row}\n")).collect();
    let (_folder, source) = open_text("n.csv", format!("n\n{text}"), &json!({}));
    let source = source.unwrap();
    let wanted = ("n".to_owned(), Scalar::Integer(99_999));
    let selection = Selection { where_equal: vec![wanted], ..Selection::default() };
    let mut reader = source.open(&selection).unwrap();
    let mut parts = 0;
    let batch = loop {
        match reader.next(10).unwrap().unwrap() {
            batch if batch.rows == 0 => parts += 1,
            batch => break batch,
        }
    };
    assert_eq!((parts, batch.rows, batch.first_row), (6, 1, 99_999));
    assert_eq!(reader.next(10), Ok(None));
}

#[test]
fn a_line_that_is_skipped_is_no_longer_than_others() {
    let folder = tempfile::tempdir().unwrap();
    let endless = std::fs::File::create(folder.path().join("endless.csv")).unwrap();
    // The file is too large to read to its end. It is sparse, so it takes no disk space.
    endless.set_len(1 << 40).unwrap();
    for parameters in [json!({ "skip_rows": 1 }), json!({ "skip_rows": 1, "format": "jsonl" })] {
        let error = open(&file(Path::new("endless.csv"), &parameters), Some(folder.path())).err().unwrap();
        assert!(error.to_string().contains("longer than"), "{error}");
    }
}
