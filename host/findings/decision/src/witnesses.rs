//! Determines which instruments are expected to measure a quantity, even if they gave no reading.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_manifest::plan::{Action, Plan};

use crate::table::Table;

/// Returns the instruments that should measure a quantity. These are the instruments in `listed`, or if that
/// list is empty, each instrument that
/// - declares the quantity,
/// - gave a reading of it, or
/// - may measure any quantity, and gave no reading at all.
///
/// Without a list, an instrument is left out if it is used only in diagnostic steps.
pub(crate) fn measuring<'p>(
    plan: &'p Plan,
    table: &Table<'p>,
    quantity: &'p str,
    listed: &'p [String],
) -> Vec<&'p str> {
    if !listed.is_empty() {
        let mut witnesses: Vec<&str> = Vec::with_capacity(listed.len());
        for id in listed {
            let witness = table.witness(quantity, id);
            if !witnesses.contains(&witness) {
                witnesses.push(witness);
            }
        }
        return witnesses;
    }
    let number = table.quantity_named(quantity);
    let mut gave_it = vec![false; table.instruments.len()];
    let mut gave_anything = vec![false; table.instruments.len()];
    for row in table.firsts() {
        let instrument = table.instrument(row) as usize;
        gave_anything[instrument] = true;
        gave_it[instrument] |= Some(table.quantity[row as usize]) == number;
    }
    let ranks: BTreeMap<&str, usize> = table.instruments.iter().copied().zip(0..).collect();
    let counting =
        plan.steps.iter().filter(|step| matches!(step.action, Action::Observe { counts: true, .. }));
    let observed: BTreeSet<&str> = counting.filter_map(|step| step.action.instrument()).collect();
    plan.instruments
        .iter()
        .filter(|(id, _)| {
            observed.contains(id.as_str()) && !table.duplicates.contains_key(&(quantity, id.as_str()))
        })
        .filter(|(id, planned)| {
            let gave = |what: &[bool]| ranks.get(id.as_str()).is_some_and(|rank| what[*rank]);
            planned.declares(quantity)
                || gave(&gave_it)
                || (planned.measures_anything() && !gave(&gave_anything))
        })
        .map(|(id, _)| id.as_str())
        .collect()
}

/// Returns the instruments that should have measured a quantity. These are the instruments that its
/// requirements list. If they list none, returns all instruments that measure the quantity.
pub(crate) fn listed<'p>(plan: &'p Plan, table: &Table<'p>, quantity: &'p str) -> BTreeSet<&'p str> {
    let asked = plan.requirements.iter().filter(|asked| asked.quantity == quantity);
    let listed: BTreeSet<&str> =
        asked.flat_map(|asked| &asked.instruments).map(|id| table.witness(quantity, id)).collect();
    if listed.is_empty() { measuring(plan, table, quantity, &[]).into_iter().collect() } else { listed }
}
