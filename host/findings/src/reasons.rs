//! The reasons of a finding in sentences, the decisive ones first.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Subject;

use crate::answer::{self, MAX_LISTED};
use crate::axioms::Judged;
use crate::belief::Believed;
use crate::estimate::Estimated;
use crate::finding::{Departure, Estimate, Finding, Verdict};
use crate::format;
use crate::reading::StepFailure;
use crate::table::Table;

/// Characters of an instrument's message that are quoted.
const MAX_MESSAGE_CHARS: usize = 300;

pub(crate) struct ReasonInput<'t, 'a> {
    pub(crate) plan: &'t Plan,
    pub(crate) table: &'t Table<'a>,
    pub(crate) judged: &'t Judged,
    pub(crate) failures: &'t [StepFailure],
    pub(crate) estimated: &'t [Estimated],
    pub(crate) believed: Option<&'t Believed>,
    pub(crate) belief_note: Option<&'t str>,
    /// The finding as far as it is drawn: without reasons and estimates.
    pub(crate) finding: &'t Finding,
    /// The current time of a running inquiry, nanoseconds since the Unix epoch; otherwise `None`.
    pub(crate) now: Option<i64>,
}

/// All sentences; at least one.
pub(crate) fn all(told: &ReasonInput<'_, '_>) -> Vec<String> {
    let mut reasons = Vec::new();
    silence(told, &mut reasons);
    let had_some =
        told.finding.requirements.iter().flat_map(|one| &one.subjects).any(|one| one.latest.is_some());
    // If failed steps are why there is no reading, they come first.
    let has_only_failed = told.table.len() == 0 && !had_some && !told.failures.is_empty();
    if has_only_failed {
        failures(told, &mut reasons);
    } else if told.table.len() == 0 {
        reasons.push(
            if had_some { "the kept rounds have no reading" } else { "there is no reading" }.to_owned(),
        );
    }
    reasons.extend(told.finding.requirements.iter().map(answer::sentence));
    belief(told, &mut reasons);
    for asked in &told.finding.requirements {
        reasons.extend(asked.advice.iter().map(|advice| answer::advice(asked, advice)));
    }
    undetermined(told, &mut reasons);
    let given = instruments_by_quantity(told.table);
    for one in told.estimated.iter().take(MAX_LISTED) {
        let of = given.get(one.estimate.quantity.as_str()).copied().unwrap_or_default();
        estimate(told, one, of, &mut reasons);
    }
    more(told.estimated.len(), "quantities were determined", &mut reasons);
    derived(told.finding, &mut reasons);
    exclusions(told, &mut reasons);
    if !has_only_failed {
        failures(told, &mut reasons);
    }
    reasons.extend(told.finding.remarks.iter().chain(&told.judged.notes).cloned());
    if reasons.is_empty() {
        reasons.push(match told.table.len() {
            1 => "one reading was taken, was not excluded, and is no number to estimate".to_owned(),
            count => {
                format!("{count} readings were taken, none was excluded, and none is a number to estimate")
            }
        });
    }
    reasons
}

/// A reader must see at once what a running inquiry no longer knows.
fn silence(told: &ReasonInput<'_, '_>, reasons: &mut Vec<String>) {
    let Some(now) = told.now else { return };
    for one in told.finding.silent.iter().take(MAX_LISTED) {
        reasons.push(match one.since {
            Some(since) => {
                format!("no reading of {} for {}", one.instrument, format::elapsed(since.abs_diff(now)))
            }
            None => format!("no reading of {} yet", one.instrument),
        });
    }
    more(told.finding.silent.len(), "instruments are silent", reasons);
}

fn derived(finding: &Finding, reasons: &mut Vec<String>) {
    for one in finding.derived.iter().take(MAX_LISTED) {
        let Some(result) = &one.result else {
            let why = one.refused.as_deref().unwrap_or("there is no result");
            reasons.push(format!("{} could not be calculated: {why}", one.quantity));
            continue;
        };
        let figures =
            format::estimate(result.value, result.expanded_uncertainty, result.coverage_factor, &one.unit);
        reasons.push(format!("{} = {} is {figures}", one.quantity, one.expression));
        if !result.monte_carlo.agrees {
            let (lower, upper) = result.monte_carlo.interval;
            let ends = format!("{} to {}", format::significant(lower, 5), format::significant(upper, 5));
            reasons.push(format!(
                "the formula of {} is curved there, so its uncertainty is that of Monte Carlo: 95 % lie within {}",
                one.quantity,
                format::with_unit(&ends, &one.unit)
            ));
        }
        reasons.extend(result.notes.iter().cloned());
    }
}

