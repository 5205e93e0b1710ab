//! The name of a channel as a subject.

use std::collections::BTreeMap;

use inquisitor_manifest::plan::Plan;

use crate::finding::Finding;

/// Begins the channel in a subject. A bracket alone would not do, because ids such as `export[1]` are usual.
const MARK: &str = "@[";

/// Returns the name of a channel as a subject.
pub fn subject_name(instrument: &str, channel: &str) -> String {
    format!("{instrument}{MARK}{}]", channel.replace(char::is_control, "\u{fffd}"))
}

/// Returns whether `subject` is the instrument `id` or one of its channels.
pub fn belongs_to(subject: &str, id: &str) -> bool {
    subject == id || channel_of(subject, id).is_some()
}

fn channel_of<'s>(subject: &'s str, id: &str) -> Option<&'s str> {
    subject.strip_prefix(id)?.strip_prefix(MARK)?.strip_suffix(']')
}

/// The instruments of an inquiry. An id may be any text, so only they can tell where a subject's channel begins.
pub trait Instruments {
    /// Returns whether an instrument has this id.
    fn has_instrument(&self, id: &str) -> bool;

    /// Splits a subject into its instrument and its channel. A subject that is no channel is returned whole.
    fn split_subject<'s>(&self, subject: &'s str) -> (&'s str, Option<&'s str>) {
        let mut split = (subject, None);
        // The longest id wins. An instrument that an edit has removed is unknown, and ends at the first mark.
        for (end, _) in subject.rmatch_indices(MARK) {
            if self.has_instrument(split.0) {
                break;
            }
            let id = &subject[..end];
            if let Some(channel) = channel_of(subject, id) {
                split = (id, Some(channel));
            }
        }
        split
    }

    /// Returns the instrument of a subject that is a channel. Any other subject is returned unchanged.
    fn instrument_of<'s>(&self, subject: &'s str) -> &'s str {
        self.split_subject(subject).0
    }

    /// Returns whether a subject is a channel.
    fn is_channel(&self, subject: &str) -> bool {
        self.split_subject(subject).1.is_some()
    }

    /// Returns a subject with another name in place of its instrument's id.
    fn renamed<'s>(&self, subject: &'s str, name_of: impl FnOnce(&'s str) -> &'s str) -> String {
        match self.split_subject(subject) {
            (id, Some(channel)) => subject_name(name_of(id), channel),
            (id, None) => name_of(id).to_owned(),
        }
    }
}

impl<T> Instruments for BTreeMap<String, T> {
    fn has_instrument(&self, id: &str) -> bool {
        self.contains_key(id)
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
