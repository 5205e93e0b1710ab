//! Rate of change: readings of one instrument do not change faster than a limit.
//!
//! If two readings differ by too much, either one may be wrong. Comparing neighbours would exclude the good
//! reading after each spike. Comparing with the first reading would let a bad start exclude everything. The
//! algorithm goes over an instrument's readings in time order ([`judge_times`]):
//!
//! - The *anchor* is the last reading that was accepted. A reading that is reachable from it within the limit is
//!   accepted and becomes the anchor; suspects that were waiting are excluded.
//! - A reading that is not reachable becomes a *suspect*. Suspects form a run while each is reachable from
//!   the one before; a suspect that is not reachable begins a new run, and the previous run is excluded.
//! - When [`REANCHOR`] suspects in a row agree with each other, they are not a spike. If the anchor has fewer
//!   than that many supporting readings (a bad start), those readings are excluded and the whole run is
//!   accepted. Otherwise both segments are consistent in themselves and only the jump between them is
//!   impossible: the first reading of the run, which made the jump, is excluded, and the rest is accepted. So
//!   every jump is detected, and no more readings are excluded than necessary.
//! - At the end of the record a waiting run is excluded, unless the run has more readings than the anchor has
//!   supporting readings.
//!
//! The allowed change grows with the time between two readings, so a gap in the record widens what is
//! reachable. Readings with the same timestamp are not compared with each other. Such readings that are
//! reachable from the anchor are accepted, and the others are excluded. If none is reachable, they become a
//! single suspect whose value is their mean. The margin of an excluded reading is the excess over the allowed
//! change from the anchor it was compared with, in the axiom's unit.

use inquisitor_statistics::arithmetic::mean;
use inquisitor_values::{TimeSpan, Timestamp};

use super::comparable::comparable;
use crate::exclusions::Judged;
use crate::groups::by_channel;
use crate::table::{Row, Table};

/// The number of consecutive, mutually consistent suspect readings that are accepted as a new level of the
/// signal. A shorter run, of up to four readings, is treated as a fault.
pub const REANCHOR: usize = 5;

/// A limit on change.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Limit {
    /// The largest allowed change within `per`. It is zero or more.
    pub max_rate: f64,
    /// The time over which a change of `max_rate` is allowed. It is above zero.
    pub per: TimeSpan,
}

impl Limit {
    /// By how much the change from one reading to a later one exceeds the limit; `None` if it does not.
    pub fn exceeded(&self, from: (Timestamp, f64), to: (Timestamp, f64)) -> Option<f64> {
        #[allow(clippy::cast_precision_loss)]
        let elapsed = to.0.abs_diff(from.0).as_nanos_f64();
        #[allow(clippy::cast_precision_loss)]
        let allowed = self.max_rate * (elapsed / self.per.max(TimeSpan::NANOSECOND).as_nanos_f64());
        let excess = (to.1 - from.1).abs() - allowed;
        // A difference that is only a rounding error is not a violation, so a steady climb exactly at the
        // limit passes.
        let rounding = 8.0 * f64::EPSILON * (to.1.abs().max(from.1.abs()) + allowed);
        Some(excess).filter(|excess| *excess > rounding)
    }
}

pub(super) fn judge(
    table: &Table<'_>,
    units: &[Option<&str>],
    quantity: &str,
    unit: Option<&str>,
    limit: Limit,
    rule: u32,
    judged: &mut Judged,
) {
    let Some((groups, converter)) = comparable(table, units, quantity, unit, rule, judged) else { return };
    for group in by_channel(table, groups) {
        let points: Vec<(Timestamp, f64)> = group
            .rows
            .iter()
            .map(|row| (table.time[*row as usize], converter.value(table.value[*row as usize])))
            .collect();
        for (i, margin) in judge_times(&points, limit) {
            let row: Row = group.rows[i];
            judged.exclude(row, rule, Some(margin));
        }
    }
}

