//! Collects a broker's messages in an [inbox](Inbox) between the rounds of a continuous inquiry. Each round reads
//! the messages that arrived since the previous round.
//!
//! The host that drives the inquiry both listens and runs these rounds, so it knows when a round has been
//! recorded. The host opens a connection only during a round. The round's lease proves that the host is still
//! the leader, so a former leader never takes the session from its successor.

use std::collections::HashMap;
use std::fs::File;
use std::sync::Arc;

use inquisitor_model::legacy::losses::of_failure;
use inquisitor_model::loss::Loss;
use inquisitor_values::{Failure, InquiryId, Timestamp};
use parking_lot::Mutex;
use tokio::sync::mpsc;
use tokio_util::sync::{CancellationToken, DropGuard};
use tokio_util::task::AbortOnDropHandle;

use super::buffer::{Buffer, RESERVED};
use super::decode::RowsSoFar;
use super::endpoint::Endpoint;
use super::heard::Heard;
use super::inbox::{Inbox, Step};
use super::parameters::Topics;
use super::protocol::Protocol;
use super::subscription::Subscription;
use crate::connector::Session;
use crate::context::{CONNECT_TIMEOUT, Context, Leaving};
use crate::failure::unavailable;
use crate::shared::spool::spool_parts;

/// The maximum number of times that the host extends its wait for a resumed session's queued messages. The
/// extensions add up to about a minute. A limit is needed because, on a busy topic, queued messages cannot be
/// distinguished from new ones.
const MORE_CATCHING_UP: usize = 20;

/// The listeners of one source.
#[derive(Default)]
pub(crate) struct Listeners(Mutex<HashMap<InquiryId, OfInquiry>>);

#[derive(Default)]
struct OfInquiry {
    /// The listeners, keyed by the index of their step.
    steps: HashMap<usize, Arc<Listener>>,
    leaving: Option<Leaving>,
}

/// The subscription of one step.
pub(super) struct Listener {
    /// The name of the persistent session at the broker. The name is the same on every member.
    session: String,
    /// The `host:port` of the broker, for as long as it may have that session.
    session_at: Mutex<Option<String>>,
    inbox: Arc<Inbox>,
    link: Mutex<Link>,
    /// Cancelled once enough rows have arrived to end the first round's window early.
    pub(super) has_enough: CancellationToken,
    /// The inquiry that started this listener. The listener may since have passed to an inquiry that replaced
    /// that one.
    pub(super) begun_by: InquiryId,
}

enum Link {
    /// Not connected. The next round opens the connection.
    Down,
    /// A task collects messages. If the task has ended, the next round reconnects.
    Up {
        task: AbortOnDropHandle<Result<(), Failure>>,
        stop: CancellationToken,
        /// A channel for asking the task to read the retained messages again. Each request is a guard, which
        /// the task drops once it has read the messages.
        reread: mpsc::Sender<DropGuard>,
    },
    /// The host has stopped listening for this step.
    Closed,
}

impl Listeners {
    /// Returns the listener of a step. If the host stops listening after this round, also returns the reason
    /// for stopping.
    pub(super) fn of(
        &self,
        context: &Context<'_>,
        step: usize,
        asked: &Topics,
    ) -> (Arc<Listener>, Option<Leaving>) {
        let inquiry = context.request.inquiry;
        let new = || {
            let digest = inquisitor_manifest::digest(inquiry.subscription(step).as_bytes());
            let buffer = inquiry.steps.get(&step).map(|state| Buffer::after(state, inquiry.submitted));
            Arc::new(Listener {
                session: asked.client_id(&digest),
                session_at: Mutex::default(),
                inbox: Inbox::new(context.host.store.clone(), buffer.unwrap_or_default()),
                link: Mutex::new(Link::Down),
                has_enough: CancellationToken::new(),
                begun_by: inquiry.id.clone(),
            })
        };
        let mut all = self.0.lock();
        let own = all.entry(inquiry.id.clone()).or_default();
        let listener = own.steps.entry(step).or_insert_with(new).clone();
        if own.leaving != Some(Leaving::ToSuccessor) {
            *listener.inbox.reader.lock() = Some((inquiry.id.clone(), step));
        }
        (listener, own.leaving)
    }

    /// Drops the losses of a round that is recorded and needs no further attempt.
    pub(crate) fn acknowledge(&self, inquiry: &InquiryId, step: usize) {
        if let Some(listener) = self.0.lock().get(inquiry).and_then(|own| own.steps.get(&step)) {
            listener.inbox.buffer.lock().acknowledge();
        }
    }

    /// Returns the steps of an ended inquiry whose last messages have not been read by any round.
    pub(crate) fn behind(&self, inquiry: &InquiryId) -> Vec<usize> {
        let all = self.0.lock();
        let steps = all.get(inquiry).into_iter().flat_map(|own| &own.steps);
        steps.filter(|(_, listener)| listener.is_behind()).map(|(step, _)| *step).collect()
    }

