//! Measures `inquisitor run` as a whole process: one requirement over a CSV file with a time and a temperature.
//!
//! Needs the release binary; `cargo xtask bench files` provides it.
#![allow(clippy::print_stdout, clippy::unwrap_used)]

use std::fs::File;
use std::io::{BufWriter, Write as _};
use std::path::Path;
use std::time::{Duration, Instant};

use inquisitor_tests::released;
use serde_json::{Value, json};

/// One reading a second of a fridge whose compressor cycles, shown to 0.01 K.
fn write(folder: &Path, rows: usize) {
    let mut file = BufWriter::new(File::create(folder.join("logger.csv")).unwrap());
    writeln!(file, "time,temperature").unwrap();
    for row in 0..rows {
        let time = jiff::Timestamp::from_second(1_735_689_600 + row as i64).unwrap();
        let scatter = (row * 7919 % 101) as f64 / 1000.0;
        writeln!(file, "{time},{:.2}", 5.0 + (row as f64 / 300.0).sin() + scatter).unwrap();
    }
    file.flush().unwrap();
}

struct Measured {
    wall: Duration,
    /// Peak resident memory in MiB.
    memory: u64,
    finding: Value,
}

fn run(folder: &Path, plugin: &str, with_report: bool) -> Measured {
    let parameters = match plugin {
        "table" => {
            json!({ "value": "temperature", "quantity": "temperature", "unit": "Cel", "accuracy": 0.5 })
        }
        _ => json!({ "accuracy": 0.5 }),
    };
    let mut manifest = json!({
        "version": "1.0", "id": "rows", "name": "Rows", "metadata": { "author": "bench" },
        "protocol": { "type": "sequential", "phases": ["execution"] },
        "substrate": { "source": { "type": "file", "path": "logger.csv" } },
        "instruments": [{ "type": plugin, "id": "logger", "parameters": parameters }],
        "requirements": [{ "id": "storage", "quantity": "temperature", "unit": "Cel", "min": 2, "max": 8 }],
    });
    if with_report {
        manifest["reporting"] = json!({ "artifacts": [{ "type": "compliance_report", "format": "html" }] });
    }
    let (file, output) = (folder.join("inquiry.yaml"), folder.join("output.json"));
    std::fs::write(&file, manifest.to_string()).unwrap();
    let mut command = released();
    command.arg("run").arg(&file).args(["--quiet", "--output", "json", "--artifact-dir"]).arg(folder);
    let began = Instant::now();
    let mut process = command.stdout(File::create(&output).unwrap()).spawn().unwrap();
    let mut most = 0;
    while process.try_wait().unwrap().is_none() {
        let status = std::fs::read_to_string(format!("/proc/{}/status", process.id())).unwrap_or_default();
        let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")?.trim().strip_suffix(" kB"));
        most = peak.and_then(|peak| peak.trim().parse::<u64>().ok()).unwrap_or(most);
        std::thread::sleep(Duration::from_millis(2));
    }
    let wall = began.elapsed();
    let mut document: Value = serde_json::from_slice(&std::fs::read(output).unwrap()).unwrap();
    Measured { wall, memory: most / 1024, finding: document["finding"].take() }
}

fn main() {
    let is_smoke = std::env::args().any(|argument| argument == "--test");
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    // The first run on a machine compiles the plugins.
    write(folder, 1000);
    run(folder, "table", false);
    for rows in if is_smoke { [2_000, 20_000] } else { [1_000_000, 10_000_000] } {
        write(folder, rows);
        println!("\n{rows} rows");
        for (plugin, with_report) in
            [("table", false), ("table", true), ("thermal", false), ("thermal", true)]
        {
            let Measured { wall, memory, finding } = run(folder, plugin, with_report);
            assert_eq!(finding["instruments"][0]["readings"], rows, "{}", finding["reasons"]);
            assert_eq!(finding["requirements"][0]["decision"], "conforms", "{}", finding["reasons"]);
            let report = if with_report { "with a report" } else { "" };
            println!("  {plugin:<8}{report:<14} {:>6.2} s {memory:>5} MiB", wall.as_secs_f64());
        }
    }
    if !is_smoke {
        write(folder, 20_000_000);
        let Measured { wall, memory, finding } = run(folder, "table", false);
        let reason = finding["reasons"][0].as_str().unwrap();
        assert!(reason.contains("more than 15 million readings"), "{reason}");
        println!("\n20000000 rows are refused after {:.2} s, in {memory} MiB", wall.as_secs_f64());
    }
}