/// A group of readings that share one timestamp. They are at the positions `from..until` in the list of
/// points.
#[derive(Debug, Clone, Copy)]
struct Instant {
    from: usize,
    until: usize,
    at: (Timestamp, f64),
}

/// Returns the position and margin of each reading of an instrument that changed too fast. `points` are
/// (time, value) pairs in time order. The module documentation describes the algorithm.
pub fn judge_times(points: &[(Timestamp, f64)], limit: Limit) -> Vec<(usize, f64)> {
    let mut walk =
        Walk { limit, anchor: None, accepted: Vec::new(), suspects: Vec::new(), excluded: Vec::new() };
    let mut from = 0;
    for instant in points.chunk_by(|a, b| a.0 == b.0) {
        walk.step(points, from, from + instant.len());
        from += instant.len();
    }
    walk.end(points);
    // A reading may be excluded twice: first alone, and then together with the other readings of the same
    // timestamp. Keep the first margin.
    walk.excluded.sort_by_key(|(position, _)| *position);
    walk.excluded.dedup_by_key(|(position, _)| *position);
    walk.excluded
}

struct Walk {
    limit: Limit,
    /// Time and value of the last accepted reading.
    anchor: Option<(Timestamp, f64)>,
    /// The readings that support the anchor: those accepted since the walk began or was last re-anchored. At
    /// most [`REANCHOR`] are kept, because a run of suspects cannot outvote that many.
    accepted: Vec<Instant>,
    suspects: Vec<Instant>,
    excluded: Vec<(usize, f64)>,
}

impl Walk {
    fn step(&mut self, points: &[(Timestamp, f64)], from: usize, until: usize) {
        let whole = Instant { from, until, at: middle(&points[from..until]) };
        let Some(anchor) = self.anchor else {
            self.accept(whole);
            return;
        };
        let reachable: Vec<(Timestamp, f64)> = points[from..until]
            .iter()
            .filter(|point| self.limit.exceeded(anchor, **point).is_none())
            .copied()
            .collect();
        if !reachable.is_empty() {
            self.drop_suspects(points, anchor);
            for (i, point) in points.iter().enumerate().take(until).skip(from) {
                if let Some(margin) = self.limit.exceeded(anchor, *point) {
                    self.excluded.push((i, margin));
                }
            }
            self.accept(Instant { at: middle(&reachable), ..whole });
            return;
        }
        if let Some(last) = self.suspects.last()
            && self.limit.exceeded(last.at, whole.at).is_some()
        {
            self.drop_suspects(points, anchor);
        }
        self.suspects.push(whole);
        if self.suspects.len() >= REANCHOR {
            self.reanchor(points, anchor);
        }
    }

    fn accept(&mut self, instant: Instant) {
        self.anchor = Some(instant.at);
        if self.accepted.len() < REANCHOR {
            self.accepted.push(instant);
        }
    }

    fn drop_suspects(&mut self, points: &[(Timestamp, f64)], anchor: (Timestamp, f64)) {
        for suspect in std::mem::take(&mut self.suspects) {
            self.exclude(points, suspect, anchor);
        }
    }

    fn exclude(&mut self, points: &[(Timestamp, f64)], instant: Instant, against: (Timestamp, f64)) {
        for (i, point) in points.iter().enumerate().take(instant.until).skip(instant.from) {
            // Use the reading's own margin. If the reading alone is within the limit, use the margin of the
            // mean of all readings with its timestamp.
            let margin = self.limit.exceeded(against, *point).or(self.limit.exceeded(against, instant.at));
            self.excluded.push((i, margin.unwrap_or(0.0)));
        }
    }

    fn reanchor(&mut self, points: &[(Timestamp, f64)], anchor: (Timestamp, f64)) {
        let run = std::mem::take(&mut self.suspects);
        let first = run[0];
        let last = run[run.len() - 1];
        if self.accepted.len() < REANCHOR {
            for outvoted in std::mem::take(&mut self.accepted) {
                self.exclude(points, outvoted, first.at);
            }
        } else {
            self.exclude(points, first, anchor);
        }
        self.accepted = run;
        self.anchor = Some(last.at);
    }

