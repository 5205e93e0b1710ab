//! Parses the tagged data of an answer (ASHRAE 135, 20.2).
//!
//! `bacnet-encoding` refuses a length that takes more bytes than necessary, and a text that is not in the character set
//! that it claims. Devices send both, and neither leaves a number in doubt.

use bacnet_types::primitives::{ObjectIdentifier, PropertyValue};

/// The deepest nesting that is parsed. A plain value lies two levels deep.
const MAX_DEPTH: usize = 8;
/// The lowest three bits of a tag are its length, unless they are one of these.
const LONG: u8 = 5;
const OPENING: u8 = 6;
const CLOSING: u8 = 7;

pub(crate) enum Item<'a> {
    /// A value that names its type. `None` if it is malformed, or of a type that the plugin does not need.
    Value(Option<PropertyValue>),
    /// The number of a field, and its bytes.
    Field(u8, &'a [u8]),
    /// The number of a field, and the items between its opening and its closing tag.
    Group(u8, Vec<Item<'a>>),
    /// A closing tag, which [`parse`] returns only if nothing was opened.
    End(u8),
}

/// Returns the items up to the first one that is incomplete.
pub(crate) fn parse(mut bytes: &[u8]) -> Vec<Item<'_>> {
    std::iter::from_fn(|| item(&mut bytes, 0)).collect()
}

fn item<'a>(bytes: &mut &'a [u8], depth: usize) -> Option<Item<'a>> {
    let tag = *bytes.split_off_first()?;
    let number = if tag >> 4 == 15 { *bytes.split_off_first()? } else { tag >> 4 };
    let is_field = tag & 0x08 != 0;
    let length = match tag & 0x07 {
        OPENING if is_field && depth < MAX_DEPTH => return group(number, bytes, depth),
        CLOSING if is_field => return Some(Item::End(number)),
        OPENING | CLOSING => return None,
        // A boolean has its value in place of a length.
        truth if !is_field && number == 1 => {
            return Some(Item::Value(Some(PropertyValue::Boolean(truth != 0))));
        }
        LONG => match *bytes.split_off_first()? {
            254 => unsigned(bytes.split_off(..2)?)?,
            255 => unsigned(bytes.split_off(..4)?)?,
            length => length.into(),
        },
        length => length.into(),
    };
    let content = bytes.split_off(..usize::try_from(length).ok()?)?;
    Some(if is_field { Item::Field(number, content) } else { Item::Value(value(number, content)) })
}

fn group<'a>(number: u8, bytes: &mut &'a [u8], depth: usize) -> Option<Item<'a>> {
    let mut items = Vec::new();
    loop {
        match item(bytes, depth + 1)? {
            Item::End(closed) if closed == number => return Some(Item::Group(number, items)),
            Item::End(_) => return None,
            inner => items.push(inner),
        }
    }
}

fn value(kind: u8, content: &[u8]) -> Option<PropertyValue> {
    Some(match kind {
        0 => PropertyValue::Null,
        2 => PropertyValue::Unsigned(unsigned(content)?),
        3 => PropertyValue::Signed(signed(content)?.try_into().ok()?),
        4 => PropertyValue::Real(f32::from_be_bytes(content.try_into().ok()?)),
        5 => PropertyValue::Double(f64::from_be_bytes(content.try_into().ok()?)),
        7 => PropertyValue::CharacterString(text(content)?.trim_end_matches('\0').to_owned()),
        8 => PropertyValue::BitString { unused_bits: *content.first()?, data: content[1..].to_vec() },
        9 => PropertyValue::Enumerated(unsigned(content)?.try_into().ok()?),
        12 => PropertyValue::ObjectIdentifier(ObjectIdentifier::decode(content).ok()?),
        _ => return None,
    })
}

pub(crate) fn unsigned(content: &[u8]) -> Option<u64> {
    if !(1..=8).contains(&content.len()) {
        return None;
    }
    Some(content.iter().fold(0, |number, byte| number << 8 | u64::from(*byte)))
}

fn signed(content: &[u8]) -> Option<i64> {
    let bits = unsigned(content)?;
    let unused = 64 - 8 * content.len();
    Some((bits << unused).cast_signed() >> unused)
}

/// The first byte names the character set: UTF-8, a code page of two bytes, UCS-4, UCS-2 or Latin-1.
fn text(content: &[u8]) -> Option<String> {
    let fixed = |bytes: &[u8], width| -> Option<String> {
        bytes.chunks(width).map(|code| char::from_u32(unsigned(code)? as u32)).collect()
    };
    match content {
        // This set was ASCII before it was UTF-8, and old devices put Latin-1 in it.
        [0, bytes @ ..] => String::from_utf8(bytes.to_vec()).ok().or_else(|| fixed(bytes, 1)),
        [1, _, _, bytes @ ..] if bytes.is_ascii() => fixed(bytes, 1),
        [3, bytes @ ..] => fixed(bytes, 4),
        [4, bytes @ ..] => fixed(bytes, 2),
        [5, bytes @ ..] => fixed(bytes, 1),
        _ => None,
    }
}
