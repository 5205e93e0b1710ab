//! The trait for the client of one broker protocol.

use std::time::Duration;

use inquisitor_net::Encryption;
use inquisitor_values::Failure;

use super::endpoint::Endpoint;
use super::message::Message;
use super::parameters::Topics;
use crate::context::Context;
use crate::failure::invalid;

/// The maximum number of packets that may arrive before the broker answers a request.
pub(crate) const MAX_EARLY: usize = 10_000;

/// A packet received from a broker.
pub(crate) enum Incoming {
    Message(Message),
    /// The broker has refused to subscribe to these filters. The connection goes on.
    Refused(Vec<(String, Failure)>),
    /// The answer to a ping.
    Pong,
    Other,
}

/// A client that is logged in at a broker. In its methods, `url` is the broker's address as shown in error messages.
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

    /// Fails if the protocol cannot express a filter.
    fn check_filter(_filter: &str) -> Result<(), Failure> {
        Ok(())
    }

    /// Returns whether a filter matches the topic of a message.
    fn matches(_filter: &str, _topic: &str) -> bool {
        true
    }

    /// Returns the number by which the broker names the subscription to a filter. It follows from the filter alone, so the
    /// messages that a broker has kept mean the same to the next host.
    fn subscription_id(_filter: &str) -> u64 {
        0
    }

    /// Connects and logs in, with a persistent session if `session` names one. Also returns whether the
    /// broker already had that session.
    ///
    /// If the broker may have created a new, empty session, the failure must not be transient. Otherwise the
    /// next login would mistake that session for the old one.
    fn connect(
        endpoint: &Endpoint,
        asked: &Topics,
        session: Option<&str>,
    ) -> impl Future<Output = Result<(Self, bool), Failure>> + Send;

    /// Asks for the messages of these filters, and for their retained messages. Does not wait for the answer.
    fn subscribe(
        &mut self,
        _url: &str,
        _filters: &[String],
    ) -> impl Future<Output = Result<(), Failure>> + Send {
        async { Ok(()) }
    }

    /// Returns the filters of the oldest request that the broker has not answered, or `None` if it has answered all.
    fn unconfirmed(&self) -> Option<&[String]> {
        None
    }

    /// Ends the subscriptions to these filters. Does not wait for the answer.
    fn unsubscribe(
        &mut self,
        _url: &str,
        _filters: &[String],
    ) -> impl Future<Output = Result<(), Failure>> + Send {
        async { Ok(()) }
    }

    /// Returns whether a message that matches both filters may arrive twice, with nothing to tell the copies apart.
    fn confuses(&self, _filter: &str, _other: &str) -> bool {
        false
    }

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

    /// Closes the connection.
    fn disconnect(self) -> impl Future<Output = ()> + Send {
        async {}
    }
}

/// Returns a hash of a filter that is the same in every release.
pub(crate) fn hash_of_filter(filter: &str) -> u64 {
    let digest = <sha2::Sha256 as sha2::Digest>::digest(filter);
    digest.first_chunk().copied().map_or(0, u64::from_be_bytes)
}
