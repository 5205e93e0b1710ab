//! Handles readings from a clock that is ahead. The verdict uses the readings' own timestamps, but alarms and
//! states must not wait until those times arrive.

use std::collections::BTreeMap;

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Substrate;
use inquisitor_values::{TimeSpan, Timestamp};

use crate::reading::Observed;

/// How far a clock may run ahead and still count as correct.
pub const CLOCK_TOLERANCE: TimeSpan = TimeSpan::from_secs(5);

/// Returns the rounds of a running inquiry, with future timestamps replaced by the readings' arrival time.
/// Returns `None` if no reading has a future timestamp.
///
/// Also updates `clocks`, which maps each instrument whose clock is ahead to its offset. An instrument is
/// added if its latest reading is from the future, and removed once its clock is right again.
pub(crate) fn redated(
    plan: &Plan,
    observed: &[Observed],
    now: Timestamp,
    clocks: &mut BTreeMap<String, TimeSpan>,
) -> Option<Vec<Observed>> {
    let is_ahead = |one: &Observed, ended: Timestamp| one.times().any(|time| time > ended + CLOCK_TOLERANCE);
    if clocks.is_empty() && !observed.iter().any(|one| is_ahead(one, one.time)) {
        return None;
    }
    let mut order: Vec<usize> = (0..observed.len()).collect();
    order.sort_by_key(|at| (&observed[*at].step, observed[*at].time));
    let mut redated = None;
    for (rank, &at) in order.iter().enumerate() {
        let one = &observed[at];
        let Some(latest) = one.times().max() else { continue };
        // A call may take a long time, so use the start of the step's next call as the latest time at which
        // this call can have ended.
        let next = order.get(rank + 1).map(|next| &observed[*next]).filter(|next| next.step == one.step);
        let ended = next.map_or(now, |next| next.time);
        if is_ahead(one, ended) {
            clocks.insert(one.instrument.clone(), latest.abs_diff(one.time));
            let is_read_again = plan.source_of_id(&one.instrument).is_some_and(Substrate::is_read_again);
            redate(&mut redated.get_or_insert_with(|| observed.to_vec())[at], ended, is_read_again);
        } else {
            clocks.remove(&one.instrument);
        }
    }
    redated
}

/// Changes timestamps later than `ended` to the round's arrival time. The changed readings keep their order,
/// one nanosecond apart. If the source returns its old rows in every round (`is_read_again`), only the latest
/// row is changed, because the other rows did not arrive in this round.
fn redate(one: &mut Observed, ended: Timestamp, is_read_again: bool) {
    let mut ahead: Vec<Timestamp> = one.times().filter(|time| *time > ended).collect();
    ahead.sort_unstable();
    let arrival = one.time;
    let moved = |time: &mut Timestamp| {
        let later = ahead.len() - ahead.partition_point(|other| other <= time);
        if *time > ended && !(is_read_again && later > 0) {
            *time = arrival - TimeSpan::from_nanos(later as u64);
        }
    };
    one.observation.readings.iter_mut().flat_map(|reading| &mut reading.time).for_each(moved);
    one.observation.series.iter_mut().flat_map(|series| &mut series.times).for_each(moved);
}
