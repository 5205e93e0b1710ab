//! Tracks the steps whose executor stopped responding. Such a step may have crashed the executor.
//!
//! Only that executor's crash guard knows whether the step was running during a crash. So the step waits for
//! its executor to restart, rather than crashing one host after another. If the executor does not return,
//! that counts as a crash of the step, and the count is passed to the next executor.

use std::collections::BTreeMap;
use std::time::Duration;

use inquisitor_journal::{Inquiry, StepResult, StepState};
use inquisitor_values::Failure;
use parking_lot::{Mutex, MutexGuard};
use tokio::time::Instant;

/// How long a step waits for its executor to restart. A container that has crashed twice is restarted after
/// ten seconds.
const RESTART_TIMEOUT: Duration = Duration::from_secs(15);

/// The steps of an inquiry that may have crashed their executor, by position.
pub(crate) struct Suspects(Mutex<BTreeMap<usize, Suspect>>);

#[derive(Debug, Clone, Default)]
pub(crate) struct Suspect {
    /// The executor that may have crashed, and the time until which the step waits for it to restart.
    pub(crate) executor: Option<(String, Instant)>,
    /// The number of hosts that crashed while running the step or did not return.
    pub(crate) crashes: u32,
}

impl Suspects {
    /// Creates the list of suspects for a new driver. A step is a suspect if its last attempt left no record,
    /// or if its record reports crashes of the host.
    pub(crate) fn new(inquiry: &Inquiry) -> Self {
        let until = Instant::now() + RESTART_TIMEOUT;
        let steps = inquiry.steps.iter();
        Self(Mutex::new(
            steps.filter_map(|(position, step)| Some((*position, suspect(step, until)?))).collect(),
        ))
    }

    pub(crate) fn get(&self, position: usize) -> Suspect {
        self.all().get(&position).cloned().unwrap_or_default()
    }

    /// Records that the step's executor stopped responding.
    pub(crate) fn lost(&self, position: usize, executor: &str) {
        self.all().entry(position).or_default().executor =
            Some((executor.to_owned(), Instant::now() + RESTART_TIMEOUT));
    }

    /// Counts a crash against the step, because its suspected executor did not come back in time.
    pub(crate) fn did_not_return(&self, position: usize) {
        let mut all = self.all();
        let suspect = all.entry(position).or_default();
        suspect.crashes += u32::from(suspect.executor.take().is_some());
    }

    /// Notes that the step's executor has answered. This clears the suspicion, unless the result reports
    /// crashes of the host.
    pub(crate) fn recorded(&self, position: usize, result: &StepResult) {
        match crashes(result) {
            Some(crashes) => self.all().insert(position, Suspect { executor: None, crashes }),
            None => self.all().remove(&position),
        };
    }

    fn all(&self) -> MutexGuard<'_, BTreeMap<usize, Suspect>> {
        self.0.lock()
    }
}

fn suspect(step: &StepState, until: Instant) -> Option<Suspect> {
    let is_open = step.record.as_ref().is_none_or(|record| {
        // The driver writes these kinds of record itself when no executor has returned one.
        matches!(record.result, StepResult::Skipped { .. } | StepResult::Failed(Failure::Host { .. }))
    });
    match step.record.as_ref().and_then(|record| crashes(&record.result)) {
        Some(crashes) => Some(Suspect { executor: None, crashes }),
        None => is_open.then(|| Suspect { executor: Some((step.executor.clone(), until)), crashes: 0 }),
    }
}

/// Returns the number of host crashes if the result says that the step was abandoned because of them.
fn crashes(result: &StepResult) -> Option<u32> {
    match result {
        StepResult::Failed(Failure::HostDied { times }) => Some(*times),
        _ => None,
    }
}
