//! The summary of a course: enough to judge it, and no larger however long the course gets.
//!
//! Samples come in time order. Between them the course is a straight line. Everything that depends on the error of the
//! instrument is counted for three courses: as measured, and with all values shifted by the guard band, to the worse
//! and to the better. The shift is the same for the whole record, as the error is. For permitted durations, the worse
//! course crosses a limit as early and comes back as late as the readings allow, and the better one the other way round.

use serde::{Deserialize, Serialize};

use super::kinetic::Kinetic;
use super::limits::{Limits, SideLimits};
use super::roughness::Roughness;
use super::sample::{BETTER, SHIFTS, Sample, WORSE, seconds};
use crate::dissent::Dissenters;
use crate::finding::{Excursion, Gap, MAX_STRETCHES};
use crate::trace::rounded;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Tally {
    /// End of the time that is covered.
    pub(super) until: i64,
    pub(super) last: Option<Sample>,
    pub(super) samples: u64,
    /// Whether every sample came from instruments that state an accuracy.
    pub(super) accuracy_is_known: bool,
    /// Nanoseconds.
    pub(super) assessed: u64,
    pub(super) unassessed: u64,
    pub(super) gaps: Worst<Gap>,
    pub(super) least: Option<Sample>,
    pub(super) greatest: Option<Sample>,
    /// Excluded samples beyond the limits.
    pub(super) contradicting: usize,
    /// Excluded samples beyond the limits that may be true.
    #[serde(default)]
    pub(super) possibly_true: usize,
    /// Samples beyond the limits that came after their time had been judged.
    #[serde(default)]
    pub(super) late: usize,
    /// The time of a sample beyond the limits that came before its time.
    #[serde(default)]
    pub(super) ahead: Option<i64>,
    /// The time of a sample beyond the limits from a clock that was set back to before the inquiry.
    #[serde(default)]
    pub(super) backdated: Option<i64>,
    /// Whether one of the samples that may be true is an overload.
    #[serde(default)]
    pub(super) has_overload: bool,
    /// The first moment of which one instrument has two different readings.
    #[serde(default)]
    pub(super) ambiguous: Option<i64>,
    /// In the order of [`Limits::sides`].
    pub(super) sides: Vec<Side>,
    pub(super) kinetic: Vec<Kinetic>,
    /// Instruments that contradicted the consensus, whether outvoted or not.
    pub(super) dissenters: Dissenters,
    /// The standard uncertainty that the finest known step of the display adds; zero if none was seen.
    #[serde(default)]
    rounding: f64,
    roughness: Roughness,
    /// The value before the last one.
    before: Option<f64>,
    /// As `roughness`, over the values that differ from the one before them.
    #[serde(default)]
    changes: Roughness,
    /// The value that was shown before the current one.
    #[serde(default)]
    before_change: Option<f64>,
    /// Changes that led back to the value before the last change.
    #[serde(default)]
    returns: u64,
}

/// Fewer changes of the value do not tell how much it scatters.
const MIN_CHANGES: u64 = 12;
/// A steady value that lies between two steps of a display moves up and down again by one of them. That is a second difference of
/// two steps; the rest is for what is lost in classes.
const BETWEEN_STEPS: f64 = 2.2;
/// The noise, in steps of the display, from which on it shows in more than three of four second differences.
const SHOWN: f64 = 0.65;
/// The lower quartile of the magnitudes of second differences, for normal errors of standard deviation 1.
const QUARTILE: f64 = 0.3186 * 2.449_489_742_783_178;

/// The worst stretches, and the number of all.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Worst<T> {
    pub(super) count: usize,
    /// Badness and stretch, in time order.
    kept: Vec<(f64, T)>,
}

impl<T: Clone> Worst<T> {
    const fn new() -> Self {
        Self { count: 0, kept: Vec::new() }
    }

    fn add(&mut self, badness: f64, stretch: T) {
        self.count += 1;
        self.kept.push((badness, stretch));
        if self.kept.len() > MAX_STRETCHES {
            let least = self.kept.iter().enumerate().min_by(|a, b| a.1.0.total_cmp(&b.1.0)).map(|(i, _)| i);
            self.kept.remove(least.unwrap_or(0));
        }
    }

    /// Those that are kept, in time order.
    pub(super) fn listed(&self) -> Vec<T> {
        self.kept.iter().map(|(_, stretch)| stretch.clone()).collect()
    }
}

