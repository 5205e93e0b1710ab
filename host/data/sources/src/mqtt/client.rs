//! An MQTT client that only subscribes. It uses MQTT 5.0, and falls back to 3.1.1 if the broker does not
//! support 5.0.

use std::collections::VecDeque;
use std::ops::Range;
use std::time::Duration;

use futures::{SinkExt as _, StreamExt as _};
use inquisitor_net::{Encryption, Stream};
use inquisitor_values::Failure;
use tokio::time::timeout;
use tokio_util::codec::Framed;
use uuid::Uuid;

use super::filter::{matches, overlap};
use super::packet::{self, Codec, DISCONNECT, Error, PINGREQ, Packet, RECEIVE_MAXIMUM, Version};
use crate::context::Context;
use crate::failure::{failed, invalid, permanent, unavailable};
use crate::shared::broker::{Endpoint, Incoming, Protocol, Topics, hash_of_filter};
use crate::shared::websocket::{self, Purpose};

/// The maximum number of filters in one SUBSCRIBE. AWS IoT Core accepts no more than this.
const FILTERS_AT_ONCE: usize = 8;
/// The number of unacknowledged messages that an MQTT 3.1.1 broker is assumed to allow. Most allow 20 or
/// more. The real limit cannot be inferred from the number of messages seen in flight, because Mosquitto
/// 2.0.11 exceeds its own limit while it drains a queue.
const IN_FLIGHT_V3: u64 = 10;
/// The MQTT 3.1.1 return code for a rejected client id. Mosquitto also returns it if the keep-alive exceeds
/// its `max_keepalive`.
const IDENTIFIER_REJECTED: u8 = 2;
/// The subscription identifiers that the host gives out. A lower one on a kept message is a filter's position in a list, which
/// says nothing here.
const SUBSCRIPTION_IDS: Range<u64> = 1 << 16..1 << 28;
const TOO_LONG: &str = "a topic has more than 65535 bytes";

/// A connection on which a broker delivers messages.
pub(crate) struct Client {
    broker: Framed<Box<dyn Stream>, Codec>,
    version: Version,
    keep_alive: u16,
    qos: u8,
    /// Whether each filter has a subscription identifier. A broker may send a message once for each matching filter, and the
    /// identifiers distinguish those copies.
    is_numbered: bool,
    /// The id and the filters of each SUBSCRIBE that the broker has not answered, oldest first.
    unconfirmed: VecDeque<(u16, Vec<String>)>,
    last_packet_id: u16,
    /// The packet ids of the messages that are not yet acknowledged, in the order of their arrival.
    unacknowledged: VecDeque<u16>,
}

/// The outcome of a login attempt.
enum Login {
    /// The broker accepted the login. The flag is true if the broker has an existing session for this client
    /// id.
    Accepted(Box<Client>, bool),
    /// The broker refused the login with this code.
    Refused(u8),
    /// The broker closed the connection, or answered in a different protocol version.
    NotUnderstood(Failure),
    Silence,
}

