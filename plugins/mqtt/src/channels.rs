//! Names the sensor behind a message, if several may publish the same quantity.

use std::collections::BTreeSet;

use inquisitor_sdk::Reading;

use crate::parameters::Topic;

/// The entries of `topics` that share a quantity.
#[derive(Default)]
pub(crate) struct Channels<'a> {
    /// The topic and the pointer of each entry without a wildcard. These sensors must be heard.
    listed: BTreeSet<(&'a str, &'a str)>,
    pointers: BTreeSet<&'a str>,
    has_wildcard: bool,
}

impl<'a> Channels<'a> {
    pub(crate) fn add(&mut self, entry: &'a Topic) {
        self.pointers.insert(&entry.value);
        if entry.topic.contains(['+', '#']) {
            self.has_wildcard = true;
        } else {
            self.listed.insert((&entry.topic, &entry.value));
        }
    }

    /// Names the channel of a reading that `entry` has found in a message on `topic`.
    pub(crate) fn mark(&self, reading: Reading, entry: &Topic, topic: &str) -> Reading {
        if !self.has_wildcard && self.listed.len() == 1 {
            return reading;
        }
        let name =
            if self.pointers.len() > 1 { format!("{topic} {}", entry.value) } else { topic.to_owned() };
        reading.channel(name, self.listed.len())
    }
}
