//! Columns of bytes, from a message to the batch that an instrument reads.

use std::io::Write as _;

use inquisitor_model::legacy::losses::sentence;
use inquisitor_substrate::batch::{ColumnValues, Scalar, Selection};
use inquisitor_substrate::file::{Opened, Origin};
use inquisitor_substrate::message::{Decoded, Decoder, MAX_BINARY_BYTES, Message};
use proptest::collection::vec;
use proptest::prelude::*;
use serde_json::{Value, json};

const NOW: i64 = 1_772_442_000_000_000_000;

fn decoder(parameters: &Value) -> Decoder {
    Decoder::new(parameters.as_object().unwrap()).unwrap()
}

fn of_frames() -> Decoder {
    decoder(&json!({ "types": { "value": "bytes" }, "null_values": ["NULL"] }))
}

fn decode(frame: &[u8]) -> Decoded {
    of_frames().decode_binary(&Message::new(frame, NOW)).unwrap()
}

/// Returns the cells of stored rows, and the number of losses.
fn read(lines: &str, selection: &Selection) -> (Vec<Option<Vec<u8>>>, usize) {
    let mut file = tempfile::tempfile().unwrap();
    file.write_all(lines.as_bytes()).unwrap();
    let opened = Opened::new(file, "rows", Origin::Live);
    let source = inquisitor_substrate::read(opened, &of_frames().stored_parameters(), None).unwrap();
    let mut rows = source.open(selection).unwrap();
    let mut cells = Vec::new();
    while let Some(batch) = rows.next(1).unwrap() {
        let column = &batch.columns[0];
        let ColumnValues::Bytes(values) = &column.values else { panic!("{column:?}") };
        let is_present = column.present.as_ref().is_none_or(|bits| bits[0] & 1 == 1);
        cells.push(is_present.then(|| values[0].clone()));
    }
    (cells, source.lost(NOW).len())
}

#[test]
fn a_frame_is_never_taken_for_something_else() {
    let texts: [&[u8]; 5] = [br#"{"value":"AQ=="}"#, b" 4.2\r\n", b"value\n1\n", b" ", b"a\0"];
    let marks: [&[u8]; 3] = [b"\x1f\x8b\x08", b"\xff\xfea\0", b"\xff\0\0"];
    // In base64, these are `NULL`, `null`, `9999` and `20260302`.
    let words: [&[u8]; 4] = [b"\x35\x42\xcb", b"\x9e\xe9\x65", b"\xf7\xdf\x7d", b"\xdb\x4d\xba\xd3\x7d\x36"];
    for frame in texts.into_iter().chain(marks).chain(words) {
        assert_eq!(read(&decode(frame).lines, &Selection::default()), (vec![Some(frame.to_vec())], 0));
    }
}

#[test]
fn an_empty_frame_is_an_empty_cell_and_one_above_the_limit_is_a_loss() {
    let of_size = |size| read(&decode(&vec![7; size]).lines, &Selection::default());
    assert_eq!(of_size(0), (vec![None], 0));
    assert_eq!(of_size(MAX_BINARY_BYTES), (vec![Some(vec![7; MAX_BINARY_BYTES])], 0));
    assert_eq!(of_size(MAX_BINARY_BYTES + 1), (vec![], 1));
}

#[test]
fn text_formats_have_base64() {
    let decode = |body: &str| of_frames().decode(&Message::new(body.as_bytes(), NOW)).unwrap();
    for body in [r#"{"value":"+/8="}"#, r#"{"value":"-_8"}"#, "port,value\n1,+/8=\n", "up value=\"+/8=\""] {
        let row: serde_json::Value = serde_json::from_str(&decode(body).lines).unwrap();
        assert_eq!(row["value"], "+/8=", "{body}");
    }
    assert_eq!(decode(r#"{"value":"NULL"}"#).lines, "{}\n");
    assert!(sentence(&decode(r#"{"value":"cb f6"}"#).faults[0]).contains("is not base64"));
}

#[test]
fn only_a_value_of_bytes_without_a_format_declares_binary_messages() {
    assert!(of_frames().takes_binary());
    assert!(!decoder(&json!({ "types": { "data": "bytes" } })).takes_binary());
    assert!(!decoder(&json!({ "types": { "value": "bytes" }, "format": "json" })).takes_binary());
}

#[test]
fn rows_are_selected_by_their_bytes() {
    let where_equal = vec![("value".to_owned(), Scalar::Bytes(vec![2]))];
    let lines = decode(&[1]).lines + &decode(&[2]).lines;
    assert_eq!(read(&lines, &Selection { where_equal, ..Selection::default() }), (vec![Some(vec![2])], 0));
}

proptest! {
    #[test]
    fn any_frames_survive_being_stored(frames in vec(vec(any::<u8>(), 1..40), 1..8)) {
        let lines: String = frames.iter().map(|frame| decode(frame).lines).collect();
        prop_assert_eq!(read(&lines, &Selection::default()), (frames.into_iter().map(Some).collect(), 0));
    }
}
