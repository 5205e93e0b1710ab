//! The result of verifying a bundle.

use inquisitor_model::finding::Verdict;
use inquisitor_model::format::counted;
use inquisitor_values::InquiryId;
use serde::Serialize;

/// The overall outcome of a verification.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Outcome {
    /// All checks passed, so the bundle's data support the finding.
    Agrees,
    /// At least one check could not be made.
    Incomplete,
    /// At least one check found a difference.
    #[default]
    Differs,
}

/// The inquiry and finding that a bundle claims to be about.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Subject {
    /// Id of the inquiry.
    pub inquiry: InquiryId,
    /// The name that the inquiry's manifest gives.
    pub name: String,
    /// The name of the period, if the finding covers a period.
    pub period: Option<String>,
    /// The verdict of the finding.
    pub verdict: Verdict,
    /// The verdict that this program computes, if it could compute one.
    pub verdict_now: Option<Verdict>,
    /// The first reason for the verdict. If this program recomputed the finding, the reason uses this
    /// program's wording instead of the bundle's.
    pub reason: Option<String>,
    /// When the ledger recorded the finding (RFC 3339).
    pub recorded: String,
}

/// A member of the bundle that failed a check.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Difference {
    /// The path of the bundle member that differs.
    pub member: String,
    /// A description of the difference.
    pub message: String,
}

impl Difference {
    pub(super) fn new(member: impl Into<String>, message: impl std::fmt::Display) -> Self {
        Self { member: member.into(), message: message.to_string() }
    }
}

/// What was proved and what was not. Any of the texts may contain untrusted text from the bundle.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize)]
pub struct Verification {
    /// The overall outcome.
    pub outcome: Outcome,
    /// The subject of the bundle, or `None` if the bundle is too damaged to tell.
    pub subject: Option<Subject>,
    /// The verifier key that the bundle names as its signer.
    pub signer: Option<String>,
    /// Whether `signer` is the key that the auditor gave.
    pub is_signer_given: bool,
    /// The limits that the inquiry checked, and every setting that relaxes them.
    pub question: Vec<String>,
    /// The value of each of the manifest's inputs, such as a serial number.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub given: Vec<String>,
    /// The points of each sweep.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub points: Vec<String>,
    /// The calibration certificate of each instrument, followed by its references and their certificates.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub chain: Vec<String>,
    /// Each source, and each file with its digest.
    pub inputs: Vec<String>,
    /// Each plugin, with its origin and its digest.
    pub plugins: Vec<String>,
    /// All parameters of the instruments and their sources.
    pub settings: Vec<String>,
    /// The lowest and highest readings of each instrument.
    pub readings: Vec<String>,
    /// Descriptions of everything that changed, created or omitted a measured value. `None` if the finding
    /// was not recomputed.
    pub changes: Option<Vec<String>>,
    /// Each report with its digest.
    pub reports: Vec<String>,
    /// The signatures that people have put on the reports.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub signatures: Vec<String>,
    /// The differences in the order in which they were found.
    pub differences: Vec<Difference>,
    /// The checks that could not be made, each with the reason.
    pub gaps: Vec<String>,
    /// The statements that the verification proved. The list is empty if there is any difference.
    pub proved: Vec<String>,
    /// The claims that this bundle cannot prove, even though it is intact.
    pub not_proved: Vec<String>,
}

impl Verification {
    /// Returns a one-line summary of the result.
    pub fn headline(&self) -> String {
        let word = format!("{:?}", self.outcome).to_uppercase();
        match (self.outcome, &self.subject) {
            (_, Some(Subject { verdict, verdict_now: Some(now), .. })) if verdict != now => {
                format!("{word}: the bundle says {verdict}, but its readings give {now} under today's rules.")
            }
            (Outcome::Agrees, Some(Subject { verdict, .. })) => {
                match self.changes.as_ref().map_or(0, Vec::len) {
                    0 => format!("{word}: {verdict} follows from these inputs."),
                    count => format!(
                        "{word}: {verdict} follows from these inputs, with the {} above.",
                        counted(count, "change")
                    ),
                }
            }
            (Outcome::Agrees, None) => format!("{word}: this is the report that was signed."),
            (Outcome::Differs, _) => format!("{word}: do not rely on this bundle."),
            _ => format!("{word}: this program cannot check all of the bundle."),
        }
    }

    /// Returns the facts about the bundle, grouped under a label for each kind of fact.
    pub fn facts(&self) -> Vec<(&'static str, Vec<String>)> {
        let of = |line: fn(&Subject) -> Option<String>| Vec::from_iter(self.subject.as_ref().and_then(line));
        let claims = if self.outcome == Outcome::Agrees { "" } else { "claims " };
        let answer =
            self.subject.iter().flat_map(|Subject { verdict, verdict_now, recorded, reason, .. }| {
                let whose = if verdict_now.is_some_and(|now| now != *verdict) { "but: " } else { "" };
                let time = recorded.get(..19).unwrap_or(recorded).replace('T', " ");
                [
                    Some(format!("{claims}{verdict}, recorded {time}Z")),
                    reason.as_ref().map(|reason| format!("{whose}{reason}")),
                ]
            });
        let whose = if self.is_signer_given { "the key that you gave" } else { "the bundle's own key" };
        let changes = self
            .changes
            .clone()
            .map(|all| if all.is_empty() { vec!["none, apart from the settings".to_owned()] } else { all });
        filled([
            ("inquiry", of(|subject| Some(format!("{} ({})", subject.name, subject.inquiry)))),
            ("period", of(|subject| subject.period.clone())),
            ("given", self.given.clone()),
            ("question", self.question.clone()),
            ("finding", answer.flatten().collect()),
            ("signer", Vec::from_iter(self.signer.iter().map(|signer| format!("{signer} ({whose})")))),
            ("inputs", self.inputs.clone()),
            ("plugins", self.plugins.clone()),
            ("settings", self.settings.clone()),
            ("points", self.points.clone()),
            ("chain", self.chain.clone()),
            ("reports", self.reports.clone()),
            ("signed", self.signatures.clone()),
            ("readings", self.readings.clone()),
            ("changes", changes.unwrap_or_default()),
        ])
    }

    /// Returns the details of the result, as sections that each have a title and a list of lines.
    pub fn sections(&self) -> Vec<(&'static str, Vec<String>)> {
        filled([
            (
                "Differences",
                self.differences.iter().map(|one| format!("{}: {}", one.member, one.message)).collect(),
            ),
            ("Not checked", self.gaps.clone()),
            ("Proved", self.proved.clone()),
            ("Not proved", self.not_proved.clone()),
        ])
    }
}

fn filled<const N: usize>(all: [(&'static str, Vec<String>); N]) -> Vec<(&'static str, Vec<String>)> {
    all.into_iter().filter(|(_, lines)| !lines.is_empty()).collect()
}
