//! Finds changes to the manifest (remedies) that would make an undecided requirement decidable.

use std::collections::BTreeSet;
use std::mem::discriminant;

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{Axiom, Requirement};
use inquisitor_model::finding::{Decision, Remedy};
use inquisitor_model::loss::Span;
use inquisitor_model::subject::Instruments as _;
use inquisitor_values::{Parameter, TimeSpan};

use super::decision::{Cause, decide};
use super::evidence::Evidence;
use super::limits::Limits;
use super::lost::may_be_beyond;
use super::reasons::side_of;
use super::record::Record;
use super::subject::Judged;

/// The maximum number of distinct cell texts that are suggested for `null_values`. If the unreadable cells
/// have more distinct texts, these are unlikely to be a logger's codes for a missing reading.
const MAX_PLACEHOLDERS: usize = 5;

/// The remedies that one subject needs, and what the remedies of the other subjects must know about it.
#[derive(Default)]
pub(super) struct SubjectAdvice {
    /// The subject's name, if it has a usable reading.
    with_readings: Option<String>,
    /// Whether the subject is undecided, and an overload or an unreadable cell may be beyond a limit.
    may_hide_excursion: bool,
    /// For each loss of rows, the text of its cell, if that text may be a code for a missing reading.
    placeholders: Vec<Option<String>>,
    remedies: Vec<(f64, Remedy)>,
}

impl SubjectAdvice {
    pub(super) fn of(
        evidence: &Evidence<'_, '_>,
        asked: &Requirement,
        limits: &Limits,
        judged: &Judged<'_, '_, '_>,
    ) -> Self {
        let mut advice = Self::default();
        if judged.tally.samples > 0 {
            advice.with_readings = Some(judged.name.clone());
        }
        if decide(&judged.causes) != Decision::Undecided {
            return advice;
        }
        if judged.tally.has_overload || judged.lost.iter().any(|span| may_be_beyond(span, asked)) {
            return Self { may_hide_excursion: true, ..advice };
        }
        if judged.tally.samples > 0 {
            let of_rows = judged.lost.iter().filter(|span| span.loss.is_of_rows());
            advice.placeholders.extend(of_rows.map(|span| span.loss.placeholder()));
        }
        let mut remedies = Remedies { evidence, limits, all: Vec::new() };
        judged.causes.iter().for_each(|cause| remedies.add_for(judged, cause));
        let ids = Vec::from_iter(judged.records.iter().map(|record| record.id));
        remedies.all.retain(|(_, remedy)| can_be_followed(remedy, evidence.plan, &ids));
        Self { remedies: remedies.all, ..advice }
    }
}

/// Returns `false` if the remedy names a parameter that none of the plugins of these instruments has.
pub(super) fn can_be_followed(remedy: &Remedy, plan: &Plan, ids: &[&str]) -> bool {
    let parameter = match remedy {
        Remedy::StateAccuracy { .. } => Parameter::Accuracy,
        Remedy::OnChange => Parameter::OnChange,
        Remedy::IgnoreTimes => Parameter::Time,
        Remedy::SelectRows => Parameter::Where,
        _ => return true,
    };
    ids.is_empty() || !ids.iter().all(|id| plan.lacks_parameter(id, parameter))
}

/// Returns the remedies for all undecided subjects together. If the subjects need different values for one
/// setting, the remedy has the value that is enough for all of them.
pub(super) fn of(plan: &Plan, subjects: &[SubjectAdvice]) -> Vec<Remedy> {
    // No setting can make up for a value that is unknown and may be beyond a limit.
    if subjects.iter().any(|subject| subject.may_hide_excursion) {
        return Vec::new();
    }
    let mut all = Vec::new();
    // `null_values` helps only if it covers every unreadable row.
    let texts: Option<BTreeSet<String>> =
        subjects.iter().flat_map(|subject| &subject.placeholders).cloned().collect();
    // A text such as `12.5*` is a reading with a mark, which advice must not hide.
    let is_reading =
        |text: &String| text.trim_start_matches(['-', '+', '<', '>', '*', ' ']).starts_with(char::is_numeric);
    if let Some(texts) = texts
        && (1..=MAX_PLACEHOLDERS).contains(&texts.len())
        && !texts.iter().any(is_reading)
    {
        all.push((0.0, Remedy::DeclareNullValues { values: texts.into_iter().collect() }));
    }
    for (strength, mut remedy) in subjects.iter().flat_map(|subject| &subject.remedies).cloned() {
        if let Remedy::ListInstruments { instruments } = &mut remedy {
            instruments.splice(0..0, subjects.iter().filter_map(|subject| subject.with_readings.clone()));
            // A requirement cannot list single channels.
            if instruments.is_empty() || instruments.iter().any(|id| plan.is_channel(id)) {
                continue;
            }
        }
        keep_stronger(&mut all, remedy, strength);
    }
    all.into_iter().map(|(_, remedy)| remedy).collect()
}

