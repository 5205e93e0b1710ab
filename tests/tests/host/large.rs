//! A file with more readings than a call may return without one.

use std::fmt::Write as _;

use inquisitor_tests::run_manifest;
use serde_json::json;

#[test]
fn the_last_of_more_than_a_million_rows_decides() {
    const ROWS: usize = 1_000_001;
    let mut rows = "time,temperature\n".to_owned();
    for row in 0..ROWS {
        let (day, hour, minute, second) = (1 + row / 86_400, row / 3600 % 24, row / 60 % 60, row % 60);
        let temperature = if row + 1 == ROWS { 12.5 } else { 5.5 };
        writeln!(rows, "2025-01-{day:02}T{hour:02}:{minute:02}:{second:02}Z,{temperature}").unwrap();
    }
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("logger.csv"), rows).unwrap();
    let manifest = json!({
        "version": "1.0", "id": "long", "name": "Long", "metadata": { "author": "Tests" },
        "protocol": { "type": "sequential", "phases": ["execution"] },
        // A debug build on a busy machine must not run out of time.
        "execution": { "retry_policy": { "timeout": 600 } },
        "substrate": { "source": { "type": "file", "path": "logger.csv" } },
        "instruments": [{ "type": "table", "id": "logger", "parameters": {
            "value": "temperature", "quantity": "temperature", "unit": "Cel", "accuracy": 0.5,
        } }],
        "requirements": [{ "id": "storage", "quantity": "temperature", "unit": "Cel", "min": 2, "max": 8 }],
    });
    let ended = run_manifest(folder.path(), &manifest.to_string(), &[]);
    let finding = &ended.json()["finding"];
    assert_eq!(finding["instruments"][0]["readings"], ROWS, "{}", ended.stderr);
    assert_eq!(finding["requirements"][0]["decision"], "does not conform", "{}", finding["reasons"]);
    assert_eq!(finding["estimates"][0]["greatest"]["value"], 12.5);
    assert!(ended.stderr.contains("% reading rows"), "{}", ended.stderr);
}
