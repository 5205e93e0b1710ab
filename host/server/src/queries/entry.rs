//! The ledger entries of an inquiry, parsed.

use serde::Deserialize;

pub(crate) const CONCLUDED: &str = "inquiry-concluded";
const ABORTED: &str = "inquiry-aborted";
/// Kind of the entry for the result of one attempt at a step.
pub(crate) const RECORDED: &str = "step-recorded";
/// Kind of the entry that stands for the results of many rounds.
pub(crate) const ROUNDS: &str = "rounds-recorded";
/// Kind of the entry that keeps an interim finding.
pub(crate) const UPDATED: &str = "finding-updated";

/// The fields of a ledger entry that queries and event streams use.
#[derive(Debug, Deserialize)]
pub(crate) struct Entry {
    pub(crate) index: u64,
    pub(crate) kind: String,
    pub(crate) time: String,
    pub(crate) body: Body,
}

impl Entry {
    /// Whether this entry ends the inquiry.
    pub(crate) fn is_end(&self) -> bool {
        self.kind == CONCLUDED || self.kind == ABORTED
    }
}

#[derive(Debug, Deserialize)]
pub(crate) struct Body {
    pub(crate) step: Option<usize>,
    pub(crate) attempt: Option<u32>,
    pub(crate) round: Option<u32>,
    pub(crate) outcome: Option<String>,
    #[serde(rename = "final")]
    pub(crate) is_final: Option<bool>,
    /// Depends on the kind: readings, entries of many rounds, or decisions.
    pub(crate) count: Option<u64>,
    pub(crate) executor: Option<String>,
    pub(crate) verdict: Option<String>,
    pub(crate) finding: Option<String>,
    pub(crate) reason: Option<String>,
    pub(crate) action: Option<String>,
    pub(crate) allowed: Option<bool>,
    pub(crate) alarm: Option<u64>,
    pub(crate) pause: Option<u64>,
    pub(crate) period: Option<String>,
    pub(crate) predecessor: Option<String>,
    pub(crate) successor: Option<String>,
}
