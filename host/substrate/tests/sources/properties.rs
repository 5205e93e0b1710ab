//! Properties that must hold for every source and every selection.

use std::fmt::Write as _;

use inquisitor_substrate::batch::{Selection, Source, SourceError};
use proptest::prelude::*;
use serde_json::json;

use crate::common::{cells, open_text, rows};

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
