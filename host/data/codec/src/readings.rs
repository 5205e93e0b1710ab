//! The readings of an attempt as a blob.
//!
//! A blob is either the JSON of its [`Observation`], or a set of columns, which are far quicker to write and to read.
//! [`Encoding::of`] chooses between the two. In columns, all numbers are in little-endian order:
//!
//! | bytes | content |
//! |---|---|
//! | 8 | `INQCOLS2` |
//! | 8 | length of the JSON |
//! | any | JSON of the observation, with empty lists for the times, values and uncertainties of its series |
//! | any | for each series its [packed](crate::packed) times and values (bytes) and its uncertainties (f64), each list after its length (u64) |
//!
//! A blob of data formats 3 to 8 begins with `INQCOLS1`, and has plain lists of times (i64) and values (f64).

use std::collections::BTreeMap;
use std::io::{self, Write};

use inquisitor_model::reading::{Observation, Series, Value};
use inquisitor_values::json::Json as _;
use inquisitor_values::{MAX_BLOB_BYTES, Timestamp};

use crate::packed;

/// The maximum size of readings that are stored in the Raft log entry itself, in bytes of JSON. Larger sets
/// are stored in a blob.
pub const MAX_INLINE_READINGS_BYTES: usize = 16 << 10;

const MAGIC: &[u8; 8] = b"INQCOLS2";
const UNPACKED_MAGIC: &[u8; 8] = b"INQCOLS1";

/// How readings are stored.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Encoding {
    /// As JSON.
    Json,
    /// In columns with packed times and values.
    Columns,
}

impl Encoding {
    /// Chooses the encoding for this many readings. A small number stays JSON, because it may fit inline in the record.
    pub fn of(readings: usize) -> Self {
        if readings > MAX_INLINE_READINGS_BYTES / 16 { Self::Columns } else { Self::Json }
    }
}

/// Returns true only if the JSON of an observation has at most [`MAX_INLINE_READINGS_BYTES`]. This takes much less time than
/// writing the JSON.
pub fn is_surely_inline(observation: &Observation) -> bool {
    /// The most bytes of a number, with its delimiter.
    const NUMBER: usize = 25;
    /// The most bytes that an escaped character takes, which is the length of `\u0000`.
    const ESCAPE: usize = 6;
    /// The most bytes of a reading or a series without its texts, attributes and columns.
    const FRAME: usize = 200;
    /// The same for an attribute.
    const ATTRIBUTE_FRAME: usize = 50;

    fn escaped(text: &str) -> usize {
        text.bytes().map(|byte| if byte < b' ' || byte == b'"' || byte == b'\\' { ESCAPE } else { 1 }).sum()
    }

    fn text_bytes(value: &Value) -> usize {
        match value {
            Value::Text(text) => escaped(text),
            Value::Bytes(bytes) => ESCAPE * bytes.len(),
            Value::Number(_) | Value::Integer(_) | Value::Boolean(_) => 0,
        }
    }

    fn described(quantity: &str, unit: &str, attributes: &BTreeMap<String, Value>) -> usize {
        let mut bytes = FRAME + escaped(quantity) + escaped(unit);
        for (name, value) in attributes {
            bytes += ATTRIBUTE_FRAME + escaped(name) + text_bytes(value);
        }
        bytes
    }

    if Encoding::of(observation.len()) != Encoding::Json {
        return false;
    }
    let mut bytes = FRAME;
    for reading in &observation.readings {
        bytes += described(&reading.quantity, &reading.unit, &reading.attributes);
        bytes += text_bytes(&reading.value);
    }
    for series in &observation.series {
        bytes += described(&series.quantity, &series.unit, &series.attributes);
        bytes += NUMBER * (series.times.len() + series.values.len() + series.uncertainties.len());
    }
    bytes <= MAX_INLINE_READINGS_BYTES
}

/// Encodes an observation as a blob. Returns `None` if the blob would be larger than [`MAX_BLOB_BYTES`].
pub fn encode_readings(observation: &Observation, encoding: Encoding) -> Option<Vec<u8>> {
    match encoding {
        Encoding::Json => json(observation),
        Encoding::Columns => columns(observation),
    }
}

