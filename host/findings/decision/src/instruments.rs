//! What a finding says about each instrument: its latest readings, and whether it is silent.

use std::cell::LazyCell;
use std::collections::BTreeMap;

use inquisitor_manifest::plan::Plan;
use inquisitor_model::finding::{InstrumentSummary, LatestReading, Silence, Spot};
use inquisitor_values::Timestamp;

use crate::exclusions::Judged;
use crate::requirements::{Carryover, Clock};
use crate::table::Table;
use crate::trace::{INTERVALS_SEEN, Trace};

/// Returns the instruments that are probed at a regular interval and have given no reading for more than
/// [`INTERVALS_SEEN`] intervals.
pub(crate) fn silent(plan: &Plan, table: &Table<'_>, clock: Clock, carryover: &Carryover) -> Vec<Silence> {
    // This takes a pass over all readings, which the check of a file does not need.
    let latest = LazyCell::new(|| BTreeMap::from_iter(table.instruments.iter().copied().zip(table.latest())));
    let mut silent = Vec::new();
    for (id, planned) in &plan.instruments {
        let Some(interval) = planned.probe_interval else { continue };
        let heard = latest.get(id.as_str()).copied().flatten();
        // An instrument that duplicates another has no readings in the table, but it is not silent.
        if heard.is_none() && table.duplicates.keys().any(|(_, copy)| id == copy) {
            continue;
        }
        let heard = heard.max(carryover.heard(id));
        let since = heard.unwrap_or(clock.since);
        if since < clock.now && since.abs_diff(clock.now) > interval * INTERVALS_SEEN + plan.transit() {
            silent.push(Silence { instrument: id.to_string(), since: heard });
        }
    }
    silent
}

/// Removes the traces of the instruments that have missed [`INTERVALS_SEEN`] of their readings, unless all have. The
/// old readings of such an instrument would pull an estimate away from the present.
pub(crate) fn leave_out_silent(plan: &Plan, table: &Table<'_>, traces: &mut Vec<Trace<'_>>, now: Timestamp) {
    let is_heard = |trace: &Trace<'_>| {
        let planned = plan.instruments.get(table.instruments[trace.instrument as usize]);
        let Some(interval) = planned.and_then(|planned| planned.probe_interval) else { return true };
        // A sender may push less often than its instrument is observed.
        let interval = trace.sampling_interval.map_or(interval, |own| own.max(interval));
        now.since(trace.span.1) <= interval * INTERVALS_SEEN
    };
    if traces.iter().any(is_heard) {
        traces.retain(is_heard);
    }
}

pub(crate) fn summaries(
    table: &Table<'_>,
    judged: &Judged,
    units: &[Option<&str>],
) -> Vec<InstrumentSummary> {
    let mut summaries: Vec<InstrumentSummary> = table
        .instruments
        .iter()
        .map(|instrument| InstrumentSummary {
            instrument: (*instrument).to_owned(),
            readings: 0,
            excluded: 0,
            clock_ahead: None,
            latest: Vec::new(),
        })
        .collect();
    let mut latest: BTreeMap<(u32, u32), (Spot, Option<Spot>)> = BTreeMap::new();
    for run in table.runs() {
        let instrument = table.instrument(run.start);
        let quantity = table.quantity[run.start as usize];
        let summary = &mut summaries[instrument as usize];
        summary.readings += run.len();
        summary.excluded += run.len() - judged.survivors(run.clone());
        let called = table.observed(run.start).time;
        let spot = |at: usize| Spot { time: table.time.cell(at).min(called), value: table.value.cell(at) };
        // Skip readings that have no value in the quantity's unit.
        let mut spots =
            run.map(|row| (row, spot(row as usize))).filter(|(_, spot)| spot.value.is_finite()).peekable();
        let Some((_, first)) = spots.peek() else { continue };
        let (last, usable) = latest.entry((instrument, quantity)).or_insert((*first, None));
        for (row, spot) in spots {
            if spot.time >= last.time {
                *last = spot;
            }
            if judged.survives(row) && usable.is_none_or(|usable| spot.time >= usable.time) {
                *usable = Some(spot);
            }
        }
    }
    for ((instrument, quantity), (last, usable)) in latest {
        let quantity = quantity as usize;
        summaries[instrument as usize].latest.push(LatestReading {
            quantity: table.quantities[quantity].to_owned(),
            unit: units[quantity].unwrap_or("1").to_owned(),
            last,
            usable,
        });
    }
    summaries
}
