//! Describes and deserializes the machine-readable details that accompany the sentences of a finding.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer};
use serde_json::Value;
use utoipa::ToSchema;

/// A sentence in machine-readable form. Its other fields depend on its code, and later releases may add codes.
#[derive(ToSchema)]
#[schema(as = FindingDetail)]
pub struct Detail {
    /// What the sentence says, such as `simple_acceptance`.
    pub code: String,
}

/// Deserializes a detail or a list of details. Returns the empty default if a detail has a code that this
/// program does not know.
///
/// An unknown code can occur in a finding that a newer version wrote. No information is lost, because each
/// sentence says the same as its detail. The finding is then displayed like a finding that was stored without
/// details.
///
/// # Errors
/// If the input is not well-formed.
pub fn or_default<'de, D, T>(deserializer: D) -> Result<T, D::Error>
where
    D: Deserializer<'de>,
    T: DeserializeOwned + Default,
{
    Value::deserialize(deserializer).map(known_or_default)
}

// Without this attribute, an optimized crate compiles its own copy of each detail's parser.
#[inline(never)]
fn known_or_default<T: DeserializeOwned + Default>(json: Value) -> T {
    serde_json::from_value(json).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::finding::{NoEstimate, Undetermined};

    #[test]
    fn an_unknown_or_missing_code_leaves_the_sentence() {
        for json in [
            json!({ "quantity": "t", "reason": "why" }),
            json!({ "quantity": "t", "reason": "why", "reason_detail": { "code": "new", "field": 1 } }),
            json!({ "quantity": "t", "reason": "why", "reason_detail": { "code": "not_combined", "refusal": { "code": "new" } } }),
        ] {
            let read: Undetermined = serde_json::from_value(json).unwrap();
            assert_eq!((read.reason.as_str(), read.reason_detail), ("why", None));
        }
    }

    #[test]
    fn a_known_code_may_gain_fields() {
        let detail = json!({ "code": "all_excluded", "readings": 3, "new": true });
        let json = json!({ "quantity": "t", "reason": "why", "reason_detail": detail });
        let read: Undetermined = serde_json::from_value(json).unwrap();
        assert_eq!(read.reason_detail, Some(NoEstimate::AllExcluded { readings: 3 }));
    }
}
