//! A connection to an MQTT 3.1.1 broker, limited to what a listener needs: quality of service 0, a clean session.

use std::io::{self, ErrorKind};
use std::time::Duration;

use inquisitor_sdk::{Context, Error, log, tcp};

use crate::parameters::{Parameters, seconds};

/// Largest message that is read, in bytes. Larger ones are pictures or files, and are skipped.
const MAX_MESSAGE: usize = 256 << 10;
/// The packet identifier of the only subscription.
const SUBSCRIPTION: [u8; 2] = [0, 1];

pub(crate) struct Broker {
    connection: tcp::Connection,
    address: String,
    /// Whether the broker has confirmed the subscription.
    is_subscribed: bool,
    /// Whether the connection broke, or a packet was left half read.
    pub(crate) is_broken: bool,
    timeout: Duration,
}

pub(crate) struct Message {
    pub(crate) topic: String,
    pub(crate) payload: Vec<u8>,
    /// Whether it is a retained message: the broker stored it earlier.
    pub(crate) retained: bool,
}

struct Packet {
    kind: u8,
    flags: u8,
    /// `None` if the packet was too large to read.
    body: Option<Vec<u8>>,
}

impl Broker {
    pub(crate) fn connect(parameters: &Parameters, context: &Context) -> Result<Self, Error> {
        let connection = tcp::connect(context, &parameters.address, seconds(parameters.timeout))?;
        let mut broker = Self {
            connection,
            address: parameters.address.clone(),
            is_subscribed: false,
            is_broken: false,
            timeout: seconds(parameters.timeout),
        };
        let mut flags = 0b10;
        // Every broker must accept an id of 23 letters and digits.
        let mut payload = text(&format!("inquisitor{:013x}", context.random().u64() >> 12))?;
        for (flag, value) in [(0x80, &parameters.user), (0x40, &parameters.password)] {
            if let Some(value) = value {
                flags |= flag;
                payload.extend(text(value)?);
            }
        }
        // Protocol name and level. No keep-alive: nothing runs between two rounds.
        let mut body = b"\0\x04MQTT\x04".to_vec();
        body.extend([flags, 0, 0]);
        body.extend(payload);
        broker.send(0x10, &body)?;
        let answer = broker.packet()?;
        match (answer.kind, answer.body.as_deref()) {
            (2, Some([_, 0])) => Ok(broker),
            (2, Some([_, code])) => Err(refused(&broker.address, *code)),
            _ => Err(broker.lie("does not speak MQTT 3.1.1")),
        }
    }

    /// Subscribe to topics. The broker's confirmation may arrive after the first messages.
    pub(crate) fn subscribe(&mut self, parameters: &Parameters) -> Result<(), Error> {
        self.is_subscribed = false;
        let mut body = SUBSCRIPTION.to_vec();
        for topic in &parameters.topics {
            body.extend(text(&topic.topic)?);
            body.push(0);
        }
        self.send(0x82, &body)
    }

    /// Subscribe again, and return the messages that came since the last round: all before the broker's confirmation, but
    /// no more than `most`. The broker sends retained messages again (MQTT 3.1.1, 3.8.4).
    pub(crate) fn resume(&mut self, parameters: &Parameters, most: usize) -> Vec<Message> {
        let mut waiting = Vec::new();
        self.connection.set_timeout(self.timeout);
        // What came before the connection broke can still be read.
        let _ = self.subscribe(parameters);
        while !self.is_subscribed && waiting.len() < most {
            let Ok(message) = self.packet().map_err(Error::from).and_then(|packet| self.take(packet)) else {
                break;
            };
            waiting.extend(message);
        }
        self.is_broken = !self.is_subscribed;
        waiting
    }

    /// The next message; `None` if none came in time. If the connection breaks after the subscription, earlier
    /// messages still count, so that is not an error.
    pub(crate) fn next(&mut self, wait: Duration) -> Result<Option<Message>, Error> {
        if wait.is_zero() {
            return self.end();
        }
        loop {
            self.connection.set_timeout(wait);
            let packet = match self.packet() {
                Ok(packet) => packet,
                Err(error) if error.kind() == ErrorKind::TimedOut => return self.end(),
                Err(error) if self.is_subscribed && error.kind() != ErrorKind::InvalidData => {
                    log::warn!("stopped listening: {error}");
                    self.is_broken = true;
                    return Ok(None);
                }
                Err(error) => return Err(error.into()),
            };
            if let Some(message) = self.take(packet)? {
                return Ok(Some(message));
            }
        }
    }

