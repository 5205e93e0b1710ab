//! The lines of a manifest that would settle an undecided requirement.

use std::collections::BTreeSet;

use inquisitor_manifest::show_duration;
use inquisitor_manifest::spec::Axiom;

use super::decision::{Cause, decide};
use super::evidence::Evidence;
use super::limits::Limits;
use super::record::Record;
use super::subject::Judged;
use crate::finding::{Advice, Decision};
use crate::format::{elapsed, significant, time};
use crate::loss::Span;

const SECOND: u64 = 1_000_000_000;
pub(super) const HOUR: u64 = 3600 * SECOND;
/// More different texts in unreadable cells than this are hardly a logger's codes for a missing reading.
const MAX_PLACEHOLDERS: usize = 5;

/// The lines for all undecided subjects together. Of several values for one field, the one that serves all is given.
pub(super) fn of(
    evidence: &Evidence<'_, '_>,
    limits: &Limits,
    subjects: &[Judged<'_, '_, '_>],
) -> Vec<Advice> {
    let mut lines = Lines { evidence, limits, all: Vec::new() };
    let undecided = || subjects.iter().filter(|judged| decide(&judged.causes) == Decision::Undecided);
    // No line tells how far beyond its range an instrument was.
    if undecided().any(|judged| judged.tally.has_overload) {
        return Vec::new();
    }
    lines.placeholders(
        undecided().filter(|judged| judged.tally.samples > 0).flat_map(|judged| &judged.lost).copied(),
    );
    for judged in undecided() {
        judged.causes.iter().for_each(|cause| lines.add_for(judged, cause, subjects));
    }
    lines.all.into_iter().map(|(_, advice)| advice).collect()
}

struct Lines<'r, 't, 'a> {
    evidence: &'r Evidence<'t, 'a>,
    limits: &'r Limits,
    /// Each line with its strength. A stronger line replaces a weaker one of the same field.
    all: Vec<(f64, Advice)>,
}

