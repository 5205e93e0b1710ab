//! Commits the messages of a subscriber to the durable inbox of its step. A round reads them from there, as it reads
//! pushed rows.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use inquisitor_attempts::{AttemptStore, Reception};
use inquisitor_values::InquiryId;
use parking_lot::Mutex;

use super::buffer::Buffer;

/// An inquiry, and the index of one of its steps.
pub(super) type Step = (InquiryId, usize);

pub(super) struct Inbox {
    store: Arc<dyn AttemptStore>,
    pub(super) buffer: Mutex<Buffer>,
    /// The step that gets the next messages.
    reader: Mutex<Step>,
    /// Set during an edit, from the last round of the predecessor until its successor is the reader.
    is_paused: AtomicBool,
    /// Locked during a commit, so that the rows keep their order.
    turn: tokio::sync::Mutex<()>,
}

impl Inbox {
    pub(super) fn new(store: Arc<dyn AttemptStore>, buffer: Buffer, reader: Step) -> Arc<Self> {
        Arc::new(Self {
            store,
            buffer: Mutex::new(buffer),
            reader: Mutex::new(reader),
            is_paused: AtomicBool::new(false),
            turn: tokio::sync::Mutex::default(),
        })
    }

    /// Keeps further rows in memory, until [`Self::resume`] is called.
    pub(super) fn pause(&self) {
        self.is_paused.store(true, Ordering::SeqCst);
    }

    pub(super) fn resume(&self, reader: Step) {
        *self.reader.lock() = reader;
        self.is_paused.store(false, Ordering::SeqCst);
    }

    /// Commits the rows in the buffer for `step`, or else for the present reader. Returns `None` if the inbox is paused or
    /// the journal fails. Rows that are not stored stay in the buffer.
    pub(super) async fn commit(self: &Arc<Self>, step: Option<Step>) -> Option<Reception> {
        let inbox = self.clone();
        // In a task of its own, a commit goes on if the caller is dropped. Otherwise its rows would be lost or repeated.
        tokio::spawn(async move { inbox.commit_in_turn(step).await }).await.ok()?
    }

    async fn commit_in_turn(&self, step: Option<Step>) -> Option<Reception> {
        let _turn = self.turn.lock().await;
        if step.is_none() && self.is_paused.load(Ordering::SeqCst) {
            return None;
        }
        let (inquiry, step) = step.unwrap_or_else(|| self.reader.lock().clone());
        let mut batches = self.buffer.lock().take_rows();
        while let Some(batch) = batches.front() {
            let reception = self.store.receive(&inquiry, step, batch.rows.clone()).await;
            if !matches!(reception, Ok(Reception::Stored)) {
                tracing::debug!(?reception, "the messages of a broker wait in memory");
                self.buffer.lock().put_back(batches);
                return reception.ok();
            }
            batches.pop_front();
        }
        Some(Reception::Stored)
    }
}
