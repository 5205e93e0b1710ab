//! Encodes canonical JSON according to RFC 8785. Values that have no canonical form are refused.

use inquisitor_values::Timestamp;
use serde::Serialize;
use serde_json::{Map, Value};

use crate::LedgerError;

/// The largest integer that every JSON parser represents exactly: 2^53 − 1. Larger integers must be written
/// as decimal strings.
pub const MAX_SAFE_INTEGER: u64 = (1 << 53) - 1;

/// The maximum size of an entry's canonical form. Entries are kept forever and are read whole, so large data
/// should go into a blob, with only its digest in the ledger. The limit also keeps a hostile export from
/// filling the verifier's memory.
pub const MAX_ENTRY_BYTES: usize = 64 << 10;

/// Returns the canonical bytes of a value: RFC 8785, in UTF-8.
///
/// # Errors
/// Fails if the value is not JSON, contains a number that is not an integer within ±[`MAX_SAFE_INTEGER`],
/// contains a member name that is not ASCII, or is larger than [`MAX_ENTRY_BYTES`].
pub fn canonical_bytes<T: Serialize>(value: &T) -> Result<Vec<u8>, LedgerError> {
    let value =
        serde_json::to_value(value).map_err(|error| not_canonical(&mut Vec::new(), error.to_string()))?;
    check_value(&value, &mut Vec::new())?;
    encode(&value)
}

/// Encodes a value that has already been checked and whose fields are sorted by name. Plain serde_json is
/// enough for this: it writes strings and integers as the RFC requires, and sorts maps by name. It differs
/// from the RFC only for fractions and non-ASCII names, which the check refuses.
pub(crate) fn encode<T: Serialize>(value: &T) -> Result<Vec<u8>, LedgerError> {
    let bytes =
        serde_json::to_vec(value).map_err(|error| not_canonical(&mut Vec::new(), error.to_string()))?;
    if bytes.len() > MAX_ENTRY_BYTES {
        return Err(LedgerError::EntryTooLarge { bytes: bytes.len(), limit: MAX_ENTRY_BYTES });
    }
    Ok(bytes)
}

/// Formats a time as RFC 3339 in UTC with nine fractional digits, such as `2026-01-31T12:00:00.000000001Z`.
/// The text loses no precision, and such texts sort in time order.
pub fn rfc3339(time: Timestamp) -> String {
    format!("{:.9}", time.to_jiff())
}

/// Refuses a value that has no canonical form, or whose canonical form differs from the output of serde_json.
fn check_value<'a>(value: &'a Value, path: &mut Vec<PathPart<'a>>) -> Result<(), LedgerError> {
    match value {
        Value::Number(number) => {
            let integer = number.as_u64().or_else(|| number.as_i64().map(i64::unsigned_abs));
            match integer {
                Some(magnitude) if magnitude <= MAX_SAFE_INTEGER => Ok(()),
                Some(_) => Err(not_canonical(
                    path,
                    format!("the integer {number} is beyond 2^53 - 1; write it as a decimal string"),
                )),
                None => Err(not_canonical(
                    path,
                    format!("{number} is not canonical here; write a fraction as a decimal string"),
                )),
            }
        }
        Value::Array(items) => {
            for (position, item) in items.iter().enumerate() {
                path.push(PathPart::Position(position));
                check_value(item, path)?;
                path.pop();
            }
            Ok(())
        }
        Value::Object(members) => check_object(members, path),
        Value::Null | Value::Bool(_) | Value::String(_) => Ok(()),
    }
}

/// Checks each member of an object like `check_value`, and refuses member names that are not ASCII.
pub(crate) fn check_object<'a>(
    members: &'a Map<String, Value>,
    path: &mut Vec<PathPart<'a>>,
) -> Result<(), LedgerError> {
    for (name, member) in members {
        path.push(PathPart::Member(name));
        if !name.is_ascii() {
            return Err(not_canonical(path, "the name has letters beyond ASCII".to_owned()));
        }
        check_value(member, path)?;
        path.pop();
    }
    Ok(())
}

/// One segment of a JSON Pointer.
pub(crate) enum PathPart<'a> {
    Member(&'a str),
    Position(usize),
}

fn not_canonical(path: &mut Vec<PathPart<'_>>, problem: String) -> LedgerError {
    let mut pointer = String::new();
    for part in path.drain(..) {
        pointer.push('/');
        match part {
            PathPart::Member(name) => pointer.push_str(&name.replace('~', "~0").replace('/', "~1")),
            PathPart::Position(position) => pointer.push_str(&position.to_string()),
        }
    }
    LedgerError::NotCanonical { pointer, problem }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;

    #[test]
    fn members_are_sorted_whatever_serde_json_is_built_with() {
        let value = json!({ "b": 1, "a": [-2, "é\n"], "A": null });
        let text = String::from_utf8(canonical_bytes(&value).unwrap()).unwrap();
        assert_eq!(text, r#"{"A":null,"a":[-2,"é\n"],"b":1}"#);
        assert!(canonical_bytes(&json!(0.5)).is_err() && canonical_bytes(&json!({ "é": 1 })).is_err());
    }

    fn json() -> impl Strategy<Value = Value> {
        let leaf = prop_oneof![
            Just(Value::Null),
            any::<bool>().prop_map(Value::from),
            (-(1_i64 << 53) + 1..1 << 53).prop_map(Value::from),
            any::<String>().prop_map(Value::from),
        ];
        leaf.prop_recursive(4, 40, 6, |inner| {
            prop_oneof![
                prop::collection::vec(inner.clone(), 0..6).prop_map(Value::from),
                prop::collection::vec(("[ -~]*", inner), 0..6)
                    .prop_map(|members| Value::Object(members.into_iter().collect())),
            ]
        })
    }

    proptest! {
        #[test]
        fn any_value_has_the_bytes_that_another_implementation_gives_it(value in json()) {
            prop_assert_eq!(canonical_bytes(&value).unwrap(), serde_json_canonicalizer::to_vec(&value).unwrap());
        }
    }

    #[test]
    fn integers_beyond_a_double_are_refused_with_their_place() {
        assert!(canonical_bytes(&json!({ "n": MAX_SAFE_INTEGER, "m": -(1_i64 << 53) + 1 })).is_ok());
        for wrong in [json!(1_u64 << 53), json!(-(1_i64 << 53)), json!(u64::MAX), json!(i64::MIN)] {
            let error = canonical_bytes(&json!({ "a/b": [0, { "t": wrong }] })).unwrap_err();
            assert!(
                matches!(&error, LedgerError::NotCanonical { pointer, .. } if pointer == "/a~1b/1/t"),
                "{error}"
            );
        }
    }

    #[test]
    fn large_entries_are_refused() {
        let error = canonical_bytes(&"x".repeat(MAX_ENTRY_BYTES)).unwrap_err();
        assert_eq!(error, LedgerError::EntryTooLarge { bytes: MAX_ENTRY_BYTES + 2, limit: MAX_ENTRY_BYTES });
    }

    #[test]
    fn times_are_exact_and_ordered() {
        assert_eq!(rfc3339(Timestamp::EPOCH), "1970-01-01T00:00:00.000000000Z");
        assert_eq!(rfc3339(Timestamp::from_nanos(1)), "1970-01-01T00:00:00.000000001Z");
        assert_eq!(rfc3339(Timestamp::MIN), "1677-09-21T00:12:43.145224192Z");
        assert_eq!(rfc3339(Timestamp::MAX), "2262-04-11T23:47:16.854775807Z");
        assert!(rfc3339(Timestamp::from_nanos(-1)) < rfc3339(Timestamp::EPOCH));
    }
}
