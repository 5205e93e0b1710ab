//! The reasons of a subject's decision in words.

use std::collections::BTreeMap;

use super::decision::{Cause, decide};
use super::evidence::Evidence;
use super::limits::{Limits, kinetic_temperature};
use super::record::Kind;
use super::sample::MEASURED;
use super::subject::Judged;
use crate::answer::Scale;
use crate::finding::{Decision, Gap};
use crate::format::{counted, elapsed, elapsed_beside, elapsed_in_full, time};
use crate::loss::unreadable;
use crate::reading::is_overload;

/// Instruments that a sentence names.
const MAX_NAMED: usize = 3;

pub(super) struct Telling<'r, 't, 'a> {
    pub(super) evidence: &'r Evidence<'t, 'a>,
    pub(super) judged: &'r Judged<'r, 't, 'a>,
    pub(super) limits: &'r Limits,
    pub(super) scale: &'r Scale,
    /// The quantity's unit.
    pub(super) unit: &'r str,
    pub(super) is_derived: bool,
}

/// A fact in a few words, and the details that continue it.
type Sentence = (String, String);

impl Telling<'_, '_, '_> {
    /// The summary and the reasons.
    pub(super) fn all(&self) -> (String, Vec<String>) {
        let Judged { causes, tally, silent, .. } = self.judged;
        let decision = decide(causes);
        let mut sentences: Vec<Sentence> = causes.iter().map(|cause| self.cause(cause)).collect();
        let is_told = |side| {
            causes.iter().any(|cause| matches!(cause, Cause::Beyond { side: at } | Cause::Near { side: at, .. } if *at == side))
        };
        let excursions = (0..self.limits.sides.len())
            .filter(|side| !is_told(*side))
            .filter_map(|side| self.excursion(side));
        if decision == Decision::Conforms {
            sentences.extend(excursions.map(|(fact, when)| (format!("allowances cover {fact}"), when)));
        } else {
            sentences.extend(excursions);
        }
        let mut facts = sentences.iter().map(|(fact, _)| fact.clone());
        let summary = match decision {
            Decision::Conforms => self.range().into_iter().chain(facts).collect::<Vec<_>>().join("; "),
            Decision::Undecided => facts.next().unwrap_or_default(),
            Decision::DoesNotConform => {
                let failures = causes.iter().filter(|cause| decide(std::slice::from_ref(cause)) == decision);
                facts.take(failures.count()).collect::<Vec<_>>().join("; ")
            }
        };
        if tally.contradicting > 0 && !causes.contains(&Cause::Excluded) {
            sentences.push(self.excluded());
        }
        if tally.samples > 0 && !silent.is_empty() {
            sentences.push((format!("{} gave no usable reading", silent.join(", ")), String::new()));
        }
        if !causes.iter().any(|cause| matches!(cause, Cause::Contradicted | Cause::EachFails(_))) {
            sentences.extend(
                self.dissenters(true).map(|named| (format!("{named}, and was outvoted"), String::new())),
            );
        }
        let mut reasons: Vec<String> = sentences.into_iter().map(|(fact, details)| fact + &details).collect();
        reasons.dedup();
        (summary, reasons)
    }

    fn cause(&self, cause: &Cause) -> Sentence {
        let (tally, scale) = (&self.judged.tally, self.scale);
        let plain = |fact: &str| (fact.to_owned(), String::new());
        match *cause {
            Cause::Beyond { side } => {
                let (fact, when) = self.excursion(side).unwrap_or_default();
                let of = &self.limits.sides[side];
                let covered = format!(", where up to {} is permitted", scale.limit(of.turned(of.ceiling)));
                (fact, if of.ceiling > of.limit { when + &covered } else { when })
            }
            Cause::Near { side, sample } => {
                let of = &self.limits.sides[side];
                let band = scale.difference(sample.value, self.limits.band(&sample));
                let (value, limit) = (scale.value(sample.value), scale.limit(of.turned(of.ceiling)));
                let fact =
                    format!("the {} of {value} is within {band} of the {limit} limit", extreme(of.is_upper));
                (fact, format!(" (the guard band){}", self.at(sample.time)))
            }
            Cause::TooLong { used, permitted, is_total, is_certain } => {
                let (least, most) = if is_total { used.total } else { used.longest };
                let (what, unit) =
                    if is_total { ("excursions", "in total") } else { ("an excursion", "per excursion") };
                let lasted = match is_certain {
                    true if least == most && self.judged.tally.gaps.listed().next().is_none() => {
                        elapsed_beside(least, permitted)
                    }
                    true => format!("at least {}", elapsed_beside(least, permitted)),
                    false => between((least, most), permitted),
                };
                let fact =
                    format!("{what} lasted {lasted}, and {} is permitted {unit}", elapsed_in_full(permitted));
                (
                    fact,
                    if is_certain {
                        String::new()
                    } else if self.judged.has_several() {
                        ", because nobody knows how long an extreme lasted".to_owned()
                    } else {
                        ", depending on the instrument's error".to_owned()
                    },
                )
            }
            Cause::TwoMeanings { used, permitted } => (
                format!(
                    "`for` does not say whether {} holds per excursion or in total",
                    elapsed_in_full(permitted)
                ),
                format!(
                    ": the longest excursion lasted {}, and all together {}",
                    between(used.longest, permitted),
                    between(used.total, permitted)
                ),
            ),
            Cause::TooWarm { bound, is_certain } => {
                let of = self.limits.kinetic[bound];
                let reached =
                    tally.kinetic[bound].highest(of.window).map_or(0.0, |highest| highest[MEASURED]);
                let [reached, limit] =
                    [reached, of.max].map(|one| kinetic_temperature(one, self.unit).unwrap_or(f64::NAN));
                let fact = format!(
                    "the mean kinetic temperature reached {} over {}, and the limit is {}",
                    scale.beside(reached, limit),
                    elapsed(of.window),
                    scale.limit(limit)
                );
                (fact, if is_certain { String::new() } else { ", which is within the guard band".to_owned() })
            }
            Cause::MeanTooWarm { is_certain } => {
                let limit = self.limits.max_mkt.unwrap_or(f64::NAN);
                let mean =
                    tally.sums.means().and_then(|[.., activity]| kinetic_temperature(activity, self.unit));
                let (mean, limit) = (scale.beside(mean.unwrap_or(f64::NAN), limit), scale.limit(limit));
                let doubt = match (is_certain, tally.unassessed) {
                    (true, _) => "",
                    (false, 0) => ", which is within the guard band",
                    (false, _) => ", but a part of the period was not seen",
                };
                (
                    format!("the mean kinetic temperature is {mean}, and the limit is {limit}"),
                    doubt.to_owned(),
                )
            }
            Cause::NoDuration => {
                plain("the readings have no duration, so no allowance for a time can cover them")
            }
            Cause::NoAccuracy => (
                "no accuracy is stated".to_owned(),
                " for some or all readings, so there is no guard band".to_owned(),
            ),
            Cause::NoReading => self.no_reading(),
            Cause::Unseen => self.unseen(),
            Cause::Excluded => self.excluded(),
            Cause::Contradicted if self.judged.members.is_empty() => (
                self.dissenters(false).unwrap_or_default(),
                ", although the mean of that answer is within the limits".to_owned(),
            ),
            Cause::Contradicted => (
                "the instruments contradict each other".to_owned(),
                format!(": {}, and too few others outvote this", self.dissenters(false).unwrap_or_default()),
            ),
            Cause::Ambiguous(at) => (
                "one instrument has two different rows for one moment".to_owned(),
                format!(", {}: the record is that of two loggers, or the clock was set back", time(at)),
            ),
            Cause::Lost(ref span) => match unreadable(self.judged.lost.iter().copied(), self.has_times()) {
                Some((fact, _)) if span.loss.is_of_rows() => plain(&format!("the host {fact}")),
                _ => plain(&format!("nobody read {}", span.in_words())),
            },
            Cause::Unjudged(ref why) => plain(why),
            Cause::EachFails(failing) => {
                plain(&format!("{failing} of {} instruments fail alone", self.judged.members.len()))
            }
        }
    }

    /// What happened beyond a limit; `None` if no sample lies beyond it.
    fn excursion(&self, side: usize) -> Option<Sentence> {
        let (tally, of) = (&self.judged.tally, &self.limits.sides[side]);
        let farthest = if of.is_upper { tally.greatest } else { tally.least };
        let farthest = farthest.filter(|sample| of.turned(sample.value) > of.limit)?;
        let amount = match &tally.sides[side] {
            side if side.out > 0 => elapsed(side.out),
            side => format!("{} of {}", side.samples_out.max(1), counted(tally.samples, "reading")),
        };
        let direction = if of.is_upper { "above" } else { "below" };
        let (limit, value) = (self.scale.limit(of.turned(of.limit)), self.scale.value(farthest.value));
        Some((
            format!("{amount} {direction} {limit}, {} {value}", extreme(of.is_upper)),
            self.at(farthest.time),
        ))
    }

    fn range(&self) -> Option<String> {
        let (least, greatest) = self.judged.tally.least.zip(self.judged.tally.greatest)?;
        Some(self.scale.range(least.value, greatest.value))
    }

    fn has_times(&self) -> bool {
        self.judged.records.iter().all(|record| record.kind != Kind::Untimed)
    }

    fn at(&self, moment: i64) -> String {
        if self.has_times() { format!(" at {}", time(moment)) } else { String::new() }
    }

    fn no_reading(&self) -> Sentence {
        let Judged { records, silent, period, .. } = self.judged;
        let firsts = || records.iter().filter_map(|record| record.points().first());
        let details = if !silent.is_empty() {
            format!(" of {}", silent.join(", "))
        } else if firsts().next().is_none() {
            String::new()
        } else if firsts().all(|first| first.time > period.until) {
            ": all readings are dated after the period; is a clock ahead?".to_owned()
        } else if records.iter().all(|record| record.within(*period).is_empty()) {
            " in the period".to_owned()
        } else {
            ": at no moment did enough instruments give a value".to_owned()
        };
        (format!("no usable reading{details}"), self.exclusions())
    }

    fn unseen(&self) -> Sentence {
        let Judged { tally, records, .. } = self.judged;
        let fact = format!(
            "{} of {} were not seen",
            elapsed(tally.unassessed),
            elapsed(tally.assessed + tally.unassessed)
        );
        let length = |gap: &Gap| gap.from.abs_diff(gap.until);
        let longest = tally.gaps.listed().max_by_key(length).map(|gap| {
            let which = if tally.gaps.count == 1 {
                "gap".to_owned()
            } else {
                format!("longest of {} gaps", tally.gaps.count)
            };
            format!("; the {which} lasted {} from {}", elapsed(length(&gap)), time(gap.from))
        });
        let max_gap = match records.as_slice() {
            [only] => format!(", and `max_gap` is {}", elapsed_in_full(only.max_gap)),
            _ => String::new(),
        };
        (fact, longest.unwrap_or_default() + &max_gap + &self.exclusions())
    }

    /// Names the axiom that excluded most of the subject's readings.
    fn exclusions(&self) -> String {
        let mut counts = BTreeMap::new();
        for (_, axiom) in self.judged.records.iter().flat_map(|record| record.exclusions(self.evidence)) {
            *counts.entry(axiom).or_insert(0_u64) += 1;
        }
        let Some((axiom, count)) = counts.into_iter().max_by_key(|(_, count)| *count) else {
            return String::new();
        };
        let is_all = self.judged.records.iter().all(|record| record.points().is_empty());
        let readings = if is_all { "every reading".to_owned() } else { counted(count, "reading") };
        let words = |at: usize| crate::axioms::in_words(&self.evidence.plan.falsification.axioms[at]);
        let rule =
            axiom.map_or("a rule of the host".to_owned(), |at| format!("axiom {} ({})", at + 1, words(at)));
        format!("; {rule} excluded {readings}")
    }

    fn excluded(&self) -> Sentence {
        let Judged { tally, excluded, .. } = self.judged;
        if tally.has_overload {
            let when = excluded
                .filter(|_| self.has_times())
                .map(|one| format!(", first at {}", time(one.time)))
                .unwrap_or_default();
            return (self.overload(), format!("{when}, so nobody knows how large the value was"));
        }
        let readings = counted(tally.contradicting, "excluded reading");
        if self.is_derived {
            return (format!("{readings} of its inputs may be true"), self.exclusions());
        }
        let example =
            excluded.map(|one| format!(", such as {}{}", self.scale.value(one.value), self.at(one.time)));
        let doubt = if tally.possibly_true > 0 { ", which may be true" } else { "" };
        let lie = if tally.contradicting == 1 { "lies" } else { "lie" };
        (format!("{readings} {lie} beyond the limits"), example.unwrap_or_default() + doubt)
    }

    /// For how long a single instrument with a finished record was beyond its range. Each overload stands for one interval.
    fn overload(&self) -> String {
        let Judged { records, excluded, period, .. } = self.judged;
        let ([record], None) = (records.as_slice(), self.evidence.clock) else {
            return "an instrument was overloaded".to_owned();
        };
        let mut overloads = record.excluded(self.evidence, None);
        overloads.retain(|one| is_overload(one.value) && (period.from..=period.until).contains(&one.time));
        let side = if overloads.first().or(excluded.as_ref()).is_some_and(|one| one.value < 0.0) {
            "under"
        } else {
            "over"
        };
        let amount = match record.interval {
            Some(interval) => {
                overloads.dedup_by_key(|one| one.time);
                elapsed(interval.saturating_mul(overloads.len() as u64))
            }
            None => counted(overloads.len(), "reading"),
        };
        format!("the instrument was {side} its range for {amount}")
    }

    fn dissenters(&self, is_outvoted: bool) -> Option<String> {
        let all = self.judged.tally.dissenters.iter().filter(|(_, one)| one.is_outvoted == is_outvoted);
        let named =
            all.map(|(id, one)| format!("{id} read {}{}", self.scale.value(one.value), self.at(one.time)));
        named.take(MAX_NAMED).reduce(|a, b| format!("{a}, {b}"))
    }
}

fn extreme(is_upper: bool) -> &'static str {
    if is_upper { "peak" } else { "low" }
}

fn between((least, most): (u64, u64), permitted: u64) -> String {
    let [least, most] = [least, most].map(|length| elapsed_beside(length, permitted));
    if least == most { least } else { format!("{least} to {most}") }
}
