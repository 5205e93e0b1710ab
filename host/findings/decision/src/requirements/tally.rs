//! The summary (tally) of a course, which is a subject's values over time. The summary is enough to judge the
//! course, and its size is bounded however long the course gets.
//!
//! Samples arrive in time order, and the course is a straight line between them. Durations are counted for
//! three variants of the course: as measured, shifted by the guard band towards the better side, and shifted
//! towards the worse side.
//!
//! A moment may have several readings, such as the minimum and maximum of a logging interval. For each limit,
//! the course passes through the reading that is least extreme for that limit. The other readings have no
//! known duration, so in the worse variant they are assumed to last for the whole time since the previous
//! moment.
//!
//! Continuous inquiries store these types, and cluster members of different versions read them. So a new
//! field needs a default, and an old field that has no default must still be written.

use inquisitor_model::finding::{Gap, Present, State};
use inquisitor_values::{TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use super::courses::{CourseEnd, Values};
use super::episode::Episode;
use super::kinetic::Kinetic;
use super::limits::{Limits, SideLimits};
use super::sample::{MEASURED, Sample};
use super::side::{Side, Spell, Worst};
use super::sums::Sums;
use crate::dissent::Dissenters;

/// The period that is judged, from `from` to `until`. In a running inquiry, the carryover from the previous
/// finding covers the time up to `known_until`. The carryover for the next finding will cover the time up to
/// `settled`.
#[derive(Debug, Clone, Copy)]
pub(super) struct Period {
    pub(super) from: Timestamp,
    pub(super) until: Timestamp,
    pub(super) known_until: Option<Timestamp>,
    pub(super) settled: Option<Timestamp>,
}

/// The two summaries of a course that are built while its samples are processed.
pub(super) struct Tallies<'l> {
    pub(super) limits: &'l Limits,
    pub(super) period: Period,
    pub(super) max_gap: TimeSpan,
    /// The summary up to the settled time, before which no axiom can exclude a reading any more. A running
    /// inquiry keeps this summary for the next finding.
    pub(super) kept: Tally,
    /// The summary up to the end of the period.
    pub(super) all: Tally,
    /// The time from which samples are processed. It may be before the period, so that excursions and moving
    /// windows that cross the period's start are measured in full.
    pub(super) lead_from: Timestamp,
    /// The summary of the time before the period.
    pub(super) lead: Option<Box<Tally>>,
    /// Whether the period directly follows another period. If so, a gap across its start is measured at its
    /// full length.
    pub(super) is_joined: bool,
    /// Whether each sample stays valid until the next one, because the sensor reports only changes.
    pub(super) holds: bool,
    /// Whether the last sample stands until the end of the period, as in a watch. A file ends with its last sample.
    pub(super) last_stands: bool,
    /// How long the readings for the end of the period may still be on their way.
    pub(super) transit: TimeSpan,
    /// All samples, if the judge of a watch asks for them.
    pub(super) watched: Option<Values>,
}

/// The data that are added to a summary for one point in time.
struct Moment<'s> {
    sample: Sample,
    several: &'s [Sample],
    states_accuracy: bool,
    /// Whether the previous sample's value held until this sample.
    follows_held: bool,
    /// If there is no earlier sample, the longest time that the moment's extreme reading is assumed to have
    /// lasted.
    max_gap: TimeSpan,
}

impl Moment<'_> {
    fn readings(&self) -> &[Sample] {
        if self.several.is_empty() { std::slice::from_ref(&self.sample) } else { self.several }
    }
}