impl Protocol for Client {
    const SCHEMES: &'static [&'static str] = &["mqtt", "mqtts", "mqtt+ws", "mqtt+wss"];
    const PARAMETERS: &'static [&'static str] = &["topics", "client_id", "max_queued_messages"];

    fn has_sessions(asked: &Topics) -> bool {
        asked.fixed_id.is_none()
    }

    fn encryption(scheme: &str) -> Encryption {
        if matches!(scheme, "mqtts" | "mqtt+wss") { Encryption::AtOnce } else { Encryption::None }
    }

    fn websocket(url: &str) -> Option<&str> {
        url.strip_prefix("mqtt+")
    }

    fn of_instrument(context: &mut Context<'_>) -> Result<(Endpoint, Topics), Failure> {
        super::instrument::of_step(context)
    }

    fn check_filter(filter: &str) -> Result<(), Failure> {
        u16::try_from(filter.len()).map(drop).map_err(|_| invalid(TOO_LONG))
    }

    fn matches(filter: &str, topic: &str) -> bool {
        matches(filter, topic)
    }

    fn subscription_id(filter: &str) -> u64 {
        SUBSCRIPTION_IDS.start + hash_of_filter(filter) % (SUBSCRIPTION_IDS.end - SUBSCRIPTION_IDS.start)
    }

    async fn connect(
        endpoint: &Endpoint,
        asked: &Topics,
        session: Option<&str>,
    ) -> Result<(Self, bool), Failure> {
        let id = session.map_or_else(|| asked.client_id(&Uuid::new_v4().simple().to_string()), str::to_owned);
        let (mut client, is_resumed) = Self::log_in(endpoint, asked, &id, session.is_none()).await?;
        client.qos = session.is_some().into();
        Ok((client, is_resumed))
    }

    /// If a subscription already exists, the broker sends its retained messages again, without interrupting the flow of other
    /// messages (MQTT 5.0, 3.8.4).
    async fn subscribe(&mut self, url: &str, filters: &[String]) -> Result<(), Failure> {
        let mut packets = Vec::new();
        for filters in filters.chunks(if self.is_numbered { 1 } else { FILTERS_AT_ONCE }) {
            let id = self.next_packet_id();
            let subscription = if self.is_numbered { Some(Self::subscription_id(&filters[0])) } else { None };
            let packet = packet::subscribe(self.version, id, subscription, filters, self.qos);
            packets.extend(packet.ok_or_else(|| invalid(TOO_LONG))?);
            self.unconfirmed.push_back((id, filters.to_vec()));
        }
        self.send(url, &packets).await
    }

    fn unconfirmed(&self) -> Option<&[String]> {
        self.unconfirmed.front().map(|(_, filters)| filters.as_slice())
    }

    async fn unsubscribe(&mut self, url: &str, filters: &[String]) -> Result<(), Failure> {
        let mut packets = Vec::new();
        for filters in filters.chunks(FILTERS_AT_ONCE) {
            let packet = packet::unsubscribe(self.version, self.next_packet_id(), filters);
            packets.extend(packet.ok_or_else(|| invalid(TOO_LONG))?);
        }
        self.send(url, &packets).await
    }

    fn confuses(&self, filter: &str, other: &str) -> bool {
        !self.is_numbered && overlap(filter, other)
    }

    async fn delete_session(endpoint: &Endpoint, asked: &Topics, session: &str) -> Result<(), Failure> {
        // Logging in with a clean session replaces the persistent session. The clean session then ends with
        // its connection (MQTT 5.0, 3.1.2.4).
        Self::log_in(endpoint, asked, session, true).await?.0.send(&endpoint.url, &DISCONNECT).await
    }

    fn keep_alive(&self) -> Duration {
        Duration::from_secs(self.keep_alive.into())
    }

    fn max_in_flight(&self) -> Option<u64> {
        Some(if self.version == Version::V5 { RECEIVE_MAXIMUM.into() } else { IN_FLIGHT_V3 })
    }

    async fn next(&mut self, url: &str) -> Result<Incoming, Failure> {
        match self.packet(url).await? {
            Packet::Publish { mut message, id } => {
                self.unacknowledged.extend(id);
                message.subscriptions.retain(|id| SUBSCRIPTION_IDS.contains(id));
                Ok(Incoming::Message(message))
            }
            Packet::PingResp => Ok(Incoming::Pong),
            Packet::SubAck { id, codes } => {
                let position = self.unconfirmed.iter().position(|(asked, _)| *asked == id);
                let (_, filters) =
                    position.and_then(|position| self.unconfirmed.remove(position)).unwrap_or_default();
                let refused =
                    filters.into_iter().zip(codes).filter(|(_, code)| *code >= 0x80).map(|(filter, code)| {
                        let failure = failed(format!(
                            "{url} does not let this user hear `{filter}` (code {code:#04x})"
                        ));
                        (filter, failure)
                    });
                Ok(Incoming::Refused(refused.collect()))
            }
            Packet::Disconnect { code } => {
                Err(unavailable(format!("{url} closed the connection: {}", reason(code))))
            }
            Packet::ConnAck { .. } | Packet::UnsubAck => Ok(Incoming::Other),
        }
    }

    fn awaits_acknowledgement(&self) -> bool {
        !self.unacknowledged.is_empty()
    }

    async fn acknowledge(&mut self, url: &str) -> Result<(), Failure> {
        let broken = |error| unavailable(format!("{url}: {error}"));
        // Queue and flush in two steps, so that dropping this future neither repeats nor skips an acknowledgement.
        while self.awaits_acknowledgement() {
            self.broker.feed(&packet::acknowledgement(self.unacknowledged[0])).await.map_err(broken)?;
            self.unacknowledged.pop_front();
        }
        self.broker.flush().await.map_err(broken)
    }

    async fn ping(&mut self, url: &str) -> Result<(), Failure> {
        self.send(url, &PINGREQ).await
    }

    async fn disconnect(mut self) {
        if self.send("", &DISCONNECT).await.is_ok() {
            // Closing with unread bytes would reset the connection, and the broker might miss the last acknowledgements.
            while let Some(Ok(_)) = self.broker.next().await {
                tokio::task::yield_now().await;
            }
        }
    }
}

impl Client {
    /// Logs in with the newest protocol version that the broker supports. Also returns whether the broker has
    /// an existing session for this client id.
    async fn log_in(
        endpoint: &Endpoint,
        asked: &Topics,
        id: &str,
        is_clean: bool,
    ) -> Result<(Self, bool), Failure> {
        let url = &endpoint.url;
        let keep_alives = asked.keep_alives();
        let try_with =
            |version, keep_alive| Self::try_login(endpoint, asked, id, is_clean, version, keep_alive);
        // A broker without MQTT 5.0 should refuse the version. Some brokers instead misread the packet, close
        // the connection, or wait for more bytes.
        let was_silent = match try_with(Version::V5, keep_alives[0]).await? {
            Login::Accepted(client, has_session) => return Ok((*client, has_session)),
            Login::Refused(code @ (0x86..=0x8a | 0x97 | 0x9f)) => return Err(refused(url, code)),
            Login::Refused(_) | Login::NotUnderstood(_) => false,
            Login::Silence => true,
        };
        for keep_alive in keep_alives {
            return match try_with(Version::V3, *keep_alive).await? {
                // If the MQTT 5.0 login got no answer, do not count the session as resumed, because that
                // login may have created the session.
                Login::Accepted(client, has_session) => Ok((*client, has_session && !was_silent)),
                Login::Refused(IDENTIFIER_REJECTED) => continue,
                Login::Refused(code) => Err(refused(url, code)),
                Login::NotUnderstood(failure) if is_clean || !was_silent => Err(failure),
                Login::NotUnderstood(failure) => Err(permanent(&failure)),
                Login::Silence if is_clean => Err(unavailable(endpoint.silence(asked.timeout))),
                Login::Silence => Err(failed(endpoint.silence(asked.timeout))),
            };
        }
        Err(refused(url, IDENTIFIER_REJECTED))
    }

