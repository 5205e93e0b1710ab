//! Follows the labels of one field from row to row, and decides whether they are of several sensors.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::labels::{IdField, Likelihood, Role, is_random_id};

/// The most labels of a field that one call follows. This is more than the host accepts as channels.
pub(super) const MAX_LABELS: usize = 1024;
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

/// A row that has a reading.
#[derive(Debug, Clone, Copy)]
pub struct Row {
    /// Its time, in nanoseconds since the Unix epoch.
    pub time: i64,
    /// Its reading, if that is a number.
    pub value: Option<f64>,
}

/// What the labels of one field have shown.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Field {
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
    previous: (Option<i64>, String),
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

impl Field {
    pub(super) fn note(&mut self, label: &Label<'_>, only_relays: bool, rows: &[Row]) {
        let number = label.text.parse::<f64>().ok().filter(|number| number.is_finite());
        self.holds_readings |=
            label.field.may_hold_readings && number.is_some_and(|number| number.fract() != 0.0);
        let key = key(&label.text);
        self.pass.note_label(label, number, only_relays);
        self.pass.note_rows(&key, rows);

        if !self.labels.contains_key(&*key) {
            if self.labels.len() >= MAX_LABELS {
                self.pass.has_too_many_labels = true;
                return;
            }
            self.labels.insert(key.to_string(), Seen::new(&label.text, rows[0].time));
        }
        let Some(seen) = self.labels.get_mut(&*key) else { return };
        for row in rows {
            seen.first = seen.first.min(row.time);
            seen.last = seen.last.max(row.time);
        }
        let known_until = seen.known_until;
        let new_rows = rows.iter().filter(|row| Some(row.time) > known_until);
        let Some(first) = new_rows.clone().next() else { return };
        let earlier_value = seen.value;
        if only_relays {
            seen.value = new_rows.clone().rev().find_map(|row| row.value).or(earlier_value);
        }
        if self.latest.0 != key {
            seen.runs = seen.runs.saturating_add(1);
            if only_relays {
                self.note_change_of_gateway(first, earlier_value);
            }
            self.begin_run(&key);
        }
        for _ in new_rows.take(BRIEF_ROWS as usize + 1) {
            self.latest.1 = self.latest.1.min(BRIEF_ROWS) + 1;
        }
    }

    fn begin_run(&mut self, key: &str) {
        let (latest, rows) = &mut self.latest;
        if let Some(ended) = self.labels.get_mut(latest).filter(|_| *rows <= BRIEF_ROWS) {
            ended.brief_runs = ended.brief_runs.saturating_add(1);
        }
        key.clone_into(latest);
        *rows = 0;
    }

    /// `earlier_value` is the last value that the gateway of `row` has had before.
    fn note_change_of_gateway(&mut self, row: &Row, earlier_value: Option<f64>) {
        let Some(previous) = self.labels.get(&self.latest.0) else { return };
        let Some((value, previous_value)) = row.value.zip(previous.value) else { return };
        let relay = self.relay.get_or_insert_default();
        let step = (value - previous_value).abs();
        relay.has_conflict |= previous.last == row.time && step > 0.0;
        if let Some(earlier_value) = earlier_value {
            relay.changes = relay.changes.saturating_add(1);
            relay.jumps = relay.jumps.saturating_add(u32::from(step > 2.0 * (value - earlier_value).abs()));
        }
    }

    /// `rows` counts the rows of this pass, with or without a label in this field.
    pub(super) fn shows_several(&self, rows: u64) -> bool {
        let Some(likelihood) = self.pass.likelihood else { return false };
        if self.labels.len() < 2 || self.holds_readings {
            return false;
        }
        if likelihood == Likelihood::Certain {
            return true;
        }
        // A field that most rows lack holds remarks.
        if 2 * self.pass.rows < rows || self.numbers_rows() {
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

    pub(super) fn numbers_rows(&self) -> bool {
        self.pass.has_too_many_labels && self.pass.likelihood < Some(Likelihood::Likely)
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

    /// Of the fields that show several sensors, the one with the greatest strength splits the record.
    pub(super) fn strength(&self) -> impl Ord + use<> {
        (self.pass.identifies, self.pass.likelihood, self.labels.len())
    }

    /// Returns the label that the readings of earlier calls mostly had: the first of those that have returned, or else
    /// the latest.
    pub(super) fn owner_of_past(&self) -> Option<&str> {
        let known = self.labels.values().filter(|seen| !seen.is_new);
        let returned = known.clone().filter(|seen| seen.runs >= 2).min_by_key(|seen| seen.first);
        Some(&returned.or_else(|| known.max_by_key(|seen| seen.known_until))?.text)
    }

    pub(super) fn end_pass(&mut self) {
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

impl Pass {
    /// `number` is the label's text as a number.
    fn note_label(&mut self, label: &Label<'_>, number: Option<f64>, only_relays: bool) {
        let mut likelihood = label.field.likelihood;
        if label.field.may_hold_readings && number.is_some() {
            likelihood =
                if likelihood > Likelihood::Possible { Likelihood::Possible } else { Likelihood::Unlikely };
        }
        self.likelihood = Some(self.likelihood.map_or(likelihood, |least| least.min(likelihood)));
        self.identifies |= !only_relays;
        self.has_random_id |= label.field.role == Role::Anything && is_random_id(&label.text);
        self.has_message_id |= label.text.len() >= MESSAGE_ID_BYTES || number.is_some_and(|id| id >= 1000.0);
    }

    fn note_rows(&mut self, key: &str, rows: &[Row]) {
        let (time, previous) = &mut self.previous;
        if previous != key {
            self.ties += u64::from(*time == rows.first().map(|row| row.time));
            key.clone_into(previous);
        }
        *time = rows.last().map(|row| row.time);
        self.rows += rows.len() as u64;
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
pub(super) fn key(label: &str) -> Cow<'_, str> {
    if label.len() >= 3 && label.contains(char::is_uppercase) {
        label.to_lowercase().into()
    } else {
        label.into()
    }
}
