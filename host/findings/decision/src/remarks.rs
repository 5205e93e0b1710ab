//! The remarks of a finding that belong to no requirement.

use std::collections::BTreeSet;

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Substrate;
use inquisitor_model::finding::{Estimate, Remark, RequirementFinding, has_times};
use inquisitor_model::loss::{Losses, unreadable};
use inquisitor_model::reserved::Reserved;

use crate::table::Table;
use crate::witnesses::listed;

/// The maximum number of instruments that get remarks about their losses.
const MAX_INSTRUMENTS: usize = 10;

/// Names the instruments whose readings a plugin or a generator has made up.
pub(crate) fn simulated(plan: &Plan, table: &Table<'_>) -> Option<Remark> {
    let is_synthetic = |id: &&str| matches!(plan.source_of_id(id), Some(Substrate::Synthetic { .. }));
    let synthetic: Vec<bool> = table.instruments.iter().map(is_synthetic).collect();
    let mut instruments = BTreeSet::new();
    for run in table.runs() {
        let rank = table.instrument(run.start) as usize;
        let is_declared =
            Reserved(table.attributes(run.start)).change().is_some_and(|change| change.is_simulated);
        if is_declared || synthetic[rank] {
            instruments.insert(table.instruments[rank]);
        }
    }
    if instruments.is_empty() {
        return None;
    }
    Some(Remark::Simulated { instruments: instruments.into_iter().map(str::to_owned).collect() })
}

/// Returns up to two remarks for each instrument: one about its latest loss, and one about its unreadable
/// rows.
pub(crate) fn losses(losses: &Losses, requirements: &[RequirementFinding]) -> Vec<Remark> {
    let mut remarks = Vec::new();
    for (id, spans) in losses.by_instrument().take(MAX_INSTRUMENTS) {
        let mut others = spans.iter().filter(|span| !span.loss.is_of_rows());
        if let Some(latest) = others.next_back() {
            remarks.push(Remark::DataLost {
                instrument: id.to_owned(),
                latest: latest.to_loss(),
                has_earlier: others.next().is_some(),
            });
        }
        if let Some((rows, first)) = unreadable(spans) {
            remarks.push(Remark::UnreadableRows {
                instrument: id.to_owned(),
                rows,
                first: first.to_loss(),
                has_times: has_times(requirements, id),
            });
        }
    }
    remarks
}

/// Returns a remark if an estimate relies on a single instrument, so that `max_faulty` cannot protect it.
/// There is no remark if a requirement or the belief uses the quantity, because their own results report
/// this.
pub(crate) fn single_instrument(plan: &Plan, table: &Table<'_>, estimate: &Estimate) -> Option<Remark> {
    let quantity = &estimate.quantity;
    let is_asked = plan.requirements.iter().any(|asked| asked.quantity == *quantity)
        || plan.belief.as_ref().is_some_and(|belief| belief.quantity == *quantity);
    let ids = listed(plan, table, quantity);
    if is_asked || plan.arbitration.max_faulty == 0 || ids.len() > 1 {
        return None;
    }
    Some(Remark::SingleInstrument { quantity: quantity.clone(), instrument: (*ids.first()?).to_owned() })
}