fn belief(told: &ReasonInput<'_, '_>, reasons: &mut Vec<String>) {
    let Some(belief) = &told.plan.belief else { return };
    if let Some(note) = told.belief_note {
        reasons.push(format!("nothing can be believed of {}: {note}", belief.quantity));
    }
    let Some(Believed { finding, withheld, unlisted_departures }) = told.believed else { return };
    let quantity = &belief.quantity;
    let held = format::probability_in_words(finding.held_throughout);
    let decide_at = format::plain(belief.decide_at);
    let moments = format::counted(finding.moments, "moment");
    let estimate = told.estimated.iter().map(|one| &one.estimate).find(|one| one.quantity == *quantity);
    match &finding.decision {
        Some(state) if *state == finding.asserted => reasons.push(format!(
            "{state} held throughout with a probability of {held} (decided from {decide_at}), by {quantity} at {moments}"
        )),
        Some(state) => {
            let unit = estimate.map_or("", |estimate| estimate.unit.as_str());
            reasons.push(match finding.departures.iter().find(|departure| departure.state == *state) {
                Some(departure) => format!(
                    "{} did not hold: {}{}",
                    finding.asserted,
                    in_words(departure, quantity, unit),
                    match finding.departures.len() + unlisted_departures {
                        1 => String::new(),
                        n => format!(", the first of {n} departures"),
                    }
                ),
                None => format!("{state} was decided by {quantity} at {moments}"),
            });
        }
        None if finding.moments == 0 => reasons.push(format!(
            "no state is decided, because there is no estimate of {quantity} to decide it by"
        )),
        None if let Some(why) = withheld => reasons.push(format!("no state is decided: {why}")),
        None => {
            let last: Vec<String> = finding
                .final_probabilities
                .iter()
                .map(|(state, p)| format!("{state} {}", format::probability_in_words(*p)))
                .collect();
            let unseen = match finding.unassessed {
                0 => String::new(),
                unseen => format!(", and {} were not seen", format::elapsed(unseen)),
            };
            reasons.push(format!(
                "no state is decided: {} held throughout with a probability of {held}, and {decide_at} is needed{unseen}; \
                 at the last of {moments}: {}",
                finding.asserted,
                last.join(", ")
            ));
        }
    }
    if *unlisted_departures > 0 {
        reasons.push(format!("{unlisted_departures} further departures are not listed"));
    }
}

fn in_words(departure: &Departure, quantity: &str, unit: &str) -> String {
    let span = if departure.from == departure.until {
        format!("at {}", format::time(departure.from))
    } else {
        format!("from {} until {}", format::time(departure.from), format::time(departure.until))
    };
    format!(
        "{} {span} with a probability of {}, {quantity} reaching {}",
        departure.state,
        format::probability_in_words(departure.probability),
        format::with_unit(&format::significant(departure.extreme, 6), unit)
    )
}

fn undetermined(told: &ReasonInput<'_, '_>, reasons: &mut Vec<String>) {
    for one in told.finding.undetermined.iter().take(MAX_LISTED) {
        reasons.push(format!("{} could not be determined: {}", one.quantity, one.reason));
    }
    more(told.finding.undetermined.len(), "quantities could not be determined", reasons);
}

