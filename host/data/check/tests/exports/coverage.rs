//! Loggers that have recorded different times.

use std::fmt::Write as _;
use std::ops::Range;

use jiff::SignedDuration;
use jiff::civil::{DateTime, date};
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use super::{Folder, options, paths};

const DAY: i64 = 24 * 60;
const ASKED: [&str; 2] = ["--period recorded VERIFIED", "--period whole INCONCLUSIVE"];

fn time(minute: i64) -> DateTime {
    date(2026, 3, 2).at(8, 0, 0, 0) + SignedDuration::from_mins(minute)
}

fn value(minute: i64) -> String {
    format!("4.{}", minute.rem_euclid(7))
}

/// The export of a logger that has read every ten minutes.
fn export(serial: usize, minutes: Range<i64>) -> String {
    let mut text = format!("Serial number,TL-7{serial}\n\nTime,Temperature (°C)\n");
    for minute in minutes.step_by(10) {
        writeln!(text, "{},{}", time(minute), value(minute)).unwrap();
    }
    text
}

/// Returns each way to a verdict, as the answers and the verdict.
async fn ways(files: &[String], more: &str) -> Vec<String> {
    let words = format!("--min 2 --max 8 --unit °C {more}");
    let found = paths(&Folder::with(files), options(words.trim())).await.unwrap();
    found.iter().map(|path| format!("{} {}", path.answers, path.verdict).trim().to_owned()).collect()
}

#[tokio::test]
async fn a_logger_that_lacks_much_of_a_trip_is_a_question() {
    for short in [0..120, 0..3 * DAY - 120, 2 * DAY..3 * DAY, DAY..DAY + 60, -25..-5] {
        let files = [export(1, 0..3 * DAY), export(2, short.clone())];
        assert_eq!(ways(&files, "").await, ASKED, "{short:?}");
    }
    let files = [export(1, 0..3 * DAY), export(2, 0..120)];
    assert_eq!(ways(&files, "--consensus").await, ASKED);
    assert_eq!(ways(&files, "--from 2026-03-02T08:00").await, ASKED);
    assert_eq!(ways(&files, "--until 2026-03-02T09:30").await, ["VERIFIED"]);
    assert_eq!(ways(&files, "--until 2026-03-04T08:00").await, ["INCONCLUSIVE"]);
    assert_eq!(ways(&files, "--sensor TL-71").await, ["VERIFIED"]);
    let warm = [files[0].replace(",4.6", ",9.6"), files[1].clone()];
    assert_eq!(ways(&warm, "").await, ["FALSIFIED"]);
}

#[tokio::test]
async fn a_sensor_that_stops_within_a_file_is_a_question() {
    let mut text = "Time,Sensor,Temperature (°C)\n".to_owned();
    for minute in (0..DAY).step_by(10) {
        writeln!(text, "{},front,{}", time(minute), value(minute)).unwrap();
        if minute < 120 {
            writeln!(text, "{},back,{}", time(minute), value(minute + 3)).unwrap();
        }
    }
    assert_eq!(ways(std::slice::from_ref(&text), "").await, ASKED);
    for minute in (120..DAY).step_by(10) {
        writeln!(text, "{},BACK,{}", time(minute), value(minute + 3)).unwrap();
    }
    assert_eq!(ways(&[text], "").await, ["VERIFIED"], "another spelling continues the record");
}

#[tokio::test]
async fn other_trips_and_runs_need_no_question() {
    for other in [5 * DAY..5 * DAY + 120, 3 * DAY..4 * DAY, 2 * DAY..5 * DAY, 300..3 * DAY + 300] {
        let files = [export(1, 0..3 * DAY), export(2, other.clone())];
        assert_eq!(ways(&files, "").await, ["VERIFIED"], "{other:?}");
    }
    let run = |seconds: i64| {
        let rows = Vec::from_iter((0..seconds).map(|second| format!("{second},{}\n", value(second))));
        format!("Time (s),Temperature (°C)\n{}", rows.concat())
    };
    assert_eq!(ways(&[run(200), run(20)], "").await, ["VERIFIED"]);
}

/// The loggers of two trips are started and stopped by hand. In every second shipment, one of them dies.
#[tokio::test]
async fn only_a_dead_logger_keeps_a_shipment_from_passing() {
    for seed in inquisitor_needs::seeds(0..10) {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let has_dead_logger = seed % 2 == 1;
        let mut records = Vec::new();
        for start in [0, 7 * DAY] {
            let end = start + random.random_range(8 * 60..2 * DAY);
            for _ in 0..random.random_range(2..4) {
                records.push(start + random.random_range(0..40)..end + random.random_range(0..40));
            }
        }
        if has_dead_logger {
            let dead = random.random_range(0..records.len());
            records[dead].end = random.random_range(records[dead].start + 90..records[dead].end - 180);
        }
        let files =
            Vec::from_iter(records.iter().cloned().enumerate().map(|(serial, own)| export(serial, own)));
        let expected: &[&str] = if has_dead_logger { &ASKED } else { &["VERIFIED"] };
        assert_eq!(ways(&files, "").await, expected, "seed {seed}: {records:?}");
    }
}
