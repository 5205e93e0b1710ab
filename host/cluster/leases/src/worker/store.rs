//! A worker's access to the leader's store, from which attempts read their inputs and to which they write
//! their results.

use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use inquisitor_journal::{AttemptStore, InboxRows, Inquiry, JournalError};
use inquisitor_peer::{Call, Channel, Class};
use inquisitor_policy::SECRET_PREFIX;
use inquisitor_values::json::Json as _;
use inquisitor_values::{DataFormat, Digest, InquiryId, MAX_BLOB_BYTES};
use parking_lot::Mutex;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::sync::Semaphore;

use crate::protocol::{self, MAX_LARGE_PUTS, SMALL_PUT_BYTES};

/// How long a request may take. The leader may have to fetch a large blob from another member, or replicate a
/// blob to a majority of the members.
const DEADLINE: Duration = Duration::from_secs(150);

/// A worker's store, which forwards every request to the leader. The leader answers only requests about
/// leases that this worker holds.
pub struct LeaderStore {
    /// The channel to the member that sent the latest order.
    leader: Mutex<Option<Channel>>,
    format: Mutex<DataFormat>,
    large_puts: Semaphore,
}

impl Default for LeaderStore {
    fn default() -> Self {
        Self {
            leader: Mutex::default(),
            format: Mutex::new(DataFormat::UNNAMED),
            large_puts: Semaphore::new(MAX_LARGE_PUTS),
        }
    }
}

impl LeaderStore {
    /// Stores the channel to the member that has just assigned an attempt to this worker, and updates the
    /// known data format of the cluster.
    pub(super) fn ordered_by(&self, leader: &Channel, format: DataFormat) {
        *self.leader.lock() = Some(leader.clone());
        let mut known = self.format.lock();
        *known = format.max(*known);
    }

    async fn send(&self, path: &str, body: Vec<u8>) -> Result<Bytes, JournalError> {
        let leader = self.leader.lock().clone().ok_or_else(|| unavailable("no leader is known"))?;
        let call = Call::new(path).body(body).deadline(DEADLINE).max_reply_bytes(MAX_BLOB_BYTES as u64);
        leader.call(Class::Bulk, call).await.map_err(unavailable)
    }

    async fn ask(&self, path: &str, message: impl Serialize) -> Result<Bytes, JournalError> {
        self.send(path, serde_json::to_vec(&message).map_err(unavailable)?).await
    }
}

#[async_trait]
impl AttemptStore for LeaderStore {
    fn format(&self) -> DataFormat {
        *self.format.lock()
    }

    async fn inquiry(&self, id: &InquiryId) -> Result<Option<Inquiry>, JournalError> {
        let mut inquiry =
            Option::<Inquiry>::from_json(&self.ask(protocol::INQUIRY, id).await?).map_err(unreadable)?;
        if let Some(Inquiry { bounds, .. }) = &mut inquiry
            && bounds.secrets.iter().flatten().any(|name| name.starts_with(SECRET_PREFIX))
        {
            bounds.saved_secrets = decode(&self.ask(protocol::SECRETS, id).await?)?;
        }
        Ok(inquiry)
    }

    async fn put_blob(&self, bytes: Vec<u8>) -> Result<Digest, JournalError> {
        let _turn =
            if bytes.len() as u64 > SMALL_PUT_BYTES { self.large_puts.acquire().await.ok() } else { None };
        decode(&self.send(protocol::PUT, bytes).await?)
    }

    /// Fetches a blob from the leader without checking its digest again. The leader has already checked it,
    /// and the connection is authenticated.
    async fn blob(&self, digest: &Digest) -> Result<Vec<u8>, JournalError> {
        Ok(self.ask(protocol::BLOB, digest).await?.into())
    }

    async fn pushed(&self, inquiry: &InquiryId, step: usize) -> Result<InboxRows, JournalError> {
        let batches: Vec<String> = decode(&self.ask(protocol::PUSHED, (inquiry, step)).await?)?;
        Ok(InboxRows { batches: batches.into_iter().map(String::into_bytes).collect(), end: None })
    }
}

fn decode<T: DeserializeOwned>(json: &[u8]) -> Result<T, JournalError> {
    serde_json::from_slice(json).map_err(unreadable)
}

fn unreadable(error: impl std::fmt::Display) -> JournalError {
    JournalError::Storage(format!("the leader's answer cannot be read: {error}"))
}

fn unavailable(why: impl std::fmt::Display) -> JournalError {
    JournalError::Unavailable(why.to_string())
}
