//! The ledger entries that a bundle holds, with the fields that a proof needs.

use inquisitor_ledger::Entry;
use inquisitor_values::{Digest, InquiryId, Timestamp};
use serde::Deserialize;
use serde_json::json;

use crate::layout::Attempt;

/// The content of a ledger entry.
#[derive(Debug, Deserialize)]
#[serde(tag = "kind", content = "body", rename_all = "kebab-case")]
pub(crate) enum Said {
    InquirySubmitted(Submitted),
    StepRecorded(Recorded),
    RoundsRecorded {
        first: u64,
        count: u64,
        root: String,
        #[serde(flatten)]
        committed: Option<Committed>,
    },
    InquiryConcluded(Concluded),
    PeriodClosed(Closed),
    ReportSigned(Signed),
}

impl Said {
    /// Parses a ledger entry. Returns `None` if the entry is of a kind that bundles do not contain.
    pub(crate) fn of(entry: &Entry) -> Option<Self> {
        serde_json::from_value(json!({ "kind": entry.kind, "body": entry.body })).ok()
    }
}

#[derive(Debug, Deserialize)]
pub(crate) struct Submitted {
    pub(crate) manifest: String,
    pub(crate) plan: String,
    pub(crate) predecessor: Option<InquiryId>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct Recorded {
    #[serde(flatten)]
    pub(crate) attempt: Attempt,
    pub(crate) record: String,
    #[serde(rename = "final")]
    pub(crate) is_final: bool,
}

/// The commitments for the readings of some rounds, in an inquiry with periods. A commitment is a digest of
/// readings that the ledger records as they arrive.
#[derive(Debug, Deserialize)]
pub(crate) struct Committed {
    /// The number of the batch. Each inquiry counts from 0.
    pub(crate) batch: u64,
    /// One commitment for each period. Each consists of the time of the first reading, the time of the last
    /// reading, and the digest of the readings.
    pub(crate) commitments: Vec<(String, String, String)>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct Concluded {
    pub(crate) finding: String,
    pub(crate) artifacts: Vec<Artifact>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct Closed {
    #[serde(flatten)]
    pub(crate) concluded: Concluded,
    pub(crate) period: String,
    pub(crate) from: String,
    pub(crate) until: String,
    pub(crate) judged_by: String,
    pub(crate) readings: String,
}

/// The content of [`RANGE`](crate::layout::RANGE).
#[derive(Debug, Deserialize)]
pub(crate) struct StatedRange {
    #[serde(flatten)]
    pub(crate) closed: Closed,
    /// When the finding was drawn (RFC 3339).
    pub(crate) time: String,
}

/// A person's signature on a report.
#[derive(Debug, Deserialize)]
pub(crate) struct Signed {
    pub(crate) name: String,
    pub(crate) meaning: String,
    /// The person's comment.
    pub(crate) reason: String,
    /// The name of the report's file.
    pub(crate) report: String,
    pub(crate) digest: Digest,
}

#[derive(Debug, Deserialize)]
pub(crate) struct Artifact {
    pub(crate) name: String,
    pub(crate) digest: Digest,
}

/// When an entry was made.
pub(crate) fn time(entry: &Entry) -> Timestamp {
    parse_time(&entry.time)
}

pub(crate) fn parse_time(rfc3339: &str) -> Timestamp {
    let time = rfc3339.parse::<jiff::Timestamp>().ok();
    time.and_then(Timestamp::from_jiff).unwrap_or(Timestamp::MAX)
}
