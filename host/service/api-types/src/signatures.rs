//! The signatures that people have put on reports.

use inquisitor_journal::sign_off::{Covered, Meaning, SignOff};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::time::Rfc3339;

/// A person's signature on a report.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReportSignature {
    /// The index of its ledger entry.
    pub id: u64,
    /// The id of the person's account.
    pub key: String,
    /// The name of the person.
    pub name: String,
    /// What the person stated.
    pub meaning: Meaning,
    /// The person's comment, which may be empty.
    pub comment: String,
    /// When the person signed (RFC 3339).
    #[schema(value_type = String)]
    pub at: Rfc3339,
    /// The name of the report's file.
    pub report: String,
    /// The SHA-256 of the report.
    pub digest: String,
    /// The closed period that the report covers; null for any other report.
    pub period: Option<String>,
    /// The range of time that the report covers, in words; null for any other report.
    pub range: Option<String>,
}

/// The signatures on the reports of an inquiry, its predecessors and its successors.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReportSignatures {
    /// The signatures, oldest first.
    pub items: Vec<ReportSignature>,
}

impl From<SignOff> for ReportSignature {
    fn from(SignOff { id, report, meaning, signature }: SignOff) -> Self {
        let (period, range) = match report.of {
            Covered::Inquiry(_) => (None, None),
            Covered::Period(name) => (Some(name), None),
            Covered::Range(words) => (None, Some(words)),
        };
        Self {
            id,
            key: signature.key,
            name: signature.name,
            meaning,
            comment: signature.reason,
            at: Rfc3339(signature.at),
            report: report.name,
            digest: report.digest.to_string(),
            period,
            range,
        }
    }
}
