//! A host keeps as many devices connected as fit in its memory, and says so if one more does not.

use std::io::{BufRead as _, BufReader, Write as _};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use inquisitor_tests::server::Server;
use serde_json::{Value, json};

use crate::devices::device;
use crate::fridge::{document, submit, succeeded};

const REFUSED: &str = "inquisitor_instrument_sessions_refused_total";

/// What simulated devices have seen.
#[derive(Default)]
struct Counts {
    connections: AtomicUsize,
    polls: AtomicUsize,
}

impl Counts {
    fn connections(&self) -> usize {
        self.connections.load(Ordering::Relaxed)
    }

    fn until_more_polls(&self, host: &Server, more: usize) {
        let wanted = self.polls.load(Ordering::Relaxed) + more;
        host.until("more polls", || (self.polls.load(Ordering::Relaxed) >= wanted).then_some(()));
    }
}

/// Starts meters that answer questions, and returns their instruments.
fn meters(count: usize, counts: &Arc<Counts>) -> Vec<Value> {
    let mut instruments = Vec::new();
    for number in 0..count {
        let counts = counts.clone();
        let address = device(move |stream| {
            counts.connections.fetch_add(1, Ordering::Relaxed);
            for query in BufReader::new(stream.try_clone()?).lines() {
                if query? == "READ?" {
                    counts.polls.fetch_add(1, Ordering::Relaxed);
                }
                stream.write_all(b"5.0\n")?;
            }
            Ok(())
        });
        let query = json!({ "ask": "READ?", "quantity": "temperature", "unit": "Cel", "accuracy": 0.1 });
        let parameters = json!({ "address": address, "error_query": "", "queries": [query] });
        instruments.push(instrument(&format!("meter-{number}"), "scpi", &address, &parameters));
    }
    instruments
}

/// Starts a thermometer that sends by itself, and returns its instrument.
fn stream(counts: &Arc<Counts>) -> Value {
    let counts = counts.clone();
    let address = device(move |stream| {
        counts.connections.fetch_add(1, Ordering::Relaxed);
        loop {
            stream.write_all(b"5.0\n")?;
            std::thread::sleep(Duration::from_millis(200));
        }
    });
    let query =
        json!({ "pattern": "(?<value>.+)", "quantity": "temperature", "unit": "Cel", "accuracy": 0.1 });
    instrument("stream", "line", &address, &json!({ "address": address, "queries": [query] }))
}

fn instrument(id: &str, plugin: &str, address: &str, parameters: &Value) -> Value {
    json!({ "id": id, "type": plugin, "probeInterval": "2s", "parameters": parameters, "capabilities": { "tcp": [address] } })
}

fn host(options: &[&str]) -> Server {
    let host = Server::with(options);
    succeeded(host.run(["tenant", "set", "default", "--allow-tcp", "127.0.0.1:*"]));
    host
}

fn watch(host: &Server, id: &str, instruments: &[Value]) -> String {
    let limits = json!({ "quantity": "temperature", "unit": "Cel", "min": 2, "max": 8, "of": "each_instrument", "max_gap": "1h" });
    submit(host, &json!({ "id": id, "instruments": instruments, "requirements": [limits] }).to_string(), &[])
}

fn until_round(host: &Server, id: &str, round: u64) {
    host.until("more rounds", || {
        let step = &document(host, &format!("/v1/inquiries/{id}"))["step_details"][0];
        (step["attempts"].as_u64() > Some(round)).then_some(())
    });
}

fn final_verdict(host: &Server, id: &str) -> Value {
    host.ask("POST", &format!("/v1/inquiries/{id}/cancel"), b"").unwrap();
    host.until("the end", || {
        let inquiry = document(host, &format!("/v1/inquiries/{id}"));
        (inquiry["status"] != "running").then(|| inquiry["verdict"].clone())
    })
}

#[test]
fn thirty_meters_and_a_stream_keep_their_connections_with_the_memory_of_the_chart() {
    let counts = Arc::default();
    let mut instruments = meters(30, &counts);
    instruments.push(stream(&counts));
    let host = host(&[]);
    let id = watch(&host, "lab", &instruments);
    counts.until_more_polls(&host, 90);
    assert_eq!(counts.connections(), 31);
    assert_eq!(host.metric("inquisitor_instrument_sessions"), 31.0);
    assert_eq!(host.metric(REFUSED), 0.0);
    assert_eq!(final_verdict(&host, &id), "VERIFIED");
}

#[test]
fn a_meter_that_does_not_fit_is_named_and_still_read_and_a_stream_takes_the_place_of_another() {
    // This host has room for about 16 instances.
    let host = host(&["--max-memory", "80MiB"]);
    let id = watch(&host, "meters", &meters(20, &Arc::default()));
    let (sensor, warning) = host.until("a meter that does not fit", || {
        let inquiry = document(&host, &format!("/v1/inquiries/{id}"));
        let step = inquiry["step_details"].as_array()?.iter().find(|step| step["warning"].is_string())?;
        Some((step["instrument"].as_str()?.to_owned(), step["warning"].as_str()?.to_owned()))
    });
    assert!(warning.contains("to keep this instrument connected"), "{warning}");
    assert!(host.metric(REFUSED) > 0.0);
    assert!(host.log().contains(&warning));
    let page = host.ask("GET", &format!("/sensors/{id}?sensor={sensor}"), b"").unwrap();
    assert!(String::from_utf8(page).unwrap().contains("to keep this instrument connected"));

    let of_stream = Arc::default();
    let listening = watch(&host, "stream", &[stream(&of_stream)]);
    until_round(&host, &listening, 2);
    assert_eq!(final_verdict(&host, &listening), "VERIFIED");
    assert_eq!(of_stream.connections(), 1);
    assert_eq!(final_verdict(&host, &id), "VERIFIED");
}
