//! `period: recorded`: each subject is judged over its own record.

use inquisitor_manifest::spec::{Extent, Requirement};

use super::course::Period;
use crate::answer::MAX_LISTED;
use crate::finding::RequirementFinding;
use crate::format::{elapsed, time};
use crate::trace::Trace;

/// The period of a subject with these records. An end that the requirement leaves open is that of the time which all
/// records cover.
pub(super) fn period<'t>(
    asked: &Requirement,
    whole: Period,
    records: impl Iterator<Item = &'t Trace>,
) -> Period {
    let common = records.map(|trace| trace.span).reduce(|a, b| (a.0.max(b.0), a.1.min(b.1)));
    let Some((first, last)) = common.filter(|_| asked.period == Extent::Recorded) else { return whole };
    let (from, until) = (asked.from.unwrap_or(first), asked.until.unwrap_or(last));
    if from <= until { Period { from, until, ..whole } } else { whole }
}

/// A sentence for each subject whose record starts late or ends early.
pub(crate) fn remarks(requirements: &[RequirementFinding]) -> Vec<String> {
    let mut remarks = Vec::new();
    for asked in requirements {
        remarks.extend(uncovered(asked).filter(|remark| !remarks.contains(remark)));
        for subject in &asked.subjects {
            let late = subject
                .from
                .map(|own| format!("starts {} late, at {}", elapsed(own.abs_diff(asked.from)), time(own)));
            let early = subject
                .until
                .map(|own| format!("ends {} early, at {}", elapsed(own.abs_diff(asked.until)), time(own)));
            let ends: Vec<String> = late.into_iter().chain(early).collect();
            let remark = format!("the record of {} {}", subject.subject, ends.join(", and "));
            if !ends.is_empty() && !remarks.contains(&remark) && remarks.len() < MAX_LISTED {
                remarks.push(remark);
            }
        }
    }
    remarks
}

/// A sentence about the longest time between the records that none of them covers.
fn uncovered(asked: &RequirementFinding) -> Option<String> {
    let own =
        asked.subjects.iter().map(|one| (one.from.unwrap_or(asked.from), one.until.unwrap_or(asked.until)));
    let mut periods: Vec<(i64, i64)> = own.collect();
    periods.sort_unstable();
    let mut covered = periods.first()?.1;
    let between = periods.into_iter().filter_map(|(from, until)| {
        let before = covered;
        covered = covered.max(until);
        (from > before).then_some((before, from))
    });
    let (from, until) = between.max_by_key(|(from, until)| from.abs_diff(*until))?;
    Some(format!(
        "no record covers the {} from {} to {}",
        elapsed(from.abs_diff(until)),
        time(from),
        time(until)
    ))
}
