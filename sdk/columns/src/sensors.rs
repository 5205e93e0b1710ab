//! Tells apart the sensors whose rows one instrument reads, so that each becomes a channel.
//!
//! A record has no channel until a field shows a second sensor. The less the name of the field says, the more its labels
//! must show. See [`Likelihood`]:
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
//! A field that [only relays](IdField::only_relays) splits a record only if the values show two sensors. That
//! happens if two machines both call their sensor `cpu`.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::labels::{IdField, Likelihood, Role, is_random_id};

/// The attribute of a reading that holds [`Sensors::successor`].
pub const FIRST_CHANNEL: &str = "inquisitor:first-channel";

/// The most labels of a field that one call follows. This is more than the host accepts as channels.
const MAX_LABELS: usize = 1024;
/// This many of the earliest and of the latest labels of a field are kept for the next call.
const KEPT_LABELS: usize = 8;
/// A label that lasts for at most this many rows is brief. Two rows allow for a missed message of the other sensor.
const BRIEF_ROWS: u32 = 2;
/// A label of this length is probably the UUID of a message.
const MESSAGE_ID_BYTES: usize = 20;
/// After this many changes of the gateway, the values may show that each gateway has a sensor of its own.
const MIN_CHANGES: u32 = 8;

/// The label that a row has in one field.
#[derive(Debug, Clone)]
pub struct Label<'a> {
    /// The name of the field.
    pub name: &'a str,
    /// What that name says.
    pub field: IdField,
    /// The label, which is not empty.
    pub text: Cow<'a, str>,
}

struct Row<'a> {
    labels: &'a [Label<'a>],
    time: i64,
    value: Option<f64>,
}

/// The sensors behind the readings of one quantity. A plugin keeps this in its state.
///
/// In each call, [note](Self::note) all rows and then [`split`](Self::split), for as long as that returns true. Then ask
/// for the [`channel`](Self::channel) of each row.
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

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
struct Field {
    /// Each label under its [`key`].
    labels: BTreeMap<String, Seen>,
    /// The key of the latest label, and for how many rows it has lasted.
    latest: (String, u32),
    /// Whether the field has held a number with a fraction, which is a reading.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    holds_readings: bool,
    /// What the values have shown, if the field only relays.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    relay: Option<Relay>,
    #[serde(skip)]
    pass: Pass,
}

/// How the values behave when the gateway changes. The values of one sensor continue, and those of two jump to and fro.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
struct Relay {
    /// The changes to a gateway that has had a value before.
    changes: u32,
    /// Those at which the value was much closer to that gateway's last value than to the previous row's.
    jumps: u32,
    /// Whether two gateways have had different values for one time.
    has_conflict: bool,
}

/// What a field has shown since the last look for a split.
#[derive(Debug, Clone, Default, PartialEq)]
struct Pass {
    /// The least likelihood of any label. `None` if there was no row.
    likelihood: Option<Likelihood>,
    rows: u64,
    /// The rows that have the time of the row before them, and another label.
    ties: u64,
    /// The time and the key of the previous row.
    previous: Option<(i64, String)>,
    has_message_id: bool,
    has_too_many_labels: bool,
    /// Whether a label was a UUID under a name that a message may have.
    has_random_id: bool,
    /// Whether the field did more than relay in some row.
    identifies: bool,
}

/// The rows with one label.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Seen {
    /// The label as it was first written.
    text: String,
    first: i64,
    last: i64,
    /// The number of unbroken runs of its rows, and how many of those that have ended were brief.
    runs: u32,
    brief_runs: u32,
    /// The value of `last` before this pass. A source may deliver the rows up to that time again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    known_until: Option<i64>,
    /// The value of its latest row, if the field only relays.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    value: Option<f64>,
    /// Whether this call has first seen the label, so that no earlier reading has it.
    #[serde(skip)]
    is_new: bool,
}

impl Sensors {
    /// Creates the sensors behind a channel that already has a name, such as a topic.
    pub fn named(name: Option<String>) -> Self {
        Self { name, ..Self::default() }
    }

