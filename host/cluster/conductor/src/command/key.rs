//! API keys in the form in which the log and the state store them.
//!
//! postcard has no field names, so a new field must come last in a command or a row. A key is not the last
//! field of its command, so no field can be added to the key itself. [`KeyFacts`] therefore holds only the
//! fields that all data formats share, and newer fields are stored outside it.

use std::collections::BTreeSet;

use inquisitor_policy::{KeyRecord, Role};
use inquisitor_values::{TenantName, Timestamp, default_at_end};
use serde::{Deserialize, Serialize};

/// The fields of a [`KeyRecord`] that every data format has.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct KeyFacts {
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) secret_hash: String,
    pub(crate) role: Role,
    pub(crate) tenant: Option<TenantName>,
    pub(crate) created: Timestamp,
    pub(crate) expires: Option<Timestamp>,
    pub(crate) revoked: Option<Timestamp>,
}

/// A row in the state's table of API keys.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct KeyRow {
    pub(crate) key: KeyFacts,
    #[serde(skip_serializing_if = "KeyLimits::is_empty")]
    pub(crate) limits: KeyLimits,
}

/// The fields that later data formats have appended to a key. A key without limits ends before them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct KeyLimits {
    /// The key's [`KeyRecord::push_to`]. This field exists since data format 9.
    #[serde(deserialize_with = "default_at_end")]
    pub(crate) push_to: Option<String>,
    /// The key's [`KeyRecord::watches`]. This field exists since data format 10.
    #[serde(deserialize_with = "default_at_end", skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) watches: BTreeSet<String>,
}

impl KeyLimits {
    pub(crate) fn is_empty(&self) -> bool {
        self.push_to.is_none() && self.watches.is_empty()
    }
}

impl From<KeyRecord> for KeyRow {
    fn from(record: KeyRecord) -> Self {
        let KeyRecord { id, name, secret_hash, role, tenant, created, expires, revoked, push_to, watches } =
            record;
        let key = KeyFacts { id, name, secret_hash, role, tenant, created, expires, revoked };
        Self { key, limits: KeyLimits { push_to, watches } }
    }
}

impl From<KeyRow> for KeyRecord {
    fn from(KeyRow { key, limits }: KeyRow) -> Self {
        let KeyFacts { id, name, secret_hash, role, tenant, created, expires, revoked } = key;
        let KeyLimits { push_to, watches } = limits;
        Self { id, name, secret_hash, role, tenant, created, expires, revoked, push_to, watches }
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
        let limits = KeyLimits { push_to: Some("fridges".into()), ..KeyLimits::default() };
        let bytes = encode(&KeyRow { key, limits }).unwrap();
        assert_eq!(decode::<KeyRow>("a key", &bytes[..older_fields]).unwrap().limits, KeyLimits::default());
        for length in older_fields + 1..bytes.len() {
            assert!(decode::<KeyRow>("a key", &bytes[..length]).is_err(), "cut after {length} bytes");
        }
    }
}
