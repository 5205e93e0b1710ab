//! The leader's view of one worker. It presents the worker as an executor, and tracks the worker's leases.

use std::collections::BTreeMap;
use std::num::NonZeroUsize;
use std::sync::Arc;

use async_trait::async_trait;
use inquisitor_journal::execution::{Assignment, Executor, Lost, OnMessage};
use inquisitor_journal::{Answer, InboxEnd, StepResult, Trace};
use inquisitor_peer::Body;
use inquisitor_values::{DataFormat, Digest, Failure, InquiryId};
use lru::LruCache;
use parking_lot::Mutex;
use tokio::sync::{Notify, oneshot};
use tokio::time::timeout;
use tokio_util::sync::{CancellationToken, DropGuard};

use super::Member;
use crate::protocol::Order;
use crate::{STEP_LEASE, stream};

/// The maximum number of uploaded blobs that the leader remembers for each worker. One record refers to at
/// most four blobs, plus those of its recording.
const MAX_STORED: NonZeroUsize = NonZeroUsize::new(4096).unwrap();

pub(super) struct RemoteWorker {
    member: Arc<dyn Member>,
    state: Mutex<State>,
    /// Notified when a new [`Order`] is waiting for the worker.
    pub(super) ordered: Notify,
}

struct State {
    /// The newest data format that the worker can read, or `None` while the worker accepts no attempts.
    reads: Option<DataFormat>,
    last_ticket: u64,
    leases: BTreeMap<u64, Lease>,
    /// The orders that no poll has fetched yet.
    orders: Vec<Order>,
    /// The blobs that the worker has stored, with their sizes.
    stored: LruCache<Digest, u64>,
}

struct Lease {
    assignment: Assignment,
    /// The sender that passes on the attempt's stream when the worker claims the lease. `None` after the
    /// claim.
    unclaimed: Option<oneshot::Sender<Claim>>,
    /// How far the worker was given the step's inbox.
    inbox_end: Option<InboxEnd>,
}

/// A worker's claim of an attempt: the stream of the attempt's frames, and a guard. Dropping the guard tells
/// the worker that the attempt is over.
type Claim = (Body, DropGuard);

impl RemoteWorker {
    pub(super) fn new(member: Arc<dyn Member>) -> Self {
        let leases = BTreeMap::new();
        let orders = Vec::new();
        let stored = LruCache::sparse(MAX_STORED);
        let state = State { reads: None, last_ticket: 0, leases, orders, stored };
        Self { member, state: Mutex::new(state), ordered: Notify::new() }
    }

    /// Allows attempts to be assigned to the worker.
    pub(super) fn open(&self, newest_format: DataFormat) {
        self.state.lock().reads = Some(newest_format);
    }

    /// Stops assigning attempts to the worker, and takes back those that it has not claimed.
    pub(super) fn close(&self) {
        let mut state = self.state.lock();
        state.reads = None;
        state.orders.clear();
        state.leases.retain(|_, lease| lease.unclaimed.is_none());
    }

    pub(super) fn is_open(&self) -> bool {
        self.state.lock().reads.is_some()
    }

    pub(super) fn take_orders(&self) -> Vec<Order> {
        std::mem::take(&mut self.state.lock().orders)
    }

    /// Hands the stream of an attempt to its driver. The returned token is cancelled when the attempt is
    /// over. Returns `None` if the ticket is unknown or already claimed.
    pub(super) fn claim(&self, ticket: u64, body: Body) -> Option<CancellationToken> {
        let driver = self.state.lock().leases.get_mut(&ticket)?.unclaimed.take()?;
        let over = CancellationToken::new();
        driver.send((body, over.clone().drop_guard())).ok()?;
        Some(over)
    }

    /// Returns whether the worker has claimed a lease that satisfies `test`.
    pub(super) fn holds(&self, test: impl Fn(&Assignment) -> bool) -> bool {
        self.state.lock().leases.values().any(|lease| lease.unclaimed.is_none() && test(&lease.assignment))
    }

    /// Returns the number of leases that the worker holds.
    pub(super) fn running(&self) -> usize {
        self.state.lock().leases.len()
    }

    pub(super) fn note_inbox_end(&self, inquiry: &InquiryId, step: usize, end: Option<InboxEnd>) {
        for lease in self.state.lock().leases.values_mut() {
            if lease.assignment.inquiry == *inquiry && lease.assignment.step == step {
                lease.inbox_end = end;
            }
        }
    }

    pub(super) fn note_stored(&self, digest: Digest, bytes: u64) {
        self.state.lock().stored.put(digest, bytes);
    }

    fn order(&self, assignment: &Assignment) -> Result<(Ticket<'_>, oneshot::Receiver<Claim>), Lost> {
        let format = self.member.store().format();
        let mut state = self.state.lock();
        if state.reads.is_none_or(|newest| newest < format) {
            return Err(Lost::unstarted("it takes no more steps"));
        }
        state.last_ticket += 1;
        let (ticket, (driver, claimed)) = (state.last_ticket, oneshot::channel());
        state.leases.insert(
            ticket,
            Lease { assignment: assignment.clone(), unclaimed: Some(driver), inbox_end: None },
        );
        state.orders.push(Order {
            ticket,
            assignment: assignment.clone(),
            predecessor: assignment.predecessor.clone(),
            readings: assignment.readings.clone(),
            format,
        });
        self.ordered.notify_one();
        Ok((Ticket { worker: self, number: ticket }, claimed))
    }

    /// Returns the total size of the blobs that a record refers to. The worker must have stored these blobs
    /// itself. Otherwise it could name any blob as the instrument's state, and read that blob with its next
    /// lease.
    fn size_of_blobs(&self, answer: &Answer) -> Result<u64, Lost> {
        let state = self.state.lock();
        let foreign =
            |digest| Lost::new(format!("its record names the blob {digest:.64}, which it has not stored"));
        answer.blobs().map(|digest| state.stored.peek(digest).ok_or_else(|| foreign(digest))).sum()
    }
}

#[async_trait]
impl Executor for RemoteWorker {
    async fn run(&self, assignment: &Assignment, on_message: OnMessage) -> Result<Answer, Lost> {
        let (ticket, claimed) = self.order(assignment)?;
        let Ok(Ok((mut body, _over))) = timeout(STEP_LEASE, claimed).await else {
            return Err(Lost::unstarted("it left before it began the attempt"));
        };
        let (mut answer, json_bytes) = stream::receive(&mut body, &on_message).await?;
        // A worker must not decide which rows count as read.
        answer.trace.inbox_end =
            self.state.lock().leases.get(&ticket.number).and_then(|lease| lease.inbox_end);
        let bytes = self.size_of_blobs(&answer)? + json_bytes as u64;
        // Workers do not know the quotas, so the leader enforces them.
        match self.member.exceeded_limit(&assignment.scope.tenant, bytes) {
            Some(message) => {
                let failure = Failure::Unavailable { message, retry_after: None };
                let Trace { usage, denials, losses, inbox_end, started, ended, .. } = answer.trace;
                let trace = Trace { usage, denials, losses, inbox_end, started, ended, ..Trace::default() };
                Ok(Answer { result: StepResult::Failed(failure), salvaged: Vec::new(), trace })
            }
            None => Ok(answer),
        }
    }
}

/// A guard for a lease. Dropping the guard ends the lease.
struct Ticket<'a> {
    worker: &'a RemoteWorker,
    number: u64,
}

impl Drop for Ticket<'_> {
    fn drop(&mut self) {
        let mut state = self.worker.state.lock();
        state.leases.remove(&self.number);
        state.orders.retain(|order| order.ticket != self.number);
    }
}