    /// Returns the sessions of an inquiry that were neither deleted nor passed on.
    pub(crate) fn sessions(&self, inquiry: &InquiryId) -> Vec<Session> {
        let all = self.0.lock();
        let mut sessions = Vec::new();
        for (step, listener) in all.get(inquiry).into_iter().flat_map(|own| &own.steps) {
            if let Some(broker) = listener.session_at.lock().clone() {
                sessions.push(Session { step: *step, broker, client_id: listener.session.clone() });
            }
        }
        sessions
    }

    pub(crate) fn leave(&self, inquiry: &InquiryId, leaving: Leaving) {
        let mut all = self.0.lock();
        let own = all.entry(inquiry.clone()).or_default();
        own.leaving = Some(leaving);
        if leaving == Leaving::ToSuccessor {
            own.steps.values().for_each(|listener| *listener.inbox.reader.lock() = None);
        }
    }

    pub(crate) fn pass_on(&self, from: (&InquiryId, usize), to: (&InquiryId, usize)) {
        let mut all = self.0.lock();
        if let Some(listener) = all.get_mut(from.0).and_then(|own| own.steps.remove(&from.1)) {
            all.entry(to.0.to_owned()).or_default().steps.insert(to.1, listener);
        }
    }

    /// Stops listening for an inquiry.
    pub(crate) fn close(&self, inquiry: &InquiryId) {
        self.0.lock().remove(inquiry);
    }
}

impl Listener {
    fn is_behind(&self) -> bool {
        !matches!(*self.link.lock(), Link::Closed) || self.inbox.buffer.lock().has_rows()
    }

    /// Subscribes, unless the subscription is already working. `is_last_round` means that no further round
    /// follows, so no persistent session is used unless there is an outage to recover from.
    pub(super) async fn connect<P: Protocol>(
        &self,
        context: &Context<'_>,
        endpoint: &Endpoint,
        asked: &Topics,
        is_last_round: bool,
    ) -> Result<(), Failure> {
        let has_outage = self.inbox.buffer.lock().outage_start().is_some();
        let working = match &*self.link.lock() {
            Link::Up { task, reread, .. } if !task.is_finished() => Some(reread.clone()),
            Link::Closed => return Ok(()),
            Link::Up { .. } | Link::Down => None,
        };
        if let Some(reread) = working {
            let is_done = CancellationToken::new();
            if asked.rereads_retained && reread.send(is_done.clone().drop_guard()).await.is_ok() {
                is_done.cancelled().await;
            }
            return Ok(());
        }
        if self.stop_task().await.is_err_and(|failure| !failure.is_transient()) {
            // Delete the session, or the broker would resend the packet that could not be read.
            self.delete_session::<P>(endpoint, asked).await;
        }
        if P::has_sessions(asked) {
            *self.session_at.lock() = Some(endpoint.authority.clone());
        }
        let began = Timestamp::now();
        let session =
            (P::has_sessions(asked) && (has_outage || !is_last_round)).then(|| self.session.clone());
        let subscribed = self.subscribe::<P>(context, endpoint, asked, session).await;
        subscribed.inspect_err(|failure| {
            self.inbox.buffer.lock().disconnected(began, of_failure(failure), failure.is_transient());
        })
    }

    async fn subscribe<P: Protocol>(
        &self,
        context: &Context<'_>,
        endpoint: &Endpoint,
        asked: &Topics,
        session: Option<String>,
    ) -> Result<(), Failure> {
        let host = context.host;
        let tenant = context.tenant();
        let inbox = self.inbox.clone();
        let memory = context.pools.messages.clone();
        let owner = tenant.clone();
        let buffer = memory.take(
            Some(tenant),
            (asked.max_message >> 10) + 2 * RESERVED,
            "KiB for messages of brokers",
        );
        let descriptor = host.descriptors.take(Some(tenant), 1, "connections");
        let held = [buffer.map_err(unavailable)?, descriptor.map_err(unavailable)?];
        let mut subscription = Subscription::<P>::open(endpoint, asked, session).await?;
        if P::has_sessions(asked) {
            self.delete_left_sessions::<P>(context, endpoint, asked).await;
        }
        subscription.inbox = Some(inbox.clone());
        if subscription.is_resumed {
            subscription.kept_since = inbox.buffer.lock().outage_start();
        }
        inbox.buffer.lock().connected(Timestamp::now(), subscription.is_resumed, asked.max_queued);

        let stop = CancellationToken::new();
        let caught_up = CancellationToken::new();
        let stopped = stop.clone();
        let catching_up = caught_up.clone().drop_guard();
        let (reread, mut rereads) = mpsc::channel(1);
        let has_enough = self.has_enough.clone();
        let mut wanted = asked.enough.clone();
        let collect = async move {
            let _held = held;
            let mut take = |heard: Heard| {
                let is_complete = heard.rows.complete(&mut wanted);
                inbox.buffer.lock().push(heard, Timestamp::now(), &memory, &owner);
                if is_complete {
                    has_enough.cancel();
                }
            };
            let collected: Result<(), Failure> = async {
                let mut is_caught_up = !subscription.is_resumed || subscription.catch_up(&mut take).await?;
                if is_caught_up {
                    // End the outage before waking the waiting round, so that the round does not see an
                    // outage that is already over.
                    inbox.buffer.lock().end_outage(Timestamp::now());
                }
                drop(catching_up);
                for _ in 0..MORE_CATCHING_UP {
                    if is_caught_up || stopped.is_cancelled() {
                        break;
                    }
                    is_caught_up = subscription.catch_up(&mut take).await?;
                }
                if is_caught_up || !stopped.is_cancelled() {
                    subscription.kept_since = None;
                    inbox.buffer.lock().end_outage(Timestamp::now());
                }
                loop {
                    tokio::select! {
                        biased;
                        () = stopped.cancelled() => break,
                        Some(_waiting) = rereads.recv() => subscription.read_retained(&mut take).await?,
                        heard = subscription.next() => take(heard?),
                    }
                }
                subscription.catch_up(take).await.map(drop)
            }
            .await;
            match &collected {
                Ok(()) => subscription.disconnect().await,
                Err(failure) => {
                    inbox.buffer.lock().disconnected(
                        subscription.alive_at,
                        of_failure(failure),
                        failure.is_transient(),
                    );
                }
            }
            collected
        };
        let task =
            AbortOnDropHandle::new(host.threads.handle().spawn(host.threads.in_turns(tenant, collect)));
        *self.link.lock() = Link::Up { task, stop, reread };
        caught_up.cancelled().await;
        Ok(())
    }

