//! A gateway pushes one row a minute for each of 1,000 sensors, in requests of 100 rows.

use std::thread::sleep;
use std::time::{Duration, Instant};

use inquisitor_tests::http::{Request, ask};
use inquisitor_tests::server::{API_KEY, PATIENCE, Server};
use inquisitor_tests::usage::{bytes_written, processor_time};
use jiff::Timestamp;
use serde_json::json;

use crate::{SETTLING, submit};

const SENSORS: u64 = 1000;
const ROWS_IN_A_REQUEST: u64 = 100;
const BETWEEN_REQUESTS: Duration = Duration::from_secs(60 * ROWS_IN_A_REQUEST / SENSORS);

pub(crate) fn run(watches: u64, seconds: u64) {
    let own = SENSORS / watches;
    println!("{watches} × {own} pushed sensors, for {seconds} s");
    let server = Server::release(&inquisitor_tests::target(), &[]);
    for watch in 0..watches {
        let types = json!({ "time": "timestamp", "sensor": "text", "temperature": "number" });
        let instrument = |number: u64| {
            let sensor = format!("s{number}");
            let parameters = json!({ "value": "temperature", "unit": "Cel", "accuracy": 0.3, "where": { "sensor": sensor } });
            json!({ "id": sensor, "type": "table", "probeInterval": "30s", "parameters": parameters })
        };
        let instruments = Vec::from_iter((watch * own..(watch + 1) * own).map(instrument));
        let source = json!({ "type": "push", "parameters": { "types": types } });
        submit(
            &server,
            json!({ "id": format!("w{watch}"), "substrate": { "source": source }, "instruments": instruments }),
        );
    }
    sleep(SETTLING);

    let began = Instant::now();
    let time_before = processor_time(server.process());
    let bytes_before = bytes_written(server.process());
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
        let headers = [("X-Inquisitor-Key", API_KEY), ("Content-Type", "application/jsonl")];
        let push = Request { method: "POST", path: &path, headers: &headers, body: body.as_bytes() };
        assert!(ask(server.url().trim_start_matches("http://"), &push, PATIENCE).unwrap().is_good());
        sleep((BETWEEN_REQUESTS * (request as u32 + 1)).saturating_sub(began.elapsed()));
    }
    let rows = (requests * ROWS_IN_A_REQUEST) as f64;
    println!(
        "  for each row, {:.0} µs of a processor and {:.0} bytes written; {:.0} MiB",
        (processor_time(server.process()) - time_before) / rows * 1e6,
        (bytes_written(server.process()) - bytes_before) / rows,
        server.resident_mib()
    );

    let time_before = processor_time(server.process());
    server.ask("GET", "/", b"").unwrap();
    println!("  the page \"Now\": {:.2} s of a processor", processor_time(server.process()) - time_before);
}
