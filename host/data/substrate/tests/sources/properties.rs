//! Properties that must hold for every source and every selection.

use std::fmt::Write as _;

use inquisitor_substrate::batch::{Selection, Source, SourceError};
use proptest::prelude::*;
use serde_json::json;

use crate::common::{cells, open_text, rows};

/// Lines that are no plain row, or nearly none. `@` stands for the row's time.
const FLAWED_ROWS: &[&str] = &[
    "",
    "#1,@,4.5,commented",
    "n,time,temperature,note",
    "Total,@,4.5,",
    "1,@,,",
    "1,@,---,",
    "1,@,6553.3,",
    "1,@,-300,",
    "1,@,40.1 F,",
    "1,@,4,5,x",
    "1,@,4.5",
    "1,@,4.5,\"open",
    "1,@,\"4.5\",",
    "1,@, 4.5,",
    "1,,4.5,",
    "1,2026-02-30 00:00:00,4.5,",
    "1,2026-03-29 02:30:00,4.5,",
    "1,2020-01-01 00:00:00,4.5,",
    "1,garbled,4.5,",
    "1,garbled,,",
    "1a,@,4.5,",
    ",@,4.5, spaced ",
];

/// Returns a log in which some rows are replaced with flawed ones.
fn log_with(flaws: &[Option<&str>], zone: &str, line_end: &str) -> String {
    let mut text = format!("n,time,temperature,note{line_end}");
    for (row, flaw) in flaws.iter().enumerate() {
        // In Berlin, the clocks go back during this morning.
        let time = format!("2026-10-25 {:02}:{:02}:00{zone}", row / 60, row % 60);
        let line = flaw.map_or_else(|| format!("{row},@,{}.5,fine", row % 9), str::to_owned);
        write!(text, "{}{line_end}", line.replace('@', &time)).unwrap();
    }
    text
}

/// Selects the temperature and the time of such a log, and then `labels`.
fn with_labels(labels: &[&str]) -> Selection {
    let labels: Vec<String> = labels.iter().map(|&label| label.to_owned()).collect();
    let columns = [vec!["temperature".to_owned(), "time".to_owned()], labels.clone()].concat();
    Selection { columns, labels, ..Selection::default() }
}

/// A field as a csv writer would quote it.
fn quoted(text: &str) -> String {
    format!("\"{}\"", text.replace('"', "\"\""))
}

/// Reads until the end or the first error. Returns the rows that were read, and the error if there was one.
fn drain(
    source: &dyn Source,
    selection: &Selection,
    max_rows: usize,
) -> (Vec<Vec<String>>, Option<SourceError>) {
    let mut reader = match source.open(selection) {
        Ok(reader) => reader,
        Err(error) => return (Vec::new(), Some(error)),
    };
    let mut all = Vec::new();
    loop {
        match reader.next(max_rows) {
            Ok(Some(batch)) => all.extend(cells(&batch)),
            Ok(None) => return (all, None),
            Err(error) => return (all, Some(error)),
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn a_csv_gives_back_what_was_written(
        values in prop::collection::vec((any::<i64>(), prop::num::f64::NORMAL, "\\PC{0,12}", any::<bool>()), 1..40),
        max_rows in 1_usize..50,
    ) {
        let mut text = "i,n,t,b\n".to_owned();
        for (integer, number, words, flag) in &values {
            writeln!(text, "{integer},{number:?},{},{flag}", quoted(words)).unwrap();
        }
        let types = json!({"types": {"i": "integer", "n": "number", "t": "text", "b": "boolean"}});
        let (_folder, source) = open_text("a.csv", &text, &types);
        let expected: Vec<Vec<String>> = values
            .iter()
            .map(|(integer, number, words, flag)| {
                let words = if words.is_empty() { "-".to_owned() } else { format!("{words:?}") };
                vec![integer.to_string(), format!("{number:?}"), words, flag.to_string()]
            })
            .collect();
        prop_assert_eq!(rows(&*source.unwrap(), &Selection::default(), max_rows).unwrap(), expected);
    }

    #[test]
    fn batching_does_not_change_what_is_read(
        values in prop::collection::vec(prop::option::of(0..4_i32), 0..60),
        broken in prop::option::of(0_usize..60),
        max_rows in 1_usize..70,
        from_row in 0_u64..70,
    ) {
        let mut text = "v,w\n".to_owned();
        for (row, value) in values.iter().enumerate() {
            let field = if broken == Some(row) { "x".to_owned() } else { value.map(|v| v.to_string()).unwrap_or_default() };
            writeln!(text, "{field},{row}").unwrap();
        }
        let (_folder, source) = open_text("a.csv", &text, &json!({"types": {"v": "integer"}}));
        let source = source.unwrap();
        let selection = Selection { from_row, ..Selection::default() };
        prop_assert_eq!(drain(&*source, &selection, max_rows), drain(&*source, &selection, 1000));
    }

    /// A batch of one row never takes the shortcut for plain rows.
    #[test]
    fn the_shortcut_for_plain_rows_changes_no_value_count_or_loss(
        flaws in prop::collection::vec(prop::option::weighted(0.1, prop::sample::select(FLAWED_ROWS)), 1..300),
        zone in prop::sample::select(vec!["", "Z"]),
        line_end in prop::sample::select(vec!["\n", "\r\n"]),
        max_rows in 2_usize..400,
        labels in prop::sample::select(vec![vec![], vec!["n"], vec!["note"]]),
    ) {
        let text = log_with(&flaws, zone, line_end);
        let parameters = json!({ "time_zone": "Europe/Berlin", "comment": "#", "units": { "temperature": "Cel" } });
        let mut selection = with_labels(&labels);
        selection.columns.push("n".to_owned());
        let read = |max_rows| {
            let (_folder, source) = open_text("a.csv", &text, &parameters);
            let source = source.ok()?;
            Some((drain(&*source, &selection, max_rows), source.description(), source.lost(0)))
        };
        prop_assert_eq!(read(max_rows), read(1));
    }

    #[test]
    fn labels_change_no_value_count_or_loss(
        flaws in prop::collection::vec(prop::option::weighted(0.1, prop::sample::select(FLAWED_ROWS)), 1..300),
    ) {
        let text = log_with(&flaws, "Z", "\n");
        let parameters = json!({ "comment": "#", "types": { "n": "integer" }, "units": { "temperature": "Cel" } });
        let read = |labels| {
            let (_folder, source) = open_text("a.csv", &text, &parameters);
            let source = source.ok()?;
            let (mut rows, error) = drain(&*source, &with_labels(labels), 100);
            rows.iter_mut().for_each(|row| row.truncate(2));
            Some((rows, error, source.description(), source.lost(0)))
        };
        prop_assert_eq!(read(&["n", "note"]), read(&[]));
    }

    #[test]
    fn no_bytes_panic(
        bytes in prop::collection::vec(prop_oneof![any::<u8>(), prop::sample::select(b",\"\n\r {}:[]1.".to_vec())], 0..300),
        kind in prop::sample::select(vec!["csv", "tsv", "jsonl", "whitespace"]),
        skip_rows in 0_u32..3,
    ) {
        let parameters = if kind == "whitespace" {
            json!({"delimiter": "whitespace", "skip_rows": skip_rows, "comment": "#"})
        } else {
            json!({"format": kind, "skip_rows": skip_rows})
        };
        let (_folder, source) = open_text("data", &bytes, &parameters);
        if let Ok(source) = source {
            let one = drain(&*source, &Selection::default(), 1);
            let many = drain(&*source, &Selection::default(), 1000);
            prop_assert_eq!(one, many);
        }
    }
}
