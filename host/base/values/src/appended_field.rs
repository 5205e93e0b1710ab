//! Deserializes a field that a later data format appended to a postcard-encoded value.
//!
//! postcard stores no field names, so a new field must come last. A value that was written in an earlier
//! format ends before that field.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::marker::PhantomData;

use serde::de::{Error as _, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};

/// Reads a field, or gives its default if the input ends exactly where the field would begin. Use it with
/// `#[serde(deserialize_with = "default_at_end")]`.
///
/// # Errors
/// If the field is damaged or truncated. Using the default in that case could remove a restriction, for
/// example from a key that may only push rows.
pub fn default_at_end<'de, D, T>(deserializer: D) -> Result<T, D::Error>
where
    D: Deserializer<'de>,
    T: AppendedField<'de>,
{
    // JSON names its fields, so serde calls this function only for a field that is there.
    if deserializer.is_human_readable() {
        return T::deserialize(deserializer);
    }
    // Read the field as a tuple of unlimited length. postcard reads a tuple's elements one by one, and allows
    // the visitor to stop early.
    deserializer.deserialize_tuple(usize::MAX, FieldVisitor(PhantomData))
}

/// A type that [`default_at_end`] can read.
///
/// postcard reports the same error for a missing field as for a truncated field, and it cannot peek at its
/// input. [`default_at_end`] therefore reads the first byte itself, and this trait reads the rest.
pub trait AppendedField<'de>: Deserialize<'de> + Default {
    /// Reads a value whose first byte has been read already.
    ///
    /// # Errors
    /// If the value is damaged or cut off.
    fn read_after<A: SeqAccess<'de>>(first_byte: u8, input: A) -> Result<Self, A::Error>;
}

impl<'de> AppendedField<'de> for bool {
    fn read_after<A: SeqAccess<'de>>(first_byte: u8, _: A) -> Result<Self, A::Error> {
        match first_byte {
            0 => Ok(false),
            1 => Ok(true),
            _ => Err(A::Error::custom("a flag must be 0 or 1")),
        }
    }
}

impl<'de, T: Deserialize<'de>> AppendedField<'de> for Option<T> {
    fn read_after<A: SeqAccess<'de>>(first_byte: u8, mut input: A) -> Result<Self, A::Error> {
        match first_byte {
            0 => Ok(None),
            1 => Ok(Some(next(&mut input)?)),
            _ => Err(A::Error::custom("an option must begin with 0 or 1")),
        }
    }
}

impl<'de, T: Deserialize<'de> + Ord> AppendedField<'de> for BTreeSet<T> {
    fn read_after<A: SeqAccess<'de>>(first_byte: u8, input: A) -> Result<Self, A::Error> {
        // postcard writes nothing for `()`, so a set has the same bytes as a map without values.
        Ok(BTreeMap::<T, ()>::read_after(first_byte, input)?.into_keys().collect())
    }
}

impl<'de, K: Deserialize<'de> + Ord, V: Deserialize<'de>> AppendedField<'de> for BTreeMap<K, V> {
    fn read_after<A: SeqAccess<'de>>(first_byte: u8, mut input: A) -> Result<Self, A::Error> {
        // The map's length is a varint. The first byte holds the lowest seven bits. If its top bit is set,
        // the higher bits follow as another varint.
        let mut length = u64::from(first_byte & 0x7f);
        if first_byte & 0x80 != 0 {
            let higher_bits: u32 = next(&mut input)?;
            length |= u64::from(higher_bits) << 7;
        }
        let mut map = Self::new();
        for _ in 0..length {
            let (key, value) = next(&mut input)?;
            map.insert(key, value);
        }
        Ok(map)
    }
}

fn next<'de, A: SeqAccess<'de>, T: Deserialize<'de>>(input: &mut A) -> Result<T, A::Error> {
    input.next_element()?.ok_or_else(|| A::Error::custom("the field is cut off"))
}

struct FieldVisitor<T>(PhantomData<T>);

impl<'de, T: AppendedField<'de>> Visitor<'de> for FieldVisitor<T> {
    type Value = T;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a field, or the end of the input")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut input: A) -> Result<T, A::Error> {
        // Every byte is a valid `u8`, so reading one fails only at the end of the input.
        match next::<A, u8>(&mut input) {
            Ok(first_byte) => T::read_after(first_byte, input),
            Err(_) => Ok(T::default()),
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde::Serialize;

    use super::*;

    #[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
    struct Row {
        id: u8,
        #[serde(default, deserialize_with = "default_at_end")]
        push_to: Option<String>,
        #[serde(default, deserialize_with = "default_at_end")]
        behind: BTreeMap<u32, String>,
    }

    proptest! {
        #[test]
        fn a_row_may_end_between_its_fields_and_nowhere_else(
            push_to: Option<String>,
            behind in prop::collection::btree_map(any::<u32>(), "[a-z]{0,2}", 0..150),
        ) {
            let row = Row { id: 7, push_to, behind };
            let bytes = postcard::to_stdvec(&row).unwrap();
            let end_of_push_to = postcard::to_stdvec(&(row.id, &row.push_to)).unwrap().len();
            for length in (1..bytes.len()).take(end_of_push_to + 8).chain([bytes.len() - 1, bytes.len()]) {
                let expected = match length {
                    1 => Some(Row { id: 7, ..Row::default() }),
                    _ if length == end_of_push_to => Some(Row { behind: BTreeMap::new(), ..row.clone() }),
                    _ if length == bytes.len() => Some(row.clone()),
                    _ => None,
                };
                prop_assert_eq!(postcard::from_bytes::<Row>(&bytes[..length]).ok(), expected);
            }
        }
    }

    #[test]
    fn a_damaged_field_is_an_error() {
        let bad_tag = [7, 2];
        let bad_text = [7, 1, 1, 0xff];
        assert!(postcard::from_bytes::<Row>(&bad_tag).is_err());
        assert!(postcard::from_bytes::<Row>(&bad_text).is_err());
    }

    #[test]
    fn json_may_omit_the_field_but_not_give_it_another_type() {
        assert_eq!(serde_json::from_str::<Row>(r#"{"id": 7}"#).unwrap(), Row { id: 7, ..Row::default() });
        assert!(serde_json::from_str::<Row>(r#"{"id": 7, "push_to": 1}"#).is_err());
    }
}