    /// Notes a row that has a reading. `value` is that reading, if it is a number.
    pub fn note(&mut self, labels: &[Label<'_>], time: i64, value: Option<f64>) {
        self.note_in_part(labels, &Row { labels, time, value });
    }

    /// `labels` lacks the fields by which the record has been split on the way to this part.
    fn note_in_part(&mut self, labels: &[Label<'_>], row: &Row<'_>) {
        let Some(split) = &mut self.split else {
            self.rows += 1;
            for label in labels {
                match self.fields.get_mut(label.name) {
                    Some(field) => field.note(label, row),
                    None => self.fields.entry(label.name.to_owned()).or_default().note(label, row),
                }
            }
            return;
        };
        let Some(own) = labels.iter().find(|label| label.name == split.field) else { return };
        let key = key(&own.text);
        if !split.parts.contains_key(&*key) && split.parts.len() < MAX_LABELS {
            let part = Self::named(Some(name_of_part(self.name.as_deref(), &own.text)));
            split.parts.insert(key.to_string(), part);
        }
        if let Some(part) = split.parts.get_mut(&*key) {
            let mut others = labels.to_vec();
            others.retain(|label| label.name != split.field);
            part.note_in_part(&others, row);
        }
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
        let Some((name, field)) = telling
            .rev()
            .max_by_key(|(_, field)| (field.pass.identifies, field.pass.likelihood, field.labels.len()))
        else {
            self.fields.values_mut().for_each(Field::end_pass);
            return false;
        };
        let mut parts = BTreeMap::new();
        if let Some((key, seen)) = field.owner_of_past() {
            // The earlier readings keep their channel. If they had none, the host is told whose they were.
            if self.name.is_none() {
                self.successor = Some(seen.text.clone());
            }
            let channel = self.name.clone().unwrap_or_else(|| seen.text.clone());
            parts.insert(key.clone(), Self::named(Some(channel)));
        }
        self.split = Some(Split { field: name.clone(), parts });
        self.fields.clear();
        true
    }

    /// Returns whether the rows are of several sensors.
    pub fn are_several(&self) -> bool {
        self.split.is_some()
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

impl Field {
    fn note(&mut self, label: &Label<'_>, row: &Row<'_>) {
        let time = row.time;
        let only_relays = label.field.only_relays(row.labels.iter().map(|id| (id.field, &*id.text)));
        let number = label.text.parse::<f64>().ok().filter(|number| number.is_finite());
        let mut likelihood = label.field.likelihood;
        if let Some(number) = number.filter(|_| label.field.may_hold_readings) {
            self.holds_readings |= number.fract() != 0.0;
            likelihood =
                if likelihood > Likelihood::Possible { Likelihood::Possible } else { Likelihood::Unlikely };
        }
        let key = key(&label.text);
        let pass = &mut self.pass;
        pass.likelihood = Some(pass.likelihood.map_or(likelihood, |least| least.min(likelihood)));
        pass.rows += 1;
        pass.identifies |= !only_relays;
        pass.has_random_id |= label.field.role == Role::Anything && is_random_id(&label.text);
        match &mut pass.previous {
            Some((previous, own)) if *own == key => *previous = time,
            previous => {
                let before = previous.replace((time, key.to_string()));
                pass.ties += u64::from(before.is_some_and(|(before, _)| before == time));
            }
        }
        pass.has_message_id |= label.text.len() >= MESSAGE_ID_BYTES || number.is_some_and(|id| id >= 1000.0);

        if !self.labels.contains_key(&*key) {
            if self.labels.len() >= MAX_LABELS {
                pass.has_too_many_labels = true;
                return;
            }
            self.labels.insert(key.to_string(), Seen::new(&label.text, time));
        }
        if let Some(value) = row.value.filter(|_| only_relays) {
            self.note_relayed(&key, time, value);
        }
        let Some(seen) = self.labels.get_mut(&*key) else { return };
        seen.first = seen.first.min(time);
        seen.last = seen.last.max(time);
        if Some(time) <= seen.known_until {
            return;
        }
        if self.latest.0 == key {
            self.latest.1 = self.latest.1.min(BRIEF_ROWS) + 1;
            return;
        }
        seen.runs = seen.runs.saturating_add(1);
        let (ended, rows) = std::mem::replace(&mut self.latest, (key.into_owned(), 1));
        if let Some(ended) = self.labels.get_mut(&ended).filter(|_| rows <= BRIEF_ROWS) {
            ended.brief_runs = ended.brief_runs.saturating_add(1);
        }
    }

    fn note_relayed(&mut self, key: &str, time: i64, value: f64) {
        let previous = self.labels.get(&self.latest.0).and_then(|seen| Some((seen.last, seen.value?)));
        let Some(seen) = self.labels.get_mut(key).filter(|seen| Some(time) > seen.known_until) else {
            return;
        };
        let own_value = seen.value.replace(value);
        let Some((previous_time, previous_value)) = previous.filter(|_| self.latest.0 != key) else { return };
        let relay = self.relay.get_or_insert_default();
        let step = (value - previous_value).abs();
        relay.has_conflict |= previous_time == time && step > 0.0;
        if let Some(own_value) = own_value {
            relay.changes = relay.changes.saturating_add(1);
            relay.jumps = relay.jumps.saturating_add(u32::from(step > 2.0 * (value - own_value).abs()));
        }
    }

    /// `rows` counts the rows of this pass, with or without a label in this field.
    fn shows_several(&self, rows: u64) -> bool {
        let Some(likelihood) = self.pass.likelihood else { return false };
        if self.labels.len() < 2 || self.holds_readings {
            return false;
        }
        if likelihood == Likelihood::Certain {
            return true;
        }
        // A field that most rows lack holds remarks, and one with too many labels numbers the rows.
        let counts_rows = self.pass.has_too_many_labels && likelihood < Likelihood::Likely;
        if 2 * self.pass.rows < rows || counts_rows {
            return false;
        }
        if overlap(self.labels.values().filter(|seen| seen.runs == 1)) {
            return true;
        }
        if !self.pass.identifies {
            return self.relay.as_ref().is_some_and(Relay::shows_several);
        }
        (likelihood == Likelihood::Likely && overlap(self.labels.values()))
            || (likelihood >= Likelihood::Possible && self.takes_turns())
            || self.shares_times(likelihood)
    }

    fn takes_turns(&self) -> bool {
        // The id of a message returns once if the message is delivered twice.
        let turns = if self.pass.has_random_id { 3 } else { 2 };
        self.labels.values().any(|seen| seen.brief_runs >= turns)
            && self.labels.values().filter(|seen| seen.runs >= 2).count() >= 2
    }

    fn shares_times(&self, likelihood: Likelihood) -> bool {
        let Pass { rows, ties, has_message_id, .. } = self.pass;
        // A fast logger writes several rows in a second, and each may have an id of its own.
        let labels_repeat = 2 * self.labels.len() as u64 <= rows;
        let is_one_moment = ties + 1 == rows && (likelihood == Likelihood::Likely || !has_message_id);
        ties > 0 && (is_one_moment || (labels_repeat && 3 * ties >= rows))
    }

    /// Returns the label that the readings of earlier calls mostly had: the first of those that have returned, or else
    /// the latest.
    fn owner_of_past(&self) -> Option<(&String, &Seen)> {
        let known = self.labels.iter().filter(|(_, seen)| !seen.is_new);
        let returned = known.clone().filter(|(_, seen)| seen.runs >= 2).min_by_key(|(_, seen)| seen.first);
        returned.or_else(|| known.max_by_key(|(_, seen)| seen.known_until))
    }

    fn end_pass(&mut self) {
        self.pass = Pass::default();
        for seen in self.labels.values_mut() {
            seen.known_until = Some(seen.last);
        }
        if self.labels.len() > 2 * KEPT_LABELS {
            let mut labels = Vec::from_iter(std::mem::take(&mut self.labels));
            labels.sort_by_key(|(_, seen)| seen.first);
            labels.drain(KEPT_LABELS..labels.len() - KEPT_LABELS);
            self.labels.extend(labels);
        }
    }
}

impl Relay {
    fn shows_several(&self) -> bool {
        self.has_conflict || (self.changes >= MIN_CHANGES && self.jumps >= self.changes - self.changes / 4)
    }
}

impl Seen {
    fn new(text: &str, time: i64) -> Self {
        Self {
            text: text.to_owned(),
            first: time,
            last: time,
            runs: 0,
            brief_runs: 0,
            known_until: None,
            value: None,
            is_new: true,
        }
    }
}

/// Returns whether one of these records begins before another has ended.
fn overlap<'s>(labels: impl Iterator<Item = &'s Seen>) -> bool {
    let mut spans: Vec<(i64, i64)> = labels.map(|seen| (seen.first, seen.last)).collect();
    spans.sort_unstable();
    spans.windows(2).any(|pair| pair[1].0 < pair[0].1)
}

/// Labels of three or more letters are the same in any case, as they are for `where`.
fn key(label: &str) -> Cow<'_, str> {
    if label.len() >= 3 && label.contains(char::is_uppercase) {
        label.to_lowercase().into()
    } else {
        label.into()
    }
}

fn name_of_part(whole: Option<&str>, label: &str) -> String {
    whole.map_or_else(|| label.to_owned(), |whole| format!("{whole} {label}"))
}

#[cfg(test)]
mod tests {
    use super::*;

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
                    sensors.note(&labels(names, row), *time, Some(value));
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
            sensors.note(&labels(&["host", "sensor"], "g/cpu"), 1, Some(4.0));
            sensors.note(&labels(&["host", "sensor"], "h/cpu"), 1, Some(second));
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
            sensors.note(&labels(&["id"], &time.to_string()), time / 3, None);
            assert!(time % 2000 != 1999 || !sensors.split());
        }
        assert!(!sensors.split());
        assert!(serde_json::to_vec(&sensors).unwrap().len() < 2000);
    }
}
