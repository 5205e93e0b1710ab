//! What a call holds while it computes: a call slot, its open files at most, and its memory with room to grow.
//!
//! A call that waits for its device exchanges all that for a [`Room`] of the size that it really has. So the number of calls
//! that can wait depends on the host's memory, and devices that hang keep no other call from running.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use inquisitor_resources::reservation::Reservation;
use inquisitor_resources::shares::{Claim, Share, Shares};
use inquisitor_runtime::{Footprint, Seat};
use inquisitor_values::{InquiryId, TenantName};
use parking_lot::Mutex;
use tokio::time::Instant;

use super::idle::{Importance, Owner};
use super::room::{Needs, Room};
use super::rooms::Rooms;
use crate::attempt::OnWaiting;

/// A call that has waited this long may close an idle connection to get its room. If it then fails, its device hangs.
const LONG_WAIT: Duration = Duration::from_secs(1);

pub(super) struct CallSeat {
    tenant: TenantName,
    reservation: Reservation,
    rooms: Arc<Rooms>,
    state: Mutex<State>,
}

struct State {
    /// The call slot and the open files, in the order in which a call takes them. Empty while the call waits.
    shares: Vec<Share>,
    /// The claims to those shares, while the call waits.
    claims: Vec<Claim>,
    room: Option<Room>,
    /// Taken at the first wait.
    on_waiting: OnWaiting,
    /// When the latest wait began, and the KiB that the call had then. `None` once the device has answered soon enough.
    latest_wait: Option<(Instant, usize)>,
}

impl CallSeat {
    /// `room` is the one that the call has inherited with its session.
    pub(super) fn new(
        tenant: TenantName,
        reservation: Reservation,
        rooms: Arc<Rooms>,
        shares: Vec<Share>,
        room: Option<Room>,
        on_waiting: OnWaiting,
    ) -> Arc<Self> {
        let state = State { shares, claims: Vec::new(), room, on_waiting, latest_wait: None };
        Arc::new(Self { tenant, reservation, rooms, state: Mutex::new(state) })
    }

    /// Returns the shares and the room of a call that has ended. The room serves its session until the next round.
    pub(super) fn vacate(&self) -> (Vec<Share>, Option<Room>) {
        let mut state = self.state.lock();
        (std::mem::take(&mut state.shares), state.room.take())
    }

    /// Returns the KiB with which the call has waited, if its last wait was long.
    pub(super) fn long_wait_kib(&self) -> Option<usize> {
        let (since, kib) = self.state.lock().latest_wait?;
        if since.elapsed() >= LONG_WAIT { Some(kib) } else { None }
    }
}

impl Seat for CallSeat {
    fn give_up(&self, footprint: &Footprint, waited: Duration) -> bool {
        let mut state = self.state.lock();
        let needs = Needs { memory_kib: footprint.bytes().div_ceil(1024), files: footprint.connections };
        state.latest_wait = Instant::now().checked_sub(waited).map(|since| (since, needs.memory_kib));
        let importance = if waited >= LONG_WAIT { Importance::Essential } else { Importance::Connected };
        state.room = self.rooms.find(&self.tenant, needs, state.room.take(), importance).ok();
        if state.room.is_none() {
            return false;
        }
        self.reservation.suspend();
        state.claims = state.shares.drain(..).map(Share::release).collect();
        if let Some(on_waiting) = state.on_waiting.take() {
            on_waiting();
        }
        true
    }

    fn take_again(&self) -> BoxFuture<'_, ()> {
        let claims = {
            let mut state = self.state.lock();
            state.latest_wait.take_if(|(since, _)| since.elapsed() < LONG_WAIT);
            std::mem::take(&mut state.claims)
        };
        Box::pin(self.reservation.resume(async move {
            for claim in claims {
                let share = claim.wait().await;
                self.state.lock().shares.push(share);
            }
        }))
    }
}

/// The instruments whose last call has waited long and failed. Their next calls take turns in half of the rooms, so that the
/// other half stays free however many devices hang.
pub(super) struct Hanging {
    /// The KiB with which each has waited.
    owners: Mutex<HashMap<Owner, usize>>,
    memory: Shares,
    /// A room counts as at least this many KiB, because its instance and its connection are limited too.
    least_kib: usize,
}

impl Hanging {
    pub(super) fn new(rooms: &Rooms) -> Self {
        let (kib, count) = rooms.capacity();
        Self { owners: Mutex::default(), memory: Shares::new(kib / 2), least_kib: kib / count }
    }

    /// Waits for the owner's turn, if its device hangs. The call must hold the result.
    pub(super) async fn turn(&self, owner: &Owner, tenant: &str, on_waiting: &OnWaiting) -> Option<Share> {
        let kib = *self.owners.lock().get(owner)?;
        on_waiting.iter().for_each(|on_waiting| on_waiting());
        Some(self.memory.wait(Some(tenant), kib.max(self.least_kib)).await)
    }

    /// Notes how a call has ended: after a long wait with this many KiB, or otherwise.
    pub(super) fn note(&self, owner: Owner, kib: Option<usize>) {
        let mut owners = self.owners.lock();
        match kib {
            Some(kib) => owners.insert(owner, kib),
            None => owners.remove(&owner),
        };
    }

    pub(super) fn forget(&self, inquiry: &InquiryId) {
        self.owners.lock().retain(|owner, _| owner.inquiry() != inquiry);
    }
}
