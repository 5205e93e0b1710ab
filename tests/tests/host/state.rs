//! The present state of a continuous inquiry, in the command line, the events and the metrics.

use std::io::{BufRead as _, BufReader};
use std::process::Stdio;

use inquisitor_tests::server::Server;
use serde_json::Value;

const FRIDGE: &str = "id: fridge
substrate: { source: { type: push, parameters: { types: { time: timestamp, temperature: number }, units: { temperature: Cel } } } }
instruments:
  - { id: shelf, type: table, probeInterval: 200ms, parameters: { value: temperature, quantity: temperature, accuracy: 0.1 } }
requirements:
  - { id: storage, quantity: temperature, unit: Cel, min: 2, max: 8, warning: { max: 7 }, max_gap: 1h }
protocol: { type: hybrid, phases: [execution, analysis, reporting] }
";

fn submit(server: &Server, manifest: &str) -> String {
    let file = server.file("manifest.yaml", manifest);
    let submitted = server.run(["submit", file.to_str().unwrap(), "-o", "json"]);
    assert_eq!(submitted.code, 0, "{}", submitted.stderr);
    submitted.json()["id"].as_str().unwrap().to_owned()
}

#[test]
fn the_state_follows_the_readings_while_the_verdict_keeps_the_past() {
    let server = Server::start();
    let id = submit(&server, FRIDGE);
    let shown = || -> Value { server.run(["inquiry", "show", &id, "-o", "json"]).json() };
    let reach = |value: f64, state: &str| {
        let rows = server.file("rows.jsonl", &format!("{{\"temperature\": {value}}}\n"));
        assert_eq!(server.run(["inquiry", "push", &id, rows.to_str().unwrap()]).code, 0);
        server.until(state, || (shown()["state"] == state).then_some(()));
    };
    server.until("no data", || (shown()["state"] == "no_data").then_some(()));
    let mut follower =
        server.client().args(["inquiry", "events", &id, "--follow"]).stdout(Stdio::piped()).spawn().unwrap();
    let mut events = BufReader::new(follower.stdout.take().unwrap()).lines().map(Result::unwrap);
    // The first event shows that the stream is open.
    events.next().unwrap();

    reach(5.0, "ok");
    reach(7.5, "warning");
    reach(12.0, "alarm");
    assert!(server.run(["inquiry", "list"]).stdout.contains("observing: alarm"));
    let is_alarm =
        |line: &str| line.starts_with("inquisitor_requirement_state{") && line.contains("state=\"alarm\"");
    let measurements = || String::from_utf8(server.ask("GET", "/v1/metrics", b"")?).ok();
    server.until("the metric", || measurements().filter(|text| text.lines().any(is_alarm)));
    reach(5.0, "ok");

    assert_eq!(shown()["interim"]["finding"]["verdict"], "FALSIFIED");
    let text = server.run(["inquiry", "show", &id]).stdout;
    let has_row = |start: [&str; 3]| text.lines().any(|line| line.split_whitespace().take(3).eq(start));
    assert!(has_row(["storage", "shelf", "ok"]) && !text.contains("Not completed"), "{text}");
    let state_of = |line: String| Some(line.split_once("  state=")?.1.split(' ').next()?.to_owned());
    let announced: Vec<String> =
        events.filter_map(state_of).skip_while(|state| state == "no_data").take(4).collect();
    assert_eq!(announced, ["ok", "warning", "alarm", "ok"]);
    follower.kill().unwrap();
    follower.wait().unwrap();
}

#[test]
fn a_warning_limit_outside_the_limits_is_refused() {
    let server = Server::start();
    let file = server.file("wrong.yaml", &FRIDGE.replace("max: 7 }", "max: 9 }"));
    let refused = server.run(["submit", file.to_str().unwrap()]);
    assert!(
        refused.code != 0 && refused.stderr.contains("the warning limit 9 is not inside"),
        "{}",
        refused.stderr
    );
}

#[test]
fn the_logs_say_why_an_attempt_failed() {
    let server = Server::start();
    let id = submit(
        &server,
        "substrate: { source: { type: push, parameters: { types: { level: number, sensor: text } } } }\n\
         instruments: [{ type: thermal, probeInterval: 1s, parameters: { column: level, sensor: a } }]",
    );
    crate::fridge::push(&server, &id, &serde_json::json!({ "level": 1 }));
    let logs = || server.run(["inquiry", "logs", &id]).stdout;
    let logs = server.until("a failure", || Some(logs()).filter(|logs| logs.contains("failed")));
    assert!(logs.contains("failed  row 1 has a level and no `sensor`"), "{logs}");
}
