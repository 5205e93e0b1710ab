//! The decision for one subject from the summary of its course, and the sentences that give the reasons.

use super::course::Course;
use super::limits::{Limits, SideLimits};
use super::sample::{BETTER, MEASURED, Sample, WORSE};
use super::tally::{self, Spell, Tally, standardized};
use crate::answer::{self, LIMIT_DIGITS};
use crate::coverage::{self, factor};
use crate::dissent;
use crate::finding::{Decision, Extreme, Gap, SubjectFinding};
use crate::format::{self, elapsed, elapsed_beside, elapsed_in_full, significant, with_unit};

/// So many readings in a row beyond a limit are no noise. By chance alone, they all lie on one given side of their mean
/// in one of 64 cases.
const RUN: u32 = 6;
/// Part of its distance from a limit by which a value may be rounded in a sentence about it.
const ROUNDED: f64 = 0.1;

pub(super) fn conclude(
    name: &str,
    limits: &Limits,
    unit: &str,
    course: &Course,
    tally: &Tally,
) -> SubjectFinding {
    if tally.samples == 0 {
        let why = dissent::in_words(&tally.dissenters, course.max_faulty, unit);
        let why = why.unwrap_or_else(|| match course.silent.as_slice() {
            [] if course.steps.first().is_some_and(|first| first.time() > tally.until) => {
                "all its readings are dated after the period: is its clock ahead?".to_owned()
            }
            [] if !course.steps.is_empty() => {
                "at no moment did enough instruments give a usable reading".to_owned()
            }
            [] => "no usable reading".to_owned(),
            silent => dissent::silent_in_words(silent),
        });
        let mut finding = unseen(name, vec![why]);
        finding.unassessed = tally.unassessed;
        finding.gaps = tally.gaps.listed();
        finding.gap_count = tally.gaps.count;
        finding.contradicting = tally.contradicting;
        contradiction(course, tally, unit, &mut finding.reasons);
        return finding;
    }
    let judgement = Judgement::of(limits, tally);
    let accuracy_is_known = tally.accuracy_is_known;
    // Simple acceptance judges the readings as shown.
    let lacks_accuracy = !accuracy_is_known && limits.risk.is_some();
    let extremes = tally.least.zip(tally.greatest);
    let may_be_differences = extremes
        .is_some_and(|(least, greatest)| limits.may_be_differences(least.value, greatest.value, unit));
    let decision = if may_be_differences {
        Decision::Undecided
    } else if judgement.violates && !lacks_accuracy {
        Decision::DoesNotConform
    } else if judgement.conforms
        && !lacks_accuracy
        && tally.unassessed == 0
        && tally.possibly_true == 0
        && tally.late == 0
        && tally.ahead.is_none()
        && tally.backdated.is_none()
        && tally.ambiguous.is_none()
        && dissent::are_outvoted(&tally.dissenters, course.max_faulty)
    {
        Decision::Conforms
    } else {
        Decision::Undecided
    };
    let mut reasons = Vec::new();
    if may_be_differences {
        reasons.push(format!(
            "its readings may be differences of temperatures, which are not compared with limits in {}: write the limits \
             with `unit: {unit}`",
            format::unit(limits.other_scale.as_deref().unwrap_or_default())
        ));
    } else if decision != Decision::Conforms {
        let mut why = judgement.why(limits, tally, unit);
        if why.is_empty() && !judgement.conforms {
            why.push(format!(
                "it was within the limits with a probability of {}, which is not enough",
                format::probability(judgement.probability)
            ));
        }
        reasons.extend(why);
    }
    if lacks_accuracy {
        reasons.push(
            "not all of its readings have a known accuracy, so nothing bounds how wrong it is: state one, or a `calibration` \
             that covers them"
                .to_owned(),
        );
    }
    if tally.unassessed > 0 {
        let whole = tally.assessed + tally.unassessed;
        let length = |gap: &Gap| gap.from.abs_diff(gap.until);
        let longest = tally.gaps.listed().into_iter().max_by_key(length);
        let why = match (&longest, course.max_gap) {
            (None, _) | (_, 0) => String::new(),
            (Some(gap), max_gap) if length(gap) > max_gap => format!(
                "; what lies between readings more than {} apart is not seen (`max_gap`)",
                elapsed(max_gap)
            ),
            _ => "; readings of that time were excluded or are missing".to_owned(),
        };
        let longest = longest.map(|gap| format!("; the longest gap began at {}", format::time(gap.from)));
        reasons.push(format!(
            "{} of {} were not seen{}{}{}",
            elapsed(tally.unassessed),
            elapsed(whole),
            if tally.dissenters.is_empty() { "" } else { " or not agreed upon" },
            longest.unwrap_or_default(),
            why
        ));
    }
    if decision == Decision::Conforms {
        for (side, extreme) in
            tally.sides.iter().zip(sides_extremes(limits, tally)).filter(|(side, _)| side.out > 0)
        {
            reasons.push(format!(
                "permitted excursions lasted {} in all, reaching {}",
                elapsed(side.out),
                with_unit(&beside(extreme, &limits.values()), unit)
            ));
        }
    }
    contradiction(course, tally, unit, &mut reasons);
    if let Some(time) = tally.ambiguous {
        reasons.push(format!(
            "one instrument has two different readings of about {}: its record is that of two, or its clock was set back",
            format::time(time)
        ));
    }
    if tally.late > 0 {
        let readings = if tally.late == 1 { "a reading" } else { "readings" };
        reasons.push(format!(
            "{readings} near or beyond the limits came after that time had been judged ({})",
            tally.late
        ));
    }
    if let Some(time) = tally.ahead {
        reasons.push(format!(
            "a reading near or beyond the limits came before its time, {}: is a clock ahead?",
            format::time(time)
        ));
    }
    if let Some(time) = tally.backdated {
        reasons.push(format!(
            "a new reading near or beyond the limits is dated before the inquiry, {}: was a clock set back?",
            format::time(time)
        ));
    }
    if !course.silent.is_empty() {
        reasons.push(format!("{} gave no usable reading", course.silent.join(", ")));
    }
    reasons.extend(dissent::in_words(&tally.dissenters, course.max_faulty, unit));
    let extreme = |sample: Option<Sample>| {
        sample.map(|sample| Extreme {
            time: sample.time,
            value: sample.value,
            expanded_uncertainty: accuracy_is_known.then(|| match sample.uncertainty > 0.0 {
                true => factor(sample.dof()) * sample.uncertainty,
                false => 0.0,
            }),
        })
    };
    let widest = tally.sides.iter().filter_map(|side| side.worst);
    let guard = widest.map(|worst| limits.guard(worst.dof()) * worst.uncertainty).reduce(f64::max);
    let excursions = || tally.sides.iter().map(|side| &side.excursions);
    let mut listed: Vec<_> = excursions().flat_map(tally::Worst::listed).collect();
    listed.sort_by_key(|excursion| excursion.from);
    let kinetic = tally.kinetic.iter().zip(&limits.kinetic);
    let kinetic = kinetic.filter_map(|(kinetic, of)| Some(kinetic.highest(of.window)?[MEASURED]));
    SubjectFinding {
        subject: name.to_owned(),
        decision,
        reasons,
        from: None,
        until: None,
        probability: accuracy_is_known.then_some(judgement.probability),
        guard_band: guard.filter(|_| accuracy_is_known && limits.risk.is_some()),
        latest: tally.last.map(|last| last.value),
        least: extreme(tally.least),
        greatest: extreme(tally.greatest),
        assessed: tally.assessed,
        unassessed: tally.unassessed,
        out_of_range: tally.sides.iter().map(|side| side.out).sum(),
        gaps: tally.gaps.listed(),
        gap_count: tally.gaps.count,
        excursions: listed,
        excursion_count: excursions().map(|excursions| excursions.count).sum(),
        mean_kinetic_temperature: kinetic
            .reduce(f64::max)
            .and_then(|activity| limits.temperature(activity, unit)),
        contradicting: tally.contradicting,
        budget: course.budget.clone(),
    }
}