    async fn try_login(
        endpoint: &Endpoint,
        asked: &Topics,
        id: &str,
        is_clean: bool,
        version: Version,
        keep_alive: u16,
    ) -> Result<Login, Failure> {
        let url = &endpoint.url;
        let connect = packet::connect(version, id, is_clean, keep_alive, asked.user.as_ref());
        let connect =
            connect.ok_or_else(|| invalid("`client_id`, `user` or `password` has more than 65535 bytes"))?;
        let connection = match &endpoint.websocket {
            Some(url) => websocket::bytes(websocket::open(endpoint, asked, url, Purpose::Mqtt).await?),
            None => endpoint.connect(asked.timeout).await?,
        };
        let mut client = Self {
            broker: Framed::new(connection, Codec::new(version, asked.max_message)),
            version,
            keep_alive,
            qos: 0,
            is_numbered: false,
            unconfirmed: VecDeque::new(),
            last_packet_id: 0,
            unacknowledged: VecDeque::new(),
        };
        let answer = async {
            client.send(url, &connect).await?;
            client.packet(url).await
        };
        let Ok(answer) = timeout(asked.timeout, answer).await else { return Ok(Login::Silence) };
        Ok(match answer {
            Ok(Packet::ConnAck { code: 0, has_session, properties })
                if properties.is_some() == (version == Version::V5) =>
            {
                if let Some(properties) = properties {
                    // The broker's keep-alive replaces the client's (3.2.2.3.14).
                    client.keep_alive = properties.keep_alive.filter(|own| *own > 0).unwrap_or(keep_alive);
                    client.is_numbered = !properties.lacks_subscription_ids;
                }
                Login::Accepted(Box::new(client), has_session && !is_clean)
            }
            Ok(Packet::ConnAck { code: code @ 1.., .. }) => Login::Refused(code),
            Err(failure) if failure.is_transient() => Login::NotUnderstood(failure),
            _ => Login::NotUnderstood(unavailable(format!(
                "{url} answers neither in MQTT 5.0 nor in 3.1.1; check the port, and whether it needs TLS"
            ))),
        })
    }

    /// Returns an id for a packet. Zero is not allowed (2.2.1).
    fn next_packet_id(&mut self) -> u16 {
        self.last_packet_id = self.last_packet_id % u16::MAX + 1;
        self.last_packet_id
    }

    async fn packet(&mut self, url: &str) -> Result<Packet, Failure> {
        match self.broker.next().await {
            Some(Ok(packet)) => Ok(packet),
            None => Err(unavailable(format!("{url} closed the connection"))),
            Some(Err(Error::Io(error))) => Err(unavailable(format!("{url}: {error}"))),
            Some(Err(error)) => Err(failed(format!("{url}: {error}"))),
        }
    }

    async fn send(&mut self, url: &str, packets: &[u8]) -> Result<(), Failure> {
        self.broker.send(packets).await.map_err(|error| unavailable(format!("{url}: {error}")))
    }
}

fn refused(url: &str, code: u8) -> Failure {
    let message = format!("{url} refuses the connection: {}", reason(code));
    if matches!(code, 3 | 0x88 | 0x89 | 0x97 | 0x9f) { unavailable(message) } else { failed(message) }
}

/// Describes a reason code of a CONNACK or DISCONNECT packet. Codes below 0x80 belong to MQTT 3.1.1.
fn reason(code: u8) -> String {
    let reason = match code {
        1 | 0x84 => "it speaks neither MQTT 5.0 nor 3.1.1",
        IDENTIFIER_REJECTED | 0x85 => {
            "it does not accept the client id or the keep-alive; if it limits the keep-alive, set a shorter `keep_alive`"
        }
        3 | 0x88 | 0x89 | 0x8b => "it is not available",
        4 | 0x86 => "`user` or `password` is wrong",
        5 | 0x87 | 0x8a => "this user is not authorized; check `user` and `password`",
        0x8d => "the keep-alive has run out",
        0x8e => "another client has taken over the session",
        0x96 | 0x97 | 0x9f => "a quota or a rate limit is exceeded",
        _ => return format!("code {code:#04x}"),
    };
    reason.to_owned()
}
