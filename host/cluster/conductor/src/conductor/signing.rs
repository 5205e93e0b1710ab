//! Signed checkpoints, and the stored bytes that a proof is made of.

use std::sync::Arc;

use bytes::Bytes;
use futures::future::BoxFuture;
use inquisitor_journal::saved::{Savable, SavedKind};
use inquisitor_journal::{Applied, Command, JournalError};
use inquisitor_ledger::{Checkpoint, SignedCheckpoint, Signer};
use inquisitor_policy::default_tenant_name;
use inquisitor_values::InquiryId;
use serde::{Deserialize, Serialize};

use super::Conductor;
use crate::command::facts::number;
use crate::error::Result;
use crate::state::read::{self, StoredRecord};
use crate::storage::blocking::blocking;
use crate::storage::key_file::{adopt_key, key_text};

/// The text of the key file of the cluster's first leader. All members sign with it, because a client must get the same
/// signature from whichever member answers.
#[derive(Serialize, Deserialize)]
struct SharedKey(String);

impl Savable for SharedKey {
    const KIND: SavedKind = SavedKind::LedgerKey;
}

const SHARED_KEY: &str = "shared";

impl Conductor {
    /// The keys that this member signs with.
    pub fn signer(&self) -> Arc<Signer> {
        if self.shares_ledger_key()
            && let Ok(Some(SharedKey(text))) = self.shared_key()
            && let Ok(signer) = text.parse()
        {
            return Arc::new(signer);
        }
        self.signer.clone()
    }

    /// Looks after the ledger key of a cluster whose operator has given none. The leader shares its key if there is no
    /// shared key yet. Each member copies the shared key into its key file, for the operator and for local commands.
    ///
    /// # Errors
    /// If the key cannot be committed, or the file cannot be read or written.
    pub fn keep_ledger_key(&self) -> BoxFuture<'_, Result<(), JournalError>> {
        Box::pin(async move {
            if !self.shares_ledger_key() {
                return Ok(());
            }
            if self.shared_key()?.is_none() && self.leads_in().is_some() {
                self.share_own_key().await?;
            }
            if let Some(SharedKey(text)) = self.shared_key()? {
                let dir = self.files.dir.clone();
                blocking(move || adopt_key(&dir, &text)).await?;
            }
            Ok(())
        })
    }

    fn shares_ledger_key(&self) -> bool {
        self.cluster.is_some() && self.checks.has_key_file
    }

    fn shared_key(&self) -> Result<Option<SharedKey>> {
        self.saved(default_tenant_name(), SHARED_KEY)
    }

    async fn share_own_key(&self) -> Result<(), JournalError> {
        // The previous leader may have shared its key already.
        self.linearize().await?;
        if self.shared_key()?.is_some() {
            return Ok(());
        }
        let dir = self.files.dir.clone();
        let own = SharedKey(blocking(move || key_text(&dir)).await?);
        let save = Command::save(default_tenant_name(), SHARED_KEY, &own);
        if let Applied::Refused(refusal) = self.commit_sealed(save).await? {
            return Err(JournalError::Unavailable(format!("the ledger key was refused: {refusal:?}")));
        }
        Ok(())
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
        Ok(SignedCheckpoint::new(&self.origin()?, checkpoint, &self.signer()))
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
