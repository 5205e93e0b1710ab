//! The part of a subject's summary that concerns one limit. These types are part of the stored data, like the
//! types in `tally`.

use inquisitor_model::finding::{Excursion, MAX_STRETCHES};
use inquisitor_values::TimeSpan;
use serde::{Deserialize, Serialize};

use super::episode::Episode;
use super::limits::{Limits, SideLimits};
use super::sample::{SHIFTS, Sample, WORSE, part};

/// A bounded list of the worst time intervals, such as gaps or excursions. `count` counts all intervals,
/// including those that were not kept.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Worst<T> {
    pub(super) count: usize,
    /// The kept intervals in time order, each with the severity by which it is ranked.
    pub(super) kept: Vec<(f64, T)>,
}

impl<T> Default for Worst<T> {
    fn default() -> Self {
        Self { count: 0, kept: Vec::new() }
    }
}

impl<T: Copy> Worst<T> {
    pub(super) fn add(&mut self, badness: f64, stretch: T) {
        self.count += 1;
        self.kept.push((badness, stretch));
        if self.kept.len() > MAX_STRETCHES {
            let least = self.kept.iter().enumerate().min_by(|a, b| a.1.0.total_cmp(&b.1.0)).map(|(i, _)| i);
            self.kept.remove(least.unwrap_or(0));
        }
    }

    /// Returns the kept entries in time order.
    pub(super) fn listed(&self) -> impl Iterator<Item = T> {
        self.kept.iter().map(|(_, stretch)| *stretch)
    }
}

/// A summary of the samples and excursions beyond one limit.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Side {
    /// The sample with the greatest [`SideLimits::excess`].
    pub(super) worst: Option<Sample>,
    /// Like `worst`, but only among the samples that can fail the requirement. With a guard band, those are
    /// the samples with a stated accuracy.
    pub(super) worst_read: Option<Sample>,
    /// The time beyond the limit.
    pub(super) out: TimeSpan,
    /// The number of samples beyond the limit.
    pub(super) samples_out: u64,
    pub(super) excursions: Worst<Excursion>,
    /// The excursion that is still in progress, as (greatest distance from the limit, excursion).
    pub(super) open: Option<(f64, Excursion)>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) episode: Option<Episode>,
    /// For each entry of [`SideLimits::spells`], the time spent beyond its threshold in three cases: better
    /// than measured, as measured, and worse than measured.
    pub(super) spells: Vec<[Spell; 3]>,
}

/// The time that the values spent beyond a threshold.
#[derive(Debug, Clone, Copy, PartialEq, Default, Serialize, Deserialize)]
pub(super) struct Spell {
    pub(super) total: TimeSpan,
    pub(super) longest: TimeSpan,
    pub(super) current: TimeSpan,
}

impl Spell {
    pub(super) fn add(&mut self, lasted: TimeSpan, goes_on: bool) {
        self.total += lasted;
        let current = self.current + lasted;
        self.longest = self.longest.max(current);
        self.current = if goes_on { current } else { TimeSpan::ZERO };
    }
}

impl Side {
    /// Returns the episode that is in progress. Summaries from older releases store no episode, so this falls
    /// back to the open excursion.
    pub(super) fn episode(&self) -> Option<Episode> {
        self.episode.or(self.open.map(|(_, open)| Episode { since: open.from, peak: open.extreme }))
    }

    /// Returns whether no excursion is in progress and the sample is so far inside the limit that it adds to
    /// no duration.
    pub(super) fn is_quiet_at(&self, limits: &Limits, of: &SideLimits, sample: &Sample) -> bool {
        let reach = of.turned(sample.value) + limits.band(sample).abs();
        self.episode().is_none()
            && reach < of.limit
            && of.spells.iter().all(|spell| reach < spell.beyond)
            && self.spells.as_flattened().iter().all(|spell| spell.current == TimeSpan::ZERO)
    }

