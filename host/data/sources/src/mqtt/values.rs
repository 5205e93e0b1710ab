//! Extracts the values for the `mqtt` instrument from a message. The plugin gets one row for each value, and
//! turns it into a reading.
//!
//! The columns are `entry` (the position in the instrument's `topics`), `topic`, `received`, `retained`,
//! `value`, `measured` and the [`notes`]. `value` and `measured` hold the JSON at the entry's pointers `value` and `time`.
//!
//! The general row decoder cannot be used here. The instrument must support JSON Pointers, and values that
//! keep their JSON type. In the row decoder, each column has one declared type, and a list is split before a
//! pointer could lead into it.

use inquisitor_columns::notes::{self, Kept, Notes};
use inquisitor_manifest::spec::Parameters;
use inquisitor_model::cause::MessageProblem;
use inquisitor_substrate::message::unpacked;
use serde::Deserialize;
use serde_json::{Value, json};

use super::filter::delivers;
use crate::shared::broker::{Arrival, Decode, Message, Rows};

/// The maximum size of a message in bytes. A larger message is assumed to be a picture or a file, and not a
/// reading.
pub(super) const MAX_MESSAGE: usize = 256 << 10;
/// The maximum total size of the rows from one message, in bytes. If a message is a list, each item gives one
/// row for each entry of `topics`.
const MAX_LINES: usize = 8 << 20;
/// The maximum number of a message's fields that a hint for the user lists as JSON Pointers.
const MAX_FIELDS: usize = 20;

/// An entry of the instrument's `topics`.
#[derive(Deserialize)]
pub(super) struct Entry {
    pub(super) topic: String,
    #[serde(default)]
    value: String,
    time: Option<String>,
    unit: String,
    #[serde(default)]
    pub(super) retained_is_current: bool,
}

pub(super) struct Values(pub(super) Vec<Entry>);

impl Decode for Values {
    fn decode(&self, message: &Message, arrival: Arrival) -> Result<Rows, MessageProblem> {
        let topic = &message.topic;
        let is_retained = message.delivery.is_retained;
        let mut rows = Rows::default();
        let mut entries =
            Vec::from_iter(self.0.iter().enumerate().filter(|(_, entry)| delivers(&entry.topic, topic)));
        if entries.is_empty() {
            return Ok(rows);
        }
        entries.retain(|(_, entry)| !is_retained || entry.time.is_some() || entry.retained_is_current);
        let Some((_, first)) = entries.first() else {
            rows.hint = Some(format!(
                "`{topic}` has only a retained message, which may be of any age; name the time in it, as `time: /at`, or write \
                 `retained_is_current: true` where each change is published"
            ));
            return Ok(rows);
        };
        let too_large = MessageProblem::TooLarge { max_bytes: MAX_MESSAGE };
        let payload =
            unpacked(message.payload.as_deref().filter(|bytes| bytes.len() <= MAX_MESSAGE).ok_or(too_large)?);
        let document = document(&payload?)?;
        let received = arrival.at.to_jiff().to_string();
        let kept =
            arrival.kept_since.map(|from| Kept { from: from.as_nanos(), until: arrival.at.as_nanos() });
        for (position, entry) in &entries {
            let mut readings = 0;
            for (value, item) in entry.values(&document) {
                let measured = entry.time.as_ref().and_then(|pointer| item.pointer(pointer));
                readings += u64::from(entry.is_reading(value) && measured.is_some() == entry.time.is_some());
                let row = json!({
                    "entry": position, "topic": topic, "received": received, "retained": is_retained,
                    "value": value.to_string(), "measured": measured.map(Value::to_string),
                    notes::COLUMN: Notes { kept, ..entry.notes(item) }.to_cell(),
                });
                rows.lines += &format!("{row}\n");
                if rows.lines.len() > MAX_LINES {
                    return Err(MessageProblem::ValuesTooLarge { max_bytes: MAX_LINES });
                }
            }
            rows.counts.push((*position, readings));
        }
        if rows.lines.is_empty() {
            let mut found = Vec::new();
            pointers(&document, "", &mut found);
            let wanted = if first.value.is_empty() {
                "is a value alone".to_owned()
            } else {
                format!("has `{}`", first.value)
            };
            rows.hint = Some(format!(
                "messages arrive, but none {wanted}; in the last one, on `{topic}`, `value` can be `{}`",
                found.join("`, `")
            ));
        }
        Ok(rows)
    }

