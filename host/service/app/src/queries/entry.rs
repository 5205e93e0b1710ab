//! The ledger entries of an inquiry, parsed.

use inquisitor_values::InquiryId;
use serde::Deserialize;

pub(crate) const CONCLUDED: &str = "inquiry-concluded";
const ABORTED: &str = "inquiry-aborted";
/// Kind of the entry for the result of one attempt at a step.
pub const RECORDED: &str = "step-recorded";
/// The kind of the entry that summarizes the results of many rounds.
pub const ROUNDS: &str = "rounds-recorded";
/// Kind of the entry that records an interim finding.
pub(crate) const UPDATED: &str = "finding-updated";

/// The fields of a ledger entry that queries and event streams use.
#[derive(Debug, Deserialize)]
pub struct Entry {
    /// Its position in the ledger.
    pub index: u64,
    /// Its kind, such as [`RECORDED`].
    pub kind: String,
    /// When it was made.
    pub time: String,
    /// The fields that depend on its kind.
    pub body: Body,
}

impl Entry {
    /// Whether this entry ends the inquiry.
    pub fn is_end(&self) -> bool {
        self.kind == CONCLUDED || self.kind == ABORTED
    }
}

/// The union of the fields of all kinds of entries. Each kind sets only some of the fields.
#[derive(Debug, Deserialize)]
pub struct Body {
    /// The position of the step in the plan.
    pub step: Option<usize>,
    /// The attempt, from 1.
    pub attempt: Option<u32>,
    /// The round, in continuous inquiries.
    pub round: Option<u32>,
    /// `completed`, `skipped`, or the name of a failure.
    pub outcome: Option<String>,
    /// Whether the step gets no further attempt.
    #[serde(rename = "final")]
    pub is_final: Option<bool>,
    /// A count whose meaning depends on the entry's kind: the number of readings, of summarized round
    /// entries, or of access decisions.
    pub count: Option<u64>,
    /// The host that holds the lease.
    pub executor: Option<String>,
    /// The verdict of a finding.
    pub verdict: Option<String>,
    /// SHA-256 of a finding.
    pub finding: Option<String>,
    /// The reason of an abort, a refusal, an acknowledgement or a pause.
    pub reason: Option<String>,
    /// The action that was asked for.
    pub action: Option<String>,
    /// Whether that action was allowed.
    pub allowed: Option<bool>,
    /// The id of an alarm.
    pub alarm: Option<u64>,
    /// The id of a pause.
    pub pause: Option<u64>,
    /// The name of the period that was closed.
    pub period: Option<String>,
    /// The inquiry that this one takes over from.
    pub predecessor: Option<InquiryId>,
    /// The inquiry that takes over from this one.
    pub successor: Option<InquiryId>,
}
