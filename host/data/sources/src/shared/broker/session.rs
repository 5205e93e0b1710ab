//! What outlives each single connection to a broker: the client id, the subscribers, and the last failure.

use std::sync::Arc;
use std::time::Duration;

use inquisitor_model::legacy::losses::of_failure;
use inquisitor_values::{Failure, Timestamp};
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::Instant;

use super::endpoint::Endpoint;
use super::parameters::Topics;
use super::protocol::Protocol;
use super::roll::Roll;
use super::routes::Routes;
use super::subscriber::{Standing, Subscriber};
use crate::context::CONNECT_TIMEOUT;
use crate::failure::unavailable;

/// If no further subscriber of a session has had a round for this long, the host connects without the others.
const GATHERING: Duration = Duration::from_secs(20);

pub(super) struct Session {
    pub(super) client_id: String,
    /// The `host:port` of the broker.
    pub(super) broker: String,
    /// `None` unless the session is both persistent and shared.
    pub(super) roll: Option<Roll>,
    pub(super) routes: Mutex<Routes>,
    /// Lock this after `routes`.
    stage: Mutex<Stage>,
    has_new_subscriber: Notify,
    failure: Mutex<Option<(Instant, Failure)>>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    /// An earlier host has used the session, and not all of its subscribers may be here yet.
    Gathering,
    Open,
    /// The last subscriber has left.
    Over,
}

impl Session {
    /// `has_absent` says that the roll may have subscribers of which this host does not know yet.
    pub(super) fn new(client_id: String, broker: String, roll: Option<Roll>, has_absent: bool) -> Self {
        Self {
            client_id,
            broker,
            roll,
            routes: Mutex::default(),
            stage: Mutex::new(if has_absent { Stage::Gathering } else { Stage::Open }),
            has_new_subscriber: Notify::new(),
            failure: Mutex::default(),
        }
    }

    /// Returns false if the session takes no subscriber any more.
    pub(super) fn add(&self, subscriber: &Arc<Subscriber>) -> bool {
        let mut routes = self.routes.lock();
        let stage = *self.stage.lock();
        if stage == Stage::Over {
            return false;
        }
        // Messages may have been read without this subscriber.
        if stage == Stage::Open && !routes.subscribers().is_empty() {
            *subscriber.standing.lock() = Standing::New;
        }
        routes.add(subscriber);
        self.has_new_subscriber.notify_one();
        true
    }

    /// Removes a subscriber. Returns true, once, if it was the last.
    pub(super) fn remove(&self, subscriber: &Arc<Subscriber>) -> bool {
        let mut routes = self.routes.lock();
        routes.remove(subscriber);
        let mut stage = self.stage.lock();
        let is_last = *stage == Stage::Open && routes.subscribers().is_empty();
        if is_last {
            *stage = Stage::Over;
        }
        is_last
    }

    pub(super) fn subscribers(&self) -> Vec<Arc<Subscriber>> {
        self.routes.lock().subscribers().values().cloned().collect()
    }

    /// Waits for the subscribers in the roll, because the broker sends their kept messages right after the login. Each has
    /// a lease by then, so the next host also knows that their handover marks are used up.
    pub(super) async fn gather(&self) -> Result<(), Failure> {
        let is_gathering = *self.stage.lock() == Stage::Gathering;
        let Some(roll) = self.roll.as_ref().filter(|_| is_gathering) else { return Ok(()) };
        let mut members = roll.of_session(&self.client_id)?;
        let mut awaited =
            Vec::from_iter(members.iter().filter(|(_, one)| !one.has_left).map(|(name, _)| name));
        while let Some(name) = awaited.last() {
            if self.routes.lock().subscribers().contains_key(*name) {
                awaited.pop();
            } else if tokio::time::timeout(GATHERING, self.has_new_subscriber.notified()).await.is_err() {
                break;
            }
        }
        members.retain(|(name, _)| !self.routes.lock().subscribers().contains_key(name));
        let absent = Vec::from_iter(members.iter().map(|(name, _)| name.clone()));
        roll.mark_as_left(&self.client_id, &absent).await?;

        let mut routes = self.routes.lock();
        routes.departed.extend(members.into_iter().map(|(name, member)| (name, member.filters)));
        *self.stage.lock() = Stage::Open;
        Ok(())
    }

    /// Notes that the connection has failed, and begins an outage for each subscriber at `since`.
    pub(super) fn note_failure(&self, since: Timestamp, failure: &Failure) {
        for subscriber in self.subscribers() {
            subscriber.inbox.buffer.lock().disconnected(since, of_failure(failure), failure.is_transient());
            let mut standing = subscriber.standing.lock();
            if *standing == Standing::Subscribed {
                *standing = Standing::Interrupted;
            }
        }
        *self.failure.lock() = Some((Instant::now(), failure.clone()));
    }

    pub(super) fn last_failure(&self) -> Option<Failure> {
        self.failure_within(Duration::MAX)
    }

    pub(super) fn failure_within(&self, time: Duration) -> Option<Failure> {
        let (at, failure) = self.failure.lock().clone()?;
        if at.elapsed() < time { Some(failure) } else { None }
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