/// The reason why a blob cannot be decoded into readings.
#[derive(Debug, thiserror::Error)]
pub enum DecodeError {
    /// The JSON does not describe an observation.
    #[error(transparent)]
    Json(#[from] serde_json::Error),
    /// The blob is too short.
    #[error("a column is cut off")]
    Truncated,
    /// The blob has extra bytes after its last column.
    #[error("there are bytes after the last column")]
    Trailing,
    /// The unpacked data would exceed the maximum size of a blob.
    #[error("its columns are too long")]
    TooLarge,
}

/// Decodes the observation in a blob of any encoding.
///
/// # Errors
/// Fails if the blob is malformed.
pub fn decode_readings(blob: &[u8]) -> Result<Observation, DecodeError> {
    let parse = |json| Observation::from_json(json).map_err(DecodeError::Json);
    let Some(mut rest) = blob.strip_prefix(MAGIC).or(blob.strip_prefix(UNPACKED_MAGIC)) else {
        return parse(blob);
    };
    let mut observation = parse(take::<1>(&mut rest)?.as_flattened())?;
    let mut room = MAX_BLOB_BYTES / 8;
    let mut packed_series = Vec::new();
    for series in &mut observation.series {
        if blob.starts_with(UNPACKED_MAGIC) {
            series.times =
                take(&mut rest)?.iter().copied().map(i64::from_le_bytes).map(Timestamp::from_nanos).collect();
            series.values = take(&mut rest)?.iter().copied().map(f64::from_le_bytes).collect();
        } else {
            let times = take::<1>(&mut rest)?.as_flattened();
            let values = take::<1>(&mut rest)?.as_flattened();
            let readings = packed::count_values(values);
            room = room.checked_sub(packed::count_times(times) + readings).ok_or(DecodeError::TooLarge)?;
            packed_series.push([times, values]);
        }
        series.uncertainties = take(&mut rest)?.iter().copied().map(f64::from_le_bytes).collect();
    }
    packed::unpack_series(&mut observation.series, &packed_series);
    if rest.is_empty() { Ok(observation) } else { Err(DecodeError::Trailing) }
}

fn json(observation: &Observation) -> Option<Vec<u8>> {
    let mut blob = Bounded(Vec::new());
    serde_json::to_writer(&mut blob, observation).ok()?;
    Some(blob.0)
}

fn columns(observation: &Observation) -> Option<Vec<u8>> {
    let without_numbers = |series: &Series| Series {
        quantity: series.quantity.clone(),
        unit: series.unit.clone(),
        times: Vec::new(),
        values: Vec::new(),
        uncertainties: Vec::new(),
        confidence: series.confidence,
        attributes: series.attributes.clone(),
    };
    let series = observation.series.iter().map(without_numbers).collect();
    let head = json(&Observation { readings: observation.readings.clone(), series })?;
    let words = |one: &Series| 3 + one.times.len() + one.values.len() + one.uncertainties.len();
    let size = MAGIC.len() + 8 + head.len() + 8 * observation.series.iter().map(words).sum::<usize>();
    if size > MAX_BLOB_BYTES {
        return None;
    }
    let mut blob = Vec::with_capacity(size / 7);
    blob.extend(MAGIC);
    put(&mut blob, &head, u8::to_le_bytes);
    for (series, [times, values]) in observation.series.iter().zip(packed::pack_series(&observation.series)) {
        put(&mut blob, &times, u8::to_le_bytes);
        put(&mut blob, &values, u8::to_le_bytes);
        put(&mut blob, &series.uncertainties, f64::to_le_bytes);
    }
    Some(blob).filter(|blob| blob.len() <= MAX_BLOB_BYTES)
}

/// Appends the length of a list, followed by its items.
fn put<T: Copy, const N: usize>(blob: &mut Vec<u8>, list: &[T], bytes: impl Fn(T) -> [u8; N]) {
    blob.extend((list.len() as u64).to_le_bytes());
    blob.extend(list.iter().flat_map(|item| bytes(*item)));
}

/// Splits the next length-prefixed list off the front of `rest`. Each item of the list has `N` bytes.
fn take<'a, const N: usize>(rest: &mut &'a [u8]) -> Result<&'a [[u8; N]], DecodeError> {
    let split = rest.split_first_chunk().and_then(|(length, after)| {
        after.split_at_checked(usize::try_from(u64::from_le_bytes(*length)).ok()?.checked_mul(N)?)
    });
    let (list, after) = split.ok_or(DecodeError::Truncated)?;
    *rest = after;
    Ok(list.as_chunks().0)
}

