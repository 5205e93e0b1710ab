//! The result of pushing rows.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The result of pushing rows.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Pushed {
    /// Rows that were taken.
    pub rows: usize,
    /// Rows that have none of the columns that the manifest declares, apart from a time. They are dropped.
    pub ignored: usize,
    /// Rows that could not be read, in whole or in part. Each is a loss. Absent if there are none.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub unreadable: usize,
    /// The line and the reason for the first ten of those.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub errors: Vec<String>,
    /// If the request had no reading: why, with the names of the fields that it had.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub detail: Option<String>,
}

fn is_zero(count: &usize) -> bool {
    *count == 0
}
