//! The reasons for a verdict.

use inquisitor_model::finding::{DerivedFinding, Estimate, Finding, MAX_OF_ONE_KIND, Reason, ShortenedList};
use inquisitor_model::format::{self, counted, elapsed, significant, with_unit};

use super::reader::Reader;
use super::{answer, belief, check, fields, figures, remark, remedy};

/// The reasons of a finding, worded for a reader. The decisive ones come first.
pub fn reasons(finding: &Finding, reader: Reader<'_>) -> Vec<String> {
    let word = |(position, reason): (usize, &Reason)| {
        sentence(finding, reason, reader)
            .or_else(|| Some(reader.stored_sentence(finding.reasons.get(position)?)))
            .unwrap_or_default()
    };
    finding.reasons_details.iter().enumerate().map(word).collect()
}

/// Returns the sentence for `reason`. Returns `None` if the part of the finding that the reason refers to is
/// missing, or is stored only as text.
pub(super) fn sentence(finding: &Finding, reason: &Reason, reader: Reader<'_>) -> Option<String> {
    Some(match reason {
        Reason::TooManyReadings { readings, max_readings } => format!(
            "there are {readings} readings, and a finding takes in at most {max_readings}; observe for a shorter time or at a longer \
             interval"
        ),
        Reason::SilentInstrument { instrument, silent_for: Some(silent_for) } => {
            format!("no reading of {instrument} for {}", elapsed(*silent_for))
        }
        Reason::SilentInstrument { instrument, silent_for: None } => {
            format!("no reading of {instrument} yet")
        }
        Reason::Checks => check::tally(&finding.checks),
        Reason::Check { check } => check::sentence(finding.checks.get(*check)?, reader),
        Reason::NoReading => "there is no reading".to_owned(),
        Reason::NoKeptReading => "the kept rounds have no reading".to_owned(),
        Reason::Requirement { requirement } => {
            answer::sentence(finding.requirements.get(*requirement)?, reader)
        }
        Reason::InvalidBelief { quantity, cause } => {
            format!("nothing can be believed of {quantity}: {}", figures::invalid_belief(cause))
        }
        Reason::StateHeld { quantity, decide_at } => {
            belief::held(finding.belief.as_ref()?, quantity, *decide_at)
        }
        Reason::StateDidNotHold { quantity, departures } => {
            belief::did_not_hold(finding, quantity, *departures, reader)?
        }
        Reason::StateWithoutEstimate { quantity } => {
            format!("no state is decided, because there is no estimate of {quantity} to decide it by")
        }
        Reason::StateWithheld { cause } => {
            format!("no state is decided: {}", figures::withheld(cause, reader))
        }
        Reason::StateUndecided { decide_at } => belief::undecided(finding.belief.as_ref()?, *decide_at),
        Reason::Advice { requirement, position } => {
            let asked = finding.requirements.get(*requirement)?;
            remedy::sentence(finding, asked, asked.advice_details.get(*position)?, reader)
        }
        Reason::Undetermined { position } => {
            let undetermined = finding.undetermined.get(*position)?;
            let why = fields::undetermined(undetermined, reader);
            format!("{} could not be determined: {why}", undetermined.quantity)
        }
        Reason::Estimate { estimate, instruments, has_course } => {
            estimated(finding.estimates.get(*estimate)?, *instruments, *has_course, reader)
        }
        Reason::ScatterOnly { estimate } => scatter_only(finding.estimates.get(*estimate)?),
        Reason::InstrumentsDiffer { estimate } => instruments_differ(finding.estimates.get(*estimate)?)?,
        Reason::IncompatibleInstruments { estimate } => incompatible(finding.estimates.get(*estimate)?),
        Reason::CourseThinned { estimate, moments } => {
            let Estimate { quantity, course, .. } = finding.estimates.get(*estimate)?;
            format!(
                "the course of {quantity} lists the extremes of equal stretches, {} of {moments} moments",
                course.len()
            )
        }
        Reason::MomentsWithoutEstimate { estimate, moments } => format!(
            "{} of {} had too few instruments or no uncertainty, and have no place in its course",
            counted(*moments, "moment"),
            finding.estimates.get(*estimate)?.quantity
        ),
        Reason::Derived { derived } => calculated(finding.derived.get(*derived)?, reader),
        Reason::CurvedFormula { derived } => curved(finding.derived.get(*derived)?)?,
        Reason::DerivedNote { derived, position } => figures::derived_note(
            finding.derived.get(*derived)?.result.as_ref()?.notes_details.get(*position)?,
        ),
        Reason::Excluded { readings, total, axiom, rule, error } => {
            let mut sentence = format!(
                "{} of {total} excluded by: {}",
                counted(*readings, "reading"),
                figures::rule(rule, reader)
            );
            if let Some(position) = axiom {
                sentence += &format!(" (axiom {})", position.saturating_add(1));
            }
            if let Some(error) = error {
                sentence += &format!("; it could not be evaluated: {}", figures::evaluation_error(error));
            }
            sentence
        }
        Reason::StepFailed { step, instrument, message } => {
            // The message may come from a plugin, so it is plain text without structured details.
            format!(
                "step {step} of instrument {instrument} did not complete: {}",
                reader.stored_sentence(message)
            )
        }
        Reason::SettingFailed { step, message } => {
            format!(
                "step {step}, on which later measurements rely, did not complete: {}",
                reader.stored_sentence(message)
            )
        }
        Reason::Points { measured, points } if measured == points => {
            format!("values were taken at {}", counted(*points, "point"))
        }
        Reason::Points { measured, points } => format!("values were taken at {measured} of {points} points"),
        Reason::Remark { position } => {
            remark::sentence(finding, finding.remarks_details.get(*position)?, reader)
        }
        Reason::NotApplied { cause } => figures::not_applied(cause, reader),
        Reason::NoNumbers { readings: 1 } => {
            "one reading was taken, was not excluded, and is no number to estimate".to_owned()
        }
        Reason::NoNumbers { readings } => {
            format!("{readings} readings were taken, none was excluded, and none is a number to estimate")
        }
        Reason::More { list, count } => more(*list, *count),
        Reason::Sentence { text, .. } => reader.stored_sentence(text),
    })
}