    fn file_parameters(&self) -> Parameters {
        let types = json!({
            "entry": "integer", "topic": "text", "received": "timestamp", "retained": "boolean", "value": "text", "measured": "text",
            notes::COLUMN: "text",
        });
        let columns = json!(["entry", "topic", "received", "retained", "value", "measured", notes::COLUMN]);
        let parameters = [("format", json!("jsonl")), ("types", types), ("columns", columns)];
        parameters.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()
    }
}

impl Entry {
    /// Returns the values that this entry selects from a message. Each value is paired with the JSON item
    /// that contains it, to which the entry's pointers are relative. If the message is a list and the `value`
    /// pointer selects nothing from the list as a whole, each item is treated as a separate message.
    fn values<'a>(&self, document: &'a Value) -> Vec<(&'a Value, &'a Value)> {
        let find = |item: &'a Value| {
            let is_other_event = self.value.is_empty() && (item.is_object() || item.is_array());
            Some((item.pointer(&self.value).filter(|_| !is_other_event)?, item))
        };
        match (find(document), document) {
            (None, Value::Array(items)) => items.iter().filter_map(find).collect(),
            (found, _) => found.into_iter().collect(),
        }
    }

    /// Returns the ids and statuses in each object on the way from `item` to this entry's value.
    fn notes(&self, item: &Value) -> Notes {
        let mut notes = Notes::default();
        for (end, _) in self.value.match_indices('/') {
            let Some(Value::Object(members)) = item.pointer(&self.value[..end]) else { continue };
            let parent = self.value[..=end].trim_start_matches('/').replace('/', ".");
            let next = self.value[end + 1..].split('/').next();
            for (name, member) in members.iter().filter(|(name, _)| next != Some(name.as_str())) {
                notes.add_json(&format!("{parent}{name}"), member);
            }
        }
        notes
    }

    /// Whether a value is a reading that counts towards `stop_after`.
    fn is_reading(&self, value: &Value) -> bool {
        match value {
            Value::String(text) => self.unit == "1" || text.trim().parse().is_ok_and(f64::is_finite),
            other => other.is_number() || other.is_boolean(),
        }
    }
}

/// Parses a message as JSON, and falls back to plain text.
fn document(payload: &[u8]) -> Result<Value, MessageProblem> {
    let error = match serde_json::from_slice(&inquisitor_loose_json::strict(payload)) {
        Ok(document) => return Ok(document),
        Err(error) => error,
    };
    match std::str::from_utf8(payload) {
        Err(_) => Err(MessageProblem::NoText),
        // Report broken JSON as an error. If it were treated as text, it would look like a message that
        // simply lacks the value.
        Ok(text) if text.trim_start().starts_with(['{', '[']) => {
            Err(MessageProblem::BrokenJson { text: format!("{text:.60}"), message: error.to_string() })
        }
        Ok(text) => Ok(text.into()),
    }
}

/// Adds the JSON Pointers of the document's first scalar values to `found`. The recursion is bounded because
/// the parser limits the document's depth.
fn pointers(document: &Value, prefix: &str, found: &mut Vec<String>) {
    let mut visit = |name: &str, value| {
        if found.len() < MAX_FIELDS {
            pointers(value, &format!("{prefix}/{:.60}", name.replace('~', "~0").replace('/', "~1")), found);
        }
    };
    match document {
        Value::Object(members) => members.iter().for_each(|(name, value)| visit(name, value)),
        Value::Array(items) => {
            items.iter().enumerate().for_each(|(index, item)| visit(&index.to_string(), item));
        }
        _ => found.push(if prefix.is_empty() { "\"\"".to_owned() } else { prefix.to_owned() }),
    }
}

