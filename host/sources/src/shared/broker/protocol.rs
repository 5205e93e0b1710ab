//! The trait for the client of one broker protocol.

use bytes::Bytes;
use inquisitor_journal::Failure;
use inquisitor_net::{Encryption, Stream};

use super::parameters::Topics;

/// Bytes of a message with its topic.
pub(crate) const MAX_MESSAGE: usize = 1 << 20;
/// Messages that may come before a broker answers.
pub(crate) const MAX_EARLY: usize = 10_000;
/// How often a broker is asked for a sign of life, and how long it may take to give one.
pub(crate) const PING_SECONDS: u16 = 20;

/// A topic and what was published there.
pub(crate) type Message = (String, Bytes);

/// A client that has subscribed. `url` is the broker's address, for messages.
pub(crate) trait Protocol: Sized + Send + 'static {
    /// The schemes of the broker's URLs.
    const SCHEMES: &'static [&'static str];

    /// When a connection with this scheme is encrypted.
    fn encryption(scheme: &str) -> Encryption;

    /// Logs in and subscribes.
    fn subscribe(
        connection: Box<dyn Stream>,
        url: &str,
        asked: &Topics,
    ) -> impl Future<Output = Result<Self, Failure>> + Send;

    /// The next message, or `None` after a packet of another kind. Dropping the future must lose no message.
    fn next(&mut self, url: &str) -> impl Future<Output = Result<Option<Message>, Failure>> + Send;

    /// Asks the broker for a sign of life.
    fn ping(&mut self, url: &str) -> impl Future<Output = Result<(), Failure>> + Send;
}
