//! Measures what a proof costs: recording an observation, and verifying a bundle.
//!
//! Needs the release binary and the plugins; `cargo xtask bench proof` provides them.
#![allow(clippy::print_stdout, clippy::unwrap_used)]

mod recording;

use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use inquisitor_tests::{released, repository, scope};

fn main() {
    inquisitor_runtime::compile_child_if_requested();
    let is_smoke = std::env::args().any(|argument| argument == "--test");
    recording::measure(if is_smoke { 3 } else { 2000 });
    let rounds = if is_smoke { 1 } else { 21 };
    verifying("cold-chain", &repository().join("examples/cold-chain/inquiry.yaml"), rounds);
    let waveform = tempfile::NamedTempFile::with_suffix(".yaml").unwrap();
    std::fs::write(&waveform, scope::manifest()).unwrap();
    verifying(&format!("a waveform of {} samples", scope::SAMPLES), waveform.path(), rounds);
}

fn median(mut times: Vec<Duration>) -> Duration {
    times.sort();
    times[times.len() / 2]
}

fn timed(command: &mut Command) -> Duration {
    let began = Instant::now();
    assert!(command.stdout(Stdio::null()).stderr(Stdio::null()).status().unwrap().success());
    began.elapsed()
}

/// Whole processes in turn, with compiled plugins.
fn verifying(name: &str, manifest: &Path, rounds: usize) {
    let bundle = tempfile::NamedTempFile::new().unwrap();
    let jobs: [&dyn Fn() -> Duration; 3] = [
        &|| timed(released().arg("run").arg(manifest)),
        &|| timed(released().arg("run").arg(manifest).arg("--bundle").arg(bundle.path())),
        &|| timed(released().arg("verify").arg(bundle.path())),
    ];
    let times: Vec<[Duration; 3]> = (0..=rounds).map(|_| jobs.map(|job| job())).collect();
    // The first round may compile the plugin.
    let times = &times[1..];
    let [run, exported, verified] =
        [0, 1, 2].map(|job| median(times.iter().map(|round| round[job]).collect()));
    println!(
        "{name}: run {run:.0?}, with --bundle {exported:.0?}, verify {verified:.0?} ({:.2} of the run); the bundle has {} kB",
        verified.div_duration_f64(run),
        bundle.path().metadata().unwrap().len() / 1000
    );
}
