//! Tracks which steps of a watch have failed to set a device.
//!
//! A reading that follows such a step may be that of another state, such as 0 A from a supply that is off. So each
//! round that follows it reports its time as a loss. The loss then reaches the present finding, periods and bundles
//! as any other loss does, and the reading can still raise an alarm.

use std::collections::BTreeSet;

use inquisitor_journal::Inquiry;
use inquisitor_manifest::plan::{Plan, PlannedStep};
use inquisitor_model::cause::Cause;
use inquisitor_model::loss::{Loss, Part};
use inquisitor_values::Timestamp;
use parking_lot::Mutex;

use crate::records::counts;

/// The positions of the steps that set a device, and whose latest round failed or was skipped.
#[derive(Default)]
pub(crate) struct FailedSettings(Mutex<BTreeSet<usize>>);

impl FailedSettings {
    /// Reads the failed settings from the records of an inquiry.
    pub(crate) fn new(inquiry: &Inquiry) -> Self {
        let settings = Self::default();
        for (position, state) in &inquiry.steps {
            let earlier = state.history.last().map(|(_, record)| record);
            if let Some(record) = state.record.as_ref().or(earlier) {
                settings.note(&inquiry.plan, *position, record.result.is_completed());
            }
        }
        settings
    }

    /// Notes how a round has ended.
    pub(super) fn note(&self, plan: &Plan, position: usize, is_completed: bool) {
        if is_completed {
            self.0.lock().remove(&position);
        } else if plan.sets_device(&plan.steps[position]) {
            self.0.lock().insert(position);
        }
    }

    /// Returns the loss that a round must report, if its step follows a failed setting. The round covers the time
    /// from `from` to `until`.
    pub(super) fn loss(
        &self,
        plan: &Plan,
        position: usize,
        from: Timestamp,
        until: Timestamp,
    ) -> Option<Loss> {
        let failed = self.0.lock();
        let step = &plan.steps[position];
        if failed.is_empty() || !counts(step) {
            return None;
        }
        let matters =
            |earlier: usize| failed.contains(&earlier) && !may_be_outvoted(plan, &plan.steps[earlier], step);
        let setting = plan.first_awaited(matters)[position]?;
        let cause = Cause::SettingFailed { step: plan.steps[setting].name.clone() };
        Some(Loss::new(Part::Window, from, until, cause))
    }
}

/// Returns whether `failed` is another instrument's measurement of the same quantity as `step`, and the manifest
/// tolerates a faulty instrument. Its commands then only configure that instrument.
pub(super) fn may_be_outvoted(plan: &Plan, failed: &PlannedStep, step: &PlannedStep) -> bool {
    plan.arbitration.max_faulty > 0
        && counts(failed)
        && failed.action.instrument() != step.action.instrument()
        && !plan.quantities_of_step(failed).is_disjoint(&plan.quantities_of_step(step))
}

#[cfg(test)]
mod tests {
    use inquisitor_manifest::plan::Action;

    use super::*;

    /// Returns a plan whose steps run one after another. Each has commands, and an instrument of its own name.
    fn plan(steps: &[(&str, bool)]) -> Plan {
        let mut plan = inquisitor_testing::plan(", probeInterval: 1s", "");
        let instrument = plan.instruments["probe"].clone();
        plan.steps.clear();
        for (name, counts) in steps {
            let parameters = serde_json::from_str(r#"{ "commands": ["ON"] }"#).unwrap();
            plan.instruments.insert((*name).into(), instrument.clone());
            let after = Vec::from_iter(plan.steps.len().checked_sub(1));
            plan.steps.push(PlannedStep {
                name: (*name).to_owned(),
                action: Action::Observe { instrument: (*name).into(), parameters, counts: *counts },
                after,
                ..PlannedStep::default()
            });
        }
        plan
    }

    fn in_doubt(settings: &FailedSettings, plan: &Plan) -> Vec<usize> {
        let has_loss =
            |step: &usize| settings.loss(plan, *step, Timestamp::EPOCH, Timestamp::EPOCH).is_some();
        (0..plan.steps.len()).filter(has_loss).collect()
    }

    #[test]
    fn later_measurements_are_in_doubt_until_the_setting_succeeds() {
        let plan = plan(&[("before", true), ("supply", false), ("first", true), ("second", true)]);
        let settings = FailedSettings::default();
        settings.note(&plan, 1, false);
        assert_eq!(in_doubt(&settings, &plan), [2, 3]);
        settings.note(&plan, 1, true);
        assert!(in_doubt(&settings, &plan).is_empty());
    }

    #[test]
    fn max_faulty_covers_a_failed_measurement_but_no_other_setting() {
        for (counts, max_faulty, expected) in [(true, 0, vec![1]), (true, 1, vec![]), (false, 1, vec![1])] {
            let mut plan = plan(&[("first", counts), ("second", true)]);
            plan.arbitration.max_faulty = max_faulty;
            let settings = FailedSettings::default();
            settings.note(&plan, 0, false);
            assert_eq!(in_doubt(&settings, &plan), expected);
        }
    }
}
