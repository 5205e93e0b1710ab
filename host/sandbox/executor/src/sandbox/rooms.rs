//! The budgets from which sessions get their [rooms](Room).
//!
//! They are apart from the budgets of calls, so that a call never waits for an open session, and never displaces one.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use inquisitor_attempts::Shortage;
use inquisitor_resources::shares::Shares;
use inquisitor_runtime::Runtime;
use inquisitor_values::TenantName;
use parking_lot::Mutex;

use super::idle::{IdleSessions, Importance};
use super::room::{Needs, Room};

/// The shortest time between two warnings about sessions that do not fit.
const WARNING_INTERVAL: Duration = Duration::from_secs(600);

/// The budgets of all sessions that stay open.
pub(super) struct Rooms {
    idle: Arc<IdleSessions>,
    /// In KiB.
    memory: Shares,
    instances: Shares,
    files: Shares,
    refused: AtomicU64,
    last_warning: Mutex<Option<Instant>>,
}

/// The sessions that a host keeps open between rounds or steps, for its metrics.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct KeptSessions {
    /// The number of sessions.
    pub count: usize,
    /// The memory that they hold, in bytes.
    pub bytes: u64,
    /// The memory that all sessions together may hold, in bytes.
    pub max_bytes: u64,
    /// How often a session was closed because it did not fit.
    pub refused: u64,
}

impl Rooms {
    /// Creates the budgets for at most `instances` sessions.
    pub(super) fn new(runtime: &Runtime, instances: usize, idle: Arc<IdleSessions>) -> Self {
        Self {
            idle,
            memory: runtime.memory().kept().clone(),
            instances: Shares::new(instances),
            files: Shares::new(runtime.files().whole() / 4),
            refused: AtomicU64::new(0),
            last_warning: Mutex::default(),
        }
    }

    /// Returns the KiB of all rooms together, and how many rooms can have a connection.
    pub(super) fn capacity(&self) -> (usize, usize) {
        (self.memory.whole(), self.instances.whole().min(self.files.whole()))
    }

    /// Finds the room for a session, if necessary by closing less important sessions of its tenant.
    pub(super) fn find(
        &self,
        tenant: &TenantName,
        needs: Needs,
        earlier: Option<Room>,
        importance: Importance,
    ) -> Result<Room, Shortage> {
        let mut found = self.fit(tenant, needs, earlier);
        while found.is_err()
            && let Some(displaced) = self.idle.take_below(tenant, importance)
        {
            self.idle.close(displaced);
            found = self.fit(tenant, needs, None);
        }
        found
    }

    /// Takes the room for a session. If the session already has a room, that room is adapted to its needs.
    fn fit(&self, tenant: &str, needs: Needs, earlier: Option<Room>) -> Result<Room, Shortage> {
        if let Some(mut room) = earlier {
            if !room.memory.resize(needs.memory_kib) {
                return Err(Shortage::Memory);
            }
            if !room.files.resize(needs.files) {
                return Err(Shortage::Files);
            }
            return Ok(room);
        }
        let take =
            |budget: &Shares, amount, shortage| budget.take(Some(tenant), amount, "").map_err(|_| shortage);
        Ok(Room {
            memory: take(&self.memory, needs.memory_kib, Shortage::Memory)?,
            files: take(&self.files, needs.files, Shortage::Files)?,
            _instance: take(&self.instances, 1, Shortage::Instances)?,
        })
    }

    /// Counts a session that was closed for lack of room, and tells the operator from time to time.
    pub(super) fn note_refusal(&self, shortage: Shortage, inquiry: &str, step: &str) {
        self.refused.fetch_add(1, Ordering::Relaxed);
        let mut last_warning = self.last_warning.lock();
        if last_warning.is_none_or(|last| last.elapsed() >= WARNING_INTERVAL) {
            *last_warning = Some(Instant::now());
            tracing::warn!(inquiry, step, connected = self.instances.taken(), "{shortage}");
        }
    }

    pub(super) fn status(&self) -> KeptSessions {
        KeptSessions {
            count: self.instances.taken(),
            bytes: self.memory.taken() as u64 * 1024,
            max_bytes: self.memory.whole() as u64 * 1024,
            refused: self.refused.load(Ordering::Relaxed),
        }
    }
}
