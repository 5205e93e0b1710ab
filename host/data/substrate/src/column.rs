//! The name, the type and the unit of a column.

use serde::{Deserialize, Serialize};

/// The type of a column.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ColumnType {
    /// 64-bit floating point.
    Number,
    /// 64-bit signed integer.
    Integer,
    /// UTF-8 text.
    Text,
    /// True or false.
    Boolean,
    /// Bytes.
    Bytes,
    /// Nanoseconds since the Unix epoch.
    Timestamp,
}

/// A column of a source.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ColumnInfo {
    /// Name, unique in the source.
    pub name: String,
    /// Type of the values.
    pub kind: ColumnType,
    /// The unit as a UCUM code, if the source knows it.
    pub unit: Option<String>,
}
