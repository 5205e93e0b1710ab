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
