//! A channel that an edit has added or removed answers only for its own time.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use inquisitor_values::Timestamp;

use super::known::{Channels, names, stated_count};
use crate::table::Table;

/// The channels that an instrument had between two edits.
#[derive(Default, Clone)]
struct Revision<'s> {
    subjects: BTreeSet<&'s str>,
    stated: usize,
}

impl Revision<'_> {
    /// Returns whether the instrument certainly did not have this subject, because all its channels were heard of.
    fn lacks(&self, subject: &str) -> bool {
        self.subjects.len() >= self.stated.max(1) && !self.subjects.contains(subject)
    }
}

/// Returns for the subjects of a quantity the time from the edit that added each until the edit that removed it. A subject
/// without an entry answers for all time. `edits_of` gives the times at which an instrument began to read differently, in order.
pub(crate) fn times_of_channels<'s>(
    channels: &'s Channels,
    table: &Table<'_>,
    quantity: &str,
    edits_of: impl Fn(&str) -> Option<&'s Vec<Timestamp>>,
) -> BTreeMap<&'s str, Range<Timestamp>> {
    let mut times = BTreeMap::new();
    for id in channels.with_several(quantity) {
        let Some(edits) = edits_of(id) else { continue };
        let revisions = revisions(channels, table, quantity, id, edits);
        for subject in channels.subjects(quantity, id) {
            if channels.missing(quantity, subject).is_some() {
                continue;
            }
            let known_in = channels.since(quantity, id, subject).map(|since| revision_at(edits, since));
            let mut own =
                (0..revisions.len()).filter(|at| known_in == Some(*at) || !revisions[*at].lacks(subject));
            let Some(first) = own.next() else { continue };
            let last = own.next_back().unwrap_or(first);
            let from = if first == 0 { Timestamp::MIN } else { edits[first - 1] };
            times.insert(subject, from..edits.get(last).copied().unwrap_or(Timestamp::MAX));
        }
    }
    times
}

fn revision_at(edits: &[Timestamp], time: Timestamp) -> usize {
    edits.partition_point(|edit| *edit <= time)
}

fn revisions<'s>(
    channels: &'s Channels,
    table: &Table<'s>,
    quantity: &str,
    id: &str,
    edits: &[Timestamp],
) -> Vec<Revision<'s>> {
    let mut revisions = vec![Revision::default(); edits.len() + 1];
    for run in table.runs().filter(|run| names(table, run.start) == (quantity, id)) {
        let own = channels.subject_of(table, run.start);
        let stated = stated_count(table, run.start);
        for row in run {
            let revision = &mut revisions[revision_at(edits, table.time[row as usize])];
            revision.subjects.extend(own);
            revision.stated = revision.stated.max(stated);
        }
    }
    revisions
}
