//! The packets that a subscriber sends and receives, in MQTT 5.0 and 3.1.1. The numbers in comments are sections of MQTT 5.0.
//!
//! One codec reads both versions, because the first answer of a broker may be in either. It also skips a
//! message that is too large, so that the messages after it are still read.

use bytes::{Buf as _, BufMut as _, BytesMut};
use tokio_util::codec::{Decoder, Encoder};

use crate::shared::broker::{Delivery, Message};

pub(super) const PINGREQ: [u8; 2] = [0xc0, 0];
pub(super) const DISCONNECT: [u8; 2] = [0xe0, 0];

/// The number of unacknowledged messages that a broker may send. This is the protocol's maximum and also its
/// default. It is sent explicitly, because Mosquitto otherwise uses its own `max_inflight_messages`.
pub(super) const RECEIVE_MAXIMUM: u16 = u16::MAX;
/// How long a broker keeps a disconnected session, in seconds. The time is limited so that the session of an
/// aborted inquiry does not stay forever.
const SESSION_EXPIRY: u32 = 30 * 24 * 3600;

/// The protocol version, as sent in CONNECT (3.1.2.2).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Version {
    V3 = 4,
    V5 = 5,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Packet {
    /// `properties` is `None` if the packet has the form of MQTT 3.1.1.
    ConnAck {
        has_session: bool,
        code: u8,
        properties: Option<Properties>,
    },
    /// `id` is present if the message must be acknowledged.
    Publish {
        message: Message,
        id: Option<u16>,
    },
    SubAck {
        id: u16,
        codes: Vec<u8>,
    },
    UnsubAck,
    PingResp,
    Disconnect {
        code: u8,
    },
}

/// The properties that a subscriber needs (2.2.2.2).
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Properties {
    expiry: Option<u32>,
    subscriptions: Vec<u64>,
    pub(super) keep_alive: Option<u16>,
    pub(super) lacks_subscription_ids: bool,
}

#[derive(Debug, thiserror::Error)]
pub(super) enum Error {
    #[error(transparent)]
    Io(#[from] std::io::Error),
    #[error("it sent a packet that is not valid in MQTT")]
    Malformed,
}

pub(super) struct Codec {
    version: Version,
    max_packet: usize,
    /// The number of bytes of an oversized message that still have to be skipped.
    skip: usize,
}

/// Encodes a CONNECT packet (3.1). Returns `None` if one of the strings is too long.
pub(super) fn connect(
    version: Version,
    id: &str,
    is_clean: bool,
    keep_alive: u16,
    user: Option<&(String, String)>,
) -> Option<Vec<u8>> {
    let (mut flags, mut payload) = (u8::from(is_clean) << 1, text(id)?);
    if let Some((user, password)) = user {
        flags |= 0x80;
        payload.extend(text(user)?);
        if !password.is_empty() {
            flags |= 0x40;
            payload.extend(text(password)?);
        }
    }
    let mut body = [&b"\0\x04MQTT"[..], &[version as u8, flags], &keep_alive.to_be_bytes()].concat();
    if version == Version::V5 {
        let expiry = if is_clean { 0 } else { SESSION_EXPIRY };
        body.extend(sized(
            &[&[0x11][..], &expiry.to_be_bytes(), &[0x21], &RECEIVE_MAXIMUM.to_be_bytes()].concat(),
        ));
    }
    body.extend(payload);
    Some([vec![0x10], sized(&body)].concat())
}

/// Encodes a SUBSCRIBE packet (3.8). Returns `None` if a filter is too long.
pub(super) fn subscribe(
    version: Version,
    id: u16,
    subscription: Option<u64>,
    filters: &[String],
    qos: u8,
) -> Option<Vec<u8>> {
    let mut body = id.to_be_bytes().to_vec();
    if version == Version::V5 {
        let property = subscription.map(|number| [vec![0x0b], varint(number as usize)].concat());
        body.extend(sized(&property.unwrap_or_default()));
    }
    for filter in filters {
        body.extend(text(filter)?);
        body.push(qos);
    }
    Some([vec![0x82], sized(&body)].concat())
}

/// Encodes an UNSUBSCRIBE packet (3.10). Returns `None` if a filter is too long.
pub(super) fn unsubscribe(version: Version, id: u16, filters: &[String]) -> Option<Vec<u8>> {
    let mut body = id.to_be_bytes().to_vec();
    if version == Version::V5 {
        body.push(0);
    }
    for filter in filters {
        body.extend(text(filter)?);
    }
    Some([vec![0xa2], sized(&body)].concat())
}

/// Encodes a PUBACK packet (3.4).
pub(super) fn acknowledgement(id: u16) -> [u8; 4] {
    let [high, low] = id.to_be_bytes();
    [0x40, 2, high, low]
}

fn text(text: &str) -> Option<Vec<u8>> {
    Some([&u16::try_from(text.len()).ok()?.to_be_bytes(), text.as_bytes()].concat())
}

/// Returns the bytes, prefixed with their length.
fn sized(bytes: &[u8]) -> Vec<u8> {
    [&varint(bytes.len()), bytes].concat()
}

/// A Variable Byte Integer (1.5.5).
fn varint(mut number: usize) -> Vec<u8> {
    let mut bytes = Vec::new();
    while number > 0x7f {
        bytes.push(number as u8 | 0x80);
        number >>= 7;
    }
    bytes.push(number as u8);
    bytes
}

/// The unread part of a packet. Each function returns `None` if the packet ends too early.
struct Fields<'a>(&'a [u8]);

