//! The errors of exporting a bundle.

use inquisitor_conductor::ConductorError;
use inquisitor_journal::JournalError;

use crate::archive::ArchiveError;

pub(super) type Result<T> = std::result::Result<T, ExportError>;

/// The reason why a bundle could not be exported.
#[derive(Debug, thiserror::Error)]
pub enum ExportError {
    /// The inquiry is running, or was aborted.
    #[error(
        "the inquiry has no final finding; export it once it has concluded, or name one of its closed periods"
    )]
    NoFinding,
    /// The finding or its plan was removed, by retention or on request.
    #[error("the finding was removed; the ledger keeps only its digest")]
    Removed,
    /// The bundle was requested as an attachment to a PDF report, but there is no such report.
    #[error(
        "there is no PDF report to carry the bundle; ask for a tar file, or add {{ type: compliance_report, format: pdf }} to reporting.artifacts"
    )]
    NoPdf,
    /// The operator's time-stamping authority did not return a valid time stamp.
    #[error("the authority of TIMESTAMP_URL gave no time stamp: {0}")]
    NoStamp(String),
    /// The bundle is too large, or cannot be written.
    #[error(transparent)]
    Archive(#[from] ArchiveError),
    /// A blob cannot be read.
    #[error(transparent)]
    Journal(#[from] JournalError),
    /// The state cannot be read.
    #[error(transparent)]
    Conductor(#[from] ConductorError),
    /// The stored data are corrupt.
    #[error("the stored data cannot be read: {0}")]
    Damaged(String),
}

macro_rules! damaged_if {
    ($($error:ty),*) => {$(
        impl From<$error> for ExportError {
            fn from(error: $error) -> Self {
                Self::Damaged(error.to_string())
            }
        }
    )*};
}
damaged_if!(serde_json::Error, std::io::Error, inquisitor_ledger::LedgerError, tokio::task::JoinError);
