//! Turns a subscribed client into a sequence of rows, and checks with pings that the broker is still there.

use std::time::Duration;

use inquisitor_journal::Failure;
use inquisitor_net::Stream;
use jiff::Timestamp;
use tokio::time::Instant;

use super::parameters::{Topics, row};
use super::protocol::{PING_SECONDS, Protocol};
use crate::context::CONNECT_TIMEOUT;
use crate::failure::{failed, unavailable};

const PING_EVERY: Duration = Duration::from_secs(PING_SECONDS as u64);
/// How long messages are read before others get the processor.
const TURN: Duration = Duration::from_millis(1);

/// A broker that passes on messages from now on.
pub(super) struct Subscription<P> {
    broker: P,
    url: String,
    yielded: Instant,
    next_ping: Instant,
    /// Whether the broker has said nothing since the last ping.
    is_silent: bool,
}

impl<P: Protocol> Subscription<P> {
    pub(super) async fn new(
        connection: Box<dyn Stream>,
        url: String,
        asked: Topics,
    ) -> Result<Self, Failure> {
        let broker = tokio::time::timeout(CONNECT_TIMEOUT, P::subscribe(connection, &url, &asked)).await;
        let broker = broker.map_err(|_| unavailable(format!("{url} does not answer")))??;
        Ok(Self {
            broker,
            url,
            yielded: Instant::now(),
            next_ping: Instant::now() + PING_EVERY,
            is_silent: false,
        })
    }

    /// The next message, as a line of JSON.
    pub(super) async fn row(&mut self) -> Result<Vec<u8>, Failure> {
        loop {
            // A broker may always have one more packet.
            if self.yielded.elapsed() >= TURN {
                tokio::task::yield_now().await;
                self.yielded = Instant::now();
            }
            if Instant::now() >= self.next_ping {
                self.ping().await?;
            }
            let Ok(packet) = tokio::time::timeout_at(self.next_ping, self.broker.next(&self.url)).await
            else {
                continue;
            };
            self.is_silent = false;
            if let Some((topic, message)) = packet? {
                return row(&topic, &message, &format!("{:.9}", Timestamp::now())).map_err(failed);
            }
        }
    }

    async fn ping(&mut self) -> Result<(), Failure> {
        if std::mem::replace(&mut self.is_silent, true) {
            return Err(unavailable(format!("{} did not answer a ping within {PING_SECONDS} s", self.url)));
        }
        self.next_ping = Instant::now() + PING_EVERY;
        self.broker.ping(&self.url).await
    }
}
