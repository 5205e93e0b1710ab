//! Detects when a broker's queue may have overflowed while the host is connected. No protocol reports such an
//! overflow.
//!
//! A queue overflows only when it is full, and the broker later delivers everything that was in it. So the
//! host counts the messages that arrive between two moments at which the queue was empty. If the count is
//! below the queue's capacity, nothing was dropped.
//!
//! The host uses pings to find out when the queue is empty. A broker queues messages only while it is at its
//! limit of unacknowledged messages. All unacknowledged messages arrive between a ping and its answer. So if
//! fewer messages than that limit arrive in this time, the queue was empty.

use inquisitor_model::cause::Cause;
use inquisitor_model::loss::{Loss, Part};
use inquisitor_values::Timestamp;

use super::message::Delivery;

/// The host sends a ping each time it has received `1 / PING_DIVISOR` as many messages as the broker's queue
/// can hold. Pinging this often ensures that ordinary traffic is never mistaken for a full queue.
const PING_DIVISOR: u64 = 10;

pub(super) struct Backlog {
    max_queued: u64,
    /// See [`Protocol::max_in_flight`](super::protocol::Protocol::max_in_flight).
    max_in_flight: u64,
    /// The highest number of unacknowledged messages seen so far. The broker's own limit is at least this
    /// high.
    most_in_flight: u64,
    /// The number of durable messages (see [`Delivery::is_durable`]) received since the last ping.
    in_flight: u64,
    /// The number of messages received since the broker's queue was last empty. `since` is when the first of
    /// them arrived.
    count: u64,
    since: Timestamp,
}

impl Backlog {
    pub(super) fn new(max_queued: u64, max_in_flight: u64) -> Self {
        Self { max_queued, max_in_flight, most_in_flight: 0, in_flight: 0, count: 0, since: Timestamp::EPOCH }
    }

    /// Counts a message that arrived at `now`. Returns a loss the first time that `count` exceeds the
    /// capacity of the broker's queue.
    pub(super) fn message(&mut self, delivery: Delivery, now: Timestamp) -> Option<Loss> {
        self.in_flight += u64::from(delivery.is_durable);
        // Do not count retained messages. A subscription that matches many topics begins with thousands of
        // them, and none of them is new.
        if delivery.is_retained {
            return None;
        }
        if self.count == 0 {
            self.since = now;
        }
        self.count += 1;
        (self.count == self.max_queued + 1).then(|| self.loss(now))
    }

    pub(super) fn needs_ping(&self) -> bool {
        self.count > self.max_queued / PING_DIVISOR
    }

    pub(super) fn pinged(&mut self) {
        self.in_flight = 0;
    }

    /// Handles the answer to a ping. If the broker's queue may have overflowed, returns a loss that extends
    /// to `now`.
    pub(super) fn answered(&mut self, now: Timestamp) -> Option<Loss> {
        let loss = (self.count > self.max_queued).then(|| self.loss(now));
        if self.in_flight < self.most_in_flight.max(1) {
            self.count = 0;
        }
        self.most_in_flight = self.most_in_flight.max(self.in_flight).min(self.max_in_flight);
        loss
    }

    fn loss(&self, now: Timestamp) -> Loss {
        Loss::new(Part::Window, self.since, now, Cause::Burst { max_queued: self.max_queued })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the span of the last loss. `pings` gives the number of messages that arrive between each ping
    /// and its answer. A ping takes one unit of time.
    fn loss(max_in_flight: u64, delivery: Delivery, pings: &[u64]) -> Option<(i64, i64)> {
        let mut backlog = Backlog::new(100, max_in_flight);
        let mut losses = Vec::new();
        for (now, messages) in (0..).zip(pings) {
            backlog.pinged();
            losses
                .extend((0..*messages).filter_map(|_| backlog.message(delivery, Timestamp::from_nanos(now))));
            losses.extend(backlog.answered(Timestamp::from_nanos(now)));
        }
        losses.last().map(|loss| (loss.from.as_nanos(), loss.until.as_nanos()))
    }

    const DURABLE: Delivery = Delivery { is_durable: true, is_retained: false, expiry: None };

    #[test]
    fn a_broker_that_always_has_more_is_draining_a_queue() {
        assert_eq!(loss(10, DURABLE, &[0, 20, 20, 20, 20, 20, 0]), None);
        assert_eq!(loss(10, DURABLE, &[0, 20, 20, 20, 20, 20, 20, 3, 50]), Some((1, 7)));
        assert_eq!(loss(10, DURABLE, &[1; 101]), Some((0, 100)), "this broker may allow only one");
        assert_eq!(loss(10, DURABLE, &[60, 20, 30]), Some((0, 2)), "this one exceeds its own limit");
    }

    #[test]
    fn steady_traffic_is_no_loss() {
        assert_eq!(loss(10, DURABLE, &[2, 3, 1].repeat(500)), None);
        assert_eq!(loss(65_535, DURABLE, &[30, 35, 28].repeat(500)), None);
        assert_eq!(loss(10, Delivery::default(), &[100; 500]), None);
    }

    #[test]
    fn a_burst_before_one_answer_counts_unless_it_is_retained() {
        assert_eq!(loss(65_535, DURABLE, &[101]), Some((0, 0)));
        assert_eq!(loss(10, Delivery::default(), &[101]), Some((0, 0)));
        assert_eq!(loss(10, Delivery { is_retained: true, ..DURABLE }, &[5000]), None);
    }
}
