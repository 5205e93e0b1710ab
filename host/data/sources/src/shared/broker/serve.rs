//! The task of a connection. It logs in, gives each message to its subscribers, and serves the requests of their rounds.
//!
//! Requests are served in batches, and messages are read all the while. So no subscriber waits for another one's round.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use inquisitor_attempts::AttemptStore;
use inquisitor_model::legacy::losses::of_failure;
use inquisitor_values::{Failure, TenantName, Timestamp};
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, timeout};
use tokio_util::task::AbortOnDropHandle;

use super::endpoint::Endpoint;
use super::parameters::{MAX_MESSAGE, Topics};
use super::protocol::Protocol;
use super::session::{Session, delete_session};
use super::subscriber::{Standing, Subscriber};
use super::subscription::{Received, Subscription};
use crate::context::Context;
use crate::failure::{failed, unavailable};

/// How long the host waits for a resumed session's queued messages, and for the answers to its subscriptions among other
/// packets. A limit is needed because, on a busy topic, queued messages cannot be distinguished from new ones.
const MAX_CATCHING_UP: Duration = Duration::from_secs(60);

/// What a round wants of its connection.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Wish {
    /// To subscribe, or to get the retained messages again.
    Subscribe,
    /// To get the last messages, and no more after them.
    Leave,
}

pub(super) struct Request {
    pub(super) subscriber: Arc<Subscriber>,
    pub(super) wish: Wish,
    /// Dropped without a value if the connection fails first.
    pub(super) served: oneshot::Sender<()>,
}

/// Starts the task. It ends when the connection fails, or when the sender of `requests` is dropped.
pub(super) fn spawn<P: Protocol>(
    context: &Context<'_>,
    endpoint: &Endpoint,
    asked: &Topics,
    session: Arc<Session>,
    mut requests: mpsc::UnboundedReceiver<Request>,
) -> Result<AbortOnDropHandle<()>, Failure> {
    let host = context.host;
    let tenant = context.tenant();
    // The `mqtt` instrument takes smaller messages, but may share its connection with a `stream` source.
    let is_mixed = session.roll.is_some() || asked.fixed_id.is_some();
    let asked =
        Topics { max_message: if is_mixed { MAX_MESSAGE } else { asked.max_message }, ..asked.clone() };
    let memory = context.pools.connections.take(Some(tenant), asked.max_message >> 10, "");
    let memory = memory.map_err(|_| {
        unavailable("this host has no memory for another connection to a broker; raise MAX_MEMORY")
    })?;
    let file = host.descriptors.take(Some(tenant), 1, "");
    let file = file.map_err(|_| {
        unavailable("this host cannot open another connection; raise its limit of open files")
    })?;

    let login =
        Login { endpoint: endpoint.clone(), asked, store: host.store.clone(), tenant: tenant.clone() };
    let serve = async move {
        let _held = (memory, file);
        let began = Timestamp::now();
        let subscription = match login.connect::<P>(&session).await {
            Ok(subscription) => subscription,
            Err(failure) => return session.note_failure(began, &failure),
        };
        let mut serving = Serving::new(subscription, &session, &login.asked);
        match serving.run(&mut requests).await {
            Ok(()) => serving.subscription.disconnect().await,
            Err(failure) => {
                serving.note_failure(&failure);
                if !failure.is_transient() && P::has_sessions(&login.asked) {
                    // The broker would send the packet that could not be read again.
                    drop(serving);
                    let _ = delete_session::<P>(&login.endpoint, &login.asked, &session.client_id).await;
                }
            }
        }
    };
    Ok(AbortOnDropHandle::new(host.threads.handle().spawn(host.threads.in_turns(tenant, serve))))
}

/// What is needed to connect. It comes from the round that has found the connection down.
struct Login {
    endpoint: Endpoint,
    asked: Topics,
    store: Arc<dyn AttemptStore>,
    tenant: TenantName,
}

