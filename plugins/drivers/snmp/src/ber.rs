//! The part of the Basic Encoding Rules that SNMP uses.
//!
//! Agents are careless with these rules. The reader accepts lengths and numbers that are padded, and bytes after the last
//! item. It refuses an item that is cut short, because the rest of a number is another number.

use crate::oid::{MAX_ARCS, Oid};

pub(crate) const INTEGER: u8 = 0x02;
pub(crate) const OCTETS: u8 = 0x04;
pub(crate) const NULL: u8 = 0x05;
pub(crate) const IDENTIFIER: u8 = 0x06;
pub(crate) const SEQUENCE: u8 = 0x30;

/// Marks a length of several bytes, a further byte of an identifier's number, or a negative integer.
const TOP_BIT: u8 = 0x80;

pub(crate) fn item(tag: u8, body: &[u8]) -> Vec<u8> {
    let mut bytes = vec![tag];
    if body.len() < usize::from(TOP_BIT) {
        bytes.push(body.len() as u8);
    } else {
        let length = Vec::from_iter(body.len().to_be_bytes().into_iter().skip_while(|byte| *byte == 0));
        bytes.push(TOP_BIT | length.len() as u8);
        bytes.extend(length);
    }
    bytes.extend(body);
    bytes
}

pub(crate) fn sequence(items: &[Vec<u8>]) -> Vec<u8> {
    item(SEQUENCE, &items.concat())
}

pub(crate) fn octets(bytes: &[u8]) -> Vec<u8> {
    item(OCTETS, bytes)
}

pub(crate) fn integer(number: impl Into<i64>) -> Vec<u8> {
    let bytes = number.into().to_be_bytes();
    let mut shortest = &bytes[..];
    while let [0, 0..TOP_BIT, ..] | [0xff, TOP_BIT..=0xff, ..] = shortest {
        shortest = &shortest[1..];
    }
    item(INTEGER, shortest)
}

pub(crate) fn identifier(oid: &[u32]) -> Vec<u8> {
    // The first two numbers share one place.
    let first = 40 * oid.first().unwrap_or(&0) + oid.get(1).unwrap_or(&0);
    let mut body = Vec::new();
    for arc in [first].iter().chain(oid.iter().skip(2)) {
        for shift in [28, 21, 14, 7] {
            if arc >> shift != 0 {
                body.push((arc >> shift) as u8 | TOP_BIT);
            }
        }
        body.push(*arc as u8 & !TOP_BIT);
    }
    item(IDENTIFIER, &body)
}

pub(crate) struct Item<'a> {
    pub(crate) tag: u8,
    pub(crate) body: &'a [u8],
}

/// Reads one item after another. Each method returns `None` if the next item is malformed or has another type.
pub(crate) struct Reader<'a>(pub(crate) &'a [u8]);

impl<'a> Reader<'a> {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn item(&mut self) -> Option<Item<'a>> {
        let tag = *self.0.split_off_first()?;
        let first = *self.0.split_off_first()?;
        let mut length = usize::from(first & !TOP_BIT);
        if first & TOP_BIT != 0 {
            length = decode_unsigned(self.0.split_off(..length)?)?.try_into().ok()?;
        }
        Some(Item { tag, body: self.0.split_off(..length)? })
    }

    pub(crate) fn body(&mut self, tag: u8) -> Option<&'a [u8]> {
        let item = self.item()?;
        if item.tag == tag { Some(item.body) } else { None }
    }

    pub(crate) fn sequence(&mut self) -> Option<Self> {
        self.body(SEQUENCE).map(Self)
    }

    /// Reads a field that is never negative, so the zero before a high first byte may be missing.
    pub(crate) fn unsigned(&mut self) -> Option<u32> {
        decode_unsigned(self.body(INTEGER)?)?.try_into().ok()
    }
}

pub(crate) fn decode_unsigned(body: &[u8]) -> Option<i128> {
    let (first, rest) = body.split_first()?;
    append_bytes(i128::from(*first), rest)
}

pub(crate) fn decode_signed(body: &[u8]) -> Option<i128> {
    let (first, rest) = body.split_first()?;
    append_bytes(i128::from(first.cast_signed()), rest)
}

fn append_bytes(mut number: i128, bytes: &[u8]) -> Option<i128> {
    for byte in bytes {
        number = number.checked_mul(256)? + i128::from(*byte);
    }
    Some(number)
}

pub(crate) fn decode_identifier(body: &[u8]) -> Option<Oid> {
    let mut oid = Oid::new();
    let mut arc = 0_u32;
    for byte in body {
        arc = arc.checked_mul(128)? + u32::from(byte & !TOP_BIT);
        if byte & TOP_BIT != 0 {
            continue;
        }
        if oid.is_empty() {
            let first = (arc / 40).min(2);
            oid.push(first);
            arc -= 40 * first;
        }
        oid.push(arc);
        arc = 0;
    }
    if arc == 0 && oid.len() <= MAX_ARCS { Some(oid) } else { None }
}
