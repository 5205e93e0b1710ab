//! The traits that the conductor implements. The conductor turns each [`Command`] into a committed, deterministic change, and
//! callers only learn whether the change was accepted.

use async_trait::async_trait;
use serde::{Deserialize, Serialize};

use crate::command::{Applied, Command};
use crate::format::DataFormat;
use crate::ids::{BlobDigest, InquiryId};
use crate::inquiry::{Inquiry, Outline};

/// Size and root of the ledger.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = LedgerCheckpoint)]
pub struct Checkpoint {
    /// Number of entries.
    pub size: u64,
    /// Merkle tree hash of the entries (RFC 6962), lower-case hex.
    pub root: String,
}

/// Why the journal gave no answer.
#[derive(Debug, thiserror::Error)]
pub enum JournalError {
    /// There is no leader or no quorum now; the command may or may not be applied later.
    #[error("the cluster cannot commit now: {0}")]
    Unavailable(String),
    /// The store failed.
    #[error("the store failed: {0}")]
    Storage(String),
    /// The command is too large or has no stored form. Another attempt would end in the same way.
    #[error("{0}")]
    Invalid(String),
    /// A data format is needed that some member of the cluster is not known to read. Nothing was changed. The text names the
    /// member and says what to do; until that is done, another attempt ends in the same way.
    #[error("{0}")]
    TooEarly(String),
    /// A blob that is named is not there or does not match its digest.
    #[error("blob {digest}: {message}")]
    Blob {
        /// The digest asked for.
        digest: BlobDigest,
        /// What is wrong.
        message: String,
    },
}

/// The part of the journal that an executor needs: it reads the inputs of an attempt and stores the blobs of its result. It
/// proposes no command, so it can be implemented where there is no Raft. Only [`AttemptStore::use_format`] changes the cluster.
#[async_trait]
pub trait AttemptStore: Send + Sync {
    /// Make sure that commands of this format can be committed from now on. If the cluster has an earlier format, it switches
    /// for good, which ends rollback: ask only when the format is needed. [`Journal::propose`] does this by itself, so this
    /// method is for callers that can fall back to an earlier encoding.
    ///
    /// # Errors
    /// [`JournalError::TooEarly`] if a member is not known to read the format.
    async fn use_format(&self, format: DataFormat) -> Result<(), JournalError>;

    /// The format that the cluster has, as far as this member knows. It never goes back.
    fn format(&self) -> DataFormat;

    /// The inquiry as it stands.
    async fn inquiry(&self, id: &str) -> Result<Option<Inquiry>, JournalError>;

    /// The inquiry in outline. A journal that stores outlines separately need not read the whole inquiry.
    async fn outline(&self, id: &str) -> Result<Option<Outline>, JournalError> {
        Ok(self.inquiry(id).await?.map(Outline::from))
    }

    /// Store a blob; durable when this returns.
    async fn put_blob(&self, bytes: Vec<u8>) -> Result<BlobDigest, JournalError>;

    /// Read a blob, checked against its digest.
    async fn blob(&self, digest: &str) -> Result<Vec<u8>, JournalError>;

    /// Pushed rows that the current round of a step is to read: JSON lines, in the order in which they were committed. Empty
    /// for a journal that does not support [`Command::Push`].
    async fn pushed(&self, inquiry: &str, step: usize) -> Result<Vec<Vec<u8>>, JournalError> {
        let _ = (inquiry, step);
        Ok(Vec::new())
    }
}

/// The conductor as the engine sees it.
#[async_trait]
pub trait Journal: AttemptStore {
    /// Commit a command. When this returns `Ok`, the change is durable and [`AttemptStore::inquiry`] shows it. Submitted inquiries
    /// and pushed rows are durable too, but only the member that drives inquiries is sure to show them at once.
    async fn propose(&self, command: Command) -> Result<Applied, JournalError>;

    /// Ids of the inquiries that have not ended, oldest first.
    async fn unfinished(&self) -> Result<Vec<InquiryId>, JournalError>;

    /// Position and root of the ledger.
    async fn checkpoint(&self) -> Result<Checkpoint, JournalError>;

    /// Positions of the steps that failed to read pushed rows, and have not caught up with them.
    async fn behind(&self, inquiry: &str) -> Result<Vec<usize>, JournalError> {
        let _ = inquiry;
        Ok(Vec::new())
    }
}
