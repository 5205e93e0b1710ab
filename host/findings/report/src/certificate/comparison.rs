//! Compares the item with the reference at all points, or finds the obstacles to a certificate.

use std::collections::BTreeSet;

use inquisitor_decision::calibration_of;
use inquisitor_manifest::plan::{Action, Plan};
use inquisitor_manifest::spec::Calibration;
use inquisitor_model::finding::Finding;

use super::adjustment::count_as_found;
use super::obstacle::{self, Obstacle};
use super::options::Options;
use super::point::Compared;
use crate::StepOutcome;

/// The results of a comparison that has no obstacle.
#[derive(Debug, Clone)]
pub(super) struct Comparison<'a> {
    /// The results in the order of measurement. Never empty.
    pub(super) points: Vec<Compared>,
    /// The number of leading points that were measured before the last adjustment.
    pub(super) as_found: usize,
    /// The calibration of the reference. It has a certificate and a date.
    pub(super) reference: &'a Calibration,
}

impl<'a> Comparison<'a> {
    /// Compares the item with the reference at all points. The list of obstacles is never empty.
    pub(super) fn of(
        options: &Options,
        plan: &'a Plan,
        finding: &Finding,
        steps: &[StepOutcome],
    ) -> Result<Self, Vec<Obstacle>> {
        let calibrations = |id: &str| plan.instruments.get(id).map_or(&[][..], |one| &one.calibrations);
        let of_reference = calibrations(&options.reference);
        let mut obstacles =
            obstacle::in_calibrations(options, calibrations(&options.instrument), of_reference);
        obstacles.extend(options.particulars.missing().into_iter().map(Obstacle::Empty));
        obstacles.extend(in_record(options, plan, finding, steps));
        let reference = calibration_of(of_reference, &options.quantity);
        obstacles.extend(reference.and_then(|reference| in_use(reference, options, finding)));

        let numbers = point_numbers(options, plan);
        if numbers.is_empty() {
            obstacles.push(Obstacle::NoPoints(options.instrument.clone()));
        }
        let mut points = Vec::new();
        for number in numbers {
            let result = match finding.points.iter().find(|point| point.number == number) {
                Some(point) => Compared::at(point, options),
                None => Err(Obstacle::MissingPoint {
                    point: number,
                    id: options.instrument.clone(),
                    quantity: options.quantity.clone(),
                }),
            };
            match result {
                Ok(point) => points.push(point),
                Err(obstacle) if obstacles.contains(&obstacle) => {}
                Err(obstacle) => obstacles.push(obstacle),
            }
        }
        match reference {
            Some(reference) if obstacles.is_empty() => {
                let as_found = count_as_found(&points, options, plan).map_err(|obstacle| vec![obstacle])?;
                Ok(Self { points, as_found, reference })
            }
            _ => Err(obstacles),
        }
    }

    /// Returns the points after the last adjustment, or all points if there was none.
    pub(super) fn as_left(&self) -> &[Compared] {
        &self.points[self.as_found..]
    }
}

/// Returns the numbers of the points that the certificate must have. They come from the plan, so that a point
/// without readings cannot drop out.
fn point_numbers(options: &Options, plan: &Plan) -> BTreeSet<usize> {
    let mut numbers = BTreeSet::new();
    for step in &plan.steps {
        let Some(index) = step.point else { continue };
        let counts = match (&options.phases, &step.action) {
            (Some(phases), _) => phases.contains(&step.phase),
            (None, Action::Observe { instrument, counts: true, .. }) => *instrument == options.instrument,
            (None, _) => false,
        };
        if counts {
            numbers.insert(index + 1);
        }
    }
    numbers
}

/// Returns the failed steps and the losses that affect the comparison.
fn in_record(options: &Options, plan: &Plan, finding: &Finding, steps: &[StepOutcome]) -> Vec<Obstacle> {
    let compared = [options.instrument.as_str(), options.reference.as_str()];
    let mut found = Vec::new();
    for (step, outcome) in plan.steps.iter().zip(steps) {
        let reads = !step.is_cleanup && step.action.instrument().is_some_and(|id| compared.contains(&id));
        if outcome.has_failed() && (reads || plan.sets_device(step)) {
            found.push(Obstacle::FailedStep(step.name.clone()));
        }
    }
    for id in compared {
        if finding.losses.iter().any(|loss| loss.instrument == id) {
            found.push(Obstacle::Lost(id.to_owned()));
        }
    }
    found
}

/// Checks that the reference's calibration was valid when the reference was read, and that it was applied.
fn in_use(calibration: &Calibration, options: &Options, finding: &Finding) -> Option<Obstacle> {
    let id = options.reference.clone();
    let latest = &finding.instruments.iter().find(|one| one.instrument == id)?.latest;
    let last = latest.iter().find(|one| one.quantity == options.quantity)?.last.time;
    if let Some(due) = calibration.due.filter(|due| *due < last) {
        return Some(Obstacle::Overdue { id, due });
    }
    if calibration.date.is_some_and(|date| date > last) {
        return Some(Obstacle::DatedLater(id));
    }
    if latest.len() > 1 && calibration.quantity.is_none() && calibration.unit.is_none() {
        return Some(Obstacle::NotApplied(id));
    }
    None
}
