//! The requests and answers that all versions share (RFC 3416).

use crate::ber::{self, Reader};
use crate::objects::Value;
use crate::oid::Oid;

pub(crate) const GET: u8 = 0xa0;
pub(crate) const GET_NEXT: u8 = 0xa1;
pub(crate) const RESPONSE: u8 = 0xa2;
pub(crate) const GET_BULK: u8 = 0xa5;
pub(crate) const REPORT: u8 = 0xa8;

/// The error statuses.
pub(crate) const NO_ERROR: u32 = 0;
pub(crate) const TOO_BIG: u32 = 1;
pub(crate) const NO_SUCH_NAME: u32 = 2;
const NO_ACCESS: u32 = 6;
const AUTHORIZATION_ERROR: u32 = 16;

/// The largest id of a request or a message. All its bits are set.
pub(crate) const MAX_ID: u32 = 0x7fff_ffff;

/// The number of objects that GetBulk asks for. An agent sends fewer if they do not fit.
const WALK_STEP: u32 = 20;

pub(crate) fn request(kind: u8, id: u32, names: &[Oid]) -> Vec<u8> {
    let binding = |name: &Oid| ber::sequence(&[ber::identifier(name), ber::item(ber::NULL, &[])]);
    let bindings = ber::sequence(&Vec::from_iter(names.iter().map(binding)));
    let repetitions = if kind == GET_BULK { WALK_STEP } else { 0 };
    ber::item(kind, &[ber::integer(id), ber::integer(0), ber::integer(repetitions), bindings].concat())
}

pub(crate) struct Pdu {
    pub(crate) kind: u8,
    pub(crate) id: u32,
    pub(crate) status: u32,
    /// The position of the object that caused the error, counted from 1.
    pub(crate) error_index: u32,
    pub(crate) bindings: Vec<Binding>,
}

pub(crate) struct Binding {
    pub(crate) name: Oid,
    pub(crate) value: Value,
}

impl Pdu {
    pub(crate) fn decode(reader: &mut Reader<'_>) -> Option<Self> {
        let item = reader.item()?;
        let mut fields = Reader(item.body);
        let id = fields.unsigned()?;
        let status = fields.unsigned()?;
        let error_index = fields.unsigned()?;
        let mut list = fields.sequence()?;
        let mut bindings = Vec::new();
        while !list.is_empty() {
            let mut binding = list.sequence()?;
            let name = ber::decode_identifier(binding.body(ber::IDENTIFIER)?)?;
            let value = match binding.item() {
                // If bytes are left, the value's length is wrong, and so is its number.
                Some(item) if binding.is_empty() => Value::decode(&item),
                _ => Value::Unreadable,
            };
            bindings.push(Binding { name, value });
        }
        Some(Self { kind: item.tag, id, status, error_index, bindings })
    }

    /// The error status, as the rest of a sentence about an object.
    pub(crate) fn refusal(&self) -> String {
        match self.status {
            NO_ACCESS | AUTHORIZATION_ERROR => {
                "is refused to this login; does the agent demand privacy?".to_owned()
            }
            other => format!("could not be read by the agent (error status {other})"),
        }
    }
}
