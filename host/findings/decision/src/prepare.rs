//! Turns observations into the evidence that requirements and estimates use.

use std::sync::atomic::AtomicBool;

use inquisitor_manifest::plan::Plan;
use inquisitor_model::finding::Exclusion;
use inquisitor_model::reading::{Observed, StepFailure};

use crate::calibration::Calibrations;
use crate::estimate::Estimator;
use crate::formula::Formulas;
use crate::pairing::Pairing;
use crate::requirements::{Carryover, Clock, Evidence};
use crate::table::Table;
use crate::{axioms, quantity_units};

/// Converts and corrects the readings and applies the axioms. Then calls `take` with the resulting evidence
/// and the exclusions that the finding lists.
pub(crate) fn with_evidence<T>(
    plan: &Plan,
    observed: &[Observed],
    failures: &[StepFailure],
    clock: Option<Clock>,
    carryover: &Carryover,
    stop: &AtomicBool,
    take: impl FnOnce(&Evidence<'_, '_>, Vec<Exclusion>) -> T,
) -> T {
    let mut table = Table::new(plan, observed);
    let units = quantity_units::choose(plan, &table, |quantity| carryover.unit(quantity));
    let calibrations = Calibrations::new(plan, &table, &units);
    let mut judged = axioms::judge(plan, &mut table, &units, &calibrations, stop);
    judged.notes.extend(calibrations.notes.iter().cloned());
    if let Some(part) = &carryover.part {
        judged.list_only(|row| part.has(&table.observed(row).instrument));
    }
    let exclusions = judged.listed(&table);
    let keeps_course = plan.belief.is_some() || !plan.derived.is_empty();
    let is_running = clock.is_some_and(|clock| !clock.has_ended);
    let estimator = Estimator {
        table: &table,
        calibrations: &calibrations,
        arbitration: &plan.arbitration,
        keeps_course,
        is_for_display: is_running && !keeps_course && !plan.requirements.is_empty(),
    };
    let formulas = Formulas::new(plan, &table, &units, carryover.units());
    let pairing = Pairing::new(plan, &table, &judged, &units, &calibrations, &formulas, failures);
    let failures = Vec::from_iter(failures.iter().filter(|failure| failure.is_of_measurement(plan)).cloned());
    let mut losses = carryover.losses.clone();
    losses.merge(&carryover.recoverable);
    let channels = carryover.channels.clone().with(plan, &table);
    let evidence = Evidence {
        plan,
        lead_in: crate::requirements::lead_in(plan),
        table: &table,
        channels: &channels,
        judged: &judged,
        units: &units,
        estimator: &estimator,
        pairing: &pairing,
        clock,
        failures: &failures,
        losses: &losses,
        earliest_unseen: None,
        part: carryover.part.as_ref(),
        stop,
    };
    take(&evidence, exclusions)
}