impl<'a> Fields<'a> {
    fn bytes(&mut self, count: usize) -> Option<&'a [u8]> {
        self.0.split_off(..count)
    }

    fn byte(&mut self) -> Option<u8> {
        self.0.split_off_first().copied()
    }

    fn u16(&mut self) -> Option<u16> {
        self.bytes(2)?.try_into().ok().map(u16::from_be_bytes)
    }

    fn text(&mut self) -> Option<&'a [u8]> {
        let length = self.u16()?;
        self.bytes(length.into())
    }

    fn varint(&mut self) -> Option<usize> {
        let mut number = 0;
        for shift in [0, 7, 14, 21] {
            let byte = self.byte()?;
            number |= usize::from(byte & 0x7f) << shift;
            if byte < 0x80 {
                return Some(number);
            }
        }
        None
    }

    fn properties(&mut self, version: Version) -> Option<Properties> {
        let length = if version == Version::V5 { self.varint()? } else { 0 };
        let (mut list, mut found) = (Fields(self.bytes(length)?), Properties::default());
        while let Some(identifier) = list.byte() {
            match identifier {
                0x02 => found.expiry = Some(u32::from_be_bytes(list.bytes(4)?.try_into().ok()?)),
                0x0b => found.subscriptions.push(list.varint()? as u64),
                0x13 => found.keep_alive = Some(list.u16()?),
                0x29 => found.lacks_subscription_ids = list.byte()? == 0,
                0x01 | 0x17 | 0x19 | 0x24 | 0x25 | 0x28 | 0x2a => _ = list.byte()?,
                0x21..=0x23 => _ = list.u16()?,
                0x11 | 0x18 | 0x27 => _ = list.bytes(4)?,
                0x03 | 0x08 | 0x09 | 0x12 | 0x15 | 0x16 | 0x1a | 0x1c | 0x1f => _ = list.text()?,
                0x26 => _ = (list.text()?, list.text()?),
                _ => return None,
            }
        }
        Some(found)
    }
}

impl Codec {
    pub(super) fn new(version: Version, max_packet: usize) -> Self {
        Self { version, max_packet, skip: 0 }
    }

    /// Parses a packet. If `is_whole` is false, `body` holds only the beginning of the packet's body.
    fn packet(&self, first: u8, body: &bytes::Bytes, is_whole: bool) -> Option<Packet> {
        let mut fields = Fields(body);
        Some(match first >> 4 {
            3 => {
                let topic = String::from_utf8_lossy(fields.text()?).into_owned();
                let id = if first & 0b110 == 0 { None } else { Some(fields.u16()?) };
                let Properties { expiry, subscriptions, .. } = fields.properties(self.version)?;
                let delivery = Delivery { is_durable: id.is_some(), is_retained: first & 1 == 1, expiry };
                let payload = is_whole.then(|| body.slice_ref(fields.0));
                Packet::Publish { message: Message { topic, payload, delivery, subscriptions }, id }
            }
            _ if !is_whole => return None,
            2 => {
                let (has_session, code) = (fields.byte()? & 1 == 1, fields.byte()?);
                let properties =
                    if fields.0.is_empty() { None } else { Some(fields.properties(Version::V5)?) };
                Packet::ConnAck { has_session, code, properties }
            }
            9 => {
                let id = fields.u16()?;
                fields.properties(self.version)?;
                Packet::SubAck { id, codes: fields.0.to_vec() }
            }
            11 => Packet::UnsubAck,
            13 => Packet::PingResp,
            14 => Packet::Disconnect { code: fields.byte().unwrap_or(0) },
            _ => return None,
        })
    }
}

