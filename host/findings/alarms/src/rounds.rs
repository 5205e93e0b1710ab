//! The rounds that the judge gets, and how far it has judged them.

use std::collections::BTreeMap;

use inquisitor_decision::revisions::reads_same_rows;
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Substrate;
use inquisitor_model::reading::{CLOCK_TOLERANCE, Observed, RECORD_UNTIL, Reading, Value};
use inquisitor_values::Timestamp;
use serde::{Deserialize, Serialize};

/// One completed call of an instrument.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Round {
    /// The readings that no earlier round has delivered.
    pub observed: Observed,
    /// The calendar time at which the call began. Unlike [`Observed::time`], it is never the date of a file.
    pub started: Timestamp,
    /// The calendar time at which the call ended.
    pub ended: Timestamp,
    /// The number of the round, or `None` for stored readings that only serve as neighbours. The judge does not use it.
    pub number: Option<u32>,
}

impl Round {
    pub(super) fn has_rows(&self) -> bool {
        !self.observed.observation.is_empty()
    }

    /// Returns whether a reading's record reaches into this call, so that it is a device's latest value.
    pub(super) fn has_standing_value(&self) -> bool {
        let stands = |reading: &Reading| match reading.attributes.get(RECORD_UNTIL) {
            Some(Value::Integer(until)) => Timestamp::from_nanos(*until) + CLOCK_TOLERANCE >= self.started,
            _ => false,
        };
        self.observed.observation.readings.iter().any(stands)
    }

    /// Returns whether a row with this date comes from a clock that is ahead of the host's.
    pub(super) fn is_ahead(&self, date: Timestamp) -> bool {
        date > self.ended + CLOCK_TOLERANCE
    }
}

/// The rounds of each step of the plan in the order of their arrival, by the name of the step.
pub type RoundsByStep<'r> = BTreeMap<&'r str, &'r [Round]>;

/// For each step, the start of the last round with rows that the judge has seen.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub(super) struct Cursors(BTreeMap<String, Timestamp>);

impl Cursors {
    fn position(&self, step: &str, rounds: &[Round]) -> Option<usize> {
        let cursor = self.0.get(step)?;
        rounds.iter().rposition(|round| round.started == *cursor)
    }

    /// Returns the index of the step's first round that the judge has not seen.
    pub(super) fn unjudged(&self, step: &str, rounds: &[Round]) -> usize {
        self.position(step, rounds).map_or(0, |judged| judged + 1)
    }

    /// Returns the index of the first round whose rows have certainly just arrived. The first delivery of a step may
    /// hold rows from before the watch began.
    pub(super) fn first_with_news(&self, step: &str, rounds: &[Round]) -> usize {
        if self.0.contains_key(step) {
            return self.unjudged(step, rounds);
        }
        rounds.iter().position(Round::has_rows).map_or(0, |first| first + 1)
    }

    /// Forgets the steps that begin with a first delivery after an edit, because they read other data or read them in
    /// another way. Pushed rows are always news.
    pub(super) fn hand_over(&mut self, before: &Plan, after: &Plan) {
        let mut kept = BTreeMap::new();
        for step in &after.steps {
            let Some(instrument) = step.action.instrument() else { continue };
            let source = after.source_of_id(instrument);
            if reads_same_rows(before, after, instrument) || source.is_some_and(Substrate::is_read_once) {
                kept.extend(self.0.remove_entry(&step.name));
            }
        }
        self.0 = kept;
    }

    pub(super) fn advance(&mut self, rounds: &RoundsByStep<'_>) {
        for (step, own) in rounds {
            if let Some(last) = own.iter().rfind(|round| round.has_rows()) {
                self.0.insert((*step).to_owned(), last.started);
            }
        }
    }
}
