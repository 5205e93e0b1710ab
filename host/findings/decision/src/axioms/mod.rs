//! Falsification: finds readings that cannot be true.
//!
//! A reading counts only if it satisfies every axiom that applies to it. The axioms are applied in a fixed
//! order, each to the readings that the earlier axioms have not excluded:
//! 1. intake: numbers are finite, uncertainties and confidences are in range, units convert to the quantity's
//!    unit, and the value is physically possible (module `nature`);
//! 2. the manifest's minimum confidence;
//! 3. [`bounds`]; 4. [`expression`], and then the module `error_codes`; 5. [`frozen`]; 6. [`rate`]; 7. [`agreement`]; within each kind in the manifest's order.
//!
//! Bounds without a unit are in the reading's own unit. Rates and distances without a unit are in the unit in which the
//! quantity is estimated (module `quantity_units`).
//!
//! Axioms about a single reading come first, so that an impossible value cannot get its neighbours excluded.
//! If an axiom cannot be evaluated for a reading (its unit does not convert, or its expression ends in an
//! error), the reading is excluded with that reason. Keeping the reading would imply that the axiom was
//! checked.

pub mod agreement;
pub mod bounds;
mod comparable;
mod error_codes;
pub mod expression;
pub mod frozen;
mod intake;
pub mod language;
pub mod metered;
mod nature;
pub mod rate;

use std::sync::atomic::AtomicBool;

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Axiom;
use inquisitor_model::finding::{NotApplied, Rule};

use self::intake::intake;
pub(crate) use self::nature::is_possible;
use crate::calibration::Calibrations;
use crate::exclusions::Judged;
use crate::table::Table;

/// Applies the axioms to all readings and returns the exclusions. Also fills in `table` with each reading's
/// value in the unit of its quantity.
pub(crate) fn judge<'a>(
    plan: &'a Plan,
    table: &mut Table<'a>,
    units: &[Option<&'a str>],
    calibrations: &Calibrations<'_>,
    stop: &AtomicBool,
) -> Judged {
    let mut judged = Judged::new(table.len());
    intake(plan, table, units, calibrations, &mut judged);
    confidence(plan.arbitration.minimum_confidence, table, &mut judged);
    let axioms = || plan.falsification.axioms.iter().enumerate();
    for (at, axiom) in axioms() {
        if let Axiom::Bounds { quantity, unit, min, max } = axiom {
            let rule = judged.rule(Some(at), Rule::from(axiom));
            let bounds = bounds::Bounds { min: *min, max: *max };
            bounds::judge(table, quantity, unit.as_deref(), bounds, rule, &mut judged);
        }
    }
    let expressions: Vec<(usize, &str)> = axioms()
        .filter_map(|(at, axiom)| match axiom {
            Axiom::Expression { expression } => Some((at, expression.as_str())),
            _ => None,
        })
        .collect();
    expression::judge(table, units, &expressions, &mut judged, stop);
    error_codes::judge(plan, table, units, &mut judged);
    for (at, axiom) in axioms() {
        if let Axiom::Frozen { quantity, longest } = axiom {
            let rule = judged.rule(Some(at), Rule::from(axiom));
            frozen::judge(table, quantity, *longest, rule, &mut judged);
        }
    }
    for (at, axiom) in axioms() {
        if let Axiom::Rate { quantity, unit, max_rate, per } = axiom {
            let rule = judged.rule(Some(at), Rule::from(axiom));
            let limit = rate::Limit { max_rate: *max_rate, per: *per };
            rate::judge(table, units, quantity, unit.as_deref(), limit, rule, &mut judged);
        }
    }
    for (at, axiom) in axioms() {
        if let Axiom::Agreement { quantity, unit, agree_within, of } = axiom {
            let rule = judged.rule(Some(at), Rule::from(axiom));
            let demand = agreement::Demand { within: *agree_within, of: *of };
            agreement::judge(table, units, quantity, unit.as_deref(), demand, rule, &mut judged);
        }
    }
    notes(plan, table, &mut judged);
    judged
}

/// Returns whether the axiom at this position excludes readings by comparing them with other readings, and
/// not by their value alone. This is true of rate, frozen and agreement axioms.
pub(crate) fn refutes(plan: &Plan, axiom: Option<usize>) -> bool {
    let axiom = axiom.and_then(|axiom| plan.falsification.axioms.get(axiom));
    matches!(axiom, Some(Axiom::Rate { .. } | Axiom::Frozen { .. } | Axiom::Agreement { .. }))
}

fn confidence(minimum: f64, table: &Table<'_>, judged: &mut Judged) {
    let rule = if minimum > 0.0 { Rule::MinimumConfidence { minimum } } else { Rule::SomeConfidence };
    let rule = judged.rule(None, rule);
    for run in table.runs() {
        let confidence = table.confidence[run.start as usize];
        // A reading with zero confidence carries no information, so it is excluded even if the minimum is
        // zero.
        if confidence < minimum || confidence == 0.0 {
            run.for_each(|row| judged.exclude(row, rule, Some(minimum - confidence)));
        }
    }
}

/// Adds a note for each axiom whose quantity has no readings.
fn notes(plan: &Plan, table: &Table<'_>, judged: &mut Judged) {
    for (at, axiom) in plan.falsification.axioms.iter().enumerate() {
        let (Axiom::Bounds { quantity, .. }
        | Axiom::Rate { quantity, .. }
        | Axiom::Frozen { quantity, .. }
        | Axiom::Agreement { quantity, .. }) = axiom
        else {
            continue;
        };
        if table.quantity_named(quantity).is_none() {
            judged.notes.push(NotApplied::AxiomWithoutReadings { axiom: at, quantity: quantity.clone() });
        }
    }
}