/// A buffer that refuses to grow beyond [`MAX_BLOB_BYTES`]. Escaping can make JSON six times as large as the
/// texts in it.
struct Bounded(Vec<u8>);

impl Write for Bounded {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.0.len() + bytes.len() > MAX_BLOB_BYTES {
            return Err(io::ErrorKind::FileTooLarge.into());
        }
        self.0.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_observation_that_is_surely_inline_is_inline_with_the_longest_numbers_and_escapes() {
        let longest = -1.234_567_890_123_456_7e-300;
        let reading = serde_json::json!({
            "quantity": "\0", "unit": "\0", "value": { "number": longest }, "uncertainty": longest, "confidence": longest,
            "time": i64::MIN, "attributes": { "\0": { "number": longest }, "\u{1}": { "text": "\0\0" } },
        });
        let reading: inquisitor_model::reading::Reading = serde_json::from_value(reading).unwrap();
        let mut observation = Observation::default();
        while is_surely_inline(&observation) {
            assert!(observation.to_json().unwrap().len() <= MAX_INLINE_READINGS_BYTES);
            observation.readings.push(reading.clone());
        }
        assert!(observation.len() > 30);
    }

    const JSON: &str = r#"{"readings":[{"quantity":"door","value":{"text":"open"},"unit":"1","confidence":1.0}],"series":[{"quantity":"level","unit":"m","times":[-1,2],"values":[0.5,-2.0],"uncertainties":[0.25],"confidence":0.5,"attributes":{"tank":{"integer":3}}}]}"#;

    /// Returns a blob in the `INQCOLS1` encoding. Existing stored data looks like this, so every future
    /// version must be able to read these bytes.
    fn stored_columns() -> Vec<u8> {
        let head = r#"{"readings":[{"quantity":"door","value":{"text":"open"},"unit":"1","confidence":1.0}],"series":[{"quantity":"level","unit":"m","values":[],"confidence":0.5,"attributes":{"tank":{"integer":3}}}]}"#;
        let words = [2, u64::MAX, 2, 2, 0x3fe0 << 48, 0xc000 << 48, 1, 0x3fd0 << 48].map(u64::to_le_bytes);
        [b"INQCOLS1", &(head.len() as u64).to_le_bytes(), head.as_bytes(), words.as_flattened()].concat()
    }

    #[test]
    fn both_encodings_hold_the_same_readings() {
        let observation = decode_readings(JSON.as_bytes()).unwrap();
        assert_eq!(encode_readings(&observation, Encoding::Json).unwrap(), JSON.as_bytes());
        let columns = encode_readings(&observation, Encoding::Columns).unwrap();
        assert_eq!(decode_readings(&columns).unwrap(), observation);
        assert_eq!(decode_readings(&stored_columns()).unwrap(), observation);
    }

    #[test]
    fn all_but_few_readings_get_columns() {
        assert_eq!(Encoding::of(1_024), Encoding::Json);
        assert_eq!(Encoding::of(1_025), Encoding::Columns);
    }

    #[test]
    fn a_blob_of_the_wrong_length_is_refused() {
        let mut blob = stored_columns();
        assert!((0..blob.len()).all(|length| decode_readings(&blob[..length]).is_err()));
        blob.push(0);
        assert!(decode_readings(&blob).is_err());
        assert!(decode_readings(&[*UNPACKED_MAGIC, [0xff; 8]].concat()).is_err());
    }
}
