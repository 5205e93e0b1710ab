//! Keeps sessions open between the rounds of a continuous inquiry if their instruments hold connections. So the host connects to a meter
//! once, and not every second.
//!
//! An idle session holds memory, connections and an instance of the sandbox, but no slot for a call. Keeping it only saves time. If there
//! is no room, or the next round is very late or runs elsewhere, the session is closed and the instrument is opened again.
//! It is also closed when another step needs a device that takes only one client.

use std::collections::HashMap;
use std::sync::Arc;

use inquisitor_resources::shares::Share;
use inquisitor_runtime::Session;
use parking_lot::{Mutex, MutexGuard};
use tokio::time::Instant;
use tokio_util::task::AbortOnDropHandle;

use crate::devices::Devices;

/// KiB that the host itself needs for an idle session, beside the memory of the guest.
pub(super) const HELD: usize = 256;

pub(super) struct IdleSessions {
    sessions: Mutex<HashMap<Owner, Kept>>,
    most: usize,
}

/// Inquiry and step.
pub(super) type Owner = (String, String);

struct Kept {
    session: Session,
    devices: Devices,
    _shares: [Share; 2],
    _closes: AbortOnDropHandle<()>,
}

impl IdleSessions {
    /// Room for this many sessions.
    pub(super) fn new(most: usize) -> Arc<Self> {
        Arc::new(Self { sessions: Mutex::default(), most })
    }

    /// Take out the session that the round before left open.
    pub(super) fn take(&self, owner: &Owner) -> Option<Session> {
        self.sessions().remove(owner).map(|kept| kept.session)
    }

    /// Keep a session, and the shares that it occupies, until the next round is very late. Closes it if there is no room.
    pub(super) fn keep(
        self: &Arc<Self>,
        owner: Owner,
        session: Session,
        devices: Devices,
        shares: [Share; 2],
        until: Instant,
    ) {
        let (idle, expired) = (Arc::downgrade(self), owner.clone());
        // Locked before the timer begins, or it could end before there is something to close.
        let mut sessions = self.sessions();
        let closes = tokio::spawn(async move {
            tokio::time::sleep_until(until).await;
            let session = idle.upgrade().and_then(|idle| idle.take(&expired));
            drop(session);
        });
        let kept = Kept { session, devices, _shares: shares, _closes: AbortOnDropHandle::new(closes) };
        if sessions.len() < self.most {
            sessions.insert(owner, kept);
        }
    }

    /// Closes a session unless it served the attempt just before this one. It would lack the state that another attempt left.
    pub(super) fn close_if_stale(&self, owner: &Owner, attempt: u32) {
        let mut sessions = self.sessions();
        if sessions.get(owner).is_some_and(|kept| kept.session.attempt().saturating_add(1) != attempt) {
            sessions.remove(owner);
        }
    }

    pub(super) fn has(&self, owner: &Owner) -> bool {
        self.sessions().contains_key(owner)
    }

    /// Closes the sessions of other steps that would keep this step from its devices. Returns whether there were any.
    pub(super) fn make_way(&self, owner: &Owner, devices: &Devices) -> bool {
        let mut sessions = self.sessions();
        let before = sessions.len();
        sessions.retain(|other, kept| other == owner || !devices.conflict_with(&kept.devices));
        sessions.len() < before
    }

    pub(super) fn close(&self, inquiry: &str) {
        self.sessions().retain(|(of, _), _| of != inquiry);
    }

    fn sessions(&self) -> MutexGuard<'_, HashMap<Owner, Kept>> {
        self.sessions.lock()
    }
}