impl Login {
    async fn connect<P: Protocol>(&self, session: &Arc<Session>) -> Result<Subscription<P>, Failure> {
        let Self { endpoint, asked, store, tenant } = self;
        session.gather().await?;
        let client_id = if P::has_sessions(asked) { Some(session.client_id.as_str()) } else { None };
        let mut subscription = Subscription::<P>::connect(endpoint, asked, client_id).await?;
        subscription.session = Some(session.clone());
        if P::has_sessions(asked) {
            // The sessions that ended inquiries have left may be in the same shared subscription, so the outage lasts until
            // they are gone. After a failure, the host tries again with their own logins.
            for left in store.left_sessions(tenant, &endpoint.authority).unwrap_or_default() {
                if left != session.client_id && delete_session::<P>(endpoint, asked, &left).await.is_err() {
                    break;
                }
            }
        }
        Ok(subscription)
    }
}

/// A connection that is logged in.
struct Serving<'a, P> {
    subscription: Subscription<P>,
    reader: Reader<'a>,
    asked: &'a Topics,
    /// The requests that are being served. They are kept here, so that a failure is noted before their rounds learn of it.
    batch: Vec<Request>,
    /// The filters that the broker was asked for on this connection.
    filters: BTreeSet<String>,
    /// The subscribers to which the broker may still be delivering kept messages.
    kept: Vec<Arc<Subscriber>>,
    connected: Instant,
}

/// Takes the packets of a connection.
struct Reader<'a> {
    session: &'a Session,
    /// The subscribers whose outage is no loss if all kept messages arrive.
    recovering: Vec<Arc<Subscriber>>,
    /// The number of messages after which the broker's queue may have been full during the outage.
    queue_left: u64,
    /// The subscribers whose filters the broker has refused in this batch.
    refused: Vec<(Arc<Subscriber>, Failure)>,
}

impl<'a, P: Protocol> Serving<'a, P> {
    fn new(subscription: Subscription<P>, session: &'a Session, asked: &'a Topics) -> Self {
        let mut recovering = Vec::new();
        let mut kept = Vec::new();
        for subscriber in session.subscribers() {
            let was_kept = subscription.is_resumed && subscriber.is(&Standing::Interrupted);
            let mut buffer = subscriber.inbox.buffer.lock();
            *subscriber.kept_since.lock() = if was_kept { buffer.outage_start() } else { None };
            if !was_kept {
                buffer.give_up_recovery();
                continue;
            }
            kept.push(subscriber.clone());
            if buffer.is_recovering() {
                recovering.push(subscriber.clone());
            }
        }
        let reader = Reader { session, recovering, queue_left: asked.max_queued, refused: Vec::new() };
        Self {
            subscription,
            reader,
            asked,
            batch: Vec::new(),
            filters: BTreeSet::new(),
            kept,
            connected: Instant::now(),
        }
    }

    async fn run(&mut self, requests: &mut mpsc::UnboundedReceiver<Request>) -> Result<(), Failure> {
        self.subscribe(self.reader.session.subscribers()).await?;
        loop {
            while let Ok(request) = requests.try_recv() {
                self.batch.push(request);
            }
            if requests.is_closed() {
                return self.catch_up().await;
            }
            let has_departed = !self.reader.session.routes.lock().departed.is_empty();
            if !self.batch.is_empty() || has_departed || !self.kept.is_empty() {
                self.serve_batch().await?;
                continue;
            }
            tokio::select! {
                biased;
                request = requests.recv() => self.batch.extend(request),
                received = self.subscription.next() => self.reader.take::<P>(received?),
            }
        }
    }