fn keep_stronger(all: &mut Vec<(f64, Remedy)>, remedy: Remedy, strength: f64) {
    match all.iter_mut().find(|(_, known)| change_same_setting(known, &remedy)) {
        Some(known) if known.0 < strength => *known = (strength, remedy),
        Some(_) => {}
        None => all.push((strength, remedy)),
    }
}

struct Remedies<'r, 't, 'a> {
    evidence: &'r Evidence<'t, 'a>,
    limits: &'r Limits,
    /// The remedies so far, each with a strength that ranks it among the remedies for the same setting. A
    /// stronger remedy replaces a weaker one.
    all: Vec<(f64, Remedy)>,
}

#[allow(clippy::cast_precision_loss)]
impl Remedies<'_, '_, '_> {
    /// Adds a remedy, unless the list already has a remedy for the same setting.
    fn add(&mut self, remedy: Remedy) {
        self.add_if_stronger(remedy, 0.0);
    }

    fn add_if_stronger(&mut self, remedy: Remedy, strength: f64) {
        keep_stronger(&mut self.all, remedy, strength);
    }

    fn add_for(&mut self, judged: &Judged<'_, '_, '_>, cause: &Cause) {
        match *cause {
            Cause::Near { .. } | Cause::NoAccuracy => {
                self.accuracy(judged);
                self.simple_acceptance();
            }
            Cause::TooLong { .. } if judged.has_several() => {}
            Cause::TooLong { .. } | Cause::TooWarm { .. } | Cause::MeanTooWarm { .. } => {
                self.simple_acceptance();
            }
            Cause::TwoMeanings { permitted, .. } => {
                let duration = permitted;
                self.add(Remedy::AllowPerExcursion { duration });
                self.add(Remedy::AllowInTotal { duration });
            }
            Cause::Lost(ref span) if judged.tally.samples > 0 || !span.loss.is_of_rows() => {
                if let Some(longest) = max_loss_for(span) {
                    let max_loss = longest;
                    let remedy = match span.longest() {
                        TimeSpan::ZERO if span.loss.is_of_rows() => Remedy::AcceptUnreadableRows { max_loss },
                        _ => Remedy::AcceptLoss { max_loss },
                    };
                    self.add_if_stronger(remedy, longest.as_nanos_f64() + span.longest().as_nanos_f64());
                }
            }
            Cause::Unseen => self.gaps(judged),
            Cause::NoReading => self.no_reading(judged),
            Cause::Excluded => self.bounds(judged),
            Cause::Contradicted if !judged.members.is_empty() => {
                self.add(Remedy::JudgeEachInstrument);
                self.max_faulty(judged);
            }
            Cause::Ambiguous(_) => {
                self.add(Remedy::StateTimeZone);
                self.add(Remedy::IgnoreTimes);
                self.add(Remedy::SelectRows);
            }
            _ => {}
        }
    }

    fn simple_acceptance(&mut self) {
        if self.limits.risk.is_some() {
            self.add(Remedy::SimpleAcceptance);
        }
    }

    /// Suggests the loosest accuracy that would let a single instrument's lowest and highest readings be
    /// decided.
    fn accuracy(&mut self, judged: &Judged<'_, '_, '_>) {
        let extremes = || [judged.tally.least, judged.tally.greatest].into_iter().flatten();
        let beyond = |level: fn(&super::limits::SideLimits) -> f64| {
            let sides = self.limits.sides.iter();
            let distances =
                sides.flat_map(|side| extremes().map(move |one| side.turned(one.value) - level(side)));
            distances.fold(f64::NEG_INFINITY, f64::max)
        };
        let margin = beyond(|side| side.ceiling).max(-beyond(|side| side.limit));
        let magnitude = extremes().map(|one| one.value.abs()).fold(0.0, f64::max);
        let is_measured = judged.course.is_empty();
        if margin > 1e-9 * magnitude && margin.is_finite() && is_measured {
            let accuracy = rounded_down(margin * 3.0_f64.sqrt() / self.limits.guard);
            self.add_if_stronger(Remedy::StateAccuracy { widest: Some(to_digits(accuracy, 2)) }, -accuracy);
        } else if !judged.tally.accuracy_is_known {
            self.add_if_stronger(Remedy::StateAccuracy { widest: None }, f64::MIN);
        }
    }

    fn gaps(&mut self, judged: &Judged<'_, '_, '_>) {
        let Judged { tally, period, records, .. } = judged;
        let has_ended = self.evidence.clock.is_none();
        if has_ended && records.iter().all(|record| record.shows_only_changes()) {
            self.add(Remedy::OnChange);
        }
        for gap in tally.gaps.listed() {
            if has_ended && Some(gap.until) == tally.sums.since {
                self.add_if_stronger(Remedy::BeginLater { from: gap.until }, gap.until.as_nanos() as f64);
            } else if has_ended
                && gap.until == period.until
                && tally.last.is_none_or(|last| last.time < gap.until)
            {
                let last = tally.last.map_or(gap.from, |last| last.time);
                self.add_if_stronger(Remedy::EndEarlier { until: last }, -(last.as_nanos() as f64));
            } else {
                // A gap in a consensus is shorter than the gaps of its instruments, so also check the
                // instruments' gaps.
                let pairs = records.iter().flat_map(|record| record.within(*period).pairs());
                let around = pairs.filter(|pair| pair[0].time < gap.until && gap.from < pair[1].time);
                let own = gap.from.abs_diff(gap.until);
                let longest = match records.len() {
                    0 | 1 => own,
                    _ => around.map(|pair| pair[0].time.abs_diff(pair[1].time)).fold(own, TimeSpan::max),
                };
                // A gap of exactly one hour more than the usual interval suggests a clock that skipped an
                // hour at the start of daylight saving time. So suggest stating the time zone.
                if has_ended
                    && records
                        .iter()
                        .any(|record| record.interval.is_some_and(|usual| usual + TimeSpan::HOUR == own))
                {
                    self.add(Remedy::StateTimeZone);
                }
                let gap = longest;
                let max_gap = rounded_up(longest);
                self.add_if_stronger(Remedy::AcceptGap { gap, max_gap }, longest.as_nanos_f64());
            }
        }
        self.frozen(judged);
        self.max_faulty(judged);
    }

    fn no_reading(&mut self, judged: &Judged<'_, '_, '_>) {
        let spans =
            judged.records.iter().filter(|record| !record.points().is_empty()).map(|record| record.span);
        let span = spans.reduce(|a, b| (a.0.max(b.0), a.1.min(b.1))).filter(|(first, last)| first < last);
        if let Some((first, last)) = span
            && judged.silent.is_empty()
            && self.evidence.clock.is_none()
        {
            self.add_if_stronger(Remedy::BeginWithRecord { from: first }, first.as_nanos() as f64);
            self.add_if_stronger(Remedy::EndWithRecord { until: last }, -(last.as_nanos() as f64));
        }
        self.frozen(judged);
        self.max_faulty(judged);
        let is_silent = |id: &String| judged.silent.iter().any(|silent| silent.instrument == *id);
        let members = judged.members.iter().map(|(id, _)| id).filter(|id| !is_silent(id));
        if judged.members.is_empty() || !judged.silent.is_empty() {
            // `of` adds the subjects that have readings.
            self.add(Remedy::ListInstruments { instruments: members.cloned().collect() });
        }
    }

    /// Suggests a longer duration if a `frozen` axiom excluded readings.
    fn frozen(&mut self, judged: &Judged<'_, '_, '_>) {
        let axioms = &self.evidence.plan.falsification.axioms;
        let is_frozen = |(_, axiom): (_, Option<usize>)| {
            axiom.is_some_and(|at| matches!(axioms[at], Axiom::Frozen { .. }))
        };
        let has_frozen = |record: &&Record<'_, '_>| record.exclusions(self.evidence).any(is_frozen);
        let longest = judged.tally.gaps.listed().map(|gap| gap.from.abs_diff(gap.until)).max();
        if let Some(longest) = longest
            && judged.records.iter().any(has_frozen)
        {
            let frozen = rounded_up(longest + TimeSpan::NANOSECOND);
            self.add_if_stronger(Remedy::LengthenFrozen { frozen }, longest.as_nanos_f64());
        }
    }

    /// Suggests a bounds axiom that would rule out the excluded reading as impossible.
    fn bounds(&mut self, judged: &Judged<'_, '_, '_>) {
        let Some((one, side)) = judged.excluded.and_then(|one| Some((one, self.limits.beyond(one.value)?)))
        else {
            return;
        };
        let quantity = judged.records[0].table.quantity[one.row as usize] as usize;
        self.add(Remedy::AddBounds {
            quantity: self.evidence.table.quantities[quantity].to_owned(),
            unit: self.evidence.units[quantity].unwrap_or("1").to_owned(),
            side: side_of(side),
            bound: to_digits(side.turned(side.limit).midpoint(one.value), 6),
        });
    }

    fn max_faulty(&mut self, judged: &Judged<'_, '_, '_>) {
        let others = judged.members.iter().filter(|(_, alone)| *alone != Decision::Conforms).count();
        let method = self.evidence.plan.arbitration.method;
        let needed = method.instruments_needed(u32::try_from(others).unwrap_or(u32::MAX));
        if others > 0 && needed <= judged.members.len() as u64 {
            self.add(Remedy::TolerateFaulty { max_faulty: others });
        }
    }
}

