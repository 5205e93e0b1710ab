//! JSON through the decoder against `serde_json`'s own tree of values: a file of rows, and one uplink of a LoRaWAN gateway.
#![allow(missing_docs, clippy::unwrap_used)]

use std::hint::black_box;
use std::io::Write as _;

use criterion::{Criterion, Throughput, criterion_group, criterion_main};
use inquisitor_manifest::spec::Parameters;
use inquisitor_substrate::batch::{MAX_BATCH_ROWS, Selection};
use inquisitor_substrate::file::{Opened, Origin};
use inquisitor_substrate::message::{Decoder, Message};
use serde_json::{Value, json};

const ROWS: u64 = 100_000;

fn file(c: &mut Criterion) {
    let row = |row: u64| {
        let time = format!("2026-01-01T{:02}:{:02}:{:02}Z", row / 3600 % 24, row / 60 % 60, row % 60);
        format!(
            "{}\n",
            json!({ "time": time, "sensor": "probe", "temperature": (5000 + row % 977) as f64 / 1000.0 })
        )
    };
    let text: String = (0..ROWS).map(row).collect();
    let mut file = tempfile::tempfile().unwrap();
    file.write_all(text.as_bytes()).unwrap();
    let mut group = c.benchmark_group("json file");
    group.throughput(Throughput::Elements(ROWS)).sample_size(20);
    group.bench_function("bare", |b| {
        b.iter(|| text.lines().for_each(|line| drop(black_box(serde_json::from_str::<Value>(line)))));
    });
    group.bench_function("source", |b| {
        b.iter(|| {
            let opened = Opened::new(file.try_clone().unwrap(), "rows.jsonl", Origin::Finished);
            let source = inquisitor_substrate::read(opened, &Parameters::new(), None).unwrap();
            let mut rows = source.open(&Selection::default()).unwrap();
            while black_box(rows.next(MAX_BATCH_ROWS).unwrap()).is_some() {}
        });
    });
}

fn message(c: &mut Criterion) {
    let gateway = json!({ "gateway_ids": { "gateway_id": "roof" }, "rssi": -88, "snr": 7.5 });
    let uplink = json!({
        "end_device_ids": { "device_id": "fridge-3", "application_ids": { "application_id": "pharmacy" } },
        "received_at": "2026-01-01T00:00:00.123456789Z",
        "uplink_message": { "f_port": 2, "decoded_payload": { "temperature": 4.2 }, "rx_metadata": [gateway, gateway] },
    })
    .to_string();
    let types = json!({ "received_at": "timestamp", "uplink_message.decoded_payload.temperature": "number" });
    let decoder = Decoder::new(json!({ "types": types }).as_object().unwrap()).unwrap();
    let mut group = c.benchmark_group("json message");
    group.bench_function("bare", |b| b.iter(|| serde_json::from_str::<Value>(black_box(&uplink))));
    group.bench_function("decoder", |b| {
        b.iter(|| decoder.decode(&Message::new(black_box(uplink.as_bytes()), 0)));
    });
}

criterion_group!(benches, file, message);
criterion_main!(benches);
