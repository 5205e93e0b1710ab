//! Lets readers ask the driver of a continuous inquiry for its present finding. The driver answers with its next
//! update, so no other part of the host holds a history or runs a judge.

use std::collections::HashMap;
use std::time::Duration;

use inquisitor_journal::Present;
use inquisitor_values::InquiryId;
use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

/// A finding is reused for at least this long.
const MIN_REUSE: Duration = Duration::from_secs(1);
/// A finding is also reused for this many times as long as it took. So readers cannot keep a processor busy.
const REUSE_FACTOR: u32 = 10;
/// The number of requests that can wait until the driver takes them.
const MAX_QUEUED: usize = 64;

/// A reader that waits for a finding. If this is dropped, the reader takes the stored finding.
type Reader = oneshot::Sender<Present>;

/// The channels through which readers reach the drivers on this host, by inquiry.
#[derive(Default)]
pub(crate) struct Inboxes(Mutex<HashMap<InquiryId, mpsc::Sender<Reader>>>);

impl Inboxes {
    pub(crate) async fn ask(&self, id: &InquiryId) -> Option<Present> {
        let inbox = self.0.lock().get(id)?.clone();
        let (reader, answer) = oneshot::channel();
        inbox.send(reader).await.ok()?;
        answer.await.ok()
    }

    /// Lets readers reach the driver of an inquiry, until the result is dropped.
    pub(super) fn open(&self, id: &InquiryId) -> Readers {
        let (sender, inbox) = mpsc::channel(MAX_QUEUED);
        let mut all = self.0.lock();
        all.retain(|_, sender| !sender.is_closed());
        all.insert(id.clone(), sender);
        Readers { inbox, waiting: Vec::new(), reusable: None }
    }
}

/// The driver's side of the requests for one inquiry.
pub(super) struct Readers {
    inbox: mpsc::Receiver<Reader>,
    waiting: Vec<Reader>,
    /// The last finding that was asked for, and the time until which it is reused.
    reusable: Option<(Present, Instant)>,
}

impl Readers {
    /// Waits for the next reader. The reader gets a recent finding, or else waits for [`Self::answer`].
    pub(super) async fn accept(&mut self) {
        let Some(reader) = self.inbox.recv().await else { return std::future::pending().await };
        match &self.reusable {
            // Sending fails only if the reader has stopped waiting.
            Some((present, until)) if Instant::now() < *until => drop(reader.send(present.clone())),
            _ => self.waiting.push(reader),
        }
    }

    pub(super) fn are_waiting(&self) -> bool {
        !self.waiting.is_empty()
    }

    /// Gives the waiting readers a finding, which took the time `took`.
    pub(super) fn answer(&mut self, present: Present, took: Duration) {
        for reader in self.waiting.drain(..) {
            drop(reader.send(present.clone()));
        }
        self.reusable = Some((present, Instant::now() + MIN_REUSE.max(took.saturating_mul(REUSE_FACTOR))));
    }

    /// Lets the waiting readers take the stored finding.
    pub(super) fn dismiss(&mut self) {
        self.waiting.clear();
    }

    /// Drops the reusable finding if it has expired, or if a later finding was stored.
    pub(super) fn expire(&mut self, is_replaced: bool) {
        self.reusable.take_if(|(_, until)| is_replaced || *until <= Instant::now());
    }
}