impl Worst<Gap> {
    /// Adds a gap. It is joined with a gap that ends where it begins.
    fn add_gap(&mut self, mut gap: Gap) {
        if let Some(last) = self.kept.iter().position(|(_, last)| last.until == gap.from) {
            gap.from = self.kept.remove(last).1.from;
            self.count -= 1;
        }
        self.add(seconds(gap.from.abs_diff(gap.until)), gap);
    }
}

/// What happened beyond one limit.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Side {
    /// The sample farthest beyond what is permitted, in units of its own uncertainty.
    pub(super) worst: Option<Sample>,
    /// The same among samples that were read, and not interpolated.
    pub(super) worst_read: Option<Sample>,
    /// Nanoseconds beyond the limit.
    pub(super) out: u64,
    pub(super) excursions: Worst<Excursion>,
    /// Current number of readings in a row that are beyond what is permitted by more than the guard band.
    #[serde(default)]
    run: u32,
    #[serde(default)]
    pub(super) longest_run: u32,
    /// The same without readings that repeat the value before.
    #[serde(default)]
    run_of_changes: u32,
    #[serde(default)]
    longest_run_of_changes: u32,
    /// The excursion that still lasts, after its greatest distance from the limit.
    open: Option<(f64, Excursion)>,
    /// For each limit of duration, the three courses: better, as measured, worse.
    pub(super) spells: Vec<[Spell; 3]>,
}

/// Time spent beyond a value.
#[derive(Debug, Clone, Copy, PartialEq, Default, Serialize, Deserialize)]
pub(super) struct Spell {
    /// Nanoseconds in all.
    pub(super) total: u64,
    /// Nanoseconds of the longest spell.
    pub(super) longest: u64,
    current: u64,
}

impl Tally {
    pub(super) fn new(limits: &Limits, from: i64) -> Self {
        let side = |side: &SideLimits| Side {
            worst: None,
            worst_read: None,
            out: 0,
            excursions: Worst::new(),
            run: 0,
            longest_run: 0,
            run_of_changes: 0,
            longest_run_of_changes: 0,
            open: None,
            spells: vec![[Spell::default(); 3]; side.spells.len()],
        };
        Self {
            until: from,
            last: None,
            samples: 0,
            accuracy_is_known: true,
            assessed: 0,
            unassessed: 0,
            gaps: Worst::new(),
            least: None,
            greatest: None,
            contradicting: 0,
            possibly_true: 0,
            late: 0,
            ahead: None,
            backdated: None,
            has_overload: false,
            ambiguous: None,
            sides: limits.sides.iter().map(side).collect(),
            kinetic: vec![Kinetic::new(from); limits.kinetic.len()],
            dissenters: Dissenters::new(),
            rounding: 0.0,
            roughness: Roughness::default(),
            before: None,
            changes: Roughness::default(),
            before_change: None,
            returns: 0,
        }
    }

    /// Adds the next sample. `is_seen`: the time since the previous sample counts as seen. `is_read`: the sample was
    /// read, and not interpolated between two readings.
    pub(super) fn push(&mut self, limits: &Limits, guard: f64, sample: Sample, is_seen: bool, is_read: bool) {
        if is_seen {
            // Before the first sample, the course is taken to have its value.
            self.segment(limits, guard, self.last.unwrap_or(Sample { time: self.until, ..sample }), sample);
        } else {
            self.gap(sample.time);
        }
        let is_change = self.last.is_none_or(|last| last.value != sample.value);
        for (side, of) in self.sides.iter_mut().zip(&limits.sides) {
            side.sample(of, guard, sample, is_read, is_change);
        }
        if self.least.is_none_or(|least| sample.value < least.value) {
            self.least = Some(sample);
        }
        if self.greatest.is_none_or(|greatest| sample.value > greatest.value) {
            self.greatest = Some(sample);
        }
        if let (Some(before), Some(last)) = (self.before, self.last) {
            self.roughness.add(before - 2.0 * last.value + sample.value);
        }
        self.before = self.last.map(|last| last.value);
        if is_change {
            if let (Some(before), Some(last)) = (self.before_change, self.last) {
                self.changes.add(before - 2.0 * last.value + sample.value);
                self.returns += u64::from(before == sample.value);
            }
            self.before_change = self.before;
        }
        self.samples += 1;
        self.until = self.until.max(sample.time);
        self.last = Some(sample);
    }

    fn segment(&mut self, limits: &Limits, guard: f64, from: Sample, to: Sample) {
        self.assessed += self.until.abs_diff(to.time.max(self.until));
        for (side, of) in self.sides.iter_mut().zip(&limits.sides) {
            side.segment(of, guard, from, to);
        }
        for (kinetic, of) in self.kinetic.iter_mut().zip(&limits.kinetic) {
            kinetic.segment(limits, *of, guard, from, to);
        }
    }

