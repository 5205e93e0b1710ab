//! Collects a broker's messages in an [inbox](Inbox) between the rounds of a continuous inquiry. Each round reads
//! the messages that arrived since the previous round.
//!
//! The host that drives the inquiry both listens and runs these rounds, so it knows when a round has been
//! recorded.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use inquisitor_attempts::SessionMember;
use inquisitor_model::legacy::losses::of_failure;
use inquisitor_model::loss::Loss;
use inquisitor_values::{Failure, InquiryId, Timestamp};
use parking_lot::Mutex;

use super::buffer::Buffer;
use super::connection::{Choice, Connection, Connections};
use super::decode::RowsSoFar;
use super::endpoint::Endpoint;
use super::inbox::{Inbox, Step};
use super::parameters::{Topics, is_shared};
use super::protocol::Protocol;
use super::roll::Roll;
use super::serve::Wish;
use super::session::delete_session;
use super::subscriber::{Standing, Subscriber};
use crate::connector::LeftSession;
use crate::context::{Context, Leaving};
use crate::failure::unavailable;

/// The most bytes of filters that an entry of the [`Roll`] holds.
const MAX_ROLL_BYTES: usize = 8 << 10;

/// The listeners of one source.
#[derive(Default)]
pub(crate) struct Listeners {
    inquiries: Mutex<HashMap<InquiryId, OfInquiry>>,
    connections: Arc<Connections>,
}

#[derive(Default)]
struct OfInquiry {
    /// The listeners, keyed by the index of their step.
    steps: HashMap<usize, Arc<Listener>>,
    leaving: Option<Leaving>,
}

/// The subscription of one step.
pub(super) struct Listener {
    pub(super) subscriber: Arc<Subscriber>,
    connections: Arc<Connections>,
    /// `None` until the first round, after a refusal, and once the host has stopped listening.
    connection: Mutex<Option<Arc<Connection>>>,
    /// Whether the step has had messages from another host. If the roll lacks it, it has a session of its own.
    has_listened: AtomicBool,
    is_closed: AtomicBool,
    /// The broker and the client id of each session that the listener could not delete.
    left_sessions: Mutex<Vec<(String, String)>>,
    /// The inquiry that started this listener. The listener may since have passed to an inquiry that replaced
    /// that one.
    pub(super) begun_by: InquiryId,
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
            let name = inquisitor_manifest::digest(inquiry.subscription(step).as_bytes());
            let buffer = inquiry.steps.get(&step).map(|state| Buffer::after(state, inquiry.submitted));
            let inbox = Inbox::new(
                context.host.store.clone(),
                buffer.unwrap_or_default(),
                (inquiry.id.clone(), step),
            );
            let memory = context.pools.messages.clone();
            let mut records = inquiry
                .steps
                .get(&step)
                .into_iter()
                .flat_map(|state| state.history.iter().map(|(_, record)| record).chain(&state.record));
            let has_listened = inquiry.subscriptions.contains_key(&step)
                || records.any(|record| record.result.is_completed());
            Arc::new(Listener {
                subscriber: Arc::new(Subscriber::new(
                    name,
                    asked.clone(),
                    inbox,
                    context.tenant().clone(),
                    memory,
                )),
                connections: self.connections.clone(),
                connection: Mutex::default(),
                has_listened: AtomicBool::new(has_listened),
                is_closed: AtomicBool::new(false),
                left_sessions: Mutex::default(),
                begun_by: inquiry.id.clone(),
            })
        };
        let mut all = self.inquiries.lock();
        let own = all.entry(inquiry.id.clone()).or_default();
        (own.steps.entry(step).or_insert_with(new).clone(), own.leaving)
    }

    /// Drops the losses of a round that is recorded and needs no further attempt.
    pub(crate) fn acknowledge(&self, inquiry: &InquiryId, step: usize) {
        if let Some(listener) = self.inquiries.lock().get(inquiry).and_then(|own| own.steps.get(&step)) {
            listener.inbox().buffer.lock().acknowledge();
        }
    }

    /// Returns the steps of an ended inquiry whose last messages have not been read by any round.
    pub(crate) fn behind(&self, inquiry: &InquiryId) -> Vec<usize> {
        let all = self.inquiries.lock();
        let steps = all.get(inquiry).into_iter().flat_map(|own| &own.steps);
        steps.filter(|(_, listener)| listener.is_behind()).map(|(step, _)| *step).collect()
    }

    /// Takes the listeners of an ended inquiry off their connections. Returns the sessions that stay at their brokers.
    pub(crate) async fn end<P: Protocol>(&self, inquiry: &InquiryId) -> Vec<LeftSession> {
        let steps = self.inquiries.lock().get(inquiry).map(|own| own.steps.clone()).unwrap_or_default();
        futures::future::join_all(steps.values().map(|listener| listener.quit::<P>(None))).await;
        let mut sessions = Vec::new();
        for (step, listener) in steps {
            for (broker, client_id) in listener.left_sessions.lock().drain(..) {
                sessions.push(LeftSession { step, broker, client_id });
            }
        }
        sessions
    }

    pub(crate) fn leave(&self, inquiry: &InquiryId, leaving: Leaving) {
        let mut all = self.inquiries.lock();
        let own = all.entry(inquiry.clone()).or_default();
        own.leaving = Some(leaving);
        for (step, listener) in &own.steps {
            match leaving {
                Leaving::ToSuccessor => listener.inbox().pause(),
                Leaving::ToNextDriver | Leaving::ForGood => listener.inbox().resume((inquiry.clone(), *step)),
            }
        }
    }

    pub(crate) fn pass_on(&self, from: (&InquiryId, usize), to: (&InquiryId, usize)) {
        let mut all = self.inquiries.lock();
        if let Some(listener) = all.get_mut(from.0).and_then(|own| own.steps.remove(&from.1)) {
            listener.inbox().resume((to.0.clone(), to.1));
            all.entry(to.0.to_owned()).or_default().steps.insert(to.1, listener);
        }
    }

    /// Drops the listeners of an inquiry. A connection that others hold goes on filling their inboxes, because the inquiry
    /// may soon be driven again.
    pub(crate) fn close(&self, inquiry: &InquiryId) {
        let own = self.inquiries.lock().remove(inquiry);
        for (step, listener) in own.into_iter().flat_map(|own| own.steps) {
            listener.inbox().resume((inquiry.clone(), step));
        }
    }
}

