//! Turns a subscribed client into a sequence of rows, and checks with pings that the broker is still there. A message is
//! acknowledged only after its rows are committed.

use std::sync::Arc;
use std::time::Duration;

use inquisitor_model::cause::Cause;
use inquisitor_model::loss::{Loss, Part};
use inquisitor_values::{Failure, Timestamp};
use tokio::time::{Instant, timeout, timeout_at};

use super::backlog::Backlog;
use super::decode::{Arrival, Decode};
use super::endpoint::Endpoint;
use super::heard::Heard;
use super::inbox::Inbox;
use super::parameters::Topics;
use super::protocol::{Incoming, Protocol};
use crate::failure::unavailable;

/// How long the subscription reads messages before it yields to other tasks.
const TURN: Duration = Duration::from_millis(1);
/// The maximum time spent waiting for messages that are still in transit.
const CATCH_UP: Duration = Duration::from_secs(3);

/// The longest time for which rows wait for others that can share their commit.
const LINGER: Duration = Duration::from_millis(100);
/// A broker that has sent nothing for this long may be waiting for acknowledgements, so the rows are committed early.
const QUIET: Duration = Duration::from_millis(1);

/// An active subscription at a broker.
pub(super) struct Subscription<P> {
    broker: P,
    url: String,
    decoder: Arc<dyn Decode>,
    backlog: Option<Backlog>,
    /// The caller adds each [`Heard`] to this inbox before it asks for the next. `None` for a single window.
    pub(super) inbox: Option<Arc<Inbox>>,
    /// When the rows since the last commit are committed at the latest.
    commit_at: Option<Instant>,
    /// Whether the last commit has failed. The broker then holds its messages back, so its queue only seems empty.
    is_stalled: bool,
    /// Whether the broker still had the persistent session, including the messages that it had queued for the
    /// session.
    pub(super) is_resumed: bool,
    /// The start of the outage, for as long as the broker may be delivering the messages that it kept during it.
    pub(super) kept_since: Option<Timestamp>,
    /// When the last packet came.
    pub(super) alive_at: Timestamp,
    yielded: Instant,
    /// The interval between pings. `ping_timeout` is how long the broker may take to reply.
    ping_every: Duration,
    ping_timeout: Duration,
    next_ping: Instant,
    /// Whether the last ping has no answer yet.
    is_pinging: bool,
    /// The time of the first ping since the broker's last packet.
    silent_since: Option<Instant>,
}

impl<P: Protocol> Subscription<P> {
    /// Connects and subscribes, with a persistent session if `session` names one.
    pub(super) async fn open(
        endpoint: &Endpoint,
        asked: &Topics,
        session: Option<String>,
    ) -> Result<Self, Failure> {
        let own = endpoint.clone();
        let asked = asked.clone();
        let subscribe = async move {
            let (broker, is_resumed) = P::subscribe(&own, &asked, session.as_deref()).await?;
            let ping_every = broker.keep_alive() / 3;
            Ok(Self {
                backlog: broker.max_in_flight().map(|most| Backlog::new(asked.max_queued, most)),
                broker,
                url: own.url,
                decoder: asked.decoder,
                inbox: None,
                commit_at: None,
                is_stalled: false,
                is_resumed,
                kept_since: None,
                alive_at: Timestamp::now(),
                yielded: Instant::now(),
                ping_every,
                ping_timeout: asked.ping_timeout,
                next_ping: Instant::now() + ping_every,
                is_pinging: false,
                silent_since: None,
            })
        };
        endpoint.threads.run(subscribe).await.map_err(unavailable)?
    }

    /// Reads the next packet.
    pub(super) async fn next(&mut self) -> Result<Heard, Failure> {
        let packet = self.packet().await?;
        let mut heard = Heard::default();
        if matches!(packet, Incoming::Message(_) | Incoming::Copy(_)) {
            self.commit_at.get_or_insert_with(|| Instant::now() + LINGER);
        }
        let backlog = self.backlog.as_mut();
        let now = self.alive_at;
        match packet {
            Incoming::Message(message) => {
                heard.delivery = Some(message.delivery);
                heard.losses.extend(backlog.and_then(|backlog| backlog.message(message.delivery, now)));
                match self.decoder.decode(&message, Arrival { at: now, kept_since: self.kept_since }) {
                    Ok(rows) => heard.rows = rows,
                    // An unreadable retained message is not a loss: either it was published before the host
                    // listened, or it was already counted as lost when it was new.
                    Err(_) if message.delivery.is_retained => {}
                    Err(problem) => {
                        let cause = Cause::UnreadableMessage { topic: message.topic, problem };
                        heard.losses.push(Loss::new(Part::Message, now, now, cause));
                    }
                }
            }
            Incoming::Copy(delivery) => {
                heard.delivery = Some(delivery);
                heard.losses.extend(backlog.and_then(|backlog| backlog.message(delivery, now)));
            }
            Incoming::Pong if std::mem::take(&mut self.is_pinging) => {
                heard
                    .losses
                    .extend(backlog.filter(|_| !self.is_stalled).and_then(|backlog| backlog.answered(now)));
            }
            Incoming::Pong | Incoming::Other => {}
        }
        Ok(heard)
    }