    /// Counts the time up to `until` as not seen.
    pub(super) fn gap(&mut self, until: i64) {
        if until <= self.until {
            return;
        }
        self.unassessed += self.until.abs_diff(until);
        self.gaps.add_gap(Gap { from: self.until, until });
        self.until = until;
        self.sides.iter_mut().for_each(Side::interrupt);
    }

    /// Ends the course at `until`. `is_seen`: the time since the last sample counts as seen, with the value of that
    /// sample.
    pub(super) fn end(&mut self, limits: &Limits, guard: f64, until: i64, is_seen: bool) {
        if let Some(last) = self.last.filter(|_| is_seen && until > self.until) {
            self.segment(limits, guard, last, Sample { time: until, ..last });
            self.until = until;
        }
        self.gap(until);
        self.sides.iter_mut().for_each(Side::interrupt);
    }

    /// Few readings may show a step that is too large, and never one that is too small.
    pub(super) fn remember_rounding(&mut self, rounding: f64) {
        let known = [self.rounding, rounding].into_iter().filter(|one| *one > 0.0);
        self.rounding = known.reduce(f64::min).unwrap_or(0.0);
    }

    /// Applies the rounding of the display to the extremes. They may have come before any step was seen.
    pub(super) fn round(&mut self, limits: &Limits) {
        let rounding = self.rounding;
        let round = |sample: &mut Sample| sample.uncertainty = rounded(sample.uncertainty, rounding);
        [&mut self.least, &mut self.greatest].into_iter().flatten().for_each(round);
        for (side, of) in self.sides.iter_mut().zip(&limits.sides) {
            [&mut side.worst, &mut side.worst_read].into_iter().flatten().for_each(round);
            let extreme = if of.is_upper { self.greatest } else { self.least };
            let both = side.worst.into_iter().chain(extreme);
            side.worst = both.reduce(|a, b| if of.excess(&b) > of.excess(&a) { b } else { a });
        }
    }

    /// Standard deviation of the errors that change from one sample to the next. It follows from the lower quartile of second
    /// differences. Neither a steady course nor sudden changes at every fourth sample move this quartile.
    ///
    /// The quartile is zero where most samples repeat the one before. Then either the sensor is read more often than it measures, and what counts
    /// are the changes, or the display hides the noise.
    pub(super) fn noise(&self) -> f64 {
        let step = self.step();
        let most = self.roughness.quartile(0);
        if !self.repeats(most) {
            most / QUARTILE
        } else if self.is_held(most) {
            self.changes.quartile(MIN_CHANGES) / QUARTILE
        } else {
            // A few sudden changes do not count for more than the noise that a display can hide.
            (self.roughness.root_mean_square(4.0 * step) / 6.0_f64.sqrt()).min(SHOWN * step)
        }
    }

    /// The most readings in a row that are beyond what is permitted by more than the guard band. Those that a sensor gave anew, if it is
    /// read more often than it measures.
    pub(super) fn longest_run(&self) -> u32 {
        let is_held = self.is_held(self.roughness.quartile(0));
        let runs = self.sides.iter().map(|side| {
            if !is_held {
                return side.longest_run;
            }
            // A value that stays for several times as long as others was measured several times.
            let usual = self.samples.saturating_sub(side.longest_run.into()).div_ceil(self.changes.count());
            let usual = u32::try_from(usual).unwrap_or(u32::MAX).max(1);
            side.longest_run_of_changes.max(side.longest_run / usual)
        });
        runs.max().unwrap_or(0)
    }

    /// The step of the display; zero if none was seen.
    fn step(&self) -> f64 {
        self.rounding * 12.0_f64.sqrt()
    }

    /// Whether more than a quarter of the second differences, of which `quartile` is the lower quartile, are zero.
    fn repeats(&self, quartile: f64) -> bool {
        quartile < (self.step() / 2.0).max(1e-6 * self.changes.quartile(MIN_CHANGES))
    }

    /// Whether samples repeat the one before for longer than the display explains. A load that is switched on and off has two values
    /// and no noise.
    fn is_held(&self, quartile: f64) -> bool {
        self.repeats(quartile)
            && self.changes.quartile(MIN_CHANGES) > BETWEEN_STEPS * self.step()
            && 2 * self.returns < self.changes.count()
    }
}

impl SideLimits {
    /// How far a sample lies beyond what is permitted, in units of its own uncertainty.
    fn excess(&self, sample: &Sample) -> f64 {
        standardized(self.turned(sample.value) - self.ceiling, sample.uncertainty)
    }
}

