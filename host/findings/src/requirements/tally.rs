//! The summary of a course: enough to judge it, and no larger however long the course gets.
//!
//! Samples come in time order. Between them the course is a straight line. Durations are counted for three courses: as
//! measured, and shifted by the guard band to the better and to the worse.
//!
//! A moment may have several readings, such as the extremes of an interval. For each limit, the course passes through the mildest
//! of them. The others have no known duration, so on the worse course they last for the whole time since the moment before.
//!
//! Continuous inquiries store these types, and members of different versions read them. So a new field needs a default,
//! and a field without one must still be written.

use serde::{Deserialize, Serialize};

use super::kinetic::Kinetic;
use super::limits::{Limits, SideLimits};
use super::sample::{MEASURED, SHIFTS, Sample, WORSE, part, seconds};
use super::sums::Sums;
use crate::dissent::Dissenters;
use crate::finding::{Excursion, Gap, MAX_STRETCHES, Present, State};

/// The period that is judged. The old carryover covers the time up to `known_until`; the next one will cover the time up
/// to `settled`.
#[derive(Debug, Clone, Copy)]
pub(super) struct Period {
    pub(super) from: i64,
    pub(super) until: i64,
    pub(super) known_until: Option<i64>,
    pub(super) settled: Option<i64>,
}

/// The two summaries of a course while it is followed.
pub(super) struct Tallies<'l> {
    pub(super) limits: &'l Limits,
    pub(super) period: Period,
    pub(super) max_gap: u64,
    /// Up to the settled time. A running inquiry remembers it.
    pub(super) kept: Tally,
    /// Up to the end of the period.
    pub(super) all: Tally,
    /// The start of the time that is followed. If that is before the period, excursions and windows go on across its start.
    pub(super) lead_from: i64,
    /// The summary of the time before the period.
    pub(super) lead: Option<Tally>,
    /// Whether the period follows another one, so that a gap across its start is measured whole.
    pub(super) is_joined: bool,
    /// Whether each sample holds until the next one.
    pub(super) holds: bool,
    /// The samples for alarms, if the inquiry has alarms.
    pub(super) recent: Option<Recent>,
}

/// The part of a course after the last sample of a summary. It includes samples that came too late for the summary.
#[derive(Debug, Default)]
pub(super) struct Recent {
    /// The last sample of the summary.
    pub(super) before: Option<Sample>,
    /// For each side, the start of the excursion that lasted at that sample.
    pub(super) beyond_since: Vec<Option<i64>>,
    pub(super) samples: Vec<Sample>,
    pub(super) max_gap: u64,
}

impl Recent {
    pub(super) fn after(summary: &Tally, max_gap: u64) -> Self {
        let beyond_since = summary.sides.iter().map(|side| side.open.map(|(_, open)| open.from)).collect();
        Self { before: summary.last, beyond_since, samples: Vec::new(), max_gap }
    }
}

/// What a summary learns at one time.
struct Moment<'s> {
    sample: Sample,
    several: &'s [Sample],
    states_accuracy: bool,
    /// Whether the sample before it held until now.
    follows_held: bool,
    /// The longest time that an extreme may have lasted, if no sample before it tells.
    max_gap: u64,
}

impl Moment<'_> {
    fn readings(&self) -> &[Sample] {
        if self.several.is_empty() { std::slice::from_ref(&self.sample) } else { self.several }
    }
}