    pub(super) fn sample(&mut self, of: &SideLimits, sample: Sample, can_fail: bool) {
        let excess = of.excess(&sample);
        let is_worst = |worst: Option<Sample>| worst.is_none_or(|worst| excess > of.excess(&worst));
        if is_worst(self.worst) {
            self.worst = Some(sample);
        }
        if can_fail && is_worst(self.worst_read) {
            self.worst_read = Some(sample);
        }
        let depth = of.turned(sample.value) - of.limit;
        if depth <= 0.0 {
            return self.close();
        }
        self.samples_out += 1;
        let alone = Excursion { from: sample.time, until: sample.time, extreme: sample.value };
        let (deepest, open) = self.open.get_or_insert((depth, alone));
        if depth > *deepest {
            (*deepest, open.extreme) = (depth, sample.value);
        }
    }

    /// Handles a reading that has no neighbour to interpolate with. The `worst`
    /// reading may have lasted for `length`, so that time is added to the `WORSE` variant of each threshold
    /// that the reading may exceed.
    pub(super) fn may_have_lasted(
        &mut self,
        limits: &Limits,
        of: &SideLimits,
        worst: Sample,
        length: TimeSpan,
    ) {
        for (spells, spell_limit) in self.spells.iter_mut().zip(&of.spells) {
            if of.turned(worst.value) + limits.band(&worst) > spell_limit.beyond {
                spells[WORSE].add(length, true);
            }
        }
    }

    /// Handles a reading that may have been taken up to `age` before its time. In the `WORSE` variant, each threshold that
    /// it may exceed has then been exceeded for at least that long.
    pub(super) fn may_be_older(&mut self, limits: &Limits, of: &SideLimits, sample: Sample, age: TimeSpan) {
        for (spells, spell_limit) in self.spells.iter_mut().zip(&of.spells) {
            let spell = &mut spells[WORSE];
            if of.turned(sample.value) + limits.band(&sample) > spell_limit.beyond && spell.current < age {
                spell.add(age.abs_diff(spell.current), true);
            }
        }
    }

    /// Counts the time beyond the limits on the straight line from `from` to `to`. If there are several
    /// readings at the time of `to`, `worst` is the worst of them.
    pub(super) fn segment(
        &mut self,
        limits: &Limits,
        of: &SideLimits,
        from: Sample,
        to: Sample,
        worst: Option<Sample>,
    ) {
        let length = from.time.abs_diff(to.time);
        let beyond = |level: f64, shift: f64| {
            [from, to].map(|sample| of.turned(sample.value) + shift * limits.band(&sample) - level)
        };
        let depths = beyond(of.limit, 0.0);
        if let Some((start, end)) = above(depths) {
            self.out += part(length, end - start);
            let at = |share: f64| from.time + part(length, share);
            let begun = Excursion { from: at(start), until: at(end), extreme: to.value };
            self.open.get_or_insert((depths[1], begun)).1.until = at(end);
        }
        for (spells, spell_limit) in self.spells.iter_mut().zip(&of.spells) {
            let may_have_lasted =
                worst.is_some_and(|worst| of.turned(worst.value) + limits.band(&worst) > spell_limit.beyond);
            for (course, (spell, shift)) in spells.iter_mut().zip(SHIFTS).enumerate() {
                if course == WORSE && may_have_lasted {
                    spell.add(length, true);
                } else {
                    let depths = beyond(spell_limit.beyond, shift);
                    spell.add(
                        above(depths).map_or(TimeSpan::ZERO, |(start, end)| part(length, end - start)),
                        depths[1] > 0.0,
                    );
                }
            }
        }
    }

    pub(super) fn close(&mut self) {
        if let Some((depth, open)) = self.open.take() {
            self.excursions.add(depth, open);
        }
    }
}

/// Returns the part of a straight line from `a` to `b` that lies above zero. Its start and end are fractions
/// of the line's length.
fn above([a, b]: [f64; 2]) -> Option<(f64, f64)> {
    match (a > 0.0, b > 0.0) {
        (true, true) => Some((0.0, 1.0)),
        (false, false) => None,
        (true, false) => Some((0.0, a / (a - b))),
        (false, true) => Some((-a / (b - a), 1.0)),
    }
}
