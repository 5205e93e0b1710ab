//! Carries the readings of a step's failed attempts to its final record, because a finding reads only that record.

use std::collections::BTreeMap;

use inquisitor_journal::{Answer, Inquiry, Salvaged};
use parking_lot::Mutex;

/// The salvaged readings of the steps that have no final record yet, by position.
pub(crate) struct Salvage(Mutex<BTreeMap<usize, Vec<Salvaged>>>);

impl Salvage {
    /// Begins with the steps that an earlier driver has left unfinished.
    pub(crate) fn new(inquiry: &Inquiry) -> Self {
        let mut pending = BTreeMap::new();
        for (position, state) in &inquiry.steps {
            if let (None, Some(last)) = (&state.record, state.earlier.last()) {
                pending.insert(*position, last.salvaged.clone());
            }
        }
        Self(Mutex::new(pending))
    }

    /// Adds the readings of the step's earlier attempts to an answer.
    pub(super) fn add_to(&self, position: usize, answer: &mut Answer) {
        if let Some(earlier) = self.0.lock().get(&position) {
            answer.salvaged.splice(..0, earlier.iter().cloned());
        }
    }

    /// Notes the readings of a failed attempt whose record has been committed.
    pub(super) fn note(&self, position: usize, salvaged: Vec<Salvaged>) {
        self.0.lock().insert(position, salvaged);
    }
}
