//! The store from which an attempt reads its inputs, and in which it leaves large results.

use std::collections::BTreeMap;

use async_trait::async_trait;
use inquisitor_values::{DataFormat, Digest, InquiryId, TenantName};

use crate::inbox::{InboxRows, Reception, SessionMember};
use crate::inquiry::{Inquiry, Outline, Status};

/// Why a request to the journal failed.
#[derive(Debug, thiserror::Error)]
pub enum JournalError {
    /// There is no leader or no quorum now; the command may or may not be applied later.
    #[error("the cluster cannot commit now: {0}")]
    Unavailable(String),
    /// The store failed.
    #[error("the store failed: {0}")]
    Storage(String),
    /// The command is too large or cannot be serialized. A retry would fail in the same way.
    #[error("{0}")]
    Invalid(String),
    /// The operation needs a data format to which the cluster has not switched, or cannot switch yet. Nothing was
    /// changed. The text says what to do. Until that is done, a retry fails in the same way.
    #[error("{0}")]
    TooEarly(String),
    /// The state refers to a blob of which no member has a sound copy. A retry fails in the same way, until the
    /// blob is taken from a backup.
    #[error(
        "stored data are damaged or missing (blob {digest}); `inquisitor storage repair BACKUP` takes them from a backup"
    )]
    Damaged {
        /// The blob's digest.
        digest: Digest,
    },
    /// A blob is unknown, or cannot be read or written now.
    #[error("blob {digest}: {message}")]
    Blob {
        /// The digest asked for.
        digest: Digest,
        /// What is wrong.
        message: String,
    },
}

/// The part of the journal that an executor needs to read the inputs of an attempt and store the blobs of its
/// result. Only a leader needs the methods that commit, so it can be implemented on a host without Raft.
#[async_trait]
pub trait AttemptStore: Send + Sync {
    /// Returns the cluster's data format, as far as this member knows. The format never decreases.
    fn format(&self) -> DataFormat;

    /// Returns the current state of the inquiry.
    async fn inquiry(&self, id: &InquiryId) -> Result<Option<Inquiry>, JournalError>;

    /// Returns the inquiry without the states of its steps and without its finding.
    async fn definition(&self, id: &InquiryId) -> Result<Option<Inquiry>, JournalError> {
        let Some(mut whole) = self.inquiry(id).await? else { return Ok(None) };
        if let Status::Concluded { at, .. } = whole.status {
            whole.status = Status::Ended { at };
        }
        Ok(Some(Inquiry { steps: BTreeMap::new(), interim: None, ..whole }))
    }

    /// Returns the outline of an inquiry. A journal that stores outlines separately can override this method
    /// to avoid reading the whole inquiry.
    async fn outline(&self, id: &InquiryId) -> Result<Option<Outline>, JournalError> {
        Ok(self.inquiry(id).await?.map(Outline::from))
    }

    /// Stores a blob and returns its digest. The blob is durable when this method returns.
    async fn put_blob(&self, bytes: Vec<u8>) -> Result<Digest, JournalError>;

    /// Read a blob, checked against its digest.
    async fn blob(&self, digest: &Digest) -> Result<Vec<u8>, JournalError>;

    /// Returns the pushed rows that a step has not read. A step that is behind gets the next part of them.
    async fn pushed(&self, inquiry: &InquiryId, step: usize) -> Result<InboxRows, JournalError> {
        let _ = (inquiry, step);
        Ok(InboxRows::default())
    }

    /// Adds the rows of a broker's messages to the inbox of a step. They are JSON Lines. Fails if the disk is full.
    async fn receive(
        &self,
        inquiry: &InquiryId,
        step: usize,
        rows: String,
    ) -> Result<Reception, JournalError> {
        let _ = (inquiry, step, rows);
        Err(JournalError::Invalid("only a leader listens between rounds".to_owned()))
    }

    /// Like [`Self::pushed`], for the rows that a step has [received](Self::receive) until now.
    async fn received(&self, inquiry: &InquiryId, step: usize) -> Result<InboxRows, JournalError> {
        let _ = (inquiry, step);
        Ok(InboxRows::default())
    }

    /// Returns the client ids of the sessions that a tenant's ended inquiries have left at the broker with this `host:port`.
    ///
    /// # Errors
    /// If the store cannot be read.
    fn left_sessions(&self, tenant: &TenantName, broker: &str) -> Result<Vec<String>, JournalError> {
        let _ = (tenant, broker);
        Ok(Vec::new())
    }

    /// Returns a tenant's member of a shared session by its name.
    ///
    /// # Errors
    /// If the store cannot be read.
    fn session_member(&self, tenant: &TenantName, name: &str) -> Result<Option<SessionMember>, JournalError> {
        let _ = (tenant, name);
        Ok(None)
    }

    /// Returns the members of all of a tenant's shared sessions, with their names.
    ///
    /// # Errors
    /// If the store cannot be read.
    fn session_members(&self, tenant: &TenantName) -> Result<Vec<(String, SessionMember)>, JournalError> {
        let _ = tenant;
        Ok(Vec::new())
    }

    /// Saves a member of a shared session, or removes it if `member` is `None`.
    async fn save_session_member(
        &self,
        tenant: &TenantName,
        name: &str,
        member: Option<&SessionMember>,
    ) -> Result<(), JournalError> {
        let _ = (tenant, name, member);
        Err(JournalError::Invalid("only a leader listens between rounds".to_owned()))
    }
}
