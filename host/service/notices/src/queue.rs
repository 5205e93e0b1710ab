//! Decides when the next batch for one recipient starts, and which alarms it has.
//!
//! A recipient may refuse one notice and accept others. So new alarms never wait for refused ones. The alarms of a
//! refused message are soon tried again in ever smaller groups, until each is accepted or has been refused alone.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use tokio::time::Instant;
use tokio_util::task::AbortOnDropHandle;

use crate::alarms::Item;
use crate::batch::{Batch, Content};
use crate::services::{SendResult, Undelivered};

/// The maximum delay before a retry, and the maximum time spent waiting for more alarms to group. It is also
/// the interval between batches that have no new notice (see [`Batch::is_routine`]).
const LONGEST_WAIT: Duration = Duration::from_secs(60);
/// The maximum delay that a `Retry-After` header can request. Longer delays are capped.
const LONGEST_RETRY_AFTER: Duration = Duration::from_secs(3600);
/// How long a message to a person waits, so that further alarms can be included in it. The wait doubles with
/// each recent message after the first.
const GATHER: Duration = Duration::from_secs(5);
const RECENT: Duration = Duration::from_secs(600);
/// How long a message waits if it has only new silences, whose cause may affect further sensors. Sensors take turns, and
/// watches are judged one after another, so these alarms do not arrive together.
const GATHER_SILENCES: Duration = Duration::from_secs(30);

/// The delivery state for one recipient. Only one batch is sent at a time, so that the notices of an alarm
/// arrive in order.
#[derive(Default)]
pub(super) struct Queue {
    /// The running batch, and the ids of its alarms.
    running: Option<(AbortOnDropHandle<SendResult>, Vec<u64>)>,
    /// Why the last batch failed, and how many have failed in a row.
    failure: Option<(Undelivered, u32)>,
    /// The alarms whose notices the recipient has refused.
    refused: HashMap<u64, Refusal>,
    /// The number of alarms in the last batch, if the recipient refused it.
    refused_together: Option<usize>,
    /// When the last batch ended.
    ended: Option<Instant>,
    /// When the next batch started waiting.
    waiting: Option<Instant>,
    /// The times at which recent batches succeeded.
    recent: Vec<Instant>,
}

#[derive(Clone, Copy)]
struct Refusal {
    at: Instant,
    /// Whether the message had other alarms too, one of which may have been the cause.
    was_shared: bool,
}

impl Queue {
    pub(super) fn failure(&self) -> Option<&Undelivered> {
        self.failure.as_ref().map(|(error, _)| error)
    }

    /// Returns whether this member has tried the recipient yet.
    pub(super) fn has_tried(&self) -> bool {
        self.ended.is_some()
    }

    /// Notes that nothing is waiting. Returns whether the queue still has to be kept.
    pub(super) fn idle(&mut self) -> bool {
        self.failure = None;
        self.waiting = None;
        self.refused.clear();
        self.running.is_some() || !self.recent.is_empty()
    }

    /// Returns the part of `batch` that is to be sent now, if any.
    pub(super) fn take(&mut self, mut batch: Batch) -> Option<Batch> {
        if self.running.is_some() {
            return None;
        }
        let due: HashSet<u64> = batch.due_items().map(|item| item.alarm().id).collect();
        self.refused.retain(|alarm, _| due.contains(alarm));
        let takes_others = self.failure().is_none_or(|error| error.is_of_notice);
        let has_new = self.refused.len() < due.len();
        if let Content::Alarms(items) = &mut batch.content
            && takes_others
            && !self.refused.is_empty()
        {
            if has_new {
                items.retain(|item| !self.refused.contains_key(&item.alarm().id));
                return self.has_gathered(&batch).then_some(batch);
            }
            // Only the alarms in one message depend on each other.
            if batch.to.receiver.is_person() {
                let was_shared = |id: u64| self.refused.get(&id).map(|refusal| refusal.was_shared);
                let has_shared = self.refused.values().any(|refusal| refusal.was_shared);
                items.retain(|item| was_shared(item.alarm().id) == Some(has_shared));
                items.sort_by_key(|item| self.refused[&item.alarm().id].at);
                items.truncate(self.refused_together.map_or(usize::MAX, |together| together.div_ceil(2)));
                if has_shared {
                    return self.has_rested(GATHER).then_some(batch);
                }
            }
        }
        self.is_due(&batch).then_some(batch)
    }

    /// Returns whether `wait` has passed since the last batch, and also the time that the recipient has asked for.
    fn has_rested(&self, wait: Duration) -> bool {
        let asked = self.failure().map_or(Duration::ZERO, |error| error.retry_after.min(LONGEST_RETRY_AFTER));
        self.ended.is_none_or(|ended| ended.elapsed() >= wait.max(asked))
    }

    fn is_due(&mut self, batch: &Batch) -> bool {
        match &self.failure {
            Some((_, count)) => {
                self.has_rested(LONGEST_WAIT.min(Duration::from_secs((1 << count.min(&6)) - 1)))
            }
            None if batch.is_routine() => self.has_rested(LONGEST_WAIT),
            None => self.has_gathered(batch),
        }
    }

    fn has_gathered(&mut self, batch: &Batch) -> bool {
        if !batch.to.receiver.is_person() {
            return true;
        }
        let has_only_silences =
            matches!(batch.content, Content::Alarms(_)) && batch.due_items().all(Item::may_get_company);
        let least = if has_only_silences { GATHER_SILENCES } else { GATHER };
        let wait = least.max(GATHER * (1 << (self.recent.len().clamp(1, 5) - 1)));
        self.waiting.get_or_insert_with(Instant::now).elapsed() >= wait.min(LONGEST_WAIT)
    }

    /// Notes that a batch with these alarms has started.
    pub(super) fn begin(&mut self, task: AbortOnDropHandle<SendResult>, alarms: Vec<u64>) {
        self.running = Some((task, alarms));
    }

    /// Takes the result of the running batch, if it has one or if `waits` is set.
    pub(super) async fn collect(&mut self, waits: bool) {
        self.recent.retain(|at| at.elapsed() < RECENT);
        let Some((task, alarms)) = self.running.take_if(|(task, _)| waits || task.is_finished()) else {
            return;
        };
        let sent = task.await.unwrap_or_else(|error| Err(error.into()));
        let count = self.failure.take().map_or(1, |(_, count)| count.saturating_add(1));
        let now = Instant::now();
        self.ended = Some(now);
        self.waiting = None;
        self.refused_together = None;
        let Err(error) = sent else {
            self.recent.push(now);
            self.refused.retain(|alarm, _| !alarms.contains(alarm));
            return;
        };
        if error.is_of_notice {
            self.refused_together = Some(alarms.len());
            let refusal = Refusal { at: now, was_shared: alarms.len() > 1 };
            self.refused.extend(alarms.into_iter().map(|alarm| (alarm, refusal)));
        }
        self.failure = Some((error, count));
    }
}
