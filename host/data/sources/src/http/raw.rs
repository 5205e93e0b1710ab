//! Inspects valid JSON without building a tree of values in memory.

use std::fmt;

use serde::de::{Deserializer as _, MapAccess, SeqAccess, Visitor};
use serde_json::value::RawValue;

/// Formats a path of member names as a JSON Pointer (RFC 6901).
pub(super) fn pointer(names: &[String]) -> String {
    names.iter().map(|name| format!("/{}", escaped(name))).collect()
}

/// Escapes a name for use as a segment of a JSON Pointer.
pub(super) fn escaped(name: &str) -> String {
    name.replace('~', "~0").replace('/', "~1")
}

pub(super) fn text(value: &RawValue) -> Option<String> {
    serde_json::from_str(value.get()).ok()
}

pub(super) fn member<'t>(parent: &'t RawValue, wanted: &str) -> Option<&'t RawValue> {
    let mut found = None;
    each_member(parent, &mut |name, value| {
        if name == wanted {
            found = Some(value);
        }
    });
    found
}

/// Visits the members of an object or the items of a list, without holding them in memory. Does nothing for
/// other JSON values.
pub(super) fn each_member<'t>(parent: &'t RawValue, visit: &mut dyn FnMut(&str, &'t RawValue)) {
    if parent.get().starts_with(['{', '[']) {
        // The result can be ignored, because a raw value is always valid JSON.
        let _ = serde_json::Deserializer::from_str(parent.get()).deserialize_any(Members(visit));
    }
}

struct Members<'v, 't>(&'v mut dyn FnMut(&str, &'t RawValue));

impl<'t> Visitor<'t> for Members<'_, 't> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object or a list")
    }

    fn visit_map<A: MapAccess<'t>>(self, mut map: A) -> Result<(), A::Error> {
        while let Some((name, value)) = map.next_entry::<String, &'t RawValue>()? {
            (self.0)(&name, value);
        }
        Ok(())
    }

    fn visit_seq<A: SeqAccess<'t>>(self, mut list: A) -> Result<(), A::Error> {
        let mut position = 0_usize;
        while let Some(value) = list.next_element::<&'t RawValue>()? {
            (self.0)(&position.to_string(), value);
            position += 1;
        }
        Ok(())
    }
}
