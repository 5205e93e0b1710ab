//! What it costs one host to watch sensors, each with a requirement, alarms and a daily period:
//! - `polled`: 300 HTTP sensors every second, beside Prometheus with an alert rule on the same sensors, and the time to an alarm;
//! - `values`: the same for 500 devices with 30 values each;
//! - `overload`: 1,000 sensors, polled ever more often;
//! - `connected`: 1,000 meters on a host with 2 GiB, 100 with 512 MiB, and 50 with Python plugins;
//! - `pushed`: 50,000 rows a second;
//! - `wide`: 1,000 sensors that each push once a minute, in one watch and in ten, then by MQTT, and the page "Now";
//! - `steady`: the memory of three hosts with 512 MiB over an hour of polls, of pushes and of MQTT messages;
//! - `drivers`: a poll by SNMP, BACnet and OPC UA, beside one by Modbus;
//! - `scrape`: a scrape of 400 and of 4,000 sensors, beside Prometheus' federation of the same series;
//! - `year`: the chart of one sensor's year;
//! - `history`: importing a year of 20 and of 200 sensors, its report, and a remote read.
//!
//! Arguments choose among these. `WATCH_SECONDS` shortens the run, and `WATCH_MEMBERS=3` runs the first three and `wide` on a cluster.
//! `cargo xtask bench watch` provides Prometheus and the binary.
#![allow(clippy::print_stdout, clippy::unwrap_used)]

mod connected;
mod drivers;
mod history;
mod hosts;
mod meters;
mod polled;
mod scrape;
mod senders;
mod sensors;
mod steady;
mod wide;
mod year;

use std::thread::sleep;
use std::time::{Duration, Instant};

use inquisitor_tests::http::{Request, ask};
use inquisitor_tests::server::{API_KEY, PATIENCE, Server};
use inquisitor_tests::usage::processor_time;
use jiff::Timestamp;
use serde_json::{Value, json};

use crate::polled::{Load, watch};
use crate::senders::Way;
use crate::sensors::Sensors;

/// The sensors of each watch.
const SENSORS: usize = 10;
const SETTLING: Duration = Duration::from_secs(8);

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let has = |name: &str| arguments.iter().any(|argument| argument == name);
    let wants = |name: &str| has(name) || arguments.iter().all(|argument| argument.starts_with("--"));
    // By default, long enough to archive rounds twice and to fill the history.
    let seconds = std::env::var("WATCH_SECONDS")
        .map_or(if has("--test") { 5 } else { 300 }, |text| text.parse().unwrap());
    let members = std::env::var("WATCH_MEMBERS").map_or(1, |text| text.parse().unwrap());
    let load = Load { members, sensors: 300, values: 1, interval_ms: 1000, is_beside_prometheus: true };
    if wants("polled") {
        polled::run(load, seconds);
    }
    if wants("values") {
        polled::run(Load { sensors: 500, values: 30, ..load }, seconds / 2);
    }
    if wants("overload") {
        for interval_ms in [500, 250, 125] {
            polled::run(
                Load { sensors: 1000, interval_ms, is_beside_prometheus: false, ..load },
                seconds / 5,
            );
        }
    }
    if wants("connected") {
        connected::run(seconds / 5);
    }
    if wants("pushed") {
        pushed(50_000, seconds / 5);
    }
    if wants("wide") {
        for (way, watches) in [(Way::Push, 1), (Way::Push, 10), (Way::Mqtt, 1)] {
            wide::run(members, way, watches, seconds);
        }
    }
    if wants("steady") {
        steady::run(12 * seconds);
    }
    if wants("drivers") {
        drivers::run(seconds / 5);
    }
    if wants("scrape") {
        scrape::run(400);
        if !has("--test") {
            scrape::run(4000);
        }
    }
    if wants("year") {
        chart_of_a_year();
    }
    if wants("history") {
        history::run(20);
        if !has("--test") {
            history::run(200);
        }
    }
}

fn get(server: &Server, path: &str) -> Value {
    serde_json::from_slice(&server.ask("GET", path, b"").unwrap()).unwrap()
}

