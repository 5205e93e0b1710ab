//! Compares each reading with the values that the other instruments had at the same time.

use std::collections::BTreeMap;

use inquisitor_manifest::spec::{Center, Requirement};
use inquisitor_values::SubjectName;

use super::sample::Sample;
use crate::axioms::agreement::{Demand, disagreeing, value_at};
use crate::channels::Channels;
use crate::groups::{Group, by_channel, group};
use crate::table::{Row, Table};
use crate::trace::INTERVALS_SEEN;

/// A reading, and whether it is too far from the values of the other instruments.
#[derive(Debug, Clone, Copy)]
pub struct Comparison {
    /// The reading.
    pub sample: Sample,
    /// Whether it is too far from the others.
    pub disagrees: bool,
}

/// Returns the comparisons of each instrument or channel, in the order of their times. A reading is left out if no other instrument
/// has readings around its time. Readings that an axiom has excluded take part, because a disagreement may be why.
pub(super) fn compare(
    table: &Table<'_>,
    channels: &Channels,
    asked: &Requirement,
    within: f64,
) -> BTreeMap<SubjectName, Vec<Comparison>> {
    let quantity = table.quantity_named(&asked.quantity);
    let name = |instrument: u32| table.instruments[instrument as usize];
    let takes_part = |row: Row| {
        let id = name(table.instrument(row));
        Some(table.quantity[row as usize]) == quantity
            && table.value[row as usize].is_finite()
            && (asked.instruments.is_empty() || asked.instruments.iter().any(|listed| listed == id))
    };
    let groups = by_channel(table, group(table, takes_part));
    let mut voters = Vec::new();
    for one in &groups {
        let max_gap = asked.max_gap.or_else(|| Some(one.interval(table)? * INTERVALS_SEEN));
        voters.push((one, max_gap.unwrap_or_default()));
    }

    let mut all = BTreeMap::new();
    for own in &groups {
        let Some(subject) = channels.subject_of(table, own.rows[0]) else { continue };
        let mut comparisons = Vec::new();
        for row in &own.rows {
            let time = table.time[*row as usize];
            let value = table.value[*row as usize];
            // An instrument's last reading does not hold, because its later readings may still be in a buffer.
            let reaches =
                |other: &Group| other.rows.last().is_some_and(|last| table.time[*last as usize] >= time);
            let others = voters.iter().filter(|(other, _)| other.rows[0] != own.rows[0] && reaches(other));
            let mut values = vec![value];
            values.extend(others.filter_map(|(other, max_gap)| value_at(table, other, time, *max_gap)));
            if values.len() > 1 {
                let far = disagreeing(&values, Demand { within, of: Center::Median });
                let disagrees = far.iter().any(|(position, _)| *position == 0);
                comparisons.push(Comparison { sample: Sample { time, value, uncertainty: 0.0 }, disagrees });
            }
        }
        all.insert(subject.into(), comparisons);
    }
    all
}
