//! Tracks when each other member last answered, and why requests to it failed.

use std::collections::BTreeMap;

use parking_lot::{Mutex, MutexGuard};
use tokio::time::Instant;

/// The outcome of this member's latest exchanges with each other member.
#[derive(Default)]
pub(crate) struct Contacts(Mutex<State>);

#[derive(Default)]
struct State {
    leader: Option<Instant>,
    members: BTreeMap<u64, Contact>,
    /// How many milliseconds each member's clock is ahead of this member's.
    clock_offsets: BTreeMap<u64, i64>,
}

#[derive(Debug, Clone, Default)]
pub(crate) struct Contact {
    /// The time of the member's last answer.
    pub(crate) heard: Option<Instant>,
    /// The reason for the latest failed request, or `None` if no request has failed since the member's last
    /// answer.
    pub(crate) problem: Option<String>,
    /// Whether the failure in `problem` is that no connection could be made to the member's address.
    pub(crate) is_unreachable: bool,
}

impl Contacts {
    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock()
    }

    pub(crate) fn heard_leader(&self) {
        self.lock().leader = Some(Instant::now());
    }

    /// Returns the time at which this member last heard from its leader.
    pub(crate) fn leader(&self) -> Option<Instant> {
        self.lock().leader
    }

    pub(crate) fn answered(&self, id: u64) {
        self.lock().members.insert(id, Contact { heard: Some(Instant::now()), ..Contact::default() });
    }

    /// Notes why a member did not answer.
    pub(crate) fn failed(&self, id: u64, problem: String, is_unreachable: bool) {
        let mut state = self.lock();
        let contact = state.members.entry(id).or_default();
        (contact.problem, contact.is_unreachable) = (Some(problem), is_unreachable);
    }

    pub(crate) fn of(&self, id: u64) -> Contact {
        self.lock().members.get(&id).cloned().unwrap_or_default()
    }

    pub(crate) fn set_clock_offsets(&self, offsets: BTreeMap<u64, i64>) {
        self.lock().clock_offsets = offsets;
    }

    pub(crate) fn clock_offset(&self, id: u64) -> Option<i64> {
        self.lock().clock_offsets.get(&id).copied()
    }

    /// Forgets members that have left the cluster.
    pub(crate) fn retain(&self, is_member: impl Fn(u64) -> bool) {
        self.lock().members.retain(|id, _| is_member(*id));
    }
}
