//! Reads measurements from the JSON that devices and services send: finds the value, its unit and its time, and tells
//! whether the same measurement was read before.
//!
//! Shared by the plugins `json` and `mqtt`. Does not know how the JSON was received.

#![deny(missing_docs, unsafe_code)]

pub mod units;

use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};

use inquisitor_sdk::{Accuracy, Raw, Reading, Value};
pub use inquisitor_units::{OVERLOAD, number_with_unit};
use jiff::Timestamp;
use jiff::fmt::rfc2822;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

/// How many sources are remembered. No device has as many, and they take far less than a host stores as state.
const MAX_SEEN: usize = 1000;

/// Where a reading is in a document. Places are JSON Pointers (RFC 6901); an empty pointer is the whole document.
#[derive(Debug, Clone, Copy)]
pub struct Place<'a> {
    /// The value.
    pub value: &'a str,
    /// The quantity of the value.
    pub quantity: &'a str,
    /// UCUM code of the unit, if the manifest gives it.
    pub unit: Option<&'a str>,
    /// Place of the unit, if the document has it.
    pub unit_at: Option<&'a str>,
    /// Place of the time of measurement, if the document has it.
    pub time: Option<&'a str>,
    /// How accurate it is.
    pub accuracy: Option<Accuracy>,
}

impl Place<'_> {
    /// Whether a document that gave no reading may have a number all the same: at the place of the value, or as broken JSON.
    /// `null` and words such as `offline` only say that there is none.
    pub fn may_hide_number(&self, document: &Json) -> bool {
        match document.pointer(self.value) {
            Some(Json::String(text)) => text.contains(|one: char| one.is_ascii_digit()),
            Some(value) => value.is_number(),
            None => document.as_str().is_some_and(|text| text.trim_start().starts_with(['{', '['])),
        }
    }

    /// The reading in a document.
    ///
    /// # Errors
    /// If there is nothing at a place, or something of the wrong type.
    pub fn read(&self, document: &Json) -> Result<Reading, String> {
        let mut value = value(at(document, self.value)?).map_err(|why| format!("`{}` {why}", self.value))?;
        // A text such as `1,83` is no number. One with a unit counts only if the unit is the expected one.
        let unit = self.unit.or_else(|| document.pointer(self.unit_at?)?.as_str());
        if let (Value::Text(text), Some(unit)) = (&value, unit.filter(|unit| !matches!(*unit, "" | "1"))) {
            let start: String = text.chars().take(100).collect();
            let no_number = || format!("`{}` is `{start}`, which is no number in {unit}", self.value);
            value = match number_with_unit(text) {
                Some((number, stated)) if stated == unit_code(unit) => number.into(),
                _ => overload(&start).ok_or_else(no_number)?.into(),
            };
        }
        let mut reading = Reading::of(self.quantity, value);
        reading.uncertainty = self
            .accuracy
            .zip(reading.value.as_f64())
            .and_then(|(accuracy, value)| accuracy.uncertainty(value));
        if let Some(unit) = self.unit {
            reading = reading.unit(unit);
        } else if let Some(pointer) = self.unit_at {
            let unit = at(document, pointer)?.as_str().ok_or_else(|| format!("`{pointer}` is no text"))?;
            reading = reading.unit(unit_code(unit));
        }
        if let Some(pointer) = self.time {
            reading = reading.at(time(at(document, pointer)?).ok_or_else(|| {
                format!("`{pointer}` is no time; times are RFC 3339, or numbers since 1970-01-01T00:00:00Z")
            })?);
        }
        Ok(reading)
    }
}

/// Returns the value at a pointer. An element of XML that has attributes stands for its text.
pub fn find<'a>(document: &'a Json, pointer: &str) -> Option<&'a Json> {
    let found = document.pointer(pointer)?;
    Some(found.get("#text").unwrap_or(found))
}

fn at<'a>(document: &'a Json, pointer: &str) -> Result<&'a Json, String> {
    find(document, pointer).ok_or_else(|| match pointer.strip_prefix('/') {
        Some(_) => format!("there is nothing at `{pointer}`"),
        None => format!("`{pointer}` is no JSON Pointer; write `/{pointer}`"),
    })
}

/// [`OVERLOAD`] with its sign, for the words that devices show then.
pub fn overload(text: &str) -> Option<f64> {
    match text.trim().replace([' ', '_', '-'], "").to_ascii_uppercase().as_str() {
        "OVERRANGE" | "OVERLOAD" | "OVERFLOW" | "OVER" | "OL" | "HI" => Some(OVERLOAD),
        "UNDERRANGE" | "UNDERFLOW" | "UNDER" | "LO" => Some(-OVERLOAD),
        _ => None,
    }
}

/// A text of a device without the spaces and quotes around it. Within quotes, a doubled quote stands for one.
pub fn unquoted(text: &str) -> String {
    let text = text.trim();
    for quote in ["\"", "'"] {
        let doubled = quote.repeat(2);
        if let Some(inner) = text.strip_prefix(quote).and_then(|rest| rest.strip_suffix(quote))
            && !inner.replace(&doubled, "").contains(quote)
        {
            return inner.replace(&doubled, quote);
        }
    }
    text.to_owned()
}

/// A number as a value to scale. An overload stays one, whatever the scale.
pub fn raw(number: f64) -> Raw {
    Raw::Double(if number.abs() == OVERLOAD { f64::INFINITY.copysign(number) } else { number })
}

/// The UCUM code for the unit field of a document.
pub fn unit_code(written: &str) -> &str {
    inquisitor_units::code_of(written, inquisitor_units::Place::Json).unwrap_or(written)
}