impl Decoder for Codec {
    type Item = Packet;
    type Error = Error;

    fn decode(&mut self, from: &mut BytesMut) -> Result<Option<Packet>, Error> {
        /// The maximum size of the fixed header: one type byte and up to four length bytes (2.1.1).
        const MAX_HEADER: usize = 5;
        let skipped = self.skip.min(from.len());
        from.advance(skipped);
        self.skip -= skipped;
        let mut fields = Fields(from);
        let Some((first, length)) = fields.byte().zip(fields.varint()) else {
            return if from.len() < MAX_HEADER { Ok(None) } else { Err(Error::Malformed) };
        };
        let read = length.min(self.max_packet);
        if fields.0.len() < read {
            return Ok(None);
        }
        from.advance(from.len() - fields.0.len());
        self.skip = length - read;
        self.packet(first, &from.split_to(read).freeze(), read == length).map(Some).ok_or(Error::Malformed)
    }

    /// Ignores an incomplete last packet, because a connection may break in the middle of one.
    fn decode_eof(&mut self, from: &mut BytesMut) -> Result<Option<Packet>, Error> {
        self.decode(from)
    }
}

impl Encoder<&[u8]> for Codec {
    type Error = Error;

    fn encode(&mut self, packets: &[u8], to: &mut BytesMut) -> Result<(), Error> {
        to.put_slice(packets);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// Feeds the bytes to the codec one at a time, and returns the packets. The maximum packet size is 40
    /// bytes.
    fn packets(version: Version, bytes: &[u8]) -> Result<Vec<Packet>, Error> {
        let (mut codec, mut buffer, mut packets) = (Codec::new(version, 40), BytesMut::new(), Vec::new());
        for byte in bytes {
            buffer.put_u8(*byte);
            packets.extend(codec.decode(&mut buffer)?);
            assert!(buffer.len() <= 45);
        }
        Ok(packets)
    }

    #[test]
    fn the_payload_begins_behind_all_properties() {
        let bytes =
            b"\x32\x1b\0\x01a\0\x07\x14\x0b\x03\x0b\x02\x02\0\0\0\x3c\x26\0\x01k\0\x01v\x0b\x04\x01\x019";
        let delivery = Delivery { is_durable: true, is_retained: false, expiry: Some(60) };
        let message = Message {
            topic: "a".to_owned(),
            payload: Some("9".into()),
            delivery,
            subscriptions: vec![3, 2, 4],
        };
        let expected = Packet::Publish { message, id: Some(7) };
        assert_eq!(packets(Version::V5, bytes).unwrap(), [expected]);
    }

    #[test]
    fn a_large_message_has_no_payload_and_hides_no_later_packet() {
        let bytes = [&b"\x32\xc8\x01\0\x01a\0\x07"[..], &[b'1'; 195], b"\xd0\0"].concat();
        let delivery = Delivery { is_durable: true, ..Delivery::default() };
        let message = Message { topic: "a".to_owned(), payload: None, delivery, subscriptions: Vec::new() };
        let large = Packet::Publish { message, id: Some(7) };
        assert_eq!(packets(Version::V3, &bytes).unwrap(), [large, Packet::PingResp]);
    }

    #[test]
    fn the_answer_to_a_login_may_be_of_either_version() {
        let properties = Some(Properties { keep_alive: Some(30), ..Properties::default() });
        assert_eq!(
            packets(Version::V5, b"\x20\x02\0\x01\x20\x09\x01\0\x06\x22\0\x0a\x13\0\x1e").unwrap(),
            [
                Packet::ConnAck { has_session: false, code: 1, properties: None },
                Packet::ConnAck { has_session: true, code: 0, properties },
            ]
        );
    }

    #[test]
    fn malformed_packets_are_refused() {
        for wrong in [&b"\x30\xff\xff\xff\xff"[..], b"\x30\x03\0\x09a", b"\x10\0", b"\x30\x05\0\x01a\x01\x7f"]
        {
            packets(Version::V5, wrong).unwrap_err();
        }
    }

    proptest! {
        #[test]
        fn no_bytes_cause_a_panic(kind in 0..16_u8, body in prop::collection::vec(0..44_u8, 0..60)) {
            for version in [Version::V3, Version::V5] {
                let _ = packets(version, &[&[kind << 4 | 2][..], &sized(&body), &body].concat());
            }
        }
    }
}
