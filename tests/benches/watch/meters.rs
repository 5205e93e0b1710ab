//! Simulated TCP meters, and the inquiries that read them.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use serde_json::{Value, json};

/// The meters of a benchmark. Each has an address of its own, so that they take no turns.
#[derive(Default)]
pub(crate) struct Meters {
    /// The time after which a meter answers with a number.
    pub(crate) delay: Duration,
    pub(crate) readings: Arc<AtomicU64>,
    pub(crate) connections: Arc<AtomicU64>,
}

fn start_meter(meters: &Meters) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    let delay = meters.delay;
    let counted = meters.readings.clone();
    let connections = meters.connections.clone();
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            connections.fetch_add(1, Ordering::Relaxed);
            let (meter, counted) = (std::thread::Builder::new().stack_size(64 << 10), counted.clone());
            let answers = move || {
                let mut answers = stream.try_clone()?;
                for query in BufReader::new(stream).lines() {
                    let query = query?;
                    if query == "READ?" {
                        std::thread::sleep(delay);
                        counted.fetch_add(1, Ordering::Relaxed);
                    }
                    answers.write_all(if query == "SYST:ERR?" { b"0,\"No error\"\n" } else { b"0\n" })?;
                }
                Ok::<_, std::io::Error>(())
            };
            drop(meter.spawn(answers).unwrap());
        }
    });
    address
}

/// An inquiry with this many instruments, each of which reads a new meter every second.
pub(crate) fn manifest(number: usize, instruments: usize, meters: &Meters) -> Value {
    let query = json!({ "ask": "READ?", "quantity": "voltage", "unit": "V", "accuracy": 0.1 });
    let instrument = |meter: usize| {
        let address = start_meter(meters).to_string();
        json!({
            "type": "scpi", "id": format!("m{meter}"), "probeInterval": "1s",
            "parameters": { "address": address, "queries": [query] }, "capabilities": { "tcp": [address] },
        })
    };
    let instruments = Vec::from_iter((0..instruments).map(instrument));
    json!({
        "version": "1.0", "id": format!("meters-{number}"), "name": "Meters", "metadata": { "author": "bench" },
        "protocol": { "type": "parallel", "phases": ["execution"] },
        "instruments": instruments,
    })
}
