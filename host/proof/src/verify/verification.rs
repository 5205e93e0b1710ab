//! The result of verifying a bundle.

use inquisitor_findings::finding::Verdict;
use serde::Serialize;

/// The result in a word.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Outcome {
    /// Everything was checked, and agrees.
    Agrees,
    /// Nothing differs, but something could not be checked.
    Incomplete,
    /// Something differs.
    #[default]
    Differs,
}

/// What a bundle says it is about.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Subject {
    /// Id of the inquiry.
    pub inquiry: String,
    /// The name in its manifest.
    pub name: String,
    /// The name of the period, if the finding is that of a period.
    pub period: Option<String>,
    /// The verdict of the finding.
    pub verdict: Verdict,
    /// The finding's first reason for it.
    pub reason: Option<String>,
    /// When the ledger recorded the finding (RFC 3339).
    pub recorded: String,
}

/// A member that is not as it should be.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Difference {
    /// Its path in the bundle.
    pub member: String,
    /// How it differs.
    pub message: String,
}

impl Difference {
    pub(super) fn new(member: impl Into<String>, message: impl std::fmt::Display) -> Self {
        Self { member: member.into(), message: message.to_string() }
    }
}

/// What was proved and what was not. All texts may hold words of the bundle.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize)]
pub struct Verification {
    /// The result in a word.
    pub outcome: Outcome,
    /// `None` if the bundle is too damaged to tell.
    pub subject: Option<Subject>,
    /// The verifier key that the bundle names as its signer.
    pub signer: Option<String>,
    /// The differences in the order in which they were found.
    pub differences: Vec<Difference>,
    /// What could not be checked, and why.
    pub gaps: Vec<String>,
    /// What was proved. Empty if something differs.
    pub proved: Vec<String>,
    /// What this bundle cannot prove, although it is whole.
    pub not_proved: Vec<String>,
}