fn change_same_setting(one: &Remedy, other: &Remedy) -> bool {
    let sets_from =
        |remedy: &Remedy| matches!(remedy, Remedy::BeginLater { .. } | Remedy::BeginWithRecord { .. });
    let sets_until =
        |remedy: &Remedy| matches!(remedy, Remedy::EndEarlier { .. } | Remedy::EndWithRecord { .. });
    let sets_max_loss =
        |remedy: &Remedy| matches!(remedy, Remedy::AcceptLoss { .. } | Remedy::AcceptUnreadableRows { .. });
    discriminant(one) == discriminant(other)
        || (sets_from(one) && sets_from(other))
        || (sets_until(one) && sets_until(other))
        || (sets_max_loss(one) && sets_max_loss(other))
}

/// Rounds `value` to `digits` significant digits.
fn to_digits(value: f64, digits: usize) -> f64 {
    format!("{value:.*e}", digits - 1).parse().unwrap_or(value)
}

/// Returns a rounded-up `max_loss` that would tolerate the loss. Returns `None` if the data may still arrive,
/// if the loss has no known start, or if a device was not set. A longer `max_loss` would not mend that device.
pub(crate) fn max_loss_for(span: &Span) -> Option<TimeSpan> {
    let is_unset = matches!(span.loss.cause, inquisitor_model::cause::Cause::SettingFailed { .. });
    if span.loss.is_recoverable || span.lost_data().is_open() || is_unset {
        return None;
    }
    let whole_seconds = span.longest().round_up(TimeSpan::SECOND).max(TimeSpan::SECOND);
    Some(rounded_up(whole_seconds))
}

/// Returns the largest number with two significant digits that is strictly below `value`.
fn rounded_down(value: f64) -> f64 {
    let step = inquisitor_model::format::power_of_ten(libm::log10(value).floor() - 1.0);
    libm::fma((value / step).ceil(), step, -step)
}

/// Rounds a duration up to whole days, hours, minutes, seconds or milliseconds. Uses the largest unit that
/// fits into the duration at least three times.
fn rounded_up(span: TimeSpan) -> TimeSpan {
    let units = [TimeSpan::DAY, TimeSpan::HOUR, TimeSpan::MINUTE, TimeSpan::SECOND, TimeSpan::MILLISECOND];
    let unit = units.into_iter().find(|unit| span >= 3 * *unit).unwrap_or(TimeSpan::NANOSECOND);
    span.round_up(unit)
}
