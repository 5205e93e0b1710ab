//! Separates the points that were measured before an adjustment ("as found") from those after it ("as left").
//!
//! The host cannot see what a command does: it may also choose a range. So a step between two phases counts as an
//! adjustment only if the later phase measures the values of an earlier one again.

use std::collections::BTreeSet;

use inquisitor_manifest::plan::{Action, Plan, PlannedStep};

use super::obstacle::Obstacle;
use super::options::Options;
use super::point::{Compared, level};

/// Returns the number of leading points that describe the item as it was found. At least one point remains.
pub(super) fn count_as_found(points: &[Compared], options: &Options, plan: &Plan) -> Result<usize, Obstacle> {
    if let Some(phases) = &options.as_found {
        let is_as_found = |point: &&Compared| phases.contains(&point.phase);
        let count = points.iter().take_while(is_as_found).count();
        if count == points.len() || count != points.iter().filter(is_as_found).count() {
            return Err(Obstacle::AsFoundIsNotFirst);
        }
        return Ok(count);
    }
    let unit = &options.unit;
    let candidates = possible_adjustments(points, options, plan);
    let mut first_left = 0;
    let mut adjustment = None;
    for (position, &(start, step)) in candidates.iter().enumerate() {
        let end = candidates.get(position + 1).map_or(points.len(), |next| next.0);
        let before = &points[first_left..start];
        let after = &points[start..end];
        if repeats(before, after, unit) || repeats(after, before, unit) {
            first_left = start;
            adjustment = Some(step);
        }
    }
    let (found, left) = points.split_at(first_left);
    match adjustment {
        Some(step) if !found.iter().all(|point| covers(left, point, unit)) => {
            Err(Obstacle::MayBeAdjusted(step.name.clone()))
        }
        _ => Ok(first_left),
    }
}

/// Returns the position of each point that follows a step which may have adjusted the item, with that step.
fn possible_adjustments<'p>(
    points: &[Compared],
    options: &Options,
    plan: &'p Plan,
) -> Vec<(usize, &'p PlannedStep)> {
    let position_of =
        |step: &PlannedStep| points.binary_search_by_key(&(step.point? + 1), |point| point.number).ok();
    let comparing = plan.steps.iter().filter(|step| position_of(step).is_some());
    // Commands to the source and to the reference leave the item as it is. Any other instrument may be a programmer.
    let mut bench = BTreeSet::from_iter(comparing.filter_map(|step| step.action.instrument()));
    bench.remove(options.instrument.as_str());
    let may_adjust = |step: &PlannedStep| match step.action.instrument() {
        Some(id) => plan.sends_commands(step) && !bench.contains(id),
        None => matches!(step.action, Action::Ask { .. }),
    };
    let mut found = Vec::new();
    let mut latest = None;
    for step in &plan.steps {
        match position_of(step) {
            Some(0) => latest = None,
            Some(position) => found.extend(latest.take().map(|step| (position, step))),
            None if may_adjust(step) => latest = Some(step),
            None => {}
        }
    }
    found
}

/// Returns whether `others` lie in the range of `points`. Two neighbouring ranges may share one value.
fn repeats(points: &[Compared], others: &[Compared], unit: &str) -> bool {
    let shared = Vec::from_iter(others.iter().filter(|other| covers(points, other, unit)));
    shared.len() == others.len() || shared.iter().any(|other| level(other, unit) != level(shared[0], unit))
}

fn covers(points: &[Compared], other: &Compared, unit: &str) -> bool {
    let is_between = points.iter().any(|point| point.reference <= other.reference)
        && points.iter().any(|point| point.reference >= other.reference);
    is_between || points.iter().any(|point| level(point, unit) == level(other, unit))
}
