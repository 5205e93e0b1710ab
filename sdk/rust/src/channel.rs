//! Tells apart the sensors that one instrument reads under the same quantity.

use std::collections::{BTreeMap, BTreeSet};

use crate::reading::{CHANNEL, Reading, Series};

/// One of the values that an instrument reads in each poll.
///
/// If several values have the same quantity, their readings must [name their channel](Reading::channel). This type finds
/// those values, and [`crate::Poll`] names their readings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Channel {
    quantity: String,
    name: String,
    /// The number of channels of the quantity.
    count: usize,
}

impl Channel {
    /// Returns the channel of each value. A value has a quantity, and a name such as its address in the device. Values
    /// with the same quantity and name are repeated measurements of one channel.
    pub fn all<'a>(values: impl IntoIterator<Item = (&'a str, String)>) -> Vec<Self> {
        let values: Vec<(&str, String)> = values.into_iter().collect();
        let mut names: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
        for (quantity, name) in &values {
            names.entry(quantity).or_default().insert(name);
        }
        let mut channels = Vec::new();
        for (quantity, name) in &values {
            channels.push(Self {
                quantity: (*quantity).to_owned(),
                name: name.clone(),
                count: names[quantity].len(),
            });
        }
        channels
    }

    /// The channel's quantity.
    pub fn quantity(&self) -> &str {
        &self.quantity
    }

    /// Names the reading's channel, unless it is the only one of its quantity.
    pub fn mark(&self, reading: Reading) -> Reading {
        if self.count > 1 { reading.channel(self.name.as_str(), self.count) } else { reading }
    }

    /// Returns the text that says why a value of this channel is not among `readings`.
    pub(crate) fn unread(&self, why: &str, readings: &[Reading]) -> Reading {
        let text = self.mark(Reading::of(self.quantity.as_str(), why));
        let name = (CHANNEL.to_owned(), self.name.as_str().into());
        let has_others =
            readings.iter().any(|one| one.quantity == self.quantity && one.attributes.contains(&name));
        if self.count > 1 && !has_others { text.attribute("inquisitor:missing", true) } else { text }
    }

    pub(crate) fn mark_series(&self, series: Series) -> Series {
        if self.count > 1 { series.channel(self.name.as_str(), self.count) } else { series }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_different_values_of_one_quantity_are_named() {
        let values = [("heat", "a"), ("heat", "b"), ("heat", "b"), ("level", "c"), ("level", "c")];
        let channels = Channel::all(values.map(|(quantity, name)| (quantity, name.to_owned())));
        let plain = || Reading::of("value", 1.0);
        let marked = Vec::from_iter(channels.iter().map(|channel| channel.mark(plain())));
        let named = |name| plain().channel(name, 2);
        assert_eq!(marked, [named("a"), named("b"), named("b"), plain(), plain()]);
    }

    #[test]
    fn a_channel_is_missing_only_if_none_of_its_samples_was_read() {
        let channels = Channel::all([("heat", "a".to_owned()), ("heat", "b".to_owned())]);
        let readings = [channels[0].mark(Reading::of("heat", 1.0))];
        let text = |name| Reading::of("heat", "broken").channel(name, 2);
        assert_eq!(channels[0].unread("broken", &readings), text("a"));
        assert_eq!(channels[1].unread("broken", &readings), text("b").attribute("inquisitor:missing", true));
    }
}