impl Side {
    fn sample(&mut self, limits: &SideLimits, guard: f64, sample: Sample, is_read: bool, is_change: bool) {
        let is_worst =
            |worst: Option<Sample>| worst.is_none_or(|worst| limits.excess(&sample) > limits.excess(&worst));
        if is_worst(self.worst) {
            self.worst = Some(sample);
        }
        if is_read && is_worst(self.worst_read) {
            self.worst_read = Some(sample);
        }
        if is_read {
            let is_beyond = limits.turned(sample.value) - guard * sample.uncertainty > limits.ceiling;
            self.run = if is_beyond { self.run + 1 } else { 0 };
            self.longest_run = self.longest_run.max(self.run);
            self.run_of_changes = if is_beyond { self.run_of_changes + u32::from(is_change) } else { 0 };
            self.longest_run_of_changes = self.longest_run_of_changes.max(self.run_of_changes);
        }
        // A single sample beyond the limit is an excursion, too. Its known length is zero.
        let depth = limits.turned(sample.value) - limits.limit;
        if depth > 0.0 && self.open.is_none() {
            let excursion = Excursion { from: sample.time, until: sample.time, extreme: sample.value };
            self.open = Some((depth, excursion));
        }
    }

    fn segment(&mut self, limits: &SideLimits, guard: f64, from: Sample, to: Sample) {
        let length = from.time.abs_diff(to.time);
        let beyond = |sample: Sample, value: f64, shift: f64| {
            limits.turned(sample.value) + shift * guard * sample.uncertainty - value
        };
        if let Some((start, end)) = above(beyond(from, limits.limit, 0.0), beyond(to, limits.limit, 0.0)) {
            self.out += part(length, end - start);
            let at = |share: f64| from.time.saturating_add_unsigned(part(length, share));
            let extreme =
                if limits.turned(to.value) > limits.turned(from.value) { to.value } else { from.value };
            let deepest = limits.turned(extreme) - limits.limit;
            let excursion = Excursion { from: at(start), until: at(end), extreme };
            let (depth, open) = self.open.get_or_insert((deepest, excursion));
            open.until = at(end);
            if deepest > *depth {
                (*depth, open.extreme) = (deepest, extreme);
            }
            if end < 1.0 {
                self.close();
            }
        }
        for (spells, of) in self.spells.iter_mut().zip(&limits.spells) {
            for (course, (spell, shift)) in spells.iter_mut().zip(SHIFTS).enumerate() {
                let (first, last) = (beyond(from, of.beyond, shift), beyond(to, of.beyond, shift));
                match above(first, last) {
                    Some((start, end)) => {
                        if start > 0.0 {
                            spell.current = 0;
                        }
                        // The value may have crossed the limit at any time between the two readings.
                        let lasted = match course {
                            BETTER if first.min(last) <= 0.0 => 0,
                            WORSE => length,
                            _ => part(length, end - start),
                        };
                        spell.total += lasted;
                        spell.current += lasted;
                        spell.longest = spell.longest.max(spell.current);
                        if end < 1.0 {
                            spell.current = 0;
                        }
                    }
                    None => spell.current = 0,
                }
            }
        }
    }

    fn interrupt(&mut self) {
        self.close();
        self.spells.iter_mut().flatten().for_each(|spell| spell.current = 0);
    }

    fn close(&mut self) {
        if let Some((depth, open)) = self.open.take() {
            self.excursions.add(depth, open);
        }
    }
}

/// The part of a straight line from `a` to `b` that lies above zero, as shares of its length.
fn above(a: f64, b: f64) -> Option<(f64, f64)> {
    match (a > 0.0, b > 0.0) {
        (true, true) => Some((0.0, 1.0)),
        (false, false) => None,
        (true, false) => Some((0.0, a / (a - b))),
        (false, true) => Some((-a / (b - a), 1.0)),
    }
}

/// A distance in standard uncertainties; infinite if there is no uncertainty.
pub(super) fn standardized(distance: f64, uncertainty: f64) -> f64 {
    match uncertainty > 0.0 {
        true => distance / uncertainty,
        false if distance > 0.0 => f64::INFINITY,
        false => f64::NEG_INFINITY,
    }
}

/// A share of a length of time, in nanoseconds.
fn part(length: u64, share: f64) -> u64 {
    // A share lies between 0 and 1.
    #[allow(clippy::cast_precision_loss, clippy::cast_possible_truncation, clippy::cast_sign_loss)]
    let part = (length as f64 * share).round() as u64;
    part.min(length)
}
