//! Finds what a sensor's messages say about its readings, and its manifest leaves unread.

use inquisitor_access::error::Result;
use inquisitor_conductor::Summary;
use inquisitor_manifest::spec::Parameters;
use inquisitor_sources::RecentMessage;
use inquisitor_substrate::message::conditions::Conditions;
use inquisitor_substrate::message::{RECEIVED, TIMES};
use inquisitor_values::Timestamp;
use jiff::tz::TimeZone;

use super::clock::zone_of;
use super::names::leaf;
use super::rows;
use crate::queries::plan::from_plan;
use crate::saved::Sample;
use crate::state::{App, off_thread};

/// Fields of a message that would give a sensor a better record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Unread {
    /// This field says when the value was measured, but the reading gets the time of its arrival.
    Time(String),
    /// Each entry of a list has a reading with its time.
    List(StoredReadings),
}

/// The columns that read every entry of a list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredReadings {
    /// The path of the list.
    pub list: String,
    /// The column of values, such as `history.*.temp`.
    pub value: String,
    /// The column of times.
    pub time: String,
}

/// Splits a path at the first position in a list. Returns the path of the list, the position, and the rest.
fn split_at_position(path: &str) -> Option<(&str, &str, &str)> {
    path.match_indices('.').find_map(|(dot, _)| {
        let (position, rest) = path[dot + 1..].split_once('.')?;
        position.parse::<usize>().ok().map(|_| (&path[..dot], position, rest))
    })
}

impl Sample {
    /// Returns a list whose entries each have a time, and a number with the same name as the cell `value`.
    pub fn stored_readings(&self, value: &str) -> Option<StoredReadings> {
        self.cells.iter().find_map(|(name, _)| {
            let (list, position, rest) = split_at_position(name)?;
            if leaf(name) != leaf(value) || !self.is_number(name) {
                return None;
            }
            let entry = format!("{list}.{position}.");
            // Entries that name a device belong to different sensors.
            if self.ids(name).0.iter().any(|(device, _)| device.starts_with(&entry)) {
                return None;
            }
            let mut times = self.times(true).filter(|(time, _)| time != name);
            let time = times.find_map(|(time, _)| time.strip_prefix(&entry))?;
            Some(StoredReadings {
                list: list.to_owned(),
                value: format!("{list}.*.{rest}"),
                time: format!("{list}.*.{time}"),
            })
        })
    }
}

/// What a `table` instrument reads of a message.
struct Reader {
    parameters: Parameters,
    /// The columns that its source declares as times.
    declared_times: Vec<String>,
    zone: TimeZone,
}

impl Reader {
    fn text(&self, parameter: &str) -> Option<&str> {
        self.parameters.get(parameter)?.as_str()
    }

    fn takes_time_from(&self, cell: &str) -> bool {
        let is_usual = |name: &str| TIMES.contains(&name);
        let reads = |column: &str| column == cell || (is_usual(column) && is_usual(cell));
        match self.text("time") {
            Some(column) => reads(column),
            None => self.declared_times.iter().any(|column| column != RECEIVED && reads(column)),
        }
    }

    /// Looks at the latest message that has the instrument's value.
    fn unread_in(&self, messages: &[RecentMessage]) -> Option<Unread> {
        let value = self.text("value")?;
        let conditions = Conditions::of(&self.parameters);
        let (sample, received) = messages.iter().find_map(|message| {
            let mut samples = rows::of_message(&message.body).into_iter();
            let sample = samples
                .find(|sample| sample.is_number(value) && conditions.may_hold(|name| sample.text(name)))?;
            Some((sample, message.received))
        })?;
        self.unread(&sample, value, received)
    }

    fn unread(&self, sample: &Sample, value: &str, received: Timestamp) -> Option<Unread> {
        if let Some(stored) = sample.stored_readings(value) {
            return Some(Unread::List(stored));
        }
        if sample.times(true).any(|(cell, _)| self.takes_time_from(cell)) {
            return None;
        }
        let field = sample.time_field(value, received, Some(&self.zone))?;
        let clock = sample.clock(field, received, Some(&self.zone))?;
        if clock.is_right() { Some(Unread::Time(field.to_owned())) } else { None }
    }
}

/// Returns what the latest message of a sensor has beyond what its instrument reads. Only the member that received the
/// message knows it.
pub async fn unread(app: &App, watch: &Summary, sensor: &str) -> Result<Option<Unread>> {
    let name = watch.watch();
    let mut messages = app.execution.executor.sources().recent_messages().of(&name);
    if messages.is_empty() {
        return Ok(None);
    }
    let sensor = sensor.to_owned();
    let reader = from_plan(app, &watch.id, move |plan| {
        let instrument = plan.instruments.get(sensor.as_str())?;
        let source = plan.source_of(instrument).filter(|source| source.is_read_once())?;
        let types = source.parameters().get("types")?.as_object()?;
        let times = types.iter().filter(|(_, kind)| *kind == "timestamp");
        let reader = Reader {
            parameters: instrument.parameters.clone(),
            declared_times: times.map(|(name, _)| name.clone()).collect(),
            zone: zone_of(source.parameters().get("time_zone")),
        };
        Some((reader, RecentMessage::subscription_of(source)))
    });
    let Some((reader, subscription)) = reader.await?.flatten() else { return Ok(None) };
    messages.retain(|message| message.subscription == subscription);
    off_thread(move || reader.unread_in(&messages)).await
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn unread_in(message: &str, parameters: Value) -> Option<Unread> {
        let reader = Reader {
            parameters: serde_json::from_value(parameters).unwrap(),
            declared_times: vec!["time".to_owned()],
            zone: TimeZone::UTC,
        };
        let received = Timestamp::from_nanos(1_772_442_000_000_000_000);
        reader.unread_in(&[RecentMessage { subscription: None, body: message.as_bytes().into(), received }])
    }

    #[test]
    fn a_time_is_pointed_out_only_if_the_instrument_takes_none_from_the_message() {
        let message = r#"{"id":"a","t":4,"meta":{"at":1772441900}}"#;
        assert_eq!(unread_in(message, json!({ "value": "t" })), Some(Unread::Time("meta.at".to_owned())));
        assert_eq!(unread_in(message, json!({ "value": "t", "time": "meta.at" })), None);
        assert_eq!(unread_in(message, json!({ "value": "t", "where": { "id": "b" } })), None);

        let usual = r#"{"t":4,"timestamp":1772441900}"#;
        assert_eq!(unread_in(usual, json!({ "value": "t" })), None);
        assert!(unread_in(usual, json!({ "value": "t", "time": "received" })).is_some());
        let slow_clock = r#"{"t":4,"timestamp":1772438400}"#;
        assert_eq!(unread_in(slow_clock, json!({ "value": "t", "time": "received" })), None);
    }

    #[test]
    fn a_list_of_readings_is_told_from_a_list_of_sensors() {
        let readings = r#"{"id":"a","t":4,"log":[{"t":5,"ts":1772440000},{"t":9,"ts":1772441000}]}"#;
        let stored = StoredReadings { list: "log".into(), value: "log.*.t".into(), time: "log.*.ts".into() };
        for value in ["t", "log.0.t"] {
            assert_eq!(unread_in(readings, json!({ "value": value })), Some(Unread::List(stored.clone())));
        }
        let sensors = r#"{"all":[{"id":"a","t":5,"ts":1772440000},{"id":"b","t":9,"ts":1772440000}]}"#;
        assert_eq!(unread_in(sensors, json!({ "value": "all.0.t", "time": "all.0.ts" })), None);
    }
}
