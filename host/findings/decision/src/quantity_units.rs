//! Chooses the unit in which a quantity is estimated.
//!
//! This is normally the unit of the quantity's first reading. Two exceptions keep one instrument with a wrong
//! unit from excluding all others just because it comes first:
//! - If the manifest names a unit for the quantity, only units that convert to it are considered.
//! - If units do not convert to each other, the units that most instruments use are chosen. In a tie, the
//!   first reading decides.
//!
//! If instruments have sources of their own, the units of their readings are arbitrary, so the unit that the
//! manifest names is used.
//!
//! A running inquiry keeps the unit that it chose for an earlier finding.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Axiom;
use inquisitor_model::units::{check_unit, is_comparable};

use crate::table::Table;

/// The maximum number of distinct units of one quantity that are considered. There is a limit because each is
/// compared with every other, and a plugin may send any number of units.
const MAX_CANDIDATES: usize = 32;

/// Chooses the unit of each quantity, in the table's order. An entry is `None` if no reading of the quantity
/// has a suitable unit.
pub(crate) fn choose<'a>(
    plan: &'a Plan,
    table: &Table<'a>,
    earlier: impl Fn(&str) -> Option<&'a str>,
) -> Vec<Option<&'a str>> {
    // For each quantity, list its units in order of appearance. Each unit comes with the instruments that use
    // it.
    let mut candidates: Vec<Vec<(u32, BTreeSet<u32>)>> = vec![Vec::new(); table.quantities.len()];
    for row in table.firsts().filter(|row| table.numeric[*row as usize]) {
        let i = row as usize;
        let units = &mut candidates[table.quantity[i] as usize];
        match units.iter().position(|(unit, _)| *unit == table.unit[i]) {
            Some(known) => {
                units[known].1.insert(table.instrument(row));
            }
            None if units.len() < MAX_CANDIDATES => {
                units.push((table.unit[i], BTreeSet::from([table.instrument(row)])));
            }
            None => {}
        }
    }
    let declared = declared(plan);
    let has_own_sources = plan.instruments.values().any(|instrument| instrument.source.is_some());
    candidates
        .into_iter()
        .zip(&table.quantities)
        .map(|(units, quantity)| {
            let named: Vec<(&'a str, BTreeSet<u32>)> =
                units.into_iter().map(|(unit, by)| (table.units[unit as usize], by)).collect();
            let declared = declared.get(quantity).copied();
            let chosen =
                choose_one(&named, declared).map(|own| declared.filter(|_| has_own_sources).unwrap_or(own));
            earlier(quantity)
                .filter(|known| chosen.is_some_and(|chosen| is_comparable(known, chosen)))
                .or(chosen)
        })
        .collect()
}

fn choose_one<'a>(units: &[(&'a str, BTreeSet<u32>)], declared: Option<&str>) -> Option<&'a str> {
    let fits = |unit: &str| match declared {
        Some(declared) if check_unit(declared).is_ok() => is_comparable(unit, declared),
        _ => check_unit(unit).is_ok(),
    };
    let fitting: Vec<&(&'a str, BTreeSet<u32>)> = units.iter().filter(|(unit, _)| fits(unit)).collect();
    let support = |unit: &str| -> usize {
        let comparable = fitting.iter().filter(|(other, _)| is_comparable(unit, other));
        comparable.flat_map(|(_, instruments)| instruments).collect::<BTreeSet<_>>().len()
    };
    // Choose the unit that the most instruments use. In a tie, the first unit wins.
    let mut best: Option<(&'a str, usize)> = None;
    for (unit, _) in &fitting {
        let support = support(unit);
        if best.is_none_or(|(_, most)| support > most) {
            best = Some((unit, support));
        }
    }
    best.map(|(unit, _)| unit)
}

/// The first unit that the manifest names for each quantity.
pub(crate) fn declared(plan: &Plan) -> BTreeMap<&str, &str> {
    let mut declared = BTreeMap::new();
    for axiom in &plan.falsification.axioms {
        if let Axiom::Bounds { quantity, unit: Some(unit), .. }
        | Axiom::Rate { quantity, unit: Some(unit), .. }
        | Axiom::Agreement { quantity, unit: Some(unit), .. } = axiom
        {
            declared.entry(quantity.as_str()).or_insert(unit.as_str());
        }
    }
    for asked in &plan.requirements {
        if let Some(unit) = &asked.unit {
            declared.entry(asked.quantity.as_str()).or_insert(unit.as_str());
        }
    }
    if let Some(belief) = &plan.belief {
        for unit in belief.ranges.values().filter_map(|range| range.unit.as_deref()) {
            declared.entry(belief.quantity.as_str()).or_insert(unit);
        }
    }
    declared
}

#[cfg(test)]
mod tests {
    use super::*;

    fn choose_from(units: &[(&'static str, &[u32])], declared: Option<&str>) -> Option<&'static str> {
        let units: Vec<_> =
            units.iter().map(|(unit, by)| (*unit, by.iter().copied().collect::<BTreeSet<u32>>())).collect();
        choose_one(&units, declared)
    }

    #[test]
    fn the_first_reading_decides() {
        assert_eq!(choose_from(&[("K", &[0]), ("Cel", &[1])], None), Some("K"));
        assert_eq!(choose_from(&[("m", &[0]), ("s", &[1])], None), Some("m"));
    }

    #[test]
    fn unless_it_stands_alone_or_does_not_fit() {
        assert_eq!(choose_from(&[("m", &[0]), ("Cel", &[1]), ("K", &[2])], None), Some("Cel"));
        assert_eq!(choose_from(&[("m", &[0, 1, 2]), ("K", &[3])], Some("Cel")), Some("K"));
        assert_eq!(choose_from(&[("nonsense", &[0])], None), None);
        assert_eq!(choose_from(&[("m", &[0])], Some("Cel")), None);
    }
}
