//! API keys in the form in which the log and the state store them.
//!
//! postcard has no field names, so a new field must come last in a command or a row. A key is not the last
//! field of its command, so no field can be added to the key itself. [`KeyFacts`] therefore holds only the
//! fields that all data formats share, and newer fields are stored outside it.

use inquisitor_policy::{KeyRecord, Role};
use inquisitor_values::{Timestamp, default_at_end};
use serde::{Deserialize, Serialize};

/// The fields of a [`KeyRecord`] that every data format has.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct KeyFacts {
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) secret_hash: String,
    pub(crate) role: Role,
    pub(crate) tenant: Option<String>,
    pub(crate) created: Timestamp,
    pub(crate) expires: Option<Timestamp>,
    pub(crate) revoked: Option<Timestamp>,
}

/// A row in the state's table of API keys.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct KeyRow {
    pub(crate) key: KeyFacts,
    /// The key's [`KeyRecord::push_to`]. This field exists since data format 9.
    #[serde(deserialize_with = "default_at_end", skip_serializing_if = "Option::is_none")]
    pub(crate) push_to: Option<String>,
}

impl From<KeyRecord> for KeyRow {
    fn from(record: KeyRecord) -> Self {
        let KeyRecord { id, name, secret_hash, role, tenant, created, expires, revoked, push_to } = record;
        Self { key: KeyFacts { id, name, secret_hash, role, tenant, created, expires, revoked }, push_to }
    }
}

impl From<KeyRow> for KeyRecord {
    fn from(KeyRow { key, push_to }: KeyRow) -> Self {
        let KeyFacts { id, name, secret_hash, role, tenant, created, expires, revoked } = key;
        Self { id, name, secret_hash, role, tenant, created, expires, revoked, push_to }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::encoding::{decode, encode};

    #[test]
    fn a_damaged_row_does_not_lift_the_restriction_to_pushing() {
        let key = KeyFacts {
            id: "k".into(),
            name: "gateway".into(),
            secret_hash: "ab".into(),
            role: Role::Submitter,
            tenant: None,
            created: Timestamp::from_nanos(1),
            expires: None,
            revoked: None,
        };
        let older_fields = encode(&key).unwrap().len();
        let bytes = encode(&KeyRow { key, push_to: Some("fridges".into()) }).unwrap();
        assert_eq!(decode::<KeyRow>("a key", &bytes[..older_fields]).unwrap().push_to, None);
        for length in older_fields + 1..bytes.len() {
            assert!(decode::<KeyRow>("a key", &bytes[..length]).is_err(), "cut after {length} bytes");
        }
    }
}
