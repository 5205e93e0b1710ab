//! Sorts the sentences of a finding: the short verdicts, the other answers, and the reasons that nothing else shows.

use std::cmp::Reverse;

use inquisitor_findings::answer;
use inquisitor_findings::finding::{Decision, Finding, RequirementFinding, Verdict};

/// The requirements, the worst answers first.
pub(crate) fn worst_first(finding: &Finding) -> Vec<&RequirementFinding> {
    let mut all: Vec<&RequirementFinding> = finding.requirements.iter().collect();
    all.sort_by_key(|asked| Reverse(asked.decision));
    all
}

/// The short verdict of each requirement, the worst first. Of several, each begins with its id.
pub(crate) fn headlines(finding: &Finding) -> Vec<(Decision, String)> {
    let headline =
        |asked: &RequirementFinding| (asked.decision, prefix(finding, asked) + &answer::short(asked));
    worst_first(finding).into_iter().map(headline).collect()
}

/// What tells a requirement from the others, if there are others.
pub(crate) fn prefix(finding: &Finding, asked: &RequirementFinding) -> String {
    if finding.requirements.len() > 1 { format!("{}: ", asked.id) } else { String::new() }
}

/// The answers that are not those of requirements: silent instruments, missing readings and the belief.
pub(crate) fn other_answers(finding: &Finding) -> Vec<&String> {
    let answers = match answer::answers(finding) {
        // Nothing was asked and nothing was measured, so the reasons are the answer.
        [] if finding.verdict != Verdict::Measured => return finding.reasons.iter().collect(),
        answers => answers,
    };
    let (asked, believed) =
        answers.split_at(answers.len().saturating_sub(usize::from(finding.belief.is_some())));
    asked[..asked.len().saturating_sub(finding.requirements.len())].iter().chain(believed).collect()
}

/// The reasons that are neither answers, advice nor remarks. The estimate of a quantity with a requirement is left out too,
/// because the requirement has figures of its own.
pub(crate) fn other_reasons(finding: &Finding) -> Vec<&String> {
    let asked = || finding.requirements.iter();
    let advice: Vec<String> =
        asked().flat_map(|asked| asked.advice.iter().map(|one| answer::advice(asked, one))).collect();
    let of_estimates: Vec<String> = asked()
        .flat_map(|asked| [format!("{} was ", asked.quantity), format!("the course of {} ", asked.quantity)])
        .collect();
    let is_shown = |reason: &String| {
        advice.contains(reason)
            || finding.remarks.contains(reason)
            || of_estimates.iter().any(|beginning| reason.starts_with(beginning))
    };
    finding.reasons[answer::answers(finding).len()..].iter().filter(|reason| !is_shown(reason)).collect()
}
