//! The report of a check, and PDF files beside it.

use super::{Desk, FRIDGE, table};

#[test]
fn the_report_begins_with_what_an_inspector_looks_for() {
    let rows = table("Temp (°F),RH (%)", &["69.8,50", "41.0,51", "41.9,71", "42.8,52", "69.8,50"]);
    let desk = Desk::new()
        .file("a.csv", &format!("Serial number,TL-40417\nModel,TL-1\nCalibration due,2026-11-30\n\n{rows}"));
    let period = "--from 2026-03-02T08:10 --until 2026-03-02T08:30";
    let about = "--author Ada --shipment 4711 --product Insulin --note Unopened --calibrated 2025-11-30";
    let ended = desk.run(&format!(
        "check a.csv --limits refrigerated --accuracy 0.5 --humidity-max 60 {period} {about} --report r.md"
    ));
    assert_eq!(ended.code, 4, "{}", ended.stderr);
    let report = desk.read("r.md");
    insta::assert_snapshot!(report.split("\n## Findings").next().unwrap());
    assert!(
        !report.contains("FALSIFIED") && !report.contains("max_gap") && !report.contains('`'),
        "{report}"
    );
}

#[test]
fn only_a_report_of_inquisitor_is_replaced() {
    let desk = Desk::new().logger("a.csv", "Temp", 8, &[4.5, 4.6]);
    for name in ["r.pdf", "r.html", "r.md", "r.json"] {
        let command = format!("check a.csv {FRIDGE} --report {name}");
        assert_eq!([desk.run(&command).code, desk.run(&command).code], [0, 0], "{name}");
    }
    let desk = desk.file("a.pdf", "%PDF-1.4 of the logger");
    assert_eq!(desk.run(&format!("check a.csv {FRIDGE} --report a.pdf")).code, 2);
    assert_eq!(desk.read("a.pdf"), "%PDF-1.4 of the logger");
}

#[test]
fn a_pdf_is_read_if_its_readings_are_attached() {
    let pdf = |attachments: &str, rows: &str| {
        format!(
            "%PDF-1.4\n1 0 obj <</Type/Catalog/Pages 2 0 R/Names<</EmbeddedFiles<</Names[{attachments}]>>>>>> endobj\n\
             2 0 obj <</Type/Pages/Kids[3 0 R]/Count 1>> endobj\n3 0 obj <</Type/Page/Parent 2 0 R/MediaBox[0 0 9 9]>> endobj\n\
             4 0 obj <</Length {}>> stream\n{rows}\nendstream endobj\ntrailer <</Root 1 0 R>>\n%%EOF\n",
            rows.len()
        )
    };
    let rows = table("Temp", &["4.5", "12.4"]);
    let desk = Desk::new()
        .file("a.pdf", &pdf("(a) <</F(data.txt)/EF<</F 4 0 R>>>>", &rows))
        .file("b.pdf", &pdf("", &rows));
    assert_eq!(desk.requirement(&format!("check a.pdf {FRIDGE}"))["subjects"][0]["greatest"]["value"], 12.4);
    let refused = desk.run(&format!("check b.pdf {FRIDGE}"));
    assert!(refused.code == 2 && refused.stderr.contains("export the readings as CSV"), "{}", refused.stderr);
}
