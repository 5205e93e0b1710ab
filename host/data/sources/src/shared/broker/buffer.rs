//! Holds the messages of one step until they are committed, and its losses until a round has reported them. It also tracks
//! the state of the step's connection.

use std::collections::VecDeque;

use inquisitor_attempts::{StepRecord, StepState};
use inquisitor_model::cause::Cause;
use inquisitor_model::loss::{Loss, Part};
use inquisitor_resources::shares::{Share, Shares};
use inquisitor_values::{TenantName, TimeSpan, Timestamp};

use super::decode::RowsSoFar;
use super::heard::Heard;
use super::message::Delivery;

/// The memory for buffered messages that each tenant is guaranteed, in KiB.
pub(crate) const MIN_MESSAGE_KIB: usize = 4 << 10;
/// A batch takes no further message once it has this many bytes. Each batch is one Raft entry.
const FULL_BATCH: usize = 512 << 10;

#[derive(Default)]
pub(super) struct Buffer {
    /// The rows that are not committed yet, oldest first.
    batches: VecDeque<Batch>,
    /// Losses that no round has taken yet. `given_losses` holds the losses that a round has taken but not
    /// acknowledged.
    losses: Vec<Loss>,
    given_losses: Vec<Loss>,
    /// The ongoing loss while the host is not listening, or while the messages that the broker kept are still
    /// arriving. It is recoverable if the broker is expected to keep the messages.
    outage: Option<Loss>,
    /// Whether every message so far was durable, which means that the broker would have kept it during an
    /// outage. `None` before the first message.
    is_durable: Option<bool>,
    /// The shortest expiry interval of any message so far. After this interval, the broker would have
    /// discarded the message.
    expiry: Option<TimeSpan>,
    pub(super) so_far: RowsSoFar,
}

/// Rows as JSON Lines, with the host memory that is reserved for them.
pub(super) struct Batch {
    pub(super) rows: String,
    /// When the first and the last of the rows arrived.
    arrived: (Timestamp, Timestamp),
    memory: Vec<Share>,
}

impl Batch {
    fn add(&mut self, lines: &str, memory: &Shares, tenant: &TenantName) -> bool {
        if self.rows.len() + lines.len() > self.rows.capacity() {
            let more = lines.len().max(self.rows.len() / 2).div_ceil(1024);
            let Ok(share) = memory.take(Some(tenant), more, "KiB") else { return false };
            self.memory.push(share);
            self.rows.reserve_exact(more * 1024);
        }
        self.rows.push_str(lines);
        true
    }
}

impl Buffer {
    /// Creates the buffer for a step that another host, or an earlier run of this host, began. The time since
    /// the last round counts as a loss, unless that host left a handover mark (see [`Buffer::handover`]). Its committed
    /// messages are in the inbox, but it may have known of losses that no round has reported.
    pub(super) fn after(step: &StepState, submitted: Timestamp) -> Self {
        let outage = |record: &StepRecord| record.losses.iter().find(|loss| loss.is_recoverable).cloned();
        let earlier = step.history.iter().map(|(_, record)| record);
        let completed = earlier.chain(&step.record).rfind(|record| record.result.is_completed());
        let since =
            completed.map_or(submitted, |record| outage(record).map_or(record.started, |loss| loss.from));
        // Check whether the previous host handed over cleanly. A host connects only during a round for which
        // it holds a lease. So if no lease was granted after the handover mark, no host has taken a message
        // from the broker since the mark. Only a loss of zero length counts as a mark, because during a
        // longer outage the previous host may have been receiving the queued messages.
        let last = step.record.as_ref().filter(|last| last.result.is_completed());
        let mark = last.and_then(outage).filter(|loss| loss.length() == TimeSpan::ZERO);
        let is_kept = mark.is_some();
        let expiry = match mark {
            Some(Loss { cause: Cause::KeptByBroker { expiry }, .. }) => expiry,
            _ => None,
        };
        let loss = Loss::new(Part::Window, since, since, Cause::DriverChanged);
        Self {
            outage: Some(Loss { is_recoverable: is_kept, ..loss }),
            is_durable: is_kept.then_some(true),
            expiry,
            so_far: if last.is_some() { RowsSoFar::Rows } else { RowsSoFar::Silence },
            ..Self::default()
        }
    }

