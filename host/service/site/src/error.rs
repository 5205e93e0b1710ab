//! The errors of a site's log.

use inquisitor_conductor::ConductorError;
use inquisitor_engine::EngineError;
use inquisitor_journal::{JournalError, Refusal};
use inquisitor_log::BlockError;

/// Why a site's log cannot be read or written now.
#[derive(Debug, thiserror::Error)]
pub enum LogError {
    /// The state cannot be read.
    #[error(transparent)]
    Conductor(#[from] ConductorError),
    /// A change cannot be committed, or a blob cannot be read.
    #[error(transparent)]
    Journal(#[from] JournalError),
    /// A change was refused.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// Rounds cannot be encoded or decoded.
    #[error(transparent)]
    Block(#[from] BlockError),
    /// The rounds of an earlier release cannot be read.
    #[error(transparent)]
    Engine(#[from] EngineError),
    /// A file cannot be used, or a thread has failed.
    #[error(transparent)]
    Io(#[from] std::io::Error),
}
