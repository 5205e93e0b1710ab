//! The inquiries that a dispatcher knows: those that wait, and those that it drives.

use std::collections::{BTreeSet, HashMap, VecDeque};
use std::sync::Arc;
use std::time::Instant;

use inquisitor_journal::events::{Event, Observer};
use inquisitor_resources::shares::share;
use inquisitor_values::InquiryId;
use parking_lot::Mutex;
use tokio::task::AbortHandle;

use super::queue::{Queue, Waiting};
use crate::drive::Drive;

/// Most ids in memory of inquiries that wait in one line. Each tenant has a line for inquiries that run once, and one for
/// continuous ones. The rest of a line is read from the journal when half of this is free.
pub(super) const MAX_LINE: usize = 5_000;

#[derive(Default)]
pub(super) struct State {
    pub(super) stage: DispatcherState,
    /// Ids of inquiries that are not looked up yet, with how often driving them has failed.
    pub(super) arrived: VecDeque<(InquiryId, u32)>,
    /// Whether the journal may have unfinished inquiries of any tenant that are not here.
    pub(super) reload: bool,
    /// Lines of which the journal has more: whether they are for continuous inquiries, and the tenant.
    pub(super) longer: BTreeSet<(bool, String)>,
    pub(super) once: Queue,
    pub(super) continuous: Queue,
    pub(super) active: HashMap<InquiryId, Active>,
    /// The loop.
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

/// An inquiry that is being driven, or rests after its journal failed.
pub(super) struct Active {
    /// Tells this drive from an earlier one of the same inquiry.
    pub(super) number: u64,
    pub(super) tenant: String,
    pub(super) slots: usize,
    pub(super) continuous: bool,
    pub(super) resting: bool,
    pub(super) drive: Drive,
    pub(super) activity: Arc<Activity>,
    pub(super) task: AbortHandle,
}

/// Notes when an inquiry last got further, and passes its events on.
pub(super) struct Activity {
    pub(super) observer: Arc<dyn Observer>,
    pub(super) last: Mutex<Instant>,
}

impl Observer for Activity {
    fn event(&self, inquiry: &InquiryId, event: Event) {
        if !matches!(event, Event::StepLog { .. } | Event::StepProgress { .. }) {
            *self.last.lock() = Instant::now();
        }
        self.observer.event(inquiry, event);
    }
}

impl State {
    pub(super) fn queued(&self) -> usize {
        self.arrived.len() + self.once.len() + self.continuous.len()
    }

    pub(super) fn driven(&self, continuous: bool) -> usize {
        self.active.values().filter(|active| active.continuous == continuous && !active.resting).count()
    }

    /// Take out the next inquiry whose tenant may have one of the `slots`. A tenant of which nothing runs always gets one:
    /// others may keep their slots for as long as they like.
    pub(super) fn next(&mut self, continuous: bool, slots: usize) -> Option<Waiting> {
        let slots = slots.max(1);
        let driven = self.active.values().filter(|active| active.continuous == continuous && !active.resting);
        let mut tenants: HashMap<&str, usize> = HashMap::new();
        driven.for_each(|active| *tenants.entry(&active.tenant).or_default() += active.slots);
        // A large inquiry may take more than its tenant's share, but counts for no more than that.
        let is_full = tenants.values().map(|has| (*has).min(share(slots))).sum::<usize>() >= slots;
        let queue = if continuous { &mut self.continuous } else { &mut self.once };
        queue.pop(|tenant| tenants.get(tenant).is_none_or(|has| !is_full && *has < share(slots)))
    }

    pub(super) fn knows(&self, inquiry: &InquiryId) -> bool {
        self.active.contains_key(inquiry) || self.once.contains(inquiry) || self.continuous.contains(inquiry)
    }

    pub(super) fn queue(&mut self, continuous: bool) -> &mut Queue {
        if continuous { &mut self.continuous } else { &mut self.once }
    }

    /// Add an inquiry to its tenant's line. False if earlier ones of this line are only in the journal, where this one is found
    /// after them.
    pub(super) fn line_up(&mut self, continuous: bool, waiting: Waiting) -> bool {
        let line = (continuous, waiting.tenant.clone());
        if self.longer.contains(&line) || self.queue(continuous).of(&waiting.tenant) >= MAX_LINE {
            self.longer.insert(line);
            return false;
        }
        self.queue(continuous).push(waiting);
        true
    }

    /// Whether the journal is to be read now for inquiries that are not here.
    pub(super) fn take_refill(&mut self) -> bool {
        // Reading takes time for each inquiry that has not ended, so wait until half of a line is free.
        let has_room = |(continuous, tenant): &(bool, String)| {
            let queue = if *continuous { &self.continuous } else { &self.once };
            queue.of(tenant) <= MAX_LINE / 2
        };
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
        self.once.clear();
        self.continuous.clear();
        self.reload = false;
        self.longer.clear();
    }
}
