//! Converts the values of an agent's objects. Each error continues a sentence that begins with the value's name.

use std::collections::BTreeMap;

use inquisitor_sdk::{Held, Raw};

use crate::ber::{self, Item};
use crate::number::Number;
use crate::oid::{Oid, Pattern, dotted};

/// The tags of SNMP's own types (RFC 3416, 3).
const IP_ADDRESS: u8 = 0x40;
const COUNTER: u8 = 0x41;
const GAUGE: u8 = 0x42;
const TIME_TICKS: u8 = 0x43;
const OPAQUE: u8 = 0x44;
const BIG_COUNTER: u8 = 0x46;
/// Obsolete, but still sent (RFC 1442).
const UNSIGNED: u8 = 0x47;
const NO_SUCH_OBJECT: u8 = 0x80;
const NO_SUCH_INSTANCE: u8 = 0x81;
const END_OF_VIEW: u8 = 0x82;

/// The ends of an integer, and the value at which a gauge latches (RFC 2578, 7.1.1 and 7.1.7). Agents mix up the two types.
const ENDS: [i128; 3] = [i32::MIN as i128, i32::MAX as i128, u32::MAX as i128];

/// Agents pad their texts with these.
pub(crate) const PADDING: [char; 5] = ['\0', ' ', '\r', '\n', '\t'];

#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Value {
    Whole(i128),
    /// A counter or a time. It wraps around, so its largest value is an ordinary one.
    Count(i128),
    Float(Raw),
    Octets(Vec<u8>),
    /// An identifier or an IP address.
    Dotted(Oid),
    /// An empty or malformed value, or one of an unknown type. It does not spoil the other values of its message.
    Unreadable,
    NoObject,
    NoInstance,
    EndOfView,
    /// The agent answered with an error in place of the value.
    Refused(String),
}

impl Value {
    pub(crate) fn decode(item: &Item<'_>) -> Self {
        let value = match item.tag {
            ber::INTEGER => ber::decode_signed(item.body).map(Self::Whole),
            GAUGE | UNSIGNED => ber::decode_unsigned(item.body).map(Self::Whole),
            COUNTER | TIME_TICKS | BIG_COUNTER => ber::decode_unsigned(item.body).map(Self::Count),
            ber::OCTETS => Some(Self::Octets(item.body.to_vec())),
            ber::IDENTIFIER => ber::decode_identifier(item.body).map(Self::Dotted),
            IP_ADDRESS => Some(Self::Dotted(item.body.iter().copied().map(u32::from).collect())),
            OPAQUE => float(item.body).map(Self::Float),
            NO_SUCH_OBJECT => Some(Self::NoObject),
            NO_SUCH_INSTANCE => Some(Self::NoInstance),
            END_OF_VIEW => Some(Self::EndOfView),
            _ => None,
        };
        value.unwrap_or(Self::Unreadable)
    }

    /// Whether the agent says that it has no such object.
    pub(crate) fn is_absent(&self) -> bool {
        matches!(self, Self::NoObject | Self::NoInstance | Self::EndOfView)
    }

    pub(crate) fn integer(&self) -> Option<i64> {
        match self {
            Self::Whole(number) | Self::Count(number) => (*number).try_into().ok(),
            _ => None,
        }
    }

    /// The text in UTF-8 or else in Latin-1. Binary data have none.
    pub(crate) fn text(&self) -> Option<String> {
        let Self::Octets(bytes) = self else { return None };
        let text = match str::from_utf8(bytes) {
            Ok(text) => text.to_owned(),
            Err(_) => bytes.iter().copied().map(char::from).collect(),
        };
        let text = text.trim_matches(PADDING).replace(['\r', '\n', '\t'], " ");
        if text.contains(char::is_control) { None } else { Some(text) }
    }

    /// The value as an id, a status or a name. Binary data become hexadecimal digits.
    pub(crate) fn held(&self) -> Result<Held, String> {
        let hexadecimal = |bytes: &[u8]| bytes.iter().map(|byte| format!("{byte:02x}")).collect();
        match self {
            Self::Whole(number) | Self::Count(number) => {
                Ok(self.integer().map_or_else(|| number.to_string().into(), Held::from))
            }
            Self::Float(raw) => Ok((*raw).into()),
            Self::Octets(bytes) => Ok(self.text().unwrap_or_else(|| hexadecimal(bytes)).into()),
            Self::Dotted(arcs) => Ok(dotted(arcs).into()),
            Self::Unreadable => Err("is empty, malformed or of an unknown type".to_owned()),
            Self::NoInstance => {
                Err("is no instance at the agent; a single value ends in .0, and a table's row in its index"
                    .to_owned())
            }
            Self::NoObject | Self::EndOfView => {
                Err("does not exist at the agent, or this login may not see it".to_owned())
            }
            Self::Refused(why) => Err(why.clone()),
        }
    }

    pub(crate) fn number(&self) -> Result<Number, String> {
        if let Some(text) = self.text() {
            let shown = format!("{text:.80}");
            return Number::parse(&text)
                .ok_or_else(|| format!("is the text {shown:?}, which is not a number"));
        }
        match self {
            Self::Whole(number) if ENDS.contains(number) => Ok(Number::bare(Raw::EndOfType(*number as f64))),
            Self::Whole(number) | Self::Count(number) => Ok(Number::bare(Raw::whole(*number as f64))),
            Self::Float(raw) => Ok(Number::bare(*raw)),
            _ => self.held().and(Err("is not a number".to_owned())),
        }
    }
}

/// The floating-point numbers that Net-SNMP wraps in an opaque value.
fn float(opaque: &[u8]) -> Option<Raw> {
    match opaque {
        [0x9f, 0x78, 4, bytes @ ..] => Some(Raw::Single(f32::from_be_bytes(bytes.try_into().ok()?))),
        [0x9f, 0x79, 8, bytes @ ..] => Some(Raw::Double(f64::from_be_bytes(bytes.try_into().ok()?))),
        _ => None,
    }
}

/// What the agent has answered, by identifier.
#[derive(Default)]
pub(crate) struct Objects(pub(crate) BTreeMap<Oid, Value>);

impl Objects {
    pub(crate) fn at(&self, oid: &[u32]) -> &Value {
        self.0.get(oid).unwrap_or(&Value::NoObject)
    }

    pub(crate) fn extend(&mut self, other: Self) {
        self.0.extend(other.0);
    }

    /// The objects that exist in a subtree.
    pub(crate) fn below(&self, subtree: &[u32]) -> impl Iterator<Item = (&Oid, &Value)> {
        let inside = self.0.range(subtree.to_vec()..).take_while(move |(oid, _)| oid.starts_with(subtree));
        inside.filter(|(_, value)| !value.is_absent())
    }

    pub(crate) fn rows(&self, pattern: &Pattern) -> Vec<Oid> {
        self.below(&pattern.prefix).filter_map(|(oid, _)| pattern.row_of(oid)).map(Oid::from).collect()
    }
}
