//! The answer to a requirement as a sentence that can be quoted, with its decision rule and risk.

use crate::finding::{Decision, Finding, RequirementFinding, SubjectFinding};
use crate::format::{plain, significant, time, with_unit};

/// Sentences of one kind that are given one by one; the rest are counted.
pub(crate) const MAX_LISTED: usize = 20;

/// Subjects that a sentence names; the others are counted.
const MAX_NAMED: usize = 5;
/// Subjects for which a sentence gives the reason.
const MAX_TOLD: usize = 3;
/// Digits that show a limit as it was written. More would come from converting the unit.
pub(crate) const LIMIT_DIGITS: u8 = 12;

/// The leading reasons of a finding: silent instruments, then the answers to what was asked. The other reasons say what
/// the answer rests on.
pub fn answers(finding: &Finding) -> &[String] {
    let reasons = &finding.reasons;
    let first = finding.requirements.first().map(sentence);
    let first = first.and_then(|first| reasons.iter().position(|reason| *reason == first));
    // Silent instruments beyond the listed ones share one sentence.
    let before = first.unwrap_or_else(|| finding.silent.len().min(MAX_LISTED + 1));
    let asked = finding.requirements.len() + usize::from(finding.belief.is_some());
    &reasons[..(before + asked).min(reasons.len())]
}

/// The answer in one sentence.
pub fn sentence(finding: &RequirementFinding) -> String {
    let limits = limits(finding);
    let quantity = &finding.quantity;
    let period = period(finding);
    match finding.decision {
        Decision::Conforms => {
            let all: Vec<&SubjectFinding> = finding.subjects.iter().collect();
            let although = why(&all).replacen(": ", ", although ", 1);
            format!(
                "{quantity} conforms to {limits} {}{period}{although}{}",
                named(finding, &all),
                rule(finding)
            )
        }
        Decision::DoesNotConform => {
            let against = of(finding, Decision::DoesNotConform);
            format!(
                "{quantity} does not conform to {limits} {}{period}{}{}",
                named(finding, &against),
                why(&against),
                rule(finding)
            )
        }
        Decision::Undecided => {
            let open = of(finding, Decision::Undecided);
            format!(
                "it is undecided whether {quantity} conformed to {limits} {}{period}{}{}",
                named(finding, &open),
                why(&open),
                rule(finding)
            )
        }
    }
}

/// All reasons of a single subject, or the first reason of each of several.
fn why(subjects: &[&SubjectFinding]) -> String {
    let reasons = match subjects {
        [only] => only.reasons.clone(),
        several => {
            let first = |subject: &&SubjectFinding| {
                Some(format!("{}: {}", subject.subject, subject.reasons.first()?))
            };
            several.iter().filter_map(first).take(MAX_TOLD).collect()
        }
    };
    if reasons.is_empty() { String::new() } else { format!(": {}", reasons.join("; ")) }
}

/// `2 to 8 °C`, `at least 2 °C`.
pub fn limits(finding: &RequirementFinding) -> String {
    let value = |value: f64| significant(value, LIMIT_DIGITS);
    let range = match (finding.min, finding.max) {
        (Some(min), Some(max)) => format!("{} to {}", value(min), value(max)),
        (Some(min), None) => format!("at least {}", value(min)),
        (None, Some(max)) => format!("at most {}", value(max)),
        (None, None) => "any value".to_owned(),
    };
    with_unit(&range, &finding.unit)
}

/// The unit of differences: kelvin for degrees Celsius.
pub fn difference_unit(code: &str) -> &str {
    if code == "Cel" { "K" } else { code }
}

/// `guard band 0.28 K; risk of a false statement at most 5 % for each instrument`.
pub fn rule_in_words(finding: &RequirementFinding) -> String {
    let Some(risk) = finding.risk else {
        return "simple acceptance: the readings are taken as they are, and the risk of a false statement is up to 50 % near a \
                limit"
            .to_owned();
    };
    let guard = finding.subjects.iter().filter_map(|subject| subject.guard_band).reduce(f64::max);
    let band = guard.map(|guard| {
        format!("guard band {}; ", with_unit(&significant(guard, 2), difference_unit(&finding.unit)))
    });
    let each = if finding.subjects.len() > 1 { " for each instrument" } else { "" };
    format!("{}risk of a false statement at most {} %{each}", band.unwrap_or_default(), plain(100.0 * risk))
}

fn rule(finding: &RequirementFinding) -> String {
    format!(" ({})", rule_in_words(finding))
}

fn period(finding: &RequirementFinding) -> String {
    if finding.until == 0 {
        // Without readings there is no period.
        return String::new();
    }
    if finding.from == finding.until {
        return format!(" at {}", time(finding.from));
    }
    let is_shorter = |subject: &SubjectFinding| subject.from.or(subject.until).is_some();
    let own = if finding.subjects.iter().any(is_shorter) { ", as far as recorded" } else { "" };
    format!(" from {} to {}{own}", time(finding.from), time(finding.until))
}

fn of(finding: &RequirementFinding, decision: Decision) -> Vec<&SubjectFinding> {
    finding.subjects.iter().filter(|subject| subject.decision == decision).collect()
}

fn named(finding: &RequirementFinding, subjects: &[&SubjectFinding]) -> String {
    let listed = finding.instruments.as_slice();
    if subjects.is_empty() {
        return "as no instrument measured it".to_owned();
    }
    if let [only] = subjects
        && only.subject == "consensus"
    {
        return match listed {
            [] => "by consensus of the instruments".to_owned(),
            listed => format!("by consensus of {}", names(listed.iter().map(String::as_str))),
        };
    }
    format!("at {}", names(subjects.iter().map(|subject| subject.subject.as_str())))
}

/// The first names of a list; the others are counted.
fn names<'a>(all: impl ExactSizeIterator<Item = &'a str>) -> String {
    let more = all.len().saturating_sub(MAX_NAMED);
    let named: Vec<&str> = all.take(MAX_NAMED).collect();
    let more = if more > 0 { format!(" and {more} more") } else { String::new() };
    format!("{}{more}", named.join(", "))
}
