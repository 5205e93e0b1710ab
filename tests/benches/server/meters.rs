//! Simulated TCP meters, and the inquiries that read them.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use serde_json::{Value, json};

/// Meters that answer every query with a number after this delay. Returns their address, and the count of their readings.
pub(crate) fn meters(delay: Duration) -> (SocketAddr, Arc<AtomicU64>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let (address, readings) = (listener.local_addr().unwrap(), Arc::<AtomicU64>::default());
    let counted = readings.clone();
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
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
    (address, readings)
}

/// An inquiry with this many instruments, each of which reads a meter every second.
pub(crate) fn manifest(number: usize, instruments: usize, address: &str) -> Value {
    let query = json!({ "ask": "READ?", "quantity": "voltage", "unit": "V", "accuracy": 0.1 });
    let parameters = json!({ "address": address, "queries": [query] });
    let instruments: Vec<Value> = (0..instruments)
        .map(|meter| json!({ "type": "scpi", "id": format!("m{meter}"), "probeInterval": "1s", "parameters": parameters }))
        .collect();
    json!({
        "version": "1.0", "id": format!("meters-{number}"), "name": "Meters", "metadata": { "author": "bench" },
        "protocol": { "type": "parallel", "phases": ["execution"] },
        "instruments": instruments, "capabilities": { "tcp": [address] },
    })
}
