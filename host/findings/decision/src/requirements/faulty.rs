//! A reading whose sensor has reported a fault counts only as bad news. Within the limits, it is a missing reading.

use std::collections::BTreeMap;

use inquisitor_manifest::spec::Requirement;
use inquisitor_model::reserved::Reserved;

use super::carryover::Carryover;
use super::evidence::Evidence;
use super::input::Input;
use super::limits::Limits;

impl Evidence<'_, '_> {
    pub(super) fn drop_faulty(
        &self,
        asked: &Requirement,
        carryover: &Carryover,
        inputs: &mut [Input<'_, '_>],
    ) {
        let table = self.table;
        let is_faulty = |row| Reserved(table.attributes(row)).is_faulty();
        let mut has_faults = BTreeMap::new();
        for record in inputs.iter_mut().flat_map(|input| &mut input.records) {
            let has_fault = has_faults
                .entry(record.id)
                .or_insert_with(|| table.runs_of(record.id).any(|run| is_faulty(run.start)));
            if !*has_fault {
                continue;
            }
            // The limits of a formula say nothing about one of its inputs.
            let is_input = table.quantities[record.of.1 as usize] != asked.quantity;
            let limits =
                if is_input { None } else { Limits::new(asked, self.unit(asked, carryover), false).ok() };
            let is_beyond = |value| limits.as_ref().is_some_and(|limits| limits.beyond(value).is_some());
            record.retain(|point| !is_faulty(point.row) || is_beyond(point.value));
        }
    }
}