/// Many devices send numbers as text, so texts are parsed.
fn value(json: &Json) -> Result<Value, &'static str> {
    match json {
        Json::Bool(boolean) => Ok((*boolean).into()),
        Json::Number(number) => number.as_f64().map(Value::Number).ok_or("is too large"),
        Json::String(text) => match text.trim().parse::<f64>() {
            Ok(number) if number.is_finite() => Ok(number.into()),
            Ok(number) if number.is_infinite() => Ok(OVERLOAD.copysign(number).into()),
            Ok(_) => Err("is no finite number"),
            Err(_) => Ok(text.as_str().into()),
        },
        Json::Null => Err("is null"),
        Json::Array(_) | Json::Object(_) => Err("is a list or an object, and no value"),
    }
}

/// A time in nanoseconds since the Unix epoch. Numbers may be seconds, milliseconds, microseconds or nanoseconds;
/// from 1973 to 5138 their size tells which.
pub fn time(json: &Json) -> Option<i64> {
    let number = match json {
        Json::Number(number) => number.as_f64()?,
        Json::String(text) => match text.trim().parse() {
            Ok(number) => number,
            Err(_) => return i64::try_from(text.parse::<Timestamp>().ok()?.as_nanosecond()).ok(),
        },
        _ => return None,
    };
    let nanoseconds = match number.abs() {
        seconds if seconds < 1e11 => number * 1e9,
        milliseconds if milliseconds < 1e14 => number * 1e6,
        microseconds if microseconds < 1e17 => number * 1e3,
        _ => number,
    };
    (nanoseconds.abs() < i64::MAX as f64).then_some(nanoseconds as i64)
}

/// A time in HTTP's format, in nanoseconds since the Unix epoch.
pub fn http_time(text: &str) -> Option<i64> {
    let time = rfc2822::DateTimeParser::new().parse_timestamp(text).ok()?;
    i64::try_from(time.as_nanosecond()).ok()
}

/// The time and a hash of the value of the last measurement from each source. A device may return the same measurement several times, and it
/// must count only once.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastMeasured(BTreeMap<String, (i64, u64)>);

impl LastMeasured {
    /// Whether a reading is a new measurement from this source. Without a time we cannot tell, so the answer is yes.
    pub fn is_new(&mut self, from: &str, reading: &Reading) -> bool {
        let Some(time) = reading.time else { return true };
        // A device with a coarse clock gives several values the same time.
        let value = BuildHasherDefault::<DefaultHasher>::new().hash_one(format!("{:?}", reading.value));
        let from = format!("{from} {}", reading.quantity);
        if let Some(last) = self.0.get_mut(&from) {
            return std::mem::replace(last, (time, value)) != (time, value);
        }
        if self.0.len() < MAX_SEEN {
            self.0.insert(from, (time, value));
        }
        true
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const PLACE: Place<'static> =
        Place { value: "/v", quantity: "level", unit: Some("m"), unit_at: None, time: None, accuracy: None };

    #[test]
    fn a_value_has_the_unit_and_the_time_that_the_document_says() {
        let document = json!({ "v": "4.5", "unit": "°C", "at": "2026-01-01T01:00:00+01:00" });
        let place = Place { unit: None, unit_at: Some("/unit"), time: Some("/at"), ..PLACE };
        let reading = place.read(&document).unwrap();
        assert_eq!((reading.value, reading.unit.as_str()), (Value::Number(4.5), "Cel"));
        assert_eq!(reading.time, Some(1_767_225_600_000_000_000));
    }

    #[test]
    fn what_is_not_there_is_named() {
        for (document, place, why) in [
            (json!({}), PLACE, "there is nothing at `/v`"),
            (json!({ "v": 1 }), Place { value: "v", ..PLACE }, "`v` is no JSON Pointer; write `/v`"),
            (json!({ "v": null }), PLACE, "`/v` is null"),
            (json!({ "v": "NaN" }), PLACE, "`/v` is no finite number"),
            (json!({ "v": "4,5" }), PLACE, "`/v` is `4,5`, which is no number in m"),
            (json!({ "v": [1] }), PLACE, "`/v` is a list or an object, and no value"),
            (
                json!({ "v": 1, "t": "noon" }),
                Place { time: Some("/t"), ..PLACE },
                "`/t` is no time; times are",
            ),
        ] {
            let error = place.read(&document).unwrap_err();
            assert!(error.starts_with(why), "{error}");
        }
    }

    #[test]
    fn the_size_of_a_number_tells_the_unit_of_a_time() {
        let expected = Some(1_767_225_600_000_000_000);
        for number in [1_767_225_600_i64, 1_767_225_600_000, 1_767_225_600_000_000, 1_767_225_600_000_000_000]
        {
            assert_eq!(time(&json!(number)), expected);
        }
        assert_eq!(time(&json!("1767225600")), expected);
        assert_eq!(http_time("Thu, 01 Jan 2026 00:00:00 GMT"), expected);
        assert_eq!(time(&json!(1e300)), None);
    }

    #[test]
    fn the_same_measurement_is_new_once() {
        let mut seen = LastMeasured::default();
        let reading = |time| Reading { time, ..Reading::of("level", 1.0) };
        let new: Vec<bool> =
            [Some(1), Some(1), Some(2), None, None].map(|time| seen.is_new("a", &reading(time))).into();
        assert_eq!(new, [true, false, true, true, true]);
        assert!(seen.is_new("a", &Reading::of("level", 50.0).at(2)), "another value");
        assert!(seen.is_new("a", &Reading::of("depth", 50.0).at(2)), "another quantity");
    }
}