impl Tallies<'_> {
    /// Calls `note` on each summary whose time range includes `time`. Does nothing if the carryover from the
    /// previous finding already covers that time.
    pub(super) fn at(&mut self, time: Timestamp, note: impl Fn(&mut Tally)) {
        let Period { from, until, known_until, settled } = self.period;
        if (from..=until).contains(&time) && Some(time) > known_until {
            note(&mut self.all);
            if Some(time) <= settled {
                note(&mut self.kept);
            }
        }
    }

    /// Adds the next sample. If `may_be_seen` is false, the time before the sample counts as a gap, however
    /// short it is. If there are several readings at the sample's time, `several` holds them in ascending
    /// order, and `sample` is their mean.
    pub(super) fn push(
        &mut self,
        sample: Sample,
        several: &[Sample],
        states_accuracy: bool,
        may_be_seen: bool,
    ) {
        let moment =
            Moment { sample, several, states_accuracy, follows_held: self.holds, max_gap: self.max_gap };
        if let Some(watched) = &mut self.watched {
            watched.samples.extend(moment.readings());
            if sample.time < self.period.from {
                return;
            }
        }
        let lead_last = self.lead.as_ref().and_then(|lead| lead.last).filter(|_| self.is_joined);
        let is_far = lead_last.is_some_and(|last| last.time.abs_diff(sample.time) > self.max_gap);
        let limits = self.limits;
        let max_gap = if may_be_seen && !is_far { self.max_gap } else { TimeSpan::ZERO };
        let add = |tally: &mut Tally, before: Option<Sample>| {
            let previous = tally.last.filter(|last| last.time == tally.until).or(before);
            let is_seen = tally.reach(sample.time, max_gap);
            tally.push(limits, previous.filter(|_| is_seen), &moment);
        };
        if sample.time < self.period.from {
            return add(self.lead.get_or_insert_with(|| Box::new(Tally::new(limits, sample.time))), None);
        }
        let before = self.lead.take().and_then(|lead| {
            let is_near = |last: &Sample| last.time.abs_diff(sample.time) <= max_gap;
            let last = lead.last.filter(|last| is_near(last) && self.all.until == self.period.from);
            self.all.go_on_from(*lead, last.is_some());
            last
        });
        self.at(sample.time, |tally| add(tally, before));
    }

    /// Notes that a reading of the latest moment may have been taken up to `age` before its time.
    pub(super) fn may_be_older(&mut self, reading: Sample, age: TimeSpan) {
        if let Some(watched) = &mut self.watched {
            watched.not_before.insert(reading.time, reading.time - age);
        }
        let limits = self.limits;
        self.at(reading.time, |tally| {
            for (side, of) in tally.sides.iter_mut().zip(&limits.sides) {
                side.may_be_older(limits, of, reading, age);
            }
        });
    }

    /// Starts the part of a record that follows an edit of the manifest. `before` is the state that
    /// [`Tally::handed_over`] kept from the previous part.
    pub(super) fn go_on_after_edit(&mut self, before: &Tally) {
        for (side, old) in self.all.sides.iter_mut().zip(&before.sides) {
            side.spells
                .iter_mut()
                .flatten()
                .zip(old.spells.iter().flatten())
                .for_each(|(spell, old)| spell.total = old.total);
        }
        self.lead = before.origin.map(|_| Box::new(before.clone()));
    }

    /// Returns the period with its start moved back to `lead_from`. Samples are processed over this whole
    /// range.
    pub(super) fn followed(&self) -> Period {
        Period { from: self.lead_from, ..self.period }
    }

    /// Advances past a moment that has readings, but for which the instruments do not agree on a value.
    pub(super) fn skip(&mut self, time: Timestamp, may_be_seen: bool) {
        if let Some(lead) = &mut self.lead {
            lead.last = None;
            lead.interrupt();
        }
        let max_gap = if may_be_seen { self.max_gap } else { TimeSpan::ZERO };
        self.at(time, |tally| {
            tally.reach(time, max_gap);
            tally.enter(State::NoData, time);
            tally.interrupt();
        });
    }

    /// Ends the course at the end of its period.
    pub(super) fn end(&mut self) {
        let has_begun = self.all.last.is_some() || self.all.samples > 0 || !self.all.dissenters.is_empty();
        let last = self.all.last.filter(|last| last.time == self.all.until);
        let is_seen = self
            .all
            .reach(self.period.until, if has_begun { self.max_gap + self.transit } else { TimeSpan::ZERO });
        if is_seen
            && self.last_stands
            && let Some(last) = last
        {
            let end = Sample { time: self.all.until, ..last };
            for (side, of) in self.all.sides.iter_mut().zip(&self.limits.sides) {
                if self.holds {
                    side.segment(self.limits, of, last, end, None);
                } else if of.turned(last.value) > of.limit {
                    side.may_have_lasted(self.limits, of, last, end.time.since(last.time));
                }
            }
        }
        self.all.interrupt();
    }
}