    /// Reads the messages that the broker currently has for this client, which also proves that the
    /// connection still works. Returns false if durable messages (those that the broker keeps during an
    /// outage) were still arriving when the time ran out.
    pub(super) async fn catch_up(&mut self, mut take: impl FnMut(Heard)) -> Result<bool, Failure> {
        let began = Instant::now();
        // If a ping is already pending, another one is needed, because the pending ping's answer does not
        // prove that the messages published after that ping have arrived.
        let mut needs_ping = self.is_pinging;
        let mut is_alive = false;
        if !self.is_pinging {
            self.ping().await?;
        }
        loop {
            let end = began + if is_alive { CATCH_UP } else { self.ping_timeout };
            // Check the time explicitly, because the timeout never fires while the broker always has another
            // message ready.
            if Instant::now() >= end {
                break;
            }
            let Ok(heard) = timeout_at(end, self.next()).await else { break };
            let heard = heard?;
            // Ping again after a durable message, because the broker sends further durable messages only
            // after the earlier ones are acknowledged.
            let is_durable = heard.delivery.is_some_and(|delivery| delivery.is_durable);
            needs_ping |= is_durable;
            is_alive |= is_durable || !self.is_pinging;
            take(heard);
            if !self.is_pinging {
                if !std::mem::take(&mut needs_ping) {
                    self.kept_since = None;
                    return Ok(true);
                }
                self.ping().await?;
            }
        }
        if is_alive { Ok(false) } else { Err(self.no_answer(self.ping_timeout)) }
    }

    /// Reads the broker's retained messages again.
    pub(super) async fn read_retained(&mut self, take: impl FnMut(Heard)) -> Result<(), Failure> {
        self.broker.ask_for_retained(&self.url).await?;
        self.catch_up(take).await.map(drop)
    }

    pub(super) async fn disconnect(mut self) {
        let disconnect = async {
            if self.commit().await.is_ok() {
                self.broker.disconnect().await;
            }
        };
        let _ = timeout(CATCH_UP, disconnect).await;
    }

    /// Commits the rows so far, and then acknowledges their messages. If the commit fails, it is tried again later.
    async fn commit(&mut self) -> Result<(), Failure> {
        self.is_stalled = match &self.inbox {
            Some(inbox) => !inbox.commit(None).await,
            None => false,
        };
        if self.is_stalled {
            self.commit_at = Some(Instant::now() + LINGER);
            return Ok(());
        }
        self.broker.acknowledge(&self.url).await?;
        self.commit_at = None;
        Ok(())
    }

    /// Returns whether a commit would let the broker send further messages.
    fn can_acknowledge(&self) -> bool {
        self.broker.awaits_acknowledgement() && !self.is_stalled
    }

    async fn packet(&mut self) -> Result<Incoming, Failure> {
        loop {
            // Yield regularly, because the broker may always have another packet ready.
            if self.yielded.elapsed() >= TURN {
                tokio::task::yield_now().await;
                self.yielded = Instant::now();
            }
            if self.commit_at.is_some_and(|due| Instant::now() >= due) {
                self.commit().await?;
            }
            let is_due = Instant::now() >= self.next_ping;
            if is_due && self.silent_since.is_some_and(|since| since.elapsed() >= self.ping_timeout) {
                return Err(self.no_answer(self.ping_timeout.max(self.ping_every)));
            }
            if is_due || (!self.is_pinging && self.backlog.as_ref().is_some_and(Backlog::needs_ping)) {
                self.ping().await?;
            }
            let commit_at =
                if self.can_acknowledge() { Some(Instant::now() + QUIET) } else { self.commit_at };
            let until = commit_at.map_or(self.next_ping, |due| due.min(self.next_ping));
            let Ok(packet) = timeout_at(until, self.broker.next(&self.url)).await else {
                self.commit_at = commit_at;
                continue;
            };
            let packet = packet?;
            (self.silent_since, self.alive_at) = (None, Timestamp::now());
            return Ok(packet);
        }
    }

    async fn ping(&mut self) -> Result<(), Failure> {
        // Only after the acknowledgements does the answer show whether the broker has more.
        if self.can_acknowledge() {
            self.commit().await?;
        }
        self.silent_since.get_or_insert_with(Instant::now);
        self.next_ping = Instant::now() + self.ping_every;
        // Restart the backlog's count only if no earlier ping is pending, because the next answer always
        // belongs to the oldest unanswered ping.
        if !std::mem::replace(&mut self.is_pinging, true) {
            self.backlog.iter_mut().for_each(Backlog::pinged);
        }
        self.broker.ping(&self.url).await
    }

    fn no_answer(&self, within: Duration) -> Failure {
        unavailable(format!("{} did not answer a ping within {:.0} s", self.url, within.as_secs_f64().ceil()))
    }
}
