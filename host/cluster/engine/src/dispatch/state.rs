//! A dispatcher's record of the inquiries that are waiting and the inquiries that it is driving.

use std::collections::{BTreeSet, HashMap, VecDeque};
use std::sync::Arc;
use std::time::Instant;

use inquisitor_journal::events::{Event, Observer};
use inquisitor_resources::shares::share;
use inquisitor_values::{InquiryId, TenantName};
use parking_lot::Mutex;
use tokio::task::AbortHandle;

use super::queue::{Queue, Waiting};
use crate::drive::Drive;

/// The maximum number of inquiry ids that a tenant's queue keeps in memory. Further inquiries stay in the journal, and are read from
/// there when half of this capacity is free.
pub(super) const MAX_LINE: usize = 5_000;

#[derive(Default)]
pub(super) struct State {
    pub(super) stage: DispatcherState,
    /// The ids of inquiries that have not been looked up yet, each with the number of times that driving it
    /// has failed.
    pub(super) arrived: VecDeque<(InquiryId, u32)>,
    /// Whether the journal may hold unfinished inquiries, of any tenant, that are not in memory.
    pub(super) reload: bool,
    /// The tenants whose queues overflowed, so that some of their inquiries are only in the journal.
    pub(super) longer: BTreeSet<TenantName>,
    /// The one-time inquiries that wait for a slot.
    pub(super) queue: Queue,
    pub(super) active: HashMap<InquiryId, Active>,
    /// The task that runs the dispatch loop.
    pub(super) task: Option<AbortHandle>,
    pub(super) drives: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(super) enum DispatcherState {
    #[default]
    New,
    Driving,
    Paused,
    Stopped,
}

/// An inquiry that is being driven, or that waits for a retry after a journal failure.
pub(super) struct Active {
    /// Distinguishes this drive from an earlier drive of the same inquiry.
    pub(super) number: u64,
    pub(super) tenant: TenantName,
    pub(super) slots: usize,
    pub(super) continuous: bool,
    pub(super) resting: bool,
    pub(super) drive: Drive,
    pub(super) activity: Arc<Activity>,
    pub(super) task: AbortHandle,
}

/// An observer that records when an inquiry last made progress, and forwards the inquiry's events to
/// `observer`.
pub(super) struct Activity {
    pub(super) observer: Arc<dyn Observer>,
    /// The time of the last progress. `None` while the inquiry waits on purpose, such as for its operator.
    pub(super) last: Mutex<Option<Instant>>,
}

impl Observer for Activity {
    fn event(&self, inquiry: &InquiryId, event: Event) {
        if let Event::CleanupFailed { step, instrument, failure } = &event {
            tracing::error!(
                step,
                instrument = instrument.as_str(),
                failure,
                "a cleanup failed, so a device may still be on"
            );
        }
        match event {
            Event::StepLog { .. } | Event::StepProgress { .. } => {}
            Event::WaitingForDevice { .. } | Event::StepWaiting { .. } | Event::Asked { .. } => {
                *self.last.lock() = None;
            }
            _ => *self.last.lock() = Some(Instant::now()),
        }
        self.observer.event(inquiry, event);
    }
}

impl State {
    pub(super) fn queued(&self) -> usize {
        self.arrived.len() + self.queue.len()
    }

    pub(super) fn driven(&self, continuous: bool) -> usize {
        self.active.values().filter(|active| active.continuous == continuous && !active.resting).count()
    }

    /// Removes and returns the next inquiry whose tenant may take one of the `slots`. A tenant with no
    /// running inquiry always gets a slot, because other tenants may hold theirs indefinitely.
    pub(super) fn next(&mut self, slots: usize) -> Option<Waiting> {
        if self.queue.len() == 0 {
            return None;
        }
        let slots = slots.max(1);
        let driven = self.active.values().filter(|active| !active.continuous && !active.resting);
        let mut tenants: HashMap<&TenantName, usize> = HashMap::new();
        driven.for_each(|active| *tenants.entry(&active.tenant).or_default() += active.slots);
        // A large inquiry may take more slots than its tenant's share, but only the share counts towards the
        // total.
        let is_full = tenants.values().map(|has| (*has).min(share(slots))).sum::<usize>() >= slots;
        self.queue.pop(|tenant| tenants.get(tenant).is_none_or(|has| !is_full && *has < share(slots)))
    }

    pub(super) fn knows(&self, inquiry: &InquiryId) -> bool {
        self.active.contains_key(inquiry) || self.queue.contains(inquiry)
    }

    /// Adds an inquiry to its tenant's queue. Returns false if the queue is full or has overflowed into the
    /// journal. In that case, a later reload finds this inquiry in the journal, after the earlier ones.
    pub(super) fn line_up(&mut self, waiting: Waiting) -> bool {
        if self.longer.contains(&waiting.tenant) || self.queue.of(&waiting.tenant) >= MAX_LINE {
            self.longer.insert(waiting.tenant);
            return false;
        }
        self.queue.push(waiting);
        true
    }

    /// Returns whether the journal should be read now for inquiries that are not in memory. If so, clears the
    /// flags that asked for the read.
    pub(super) fn take_refill(&mut self) -> bool {
        // Reading the journal costs more the more unfinished inquiries there are. So wait until an overflowed
        // queue is half empty.
        let has_room = |tenant: &TenantName| self.queue.of(tenant) <= MAX_LINE / 2;
        let is_worth_it = self.reload || self.longer.iter().any(has_room);
        let is_due = is_worth_it && self.stage == DispatcherState::Driving;
        if is_due {
            self.reload = false;
            self.longer.clear();
        }
        is_due
    }

    pub(super) fn forget_waiting(&mut self) {
        self.arrived.clear();
        self.queue.clear();
        self.reload = false;
        self.longer.clear();
    }
}
