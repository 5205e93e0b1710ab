//! Remembers across an edit which rows of a file have arrived. The file delivers those rows again, and if a clock was
//! wrong, their dates do not tell that they are old.

use std::collections::BTreeMap;

use inquisitor_values::Timestamp;
use serde::{Deserialize, Serialize};

use super::rounds::Round;
use super::timeline::{Skew, Timeline};

/// The latest dates that an instrument has delivered before an edit.
#[derive(Debug, Clone, Copy, PartialEq, Default, Serialize, Deserialize)]
pub(super) struct KnownUntil {
    /// The latest date of all, if it was ahead of the host's clock.
    pub(super) ahead: Option<Timestamp>,
    /// The latest date that had been reached at the edit. Unlike `ahead`, it is never a stray date in the far future.
    pub(super) past: Option<Timestamp>,
    /// The start of the round that had these dates.
    pub(super) round: Option<Timestamp>,
}

/// By instrument. An instrument has no entry if its dates are enough to tell old rows from new ones.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub(super) struct KnownRows(BTreeMap<String, KnownUntil>);

impl KnownRows {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn of(&self, instrument: &str) -> KnownUntil {
        self.0.get(instrument).copied().unwrap_or_default()
    }

    /// Notes an instrument's last round with rows before an edit.
    pub(super) fn note(&mut self, last: &Round<'_>, timeline: &Timeline) {
        let ahead = last.observed.times().max().filter(|date| last.is_ahead(*date));
        let reached = timeline.now.max(timeline.skew.to_calendar(timeline.now));
        let past = last.observed.times().filter(|date| *date <= reached).max();
        let is_behind = past.is_some_and(|date| date < timeline.began);
        if ahead.is_some() || is_behind || timeline.skew != Skew::default() {
            let known = KnownUntil { ahead, past, round: Some(last.started) };
            self.0.insert(last.observed.instrument.clone(), known);
        }
    }

    pub(super) fn retain(&mut self, is_kept: impl Fn(&str) -> bool) {
        self.0.retain(|instrument, _| is_kept(instrument));
    }
}
