//! Tells apart the sensors whose rows one instrument reads, so that each becomes a channel.
//!
//! A record has no channel until a field shows a second sensor. The less the name of the field says, the more its labels
//! must show. See [`Likelihood`](crate::labels::Likelihood):
//!
//! | likelihood | two labels are two sensors if |
//! |---|---|
//! | certain | both occur |
//! | likely | their records overlap in time |
//! | possible | they take turns from row to row |
//! | any | their rows share their times, or two unbroken runs of rows overlap in time |
//!
//! So neither the places of a shipment nor the ids of messages split a record. A channel may split again by another field,
//! as if the topic names a gateway and a field names the probe.
//!
//! A field that [only relays](crate::labels::IdField::only_relays) splits a record only if the values show two sensors. That
//! happens if two machines both call their sensor `cpu`.

mod field;

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use self::field::{Field, MAX_LABELS, key};
pub use self::field::{Label, Row};

/// The attribute of a reading that holds [`Sensors::successor`].
pub const FIRST_CHANNEL: &str = "inquisitor:first-channel";

/// The sensors behind the readings of one quantity. A plugin keeps this in its state.
///
/// In each call, [note](Self::note) all rows and then [`split`](Self::split), for as long as that returns true. The
/// [`channel`](Self::channel) of a noted row is final if no split follows.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Sensors {
    /// The channel of these rows, unless they are split.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    name: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    split: Option<Split>,
    /// What each field has shown so far. Empty after a split.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    fields: BTreeMap<String, Field>,
    /// The rows that were noted since the last look for a split.
    #[serde(skip)]
    rows: u64,
    /// The channel that continues the readings without a channel, if the split has happened in this call.
    #[serde(skip)]
    successor: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Split {
    field: String,
    /// The sensors under the [`key`] of each label.
    parts: BTreeMap<String, Sensors>,
}

impl Sensors {
    /// Creates the sensors behind a channel that already has a name, such as a topic.
    pub fn named(name: Option<String>) -> Self {
        Self { name, ..Self::default() }
    }