    fn end(&mut self, points: &[(Timestamp, f64)]) {
        let Some(anchor) = self.anchor else { return };
        if self.suspects.len() > self.accepted.len() {
            let first = self.suspects[0];
            for outvoted in std::mem::take(&mut self.accepted) {
                self.exclude(points, outvoted, first.at);
            }
        } else {
            self.drop_suspects(points, anchor);
        }
    }
}

/// Returns the time and the mean value of readings that share one timestamp.
fn middle(points: &[(Timestamp, f64)]) -> (Timestamp, f64) {
    if let [only] = points {
        return *only;
    }
    let values: Vec<f64> = points.iter().map(|point| point.1).collect();
    let time = points.first().map_or(Timestamp::EPOCH, |point| point.0);
    (time, mean(&values).unwrap_or(f64::NAN))
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMIT: Limit = Limit { max_rate: 1.0, per: TimeSpan::NANOSECOND };

    fn excluded(values: &[f64]) -> Vec<usize> {
        let points: Vec<(Timestamp, f64)> =
            (0..).map(Timestamp::from_nanos).zip(values.iter().copied()).collect();
        judge_times(&points, LIMIT).into_iter().map(|(i, _)| i).collect()
    }

    #[test]
    fn a_spike_costs_only_itself() {
        assert_eq!(excluded(&[5.0, 5.0, 50.0, 5.0, 5.5]), [2]);
        assert_eq!(excluded(&[5.0, 5.0, 50.0, -50.0, 5.5]), [2, 3]);
    }

    #[test]
    fn a_bad_start_costs_only_itself() {
        assert_eq!(excluded(&[50.0, 5.0, 5.0, 5.0, 5.0, 5.0, 5.0]), [0]);
        assert_eq!(excluded(&[50.0, 5.0, 5.0]), [0], "by majority at the end of a short record");
    }

    #[test]
    fn a_bad_end_is_excluded() {
        assert_eq!(excluded(&[5.0, 5.0, 5.0, 50.0, 50.0]), [3, 4]);
    }

    #[test]
    fn a_lasting_jump_costs_the_reading_that_made_it() {
        let mut values = vec![5.0; 10];
        values.extend([50.0; 10]);
        assert_eq!(excluded(&values), [10]);
    }

    #[test]
    fn time_that_passes_allows_more() {
        assert!(
            judge_times(&[(Timestamp::EPOCH, 0.0), (Timestamp::from_nanos(100), 99.0)], LIMIT).is_empty()
        );
        assert_eq!(
            judge_times(
                &[(Timestamp::EPOCH, 0.0), (Timestamp::EPOCH, 0.0), (Timestamp::from_nanos(100), 101.5)],
                LIMIT
            ),
            [(2, 1.5)]
        );
    }

    #[test]
    fn of_two_that_contradict_the_later_is_excluded() {
        // Neither reading has more support than the other, so the first one is the anchor.
        assert_eq!(excluded(&[0.0, 100.0]), [1]);
    }

    #[test]
    fn repeated_readings_of_one_time_are_judged_against_the_anchor() {
        let points = [(0, 5.0), (1, 5.0), (1, 50.0), (2, 5.0)];
        assert_eq!(
            judge_times(&points.map(|(time, value)| (Timestamp::from_nanos(time), value)), LIMIT),
            [(2, 44.0)]
        );
    }

    #[test]
    fn a_steady_climb_at_the_limit_passes() {
        let limit = Limit { max_rate: 0.1, per: TimeSpan::from_secs(1) };
        let points: Vec<(Timestamp, f64)> =
            (0..1000).map(|i| (Timestamp::from_secs(i), 1000.0 + 0.1 * i as f64)).collect();
        assert!(judge_times(&points, limit).is_empty());
    }
}
