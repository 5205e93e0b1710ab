//! The workers that are connected to the leader, and their offers in the pool of executors.

use std::collections::HashMap;
use std::sync::Arc;

use inquisitor_journal::execution::{Offer, WORKER_PREFIX, is_worker};
use inquisitor_peer::PeerIdentity;
use parking_lot::Mutex;
use tokio::time::{Instant, sleep};
use uuid::Uuid;

use super::Member;
use super::remote::RemoteWorker;
use crate::protocol::{POLL_WAIT, Poll};
use crate::{MAX_GIVEN, STEP_LEASE};

/// A connected worker that accepts steps to run.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ConnectedWorker {
    /// The name that identifies the worker in leases.
    pub name: String,
    /// The number of attempts that the worker accepts at once.
    pub slots: u32,
    /// The number of attempts that the worker is running now.
    pub running: usize,
}

pub(super) struct Roster {
    member: Arc<dyn Member>,
    /// The workers, by the random id that each generates at startup. `None` while this member is not the
    /// leader.
    workers: Mutex<Option<HashMap<Uuid, Entry>>>,
}

struct Entry {
    /// The worker's name in the pool of executors.
    name: String,
    worker: Arc<RemoteWorker>,
    slots: u32,
    polled: Instant,
}

impl Roster {
    pub(super) fn new(member: Arc<dyn Member>) -> Self {
        Self { member, workers: Mutex::default() }
    }

    /// Accepts workers until the future is dropped. Periodically removes workers that have stopped polling
    /// and have no running attempts.
    pub(super) async fn lead(&self) {
        *self.workers.lock() = Some(HashMap::new());
        let _resigns = Resigns(self);
        loop {
            sleep(POLL_WAIT).await;
            let mut all = self.workers.lock();
            let Some(all) = all.as_mut() else { continue };
            all.retain(|_, entry| {
                let is_silent = entry.polled.elapsed() > STEP_LEASE;
                if is_silent {
                    self.withdraw(entry);
                }
                // Keep a worker that has running attempts. A worker that is shutting down has stopped
                // polling, but still needs the inputs of those attempts.
                !is_silent || entry.worker.running() > 0
            });
            self.member
                .pool()
                .retain(&|name| !is_worker(name) || all.values().any(|entry| entry.name == name));
        }
    }

    /// Records a worker's poll, and passes the worker's offer on to the pool. Returns `None` if this member
    /// is not the leader.
    pub(super) fn polled(&self, peer: &PeerIdentity, poll: Poll) -> Option<Arc<RemoteWorker>> {
        let mut all = self.workers.lock();
        let all = all.as_mut()?;
        if !all.contains_key(&peer.incarnation) {
            let name = format!("{WORKER_PREFIX}{}", peer.name);
            // A restarted worker must get its old name back, because steps that may have crashed it wait for
            // an executor of that name. The previous holder of the name may still be alive, so it is renamed
            // with a numeric suffix.
            let numbered = numbered(&name, all);
            if let Some(earlier) = all.values_mut().find(|other| other.name == name) {
                self.withdraw(earlier);
                earlier.name = numbered;
            }
            let worker = Arc::new(RemoteWorker::new(self.member.clone()));
            all.insert(peer.incarnation, Entry { name, worker, slots: 0, polled: Instant::now() });
        }
        let entry = all.get_mut(&peer.incarnation)?;
        entry.polled = Instant::now();
        let Some(offer) = poll.offer else {
            self.withdraw(entry);
            return Some(entry.worker.clone());
        };
        if !entry.worker.is_open() {
            tracing::info!(worker = entry.name, address = %peer.address.ip(), "a worker takes steps");
        }
        entry.slots = offer.slots.min(MAX_GIVEN);
        entry.worker.open(poll.newest_format);
        let pool = self.member.pool();
        pool.set_serial_ports(&entry.name, poll.serial_ports);
        pool.offer(&entry.name, entry.worker.clone(), Offer { slots: entry.slots, ..offer });
        Some(entry.worker.clone())
    }

    /// Gives a worker no more attempts until its next poll.
    pub(super) fn disconnected(&self, peer: &PeerIdentity) {
        if let Some(entry) = self.workers.lock().as_ref().and_then(|all| all.get(&peer.incarnation)) {
            self.withdraw(entry);
        }
    }

    fn withdraw(&self, entry: &Entry) {
        if entry.worker.is_open() {
            tracing::info!(worker = entry.name, "a worker takes no more steps");
            self.member.pool().withdraw(&entry.name);
            entry.worker.close();
        }
    }

    pub(super) fn get(&self, peer: &PeerIdentity) -> Option<Arc<RemoteWorker>> {
        Some(self.workers.lock().as_ref()?.get(&peer.incarnation)?.worker.clone())
    }

    pub(super) fn connected(&self) -> Vec<ConnectedWorker> {
        let all = self.workers.lock();
        let mut connected = Vec::new();
        for Entry { name, worker, slots, .. } in all.iter().flat_map(HashMap::values) {
            if worker.is_open() {
                let running = worker.running();
                connected.push(ConnectedWorker { name: name.clone(), slots: *slots, running });
            }
        }
        connected.sort();
        connected
    }
}

/// Returns `name` with the lowest numeric suffix that no worker uses.
fn numbered(name: &str, all: &HashMap<Uuid, Entry>) -> String {
    let mut candidates = (2..all.len() + 3).map(|number| format!("{name}/{number}"));
    candidates.find(|candidate| all.values().all(|other| other.name != *candidate)).unwrap_or_default()
}

/// A guard that removes all workers when it is dropped, which happens when this member stops being the
/// leader.
struct Resigns<'a>(&'a Roster);

impl Drop for Resigns<'_> {
    fn drop(&mut self) {
        let all = self.0.workers.lock().take();
        self.0.member.pool().retain(&|name| !is_worker(name));
        all.into_iter().flatten().for_each(|(_, entry)| entry.worker.close());
    }
}
