//! Turns a client into a sequence of messages, and checks with pings that the broker is still there. A message is
//! acknowledged only after its rows are committed.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use inquisitor_model::loss::Loss;
use inquisitor_values::{Failure, Timestamp};
use tokio::time::{Instant, timeout, timeout_at};

use super::backlog::Backlog;
use super::decode::Arrival;
use super::endpoint::Endpoint;
use super::heard::{Heard, takes_copy};
use super::message::Message;
use super::parameters::Topics;
use super::protocol::{Incoming, MAX_EARLY, Protocol};
use super::routes;
use super::session::Session;
use crate::failure::unavailable;

/// How long the subscription reads messages before it yields to other tasks.
const TURN: Duration = Duration::from_millis(1);
/// The maximum time spent waiting for messages that are still in transit.
const CATCH_UP: Duration = Duration::from_secs(3);

/// The longest time for which rows wait for others that can share their commit.
const LINGER: Duration = Duration::from_millis(100);
/// A broker that has sent nothing for this long may be waiting for acknowledgements, so the rows are committed early.
const QUIET: Duration = Duration::from_millis(1);

/// What one packet has brought.
pub(super) struct Received {
    pub(super) message: Option<Message>,
    pub(super) at: Timestamp,
    /// The time in which the broker's queue may have overflowed.
    pub(super) burst: Option<Loss>,
    /// The filters that the broker has refused.
    pub(super) refusals: Vec<(String, Failure)>,
}

impl Received {
    /// Decodes the packet for a step that has the connection to itself.
    pub(super) fn heard<P: Protocol>(self, asked: &Topics) -> Heard {
        let mut heard = Heard::default();
        if let Some(message) = self.message.filter(|message| takes_copy::<P>(&asked.topics, message)) {
            asked.noting.iter().for_each(|noting| noting.note(&message, self.at));
            heard = Heard::of(asked, &message, Arrival { at: self.at, kept_since: None });
        }
        heard.losses.splice(0..0, self.burst);
        heard
    }
}

/// A connection on which a broker delivers messages.
pub(super) struct Subscription<P> {
    pub(super) broker: P,
    url: String,
    backlog: Option<Backlog>,
    /// The caller gives each message to the subscribers of this session before it asks for the next. `None` for a single window.
    pub(super) session: Option<Arc<Session>>,
    /// The packets that arrived before the broker had confirmed the filters of a window.
    early: VecDeque<Received>,
    /// When the rows since the last commit are committed at the latest.
    commit_at: Option<Instant>,
    /// Whether the last commit has failed. The broker then holds its messages back, so its queue only seems empty.
    is_stalled: bool,
    /// Whether the broker still had the persistent session, including the messages that it had queued for the
    /// session.
    pub(super) is_resumed: bool,
    /// When the last packet came.
    pub(super) alive_at: Timestamp,
    yielded: Instant,
    /// The interval between pings. `ping_timeout` is how long the broker may take to reply.
    ping_every: Duration,
    ping_timeout: Duration,
    /// How long the broker may take to answer anything else.
    timeout: Duration,
    next_ping: Instant,
    /// Whether the last ping has no answer yet.
    is_pinging: bool,
    /// The time of the first ping since the broker's last packet.
    silent_since: Option<Instant>,
}

impl<P: Protocol> Subscription<P> {
    /// Connects without a persistent session, subscribes, and waits for the broker's confirmation.
    pub(super) async fn open(endpoint: &Endpoint, asked: &Topics) -> Result<Self, Failure> {
        let own = endpoint.clone();
        let asked = asked.clone();
        let open = async move {
            let mut subscription = Self::connect(&own, &asked, None).await?;
            subscription.subscribe(&asked.topics).await?;
            match timeout(asked.timeout, subscription.confirmations(asked.max_message)).await {
                Ok(confirmed) => confirmed.map(|()| subscription),
                Err(_) => Err(subscription.no_confirmation()),
            }
        };
        endpoint.threads.run(open).await.map_err(unavailable)?
    }

    /// Connects, with a persistent session if `session` names one.
    pub(super) async fn connect(
        endpoint: &Endpoint,
        asked: &Topics,
        session: Option<&str>,
    ) -> Result<Self, Failure> {
        let (broker, is_resumed) = P::connect(endpoint, asked, session).await?;
        let ping_every = broker.keep_alive() / 3;
        Ok(Self {
            backlog: broker.max_in_flight().map(|most| Backlog::new(asked.max_queued, most)),
            broker,
            url: endpoint.url.clone(),
            session: None,
            early: VecDeque::new(),
            commit_at: None,
            is_stalled: false,
            is_resumed,
            alive_at: Timestamp::now(),
            yielded: Instant::now(),
            ping_every,
            ping_timeout: asked.ping_timeout,
            timeout: asked.timeout,
            next_ping: Instant::now() + ping_every,
            is_pinging: false,
            silent_since: None,
        })
    }