/// The value farthest out on each side.
fn sides_extremes<'a>(limits: &'a Limits, tally: &'a Tally) -> impl Iterator<Item = f64> + 'a {
    limits.sides.iter().map(|side| {
        let extreme = if side.is_upper { tally.greatest } else { tally.least };
        extreme.map_or(f64::NAN, |sample| sample.value)
    })
}

fn contradiction(course: &Course, tally: &Tally, unit: &str, reasons: &mut Vec<String>) {
    if tally.contradicting == 0 {
        return;
    }
    let example = course.contradicting.first().map(|(time, value, _)| {
        format!(", for example {} at {}", with_unit(&significant(*value, 4), unit), format::time(*time))
    });
    let (readings, lie) = if tally.contradicting == 1 { ("reading", "lies") } else { ("readings", "lie") };
    let may_be_true = match (tally.possibly_true, tally.contradicting) {
        (0, _) => "",
        _ if tally.has_overload => "; an instrument was overloaded, so nobody knows how large the value was",
        (_, 1) => {
            "; it may be true: it is close to the other readings, and no second instrument contradicts it"
        }
        _ => {
            "; they may be true: they are close to the other readings, and no second instrument contradicts them"
        }
    };
    reasons.push(format!(
        "{} excluded {readings} {lie} beyond the limits{}{may_be_true}",
        tally.contradicting,
        example.unwrap_or_default()
    ));
}

