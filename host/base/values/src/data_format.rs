//! The formats of stored data.

use serde::{Deserialize, Serialize};

/// A version of the format of all data that members store and send to each other: the log, snapshots, backups
/// and the data directory.
///
/// A program reads every format up to [`DataFormat::NEWEST`]. A cluster moves to a later format only when a
/// command needs that format (see `Command::format` in the journal) and all members can read it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct DataFormat(pub u16);

impl DataFormat {
    /// The format of a new cluster. A member that announces no format is assumed to read this one.
    pub const V2: Self = Self(2);
    /// Adds per-instrument sources, lists of files, and readings stored in columns.
    pub const V3: Self = Self(3);
    /// Adds time allowances for excursions (for each one and in total), requirements on derived quantities, a
    /// stated resolution, and PDF.
    pub const V4: Self = Self(4);
    /// Adds `max_loss`, serial ports and exclusive devices.
    pub const V5: Self = Self(5);
    /// Adds steps that must not be repeated.
    pub const V6: Self = Self(6);
    /// Adds alarms, pauses, periods and takeovers.
    pub const V7: Self = Self(7);
    /// Adds `recordings` to the policy of a tenant.
    pub const V8: Self = Self(8);
    /// Adds series, rounds without their own lease, push-only keys, and file parameters in a `push` source.
    pub const V9: Self = Self(9);
    /// Adds procedures: inputs, sweeps, cleanup steps that call an instrument, and questions for the operator.
    pub const V10: Self = Self(10);
    /// Adds resumptions: a watch that has ended goes on when its id is submitted again.
    pub const V11: Self = Self(11);
    /// The newest format that this program reads.
    pub const NEWEST: Self = Self::V11;
}

impl std::fmt::Display for DataFormat {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.0.fmt(formatter)
    }
}
