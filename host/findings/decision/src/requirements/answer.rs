//! Sums up the subjects of a requirement. This needs no readings, so the subjects may have been judged one after another.

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Requirement;
use inquisitor_model::finding::{
    Decision, PointCheck, RecordFinding, Remark, RequirementFinding, SubjectFinding,
};

use super::advice::{self, SubjectAdvice};
use super::remarks::{self, RecordNotes};

/// The results of all requirements.
#[derive(Default)]
pub(crate) struct Answers {
    pub(crate) findings: Vec<RequirementFinding>,
    /// Remarks about the records.
    pub(crate) remarks: Vec<Remark>,
    /// The decisions at the points of a sweep, each with the index of its point.
    pub(crate) checks: Vec<(usize, PointCheck)>,
}

impl Answers {
    /// `answers` has one for each requirement of the plan, in its order.
    pub(crate) fn of(plan: &Plan, answers: Vec<Answer>) -> Self {
        let mut all = Self::default();
        for (asked, Answer { mut finding, over_time, checks }) in plan.requirements.iter().zip(answers) {
            if let Some(over_time) = over_time {
                let mut own = over_time.sum_up(plan, asked, &mut finding);
                own.retain(|own| !all.remarks.iter().any(|known| remarks::is_same(known, own)));
                all.remarks.extend(own);
            }
            all.findings.push(finding);
            all.checks.extend(checks);
        }
        all
    }
}

/// The result of one requirement, before its subjects are summed up.
pub(crate) struct Answer {
    /// The finding without the subjects of `over_time`.
    pub(crate) finding: RequirementFinding,
    /// `None` if the requirement is not judged over time. The finding is then complete.
    pub(super) over_time: Option<OverTime>,
    pub(super) checks: Vec<(usize, PointCheck)>,
}

impl Answer {
    /// Adds the subjects that another part has judged for the same requirement.
    pub(crate) fn join(&mut self, other: Self) {
        if let (Some(own), Some(other)) = (&mut self.over_time, other.over_time) {
            own.subjects.extend(other.subjects);
        }
    }
}

/// The subjects whose courses were followed.
pub(super) struct OverTime {
    pub(super) subjects: Vec<SubjectAnswer>,
    /// A remark on the readings outside the requirement's period.
    pub(super) outside: Option<Remark>,
    /// Whether a device was not set. No change of the requirement mends that, so there is no advice.
    pub(super) has_failed_setting: bool,
}

pub(super) struct SubjectAnswer {
    /// The subject's position among those of all parts, if a range is judged in parts.
    pub(super) rank: Option<usize>,
    pub(super) finding: SubjectFinding,
    pub(super) records: Vec<RecordFinding>,
    pub(super) notes: Vec<RecordNotes>,
    pub(super) advice: SubjectAdvice,
}

impl OverTime {
    /// Completes the finding, and returns the remarks on it.
    fn sum_up(mut self, plan: &Plan, asked: &Requirement, finding: &mut RequirementFinding) -> Vec<Remark> {
        self.subjects.sort_by_key(|subject| subject.rank);
        let refused = std::mem::take(&mut finding.subjects);
        let mut notes = Vec::new();
        let mut advice = Vec::new();
        for subject in self.subjects {
            finding.subjects.push(subject.finding);
            finding.records.extend(subject.records);
            notes.extend(subject.notes);
            advice.push(subject.advice);
        }
        finding.subjects.extend(refused);
        finding.decision = finding.subjects.iter().map(|subject| subject.decision).max().unwrap_or_default();
        if finding.decision == Decision::Undecided && !self.has_failed_setting {
            finding.advice_details = advice::of(plan, &advice);
        }
        self.outside.into_iter().chain(remarks::of(plan, asked, finding, &notes)).collect()
    }
}