    /// Notes consecutive rows that have the same labels.
    pub fn note(&mut self, labels: &[Label<'_>], rows: &[Row]) {
        if !rows.is_empty() {
            self.note_in_part(labels, rows, &|_| false);
        }
    }

    /// `has_split` knows the fields by which the record has been split on the way to this part.
    fn note_in_part(&mut self, labels: &[Label<'_>], rows: &[Row], has_split: &dyn Fn(&str) -> bool) {
        let Some(Split { field, parts }) = &mut self.split else {
            self.rows += rows.len() as u64;
            for label in labels.iter().filter(|label| !has_split(label.name)) {
                let only_relays = label.field.only_relays(labels.iter().map(|id| (id.field, &*id.text)));
                match self.fields.get_mut(label.name) {
                    Some(field) => field.note(label, only_relays, rows),
                    None => {
                        self.fields.entry(label.name.to_owned()).or_default().note(label, only_relays, rows);
                    }
                }
            }
            return;
        };
        let Some(own) = labels.iter().find(|label| label.name == field) else { return };
        let key = key(&own.text);
        if !parts.contains_key(&*key) && parts.len() < MAX_LABELS {
            parts.insert(key.to_string(), Self::named(Some(name_of_part(self.name.as_deref(), &own.text))));
        }
        if let Some(part) = parts.get_mut(&*key) {
            part.note_in_part(labels, rows, &|name| name == field || has_split(name));
        }
    }

    /// Returns whether a field has turned out to number the rows. Its further labels then tell nothing.
    pub fn numbers_rows(&self, field: &str) -> bool {
        self.fields.get(field).is_some_and(Field::numbers_rows)
    }

    /// Splits each record in which the noted rows show several sensors. Returns whether there was one.
    pub fn split(&mut self) -> bool {
        if let Some(split) = &mut self.split {
            let mut has_split = false;
            for part in split.parts.values_mut() {
                has_split |= part.split();
            }
            return has_split;
        }
        let rows = std::mem::take(&mut self.rows);
        let telling = self.fields.iter().filter(|(_, field)| field.shows_several(rows));
        let Some((name, field)) = telling.rev().max_by_key(|(_, field)| field.strength()) else {
            self.fields.values_mut().for_each(Field::end_pass);
            return false;
        };
        let mut parts = BTreeMap::new();
        if let Some(owner) = field.owner_of_past() {
            // The earlier readings keep their channel. If they had none, the host is told whose they were.
            if self.name.is_none() {
                self.successor = Some(owner.to_owned());
            }
            let channel = self.name.clone().unwrap_or_else(|| owner.to_owned());
            parts.insert(key(owner).into_owned(), Self::named(Some(channel)));
        }
        self.split = Some(Split { field: name.clone(), parts });
        self.fields.clear();
        true
    }

    /// Returns the channel of a row, or `None` if it needs none.
    pub fn channel(&self, labels: &[Label<'_>]) -> Option<Cow<'_, str>> {
        let name = self.name.as_deref();
        let Some(split) = &self.split else { return name.map(Cow::Borrowed) };
        let Some(own) = labels.iter().find(|label| label.name == split.field) else {
            return Some(name_of_part(name, &format!("without {}", split.field)).into());
        };
        match split.parts.get(&*key(&own.text)) {
            Some(part) => part.channel(labels),
            // The first rows of a sensor may have no reading.
            None if split.parts.len() < MAX_LABELS => Some(name_of_part(name, &own.text).into()),
            // With these, there are more channels than the host accepts, so they pass no requirement.
            None => Some(name_of_part(name, "further sensors").into()),
        }
    }

    /// Returns the names of the channels into which the record has been split first.
    pub fn channels(&self) -> impl Iterator<Item = &str> {
        self.split.iter().flat_map(|split| split.parts.values()).filter_map(|part| part.name.as_deref())
    }

    /// Returns the channel to which the earlier readings without a channel belong, if this call has found a second sensor.
    pub fn successor(&self) -> Option<&str> {
        self.successor.as_deref()
    }

    /// Returns whether there is nothing to keep for the next call.
    pub fn is_empty(&self) -> bool {
        self.split.is_none() && self.fields.is_empty()
    }

    /// Forgets everything but the splits, for a state that would be too large.
    pub fn keep_only_splits(&mut self) {
        self.fields.clear();
        for part in self.split.iter_mut().flat_map(|split| split.parts.values_mut()) {
            part.keep_only_splits();
        }
    }
}

fn name_of_part(whole: Option<&str>, label: &str) -> String {
    whole.map_or_else(|| label.to_owned(), |whole| format!("{whole} {label}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::labels::IdField;

    fn labels<'a>(names: &[&'a str], row: &'a str) -> Vec<Label<'a>> {
        let label = |(name, text): (&&'a str, &'a str)| {
            let field = IdField::of(name, "t").unwrap();
            Label {
                name,
                field: if *name == "topic" { field.in_message() } else { field },
                text: text.into(),
            }
        };
        names.iter().zip(row.split(['/', '='])).map(label).collect()
    }

    /// Reads rows whose labels are separated by `/`, in calls that are separated by `|`. Returns the channel of each row.
    /// A row may end in `=` and its value. If `is_read_again`, each call also gets the rows of the earlier ones.
    fn channels(names: &[&str], calls: &str, is_read_again: bool) -> String {
        let mut state = "{}".to_owned();
        let mut rows: Vec<(i64, &str)> = Vec::new();
        let mut found = Vec::new();
        for call in calls.split('|') {
            let known = rows.len();
            rows.extend((known as i64..).zip(call.split(' ')));
            let mut sensors: Sensors = serde_json::from_str(&state).unwrap();
            loop {
                for (time, row) in &rows[if is_read_again { 0 } else { known }..] {
                    let value = row.split_once('=').map_or(4.0, |(_, value)| value.parse().unwrap());
                    sensors.note(&labels(names, row), &[Row { time: *time, value: Some(value) }]);
                }
                if !sensors.split() {
                    break;
                }
            }
            found.extend(sensors.successor().map(|channel| format!("({channel})")));
            for (_, row) in &rows[known..] {
                found.push(sensors.channel(&labels(names, row)).unwrap_or("-".into()).into_owned());
            }
            state = serde_json::to_string(&sensors).unwrap();
        }
        found.join(",")
    }

    #[test]
    fn a_second_sensor_splits_the_record_and_mere_labels_do_not() {
        for (name, calls, expected) in [
            ("topic", "a|a|a", "-,-,-"),
            ("topic", "a|a|b|a|c", "-,-,(a),b,a,c"),
            ("topic", "a b|b", "a,b,b"),
            ("topic", "Cold|cold|COLD", "-,-,-"),
            ("device", "a|b|a", "-,-,(a),a"),
            ("device", "a a|b b|b", "-,-,-,-,-"),
            ("id", "a|b|a|b|a", "-,-,-,(a),b,a"),
            ("id", "a a a a b a a a a b a", "a,a,a,a,b,a,a,a,a,b,a"),
            ("id", "1|2|3 4|5|6", "-,-,-,-,-,-"),
            ("location", "a a a|b|b|b|a a a|b b b|a", "-,-,-,-,-,-,-,-,-,-,-,-,-"),
            ("probe", "5|6|5.5|5|6|5|6", "-,-,-,-,-,-,-"),
            ("source", "a|b|a|b|a", "-,-,-,(a),b,a"),
            ("host", "a|b|a|b|a", "-,-,-,(a),b,a"),
            ("gateway", "a|b|a|b|a", "-,-,-,-,-"),
            ("node", "1|2|1", "-,-,(1),1"),
            ("unit_id", "1|2|1", "-,-,(1),1"),
            ("room", "21 22 21 22 21", "-,-,-,-,-"),
        ] {
            for is_read_again in [false, true] {
                assert_eq!(channels(&[name], calls, is_read_again), expected, "{name}: {calls}");
            }
        }
    }

    #[test]
    fn a_run_of_rows_shows_what_its_rows_show_one_by_one() {
        // Each bit of `pattern` chooses the gateway of a row. Times repeat, and the second pass has the first rows again.
        for pattern in 0..1 << 10 {
            let gateway = |row: &i64| if pattern >> row & 1 == 0 { "g/cpu" } else { "h/cpu" };
            let row = |row: &i64| Row { time: row * 2 / 3, value: (*row != 5).then_some((row % 4) as f64) };
            let mut by_runs = Sensors::default();
            let mut by_rows = Sensors::default();
            for end in [4, 10] {
                for run in Vec::from_iter(0..end).chunk_by(|left, right| gateway(left) == gateway(right)) {
                    let labels = labels(&["host", "sensor"], gateway(&run[0]));
                    by_runs.note(&labels, &Vec::from_iter(run.iter().map(row)));
                    run.iter().for_each(|one| by_rows.note(&labels, &[row(one)]));
                }
                assert_eq!(by_runs, by_rows, "{pattern:b}");
                assert_eq!(by_runs.split(), by_rows.split());
            }
        }
    }

    #[test]
    fn a_channel_splits_again_and_its_first_sensor_keeps_the_name() {
        let found = channels(&["topic", "device"], "g/a h/x|g/b|g/a|g/b h/x", false);
        assert_eq!(found, "g,h,g,g,g b,h");
    }

    #[test]
    fn a_gateway_is_part_of_the_id_only_if_the_sensor_has_no_name_of_its_own() {
        for (names, turn, is_split) in [
            (["host", "sensor"], "g/fridge|h/fridge", false),
            (["gateway_id", "device"], "g/a=4.0|h/a=4.1|g/a=4.3|h/a=4.2", false),
            (["host", "id"], "g/fridge|h/fridge", false),
            (["host", "name"], "g/mem|h/mem", true),
            (["host", "sensor"], "g/1|h/1", true),
            (["gateway", "probe"], "g/top|h/top", true),
            (["host", "sensor"], "g/cpu=41|h/cpu=55|g/cpu=43|h/cpu=54", true),
        ] {
            for is_read_again in [false, true] {
                let found = channels(&names, &[turn; 10].join("|"), is_read_again);
                assert!(found.ends_with(if is_split { "g,h" } else { "-,-" }), "{turn}: {found}");
            }
        }
    }

    #[test]
    fn two_gateways_with_different_values_for_one_time_have_two_sensors() {
        for (second, is_split) in [(4.0, false), (4.5, true)] {
            let mut sensors = Sensors::default();
            sensors.note(&labels(&["host", "sensor"], "g/cpu"), &[Row { time: 1, value: Some(4.0) }]);
            sensors.note(&labels(&["host", "sensor"], "h/cpu"), &[Row { time: 1, value: Some(second) }]);
            assert_eq!(sensors.split(), is_split);
        }
    }

    #[test]
    fn messages_that_are_delivered_twice_are_no_sensors() {
        for (calls, is_split) in [("a|b|a|b|c|d", false), ("a|b|a|b|a|b", true)] {
            let with_uuids = Vec::from_iter(calls.split('|').map(|id| id.repeat(32))).join("|");
            assert_eq!(!channels(&["id"], &with_uuids, false).ends_with('-'), is_split, "{calls}");
        }
    }

    #[test]
    fn the_ids_of_many_messages_leave_a_small_state() {
        let mut sensors = Sensors::default();
        for time in 0..5000 {
            sensors.note(&labels(&["id"], &time.to_string()), &[Row { time: time / 3, value: None }]);
            assert!(time % 2000 != 1999 || !sensors.split());
        }
        assert!(!sensors.split());
        assert!(serde_json::to_vec(&sensors).unwrap().len() < 2000);
    }
}
