//! Tests of reading several files as one table.

use std::sync::Arc;

use inquisitor_model::cause::{Cause, Place};
use inquisitor_substrate::batch::{Selection, Source};
use inquisitor_substrate::{OpenError, concatenate};
use serde_json::json;

use crate::common::{batches, log_of, open_text, rows};

fn record(texts: &[&str]) -> Result<Arc<dyn Source>, OpenError> {
    let part = |(text, name): (&&str, &str)| (name.to_owned(), open_text(name, text, &json!({})).1.unwrap());
    concatenate(texts.iter().zip(["a.csv", "b.csv", "c.csv"]).map(part).collect())
}

const FIRST: &str = "Time,Temp\n,°C\n2026-03-22 08:00,4\n2026-03-22 08:10,6\n";

#[test]
fn each_part_has_its_own_dialect() {
    let source =
        record(&[FIRST, "Time,Temp\n", "Logger 2\nTEMP;Zeit\n°F;\n46,4;22.03.2026 08:20\n"]).unwrap();
    let log = log_of(&*source, "Temp", Selection::default()).unwrap();
    assert_eq!(log.rows, ["2026-03-22T08:00:00Z 4", "2026-03-22T08:10:00Z 6", "2026-03-22T08:20:00Z 8"]);
    let description = source.description().unwrap();
    assert_eq!(
        (description.rows, description.columns_read[0].values, log.unit.as_deref()),
        (3, 3, Some("Cel"))
    );
    assert_eq!(source.parts().iter().map(|(_, part)| part.rows).collect::<Vec<_>>(), [2, 0, 1]);
    let later = Selection { columns: vec!["Temp".into()], from_row: 1, ..Selection::default() };
    assert_eq!(
        batches(&*source, &later, 10).unwrap().iter().map(|batch| batch.first_row).collect::<Vec<_>>(),
        [1, 2]
    );
}

#[test]
fn a_part_may_lack_a_label_but_no_status_is_passed_over() {
    let read = |label: &str| {
        let with = |row: &str| format!("Temp,{label}\n{row}\n");
        let source = record(&[&with("4.5,0"), "Temp\n5.5\n", &with("6.5,E4")]).unwrap();
        let columns = vec![label.to_owned(), "Temp".to_owned()];
        rows(&*source, &Selection { columns, labels: vec![label.to_owned()], ..Selection::default() }, 10)
    };
    assert_eq!(read("id").unwrap(), [["0", "4.5"], ["-", "5.5"], ["-", "6.5"]]);
    assert!(read("error_code").unwrap_err().to_string().contains("has another type than in the other files"));
}

#[test]
fn an_error_names_its_part() {
    for (second, cause) in [
        ("Time,Temp\n,%RH\n2026-03-22 08:20,40\n", "is in `%`, and in `Cel` in another file"),
        ("Time,Temp\n2026-03-22 08:20,40\n", "states no unit"),
        ("Time,Heat\n2026-03-22 08:20,40\n", "there is no column \"Temp\""),
    ] {
        let told = log_of(&*record(&[FIRST, second]).unwrap(), "Temp", Selection::default()).unwrap_err();
        assert!(told.contains("`b.csv`: ") && told.contains(cause), "{told}");
    }
    let damaged = record(&[FIRST, "Time,Temp\n,°C\n2026-03-22 08:20,ERR\n2026-03-22 08:30,4.5\n"]).unwrap();
    assert_eq!(log_of(&*damaged, "Temp", Selection::default()).unwrap().rows.len(), 4);
    let Cause::UnreadableRow(row) = damaged.lost(0).remove(0).cause else { panic!() };
    assert_eq!((row.file.as_deref(), row.place), (Some("b.csv"), Some(Place { line: 3, item: None })));
    let told = record(&[FIRST, "Time,Temp\n2026-03-22T08:20:00+01:00,4\n"]).err().unwrap().to_string();
    assert!(told.starts_with("`a.csv`: its times have no zone"), "{told}");
}
