//! Agreement: instruments that measure the same thing at the same moment differ by at most a given distance.
//!
//! The module `groups` divides the readings into moments (sets of simultaneous readings). Each instrument has
//! one value in a moment, the mean of its readings in it. The centre is the median or the mean of these
//! values. While some value is farther from the centre than the axiom allows, the farthest value is excluded
//! (all of them if several are equally far), and the centre is calculated again from the rest. One faulty
//! instrument thus cannot pull the centre away from honest instruments and get them excluded, too.
//!
//! With three or more instruments, the median follows the majority. Two instruments are equally far from the
//! centre: if they disagree, there is no way to tell which one is wrong, so both are excluded for that
//! moment, unless a slower instrument can decide. Its value at that time is interpolated, and it is only a vote.
//! A single instrument has nothing to be compared with, so its readings are kept. A manifest that
//! needs more instruments sets `max_faulty`.
//!
//! The margin of an excluded value is its distance from the centre of that iteration minus the allowed
//! distance, in the axiom's unit.

use inquisitor_manifest::spec::Center;
use inquisitor_statistics::arithmetic;
use inquisitor_values::{TimeSpan, Timestamp};

use super::comparable::comparable;
use crate::exclusions::Judged;
use crate::groups::{Group, Moments, by_instrument, mean_time, mean_value};
use crate::table::{Row, Table};
use crate::trace::INTERVALS_SEEN;

/// The settings of an agreement axiom: how close the instruments must be to their centre.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Demand {
    /// Largest distance from the centre, zero or more.
    pub within: f64,
    /// How the centre is calculated.
    pub of: Center,
}

pub(super) fn judge(
    table: &Table<'_>,
    units: &[Option<&str>],
    quantity: &str,
    unit: Option<&str>,
    demand: Demand,
    rule: u32,
    judged: &mut Judged,
) {
    let Some((groups, converter)) = comparable(table, units, quantity, unit, rule, judged) else { return };
    if groups.len() < 2 {
        return;
    }
    let moments = Moments::of(table, &groups);
    let max_gaps: Vec<Option<TimeSpan>> =
        groups.iter().map(|group| Some(group.interval(table)? * INTERVALS_SEEN)).collect();
    let mut parts: Vec<&[Row]> = Vec::new();
    let mut values: Vec<f64> = Vec::new();
    for moment in moments.iter() {
        parts.clear();
        parts.extend(by_instrument(table, moment));
        values.clear();
        values.extend(parts.iter().map(|rows| converter.value(mean_value(table, rows))));
        let mut excluded = disagreeing(&values, demand);
        if excluded.len() == parts.len() {
            let time = mean_time(table, moment);
            for (group, max_gap) in groups.iter().zip(&max_gaps) {
                if parts.iter().all(|rows| table.instrument(rows[0]) != group.instrument) {
                    let vote = max_gap.and_then(|max_gap| value_at(table, group, time, max_gap));
                    values.extend(vote.map(|value| converter.value(value)));
                }
            }
            excluded = disagreeing(&values, demand);
            excluded.retain(|(i, _)| *i < parts.len());
        }
        for (i, margin) in excluded {
            for row in parts[i] {
                judged.exclude(*row, rule, Some(margin));
            }
        }
    }
}

/// Returns an instrument's value at a time between its readings. After its last reading, that reading holds. Returns
/// `None` in a gap that is longer than `max_gap`.
pub(crate) fn value_at(table: &Table<'_>, group: &Group, time: Timestamp, max_gap: TimeSpan) -> Option<f64> {
    let reading = |row: &Row| (table.time[*row as usize], table.value[*row as usize]);
    let (before, after) = group.rows.split_at(group.rows.partition_point(|row| reading(row).0 <= time));
    let (from, first) = reading(before.last()?);
    let (until, second) = after.first().map_or((time, first), reading);
    let length = until.since(from);
    if length > max_gap {
        return None;
    }
    let share = time.since(from).as_secs_f64() / length.max(TimeSpan::NANOSECOND).as_secs_f64();
    Some(first + share * (second - first))
}

/// Returns the position and margin of each value that does not agree with the others. `values` has one value
/// per instrument.
pub fn disagreeing(values: &[f64], demand: Demand) -> Vec<(usize, f64)> {
    let mut excluded = Vec::new();
    let mut left: Vec<usize> = (0..values.len()).collect();
    let mut held: Vec<f64> = values.to_vec();
    while left.len() >= 2 {
        let center = match demand.of {
            Center::Median => {
                held.sort_unstable_by(f64::total_cmp);
                arithmetic::median_of_sorted(&held)
            }
            Center::Mean => arithmetic::mean(&held),
        };
        let Some(center) = center else { break };
        let distance = |i: &usize| (values[*i] - center).abs();
        let farthest = left.iter().map(distance).fold(0.0, f64::max);
        // A difference that is only a rounding error does not count as disagreement.
        let rounding = 8.0 * f64::EPSILON * (center.abs() + farthest);
        if farthest <= demand.within + rounding {
            break;
        }
        let is_far = |i: &usize| distance(i) >= farthest - rounding;
        excluded.extend(left.iter().filter(|i| is_far(i)).map(|i| (*i, distance(i) - demand.within)));
        left.retain(|i| !is_far(i));
        held.clear();
        held.extend(left.iter().map(|i| values[*i]));
    }
    excluded.sort_unstable_by_key(|(position, _)| *position);
    excluded
}

#[cfg(test)]
mod tests {
    use super::*;

    const MEDIAN: Demand = Demand { within: 3.0, of: Center::Median };
    const MEAN: Demand = Demand { within: 3.0, of: Center::Mean };

    fn positions(values: &[f64], demand: Demand) -> Vec<usize> {
        disagreeing(values, demand).into_iter().map(|(i, _)| i).collect()
    }

    #[test]
    fn the_majority_stays() {
        assert_eq!(disagreeing(&[5.0, 5.5, 10.0], MEDIAN), [(2, 1.5)]);
        assert!(positions(&[5.0, 5.5, 8.0], MEDIAN).is_empty());
    }

    #[test]
    fn a_liar_does_not_take_honest_instruments_along() {
        // The centre must be recalculated after each exclusion. If the values were compared only once, with
        // the mean of all four (28.9), every value would be excluded.
        assert_eq!(positions(&[5.0, 5.5, 5.2, 100.0], MEAN), [3]);
        assert_eq!(positions(&[5.0, 5.2, 9.0, 20.0], Demand { within: 2.0, of: Center::Median }), [2, 3]);
    }

    #[test]
    fn two_that_disagree_are_both_out() {
        assert_eq!(positions(&[0.0, 10.0], MEDIAN), [0, 1]);
        assert!(positions(&[0.0, 6.0], MEDIAN).is_empty(), "each is within 3 of the centre");
    }

    #[test]
    fn one_alone_stays() {
        assert!(positions(&[1.0], MEDIAN).is_empty());
        assert!(positions(&[], MEDIAN).is_empty());
    }
}