    async fn serve_batch(&mut self) -> Result<(), Failure> {
        let with_wish = |wish| self.batch.iter().filter(move |request| request.wish == wish);
        let joining = Vec::from_iter(with_wish(Wish::Subscribe).map(|request| request.subscriber.clone()));
        let leaving = Vec::from_iter(with_wish(Wish::Leave).map(|request| request.subscriber.clone()));
        self.subscribe(joining).await?;
        self.catch_up().await?;
        for subscriber in &leaving {
            self.reader.session.routes.lock().remove(subscriber);
        }
        self.unsubscribe().await?;
        for request in self.batch.drain(..) {
            // This fails only if the round has stopped waiting.
            let _ = request.served.send(());
        }
        Ok(())
    }

    /// Subscribes to the filters of those subscribers that need it, and waits for the broker's answers.
    async fn subscribe(&mut self, mut subscribers: Vec<Arc<Subscriber>>) -> Result<(), Failure> {
        subscribers.retain(|one| match &*one.standing.lock() {
            Standing::New | Standing::Interrupted => true,
            Standing::Subscribed => one.asked.rereads_retained,
            Standing::Refused { .. } => false,
        });
        // The filters that the session already has come first, because only a new subscriber can go elsewhere without a loss.
        subscribers.sort_by_key(|one| one.is(&Standing::New));
        let mut filters = Vec::new();
        let mut listed = BTreeSet::new();
        for subscriber in &subscribers {
            if subscriber.is(&Standing::New) && self.would_confuse(subscriber) {
                let failure = failed("the broker cannot tell the messages of overlapping topics apart");
                self.reader.refuse(subscriber, failure);
                continue;
            }
            subscriber.retained_topics.lock().clear();
            for filter in subscriber.asked.topics.iter().filter(|filter| listed.insert(*filter)) {
                self.filters.insert(filter.clone());
                filters.push(filter.clone());
            }
        }
        self.subscription.subscribe(&filters).await?;
        self.await_confirmations().await?;

        let recovering = BTreeSet::from_iter(self.reader.recovering.iter().map(|one| one.name.as_str()));
        let refused = BTreeSet::from_iter(self.reader.refused.iter().map(|(one, _)| one.name.as_str()));
        for subscriber in subscribers.iter().filter(|one| !refused.contains(one.name.as_str())) {
            if !recovering.contains(subscriber.name.as_str()) {
                let mut buffer = subscriber.inbox.buffer.lock();
                buffer.give_up_recovery();
                buffer.end_outage(Timestamp::now());
            }
            *subscriber.standing.lock() = Standing::Subscribed;
        }
        self.tell_refused();
        Ok(())
    }

    /// Returns whether the subscriber's filters could make a message arrive twice, for it or for others.
    fn would_confuse(&self, subscriber: &Subscriber) -> bool {
        let own = &subscriber.asked.topics;
        let routes = self.reader.session.routes.lock();
        let is_of_others = |filter: &&String| self.filters.contains(*filter) && !own.contains(filter);
        // A fixed client id allows no second connection.
        self.asked.fixed_id.is_none()
            && own.iter().filter(|filter| !self.filters.contains(*filter)).any(|filter| {
                routes
                    .neighbours(filter)
                    .filter(is_of_others)
                    .any(|other| self.subscription.broker.confuses(filter, other))
            })
    }

    async fn await_confirmations(&mut self) -> Result<(), Failure> {
        let began = Instant::now();
        while self.subscription.broker.unconfirmed().is_some() {
            match timeout(self.asked.timeout, self.subscription.next()).await {
                Ok(received) if began.elapsed() < MAX_CATCHING_UP => self.reader.take::<P>(received?),
                _ => return Err(self.subscription.no_confirmation()),
            }
        }
        Ok(())
    }

    /// Lets the refused subscribers know. Another connection may take them if this one has others, as under a quota.
    fn tell_refused(&mut self) {
        if self.reader.refused.is_empty() {
            return;
        }
        let has_others = self.reader.session.subscribers().iter().any(|other| !other.is(&Standing::New));
        let is_final = !has_others || self.asked.fixed_id.is_some();
        for (subscriber, failure) in self.reader.refused.drain(..) {
            subscriber.inbox.buffer.lock().give_up_recovery();
            *subscriber.standing.lock() = Standing::Refused { failure, is_final };
        }
    }

