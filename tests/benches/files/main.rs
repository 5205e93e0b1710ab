//! Measures whole processes that judge a CSV file with a time and a temperature in each row: `inquisitor check` beside
//! pandas, Polars and DuckDB, and `inquisitor run` with the instrument `thermal`.
//!
//! Needs the release binary and those libraries; `cargo xtask bench files` provides them.
#![allow(clippy::print_stdout, clippy::unwrap_used)]

use std::fs::File;
use std::io::{BufWriter, Write as _};
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use inquisitor_tests::{released, repository, target};
use serde_json::{Value, json};

const TIME_FORMATS: [&str; 2] = ["%Y-%m-%dT%H:%M:%SZ", "%Y-%m-%d %H:%M:%S"];
/// The name and the text of each column of labels.
const LABELS: [(&str, &str); 2] = [("device", "Fridge-7"), ("status", "OK")];

/// One reading a second of a fridge whose compressor cycles, shown to 0.01 K. Its door is open for ten minutes.
fn write(file: &Path, rows: usize, time_format: &str, labels: &[(&str, &str)]) {
    let mut file = BufWriter::new(File::create(file).unwrap());
    let (names, texts): (String, String) =
        labels.iter().map(|(name, text)| (format!(",{name}"), format!(",{text}"))).unzip();
    writeln!(file, "time,temperature{names}").unwrap();
    for row in 0..rows {
        let time = jiff::Timestamp::from_second(1_735_689_600 + row as i64).unwrap();
        let scatter = (row * 7919 % 101) as f64 / 1000.0;
        let door = if (rows / 2..rows / 2 + 600).contains(&row) { 5.0 } else { 0.0 };
        let temperature = 5.0 + (row as f64 / 300.0).sin() + scatter + door;
        writeln!(file, "{},{temperature:.2}{texts}", time.strftime(time_format)).unwrap();
    }
    file.into_inner().unwrap().sync_all().unwrap();
}

struct Measured {
    seconds: f64,
    /// Peak resident memory in MiB.
    memory: u64,
    output: Value,
}

fn measure(command: &mut Command) -> Measured {
    let output = tempfile::NamedTempFile::new().unwrap();
    let began = Instant::now();
    let mut process = command.stdout(output.reopen().unwrap()).spawn().unwrap();
    let mut most = 0;
    while process.try_wait().unwrap().is_none() {
        let status = std::fs::read_to_string(format!("/proc/{}/status", process.id())).unwrap_or_default();
        let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")?.trim().strip_suffix(" kB"));
        most = peak.and_then(|peak| peak.trim().parse::<u64>().ok()).unwrap_or(most);
        std::thread::sleep(Duration::from_millis(2));
    }
    let seconds = began.elapsed().as_secs_f64();
    let output = serde_json::from_slice(&std::fs::read(output.path()).unwrap()).unwrap();
    Measured { seconds, memory: most / 1024, output }
}

fn with(library: &str, file: &Path) -> Command {
    let mut command = Command::new(target().join("python/pandas/bin/python"));
    command.arg(repository().join(format!("tests/benches/files/with_{library}.py"))).arg(file);
    command
}

fn check(file: &Path, report: Option<&Path>) -> Command {
    let mut command = released();
    command.arg("check").arg(file).args("--min 2 --max 8 --accuracy 0.5 --quiet --output json".split(' '));
    if let Some(report) = report {
        command.arg("--report").arg(report);
    }
    command
}

fn run_thermal(file: &Path) -> Command {
    let manifest = json!({
        "name": "Rows",
        "substrate": { "source": { "type": "file", "path": file } },
        "instruments": [{ "type": "thermal", "id": "logger", "parameters": { "accuracy": 0.5 } }],
        "requirements": [{ "id": "storage", "quantity": "temperature", "unit": "Cel", "min": 2, "max": 8 }],
    });
    let path = file.with_extension("yaml");
    std::fs::write(&path, manifest.to_string()).unwrap();
    let mut command = released();
    command.arg("run").arg(path).args(["--quiet", "--output", "json"]);
    command
}

fn median(values: impl Iterator<Item = f64>) -> f64 {
    let mut values: Vec<f64> = values.collect();
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}

/// Runs the jobs in turn, so that a change in the machine's speed affects all of them. The first job is pandas.
fn compare(file: &Path, rows: usize, rounds: usize) {
    let mut jobs = [
        ("pandas", with("pandas", file)),
        ("Polars", with("polars", file)),
        ("DuckDB", with("duckdb", file)),
        ("check", check(file, None)),
        ("check with a report", check(file, Some(&file.with_extension("html")))),
        ("run with thermal", run_thermal(file)),
    ];
    let rounds: Vec<_> = (0..rounds).map(|_| jobs.each_mut().map(|(_, job)| measure(job))).collect();
    for [pandas, polars, duckdb, ours @ ..] in &rounds {
        for Measured { output, .. } in [pandas, polars, duckdb] {
            assert_eq!((&output["rows"], output["seconds_outside"].as_f64()), (&json!(rows), Some(600.0)));
        }
        for finding in ours.iter().map(|one| &one.output["finding"]) {
            assert_eq!(finding["instruments"][0]["readings"], rows, "{}", finding["reasons"]);
            assert_eq!(finding["requirements"][0]["decision"], "does not conform", "{}", finding["reasons"]);
        }
    }
    for (at, (name, _)) in jobs.iter().enumerate() {
        let seconds = median(rounds.iter().map(|round| round[at].seconds));
        let ratio = median(rounds.iter().map(|round| round[at].seconds / round[0].seconds));
        let memory = rounds.iter().map(|round| round[at].memory).max().unwrap();
        println!("  {name:<20} {seconds:>6.2} s {ratio:>5.2}× pandas {memory:>5} MiB");
    }
}

fn main() {
    let is_smoke = std::env::args().any(|argument| argument == "--test");
    let folder = tempfile::tempdir().unwrap();
    let file = &folder.path().join("logger.csv");
    // The first run on a machine compiles the plugins.
    write(file, 2_000, TIME_FORMATS[0], &[]);
    for mut job in [with("pandas", file), check(file, None), run_thermal(file)] {
        measure(&mut job);
    }
    for (rows, rounds) in if is_smoke { [(2_000, 1), (20_000, 1)] } else { [(1_000_000, 9), (10_000_000, 3)] }
    {
        for time_format in TIME_FORMATS {
            write(file, rows, time_format, &[]);
            println!("\n{rows} rows with times as {time_format}, median of {rounds}");
            compare(file, rows, rounds);
        }
        write(file, rows, TIME_FORMATS[0], &LABELS);
        println!("\n{rows} rows with a device and a status, median of {rounds}");
        compare(file, rows, rounds);
    }
    if !is_smoke {
        write(file, 20_000_000, TIME_FORMATS[0], &[]);
        let Measured { seconds, memory, output } = measure(&mut check(file, None));
        let reasons = output["finding"]["reasons"].to_string();
        assert!(reasons.contains("more than 15 million readings"), "{reasons}");
        println!("\n20000000 rows are refused after {seconds:.2} s, in {memory} MiB");
    }
}
