//! Signed checkpoints, and the stored bytes that a proof is made of.

use bytes::Bytes;
use inquisitor_journal::JournalError;
use inquisitor_ledger::{Checkpoint, SignedCheckpoint, Signer};
use inquisitor_values::InquiryId;

use super::Conductor;
use crate::command::facts::number;
use crate::error::Result;
use crate::state::read::{self, StoredRecord};

impl Conductor {
    /// The keys that this member signs with.
    pub fn signer(&self) -> &Signer {
        &self.signer
    }

    /// Returns the name of the ledger. The name contains the cluster's id, so a host that is restored from a
    /// backup has a different ledger name.
    ///
    /// # Errors
    /// If the cluster has not formed yet.
    pub fn origin(&self) -> Result<String, JournalError> {
        let cluster = *self.node.published.cluster.borrow();
        let cluster =
            cluster.ok_or_else(|| JournalError::Unavailable("the cluster has not formed yet".to_owned()))?;
        Ok(format!("inquisitor/{cluster}"))
    }

    /// Signs a checkpoint of this ledger.
    ///
    /// # Errors
    /// As for [`Self::origin`], and if this member has a [differing ledger](Self::differing_ledger).
    pub fn sign(&self, checkpoint: Checkpoint) -> Result<SignedCheckpoint, JournalError> {
        if let Some(problem) = self.differing_ledger() {
            return Err(JournalError::Unavailable(problem.to_owned()));
        }
        Ok(SignedCheckpoint::new(&self.origin()?, checkpoint, &self.signer))
    }

    /// Returns the JSON of an inquiry's plan, in exactly the bytes whose digest is in the ledger.
    ///
    /// # Errors
    /// If the state cannot be read.
    pub async fn stored_plan(&self, id: &InquiryId) -> Result<Option<Bytes>> {
        let id = id.to_owned();
        self.read(move |store| read::stored_plan(store, &id)).await
    }

    /// Returns the next batch of a step's stored records. The batch starts after the round and attempt in
    /// `after`. Pass `(0, 0)` to start at the first record.
    ///
    /// # Errors
    /// If the state cannot be read.
    pub async fn stored_records(
        &self,
        id: &InquiryId,
        step: usize,
        after: (u32, u32),
    ) -> Result<Vec<StoredRecord>> {
        let id = id.to_owned();
        let step = number("step", step)?;
        self.read(move |store| read::stored_records(store, &id, step, after)).await
    }
}
