//! The result of pushing rows.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The result of pushing rows.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Pushed {
    /// Number of rows that were accepted.
    pub rows: usize,
    /// Number of rows that were dropped because they have no column that the manifest declares, other than a
    /// time column, or because no instrument's `where` selects them.
    pub ignored: usize,
    /// Number of rows that could not be read, in whole or in part. Each such row counts as lost data. Absent
    /// if there are none.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub unreadable: usize,
    /// The line and the reason for each of the first ten unreadable rows.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub errors: Vec<String>,
    /// If the request contained no reading, an explanation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub detail: Option<String>,
}

fn is_zero(count: &usize) -> bool {
    *count == 0
}
