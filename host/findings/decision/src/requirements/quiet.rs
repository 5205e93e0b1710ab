//! A fast path for readings that change no extreme and no state. Nearly all readings of a long record are of
//! this kind.
//!
//! A reading is quiet if it lies well inside all limits. If a later reading's value lies between the values
//! of two quiet readings, it is quiet too, and cannot be a new extreme. For such a reading, the fast path
//! updates only the sums of the summary. The result is bit for bit the same as with [`Tallies::push`].

use inquisitor_model::finding::State;

use super::record::Record;
use super::tally::Tallies;
use crate::combination::Value;
use crate::points::Points;

/// The range of values (least and greatest) of the latest quiet readings, and their own and shared
/// uncertainty as raw bits. All of these readings have the same two uncertainties.
#[derive(Default)]
pub(super) struct Quiet(Option<([f64; 2], [u64; 2])>);

fn uncertainty(value: &Value) -> [u64; 2] {
    [value.own.to_bits(), value.shared.to_bits()]
}

impl Quiet {
    /// Updates the quiet range with `last`, the most recent reading that was added to `tallies`. Then adds
    /// readings from `next` for as long as the fast path applies. Returns the remaining readings.
    pub(super) fn pass<'p>(
        &mut self,
        tallies: &mut Tallies<'_>,
        last: &Value,
        record: &Record<'_, '_>,
        next: Points<'p>,
    ) -> Points<'p> {
        let (limits, tally, mut previous) = (tallies.limits, &mut tallies.all, last.sample());
        let is_quiet = tallies.watched.is_none()
            && tallies.period.settled.or(tallies.period.known_until).is_none()
            && !tallies.holds
            && next.is_strict()
            && (tally.last, tally.until) == (Some(previous), previous.time)
            && tally.present.is_some_and(|present| present.state == State::Ok)
            && tally
                .sides
                .iter()
                .zip(&limits.sides)
                .all(|(side, of)| side.is_quiet_at(limits, of, &previous));
        let known = self.0.take().filter(|(_, own)| *own == uncertainty(last));
        if !is_quiet {
            return next;
        }
        let [least, greatest] =
            known.map_or([last.value; 2], |([low, high], _)| [low.min(last.value), high.max(last.value)]);
        self.0 = Some(([least, greatest], uncertainty(last)));
        let mut passed = 0;
        for value in next.iter().map(|point| record.value(point)) {
            let length = previous.time.abs_diff(value.time);
            if length > tallies.max_gap
                || !(least..=greatest).contains(&value.value)
                || uncertainty(&value) != uncertainty(last)
            {
                break;
            }
            let sample = value.sample();
            tally
                .kinetic
                .iter_mut()
                .zip(&limits.kinetic)
                .for_each(|(kinetic, of)| kinetic.segment(limits, *of, previous, sample));
            tally.sums.add(sample, limits.activity(sample.value), Some(previous.time), false);
            tally.assessed += length;
            (previous, passed) = (sample, passed + 1);
        }
        tally.samples += passed as u64;
        tally.sums.samples += passed as u64;
        (tally.last, tally.until) = (Some(previous), previous.time);
        next.split_at(passed).1
    }
}
