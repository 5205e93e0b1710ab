//! The inquiries that the pages show.

use std::fmt::Write as _;
use std::fs::File;
use std::io::Write as _;
use std::ops::Range;

use flate2::Compression;
use flate2::write::GzEncoder;
use inquisitor_tests::Server;
use serde_json::Value;

const HELLO_WORLD: &str = include_str!("../../../examples/hello-world/inquiry.yaml");
const CLIENTS: usize = 20;
/// Inquiries that are submitted before the clients wait for their end.
const PORTION: usize = 200;
/// The readings of each fridge: as many as the rounds that a continuous inquiry keeps by default.
const HISTORY: usize = 256;

pub(crate) fn ended(server: &Server, count: usize) {
    let submit = |_| drop(server.ask("POST", "/v1/inquiries", HELLO_WORLD.as_bytes()).unwrap());
    for _ in 0..count / PORTION {
        std::thread::scope(|scope| {
            for _ in 0..CLIENTS {
                scope.spawn(|| (0..PORTION / CLIENTS).for_each(submit));
            }
        });
        server.until("their end", || (server.metric("inquisitor_inquiries_unfinished") == 0.0).then_some(()));
    }
}

/// Checks a file with so many readings, and returns the id of its inquiry.
pub(crate) fn large(server: &Server, readings: usize) -> String {
    let mut csv = "time,temperature (°C)\n".to_owned();
    for row in 0..readings {
        let time = jiff::Timestamp::from_second(1_767_225_600 + 10 * row as i64).unwrap();
        let noise = (row.wrapping_mul(2_654_435_761) % 1000) as f64 / 2000.0;
        writeln!(csv, "{time},{:.2}", 5.0 + (row as f64 / 9000.0).sin() + noise).unwrap();
    }
    // A host with 2 GiB does not accept a body as large as the plain file.
    let file = server.file("large.csv.gz", "");
    let mut gzip = GzEncoder::new(File::create(&file).unwrap(), Compression::fast());
    gzip.write_all(csv.as_bytes()).unwrap();
    gzip.finish().unwrap();
    let checked =
        server.run(["check", "--server", server.url(), "--min", "2", "--max", "8", file.to_str().unwrap()]);
    assert_eq!(checked.code, 0, "{}", checked.stderr);
    let newest: Value =
        serde_json::from_slice(&server.ask("GET", "/v1/inquiries?limit=1", b"").unwrap()).unwrap();
    newest["items"][0]["id"].as_str().unwrap().to_owned()
}

/// Starts fridges that each read a logger's file once an hour, and returns the id of the last one. The host is then idle, so that the
/// cost of pages is not lost in that of instruments. Every thirtieth fridge has an alarm.
pub(crate) fn running(server: &Server, numbers: Range<usize>) -> String {
    let ago = |minutes: usize| jiff::Timestamp::now() - jiff::SignedDuration::from_mins(minutes as i64);
    let start = |number: usize| {
        let value = |age: usize| if number.is_multiple_of(30) { 9.0 } else { 5.0 } + (age * (number + 7) % 10) as f64 / 10.0;
        let rows: String =
            (0..HISTORY).rev().map(|age| format!("{},{:.1}\n", ago(age), value(age))).collect();
        server.file("fridge.csv", &format!("time,temperature (°C)\n{rows}"));
        let manifest = server.file("fridge.yaml", &fridge(number, ago(HISTORY)));
        let submitted = server.run(["submit", manifest.to_str().unwrap()]);
        assert_eq!(submitted.code, 0, "{}", submitted.stderr);
        submitted.stdout.trim().to_owned()
    };
    let ids: Vec<String> = numbers.map(start).collect();
    for id in &ids {
        server.until("its finding", || server.ask("GET", &format!("/v1/inquiries/{id}/findings"), b""));
    }
    ids.into_iter().next_back().unwrap()
}

fn fridge(number: usize, from: jiff::Timestamp) -> String {
    format!(
        "id: fridge-{number}
name: Fridge {number}
instruments: [{{ id: probe, type: thermal, source: fridge.csv, probeInterval: 1h, parameters: {{ accuracy: 0.3 }} }}]
requirements: [{{ quantity: temperature, unit: Cel, min: 2, max: 8, from: \"{from}\", max_gap: 2h, alarm: {{ delay: 5min }} }}]
"
    )
}
