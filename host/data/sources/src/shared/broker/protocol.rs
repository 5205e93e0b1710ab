//! The trait for the client of one broker protocol.

use std::time::Duration;

use inquisitor_net::Encryption;
use inquisitor_values::Failure;

use super::endpoint::Endpoint;
use super::message::{Delivery, Message};
use super::parameters::Topics;
use crate::context::Context;
use crate::failure::invalid;

/// The maximum number of messages that may arrive before the broker answers a request.
pub(crate) const MAX_EARLY: usize = 10_000;

/// A packet received from a broker.
pub(crate) enum Incoming {
    Message(Message),
    /// An extra copy of a message, sent for another matching filter. The copy also took up a slot in the
    /// broker's queue.
    Copy(Delivery),
    /// The answer to a ping.
    Pong,
    Other,
}

/// A broker client with an active subscription. In its methods, `url` is the broker's address as shown in
/// error messages.
pub(crate) trait Protocol: Sized + Send + 'static {
    /// The schemes of the broker's URLs.
    const SCHEMES: &'static [&'static str];

    /// Those of the parameters that not every protocol has, and this one does.
    const PARAMETERS: &'static [&'static str];

    /// Whether the broker can keep the messages of this subscription while the host is not connected.
    fn has_sessions(_asked: &Topics) -> bool {
        false
    }

    /// Returns whether, and at which point, a connection with this URL scheme starts TLS.
    fn encryption(scheme: &str) -> Encryption;

    /// Returns the `ws://` or `wss://` URL of the WebSocket that carries the protocol, if this URL asks for one.
    fn websocket(_url: &str) -> Option<&str> {
        None
    }

    /// Returns the broker and the topics for a source that an instrument defines in its own parameters. The
    /// default implementation fails, for protocols that do not support this.
    fn of_instrument(context: &mut Context<'_>) -> Result<(Endpoint, Topics), Failure> {
        Err(invalid(format!("the parameters of an instrument cannot name {}", context.url())))
    }

    /// Connects and subscribes, with a persistent session if `session` names one. Also returns whether the
    /// broker already had that session.
    ///
    /// If the broker may have created a new, empty session, the failure must not be transient. Otherwise the
    /// next login would mistake that session for the old one.
    fn subscribe(
        endpoint: &Endpoint,
        asked: &Topics,
        session: Option<&str>,
    ) -> impl Future<Output = Result<(Self, bool), Failure>> + Send;

    /// Makes the broker delete a persistent session.
    fn delete_session(
        _endpoint: &Endpoint,
        _asked: &Topics,
        _session: &str,
    ) -> impl Future<Output = Result<(), Failure>> + Send {
        async { Ok(()) }
    }

    /// The time after which the broker may drop this connection if it is silent.
    fn keep_alive(&self) -> Duration;

    /// The number of durable messages that the broker is certain to send before it waits for
    /// acknowledgements. `None` if the broker never drops messages while the client is connected.
    fn max_in_flight(&self) -> Option<u64> {
        None
    }

    /// Returns the next packet. Dropping the future must not lose a message. A failure must be transient,
    /// unless it would happen again on the same session.
    fn next(&mut self, url: &str) -> impl Future<Output = Result<Incoming, Failure>> + Send;

    /// Returns whether the broker waits for the acknowledgement of a message.
    fn awaits_acknowledgement(&self) -> bool {
        false
    }

    /// Acknowledges the messages that [`Self::next`] has returned, so that the broker may forget them.
    fn acknowledge(&mut self, _url: &str) -> impl Future<Output = Result<(), Failure>> + Send {
        async { Ok(()) }
    }

    /// Sends a ping to the broker.
    fn ping(&mut self, url: &str) -> impl Future<Output = Result<(), Failure>> + Send;

    /// Asks the broker to send its retained messages again.
    fn ask_for_retained(&mut self, _url: &str) -> impl Future<Output = Result<(), Failure>> + Send {
        async { Ok(()) }
    }

    /// Closes the connection.
    fn disconnect(self) -> impl Future<Output = ()> + Send {
        async {}
    }
}
