//! Names the sensor behind a message, if several may publish the same quantity.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use inquisitor_columns::labels::IdField;
use inquisitor_columns::notes::Notes;
use inquisitor_columns::sensors::{FIRST_CHANNEL, Label, Row, Sensors};
use inquisitor_sdk::Reading;
use serde::{Deserialize, Serialize};

use crate::parameters::{Parameters, Topic, dotted};

/// The entries of `topics` that share a quantity.
#[derive(Default)]
struct Channels<'a> {
    /// The topic and the pointer of each entry without a wildcard. These sensors must be heard.
    listed: BTreeSet<(&'a str, &'a str)>,
    pointers: BTreeSet<&'a str>,
    has_wildcard: bool,
}

impl<'a> Channels<'a> {
    fn add(&mut self, entry: &'a Topic) {
        self.pointers.insert(&entry.value);
        if entry.topic.contains(['+', '#']) {
            self.has_wildcard = true;
        } else {
            self.listed.insert((&entry.topic, &entry.value));
        }
    }

    /// Returns the channel of the values that `entry` finds on `topic`, unless they are the only ones of their quantity.
    fn of_topic(&self, entry: &Topic, topic: &str) -> Option<String> {
        if !self.has_wildcard && self.listed.len() == 1 {
            return None;
        }
        Some(if self.pointers.len() > 1 { format!("{topic} {}", entry.value) } else { topic.to_owned() })
    }
}

/// The devices that publish on each topic. A gateway may pass on the messages of several under one topic.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Devices(BTreeMap<String, Sensors>);

/// A reading, with the message in which it was found.
pub(crate) struct Found<'a> {
    pub(crate) reading: Reading,
    pub(crate) entry: &'a Topic,
    pub(crate) topic: String,
    pub(crate) notes: Notes,
}

impl Found<'_> {
    fn key(&self) -> String {
        format!("{} {} {}", self.topic, self.entry.value, self.entry.quantity)
    }

    fn labels(&self, parameters: &Parameters) -> Vec<Label<'_>> {
        let value = dotted(&self.entry.value);
        let mut labels = Vec::new();
        for (name, text) in self.notes.fields.iter().filter(|(name, _)| parameters.heeds(name)) {
            // The topic says what the sensor is, so another id alone may be a device that has replaced the first.
            labels.extend(IdField::of(name, &value).map(|field| Label { name, field, text: text.into() }));
        }
        labels
    }
}

impl Devices {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn keep_only_splits(&mut self) {
        self.0.values_mut().for_each(Sensors::keep_only_splits);
        self.0.retain(|_, sensors| !sensors.is_empty());
    }

    /// Returns the readings, each with its channel if it needs one.
    pub(crate) fn name(&mut self, all: Vec<Found<'_>>, parameters: &Parameters) -> Vec<Reading> {
        let mut channels: BTreeMap<&str, Channels<'_>> = BTreeMap::new();
        for entry in &parameters.topics {
            channels.entry(&entry.quantity).or_default().add(entry);
        }
        let of_topic =
            |found: &Found<'_>| channels[found.entry.quantity.as_str()].of_topic(found.entry, &found.topic);
        loop {
            for found in all.iter().filter(|found| !found.notes.fields.is_empty()) {
                let sensors = self.0.entry(found.key()).or_insert_with(|| Sensors::named(of_topic(found)));
                let time = found.reading.time.unwrap_or_default();
                sensors.note(&found.labels(parameters), &[Row { time, value: found.reading.value.as_f64() }]);
            }
            let mut has_split = false;
            for sensors in self.0.values_mut() {
                has_split |= sensors.split();
            }
            if !has_split {
                break;
            }
        }
        self.0.retain(|_, sensors| !sensors.is_empty());

        let mut readings = Vec::new();
        for found in all {
            let sensors = self.0.get(&found.key());
            let channel = match sensors {
                Some(sensors) => sensors.channel(&found.labels(parameters)).map(Cow::into_owned),
                None => of_topic(&found),
            };
            let mut reading = found.reading;
            if let Some(channel) = channel {
                reading = reading.channel(channel, channels[found.entry.quantity.as_str()].listed.len());
            }
            if let Some(first) = sensors.and_then(Sensors::successor) {
                reading = reading.attribute(FIRST_CHANNEL, first);
            }
            readings.push(reading);
        }
        readings
    }
}