impl Tallies<'_> {
    /// Notes what happened at `time` in each summary that covers this time and does not know it yet.
    pub(super) fn at(&mut self, time: i64, note: impl Fn(&mut Tally)) {
        let Period { from, until, known_until, settled } = self.period;
        if (from..=until).contains(&time) && Some(time) > known_until {
            note(&mut self.all);
            if Some(time) <= settled {
                note(&mut self.kept);
            }
        }
    }

    /// Adds the next sample. `may_be_seen` is false if the time before it is unseen, however short it is. If its moment has
    /// `several` readings, they are in rising order, and the sample is their mean.
    pub(super) fn push(
        &mut self,
        sample: Sample,
        several: &[Sample],
        states_accuracy: bool,
        may_be_seen: bool,
    ) {
        let moment =
            Moment { sample, several, states_accuracy, follows_held: self.holds, max_gap: self.max_gap };
        let lead_last = self.lead.as_ref().and_then(|lead| lead.last).filter(|_| self.is_joined);
        let is_far = lead_last.is_some_and(|last| last.time.abs_diff(sample.time) > self.max_gap);
        let (limits, max_gap) = (self.limits, if may_be_seen && !is_far { self.max_gap } else { 0 });
        let add = |tally: &mut Tally, before: Option<Sample>| {
            let previous = tally.last.filter(|last| last.time == tally.until).or(before);
            let is_seen = tally.reach(sample.time, max_gap);
            tally.push(limits, previous.filter(|_| is_seen), &moment);
        };
        if sample.time < self.period.from {
            return add(self.lead.get_or_insert_with(|| Tally::new(limits, sample.time)), None);
        }
        let before = self.lead.take().and_then(|lead| {
            let is_near = |last: &Sample| last.time.abs_diff(sample.time) <= max_gap;
            let last = lead.last.filter(|last| is_near(last) && self.all.until == self.period.from);
            self.all.go_on_from(lead, last.is_some());
            last
        });
        self.at(sample.time, |tally| add(tally, before));
        if let Some(recent) = &mut self.recent
            && recent.before.is_none_or(|before| before.time < sample.time)
        {
            recent.samples.extend(moment.readings());
        }
    }

    /// The period together with the time before it that is followed too.
    pub(super) fn followed(&self) -> Period {
        Period { from: self.lead_from, ..self.period }
    }

    /// Passes a moment that was seen, but has no agreed value.
    pub(super) fn skip(&mut self, time: i64, may_be_seen: bool) {
        if let Some(lead) = &mut self.lead {
            lead.last = None;
            lead.interrupt();
        }
        let max_gap = if may_be_seen { self.max_gap } else { 0 };
        self.at(time, |tally| {
            tally.reach(time, max_gap);
            tally.enter(State::NoData, time);
            tally.interrupt();
        });
    }

    /// Ends the course with its period.
    pub(super) fn end(&mut self) {
        let has_begun = self.all.samples > 0 || !self.all.dissenters.is_empty();
        self.all.reach(self.period.until, if has_begun { self.max_gap } else { 0 });
        self.all.interrupt();
    }
}

#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Tally {
    /// End of the time that is covered.
    pub(super) until: i64,
    pub(super) last: Option<Sample>,
    /// The least and the greatest reading of that sample's moment, if it had several.
    #[serde(skip_serializing_if = "Option::is_none")]
    spread: Option<[f64; 2]>,
    /// The state at `until`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) present: Option<Present>,
    pub(super) samples: u64,
    /// Whether every sample came from instruments that state an accuracy.
    pub(super) accuracy_is_known: bool,
    /// Nanoseconds.
    pub(super) assessed: u64,
    pub(super) unassessed: u64,
    pub(super) gaps: Worst<Gap>,
    pub(super) least: Option<Sample>,
    pub(super) greatest: Option<Sample>,
    pub(super) sums: Sums,
    /// Excluded readings beyond the limits.
    pub(super) contradicting: usize,
    /// Those of them that may be true.
    pub(super) possibly_true: usize,
    /// Whether one of those is an overload.
    pub(super) has_overload: bool,
    /// Readings beyond the limits that came after their time had been judged.
    pub(super) late: usize,
    /// The time of a reading beyond the limits that came before its time.
    pub(super) ahead: Option<i64>,
    /// The time of a reading beyond the limits from a clock that was set back to before the inquiry.
    pub(super) backdated: Option<i64>,
    /// The first moment of which an input of a formula has two different rows.
    pub(super) ambiguous: Option<i64>,
    /// In the order of [`Limits::sides`].
    pub(super) sides: Vec<Side>,
    pub(super) kinetic: Vec<Kinetic>,
    /// Instruments with a reading that contradicted the value of its moment.
    pub(super) dissenters: Dissenters,
    /// Members that read at most data format 3 require this field. Nothing else uses it.
    #[serde(skip_deserializing)]
    roughness: Empty,
}

#[derive(Debug, Clone, PartialEq, Default, Serialize)]
struct Empty {}

/// The worst stretches, and the number of all.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Worst<T> {
    pub(super) count: usize,
    /// Badness and stretch, in time order.
    kept: Vec<(f64, T)>,
}

impl<T> Default for Worst<T> {
    fn default() -> Self {
        Self { count: 0, kept: Vec::new() }
    }
}

impl<T: Copy> Worst<T> {
    fn add(&mut self, badness: f64, stretch: T) {
        self.count += 1;
        self.kept.push((badness, stretch));
        if self.kept.len() > MAX_STRETCHES {
            let least = self.kept.iter().enumerate().min_by(|a, b| a.1.0.total_cmp(&b.1.0)).map(|(i, _)| i);
            self.kept.remove(least.unwrap_or(0));
        }
    }

    /// Those that are kept, in time order.
    pub(super) fn listed(&self) -> impl Iterator<Item = T> {
        self.kept.iter().map(|(_, stretch)| *stretch)
    }
}