impl Listener {
    fn inbox(&self) -> &Arc<Inbox> {
        &self.subscriber.inbox
    }

    fn is_behind(&self) -> bool {
        !self.is_closed.load(Ordering::Relaxed) || self.inbox().buffer.lock().has_rows()
    }

    /// Subscribes, unless the subscription is already working.
    pub(super) async fn connect<P: Protocol>(
        &self,
        context: &Context<'_>,
        settings: (&Endpoint, &Topics),
    ) -> Result<(), Failure> {
        let is_working = self.subscriber.is(&Standing::Subscribed) && !self.subscriber.asked.rereads_retained;
        if is_working || self.is_closed.load(Ordering::Relaxed) {
            return Ok(());
        }
        let began = Timestamp::now();
        self.subscribe::<P>(context, settings).await.inspect_err(|failure| {
            self.inbox().buffer.lock().disconnected(began, of_failure(failure), failure.is_transient());
        })
    }

    /// Tries one connection after another, until one takes the subscriber or its refusal is final.
    async fn subscribe<P: Protocol>(
        &self,
        context: &Context<'_>,
        settings: (&Endpoint, &Topics),
    ) -> Result<(), Failure> {
        let mut refused_by = Vec::new();
        loop {
            let connection = self.join::<P>(context, settings.0, &refused_by).await?;
            let served = connection.serve::<P>(context, settings, &self.subscriber).await;
            let standing = self.subscriber.standing.lock().clone();
            let Standing::Refused { failure, is_final } = standing else { return served };
            self.quit::<P>(Some(settings)).await;
            if is_final {
                return Err(failure);
            }
            refused_by.push(connection.session.client_id.clone());
        }
    }

    /// Returns the listener's connection. If it has none, it joins one whose client id is not in `except`.
    async fn join<P: Protocol>(
        &self,
        context: &Context<'_>,
        endpoint: &Endpoint,
        except: &[String],
    ) -> Result<Arc<Connection>, Failure> {
        let Subscriber { name, asked, .. } = &*self.subscriber;
        let roll = Roll { store: context.host.store.clone(), tenant: context.tenant().clone() };
        let known = self.connection.lock().clone();
        let connection = match known {
            Some(connection) => connection,
            None => {
                let choice = self.choose::<P>(context, &roll, except)?;
                let connection = self.connections.join::<P>(roll, endpoint, &self.subscriber, &choice);
                self.connection.lock().insert(connection).clone()
            }
        };
        if let Some(roll) = &connection.session.roll {
            let client_id = connection.session.client_id.clone();
            let member = SessionMember { client_id, filters: asked.topics.clone(), has_left: false };
            if roll.entry(name)?.as_ref() != Some(&member) {
                roll.save(name, &member).await?;
            }
        }
        Ok(connection)
    }

