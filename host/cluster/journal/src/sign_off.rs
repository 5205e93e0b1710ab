//! The electronic signatures that people put on reports.
//!
//! The conductor stores these types in postcard, so any change of their fields needs a new data format.

use inquisitor_model::alarm::Signature;
use inquisitor_values::Digest;
use serde::{Deserialize, Serialize};

/// A person's signature on one report.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignOff {
    /// The index of its ledger entry, which the conductor assigns.
    pub id: u64,
    /// The report.
    pub report: SignedReport,
    /// What the person states by signing.
    pub meaning: Meaning,
    /// The person and the time. The reason is a comment, and may be empty.
    pub signature: Signature,
}

/// A report that is signed, or about to be signed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignedReport {
    /// What the report covers.
    pub of: Covered,
    /// The name of its file, such as `compliance_report.pdf`.
    pub name: String,
    /// The SHA-256 of its bytes.
    pub digest: Digest,
}

/// What a report covers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Covered {
    /// A concluded inquiry.
    Inquiry(inquisitor_values::InquiryId),
    /// The closed period with this name.
    Period(String),
    /// A range of time, in words.
    Range(String),
}

impl SignedReport {
    /// Returns the blob that the signature keeps. Only the report of a range is stored nowhere else.
    pub fn blob(&self) -> Option<&Digest> {
        match self.of {
            Covered::Range(_) => Some(&self.digest),
            Covered::Inquiry(_) | Covered::Period(_) => None,
        }
    }
}

/// What a person states by signing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Meaning {
    /// The person has reviewed the report.
    Reviewed,
    /// The person approves the report.
    Approved,
    /// The person has made the daily check of minimum and maximum. Only the person's session vouches for this.
    Checked,
}

impl Meaning {
    /// The name that the API and the ledger use.
    pub fn name(self) -> &'static str {
        match self {
            Self::Reviewed => "reviewed",
            Self::Approved => "approved",
            Self::Checked => "checked",
        }
    }
}
