//! Commits the messages of a subscription to the durable inbox of its step. A round reads them from there, as it reads
//! pushed rows.

use std::sync::Arc;

use inquisitor_attempts::AttemptStore;
use inquisitor_values::InquiryId;
use parking_lot::Mutex;

use super::buffer::Buffer;

/// An inquiry, and the index of one of its steps.
pub(super) type Step = (InquiryId, usize);

pub(super) struct Inbox {
    store: Arc<dyn AttemptStore>,
    pub(super) buffer: Mutex<Buffer>,
    /// The step that gets the next messages. `None` during an edit, from the last round of the predecessor until the
    /// first round of its successor.
    pub(super) reader: Mutex<Option<Step>>,
    /// Locked during a commit, so that the rows keep their order.
    turn: tokio::sync::Mutex<()>,
}

impl Inbox {
    pub(super) fn new(store: Arc<dyn AttemptStore>, buffer: Buffer) -> Arc<Self> {
        Arc::new(Self {
            store,
            buffer: Mutex::new(buffer),
            reader: Mutex::default(),
            turn: tokio::sync::Mutex::default(),
        })
    }

    /// Commits the rows in the buffer for `step`, or else for the present reader. Returns whether all are durable now. The
    /// others stay in the buffer.
    pub(super) async fn commit(self: &Arc<Self>, step: Option<Step>) -> bool {
        let inbox = self.clone();
        // In a task of its own, a commit goes on if the caller is dropped. Otherwise its rows would be lost or repeated.
        tokio::spawn(async move { inbox.commit_in_turn(step).await }).await.unwrap_or(false)
    }

    async fn commit_in_turn(&self, step: Option<Step>) -> bool {
        let _turn = self.turn.lock().await;
        let Some((inquiry, step)) = step.or_else(|| self.reader.lock().clone()) else { return false };
        let mut batches = self.buffer.lock().take_rows();
        while let Some(batch) = batches.front() {
            if let Err(error) = self.store.receive(&inquiry, step, batch.rows.clone()).await {
                tracing::debug!(%error, "the messages of a broker wait in memory");
                self.buffer.lock().put_back(batches);
                return false;
            }
            batches.pop_front();
        }
        true
    }
}
