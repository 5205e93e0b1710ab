//! A gateway pushes one row a minute for each of 1,000 sensors, in requests of 100 rows.

use std::thread::sleep;
use std::time::{Duration, Instant};

use jiff::Timestamp;
use serde_json::json;

use crate::hosts::{Hosts, Used};
use crate::{SETTLING, with_limits};

const SENSORS: u64 = 1000;
const ROWS_IN_A_REQUEST: u64 = 100;
const BETWEEN_REQUESTS: Duration = Duration::from_secs(60 * ROWS_IN_A_REQUEST / SENSORS);

pub(crate) fn run(members: usize, watches: u64, seconds: u64) {
    let own = SENSORS / watches;
    println!("{watches} × {own} pushed sensors, for {seconds} s; members: {members}");
    let hosts = Hosts::start(members, &[]);
    for watch in 0..watches {
        let types = json!({ "time": "timestamp", "sensor": "text", "temperature": "number" });
        let instrument = |number: u64| {
            let sensor = format!("s{number}");
            let parameters = json!({ "value": "temperature", "unit": "Cel", "accuracy": 0.3, "where": { "sensor": sensor } });
            json!({ "id": sensor, "type": "table", "probeInterval": "30s", "parameters": parameters })
        };
        let instruments = Vec::from_iter((watch * own..(watch + 1) * own).map(instrument));
        let source = json!({ "type": "push", "parameters": { "types": types } });
        hosts.submit(&with_limits(
            json!({ "id": format!("w{watch}"), "substrate": { "source": source }, "instruments": instruments }),
        ));
    }
    sleep(SETTLING);

    let began = Instant::now();
    let before = Used::by(&hosts.processes());
    let requests = seconds.div_ceil(BETWEEN_REQUESTS.as_secs());
    for request in 0..requests {
        let first = request * ROWS_IN_A_REQUEST % SENSORS;
        let row = |number: u64| {
            let value = 4.0 + ((number + request) % 10) as f64 / 10.0;
            format!(
                "{}\n",
                json!({ "time": Timestamp::now(), "sensor": format!("s{number}"), "temperature": value })
            )
        };
        let body = String::from_iter((first..first + ROWS_IN_A_REQUEST).map(row));
        let path = format!("/v1/manifests/w{}/rows", first / own);
        hosts.ask("POST", &path, "application/jsonl", &body);
        sleep((BETWEEN_REQUESTS * (request as u32 + 1)).saturating_sub(began.elapsed()));
    }
    let rows = (requests * ROWS_IN_A_REQUEST) as f64;
    let used = Used::by(&hosts.processes());
    println!(
        "  for each row, {:.0} µs of a processor and {:.0} bytes written; {:.0} MiB",
        (used.seconds - before.seconds) / rows * 1e6,
        (used.bytes - before.bytes) / rows,
        hosts.resident_mib()
    );

    hosts.ask("GET", "/", "", "");
    let page_seconds = Used::by(&hosts.processes()).seconds - used.seconds;
    println!("  the page \"Now\": {page_seconds:.2} s of a processor");
}