/// What happened beyond one limit.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Side {
    /// The sample with the greatest [`SideLimits::excess`].
    pub(super) worst: Option<Sample>,
    /// The same among the samples that can fail: under a guard band, those with a stated accuracy.
    pub(super) worst_read: Option<Sample>,
    /// Nanoseconds beyond the limit.
    pub(super) out: u64,
    /// Samples beyond the limit.
    pub(super) samples_out: u64,
    pub(super) excursions: Worst<Excursion>,
    /// The excursion that still lasts, after its greatest distance from the limit.
    open: Option<(f64, Excursion)>,
    /// For each of [`SideLimits::spells`], the three courses: better, as measured, worse.
    pub(super) spells: Vec<[Spell; 3]>,
}

/// Time spent beyond a value, in nanoseconds.
#[derive(Debug, Clone, Copy, PartialEq, Default, Serialize, Deserialize)]
pub(super) struct Spell {
    pub(super) total: u64,
    pub(super) longest: u64,
    current: u64,
}

impl Spell {
    fn add(&mut self, lasted: u64, goes_on: bool) {
        self.total = self.total.saturating_add(lasted);
        let current = self.current.saturating_add(lasted);
        self.longest = self.longest.max(current);
        self.current = if goes_on { current } else { 0 };
    }
}

impl Tally {
    pub(super) fn new(limits: &Limits, from: i64) -> Self {
        let side = |side: &SideLimits| Side {
            spells: vec![Default::default(); side.spells.len()],
            ..Side::default()
        };
        Self {
            until: from,
            accuracy_is_known: true,
            sides: limits.sides.iter().map(side).collect(),
            kinetic: vec![Kinetic::new(from); limits.kinetic.len()],
            ..Self::default()
        }
    }

    /// Takes over the moving windows of the time before the period, and its lasting excursions if the course `is_unbroken`.
    /// Totals begin anew.
    fn go_on_from(&mut self, lead: Self, is_unbroken: bool) {
        self.spread = lead.spread;
        self.kinetic = lead.kinetic.into_iter().map(Kinetic::without_past_windows).collect();
        for (side, before) in self.sides.iter_mut().zip(lead.sides).filter(|_| is_unbroken) {
            side.open = before.open;
            for (spell, before) in side.spells.iter_mut().flatten().zip(before.spells.iter().flatten()) {
                spell.current = before.current;
            }
        }
    }

    /// Goes on to `time`. Returns whether the time until then counts as seen.
    fn reach(&mut self, time: i64, max_gap: u64) -> bool {
        let length = self.until.abs_diff(time.max(self.until));
        if length > max_gap {
            self.gap(time);
            return false;
        }
        self.assessed += length;
        self.until = self.until.max(time);
        true
    }

    /// `previous` is the sample before, if a straight line leads from it to this one.
    fn push(&mut self, limits: &Limits, previous: Option<Sample>, moment: &Moment<'_>) {
        let Moment { sample, states_accuracy, follows_held, .. } = *moment;
        let readings = moment.readings();
        let (least, greatest) = (readings[0], readings[readings.len() - 1]);
        let end_of_line =
            |from: Sample, to: Sample| if follows_held { Sample { time: to.time, ..from } } else { to };
        self.accuracy_is_known &= states_accuracy;
        for (side, of) in self.sides.iter_mut().zip(&limits.sides) {
            let (mildest, worst) = if of.is_upper { (least, greatest) } else { (greatest, least) };
            let worst = (readings.len() > 1).then_some(worst);
            if let Some(mut from) = previous {
                from.value = self.spread.map_or(from.value, |spread| spread[usize::from(!of.is_upper)]);
                side.segment(limits, of, from, end_of_line(from, mildest), worst);
            } else if let Some(worst) = worst {
                side.before_first(limits, of, worst, moment.max_gap);
            }
            // The mildest reading comes last, because it decides whether an excursion goes on.
            for at in 0..readings.len() {
                let reading = readings[if of.is_upper { readings.len() - 1 - at } else { at }];
                side.sample(of, reading, states_accuracy || limits.risk.is_none());
            }
        }
        for (kinetic, of) in self.kinetic.iter_mut().zip(&limits.kinetic) {
            previous.inspect(|from| kinetic.segment(limits, *of, *from, end_of_line(*from, sample)));
        }
        if self.least.is_none_or(|known| least.value < known.value) {
            self.least = Some(least);
        }
        if self.greatest.is_none_or(|known| greatest.value > known.value) {
            self.greatest = Some(greatest);
        }
        let (mut activity, mut state) = (limits.activity(least.value), self.state_at(limits, least.value));
        self.spread = (readings.len() > 1).then_some([least.value, greatest.value]);
        if self.spread.is_some() {
            activity = activity.midpoint(limits.activity(greatest.value));
            state = state.max(self.state_at(limits, greatest.value));
        }
        self.sums.add(sample, activity, previous.map(|previous| previous.time), follows_held);
        self.sums.samples += readings.len() as u64;
        self.samples += readings.len() as u64;
        self.last = Some(sample);
        self.enter(state, sample.time);
    }

