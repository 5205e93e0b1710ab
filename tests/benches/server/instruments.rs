//! A thousand TCP meters, each read every second by its own instrument: measures what that costs, and whether
//! readings are late or missing.

use std::path::Path;
use std::time::Duration;

use inquisitor_tests::Server;
use inquisitor_tests::usage::processor_time;
use serde_json::{Value, json};

use crate::meters::{Meters, manifest};

const INQUIRIES: usize = 10;
const INSTRUMENTS: usize = 100;

/// With `is_monitored`, each inquiry also has a requirement, alarms and daily periods.
pub(crate) fn observe(folder: &Path, seconds: u64, is_monitored: bool) {
    let meters = Meters::default();
    let server = Server::release(folder, &[]);
    let allowed = server.run(["tenant", "set", "default", "--allow-tcp", "127.0.0.1:*"]);
    assert_eq!(allowed.code, 0, "{}", allowed.stderr);
    let read = |path: &str| serde_json::from_slice::<Value>(&server.ask("GET", path, b"").unwrap()).unwrap();
    let ids: Vec<String> = (0..INQUIRIES)
        .map(|number| {
            let mut manifest = manifest(number, INSTRUMENTS, &meters);
            if is_monitored {
                manifest["requirements"] =
                    json!([{ "quantity": "voltage", "unit": "V", "max": 1000, "of": "each_instrument" }]);
                manifest["alarms"] = json!({});
                manifest["period"] = json!("day");
                manifest["time_zone"] = json!("UTC");
            }
            let answer = server.ask("POST", "/v1/inquiries", manifest.to_string().as_bytes()).unwrap();
            let submitted: Value = serde_json::from_slice(&answer).unwrap();
            submitted["id"].as_str().unwrap().to_owned()
        })
        .collect();
    // Wait for the first round, which opens a thousand sessions.
    std::thread::sleep(Duration::from_secs(10));
    let missed =
        || ids.iter().map(|id| read(&format!("/v1/inquiries/{id}"))["missed"].as_u64().unwrap()).sum::<u64>();
    let (before, used) = (missed(), processor_time(server.process()));
    let mut late = Vec::new();
    for second in 0..seconds {
        std::thread::sleep(Duration::from_secs(1));
        // One inquiry per second, so that asking hardly affects the measurement.
        let inquiry = read(&format!("/v1/inquiries/{}", ids[second as usize % INQUIRIES]));
        let time = |text: &Value| text.as_str().unwrap().parse::<jiff::Timestamp>().unwrap();
        let submitted = time(&inquiry["submitted"]);
        for step in inquiry["step_details"].as_array().unwrap() {
            let due = submitted + Duration::from_secs(step["round"].as_u64().unwrap());
            late.push(time(&step["started"]).duration_since(due).as_secs_f64());
        }
    }
    let used = processor_time(server.process()) - used;
    late.sort_by(f64::total_cmp);
    println!(
        "\n{} meters, each read every second by an instrument of its own, for {seconds} s{}",
        INQUIRIES * INSTRUMENTS,
        if is_monitored { ", with alarms and periods" } else { "" }
    );
    println!(
        "  {:.2} of a processor, {:.0} MiB, {} readings missed, late by {:.0} ms (median) and {:.0} ms (99th of 100)",
        used / seconds as f64,
        server.resident_mib(),
        missed() - before,
        late[late.len() / 2] * 1e3,
        late[late.len() * 99 / 100] * 1e3,
    );
}