fn estimate(told: &ReasonInput<'_, '_>, one: &Estimated, of: usize, reasons: &mut Vec<String>) {
    let Estimate { quantity, unit, value, .. } = &one.estimate;
    let instruments = one.estimate.contributions.len();
    let by = if instruments == of {
        format::counted(instruments, "instrument")
    } else {
        format!("{instruments} of {}", format::counted(of, "instrument"))
    };
    let shown = |value: f64| format::between(value, one.estimate.least.value, one.estimate.greatest.value);
    let covered = match one.estimate.since {
        Some(since) => format!("the readings that are kept (since {})", format::time(since)),
        None => "the record".to_owned(),
    };
    let over_time = match (one.moments, one.estimate.since) {
        (0, None) => String::new(),
        _ => format!(
            " over {covered}, from {} to {}",
            shown(one.estimate.least.value),
            shown(one.estimate.greatest.value)
        ),
    };
    match (one.estimate.expanded_uncertainty, one.estimate.coverage_factor) {
        (Some(expanded), Some(k)) => reasons.push(format!(
            "{quantity} was determined by {by}: {}{over_time}",
            format::estimate(*value, expanded, k, unit)
        )),
        _ => reasons.push(format!(
            "{quantity} was {}{over_time}, by {by}; no interval can be stated: {}",
            format::with_unit(&shown(*value), unit),
            one.estimate.no_interval.as_deref().unwrap_or("nothing tells how sure it is")
        )),
    }
    if !one.estimate.accuracy_is_known && one.estimate.expanded_uncertainty.is_some() {
        let silent: Vec<&str> = one
            .estimate
            .contributions
            .iter()
            .filter(|contribution| !contribution.states_accuracy)
            .map(|contribution| contribution.instrument.as_str())
            .take(MAX_LISTED)
            .collect();
        reasons.push(format!(
            "no accuracy is stated for {quantity} by {}: the interval holds scatter, and no systematic error",
            silent.join(", ")
        ));
    }
    let stand_apart = told
        .plan
        .requirements
        .iter()
        .any(|asked| asked.quantity == *quantity && asked.of == Some(Subject::EachInstrument));
    if let Some(between) = &one.estimate.heterogeneity
        && between.p_value < 0.05
        && !stand_apart
    {
        reasons.push(format!(
            "the instruments differ in {quantity} by more than their uncertainties explain (Q = {} with {} degrees of \
             freedom, {}){}",
            format::significant(between.q, 3),
            between.degrees_of_freedom,
            format::p_value(between.p_value),
            if one.estimate.degrees_of_freedom.is_some() { ", which widens the interval" } else { "" }
        ));
    }
    let apart: Vec<&str> = one
        .estimate
        .contributions
        .iter()
        .filter(|contribution| !contribution.agrees)
        .map(|contribution| contribution.instrument.as_str())
        .collect();
    if !apart.is_empty() && !stand_apart && told.finding.verdict != Verdict::Falsified {
        reasons.push(format!("not compatible with the estimate of {quantity}: {}", apart.join(", ")));
    }
    if one.moments > one.estimate.course.len() {
        reasons.push(format!(
            "the course of {quantity} lists the extremes of equal stretches, {} of {} moments",
            one.estimate.course.len(),
            one.moments
        ));
    }
    if one.moments_without > 0 {
        reasons.push(format!(
            "{} of {quantity} had too few instruments or no uncertainty, and have no place in its course",
            format::counted(one.moments_without, "moment")
        ));
    }
}

/// How many instruments gave readings of each quantity, before falsification.
fn instruments_by_quantity<'a>(table: &Table<'a>) -> BTreeMap<&'a str, usize> {
    let pairs: BTreeSet<_> =
        table.firsts().map(|row| (table.quantity[row as usize], table.instrument(row))).collect();
    let mut given = BTreeMap::new();
    for (quantity, _) in pairs {
        *given.entry(table.quantities[quantity as usize]).or_default() += 1;
    }
    given
}

const EXCLUDED_BY: &str = " excluded by: ";
const NOT_EVALUATED: &str = "; it could not be evaluated: ";

/// Whether a reason says no more than a table of the exclusions does.
pub fn only_counts_exclusions(reason: &str) -> bool {
    reason.contains(EXCLUDED_BY) && !reason.contains(NOT_EVALUATED)
}

fn exclusions(told: &ReasonInput<'_, '_>, reasons: &mut Vec<String>) {
    let rules = told.judged.by_rule();
    let total = told.table.len();
    for (rule, readings, error) in rules.iter().take(MAX_LISTED) {
        let axiom = rule.axiom.map_or(String::new(), |at| format!(" (axiom {})", at + 1));
        let error = error.map_or(String::new(), |why| format!("{NOT_EVALUATED}{why}"));
        reasons.push(format!(
            "{} of {total}{EXCLUDED_BY}{}{axiom}{error}",
            format::counted(*readings, "reading"),
            rule.words
        ));
    }
    more(rules.len(), "rules excluded readings", reasons);
}

fn failures(told: &ReasonInput<'_, '_>, reasons: &mut Vec<String>) {
    // In the plan's order, whatever order the failures came in.
    let position = |failure: &StepFailure| {
        told.plan.steps.iter().position(|step| step.name == failure.step).unwrap_or(usize::MAX)
    };
    let mut failures: Vec<(usize, &StepFailure)> =
        told.failures.iter().map(|failure| (position(failure), failure)).collect();
    failures.sort_by(|a, b| {
        (a.0, &a.1.step, &a.1.instrument, &a.1.message).cmp(&(b.0, &b.1.step, &b.1.instrument, &b.1.message))
    });
    for (_, failure) in failures.iter().take(MAX_LISTED) {
        let message: String = failure.message.chars().take(MAX_MESSAGE_CHARS).collect();
        reasons.push(format!(
            "step {} of instrument {} brought no readings: {message}",
            failure.step, failure.instrument
        ));
    }
    more(failures.len(), "steps brought no readings", reasons);
}

fn more(total: usize, what: &str, reasons: &mut Vec<String>) {
    if total > MAX_LISTED {
        reasons.push(format!("{} more {what}", total - MAX_LISTED));
    }
}
