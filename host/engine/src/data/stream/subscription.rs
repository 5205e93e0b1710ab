//! A connection to a broker of either kind, as a source of rows.

use std::time::Duration;

use inquisitor_journal::Failure;
use inquisitor_runtime::client;
use inquisitor_substrate::stream::{Stream, row};
use jiff::Timestamp;
use tokio::time::Instant;

use super::mqtt::Mqtt;
use super::nats::Nats;
use super::{Message, PATIENCE, PING_SECONDS, failed, unavailable};

const PING_EVERY: Duration = Duration::from_secs(PING_SECONDS as u64);
/// How long messages are read before others get the processor.
const TURN: Duration = Duration::from_millis(1);

/// A broker that passes on messages from now on.
pub(super) struct Subscription {
    broker: Broker,
    url: String,
    yielded: Instant,
    next_ping: Instant,
    /// Whether the broker has said nothing since the last ping.
    is_silent: bool,
}

enum Broker {
    Mqtt(Mqtt),
    Nats(Nats),
}

impl Subscription {
    pub(super) async fn new(
        connected: Box<dyn client::Stream>,
        url: String,
        asked: Stream,
    ) -> Result<Self, Failure> {
        let subscribed = async {
            Ok(match url.split(':').next() {
                Some(scheme @ ("nats" | "tls")) => {
                    Broker::Nats(Nats::subscribe(connected, &url, &asked, scheme == "tls").await?)
                }
                _ => Broker::Mqtt(Mqtt::subscribe(connected, &url, &asked).await?),
            })
        };
        let broker = tokio::time::timeout(PATIENCE, subscribed).await;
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
            let Ok(packet) = tokio::time::timeout_at(self.next_ping, self.packet()).await else { continue };
            self.is_silent = false;
            if let Some((topic, message)) = packet? {
                return row(&topic, &message, &format!("{:.9}", Timestamp::now())).map_err(failed);
            }
        }
    }

    /// The next message, or `None` after something else.
    async fn packet(&mut self) -> Result<Option<Message>, Failure> {
        match &mut self.broker {
            Broker::Mqtt(broker) => broker.next(&self.url).await,
            Broker::Nats(broker) => broker.next(&self.url).await,
        }
    }

    async fn ping(&mut self) -> Result<(), Failure> {
        if std::mem::replace(&mut self.is_silent, true) {
            return Err(unavailable(format!("{} did not answer a ping within {PING_SECONDS} s", self.url)));
        }
        self.next_ping = Instant::now() + PING_EVERY;
        match &mut self.broker {
            Broker::Mqtt(broker) => broker.ping(&self.url).await,
            Broker::Nats(broker) => broker.ping(&self.url).await,
        }
    }
}
