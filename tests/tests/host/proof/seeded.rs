//! Inquiries that are drawn from a seed, with retries, faults and network reads, replay to the same readings and finding.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::sync::Mutex;

use serde_json::{Value, json};

use super::support::{Draws, assert_agrees, bundle_of, count};
use crate::devices::device;

/// A device that draws for each request whether it hangs up, talks nonsense, or answers in pieces.
fn moody(seed: u64, answer: fn(&str) -> String) -> String {
    let draws = Mutex::new(Draws(seed));
    device(move |stream: &mut TcpStream| {
        stream.set_nodelay(true)?;
        let mut request = [0; 4096];
        while stream.read(&mut request)? > 0 {
            if request.starts_with(b"*IDN?") {
                stream.write_all(b"Moody\n")?;
                continue;
            }
            let mut draws = draws.lock().unwrap();
            let whole = answer(&format!("{}.{}", 3 + draws.below(6), draws.below(100)));
            match draws.below(8) {
                0 | 1 => break,
                2 => return stream.write_all(&whole.as_bytes()[..whole.len() / 2]),
                3 => stream.write_all(answer("\"overload\"").as_bytes())?,
                _ => whole
                    .as_bytes()
                    .chunks(1 + draws.below(40))
                    .try_for_each(|piece| stream.write_all(piece))?,
            }
        }
        Ok(())
    })
}

fn http_answer(value: &str) -> String {
    let body = format!(r#"{{"temperature": {value}}}"#);
    format!(
        "HTTP/1.1 200 OK\r\ncontent-type: application/json\r\ncontent-length: {}\r\n\r\n{body}",
        body.len()
    )
}

fn manifest(seed: u64) -> Value {
    let mut draws = Draws(seed);
    let (web, meter, api) = (
        moody(seed, http_answer),
        moody(!seed, |value| format!("{value}\n")),
        moody(seed << 20, http_answer),
    );
    let faults = [
        json!({ "kind": "drift", "rate": 0.5 }),
        json!({ "kind": "stuck", "from": "1h" }),
        json!({ "kind": "dropout", "probability": 0.2 }),
        json!({ "kind": "spike", "magnitude": 9, "probability": 0.05 }),
    ];
    let simulated = json!({
        "baseline": 5, "amplitude": 1, "noise": 0.2, "samples": 2 + draws.below(600), "interval": "5min", "sensors": ["a", "b"],
        "faults": [faults[draws.below(faults.len())]],
    });
    let of = ["each_instrument", "consensus"][draws.below(2)];
    let value = json!({ "value": "/temperature", "quantity": "temperature", "unit": "Cel" });
    let query = json!({ "ask": "MEAS:TEMP?", "quantity": "temperature", "unit": "Cel" });
    json!({
        "id": "seeded", "name": format!("Seed {seed}"),
        "substrate": { "source": { "type": "synthetic", "generator": "temperature_simulator", "parameters": simulated } },
        "instruments": [
            { "id": "a", "type": "thermal", "parameters": { "sensor": "a", "accuracy": 0.3 } },
            { "id": "b", "type": "thermal", "parameters": { "sensor": "b", "accuracy": 0.5 } },
            { "id": "web", "type": "json", "capabilities": { "http": [web] }, "parameters": { "url": format!("http://{web}/"), "values": [value] } },
            { "id": "meter", "type": "scpi", "capabilities": { "tcp": [meter] }, "parameters": { "address": meter, "error_query": "", "queries": [query] } },
            {
                "id": "api", "type": "table", "source": { "type": "api", "url": format!("http://{api}/") },
                "parameters": { "value": "temperature", "quantity": "temperature", "unit": "Cel", "accuracy": 0.1 },
            },
        ],
        "capabilities": { "http": [api] },
        "execution": { "retry_policy": { "max_attempts": 1 + draws.below(3), "backoff_factor": 0.1 } },
        "falsification": { "axioms": [{ "quantity": "temperature", "unit": "Cel", "min": -5, "max": 12 }] },
        "requirements": [{ "id": "storage", "quantity": "temperature", "unit": "Cel", "min": 2, "max": 6 + draws.below(4), "instruments": ["a", "b"], "of": of }],
    })
}

#[test]
fn seeded_inquiries_replay_to_the_same_finding() {
    let (mut retried, mut failed, mut read) = (0, 0, 0);
    for seed in 0..count("INQUISITOR_TEST_INQUIRIES", 6) {
        let folder = tempfile::tempdir().unwrap();
        let (bundle, run) = bundle_of(folder.path(), &manifest(seed).to_string(), &[]);
        let verification = assert_agrees(&bundle);
        assert_eq!(verification["subject"]["verdict"], run["finding"]["verdict"], "seed {seed}");
        for step in run["steps"].as_array().unwrap() {
            let is_remote = ["web", "meter", "api"].iter().any(|id| step["instrument"] == *id);
            retried += u32::from(step["attempts"] != 1);
            failed += u32::from(step["outcome"] != "completed");
            read += u32::from(is_remote && step["readings"] != 0);
        }
    }
    eprintln!("{retried} steps were retried, {failed} failed, and {read} got readings over the network");
    assert!(retried > 0 && failed > 0 && read > 0);
}