/// The answer for a subject without usable readings.
pub(super) fn unseen(name: &str, reasons: Vec<String>) -> SubjectFinding {
    SubjectFinding {
        subject: name.to_owned(),
        decision: Decision::Undecided,
        reasons,
        from: None,
        until: None,
        probability: None,
        guard_band: None,
        latest: None,
        least: None,
        greatest: None,
        assessed: 0,
        unassessed: 0,
        out_of_range: 0,
        gaps: Vec::new(),
        gap_count: 0,
        excursions: Vec::new(),
        excursion_count: 0,
        mean_kinetic_temperature: None,
        contradicting: 0,
        budget: Vec::new(),
    }
}

/// Whether excursions were as short and as mild as permitted, even with the worst error within the guard band.
pub(super) fn keeps_to_allowances(limits: &Limits, tally: &Tally) -> bool {
    let spells =
        tally.sides.iter().zip(&limits.sides).flat_map(|(side, of)| side.spells.iter().zip(&of.spells));
    let mut kinetic = tally.kinetic.iter().zip(&limits.kinetic);
    spells.into_iter().all(|(spell, of)| spell[WORSE].total <= of.longest)
        && kinetic.all(|(one, of)| one.highest(of.window).is_none_or(|highest| highest[WORSE] <= of.max))
}

/// The answer for the time that was seen.
struct Judgement {
    conforms: bool,
    violates: bool,
    /// The probability that the value was always within what is permitted.
    probability: f64,
}

impl Judgement {
    fn of(limits: &Limits, tally: &Tally) -> Self {
        let sides = || tally.sides.iter().zip(&limits.sides);
        let beyond = sides().map(|(side, of)| probability_beyond(side.worst, of, 0.0)).sum::<f64>().min(1.0);
        let probability = 1.0 - beyond;
        let (extremes_conform, an_extreme_violates) = match limits.risk {
            Some(risk) => {
                let chance = coverage::quantile(
                    1.0 - risk / crate::numeric::count(usize::try_from(tally.samples).unwrap_or(usize::MAX)),
                    f64::INFINITY,
                );
                // Rows without times are no course, so their differences are no noise.
                let noise = if tally.assessed > 0 { chance.max(0.0) * tally.noise() } else { 0.0 };
                let within = sides().map(|(side, of)| 1.0 - probability_beyond(side.worst_read, of, noise));
                // Noise may move one reading beyond a limit, but not [`RUN`] of them in a row.
                let lasts = tally.longest_run() >= RUN;
                (beyond <= risk, lasts || within.reduce(f64::min).is_some_and(|within| within <= risk))
            }
            None => {
                let is_beyond = |worst: Option<Sample>, of: &SideLimits| {
                    worst.is_some_and(|worst| of.turned(worst.value) > of.ceiling)
                };
                (
                    !sides().any(|(side, of)| is_beyond(side.worst, of)),
                    sides().any(|(side, of)| is_beyond(side.worst_read, of)),
                )
            }
        };
        let spells = || sides().flat_map(|(side, of)| side.spells.iter().zip(&of.spells));
        let kinetic = || {
            let pairs = tally.kinetic.iter().zip(&limits.kinetic);
            pairs.filter_map(|(kinetic, of)| Some((kinetic.highest(of.window)?, of.max)))
        };
        Self {
            conforms: extremes_conform && keeps_to_allowances(limits, tally),
            violates: an_extreme_violates
                || spells().any(|(spell, of)| spell[BETTER].longest > of.longest)
                || kinetic().any(|(highest, max)| highest[BETTER] > max),
            probability,
        }
    }