    /// Adds the rows and losses that arrived at `now`. `memory` is the pool of memory for messages, measured
    /// in KiB.
    pub(super) fn push(&mut self, heard: Heard, now: Timestamp, memory: &Shares, tenant: &TenantName) {
        self.so_far.note(&heard.rows, heard.delivery);
        if let Some(delivery) = heard.delivery.filter(|delivery| !delivery.is_retained) {
            self.learn(delivery);
        }
        heard.losses.into_iter().for_each(|loss| self.add_loss(loss));
        if !self.add(&heard.rows.lines, now, memory, tenant) {
            self.add_loss(Loss::new(Part::Message, now, now, Cause::NoRoom));
        }
    }

    pub(super) fn add_loss(&mut self, loss: Loss) {
        loss.append_to(&mut self.losses);
    }

    /// Reports the rows that are not committed yet as lost, and drops them.
    pub(super) fn lose_rows(&mut self) {
        for Batch { arrived: (from, until), .. } in self.take_rows() {
            self.add_loss(Loss::new(Part::Message, from, until, Cause::NoRoom));
        }
    }

    /// Learns from a message whether, and for how long, the broker keeps messages during an outage.
    fn learn(&mut self, delivery: Delivery) {
        self.is_durable = Some(delivery.is_durable && self.is_durable != Some(false));
        // During an outage, do not lower a known expiry: a kept message reports only its remaining lifetime.
        if self.outage.is_none() || self.expiry.is_none() {
            let expiry = delivery.expiry.map(|seconds| TimeSpan::from_secs(seconds.into()));
            self.expiry = self.expiry.into_iter().chain(expiry).min();
        }
    }

    /// Notes that the broker has delivered as many kept messages as its queue holds, so it may have dropped others.
    pub(super) fn overflowed(&mut self) {
        if let Some(outage) = self.outage.as_mut().filter(|outage| outage.is_recoverable) {
            outage.is_recoverable = false;
            outage.cause = Cause::QueueFull;
        }
    }

    /// Returns false if the host has no memory for the lines.
    fn add(&mut self, lines: &str, now: Timestamp, memory: &Shares, tenant: &TenantName) -> bool {
        if lines.is_empty() {
            return true;
        }
        let open = self.batches.pop_back_if(|last| last.rows.len() < FULL_BATCH);
        let mut batch =
            open.unwrap_or(Batch { rows: String::new(), arrived: (now, now), memory: Vec::new() });
        let is_added = batch.add(lines, memory, tenant);
        batch.arrived.1 = now;
        if !batch.rows.is_empty() {
            self.batches.push_back(batch);
        }
        is_added
    }

    /// Takes the rows that are not committed yet. The caller [puts back](Self::put_back) those that it cannot commit.
    pub(super) fn take_rows(&mut self) -> VecDeque<Batch> {
        std::mem::take(&mut self.batches)
    }

    pub(super) fn put_back(&mut self, mut batches: VecDeque<Batch>) {
        batches.append(&mut self.batches);
        self.batches = batches;
    }

    /// Starts an outage at `since`, unless one is already in progress. `has_session` tells whether the broker
    /// keeps collecting messages in the meantime.
    pub(super) fn disconnected(&mut self, since: Timestamp, cause: Cause, has_session: bool) {
        let is_kept = has_session && self.is_durable == Some(true);
        let outage = self
            .outage
            .get_or_insert(Loss { is_recoverable: true, ..Loss::new(Part::Window, since, since, cause) });
        outage.is_recoverable &= is_kept;
    }

    /// Returns a handover mark: a recoverable loss of zero length, which records that the host stopped
    /// listening cleanly at `now`. Returns `None` unless the broker will keep all later messages.
    /// [`Buffer::after`] looks for this mark.
    pub(super) fn handover(&self, now: Timestamp) -> Option<Loss> {
        if self.outage.is_some() || self.is_durable != Some(true) {
            return None;
        }
        // The expiry tells the next host that drives the inquiry how long the broker keeps the messages.
        let cause = Cause::KeptByBroker { expiry: self.expiry };
        Some(Loss { is_recoverable: true, ..Loss::new(Part::Window, now, now, cause) })
    }