    pub(super) async fn subscribe(&mut self, filters: &[String]) -> Result<(), Failure> {
        let sent = timeout(self.timeout, self.broker.subscribe(&self.url, filters)).await;
        sent.unwrap_or_else(|_| Err(self.no_confirmation()))
    }

    pub(super) async fn unsubscribe(&mut self, filters: &[String]) -> Result<(), Failure> {
        let sent = timeout(self.timeout, self.broker.unsubscribe(&self.url, filters)).await;
        sent.unwrap_or_else(|_| Err(self.no_confirmation()))
    }

    /// Waits until the broker has confirmed all filters, or until the messages that arrived in the meantime total `max_bytes`.
    async fn confirmations(&mut self, max_bytes: usize) -> Result<(), Failure> {
        let first = self.broker.unconfirmed().map(<[String]>::to_vec);
        let mut bytes = 0;
        for _ in 0..MAX_EARLY {
            if self.broker.unconfirmed().is_none() || bytes >= max_bytes {
                return Ok(());
            }
            let mut received = self.read().await?;
            if let Some((_, failure)) = received.refusals.drain(..).next() {
                return Err(failure);
            }
            if let Some(message) = &received.message {
                bytes += message.topic.len() + message.payload.as_ref().map_or(max_bytes, bytes::Bytes::len);
                self.early.push_back(received);
            }
        }
        if self.broker.unconfirmed() == first.as_deref() {
            return Err(unavailable(format!("{} sends messages in place of an answer", self.url)));
        }
        Ok(())
    }

    /// Returns the next packet.
    pub(super) async fn next(&mut self) -> Result<Received, Failure> {
        match self.early.pop_front() {
            Some(received) => Ok(received),
            None => self.read().await,
        }
    }

    async fn read(&mut self) -> Result<Received, Failure> {
        let packet = self.packet().await?;
        let at = self.alive_at;
        let mut received = Received { message: None, at, burst: None, refusals: Vec::new() };
        let backlog = self.backlog.as_mut();
        match packet {
            Incoming::Message(message) => {
                self.commit_at.get_or_insert_with(|| Instant::now() + LINGER);
                received.burst = backlog.and_then(|backlog| backlog.message(message.delivery, at));
                received.message = Some(message);
            }
            Incoming::Refused(refusals) => received.refusals = refusals,
            Incoming::Pong if std::mem::take(&mut self.is_pinging) => {
                received.burst =
                    backlog.filter(|_| !self.is_stalled).and_then(|backlog| backlog.answered(at));
            }
            Incoming::Pong | Incoming::Other => {}
        }
        Ok(received)
    }

    /// Reads the messages that the broker currently has for this client, which also proves that the
    /// connection still works. Returns false if durable messages (those that the broker keeps during an
    /// outage) were still arriving when the time ran out.
    pub(super) async fn catch_up(&mut self, mut take: impl FnMut(Received)) -> Result<bool, Failure> {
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
            let Ok(received) = timeout_at(end, self.next()).await else { break };
            let received = received?;
            // Ping again after a durable message, because the broker sends further durable messages only
            // after the earlier ones are acknowledged.
            let is_durable = received.message.as_ref().is_some_and(|message| message.delivery.is_durable);
            needs_ping |= is_durable;
            is_alive |= is_durable || !self.is_pinging;
            take(received);
            if !self.is_pinging {
                if !std::mem::take(&mut needs_ping) {
                    return Ok(true);
                }
                self.ping().await?;
            }
        }
        if is_alive { Ok(false) } else { Err(self.no_answer(self.ping_timeout)) }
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
        self.is_stalled = match &self.session {
            Some(session) => !routes::commit(&session.routes).await,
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

    pub(super) fn no_confirmation(&self) -> Failure {
        unavailable(format!("{} did not answer within {} s", self.url, self.timeout.as_secs_f64()))
    }

    fn no_answer(&self, within: Duration) -> Failure {
        unavailable(format!("{} did not answer a ping within {:.0} s", self.url, within.as_secs_f64().ceil()))
    }
}
