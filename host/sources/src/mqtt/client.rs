//! A client of MQTT 3.1.1 that only subscribes.

use futures::{SinkExt as _, StreamExt as _};
use inquisitor_journal::Failure;
use inquisitor_net::{Encryption, Stream};
use rumqttc::mqttbytes::QoS;
use rumqttc::mqttbytes::v4::{
    Codec, Connect, ConnectReturnCode, Packet, Subscribe, SubscribeFilter, SubscribeReasonCode,
};
use tokio_util::codec::Framed;
use uuid::Uuid;

use crate::failure::{failed, unavailable};
use crate::shared::broker::{MAX_EARLY, MAX_MESSAGE, Message, PING_SECONDS, Protocol, Topics};

/// A broker that passes on messages.
pub(super) struct Client(Framed<Box<dyn Stream>, Codec>);

impl Protocol for Client {
    const SCHEMES: &'static [&'static str] = &["mqtt", "mqtts"];

    fn encryption(scheme: &str) -> Encryption {
        if scheme == "mqtts" { Encryption::AtOnce } else { Encryption::None }
    }

    async fn subscribe(connection: Box<dyn Stream>, url: &str, asked: &Topics) -> Result<Self, Failure> {
        let codec = Codec { max_incoming_size: MAX_MESSAGE, max_outgoing_size: MAX_MESSAGE };
        let mut broker = Self(Framed::new(connection, codec));
        let mut connect = Connect::new(format!("inquisitor-{}", Uuid::new_v4().simple()));
        connect.keep_alive = 3 * PING_SECONDS;
        if let Some((user, password)) = &asked.user {
            connect.set_login(user, password);
        }
        match broker.exchange(url, Packet::Connect(connect)).await? {
            Packet::ConnAck(answer) if answer.code == ConnectReturnCode::Success => {}
            Packet::ConnAck(answer) => {
                let message = format!("{url} refuses the connection: {:?}", answer.code);
                let is_transient = answer.code == ConnectReturnCode::ServiceUnavailable;
                return Err(if is_transient { unavailable(message) } else { failed(message) });
            }
            _ => return Err(failed(format!("{url} does not speak MQTT 3.1.1"))),
        }
        let filters = asked.topics.iter().map(|topic| SubscribeFilter::new(topic.clone(), QoS::AtMostOnce));
        let mut subscribe = Subscribe::new_many(filters);
        subscribe.pkid = 1;
        match broker.exchange(url, Packet::Subscribe(subscribe)).await? {
            Packet::SubAck(answer) => {
                let mut answers = asked.topics.iter().zip(&answer.return_codes);
                match answers.find(|(_, code)| **code == SubscribeReasonCode::Failure) {
                    Some((topic, _)) => Err(failed(format!("{url} does not let this user hear `{topic}`"))),
                    None => Ok(broker),
                }
            }
            _ => Err(failed(format!("{url} does not speak MQTT 3.1.1"))),
        }
    }

    async fn next(&mut self, url: &str) -> Result<Option<Message>, Failure> {
        let Packet::Publish(message) = self.packet(url).await? else { return Ok(None) };
        // Nobody knows how old a retained message is.
        Ok((!message.retain).then_some((message.topic, message.payload)))
    }

    async fn ping(&mut self, url: &str) -> Result<(), Failure> {
        self.0.send(Packet::PingReq).await.map_err(|error| unavailable(format!("{url}: {error}")))
    }
}

impl Client {
    async fn packet(&mut self, url: &str) -> Result<Packet, Failure> {
        let packet =
            self.0.next().await.ok_or_else(|| unavailable(format!("{url} closed the connection")))?;
        packet.map_err(|error| unavailable(format!("{url}: {error}")))
    }

    /// Send a packet that the broker answers.
    async fn exchange(&mut self, url: &str, packet: Packet) -> Result<Packet, Failure> {
        self.0.send(packet).await.map_err(|error| unavailable(format!("{url}: {error}")))?;
        for _ in 0..MAX_EARLY {
            match self.packet(url).await {
                // Retained messages may come before the answer.
                Ok(Packet::Publish(_)) => {}
                answer => return answer,
            }
        }
        Err(unavailable(format!("{url} sends messages in place of an answer")))
    }
}
