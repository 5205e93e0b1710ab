//! Frozen sensors: detects a value that stays the same for too long to be a real measurement.
//!
//! A run of equal readings is excluded once it reaches the axiom's duration. The first reading of the run is
//! excluded too, because a sensor that dies often jumps to the value that it then repeats.

use inquisitor_values::{TimeSpan, Timestamp};

use crate::exclusions::Judged;
use crate::groups::{by_channel, group};
use crate::table::Table;

/// Excludes every run of identical consecutive readings that lasts at least `longest`.
pub(super) fn judge(table: &Table<'_>, quantity: &str, longest: TimeSpan, rule: u32, judged: &mut Judged) {
    let Some(quantity) = table.quantity_named(quantity) else { return };
    let groups = group(table, |row| {
        table.numeric[row as usize] && table.quantity[row as usize] == quantity && judged.survives(row)
    });
    for group in by_channel(table, groups) {
        for run in group.rows.chunk_by(|a, b| table.raw[*a as usize] == table.raw[*b as usize]) {
            let time = |row: &u32| table.time[*row as usize];
            let lasted = run
                .last()
                .map_or(Timestamp::EPOCH, time)
                .abs_diff(run.first().map_or(Timestamp::EPOCH, time));
            if run.len() > 1 && lasted >= longest {
                run.iter().for_each(|row| judged.exclude(*row, rule, None));
            }
        }
    }
}
