//! What can go wrong with the conductor's storage and Raft.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use inquisitor_journal::JournalError;
use inquisitor_ledger::{LedgerError, ProofError};
use openraft::{AnyError, StorageIOError};

/// The result of most functions in this crate.
pub(crate) type Result<T, E = ConductorError> = std::result::Result<T, E>;

/// An error of the conductor. Its message says what went wrong, where, and what to do.
#[derive(Debug, thiserror::Error)]
pub enum ConductorError {
    /// Another process has the directory.
    #[error("the data directory {} is held by another process; stop that one, or give this one a directory of its own", dir.display())]
    InUse {
        /// The directory.
        dir: PathBuf,
    },
    /// The directory holds something else.
    #[error("the directory {} cannot be used: {problem}", dir.display())]
    NotOurs {
        /// The directory.
        dir: PathBuf,
        /// What is there or is missing, and what to do.
        problem: String,
    },

    /// Data were written by a newer program.
    #[error(
        "{what} has format {found}, this program reads up to format {supported}; run the newer program that wrote it"
    )]
    NewerFormat {
        /// The data that have the newer format.
        what: String,
        /// Its format.
        found: u32,
        /// The newest format that this program reads.
        supported: u32,
    },
    /// The operating system refused.
    #[error("cannot {doing} {}", path.display())]
    Io {
        /// The operation that was tried, such as `create`.
        doing: &'static str,
        /// On which file or directory.
        path: PathBuf,
        /// Why not.
        #[source]
        source: std::io::Error,
    },
    /// The database failed.
    #[error("the database {} failed", path.display())]
    Database {
        /// The database's file.
        path: PathBuf,
        /// Why.
        #[source]
        source: Box<redb::Error>,
    },
    /// Stored data are not what this program writes.
    #[error(
        "{what} is damaged: {problem}; restore the data directory from a backup or let the member join anew"
    )]
    Damaged {
        /// What is damaged.
        what: String,
        /// The symptom of the damage.
        problem: String,
    },
    /// A file is incomplete or damaged, or is not a backup.
    #[error("the backup cannot be used: {part}: {problem}; take another one")]
    Backup {
        /// The affected part of the backup.
        part: String,
        /// The problem with that part.
        problem: String,
    },
    /// There is nothing to back up, or not on this member.
    #[error("no backup can be made: {0}")]
    NoBackup(String),
    /// A command cannot be encoded or stored.
    #[error("the command cannot be stored: {0}")]
    Command(String),
    /// A sweep was asked to delete what may still be in use.
    #[error("blobs cannot be swept: {0}")]
    Sweep(String),
    /// The list of members cannot be used.
    #[error("the list of members: {0}")]
    Peers(String),
    /// The address cannot be listened on.
    #[error("cannot listen for other members on {address}; choose another address or stop what is using it")]
    Listen {
        /// The address.
        address: SocketAddr,
        /// Why not.
        #[source]
        source: std::io::Error,
    },
    /// The cluster refuses what was asked, perhaps only for the moment.
    #[error("{0}")]
    Cluster(String),
    /// The conductor was shut down.
    #[error("the conductor is shut down")]
    Closed,
    /// Raft gave no answer.
    #[error("consensus: {0}")]
    Consensus(String),
    /// The ledger has no such position, or an entry has no canonical form.
    #[error(transparent)]
    Ledger(#[from] LedgerError),
}

impl ConductorError {
    pub(crate) fn io(doing: &'static str, path: &Path) -> impl FnOnce(std::io::Error) -> Self + use<> {
        let path = path.to_owned();
        move |source| Self::Io { doing, path, source }
    }

    // By value, so that callers can map an error straight into it.
    #[allow(clippy::needless_pass_by_value)]
    pub(crate) fn damaged(what: impl Into<String>, problem: impl ToString) -> Self {
        Self::Damaged { what: what.into(), problem: problem.to_string() }
    }

    // Takes `problem` by value, so that callers can map an error straight into it.
    #[allow(clippy::needless_pass_by_value)]
    pub(crate) fn backup(part: &str, problem: impl ToString) -> Self {
        Self::Backup { part: part.to_owned(), problem: problem.to_string() }
    }
}

/// The error with all its causes in one line, for places that take only text.
pub(crate) fn chain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut next = error.source();
    while let Some(cause) = next {
        text.push_str(": ");
        text.push_str(&cause.to_string());
        next = cause.source();
    }
    text
}

impl From<ProofError<ConductorError>> for ConductorError {
    fn from(error: ProofError<ConductorError>) -> Self {
        match error {
            ProofError::Ledger(error) => Self::Ledger(error),
            ProofError::Store(error) => error,
            missing @ ProofError::Missing { .. } => Self::damaged("the ledger", missing),
        }
    }
}

impl From<ConductorError> for JournalError {
    fn from(error: ConductorError) -> Self {
        match error {
            ConductorError::Closed
            | ConductorError::Consensus(_)
            | ConductorError::Cluster(_)
            | ConductorError::NoBackup(_) => Self::Unavailable(chain(&error)),
            ConductorError::Command(_) => Self::Invalid(chain(&error)),
            _ => Self::Storage(chain(&error)),
        }
    }
}

/// For openraft, which stops the member on any such error: a member that cannot read or write its store must not go on.
impl From<ConductorError> for openraft::StorageError<u64> {
    fn from(error: ConductorError) -> Self {
        StorageIOError::write(AnyError::error(chain(&error))).into()
    }
}