    /// Chooses a connection, and notes whether its session has the subscriber's filters.
    fn choose<'a, P: Protocol>(
        &self,
        context: &Context<'_>,
        roll: &Roll,
        except: &'a [String],
    ) -> Result<Choice<'a>, Failure> {
        let Subscriber { name, asked, standing, .. } = &*self.subscriber;
        *standing.lock() = Standing::New;
        // A plain WebSocket has no filters, and may send a part of its feed only after the login.
        if asked.topics.is_empty() {
            return Ok(Choice::Session { client_id: name.clone(), has_roll: false });
        }
        if !P::has_sessions(asked) {
            return Ok(Choice::Shared { except });
        }
        let entry = roll.entry(name)?;
        if let Some(member) = entry.clone().filter(|member| !member.has_left && except.is_empty()) {
            *standing.lock() = Standing::Interrupted;
            return Ok(Choice::Session { client_id: member.client_id, has_roll: true });
        }
        // A shared subscription takes messages from other clients until its session is deleted. The roll holds no secret.
        let filters = asked.topics.join("\n");
        let needs_own = asked.topics.iter().any(|filter| is_shared(filter))
            || filters.len() > MAX_ROLL_BYTES
            || context.secrets.redactor().is_in(filters.as_bytes());
        let has_own = self.has_listened.swap(false, Ordering::Relaxed) && entry.is_none();
        if has_own {
            *standing.lock() = Standing::Interrupted;
        }
        Ok(match needs_own || has_own {
            true => Choice::Session { client_id: asked.client_id(name), has_roll: false },
            false => Choice::Shared { except },
        })
    }

    /// Stops listening, unless a successor takes over. Returns a handover mark, which is a loss of zero length, if the
    /// broker keeps all further messages for the next host that drives the inquiry.
    pub(super) async fn close<P: Protocol>(
        &self,
        settings: (&Endpoint, &Topics),
        leaving: Leaving,
    ) -> Option<Loss> {
        if leaving == Leaving::ToSuccessor || self.is_closed.load(Ordering::Relaxed) {
            return None;
        }
        let connection = self.connection.lock().clone();
        let mut mark = None;
        match connection {
            // A host hands over all its inquiries together, so the first subscriber closes the connection for all.
            Some(connection) if leaving == Leaving::ToNextDriver => {
                let closed = connection.close().await;
                mark = self.inbox().buffer.lock().handover(closed);
            }
            Some(connection) => {
                connection.ask(&self.subscriber, Wish::Leave).await;
                self.quit::<P>(Some(settings)).await;
            }
            None => {}
        }
        if leaving == Leaving::ForGood {
            self.inbox().buffer.lock().give_up_recovery();
        }
        self.is_closed.store(true, Ordering::Relaxed);
        mark
    }

    /// Leaves the connection for good. Its last subscriber closes it, and deletes the session if it has the settings for that.
    async fn quit<P: Protocol>(&self, settings: Option<(&Endpoint, &Topics)>) {
        let Some(connection) = self.connection.lock().take() else { return };
        let session = &connection.session;
        let client_id = &session.client_id;
        let is_last = session.remove(&self.subscriber);
        if is_last && P::has_sessions(&self.subscriber.asked) {
            self.left_sessions.lock().push((session.broker.clone(), client_id.clone()));
        }
        if is_last {
            connection.close().await;
        }
        if let Some(roll) = &session.roll {
            let noted = if is_last {
                let departed =
                    Vec::from_iter(session.routes.lock().departed.iter().map(|(name, _)| name.clone()));
                roll.discard(client_id, &departed).await
            } else {
                roll.mark_as_left(client_id, std::slice::from_ref(&self.subscriber.name)).await
            };
            if let Err(failure) = noted {
                tracing::debug!(%failure, "a former subscriber stays in the roll, until the next leader removes it");
            }
        }
        if let Some((endpoint, asked)) = settings.filter(|(_, asked)| is_last && P::has_sessions(asked))
            && delete_session::<P>(endpoint, asked, client_id).await.is_ok()
        {
            self.left_sessions.lock().retain(|(_, left)| left != client_id);
        }
    }

    /// Returns the batches of rows for the current round of `step`, whether the subscription has ever produced a row, and
    /// the losses.
    pub(super) async fn take(
        &self,
        context: &Context<'_>,
        step: Step,
    ) -> Result<(Vec<Vec<u8>>, RowsSoFar, Vec<Loss>), Failure> {
        // Rows that cannot be committed now wait for a later round.
        self.inbox().commit(Some(step.clone())).await;
        let received = context.host.store.received(&step.0, step.1).await.map_err(unavailable)?;
        let mut buffer = self.inbox().buffer.lock();
        Ok((context.request.take(received), buffer.so_far.clone(), buffer.losses(Timestamp::now())))
    }
}
