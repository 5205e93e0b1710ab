//! Errors of the conductor's storage and of Raft.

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
    /// Another process is using the data directory.
    #[error("the data directory {} is held by another process; stop that one, or give this one a directory of its own", dir.display())]
    InUse {
        /// The directory.
        dir: PathBuf,
    },
    /// A backup would reach devices or people, and nobody has said whether it should.
    #[error(
        "the backup has unfinished inquiries or receivers, so nothing was restored; add --resume if the restored host \
         replaces the old one, or --rehearsal for a copy that reaches no device and tells nobody"
    )]
    PurposeUnstated,
    /// The directory is not a data directory that the conductor can use.
    #[error("the directory {} cannot be used: {problem}", dir.display())]
    NotOurs {
        /// The directory.
        dir: PathBuf,
        /// Says what the directory contains or lacks, and what to do about it.
        problem: String,
    },

    /// Data were written by a newer program.
    #[error(
        "{what} has format {found}, this program reads up to format {supported}; run the newer program that wrote it"
    )]
    NewerFormat {
        /// The data that have the newer format.
        what: String,
        /// The format of the data.
        found: u32,
        /// The newest format that this program reads.
        supported: u32,
    },
    /// An operation on a file or directory failed.
    #[error("cannot {doing} {}", path.display())]
    Io {
        /// The operation that was tried, such as `create`.
        doing: &'static str,
        /// The file or directory on which the operation failed.
        path: PathBuf,
        /// The operating system's error.
        #[source]
        source: std::io::Error,
    },
    /// The database failed.
    #[error("the database {} failed", path.display())]
    Database {
        /// The database's file.
        path: PathBuf,
        /// The error from redb.
        #[source]
        source: Box<redb::Error>,
    },
    /// Stored data are damaged: they are not in a form that this program writes.
    #[error("{what} is damaged: {problem}; {remedy}")]
    Damaged {
        /// Names the damaged item.
        what: String,
        /// The symptom of the damage.
        problem: String,
        /// The way on that loses least.
        remedy: Remedy,
    },
    /// A file is incomplete or damaged, or is not a backup.
    #[error("the backup cannot be used: {part}: {problem}")]
    Backup {
        /// The affected part of the backup.
        part: String,
        /// The problem with that part.
        problem: String,
    },
    /// A backup cannot be made, because there is nothing to back up or this member cannot make one.
    #[error("no backup can be made: {0}")]
    NoBackup(String),
    /// A command cannot be encoded or stored.
    #[error("the command cannot be stored: {0}")]
    Command(String),
    /// A sweep of unused blobs was refused, because it might delete blobs that are still in use.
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
        /// The operating system's error.
        #[source]
        source: std::io::Error,
    },
    /// The cluster refuses the request, perhaps only temporarily.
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

/// What an operator can do about damaged data.
#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::Display)]
pub enum Remedy {
    /// The state is lost.
    #[strum(to_string = "put a backup into an empty directory with `inquisitor backup restore`")]
    Restore,
    /// Only the log is lost.
    #[strum(
        to_string = "save the rest with `inquisitor backup create FILE --data-dir DIR`, and put that into an empty \
                         directory with `inquisitor backup restore`"
    )]
    BackUpState,
    /// A database is sound, but older than its parity.
    #[strum(
        to_string = "to go on without them, as after putting back an older copy, delete the files `*.parity` beside it"
    )]
    DeleteParity,
}

impl ConductorError {
    pub(crate) fn io(doing: &'static str, path: &Path) -> impl FnOnce(std::io::Error) -> Self + use<> {
        let path = path.to_owned();
        move |source| Self::Io { doing, path, source }
    }

    // Takes `problem` by value, so that callers can pass an error directly in `map_err`.
    #[allow(clippy::needless_pass_by_value)]
    pub(crate) fn damaged(what: impl Into<String>, problem: impl ToString) -> Self {
        Self::Damaged { what: what.into(), problem: problem.to_string(), remedy: Remedy::Restore }
    }

    /// Advises a better remedy for damage that would otherwise need a restore.
    pub(crate) fn with_remedy(self, remedy: Remedy) -> Self {
        match self {
            Self::Damaged { what, problem, remedy: Remedy::Restore } => {
                Self::Damaged { what, problem, remedy }
            }
            other => other,
        }
    }

    // Takes `problem` by value, so that callers can map an error straight into it.
    #[allow(clippy::needless_pass_by_value)]
    pub(crate) fn backup(part: &str, problem: impl ToString) -> Self {
        Self::Backup { part: part.to_owned(), problem: problem.to_string() }
    }
}

/// Formats the error and all its causes as one line, for callers that can pass on only text.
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
            | ConductorError::PurposeUnstated
            | ConductorError::NoBackup(_) => Self::Unavailable(chain(&error)),
            ConductorError::Command(_) => Self::Invalid(chain(&error)),
            _ => Self::Storage(chain(&error)),
        }
    }
}

/// Converts the error for openraft, which stops the member on any storage error. A member that cannot read or
/// write its store must not continue.
impl From<ConductorError> for openraft::StorageError<u64> {
    fn from(error: ConductorError) -> Self {
        StorageIOError::write(AnyError::error(chain(&error))).into()
    }
}