#[allow(clippy::cast_precision_loss)]
impl Lines<'_, '_, '_> {
    fn add(&mut self, field: &str, value: impl Into<String>, condition: impl Into<String>, strength: f64) {
        let advice = Advice { field: field.to_owned(), value: value.into(), condition: condition.into() };
        match self.all.iter_mut().find(|(_, known)| known.field == field) {
            Some(known) if known.0 < strength => *known = (strength, advice),
            Some(_) => {}
            None => self.all.push((strength, advice)),
        }
    }

    fn add_for(&mut self, judged: &Judged<'_, '_, '_>, cause: &Cause, subjects: &[Judged<'_, '_, '_>]) {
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
                let value = show_duration(permitted);
                self.add(
                    "per_excursion",
                    &value,
                    "if each excursion may last that long, in place of `for`",
                    0.0,
                );
                self.add(
                    "in_total",
                    value,
                    "if all excursions together may last that long, in place of `for`",
                    0.0,
                );
            }
            Cause::Lost(ref span) if judged.tally.samples > 0 || !span.loss.is_of_rows() => {
                if let Some(longest) = max_loss_for(span) {
                    let accepted = match span.longest() {
                        0 if span.loss.is_of_rows() => "unreadable rows or messages".to_owned(),
                        _ => format!("a loss of {}", elapsed(longest)),
                    };
                    let condition = format!("if your procedure accepts {accepted}");
                    self.add(
                        "max_loss",
                        show_duration(longest),
                        condition,
                        longest as f64 + span.longest() as f64,
                    );
                }
            }
            Cause::Unseen => self.gaps(judged),
            Cause::NoReading => self.no_reading(judged, subjects),
            Cause::Excluded => self.bounds(judged),
            Cause::Contradicted if !judged.members.is_empty() => {
                self.add("of", "each_instrument", "if the instruments stand at different places", 0.0);
                self.max_faulty(judged);
            }
            Cause::Ambiguous(_) => {
                self.time_zone();
                self.add(
                    "time",
                    "false",
                    "if the rows are separate things, in the parameters of `table`",
                    0.0,
                );
                self.add(
                    "where",
                    "{ COLUMN: LABEL }",
                    "if the file holds several loggers, in the instrument's parameters",
                    0.0,
                );
            }
            _ => {}
        }
    }

    /// The texts of the unreadable cells, if nothing else was unreadable.
    fn placeholders<'l>(&mut self, lost: impl Iterator<Item = &'l Span>) {
        let texts: Option<BTreeSet<String>> =
            lost.filter(|span| span.loss.is_of_rows()).map(|span| span.loss.placeholder()).collect();
        if let Some(texts) = texts.filter(|texts| (1..=MAX_PLACEHOLDERS).contains(&texts.len())) {
            let subject = if texts.len() == 1 { "this text" } else { "each of these texts" };
            let condition = format!("if {subject} stands for a missing reading, in the source's parameters");
            self.add("null_values", serde_json::json!(texts).to_string(), condition, 0.0);
        }
    }

    /// A clock that follows summer time skips an hour in spring, and repeats one in autumn.
    fn time_zone(&mut self) {
        self.add(
            "time_zone",
            "AREA/CITY",
            "if the logger's clock follows summer time, in the source's parameters",
            0.0,
        );
    }

    fn simple_acceptance(&mut self) {
        if self.limits.risk.is_some() {
            self.add(
                "decision",
                "{ rule: simple_acceptance }",
                "if your procedure takes the readings as shown",
                0.0,
            );
        }
    }

    /// The widest accuracy with which the extremes of a single instrument decide.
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
            let condition =
                "if the data sheet states that or better (write its value), in the instrument's parameters";
            self.add("accuracy", significant(accuracy, 2), condition, -accuracy);
        } else if !judged.tally.accuracy_is_known {
            self.add(
                "accuracy",
                "VALUE",
                "if the data sheet states one, in each instrument's parameters",
                f64::MIN,
            );
        }
    }

    fn gaps(&mut self, judged: &Judged<'_, '_, '_>) {
        let Judged { tally, period, records, .. } = judged;
        let has_ended = self.evidence.clock.is_none();
        if has_ended && records.iter().all(|record| record.shows_only_changes()) {
            let condition =
                "if the sensor writes a row only when its value changes, in the parameters of `table`";
            self.add("on_change", "true", condition, 0.0);
        }
        for gap in tally.gaps.listed() {
            if has_ended && Some(gap.until) == tally.sums.since {
                self.add(
                    "from",
                    time(gap.until),
                    "if the period may begin when all records have begun",
                    gap.until as f64,
                );
            } else if has_ended
                && gap.until == period.until
                && tally.last.is_none_or(|last| last.time < gap.until)
            {
                let last = tally.last.map_or(gap.from, |last| last.time);
                self.add(
                    "until",
                    time(last),
                    "if the period may end with the first record that ends",
                    -last as f64,
                );
            } else {
                // The gaps of a consensus are shorter than those of its instruments.
                let pairs = records.iter().flat_map(|record| record.within(*period).pairs());
                let around = pairs.filter(|pair| pair[0].time < gap.until && gap.from < pair[1].time);
                let own = gap.from.abs_diff(gap.until);
                let longest = match records.len() {
                    0 | 1 => own,
                    _ => around.map(|pair| pair[0].time.abs_diff(pair[1].time)).fold(own, u64::max),
                };
                if has_ended
                    && records
                        .iter()
                        .any(|record| record.interval.is_some_and(|usual| usual.saturating_add(HOUR) == own))
                {
                    self.time_zone();
                }
                let condition = format!("if your procedure accepts {} without a reading", elapsed(longest));
                self.add("max_gap", show_duration(rounded_up(longest)), condition, longest as f64);
            }
        }
        self.frozen(judged);
        self.max_faulty(judged);
    }

    fn no_reading(&mut self, judged: &Judged<'_, '_, '_>, subjects: &[Judged<'_, '_, '_>]) {
        let spans =
            judged.records.iter().filter(|record| !record.points().is_empty()).map(|record| record.span);
        let span = spans.reduce(|a, b| (a.0.max(b.0), a.1.min(b.1))).filter(|(first, last)| first < last);
        if let Some((first, last)) =
            span.filter(|_| judged.silent.is_empty() && self.evidence.clock.is_none())
        {
            self.add("from", time(first), "if you meant the time that was recorded", first as f64);
            self.add("until", time(last), "if you meant the time that was recorded", -last as f64);
        }
        self.frozen(judged);
        self.max_faulty(judged);
        let with_readings =
            subjects.iter().filter(|other| other.tally.samples > 0).map(|other| other.name.as_str());
        let members = judged.members.iter().map(|(id, _)| id).filter(|id| !judged.silent.contains(id));
        let others: Vec<&str> = with_readings.chain(members.map(String::as_str)).collect();
        if !others.is_empty() && (judged.members.is_empty() || !judged.silent.is_empty()) {
            self.add(
                "instruments",
                format!("{others:?}"),
                "if the requirement is meant for these alone",
                0.0,
            );
        }
    }

    /// A longer time for each `frozen` axiom that excluded readings.
    fn frozen(&mut self, judged: &Judged<'_, '_, '_>) {
        let axioms = &self.evidence.plan.falsification.axioms;
        let is_frozen = |(_, axiom): (_, Option<usize>)| {
            axiom.is_some_and(|at| matches!(axioms[at], Axiom::Frozen { .. }))
        };
        let has_frozen = |record: &&Record<'_, '_>| record.exclusions(self.evidence).any(is_frozen);
        let longest = judged.tally.gaps.listed().map(|gap| gap.from.abs_diff(gap.until)).max();
        if let Some(longest) = longest.filter(|_| judged.records.iter().any(has_frozen)) {
            let value = show_duration(rounded_up(longest.saturating_add(1)));
            self.add(
                "frozen",
                value,
                "if a sound sensor can show one value for that long, in the axiom",
                longest as f64,
            );
        }
    }

    /// A bounds axiom that refutes the excluded reading.
    fn bounds(&mut self, judged: &Judged<'_, '_, '_>) {
        let Some((one, side)) = judged.excluded.and_then(|one| Some((one, self.limits.beyond(one.value)?)))
        else {
            return;
        };
        let quantity = judged.records[0].table.quantity[one.row as usize] as usize;
        let (name, unit) =
            (self.evidence.table.quantities[quantity], self.evidence.units[quantity].unwrap_or("1"));
        let bound = significant(side.turned(side.limit).midpoint(one.value), 6);
        let value = format!(
            "[{{ quantity: {name:?}, unit: {unit:?}, {}: {bound} }}]",
            if side.is_upper { "max" } else { "min" }
        );
        self.add(
            "axioms",
            value,
            "if such a value is impossible; if it is possible, remove the axiom that excluded it",
            0.0,
        );
    }

    fn max_faulty(&mut self, judged: &Judged<'_, '_, '_>) {
        let others = judged.members.iter().filter(|(_, alone)| *alone != Decision::Conforms).count();
        let method = self.evidence.plan.arbitration.method;
        let needed = method.instruments_needed(u32::try_from(others).unwrap_or(u32::MAX));
        if others > 0 && needed <= judged.members.len() as u64 {
            self.add(
                "max_faulty",
                others.to_string(),
                "if so many instruments may be wrong, under `arbitration`",
                0.0,
            );
        }
    }
}

/// A round `max_loss` that tolerates the loss; `None` if the data may still come, or may be from any time.
pub(crate) fn max_loss_for(span: &Span) -> Option<u64> {
    let seconds = span.longest().div_ceil(SECOND).max(1);
    (!span.loss.is_recoverable && !span.is_open()).then(|| rounded_up(seconds.saturating_mul(SECOND)))
}

/// The next smaller number with two significant digits.
fn rounded_down(value: f64) -> f64 {
    let step = crate::numeric::power_of_ten(libm::log10(value).floor() - 1.0);
    libm::fma((value / step).ceil(), step, -step)
}

/// A duration in whole units of a size that suits it.
fn rounded_up(nanoseconds: u64) -> u64 {
    const UNITS: [u64; 5] = [86_400_000_000_000, 3_600_000_000_000, 60_000_000_000, 1_000_000_000, 1_000_000];
    let unit = UNITS.into_iter().find(|unit| nanoseconds / unit >= 3).unwrap_or(1);
    nanoseconds.div_ceil(unit).saturating_mul(unit)
}