    /// The message in a packet; `None` if it is something else that a broker may send.
    fn take(&mut self, packet: Packet) -> Result<Option<Message>, Error> {
        let Some(body) = packet.body else {
            log::warn!("skipped a message of more than {MAX_MESSAGE} bytes");
            return Ok(None);
        };
        match packet.kind {
            3 => message(packet.flags, body)
                .map(Some)
                .ok_or_else(|| self.lie("sent a message that breaks off")),
            9 if body.get(2..).is_some_and(|codes| codes.contains(&0x80)) => {
                Err(Error::failed(format!("{} refuses a topic; may this user listen to it?", self.address)))
            }
            9 => {
                self.is_subscribed = true;
                Ok(None)
            }
            _ => Err(self.lie("sent what no broker sends to a listener")),
        }
    }

    fn end(&self) -> Result<Option<Message>, Error> {
        if self.is_subscribed { Ok(None) } else { Err(self.lie("did not answer the subscription in time")) }
    }

    fn send(&mut self, header: u8, body: &[u8]) -> Result<(), Error> {
        let mut packet = vec![header];
        let mut length = body.len();
        loop {
            let more = if length > 127 { 0x80 } else { 0 };
            packet.push((length & 127) as u8 | more);
            length >>= 7;
            if length == 0 {
                break;
            }
        }
        packet.extend(body);
        Ok(self.connection.send(packet)?)
    }

    fn packet(&mut self) -> io::Result<Packet> {
        let header = self.connection.bytes(1)?[0];
        // A packet that has begun may end after the window.
        self.connection.set_timeout(self.timeout);
        self.rest_of_packet(header).inspect_err(|_| self.is_broken = true)
    }

    fn rest_of_packet(&mut self, header: u8) -> io::Result<Packet> {
        let mut length = 0;
        for digit in 0.. {
            let byte = self.connection.bytes(1)?[0];
            length |= usize::from(byte & 127) << (7 * digit);
            if byte < 128 {
                break;
            }
            if digit == 3 {
                let message = format!("{} does not speak MQTT", self.address);
                return Err(io::Error::new(ErrorKind::InvalidData, message));
            }
        }
        let (kind, flags) = (header >> 4, header & 15);
        if length <= MAX_MESSAGE {
            return Ok(Packet { kind, flags, body: Some(self.connection.bytes(length)?) });
        }
        while length > 0 {
            length -= self.connection.bytes(length.min(MAX_MESSAGE))?.len();
        }
        Ok(Packet { kind, flags, body: None })
    }

    fn lie(&self, what: &str) -> Error {
        Error::unavailable(format!("{} {what}", self.address))
    }
}

/// A text, with its length in front.
fn text(text: &str) -> Result<Vec<u8>, Error> {
    let length = u16::try_from(text.len()).map_err(|_| Error::failed("a text has more than 65535 bytes"))?;
    Ok([&length.to_be_bytes(), text.as_bytes()].concat())
}

fn message(flags: u8, mut body: Vec<u8>) -> Option<Message> {
    let length = usize::from(u16::from_be_bytes([*body.first()?, *body.get(1)?]));
    let topic = String::from_utf8(body.get(2..2 + length)?.to_vec()).ok()?;
    // We asked for quality of service 0. Messages of other levels have an identifier here.
    let payload = 2 + length + if flags & 0b110 == 0 { 0 } else { 2 };
    (payload <= body.len()).then(|| Message {
        topic,
        payload: body.split_off(payload),
        retained: flags & 1 == 1,
    })
}

/// Why a broker refused the connection (MQTT 3.1.1, 3.2.2.3).
fn refused(address: &str, code: u8) -> Error {
    let why = match code {
        1 => "it does not speak MQTT 3.1.1",
        2 => "it does not take the client's identifier",
        3 => return Error::unavailable(format!("{address} says that it is not available")),
        4 => "`user` or `password` is wrong",
        5 => "this user may not connect; are `user` and `password` given?",
        _ => "it does not say why",
    };
    Error::failed(format!("{address} refuses the connection: {why}"))
}
