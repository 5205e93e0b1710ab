//! Keeps the readings that later steps may use: those outside any point, and those of the present point.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use inquisitor_manifest::plan::{Action, Plan};
use inquisitor_model::finding::Unjudged;
use inquisitor_model::reading::{Observed, Reading};

use crate::pairing::Unset;

#[derive(Default)]
pub(super) struct Results<'a> {
    pub(super) observed: BTreeMap<usize, Cow<'a, Observed>>,
    /// The steps that failed or were skipped. Some may have readings from before their failure.
    failed: BTreeSet<usize>,
    /// The steps that should have set a device, and failed or were skipped.
    failed_settings: BTreeSet<usize>,
}

impl<'a> Results<'a> {
    pub(super) fn add(&mut self, plan: &Plan, position: usize, observed: Option<Cow<'a, Observed>>) {
        self.observed.retain(|earlier, _| is_in_scope(plan, *earlier, position));
        if let Some(observed) = observed {
            self.observed.insert(position, observed);
        } else {
            self.note_failure(plan, position);
        }
    }

    pub(super) fn note_failure(&mut self, plan: &Plan, position: usize) {
        self.failed.insert(position);
        if plan.sets_device(&plan.steps[position]) {
            self.failed_settings.insert(position);
        }
    }

    pub(super) fn is_completed(&self, position: usize) -> bool {
        self.observed.contains_key(&position) && !self.failed.contains(&position)
    }

    /// Returns the single readings of a quantity at a step.
    pub(super) fn readings(&self, position: usize, quantity: &str) -> Vec<&Reading> {
        let all = self.observed.get(&position).into_iter().flat_map(|one| &one.observation.readings);
        all.filter(|reading| reading.quantity == quantity).collect()
    }

    pub(super) fn has(&self, position: usize, quantity: &str) -> bool {
        let mut series = self.observed.get(&position).into_iter().flat_map(|one| &one.observation.series);
        series.any(|one| one.quantity == quantity) || !self.readings(position, quantity).is_empty()
    }

    /// Returns whether a step has read a quantity, or should have. A failed script may have been meant to read anything.
    pub(super) fn is_source(&self, plan: &Plan, position: usize, quantity: &str) -> bool {
        let step = &plan.steps[position];
        let asked = plan.asked_quantities(step);
        let may_measure = matches!(step.action, Action::Observe { counts: true, .. }) && asked.is_empty();
        self.has(position, quantity)
            || asked.contains(quantity)
            || (may_measure && !self.is_completed(position))
    }

    /// Checks that a step has read a quantity, with the bench in the state that the manifest describes.
    pub(super) fn check_measured(
        &self,
        plan: &Plan,
        position: usize,
        quantity: &str,
    ) -> Result<(), Unjudged> {
        self.check_completed(plan, position)?;
        if self.has(position, quantity) {
            return Ok(());
        }
        let step = plan.steps[position].name.clone();
        if self.failed.contains(&position) {
            return Err(Unjudged::StepFailed { step });
        }
        Err(Unjudged::NotMeasured { step, quantity: quantity.to_owned() })
    }

    pub(super) fn check_completed(&self, plan: &Plan, position: usize) -> Result<(), Unjudged> {
        if !self.observed.contains_key(&position) {
            return Err(Unjudged::StepFailed { step: plan.steps[position].name.clone() });
        }
        match Unset::new(plan, &self.failed_settings).in_doubt(position) {
            Some(setting) => Err(Unjudged::SettingFailed { step: plan.steps[setting].name.clone() }),
            None => Ok(()),
        }
    }
}

/// Returns a step, and then the steps that it waits for and whose readings it can use, the latest first.
pub(super) fn backwards(plan: &Plan, position: usize) -> impl Iterator<Item = usize> {
    let mut awaited = BTreeSet::from([position]);
    let all = std::iter::from_fn(move || {
        let latest = awaited.pop_last()?;
        awaited.extend(plan.steps[latest].after.iter().filter(|earlier| **earlier < latest));
        Some(latest)
    });
    all.filter(move |earlier| is_in_scope(plan, *earlier, position))
}

fn is_in_scope(plan: &Plan, earlier: usize, position: usize) -> bool {
    plan.steps[earlier].point.is_none() || plan.steps[earlier].point == plan.steps[position].point
}
