//! Observations of servers on this machine, with and without a tape that is compressed afterwards.
//!
//! These servers answer at once, and nothing is stored. A real network and the journal make an observation slower, but not its recording.

use std::io::{Read as _, Write as _};
use std::net::TcpListener;
use std::time::Instant;

use inquisitor_journal::recording::{COMPRESSION_LEVEL, MAX_TAPE_BYTES};
use inquisitor_net::Grants;
use inquisitor_runtime::request::SessionRequest;
use inquisitor_runtime::{CompilerCommand, Runtime, RuntimeConfig, Tape};
use inquisitor_tests::plugin;
use serde_json::{Map, Value, json};

use crate::median;

/// A server that gives this answer to everything that it reads. Returns its address.
fn server(answer: String) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            while matches!(stream.read(&mut [0; 4096]), Ok(1..))
                && stream.write_all(answer.as_bytes()).is_ok()
            {}
        }
    });
    address
}

/// The parameters of the plugin `json` for an answer with this many readings, and its server.
fn web(readings: u32) -> (Value, String) {
    let history: Vec<Value> = (0..readings)
        .map(|at| json!({ "at": 1_767_225_600 + at * 60, "value": f64::from(at * 7919 % 1009) / 100.0 }))
        .collect();
    let body = json!({ "level": 1.25, "history": history }).to_string();
    let address = server(format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n{body}", body.len()));
    (
        json!({ "url": format!("http://{address}/"), "values": [{ "value": "/level", "quantity": "level", "unit": "m" }] }),
        address,
    )
}

fn meter() -> (Value, String) {
    let address = server("+1.20034500E+01\n".to_owned());
    (
        json!({ "address": address, "error_query": "", "queries": [{ "ask": "MEAS:VOLT:DC?", "quantity": "voltage", "unit": "V" }] }),
        address,
    )
}

fn request((parameters, address): &(Value, String), tape: &Tape) -> SessionRequest {
    let granted = || vec![address.clone()];
    SessionRequest {
        parameters: parameters.as_object().unwrap().clone(),
        grants: Grants { http: granted(), tcp: granted(), named: granted(), ..Grants::default() },
        tape: tape.clone(),
        tapes_rows: true,
        ..SessionRequest::default()
    }
}

pub(crate) fn measure(rounds: usize) {
    let (tokio, cache) = (tokio::runtime::Runtime::new().unwrap(), tempfile::tempdir().unwrap());
    let mut config = RuntimeConfig::new(cache.path());
    config.compiler = CompilerCommand { program: None, arguments: Vec::new() };
    let runtime = Runtime::new(config).unwrap();
    for (what, name, device) in [
        ("SCPI query", "scpi", meter()),
        ("HTTP, 1 kB", "json", web(32)),
        ("HTTP, 100 kB", "json", web(3200)),
    ] {
        let plugin = tokio.block_on(runtime.load(&std::fs::read(plugin(name)).unwrap())).unwrap();
        let observe = |tape: Tape| {
            let began = Instant::now();
            tokio.block_on(plugin.run(request(&device, &tape), &Map::new())).result.unwrap();
            let sizes = tape
                .take()
                .map(|tape| (tape.len(), zstd::bulk::compress(&tape, COMPRESSION_LEVEL).unwrap().len()));
            (began.elapsed(), sizes)
        };
        let runs: Vec<_> = (0..rounds)
            .map(|_| (observe(Tape::default()).0, observe(Tape::recording(MAX_TAPE_BYTES))))
            .collect();
        let (without, with) = (
            median(runs.iter().map(|run| run.0).collect()),
            median(runs.iter().map(|run| run.1.0).collect()),
        );
        let (bytes, compressed) = runs[0].1.1.unwrap();
        println!(
            "{what}: {without:.2?} without a tape, {with:.2?} with one ({:+.1} %); {bytes} bytes, {compressed} compressed",
            100.0 * (with.div_duration_f64(without) - 1.0)
        );
    }
}
