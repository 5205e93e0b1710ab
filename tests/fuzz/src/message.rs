//! Any bytes as a pushed request or a message of a broker. The last byte chooses the source and the way of delivery.
//!
//! Nothing panics, the file reader accepts all that is stored, and the limits on depth and on unpacked size hold.
#![no_main]

mod read;

use std::io::Write as _;
use std::sync::LazyLock;

use flate2::Compression;
use flate2::write::GzEncoder;
use inquisitor_model::cause::{Cause, RowFault};
use inquisitor_substrate::file::{Origin, TextFormat};
use inquisitor_substrate::message::{Decoded, Decoder, MAX_BYTES, Message, Refused, is_packed};
use libfuzzer_sys::fuzz_target;
use serde_json::{Value, json};

use crate::read::{open, rows};

/// 2026-03-02T09:00:00Z.
const NOW: i64 = 1_772_442_000_000_000_000;
/// The levels that JSON may be nested.
const MAX_DEPTH: usize = 64;
const FORMATS: [Option<TextFormat>; 4] =
    [None, Some(TextFormat::Json), Some(TextFormat::Delimited), Some(TextFormat::LineProtocol)];

static DECODERS: LazyLock<[Decoder; 4]> = LazyLock::new(|| {
    [
        json!({ "types": { "received": "timestamp", "topic": "text", "topic.1": "text", "value": "number", "v": "number" } }),
        json!({ "types": { "v": "number", "site": "text" }, "join": ["d", "t"], "time_zone": "Europe/Berlin", "decimal": "comma" }),
        json!({ "types": { "time": "timestamp", "site": "text", "v": "number", "up.t:0.0": "number", "n": "integer", "on": "boolean" } }),
        json!({ "types": { "time": "timestamp", "v": "number" }, "columns": ["time", "v"], "units": { "v": "Cel" }, "null_values": ["E04"] }),
    ]
    .map(|parameters| Decoder::new(parameters.as_object().unwrap()).unwrap())
});

/// A member of a gzip file that fills a whole message.
static FILLER: LazyLock<Vec<u8>> = LazyLock::new(|| gzip(&vec![b' '; MAX_BYTES]));

fuzz_target!(|bytes: &[u8]| {
    let Some((&choice, body)) = bytes.split_last() else { return };
    let choice = usize::from(choice);
    let decoder = &DECODERS[choice & 3];
    let message = Message {
        format: FORMATS[choice >> 4 & 3],
        topic: (choice & 4 != 0).then_some("fridges/a/v"),
        precision: (choice & 8 != 0).then_some(1),
        ..Message::new(body, NOW)
    };
    let decode = |body: &[u8]| decoder.decode(&Message { body, ..message });
    let decoded = decode(body);
    if let Ok(decoded) = &decoded {
        read_back(decoder, decoded);
    }
    if is_packed(body) || body.is_empty() {
        return;
    }
    assert!(!matches!(decoded, Err(Refused::BrokenGzip(_))));
    match choice >> 6 {
        1 => assert_eq!(decode(&gzip(body)), decoded, "compression changes nothing"),
        2 => limit_depth(decoder, body),
        // Unpacking a whole MiB is slow, so few inputs do it.
        3 if choice == 0xff => {
            let packed = [gzip(body), FILLER.clone()].concat();
            assert_eq!(decode(&packed), Err(Refused::TooLarge));
            assert_eq!(decode(&gzip(&packed)), Err(Refused::TooLarge));
        }
        _ => {}
    }
});

/// Reads the stored lines as a round does.
fn read_back(decoder: &Decoder, decoded: &Decoded) {
    let lines = &decoded.lines;
    assert!(lines.len() <= MAX_BYTES && (lines.is_empty() || lines.ends_with('\n')));
    for line in lines.lines() {
        assert!(serde_json::from_str::<Value>(line).is_ok_and(|row| row.is_object()), "{line}");
    }
    let source = open(lines.as_bytes(), &decoder.stored_parameters(), Origin::Live)
        .unwrap_or_else(|error| panic!("{error} in {lines}"));
    let (batches, error) = rows(&*source);
    assert_eq!(error, None, "{lines}");
    let lost = source.lost(NOW);
    assert!(decoded.unreadable == 0 || !lost.is_empty(), "an unreadable row left no loss: {decoded:?}");
    let read: usize = batches.iter().map(|batch| batch.rows).sum();
    assert!(read >= decoded.rows || !lost.is_empty(), "a row has vanished: {decoded:?}");
}

/// An object that is nested too deeply is a loss, whatever it holds, and the row before it is kept.
fn limit_depth(decoder: &Decoder, body: &[u8]) {
    let text = [b"{\"v\":4}\n".as_slice(), &b"{\"a\":".repeat(MAX_DEPTH + 1), body].concat();
    let Ok(decoded) = decoder.decode(&Message::new(&text, NOW)) else { return };
    assert!(decoded.rows > 0, "{decoded:?}");
    let Some(Cause::UnreadableRow(row)) = decoded.faults.first() else { panic!("{decoded:?}") };
    assert!(matches!(row.fault, RowFault::TooDeep { .. }), "{decoded:?}");
    read_back(decoder, &decoded);
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut packed = GzEncoder::new(Vec::new(), Compression::fast());
    packed.write_all(bytes).unwrap();
    packed.finish().unwrap()
}
