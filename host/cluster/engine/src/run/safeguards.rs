//! The state with which the steps of a test are judged while it runs.

use std::borrow::Cow;
use std::sync::Arc;

use inquisitor_decision::{StepJudge, UnusableReading};
use inquisitor_manifest::plan::{Plan, PlannedStep};
use inquisitor_manifest::spec::InputValue;
use inquisitor_resources::blocking::spawn_blocking;
use parking_lot::Mutex;

pub(crate) struct Safeguards {
    pub(super) is_procedure: bool,
    /// `None` if no step is judged before the end.
    pub(super) judge: Option<Arc<Mutex<StepJudge<'static>>>>,
    /// The first step whose commands failed or were skipped. Its device may be in any state until the cleanup.
    pub(super) unsent: Mutex<Option<usize>>,
}

impl Safeguards {
    pub(crate) fn new(plan: &Plan) -> Self {
        let stops_at_requirement =
            !plan.requirements.is_empty() && plan.steps.iter().any(|step| step.break_on_failure);
        let mut judge = None;
        if plan.has_checks() || (stops_at_requirement && plan.is_test()) {
            judge = Some(Arc::new(Mutex::new(StepJudge::new(Cow::Owned(plan.clone())))));
        }
        Self { is_procedure: plan.is_procedure(), judge, unsent: Mutex::default() }
    }

    /// Works with the judge on another thread, because a waveform may have millions of samples.
    pub(super) async fn with_judge<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut StepJudge<'static>) -> T + Send + 'static,
    ) -> Option<T> {
        let judge = self.judge.clone()?;
        spawn_blocking(move || work(&mut judge.lock())).await.ok()
    }

    /// Returns the earlier readings for the parameters of a step.
    pub(super) async fn readings_for(
        &self,
        position: usize,
        step: &PlannedStep,
    ) -> Result<Vec<InputValue>, UnusableReading> {
        let Some(first) = step.sends.values().flatten().next() else { return Ok(Vec::new()) };
        let values = self.with_judge(move |judge| judge.values_to_send(position)).await;
        values.unwrap_or_else(|| Err(UnusableReading::Missing(first.clone())))
    }
}
