//! Steps whose executor was lost without a word, and may have died of them.
//!
//! It alone knows whether it did, from the note that it left itself (see `deaths`). So such a step goes back to it when it is back, and
//! does not end one host after the other. Who stays away counts as dead of the step, and whoever gets it next is told so.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use inquisitor_journal::{Failure, Inquiry, StepRecord, StepResult, StepState};
use tokio::time::Instant;

/// How long a step waits for its executor to come back: a container that died twice is started again after ten seconds.
const PATIENCE: Duration = Duration::from_secs(15);

/// The suspects among the steps of an inquiry, by position.
pub(crate) struct Suspects(Mutex<BTreeMap<usize, Suspect>>);

#[derive(Debug, Clone, Default)]
pub(crate) struct Suspect {
    /// Who may have died of it, and until when the step waits for it.
    pub(crate) executor: Option<(String, Instant)>,
    /// Hosts that are known to have died of it, or did not come back.
    pub(crate) deaths: u32,
}

impl Suspects {
    /// What the journal tells a new driver: whose last attempt at a step left no word.
    pub(crate) fn new(inquiry: &Inquiry) -> Self {
        let until = Instant::now() + PATIENCE;
        let steps = inquiry.steps.iter();
        Self(Mutex::new(
            steps.filter_map(|(position, step)| Some((*position, suspect(step, until)?))).collect(),
        ))
    }

    pub(crate) fn get(&self, position: usize) -> Suspect {
        self.all().get(&position).cloned().unwrap_or_default()
    }

    /// Nothing more was heard of who ran it.
    pub(crate) fn lost(&self, position: usize, executor: &str) {
        self.all().entry(position).or_default().executor =
            Some((executor.to_owned(), Instant::now() + PATIENCE));
    }

    /// Who ran it did not come back in time.
    pub(crate) fn stays_away(&self, position: usize) {
        let mut all = self.all();
        let suspect = all.entry(position).or_default();
        suspect.deaths += u32::from(suspect.executor.take().is_some());
    }

    /// Its executor brought a record.
    pub(crate) fn recorded(&self, position: usize, record: &StepRecord) {
        match deaths(record) {
            Some(deaths) => self.all().insert(position, Suspect { executor: None, deaths }),
            None => self.all().remove(&position),
        };
    }

    fn all(&self) -> MutexGuard<'_, BTreeMap<usize, Suspect>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn suspect(step: &StepState, until: Instant) -> Option<Suspect> {
    let is_open = step.record.as_ref().is_none_or(|record| {
        // The driver's own records, where nobody else brought one.
        matches!(record.result, StepResult::Skipped { .. } | StepResult::Failed(Failure::Host { .. }))
    });
    match step.record.as_ref().and_then(deaths) {
        Some(deaths) => Some(Suspect { executor: None, deaths }),
        None => is_open.then(|| Suspect { executor: Some((step.executor.clone(), until)), deaths: 0 }),
    }
}

/// How many hosts died of the step, where it was given up for that.
fn deaths(record: &StepRecord) -> Option<u32> {
    match &record.result {
        StepResult::Failed(Failure::HostDied { times }) => Some(*times),
        _ => None,
    }
}