fn estimated(estimate: &Estimate, instruments: usize, has_course: bool, reader: Reader<'_>) -> String {
    let Estimate { quantity, unit, value, least, greatest, .. } = estimate;
    let by = match estimate.contributions.len() {
        all if all == instruments => counted(all, "instrument"),
        some => format!("{some} of {}", counted(instruments, "instrument")),
    };
    let shown = |value: f64| format::between(value, least.value, greatest.value);
    let range = format!("from {} to {}", shown(least.value), shown(greatest.value));
    let over_time = match estimate.since {
        Some(since) => format!(" over the readings that are kept (since {}), {range}", reader.time(since)),
        None if has_course => format!(" over the record, {range}"),
        None => String::new(),
    };
    if let Some((expanded, k)) = estimate.expanded_uncertainty.zip(estimate.coverage_factor) {
        return format!(
            "{quantity} was determined by {by}: {}{over_time}",
            format::estimate(*value, expanded, k, unit)
        );
    }
    let why = fields::no_interval(estimate, reader).unwrap_or_else(|| figures::no_interval(None, reader));
    format!(
        "{quantity} was {}{over_time}, by {by}; no interval can be stated: {why}",
        with_unit(&shown(*value), unit)
    )
}

fn scatter_only(estimate: &Estimate) -> String {
    let without_accuracy = estimate.contributions.iter().filter(|one| !one.states_accuracy);
    let ids: Vec<&str> = without_accuracy.map(|one| one.instrument.as_str()).take(MAX_OF_ONE_KIND).collect();
    format!(
        "no accuracy is stated for {} by {}: the interval holds scatter, and no systematic error",
        estimate.quantity,
        ids.join(", ")
    )
}

fn instruments_differ(estimate: &Estimate) -> Option<String> {
    let between = estimate.heterogeneity.as_ref()?;
    Some(format!(
        "the instruments differ in {} by more than their uncertainties explain (Q = {} with {} degrees of freedom, {}){}",
        estimate.quantity,
        significant(between.q, 3),
        between.degrees_of_freedom,
        format::p_value(between.p_value),
        if estimate.degrees_of_freedom.is_some() { ", which widens the interval" } else { "" }
    ))
}

fn incompatible(estimate: &Estimate) -> String {
    let ids: Vec<&str> =
        estimate.contributions.iter().filter(|one| !one.agrees).map(|one| one.instrument.as_str()).collect();
    format!("not compatible with the estimate of {}: {}", estimate.quantity, ids.join(", "))
}

fn calculated(derived: &DerivedFinding, reader: Reader<'_>) -> String {
    let Some(result) = &derived.result else {
        let why = fields::refused(derived, reader);
        return format!("{} could not be calculated: {why}", derived.quantity);
    };
    let value =
        format::estimate(result.value, result.expanded_uncertainty, result.coverage_factor, &derived.unit);
    format!("{} = {} is {value}", derived.quantity, derived.expression)
}

fn curved(derived: &DerivedFinding) -> Option<String> {
    let (lower, upper) = derived.result.as_ref()?.monte_carlo.interval;
    let ends = format!("{} to {}", significant(lower, 5), significant(upper, 5));
    Some(format!(
        "the formula of {} is curved there, so its uncertainty is that of Monte Carlo: 95 % lie within {}",
        derived.quantity,
        with_unit(&ends, &derived.unit)
    ))
}

fn more(list: ShortenedList, count: usize) -> String {
    match list {
        ShortenedList::SilentInstruments => format!("{count} more instruments are silent"),
        ShortenedList::Departures => format!("{count} further departures are not listed"),
        ShortenedList::Undetermined => format!("{count} more quantities could not be determined"),
        ShortenedList::Estimates => format!("{count} more quantities were determined"),
        ShortenedList::Rules => format!("{count} more rules excluded readings"),
        ShortenedList::FailedSteps => format!("{count} more steps did not complete"),
    }
}