    /// Returns since when the host has not been listening.
    pub(super) fn outage_start(&self) -> Option<Timestamp> {
        self.outage.as_ref().map(|outage| outage.from)
    }

    /// Returns whether there is an outage whose messages the broker is expected to deliver.
    pub(super) fn is_recovering(&self) -> bool {
        self.outage.as_ref().is_some_and(|outage| outage.is_recoverable)
    }

    /// Marks the outage as unrecoverable: the broker is not expected to deliver the messages that were
    /// missed.
    pub(super) fn give_up_recovery(&mut self) {
        self.outage.iter_mut().for_each(|outage| outage.is_recoverable = false);
    }

    /// Ends the outage at `now`. The outage is recorded as a loss unless the broker has delivered the missed
    /// messages.
    pub(super) fn end_outage(&mut self, now: Timestamp) {
        let Some(outage) = self.outage.take() else { return };
        let mut outage = Loss { until: now.max(outage.from), ..outage };
        if let Some(expiry) = self.expiry
            && outage.is_recoverable
            && outage.length() >= expiry
        {
            outage.cause = Cause::Expired { expiry };
            outage.is_recoverable = false;
        }
        if !outage.is_recoverable {
            outage.append_to(&mut self.losses);
        }
    }

    /// Returns the losses for a round at `now`. The buffer keeps them until [`Buffer::acknowledge`] is called.
    pub(super) fn losses(&mut self, now: Timestamp) -> Vec<Loss> {
        self.losses.drain(..).for_each(|loss| loss.append_to(&mut self.given_losses));
        let mut losses = self.given_losses.clone();
        losses.extend(self.outage.clone().map(|outage| Loss { until: now.max(outage.from), ..outage }));
        losses
    }

    /// Discards the losses that were given to the last round.
    pub(super) fn acknowledge(&mut self) {
        self.given_losses.clear();
    }

