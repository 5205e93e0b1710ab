//! A channel that an edit has added or removed answers only for its own time.

use std::collections::BTreeSet;
use std::ops::Range;

use inquisitor_values::Timestamp;

use super::known::{Channels, names, stated_count};
use super::name::instrument_of;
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

/// Returns the time from the edit that added a subject until the edit that removed it. `edits` has the times at which its
/// instrument began to read differently, in order. Returns `None` if the subject answers for all time.
pub(crate) fn time_of_channel(
    channels: &Channels,
    table: &Table<'_>,
    quantity: &str,
    subject: &str,
    edits: &[Timestamp],
) -> Option<Range<Timestamp>> {
    let id = instrument_of(subject);
    if !channels.has_several(quantity, id) || channels.missing(quantity, subject).is_some() {
        return None;
    }
    let position = |time: Timestamp| edits.partition_point(|edit| *edit <= time);
    let mut revisions = vec![Revision::default(); edits.len() + 1];
    if let Some(since) = channels.since(quantity, subject) {
        revisions[position(since)].subjects.insert(subject);
    }
    for run in table.runs().filter(|run| names(table, run.start) == (quantity, id)) {
        let own = channels.subject_of(table, run.start);
        let stated = stated_count(table, run.start);
        for row in run {
            let revision = &mut revisions[position(table.time[row as usize])];
            revision.subjects.extend(own);
            revision.stated = revision.stated.max(stated);
        }
    }
    let first = revisions.iter().position(|revision| !revision.lacks(subject))?;
    let last = revisions.iter().rposition(|revision| !revision.lacks(subject))?;
    let from = if first == 0 { Timestamp::MIN } else { edits[first - 1] };
    Some(from..edits.get(last).copied().unwrap_or(Timestamp::MAX))
}