    /// Reads what the broker has for this client. Ends the outages once that includes all kept messages.
    async fn catch_up(&mut self) -> Result<(), Failure> {
        let is_caught_up = self.subscription.catch_up(|received| self.reader.take::<P>(received)).await?;
        if is_caught_up || self.connected.elapsed() >= MAX_CATCHING_UP {
            self.kept.drain(..).for_each(|subscriber| *subscriber.kept_since.lock() = None);
            for subscriber in self.reader.recovering.drain(..) {
                subscriber.inbox.buffer.lock().end_outage(Timestamp::now());
            }
        }
        Ok(())
    }

    /// Ends the subscriptions that only former subscribers have needed, and removes those from the roll.
    async fn unsubscribe(&mut self) -> Result<(), Failure> {
        let session = self.reader.session;
        let departed = session.routes.lock().departed.clone();
        if departed.is_empty() {
            return Ok(());
        }
        let mut filters = BTreeSet::from_iter(departed.iter().flat_map(|(_, filters)| filters));
        filters.retain(|filter| session.routes.lock().audience(filter).is_none());
        self.filters.retain(|filter| !filters.contains(filter));
        self.subscription.unsubscribe(&Vec::from_iter(filters.into_iter().cloned())).await?;
        self.catch_up().await?;

        let mut names =
            Vec::from_iter(session.routes.lock().departed.drain(..departed.len()).map(|(name, _)| name));
        names.retain(|name| !session.routes.lock().subscribers().contains_key(name));
        if let Some(roll) = &session.roll
            && let Err(failure) = roll.discard(&session.client_id, &names).await
        {
            tracing::debug!(%failure, "former subscribers stay in the roll, until the next leader removes them");
        }
        Ok(())
    }

    /// Begins the outages. Some brokers close the connection to refuse a filter, so a new subscriber whose request was the
    /// first without an answer counts as refused. Otherwise it would break each further connection too.
    fn note_failure(&mut self, failure: &Failure) {
        for filter in self.subscription.broker.unconfirmed().unwrap_or_default() {
            for subscriber in self.reader.audience(filter).iter().filter(|one| one.is(&Standing::New)) {
                self.reader.refuse(subscriber, failure.clone());
            }
        }
        self.tell_refused();
        self.reader.session.note_failure(self.subscription.alive_at, failure);
    }
}

impl Reader<'_> {
    fn take<P: Protocol>(&mut self, Received { message, at, burst, refusals }: Received) {
        if let Some(message) = message {
            self.session.routes.lock().deliver::<P>(&message, at);
            if !message.delivery.is_retained && self.queue_left > 0 {
                self.queue_left -= 1;
                if self.queue_left == 0 {
                    self.recovering.iter().for_each(|one| one.inbox.buffer.lock().overflowed());
                }
            }
        }
        if let Some(burst) = burst {
            self.session.subscribers().iter().for_each(|one| one.inbox.buffer.lock().add_loss(burst.clone()));
        }
        for (filter, failure) in refusals {
            for subscriber in self.audience(&filter) {
                self.refuse(&subscriber, failure.clone());
            }
        }
    }

    fn audience(&self, filter: &str) -> Vec<Arc<Subscriber>> {
        let routes = self.session.routes.lock();
        routes.audience(filter).map(|audience| audience.all().cloned().collect()).unwrap_or_default()
    }

    fn refuse(&mut self, subscriber: &Arc<Subscriber>, failure: Failure) {
        self.session.routes.lock().remove(subscriber);
        self.recovering.retain(|other| !Arc::ptr_eq(other, subscriber));
        // A new subscriber has missed nothing if another connection takes it at once.
        if !subscriber.is(&Standing::New) {
            subscriber.inbox.buffer.lock().disconnected(Timestamp::now(), of_failure(&failure), false);
        }
        self.refused.push((subscriber.clone(), failure));
    }
}
