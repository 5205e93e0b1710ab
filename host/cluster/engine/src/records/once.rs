//! Collects what the finding of an inquiry that runs once is computed from.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicBool;

use inquisitor_decision::{Carryover, conclude_unless};
use inquisitor_journal::{Inquiry, Journal, StepRecord};
use inquisitor_log::{Round, Unread};
use inquisitor_manifest::plan::{Plan, PlannedStep};
use inquisitor_model::finding::Finding;
use inquisitor_model::reading::{Observation, Observed, StepFailure};
use inquisitor_report::word;
use inquisitor_values::InstrumentId;

use super::readings::readings_in;
use super::round::{load_round, round_of};
use super::{counts, failure_of, observed, only_sets};
use crate::error::EngineError;

/// The readings, failures and losses of the steps.
#[derive(Default)]
pub(crate) struct OnceRecorded {
    counted: Vec<Observed>,
    /// The positions in `counted` of each instrument's observations.
    of_instruments: BTreeMap<InstrumentId, Vec<usize>>,
    /// The readings of the steps that only set a device, if the plan has checks that may use them.
    uncounted: Vec<Observed>,
    failures: Vec<StepFailure>,
    failed_settings: Vec<StepFailure>,
    unread: Unread,
}

impl OnceRecorded {
    /// Reads the steps that have their final record.
    pub(crate) async fn load(journal: &dyn Journal, inquiry: &Inquiry) -> Result<Self, EngineError> {
        let plan = &inquiry.plan;
        let has_checks = plan.has_checks();
        let mut all = Self::default();
        for (position, state) in &inquiry.steps {
            let Some((step, record)) = plan.steps.get(*position).zip(state.record.as_ref()) else { continue };
            if counts(step) {
                all.add_round(load_round(journal, plan, step, 0, &record.clone().into()).await?);
            } else if only_sets(plan, step) {
                let readings =
                    if has_checks { readings_in(journal, &step.name, record).await? } else { None };
                all.add(plan, step, record, readings);
            }
        }
        Ok(all)
    }

    /// Adds a step that [counts] or [only sets a device](only_sets). The steps must come in the order of the plan.
    pub(crate) fn add(
        &mut self,
        plan: &Plan,
        step: &PlannedStep,
        record: &StepRecord,
        readings: Option<Observation>,
    ) {
        if counts(step) {
            return self.add_round(round_of(plan, step, 0, &record.clone().into(), readings));
        }
        if let Some(message) = failure_of(&record.result) {
            let instrument = step.action.instrument().unwrap_or_default().into();
            self.failed_settings.push(StepFailure { instrument, step: step.name.clone(), message });
        }
        if plan.has_checks() {
            self.uncounted.extend(observed(step, record, readings));
        }
    }

    fn add_round(&mut self, round: Round) {
        self.unread.add(&round, 1);
        let Round { observed, failure, delivery, .. } = round;
        if let Some(message) = failure {
            self.failures.push(StepFailure {
                instrument: observed.instrument.clone(),
                step: observed.step.clone(),
                message,
            });
        }
        if delivery.is_none() {
            return;
        }
        // Two steps that read the same unchanged file make one observation.
        let own = self.of_instruments.entry(observed.instrument.clone()).or_default();
        let is_same =
            |known: &Observed| known.time == observed.time && known.observation == observed.observation;
        if let Some(earlier) = own.iter().find(|position| is_same(&self.counted[**position])) {
            self.counted[*earlier] = observed;
        } else {
            own.push(self.counted.len());
            self.counted.push(observed);
        }
    }

    /// Computes the finding, and returns it with the readings that count. Returns `None` if `stop` was set.
    pub(crate) fn conclude(self, plan: &Plan, stop: &AtomicBool) -> Option<(Finding, Vec<Observed>)> {
        let mut unread = Carryover::default();
        unread.recoverable = self.unread.recoverable();
        unread.losses = self.unread.losses;
        let failures = [self.failures, self.failed_settings].concat();
        let mut all = self.counted;
        let counted = all.len();
        all.extend(self.uncounted);
        let (draft, _) = conclude_unless(stop, plan, &all, &failures, None, &unread)?;
        all.truncate(counted);
        Some((word(draft), all))
    }
}
