//! The points of a sweep, as the terminal, the reports and the pages show them.

pub(crate) mod numbers;
mod table;

use inquisitor_model::finding::{
    Decision, DerivedFinding, Finding, PointCheck, PointFinding, RequirementFinding,
};
use inquisitor_model::format;

pub use self::table::{PointColumn, PointRow, PointTable};

/// Returns whether a requirement has a decision for each point of a sweep. Times and durations mean nothing
/// for such a requirement.
pub fn is_judged_by_point(finding: &Finding, asked: &RequirementFinding) -> bool {
    checks(finding, asked).next().is_some()
}

/// Returns each decision of a requirement with its point, in the order of the points.
pub(crate) fn checks<'a>(
    finding: &'a Finding,
    asked: &'a RequirementFinding,
) -> impl Iterator<Item = (&'a PointFinding, &'a PointCheck)> {
    let all = finding.points.iter().flat_map(|point| point.checks.iter().map(move |check| (point, check)));
    all.filter(|(_, check)| check.requirement == asked.id)
}

/// Returns the derived quantities that the table of points does not show. The others have a value at each
/// point, and their mean over the sweep would mislead.
pub(crate) fn other_derived(finding: &Finding) -> impl Iterator<Item = &DerivedFinding> {
    let values = || finding.points.iter().flat_map(|point| &point.values);
    finding.derived.iter().filter(move |derived| values().all(|value| value.quantity != derived.quantity))
}

/// Returns the points of each phase.
pub(crate) fn phases(finding: &Finding) -> Vec<Vec<&PointFinding>> {
    finding.points.chunk_by(|a, b| a.phase == b.phase).map(|points| points.iter().collect()).collect()
}

/// Returns the one note for the tables of a phase. The longest note includes the others.
pub(crate) fn note_of(tables: &[PointTable]) -> Option<String> {
    tables.iter().filter_map(|table| table.note.clone()).max_by_key(String::len)
}

/// Returns the worst decision at a point, or `None` if no requirement applies to the point.
pub(crate) fn decision_at(point: &PointFinding) -> Option<Decision> {
    point.checks.iter().map(|check| check.decision).max()
}

/// Counts the decisions of one subject, such as `10 points, 1 does not conform, 2 undecided`.
pub(crate) fn tally(finding: &Finding, asked: &RequirementFinding, subject: &str) -> String {
    let all = checks(finding, asked).filter(|(_, check)| check.subject == subject).count();
    let mut parts = vec![format::counted(all, "point")];
    if let failing @ 1.. = count(finding, asked, subject, Decision::DoesNotConform) {
        parts.push(format::counted_as(failing, "does not conform", "do not conform"));
    }
    if let undecided @ 1.. = count(finding, asked, subject, Decision::Undecided) {
        parts.push(format!("{undecided} undecided"));
    }
    parts.join(", ")
}

/// Counts the points at which a subject does not conform, such as `2 points`. Returns `None` if there is none.
pub(crate) fn failing(finding: &Finding, asked: &RequirementFinding, subject: &str) -> Option<String> {
    match count(finding, asked, subject, Decision::DoesNotConform) {
        0 => None,
        failing => Some(format::counted(failing, "point")),
    }
}

fn count(finding: &Finding, asked: &RequirementFinding, subject: &str, decision: Decision) -> usize {
    checks(finding, asked).filter(|(_, check)| check.subject == subject && check.decision == decision).count()
}

/// Returns the items without repetitions, in the order of their first occurrence.
pub(crate) fn distinct<T: PartialEq>(items: impl IntoIterator<Item = T>) -> Vec<T> {
    let mut found = Vec::new();
    for item in items {
        if !found.contains(&item) {
            found.push(item);
        }
    }
    found
}

/// Returns the decision of one subject of a requirement at a point.
pub(crate) fn check_at<'a>(
    point: &'a PointFinding,
    requirement: &str,
    subject: &str,
) -> Option<&'a PointCheck> {
    point.checks.iter().find(|check| check.requirement == requirement && check.subject == subject)
}