    /// The sentences that say what speaks against conformity.
    fn why(&self, limits: &Limits, tally: &Tally, unit: &str) -> Vec<String> {
        let show = |value: f64| with_unit(&beside(value, &limits.values()), unit);
        // As in the sentence that the reasons belong to.
        let show_limit = |limit: f64| with_unit(&significant(limit, LIMIT_DIGITS), unit);
        let mut sentences = Vec::new();
        for (side, of) in tally.sides.iter().zip(&limits.sides) {
            let Some(worst) = side.worst else { continue };
            let (limit, ceiling) = (of.turned(of.limit), of.turned(of.ceiling));
            let direction = if of.is_upper { "above" } else { "below" };
            if of.turned(worst.value) > of.limit {
                let extreme = if of.is_upper { tally.greatest } else { tally.least }.unwrap_or(worst);
                let ceiling = if of.ceiling > of.limit {
                    format!(", where up to {} is permitted", show_limit(ceiling))
                } else {
                    String::new()
                };
                let length = if side.out == 0 { String::new() } else { format!("{} ", elapsed(side.out)) };
                let in_all = if side.out == 0 { "" } else { " in all" };
                sentences.push(format!(
                    "{length}{direction} {}{in_all}, reaching {} at {}{ceiling}",
                    show_limit(limit),
                    show(extreme.value),
                    format::time(extreme.time)
                ));
            } else if limits.risk.is_some_and(|risk| probability_beyond(side.worst, of, 0.0) > risk) {
                let guard = limits.guard(worst.dof()) * worst.uncertainty;
                sentences.push(format!(
                    "{} at {} lies within the guard band of {} at {}",
                    with_unit(&beside(worst.value, &limits.values()), unit),
                    format::time(worst.time),
                    with_unit(&significant(guard, 2), answer::difference_unit(unit)),
                    show_limit(ceiling)
                ));
            }
            for (spell, of) in side.spells.iter().zip(&of.spells) {
                if spell[WORSE].total > of.longest {
                    sentences.push(durations(spell, of.longest));
                }
            }
        }
        for (one, of) in tally.kinetic.iter().zip(&limits.kinetic) {
            let Some(highest) = one.highest(of.window).filter(|highest| highest[WORSE] > of.max) else {
                continue;
            };
            let temperature = |activity| limits.temperature(activity, unit).unwrap_or(f64::NAN);
            let (reached, limit) = (temperature(highest[MEASURED]), temperature(of.max));
            sentences.push(format!(
                "the mean kinetic temperature reached {}{}, and the limit is {}",
                with_unit(&beside(reached, &[limit]), unit),
                if tally.unassessed > 0 { " over the time that was seen" } else { "" },
                show_limit(limit)
            ));
        }
        sentences
    }
}

/// The probability that the true value was beyond what is permitted at the worst moment, if the reading is `noise` too
/// far out.
fn probability_beyond(worst: Option<Sample>, limits: &SideLimits, noise: f64) -> f64 {
    let Some(worst) = worst else { return 0.0 };
    let margin = limits.ceiling - (limits.turned(worst.value) - noise);
    // Exactly at the limit, an exact instrument conforms.
    coverage::tail(-standardized(-margin, worst.uncertainty), worst.dof())
}

/// How long excursions lasted, from the shortest possible duration to the longest.
fn durations(spell: &[Spell; 3], permitted: u64) -> String {
    let range = |of: fn(&Spell) -> u64| {
        let [least, most] = [BETTER, WORSE].map(|course| elapsed_beside(of(&spell[course]), permitted));
        if least == most { least } else { format!("{least} to {most}") }
    };
    let (longest, total) = (range(|spell| spell.longest), range(|spell| spell.total));
    let lasted = match longest == total {
        true => format!("the excursion lasted {total}"),
        false => format!("the longest excursion lasted {longest}, all together {total}"),
    };
    format!("{lasted}, and {} is permitted", elapsed_in_full(permitted))
}

/// A value with enough digits to show how far it lies from every limit that it does not equal.
fn beside(value: f64, limits: &[f64]) -> String {
    let rounded = |value: f64, digits: u8| significant(value, digits).parse().unwrap_or(value);
    let is_true = |digits: &u8| {
        let error: f64 = (rounded(value, *digits) - value).abs();
        limits.iter().all(|limit| {
            let limit = rounded(*limit, LIMIT_DIGITS);
            limit == rounded(value, LIMIT_DIGITS) || error <= ROUNDED * (value - limit).abs()
        })
    };
    significant(value, (4..LIMIT_DIGITS).find(is_true).unwrap_or(LIMIT_DIGITS))
}