/// Adds a requirement and daily periods to a manifest, and so alarms too.
fn with_limits(mut manifest: Value) -> Value {
    manifest["period"] = json!("day");
    manifest["time_zone"] = json!("UTC");
    manifest["requirements"] =
        json!([{ "quantity": "temperature", "unit": "Cel", "min": 2, "max": 8, "of": "each_instrument" }]);
    manifest
}

fn submit(server: &Server, manifest: Value) {
    let file = server.file("watch.yaml", &with_limits(manifest).to_string());
    let submitted = server.run(["submit", file.to_str().unwrap()]);
    assert_eq!(submitted.code, 0, "{}", submitted.stderr);
}

/// Ten watches, each of which gets one request a second.
fn pushed(rate: i64, seconds: u64) {
    const WATCHES: i64 = 10;
    println!("{rate} rows a second in line protocol, for {seconds} s");
    let server = Server::release(&inquisitor_tests::target(), &[]);
    for watch in 0..WATCHES {
        let source = json!({ "type": "push", "parameters": { "types": { "time": "timestamp", "temperature": "number" }, "units": { "temperature": "Cel" } } });
        let instrument = json!({ "id": "s", "type": "table", "probeInterval": "1s", "parameters": { "value": "temperature", "accuracy": 0.3 } });
        submit(
            &server,
            json!({ "id": format!("w{watch}"), "substrate": { "source": source }, "instruments": [instrument] }),
        );
    }
    sleep(Duration::from_secs(1));
    let (began, first, before) =
        (Instant::now(), Timestamp::now().as_microsecond() - 1_000_000, processor_time(server.process()));
    for request in 0..WATCHES * seconds as i64 {
        let due = request * 1_000_000 / WATCHES;
        sleep(Duration::from_micros(due as u64).saturating_sub(began.elapsed()));
        let row = |row: i64| {
            format!(
                "m temperature=5.{} {}000\n",
                row * row % 7,
                first + due + row * 1_000_000 * WATCHES / rate
            )
        };
        let (body, path) = (
            String::from_iter((0..rate / WATCHES).map(row)),
            format!("/v1/inquiries/w{}/rows", request % WATCHES),
        );
        let headers = [("X-Inquisitor-Key", API_KEY), ("Content-Type", "text/plain")];
        let request = Request { method: "POST", path: &path, headers: &headers, body: body.as_bytes() };
        assert!(ask(server.url().trim_start_matches("http://"), &request, PATIENCE).unwrap().is_good());
    }
    let (took, time, sent) =
        (began.elapsed().as_secs_f64(), processor_time(server.process()) - before, rate as u64 * seconds);
    sleep(Duration::from_secs(2));
    let judged: u64 = (0..WATCHES)
        .filter_map(|watch| {
            get(&server, &format!("/v1/inquiries/w{watch}/periods/1h.."))["readings"].as_u64()
        })
        .sum();
    println!(
        "  {sent} sent in {took:.1} s and {judged} judged; {:.1} µs of a processor for each, {:.0} MiB",
        time / sent as f64 * 1e6,
        server.resident_mib()
    );
}

fn chart_of_a_year() {
    let (sensors, server) =
        (Sensors::start(SENSORS, 1), Server::release(&inquisitor_tests::target(), &["--raft-node-id=local"]));
    assert_eq!(server.run(["tenant", "set", "default", "--allow-http", &sensors.address]).code, 0);
    submit(&server, watch(&sensors, 0, "1min"));
    let like = get(&server, "/v1/inquiries/w0");
    server.signal("TERM");
    let (_, folder) = server.ended();
    tokio::runtime::Runtime::new()
        .unwrap()
        .block_on(year::fill(&folder.path().join("data"), like["id"].as_str().unwrap()));
    let server = Server::release_on(folder, &["--raft-node-id=local"]);
    let mut charts = Vec::from_iter((0..SENSORS).map(|number| {
        let began = Instant::now();
        let chart = get(
            &server,
            &format!("/inquiries/{}/chart.json?quantity=temperature&period=365d..@s{number}", year::ID),
        );
        (began.elapsed().as_millis(), chart["readings"].as_u64().unwrap())
    }));
    charts.sort_unstable();
    let (median, readings) = charts[SENSORS / 2];
    println!("a chart of one sensor's year, with {readings} readings: {median} ms");
}