    /// The state that the latest value leads to.
    fn state_at(&self, limits: &Limits, value: f64) -> State {
        match limits.beyond(value) {
            None if limits.calm.contains(&value) => State::Ok,
            Some(side) if side.turned(value) > side.ceiling || self.is_overdue(limits) => State::Alarm,
            _ => State::Warning,
        }
    }

    /// Whether the excursion that still lasts has used up the time of an allowance, as measured.
    fn is_overdue(&self, limits: &Limits) -> bool {
        let spells = || {
            let sides = self.sides.iter().zip(&limits.sides);
            sides
                .flat_map(|(side, of)| side.spells.iter().zip(&of.spells))
                .map(|(spell, of)| (spell[MEASURED], of.allowance))
        };
        spells().filter(|(spell, _)| spell.current > 0).any(|(spell, allowance)| {
            let permitted = &limits.allowances[allowance];
            let total: u64 = spells().filter(|(_, of)| *of == allowance).map(|(spell, _)| spell.total).sum();
            permitted.per_excursion.is_some_and(|longest| spell.current > longest)
                || permitted.in_total.or(permitted.either).is_some_and(|longest| total > longest)
        })
    }

    fn enter(&mut self, state: State, since: i64) {
        if self.present.is_none_or(|present| present.state != state) {
            self.present = Some(Present { state, since });
        }
    }

    /// Counts the time up to `until` as unseen.
    pub(super) fn gap(&mut self, until: i64) {
        if until <= self.until {
            return;
        }
        self.unassessed += self.until.abs_diff(until);
        let mut gap = Gap { from: self.until, until };
        // Only a sample separates two gaps.
        if self.last.is_none_or(|last| last.time < gap.from)
            && let Some(before) = self.gaps.kept.iter().position(|(_, before)| before.until == gap.from)
        {
            gap.from = self.gaps.kept.remove(before).1.from;
            self.gaps.count -= 1;
        }
        self.gaps.add(seconds(gap.from.abs_diff(until)), gap);
        self.enter(State::NoData, self.until);
        self.until = until;
        self.interrupt();
    }

    fn interrupt(&mut self) {
        self.sums.interrupt();
        for side in &mut self.sides {
            side.close();
            side.spells.iter_mut().flatten().for_each(|spell| spell.current = 0);
        }
    }
}

impl Side {
    fn sample(&mut self, of: &SideLimits, sample: Sample, can_fail: bool) {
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

    /// Counts the time that the `worst` of several readings may have lasted, when no line leads to its moment.
    fn before_first(&mut self, limits: &Limits, of: &SideLimits, worst: Sample, length: u64) {
        for (spells, spell_limit) in self.spells.iter_mut().zip(&of.spells) {
            if of.turned(worst.value) + limits.band(&worst) > spell_limit.beyond {
                spells[WORSE].add(length, true);
            }
        }
    }

    /// `worst` is the worst reading at the end of the line, if that moment has several.
    fn segment(&mut self, limits: &Limits, of: &SideLimits, from: Sample, to: Sample, worst: Option<Sample>) {
        let length = from.time.abs_diff(to.time);
        let beyond = |level: f64, shift: f64| {
            [from, to].map(|sample| of.turned(sample.value) + shift * limits.band(&sample) - level)
        };
        let depths = beyond(of.limit, 0.0);
        if let Some((start, end)) = above(depths) {
            self.out += part(length, end - start);
            let at = |share: f64| from.time.saturating_add_unsigned(part(length, share));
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
                        above(depths).map_or(0, |(start, end)| part(length, end - start)),
                        depths[1] > 0.0,
                    );
                }
            }
        }
    }

    fn close(&mut self) {
        if let Some((depth, open)) = self.open.take() {
            self.excursions.add(depth, open);
        }
    }
}

/// The part of a straight line from `a` to `b` that lies above zero, as shares of its length.
fn above([a, b]: [f64; 2]) -> Option<(f64, f64)> {
    match (a > 0.0, b > 0.0) {
        (true, true) => Some((0.0, 1.0)),
        (false, false) => None,
        (true, false) => Some((0.0, a / (a - b))),
        (false, true) => Some((-a / (b - a), 1.0)),
    }
}