#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Tally {
    /// The end of the time that this summary covers.
    pub(super) until: Timestamp,
    pub(super) last: Option<Sample>,
    /// The time up to which the predecessor has summarized the course, if the course continues from there.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) origin: Option<Timestamp>,
    /// The least and the greatest reading at the moment of `last`, if that moment had several readings.
    #[serde(skip_serializing_if = "Option::is_none")]
    spread: Option<[f64; 2]>,
    /// The subject's state (ok, warning or alarm) at the time `until`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) present: Option<Present>,
    pub(super) samples: u64,
    /// Whether every sample came from instruments that state an accuracy.
    pub(super) accuracy_is_known: bool,
    /// The total duration that was judged.
    pub(super) assessed: TimeSpan,
    pub(super) unassessed: TimeSpan,
    pub(super) gaps: Worst<Gap>,
    pub(super) least: Option<Sample>,
    pub(super) greatest: Option<Sample>,
    pub(super) sums: Sums,
    /// The number of excluded readings beyond the limits.
    pub(super) contradicting: usize,
    /// The number of `contradicting` readings that may be real values and not sensor faults.
    pub(super) possibly_true: usize,
    /// Whether one of the `possibly_true` readings is an overload.
    pub(super) has_overload: bool,
    /// The number of readings beyond the limits that arrived after their time had already been judged.
    pub(super) late: usize,
    /// The number of late readings that would change this summary. Only summaries from before data format 13 have any.
    #[serde(skip_serializing_if = "is_zero")]
    pub(super) unsummarized: usize,
    /// The time of a reading beyond the limits that was dated in the future when it arrived.
    pub(super) ahead: Option<Timestamp>,
    /// The time of a reading that is beyond the limits and dated before the start of the inquiry, because its
    /// clock was set back.
    pub(super) backdated: Option<Timestamp>,
    /// The first moment for which an input of a formula has two different rows.
    pub(super) ambiguous: Option<Timestamp>,
    /// The summary for each limit, in the order of [`Limits::sides`].
    pub(super) sides: Vec<Side>,
    pub(super) kinetic: Vec<Kinetic>,
    /// The instruments with a reading that contradicted the combined value at its moment.
    pub(super) dissenters: Dissenters,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_zero(count: &usize) -> bool {
    *count == 0
}

