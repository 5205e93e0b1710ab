//! The formats of stored data.

use serde::{Deserialize, Serialize};

/// A version of the format of all data that members store and send to each other: the log, snapshots, backups
/// and the data directory.
///
/// A program reads every format up to [`DataFormat::NEWEST`], and writes only that format.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct DataFormat(pub u16);

impl DataFormat {
    /// The format of a member that announces none, and of a state that names none.
    pub const UNNAMED: Self = Self(2);
    /// The format of a new cluster, and the newest that this program reads.
    pub const NEWEST: Self = Self(13);
}

impl std::fmt::Display for DataFormat {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.0.fmt(formatter)
    }
}