    /// Stops the collecting task after it has read the last messages and disconnected. Returns an error if
    /// the task's connection broke.
    async fn stop_task(&self) -> Result<(), Failure> {
        let link = std::mem::replace(&mut *self.link.lock(), Link::Down);
        let Link::Up { task, stop, .. } = link else { return Ok(()) };
        stop.cancel();
        task.await.map_err(unavailable)?
    }

    /// Stops listening, unless a successor takes over. Returns a handover mark, which is a loss of zero length, if the
    /// broker keeps all further messages for the next host that drives the inquiry.
    pub(super) async fn close<P: Protocol>(
        &self,
        endpoint: &Endpoint,
        asked: &Topics,
        leaving: Leaving,
    ) -> Option<Loss> {
        if leaving == Leaving::ToSuccessor || matches!(*self.link.lock(), Link::Closed) {
            return None;
        }
        // Ignore the failure, because the buffer has already recorded it as an outage.
        let _ = self.stop_task().await;
        *self.link.lock() = Link::Closed;
        if leaving == Leaving::ToNextDriver {
            return self.inbox.buffer.lock().handover(Timestamp::now());
        }
        self.inbox.buffer.lock().give_up_recovery();
        self.delete_session::<P>(endpoint, asked).await;
        None
    }

    async fn delete_session<P: Protocol>(&self, endpoint: &Endpoint, asked: &Topics) {
        if P::has_sessions(asked) && delete_session::<P>(endpoint, asked, &self.session).await.is_ok() {
            *self.session_at.lock() = None;
        }
    }

    /// Deletes the sessions that the tenant's ended inquiries have left at this broker. They may be in the same shared
    /// subscription, so the outage lasts until they are gone. After a failure, the host tries again with their own logins.
    async fn delete_left_sessions<P: Protocol>(
        &self,
        context: &Context<'_>,
        endpoint: &Endpoint,
        asked: &Topics,
    ) {
        let left = context.host.store.left_sessions(context.tenant(), &endpoint.authority);
        for client_id in left.unwrap_or_default() {
            if client_id != self.session && delete_session::<P>(endpoint, asked, &client_id).await.is_err() {
                break;
            }
        }
    }

    /// Returns the rows for the current round of `step` (`None` if there are none), whether the subscription has ever
    /// produced a row, and the losses.
    pub(super) async fn take(
        &self,
        context: &Context<'_>,
        step: Step,
    ) -> Result<(Option<File>, RowsSoFar, Vec<Loss>), Failure> {
        // Rows that cannot be committed now wait for a later round.
        self.inbox.commit(Some(step.clone())).await;
        let host = context.host;
        let batches = context.request.take(host.store.received(&step.0, step.1).await.map_err(unavailable)?);
        let rows =
            if batches.is_empty() { None } else { Some(spool_parts(&host.threads, batches, 0).await?) };
        let mut buffer = self.inbox.buffer.lock();
        Ok((rows, buffer.so_far.clone(), buffer.losses(Timestamp::now())))
    }
}

/// Makes the broker delete the persistent session of this client id.
pub(super) async fn delete_session<P: Protocol>(
    endpoint: &Endpoint,
    asked: &Topics,
    client_id: &str,
) -> Result<(), Failure> {
    let deleted = tokio::time::timeout(CONNECT_TIMEOUT, P::delete_session(endpoint, asked, client_id)).await;
    deleted.unwrap_or_else(|_| Err(unavailable(endpoint.silence(CONNECT_TIMEOUT))))
}