impl Tally {
    pub(super) fn new(limits: &Limits, from: Timestamp) -> Self {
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

    pub(super) fn end_of_course(&self) -> Option<CourseEnd> {
        let episodes = [0, 1].map(|side| self.sides.get(side).and_then(Side::episode));
        Some(CourseEnd { last: self.last?, episodes })
    }

    /// Returns the latest value. Of several readings at that time, one that is beyond a limit is preferred to their mean.
    pub(super) fn latest(&self, limits: &Limits) -> Option<Sample> {
        let last = self.last?;
        let mut extremes = self.spread.into_iter().flatten();
        let side = extremes.find_map(|value| limits.beyond(value));
        let Some((side, [least, greatest])) = side.zip(self.spread) else { return Some(last) };
        Some(Sample { value: side.worse(least, greatest), ..last })
    }

    /// Takes over the moving windows from `lead`, the summary of the time before the period. If `is_unbroken`
    /// is set, the course continues without a break into the period, and excursions in progress are taken
    /// over too. Totals start again from zero.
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

    /// Returns the initial summary for the time after an edit, or `None` if there was no sample. An edit
    /// never resets the time that an allowance has used. An excursion and its alarm delay continue if the
    /// last sample is also beyond the new limit. Moving windows continue only if `is_unchanged` is set, which
    /// means that the edit did not change the requirement.
    pub(super) fn handed_over(&self, before: &Limits, after: &Limits, is_unchanged: bool) -> Option<Self> {
        let last = self.last?;
        let mut next = Self { last: Some(last), ..Self::new(after, last.time) };
        for (side, of) in next.sides.iter_mut().zip(&after.sides) {
            let Some((old, old_of)) =
                self.sides.iter().zip(&before.sides).find(|(_, old)| old.is_upper == of.is_upper)
            else {
                continue;
            };
            let lasts = of.turned(last.value) > of.limit;
            side.episode = old.episode().filter(|_| lasts || of.limit == old_of.limit);
            side.open = old.open.filter(|_| lasts);
            for (at, (spells, level)) in side.spells.iter_mut().zip(&of.spells).enumerate() {
                let same = old_of
                    .spells
                    .iter()
                    .position(|old| !is_unchanged && old.beyond == level.beyond)
                    .unwrap_or(at);
                let permitted = &after.allowances[level.allowance];
                // Cap the used time, so that the time before an edit cannot by itself exceed a shortened
                // allowance.
                let most = permitted
                    .in_total
                    .or(permitted.either)
                    .filter(|_| !is_unchanged)
                    .unwrap_or(TimeSpan::MAX);
                for (spell, old) in spells.iter_mut().zip(old.spells.get(same).into_iter().flatten()) {
                    spell.total = old.total.min(most);
                    spell.current =
                        if of.turned(last.value) > level.beyond { old.current } else { TimeSpan::ZERO };
                }
            }
        }
        if is_unchanged {
            next.go_on_from(self.clone(), true);
            next.present = self.present;
        }
        // Decide whether the course continues from the last sample. The next sample is interpolated from that
        // sample only if the summary ends exactly at its time. So to break the course, move `until` forward
        // by one nanosecond.
        if is_unchanged || next.sides.iter().any(|side| side.open.is_some()) {
            next.origin = Some(last.time);
        } else {
            next.until = last.time + TimeSpan::NANOSECOND;
        }
        next.enter(next.state_at(after, last.value), last.time);
        Some(next)
    }

    /// Advances the summary to `time`. Returns false if the time in between counts as a gap.
    fn reach(&mut self, time: Timestamp, max_gap: TimeSpan) -> bool {
        let length = self.until.abs_diff(time.max(self.until));
        if length > max_gap {
            self.gap(time);
            return false;
        }
        self.assessed += length;
        self.until = self.until.max(time);
        true
    }

    /// Adds a moment. `previous` is the preceding sample, if the course can be interpolated from it to this
    /// one.
    fn push(&mut self, limits: &Limits, previous: Option<Sample>, moment: &Moment<'_>) {
        let Moment { sample, states_accuracy, follows_held, .. } = *moment;
        let readings = moment.readings();
        let least = readings[0];
        let greatest = readings[readings.len() - 1];
        let end_of_line =
            |from: Sample, to: Sample| if follows_held { Sample { time: to.time, ..from } } else { to };
        self.accuracy_is_known &= states_accuracy;
        for (side, of) in self.sides.iter_mut().zip(&limits.sides) {
            let (mildest, worst) = if of.is_upper { (least, greatest) } else { (greatest, least) };
            let worst = (readings.len() > 1).then_some(worst);
            side.episode = readings
                .iter()
                .fold(side.episode(), |episode, one| Episode::after(episode, limits, of, previous, *one));
            if let Some(mut from) = previous {
                from.value = self.spread.map_or(from.value, |spread| spread[usize::from(!of.is_upper)]);
                side.segment(limits, of, from, end_of_line(from, mildest), worst);
            } else if let Some(worst) = worst {
                side.may_have_lasted(limits, of, worst, moment.max_gap);
            }
            // Process the least extreme reading last, because it decides whether an excursion continues.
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
        let mut activity = limits.activity(least.value);
        let mut state = self.state_at(limits, least.value);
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

    /// Returns the state (ok, warning or alarm) that results if `value` is the latest value.
    fn state_at(&self, limits: &Limits, value: f64) -> State {
        if limits.beyond(value).is_some() && self.is_overdue(limits) {
            State::Alarm
        } else {
            limits.state_of(value)
        }
    }

    /// Returns whether the excursion in progress has lasted longer than an allowance permits. Uses the values
    /// as measured, without a guard band.
    fn is_overdue(&self, limits: &Limits) -> bool {
        self.spells(limits).filter(|(spell, _)| spell.current > TimeSpan::ZERO).any(|(spell, allowance)| {
            let permitted = &limits.allowances[allowance];
            let total = self.total(limits, allowance);
            permitted.per_excursion.is_some_and(|longest| spell.current > longest)
                || permitted.in_total.or(permitted.either).is_some_and(|longest| total > longest)
        })
    }

    /// Returns the measured time beyond each threshold, with the position of its allowance.
    fn spells(&self, limits: &Limits) -> impl Iterator<Item = (Spell, usize)> {
        let sides = self.sides.iter().zip(&limits.sides);
        sides
            .flat_map(|(side, of)| side.spells.iter().zip(&of.spells))
            .map(|(spell, of)| (spell[MEASURED], of.allowance))
    }

    /// Returns the measured time of all excursions that count against an allowance.
    pub(super) fn total(&self, limits: &Limits, allowance: usize) -> TimeSpan {
        self.spells(limits).filter(|(_, of)| *of == allowance).map(|(spell, _)| spell.total).sum()
    }

    fn enter(&mut self, state: State, since: Timestamp) {
        if self.present.is_none_or(|present| present.state != state) {
            self.present = Some(Present { state, since });
        }
    }

    /// Counts the time up to `until` as a gap.
    pub(super) fn gap(&mut self, until: Timestamp) {
        if until <= self.until {
            return;
        }
        self.unassessed += self.until.abs_diff(until);
        let mut gap = Gap { from: self.until, until };
        // Merge with the previous gap unless a sample lies between them.
        if self.last.is_none_or(|last| last.time < gap.from)
            && let Some(before) = self.gaps.kept.iter().position(|(_, before)| before.until == gap.from)
        {
            gap.from = self.gaps.kept.remove(before).1.from;
            self.gaps.count -= 1;
        }
        self.gaps.add(gap.from.abs_diff(until).as_secs_f64(), gap);
        self.enter(State::NoData, self.until);
        self.until = until;
        self.interrupt();
    }

    fn interrupt(&mut self) {
        self.sums.interrupt();
        for side in &mut self.sides {
            side.close();
            side.spells.iter_mut().flatten().for_each(|spell| spell.current = TimeSpan::ZERO);
        }
    }
}