#[cfg(test)]
mod tests {
    use inquisitor_values::Timestamp;

    use super::*;
    use crate::shared::broker::Delivery;

    fn decode(
        mut entry: Value,
        payload: impl AsRef<[u8]>,
        is_retained: bool,
    ) -> Result<Rows, MessageProblem> {
        (entry["topic"], entry["unit"]) = (json!("tank/+"), json!("m"));
        let delivery = Delivery { is_retained, ..Delivery::default() };
        let message = Message {
            topic: "tank/1".to_owned(),
            payload: Some(payload.as_ref().to_vec().into()),
            delivery,
            subscriptions: Vec::new(),
        };
        let arrival = Arrival { at: Timestamp::EPOCH, kept_since: None };
        Values(vec![serde_json::from_value(entry).unwrap()]).decode(&message, arrival)
    }

    #[test]
    fn the_ids_on_the_way_to_a_value_are_noted() {
        let message = r#"{"dev":{"eui":"a"},"gateway_id":"g","probe":{"id":7,"sensor":1},"other":{"id":8}}"#;
        let rows = decode(json!({ "value": "/probe/sensor" }), message, false).unwrap();
        let row: Value = serde_json::from_str(&rows.lines).unwrap();
        let notes = Notes::read(row[notes::COLUMN].as_str().unwrap());
        assert_eq!(json!(notes.fields), json!({ "dev.eui": "a", "gateway_id": "g", "probe.id": "7" }));
    }

    #[test]
    fn each_value_is_a_row_and_only_a_reading_counts() {
        for (pointer, payload, values, readings) in [
            ("", "1.5", &["1.5"][..], 1),
            ("", "offline", &["\"offline\""], 0),
            ("", "[1, 2]", &["1", "2"], 2),
            ("/v", r#"{"v": NaN}"#, &["null"], 0),
            ("/v", r#"[{"v": 1}, {"event": "join"}, {"v": "2"}]"#, &["1", "\"2\""], 2),
            ("/1/v", r#"[{"v": 1}, {"v": 2}]"#, &["2"], 1),
        ] {
            let rows = decode(json!({ "value": pointer }), payload, false).unwrap();
            let found =
                rows.lines.lines().map(|line| serde_json::from_str::<Value>(line).unwrap()["value"].clone());
            assert_eq!(Vec::from_iter(found), values, "{payload}");
            assert_eq!(rows.counts, [(0, readings)], "{payload}");
        }
        let broken = decode(json!({ "value": "/v" }), r#"{"v": 50,"#, false);
        assert!(matches!(broken, Err(MessageProblem::BrokenJson { .. })));
    }

    #[test]
    fn a_compressed_message_is_unpacked() {
        let packed = b"\x1f\x8b\x08\0\0\0\0\0\x02\x03\x33\xd4\x33\x05\0\xba\x9b\x5c\x87\x03\0\0\0";
        assert!(decode(json!({}), packed, false).unwrap().lines.contains(r#""value":"1.5""#));
    }

    #[test]
    fn a_message_without_a_row_says_what_would_read_it() {
        for (entry, payload, is_retained, expected) in [
            (json!({ "value": "level" }), r#"{"a/b": {"level": 1}}"#, false, "`value` can be `/a~1b/level`"),
            (json!({}), r#"{"level": 1}"#, false, "`value` can be `/level`"),
            (json!({}), "1", true, "may be of any age; name the time in it"),
        ] {
            let rows = decode(entry, payload, is_retained).unwrap();
            assert!(
                rows.lines.is_empty() && rows.hint.as_ref().unwrap().contains(expected),
                "{:?}",
                rows.hint
            );
        }
        for entry in
            [json!({ "value": "/v", "time": "/at" }), json!({ "value": "/v", "retained_is_current": true })]
        {
            assert_eq!(decode(entry, r#"{"v": 1, "at": 5}"#, true).unwrap().counts, [(0, 1)]);
        }
    }
}