    /// Returns whether some rows are not committed yet.
    pub(super) fn has_rows(&self) -> bool {
        !self.batches.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use inquisitor_attempts::{RoundCounts, StepResult, Token};

    use super::super::decode::Rows;
    use super::*;

    fn cut() -> Cause {
        Cause::Failed { message: "cut".to_owned() }
    }

    fn memory() -> Shares {
        Shares::with_least(MIN_MESSAGE_KIB, MIN_MESSAGE_KIB)
    }

    fn heard(row: &str, is_durable: bool) -> Heard {
        let delivery = Some(Delivery { is_durable, ..Delivery::default() });
        Heard { rows: Rows { lines: row.to_owned(), ..Rows::default() }, losses: Vec::new(), delivery }
    }

    /// A step whose last round ended with this loss.
    fn ended_with(loss: Loss) -> StepState {
        let mut record = StepRecord::without_call(
            StepResult::Inline(Default::default()),
            Timestamp::from_nanos(1),
            Timestamp::from_nanos(3),
        );
        record.losses = vec![loss];
        StepState {
            token: Token { term: 1, attempt: 1 },
            executor: "a".to_owned(),
            leased: None,
            round: 0,
            missed: 0,
            earlier: Vec::new(),
            record: Some(record),
            history: Vec::new(),
            counted: RoundCounts::default(),
        }
    }

    /// Returns the rows, and for each loss its span and whether it is recoverable.
    fn take(buffer: &mut Buffer, now: Timestamp) -> (String, Vec<(i64, i64, bool)>) {
        let losses = buffer.losses(now);
        (
            buffer.take_rows().into_iter().map(|batch| batch.rows).collect(),
            losses
                .iter()
                .map(|one| (one.from.as_nanos(), one.until.as_nanos(), one.is_recoverable))
                .collect(),
        )
    }

    #[test]
    fn a_message_without_room_is_a_loss_until_a_round_has_reported_it() {
        let mut buffer = Buffer::default();
        let memory = memory();
        buffer.push(heard("a", false), Timestamp::from_nanos(1), &memory, &"acme".into());
        let others = memory.take(Some("acme"), MIN_MESSAGE_KIB - 1, "KiB").unwrap();
        buffer.push(heard(&"x".repeat(2048), false), Timestamp::from_nanos(3), &memory, &"acme".into());
        drop(others);
        let uncommitted = buffer.take_rows();
        buffer.push(heard("b", false), Timestamp::from_nanos(4), &memory, &"acme".into());
        buffer.put_back(uncommitted);
        assert_eq!(take(&mut buffer, Timestamp::from_nanos(5)), ("ab".to_owned(), vec![(3, 3, false)]));
        buffer.acknowledge();
        assert_eq!(
            (take(&mut buffer, Timestamp::from_nanos(6)), memory.taken()),
            ((String::new(), vec![]), 0)
        );
    }

    #[test]
    fn an_outage_is_recoverable_only_if_every_message_so_far_was_durable() {
        for (messages, is_recoverable) in [(&[true, true][..], true), (&[false, true], false), (&[], false)] {
            let mut buffer = Buffer::default();
            messages.iter().for_each(|is_durable| {
                buffer.push(heard("a", *is_durable), Timestamp::from_nanos(1), &memory(), &"acme".into());
            });
            buffer.disconnected(Timestamp::from_nanos(2), cut(), true);
            assert_eq!(take(&mut buffer, Timestamp::from_nanos(5)).1, [(2, 5, is_recoverable)]);
            buffer.acknowledge();
            buffer.end_outage(Timestamp::from_nanos(7));
            assert_eq!(
                take(&mut buffer, Timestamp::from_nanos(8)).1,
                if is_recoverable { vec![] } else { vec![(2, 7, false)] }
            );
        }
    }

    #[test]
    fn the_next_driver_relies_on_the_broker_only_after_a_handover() {
        for (until, is_recoverable) in [(2, true), (3, false)] {
            let step = ended_with(Loss {
                is_recoverable: true,
                ..Loss::new(
                    Part::Window,
                    Timestamp::from_nanos(2),
                    Timestamp::from_nanos(until),
                    Cause::KeptByBroker { expiry: None },
                )
            });
            assert_eq!(
                take(&mut Buffer::after(&step, Timestamp::EPOCH), Timestamp::from_nanos(5)).1,
                [(2, 5, is_recoverable)]
            );
        }
    }

    #[test]
    fn an_outage_that_outlasts_the_messages_is_a_loss_also_for_the_next_driver() {
        let expiring = |seconds| Heard {
            delivery: Some(Delivery { is_durable: true, is_retained: false, expiry: Some(seconds) }),
            ..Heard::default()
        };
        for (away, losses) in [(59_000_000_000, vec![]), (60_000_000_000, vec![(0, 60_000_000_000, false)])] {
            let mut first = Buffer::default();
            for heard in [expiring(3600), expiring(60), heard("a", true)] {
                first.push(heard, Timestamp::EPOCH, &memory(), &"acme".into());
            }
            let mark = first.handover(Timestamp::EPOCH).unwrap();
            assert_eq!(mark.cause, Cause::KeptByBroker { expiry: Some(TimeSpan::MINUTE) });
            let next = Buffer::after(&ended_with(mark), Timestamp::EPOCH);
            first.disconnected(Timestamp::EPOCH, cut(), true);
            let away = Timestamp::from_nanos(away);
            for mut buffer in [first, next] {
                buffer.push(expiring(1), away, &memory(), &"acme".into());
                buffer.end_outage(away);
                assert_eq!(take(&mut buffer, away).1, losses);
            }
        }
    }

    #[test]
    fn an_outage_is_a_loss_if_the_queue_may_have_overflowed() {
        let mut buffer = Buffer::default();
        buffer.push(heard("a", true), Timestamp::from_nanos(1), &memory(), &"acme".into());
        buffer.disconnected(Timestamp::from_nanos(2), cut(), true);
        buffer.overflowed();
        buffer.end_outage(Timestamp::from_nanos(8));
        assert_eq!(take(&mut buffer, Timestamp::from_nanos(9)).1, [(2, 8, false)]);
    }
}
