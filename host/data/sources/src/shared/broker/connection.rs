//! The connections to brokers. All subscribers of a tenant with the same broker and login share one, with its session.
//!
//! The host opens a connection only during a round. The round's lease proves that the host is still the leader, so a
//! former leader never takes the session from its successor.

use std::collections::HashMap;
use std::sync::{Arc, Weak};

use inquisitor_values::{Failure, TenantName, Timestamp};
use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot, watch};
use tokio_util::task::AbortOnDropHandle;

use super::endpoint::Endpoint;
use super::parameters::Topics;
use super::protocol::Protocol;
use super::roll::Roll;
use super::serve::{self, Request, Wish};
use super::session::Session;
use super::subscriber::Subscriber;
use super::window::RECONNECT_AFTER;
use crate::context::Context;
use crate::failure::unavailable;

/// The connections of one protocol. A connection ends with the last listener that holds it.
#[derive(Default)]
pub(super) struct Connections(Mutex<HashMap<TenantName, Vec<Weak<Connection>>>>);

/// Which connection a subscriber wants.
pub(super) enum Choice<'a> {
    /// The one with this client id, whose session may exist at the broker. `has_roll` says that subscribers share it.
    Session { client_id: String, has_roll: bool },
    /// Any shared one with the subscriber's login, except those with these client ids.
    Shared { except: &'a [String] },
}

pub(super) struct Connection {
    pub(super) session: Arc<Session>,
    /// See [`Endpoint::login`]. `None` if the connection is for one subscriber.
    login: Option<String>,
    link: Mutex<Link>,
}

enum Link {
    /// The next round opens the connection.
    Down,
    /// A task reads the messages. If the task has ended, the next round reconnects.
    Up { requests: mpsc::UnboundedSender<Request>, task: AbortOnDropHandle<()> },
    /// The host has stopped reading, or is about to. The time is known once it has disconnected.
    Closed(watch::Receiver<Option<Timestamp>>),
}

impl Connections {
    /// Adds a subscriber to the connection of its choice, which may be a new one.
    pub(super) fn join<P: Protocol>(
        &self,
        roll: Roll,
        endpoint: &Endpoint,
        subscriber: &Arc<Subscriber>,
        choice: &Choice<'_>,
    ) -> Arc<Connection> {
        let asked = &subscriber.asked;
        let login = endpoint.login(asked);
        let mut all = self.0.lock();
        let own = all.entry(roll.tenant.clone()).or_default();
        own.retain(|connection| connection.strong_count() > 0);
        for connection in own.iter().filter_map(Weak::upgrade) {
            let is_chosen = match choice {
                Choice::Session { client_id, .. } => connection.session.client_id == *client_id,
                Choice::Shared { except } => {
                    connection.login.as_ref() == Some(&login)
                        && !except.contains(&connection.session.client_id)
                }
            };
            if is_chosen && connection.session.add(subscriber) {
                return connection;
            }
        }
        let (client_id, is_shared, has_absent) = match choice {
            Choice::Session { client_id, has_roll } => (client_id.clone(), *has_roll, *has_roll),
            Choice::Shared { .. } => {
                (asked.client_id(&uuid::Uuid::new_v4().simple().to_string()), true, false)
            }
        };
        let roll = if is_shared && P::has_sessions(asked) { Some(roll) } else { None };
        let session = Arc::new(Session::new(client_id, endpoint.authority.clone(), roll, has_absent));
        session.add(subscriber);
        let login = if is_shared { Some(login) } else { None };
        let connection = Arc::new(Connection { session, login, link: Mutex::new(Link::Down) });
        own.push(Arc::downgrade(&connection));
        connection
    }
}

impl Connection {
    /// Connects if the connection is down, and waits until its task has served the subscriber.
    pub(super) async fn serve<P: Protocol>(
        &self,
        context: &Context<'_>,
        (endpoint, asked): (&Endpoint, &Topics),
        subscriber: &Arc<Subscriber>,
    ) -> Result<(), Failure> {
        {
            let mut link = self.link.lock();
            match &*link {
                Link::Closed(_) => return Ok(()),
                Link::Up { requests, .. } if !requests.is_closed() => {}
                Link::Up { .. } | Link::Down => {
                    // Thousands of steps must not each try a broker that is down.
                    if let Some(failure) = self.session.failure_within(RECONNECT_AFTER) {
                        return Err(failure);
                    }
                    let (requests, received) = mpsc::unbounded_channel();
                    let task = serve::spawn::<P>(context, endpoint, asked, self.session.clone(), received)?;
                    *link = Link::Up { requests, task };
                }
            }
        }
        if self.ask(subscriber, Wish::Subscribe).await || matches!(*self.link.lock(), Link::Closed(_)) {
            return Ok(());
        }
        Err(self.session.last_failure().unwrap_or_else(|| unavailable(endpoint.silence(asked.timeout))))
    }

    /// Returns whether the connection is up, and its task has done as asked.
    pub(super) async fn ask(&self, subscriber: &Arc<Subscriber>, wish: Wish) -> bool {
        let (served, is_served) = oneshot::channel();
        match &*self.link.lock() {
            Link::Up { requests, .. } => {
                drop(requests.send(Request { subscriber: subscriber.clone(), wish, served }));
            }
            Link::Down | Link::Closed(_) => return false,
        }
        is_served.await.is_ok()
    }

    /// Reads the last messages, and disconnects for good. The broker keeps further messages for the next host. Returns
    /// when that began.
    pub(super) async fn close(&self) -> Timestamp {
        let mut when = self.begin_closing();
        let closed_at = when.wait_for(Option::is_some).await.ok().and_then(|at| *at);
        closed_at.unwrap_or_else(Timestamp::now)
    }

    fn begin_closing(&self) -> watch::Receiver<Option<Timestamp>> {
        let mut link = self.link.lock();
        if let Link::Closed(when) = &*link {
            return when.clone();
        }
        let (closed, when) = watch::channel(None);
        // The task ends when nobody can send it a request. Other subscribers wait for that too, so the wait must go on if the
        // caller is dropped.
        if let Link::Up { task, .. } = std::mem::replace(&mut *link, Link::Closed(when.clone())) {
            tokio::spawn(async move {
                let _ = task.await;
                closed.send_replace(Some(Timestamp::now()));
            });
        }
        when
    }
}
