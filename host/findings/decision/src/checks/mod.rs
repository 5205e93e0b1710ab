//! Judges a step of a procedure as soon as it ends. The engine and the finding both use [`StepJudge`], so what stops a
//! procedure is what its finding reports.
//!
//! | module | does |
//! |---|---|
//! | `results` | keeps the readings that later steps may use, and finds them by name |
//! | `excerpt` | applies the decision rule to a few steps |
//! | `numbers` | judges one quantity at one step |
//! | `expect` | decides the `expect` of a step |
//! | `required` | tells whether a step has broken a requirement |

mod excerpt;
mod expect;
mod numbers;
mod required;
mod results;

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::InputValue;
use inquisitor_manifest::{InputError, check_sendable};
use inquisitor_model::finding::CheckFinding;
use inquisitor_model::loss::Losses;
use inquisitor_model::reading::{Observed, StepFailure};

use self::excerpt::Excerpts;
use self::results::Results;

/// The state of a procedure between two steps.
pub struct StepJudge<'a> {
    plan: Cow<'a, Plan>,
    results: Results<'a>,
    excerpts: Excerpts,
    /// The data that the instruments have lost so far.
    pub losses: Losses,
}

/// Why an earlier reading cannot be sent to a device.
#[derive(Debug, Clone, PartialEq, thiserror::Error)]
pub enum UnusableReading {
    /// The step gave no value, or one that cannot be trusted.
    #[error("nothing was sent, because `{{{{{0}}}}}` has no usable value")]
    Missing(String),
    /// The text could change the meaning of a command.
    #[error("nothing was sent, because the value of `{{{{{0}}}}}` {1}")]
    Unsafe(String, InputError),
}

impl<'a> StepJudge<'a> {
    /// Begins before the first step.
    pub fn new(plan: Cow<'a, Plan>) -> Self {
        Self { excerpts: Excerpts::new(&plan), plan, results: Results::default(), losses: Losses::default() }
    }

    /// Notes how a step has ended, after all steps that it waits for. Without readings, it has failed or was skipped.
    pub fn add(&mut self, position: usize, observed: Option<Cow<'a, Observed>>) {
        self.results.add(&self.plan, position, observed);
    }

    /// Notes that the step that was added last has failed after its readings. They are judged, but no later step relies on it.
    pub fn note_failure(&mut self, position: usize) {
        self.results.note_failure(&self.plan, position);
    }

    /// Decides the checks of the step that was added last.
    pub fn checks(&self, position: usize) -> Vec<CheckFinding> {
        let expect = &self.plan.steps[position].expect;
        expect.iter().map(|(quantity, expectation)| self.check(position, quantity, expectation)).collect()
    }

    /// Returns the earlier readings that a step has in its parameters.
    ///
    /// # Errors
    /// If one of them must not be sent.
    pub fn values_to_send(&self, position: usize) -> Result<Vec<InputValue>, UnusableReading> {
        let mut values = Vec::new();
        for name in BTreeSet::from_iter(self.plan.steps[position].sends.values().flatten()) {
            let value =
                self.named_value(position, name).ok_or_else(|| UnusableReading::Missing(name.clone()))?;
            check_sendable(&value.text()).map_err(|error| UnusableReading::Unsafe(name.clone(), error))?;
            values.push(value);
        }
        Ok(values)
    }
}

/// Decides the checks of all steps. `observed` must also have the steps whose readings do not count.
pub(crate) fn judge_all(
    plan: &Plan,
    observed: &[Observed],
    failures: &[StepFailure],
    losses: &Losses,
) -> Vec<CheckFinding> {
    let mut checks = Vec::new();
    if !plan.has_checks() {
        return checks;
    }
    let by_step = BTreeMap::from_iter(observed.iter().map(|one| (&one.step, one)));
    let failed = BTreeSet::from_iter(failures.iter().map(|failure| &failure.step));
    let mut judge = StepJudge::new(Cow::Borrowed(plan));
    judge.losses = losses.clone();
    for (position, step) in plan.steps.iter().enumerate() {
        judge.add(position, by_step.get(&step.name).map(|one| Cow::Borrowed(*one)));
        if failed.contains(&step.name) {
            judge.note_failure(position);
        }
        checks.extend(judge.checks(position));
    }
    checks
}
