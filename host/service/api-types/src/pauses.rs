//! Planned times without alarms.

use inquisitor_model::alarm;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::alarms::Signature;
use crate::time::Rfc3339;

/// A planned time without alarms.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Pause {
    /// Its id, which is the index of the ledger entry that planned it.
    pub id: u64,
    /// Its start (RFC 3339).
    #[schema(value_type = String)]
    pub from: Rfc3339,
    /// Its end (RFC 3339).
    #[schema(value_type = String)]
    pub until: Rfc3339,
    /// The instruments or other subjects that the pause covers. An empty list covers all subjects.
    pub subjects: Vec<String>,
    /// Who planned it, and why.
    pub planned: Signature,
}

impl From<alarm::Pause> for Pause {
    fn from(alarm::Pause { id, from, until, subjects, signature }: alarm::Pause) -> Self {
        let subjects = subjects.into_iter().map(String::from).collect();
        Self { id, from: Rfc3339(from), until: Rfc3339(until), subjects, planned: signature.into() }
    }
}

/// The pauses of an inquiry, its predecessors and its successors.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Pauses {
    /// The pauses, sorted by end time. If there are more than 500, only the 500 that end last are listed.
    pub items: Vec<Pause>,
}

/// A request to plan a pause.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewPause {
    /// Its start, which must not be in the past. By default it begins now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    pub from: Option<String>,
    /// Its end.
    #[schema(example = "2030-01-01T10:00:00Z", format = DateTime)]
    pub until: String,
    /// The reason for the pause.
    #[schema(example = "Cleaning", max_length = 1000)]
    pub reason: String,
    /// The subjects that the pause covers: instrument ids, `consensus`, or names of derived quantities. By
    /// default the pause covers all subjects.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub subjects: Vec<String>,
}
