//! The JSON of large types, compiled once.
//!
//! serde's functions are generic, so each crate that calls `serde_json` on a type compiles that type's whole codec
//! again. For a finding, a plan or a record, that is up to two megabytes of machine code.

use serde::{Deserialize as _, Deserializer, de};

/// A type whose JSON codec is compiled only in its own crate. Implement it with [`impl_json!`](crate::impl_json).
pub trait Json: Sized {
    /// Returns the compact JSON of the value.
    ///
    /// # Errors
    /// If the value has no JSON.
    fn to_json(&self) -> serde_json::Result<Vec<u8>>;

    /// Reads a value from its JSON.
    ///
    /// # Errors
    /// If the bytes are not the JSON of such a value.
    fn from_json(json: &[u8]) -> serde_json::Result<Self>;
}

/// Implements [`Json`] for types that implement serde's traits.
#[macro_export]
macro_rules! impl_json {
    ($($type:ty),+) => {$(
        impl $crate::json::Json for $type {
            // Inlining would compile the codec in the caller's crate after all.
            #[inline(never)]
            fn to_json(&self) -> serde_json::Result<Vec<u8>> {
                serde_json::to_vec(self)
            }

            #[inline(never)]
            fn from_json(json: &[u8]) -> serde_json::Result<Self> {
                serde_json::from_slice(json)
            }
        }
    )+};
}

impl_json!(serde_json::Value);

impl<T: Json> Json for Box<T> {
    fn to_json(&self) -> serde_json::Result<Vec<u8>> {
        T::to_json(self)
    }

    fn from_json(json: &[u8]) -> serde_json::Result<Self> {
        T::from_json(json).map(Self::new)
    }
}

impl<T: Json> Json for Option<T> {
    fn to_json(&self) -> serde_json::Result<Vec<u8>> {
        self.as_ref().map_or_else(|| Ok(b"null".to_vec()), T::to_json)
    }

    fn from_json(json: &[u8]) -> serde_json::Result<Self> {
        if json.trim_ascii() == b"null" { Ok(None) } else { T::from_json(json).map(Some) }
    }
}

/// Reads a field of another type with the field's own codec: `#[serde(deserialize_with = "embedded")]`. That takes
/// extra passes, so it suits only types that are read rarely.
///
/// # Errors
/// If the field is not the JSON of such a value.
pub fn embedded<'de, T: Json, D: Deserializer<'de>>(deserializer: D) -> Result<T, D::Error> {
    // A tagged enum has already parsed its fields, so their text is not available.
    let json = serde_json::Value::deserialize(deserializer)?.to_string();
    T::from_json(json.as_bytes()).map_err(de::Error::custom)
}

#[cfg(test)]
mod tests {
    use serde::{Deserialize, Serialize};

    use super::*;

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Large {
        value: f64,
        time: u64,
    }

    impl_json!(Large);

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(tag = "status")]
    enum Outer {
        Ended {
            #[serde(deserialize_with = "embedded")]
            large: Option<Box<Large>>,
        },
    }

    #[test]
    fn an_embedded_field_has_its_usual_json_even_in_a_tagged_enum() {
        let large = Large { value: 0.1 + 0.2, time: u64::MAX };
        for (large, json) in [
            (Some(Box::new(large)), r#"{"value":0.30000000000000004,"time":18446744073709551615}"#),
            (None, "null"),
        ] {
            let outer = Outer::Ended { large };
            let written = serde_json::to_string(&outer).unwrap();
            assert_eq!(written, format!(r#"{{"status":"Ended","large":{json}}}"#));
            assert_eq!(serde_json::from_str::<Outer>(&written).unwrap(), outer);
        }
    }
}
