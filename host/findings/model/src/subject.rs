//! Subjects: what a requirement judges, and the names under which they are stored and shown.
//!
//! A channel is one of several sensors that an instrument reads under the same quantity. Its name is
//! `INSTRUMENT@[CHANNEL]`. An id may be any text, so another instrument may have that very name. A declared id always
//! keeps its name, and the channel gets primes instead, as in `a@'[x]`. So no two subjects of an inquiry share a name.

use std::borrow::Borrow;
use std::collections::BTreeMap;

use inquisitor_manifest::plan::Plan;
use inquisitor_values::SubjectName;

use crate::finding::Finding;

/// Begins the channel in a name. A bracket alone would not do, because ids such as `export[1]` are usual.
const MARK: char = '@';
/// Tells a name that the host has made from an id that a manifest declares.
pub const PRIME: char = '\'';

/// An instrument, or one of its channels.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Subject<'n> {
    /// The id of the instrument. For a consensus or a derived quantity, this is its name.
    pub instrument: &'n str,
    /// The channel, or `None` for the instrument as a whole.
    pub channel: Option<&'n str>,
}

/// The instruments of an inquiry. Only they can tell which subject a name stands for.
pub trait Instruments {
    /// Returns whether an instrument has this id.
    fn has_instrument(&self, id: &str) -> bool;

    /// Returns the subject with this name.
    fn subject<'n>(&self, name: &'n str) -> Subject<'n> {
        let mut subject = Subject { instrument: name, channel: None };
        // The longest id wins. An instrument that an edit has removed is unknown, and ends at the first mark.
        for (end, _) in name.rmatch_indices(MARK) {
            if self.has_instrument(subject.instrument) {
                break;
            }
            let bracketed = name[end + MARK.len_utf8()..].trim_start_matches(PRIME);
            if let Some(channel) = bracketed.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
                subject = Subject { instrument: &name[..end], channel: Some(channel) };
            }
        }
        subject
    }

    /// Returns the name of an instrument's channel.
    fn channel_name(&self, instrument: &str, channel: &str) -> SubjectName {
        let channel = channel.replace(char::is_control, "\u{fffd}");
        let mut primes = String::new();
        loop {
            let name = format!("{instrument}{MARK}{primes}[{channel}]");
            let is_of_other = self.instrument_of(&name).len() > instrument.len();
            if !is_of_other {
                return name.into();
            }
            primes.push(PRIME);
        }
    }

    /// Returns the instrument of a subject that is a channel. Any other name is returned unchanged.
    fn instrument_of<'n>(&self, name: &'n str) -> &'n str {
        self.subject(name).instrument
    }

    /// Returns whether a subject is a channel.
    fn is_channel(&self, name: &str) -> bool {
        self.subject(name).channel.is_some()
    }

    /// Returns whether the subject `name` is the subject `whole`, or one of its channels.
    fn is_part_of(&self, name: &str, whole: &str) -> bool {
        name == whole || self.instrument_of(name) == whole
    }

    /// Returns a subject's name with another name in place of its instrument's id.
    fn renamed<'n>(&self, name: &'n str, name_of: impl FnOnce(&'n str) -> &'n str) -> String {
        let Subject { instrument, channel } = self.subject(name);
        match channel {
            Some(channel) => self.channel_name(name_of(instrument), channel).into(),
            None => name_of(instrument).to_owned(),
        }
    }
}

impl<K: Borrow<str> + Ord, T> Instruments for BTreeMap<K, T> {
    fn has_instrument(&self, id: &str) -> bool {
        self.contains_key(id)
    }
}

impl Instruments for [&str] {
    fn has_instrument(&self, id: &str) -> bool {
        self.contains(&id)
    }
}

impl Instruments for Plan {
    fn has_instrument(&self, id: &str) -> bool {
        self.instruments.contains_key(id)
    }
}

impl Instruments for Finding {
    fn has_instrument(&self, id: &str) -> bool {
        self.instruments.iter().any(|one| one.instrument == id)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_declared_id_keeps_its_name_and_a_channel_steps_aside() {
        let ids = ["a", "a@[x]", "a@'[x]"];
        assert_eq!(ids.channel_name("a", "y"), "a@[y]");
        assert_eq!(ids.channel_name("a", "x"), "a@''[x]");
        assert_eq!(ids.channel_name("a@[x]", "y"), "a@[x]@[y]");
        assert_eq!(ids.channel_name("a", "x]@[y"), "a@''[x]@[y]");
        assert!(!ids.is_part_of("a@[x]", "a") && ids.is_part_of("a@''[x]", "a"));
    }

    proptest! {
        #[test]
        fn every_subject_is_found_again_by_its_name(
            endings in prop::collection::vec(r"(@\[x\]|@'\[x\]|[@\[\]'x]){0,3}", 1..6),
            channel in r"(x|\]@\[|[@\[\]']){0,3}",
        ) {
            let ids = Vec::from_iter(endings.iter().map(|ending| format!("a{ending}")));
            let ids = Vec::from_iter(ids.iter().map(String::as_str));
            for &instrument in &ids {
                prop_assert_eq!(ids.subject(instrument), Subject { instrument, channel: None });
                let name = ids.channel_name(instrument, &channel);
                prop_assert_eq!(ids.subject(&name), Subject { instrument, channel: Some(channel.as_str()) });
            }
        }
    }
}
