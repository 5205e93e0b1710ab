//! Carries the readings of a round's failed attempts to its final record, because findings and series read only that record.

use std::collections::BTreeMap;

use inquisitor_journal::{Inquiry, Salvaged, StepRecord};
use parking_lot::Mutex;

/// The salvaged readings of the rounds that have no final record yet, by the position of their step and their number.
pub(crate) struct Salvage(Mutex<BTreeMap<(usize, u32), Vec<Salvaged>>>);

impl Salvage {
    /// Begins with the rounds that an earlier driver has left unfinished.
    pub(crate) fn new(inquiry: &Inquiry) -> Self {
        let mut pending = BTreeMap::new();
        for (position, state) in &inquiry.steps {
            if let (None, Some(last)) = (&state.record, state.earlier.last())
                && !last.salvaged.is_empty()
            {
                pending.insert((*position, state.round), last.salvaged.clone());
            }
        }
        Self(Mutex::new(pending))
    }

    /// Adds the readings of the round's earlier attempts to a record.
    pub(super) fn add_to(&self, position: usize, round: u32, record: &mut StepRecord) {
        if let Some(earlier) = self.0.lock().get(&(position, round)) {
            record.salvaged.splice(..0, earlier.iter().cloned());
        }
    }

    /// Notes a record that has been committed.
    pub(super) fn note(&self, position: usize, round: u32, record: &StepRecord, is_final: bool) {
        if record.salvaged.is_empty() {
            return;
        }
        if is_final {
            self.0.lock().remove(&(position, round));
        } else {
            self.0.lock().insert((position, round), record.salvaged.clone());
        }
    }

    /// Returns the step and the number of each unfinished round that has readings.
    pub(crate) fn unfinished_rounds(&self) -> Vec<(usize, u32)> {
        self.0.lock().keys().copied().collect()
    }
}
