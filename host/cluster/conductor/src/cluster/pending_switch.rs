//! What a member knows about the switch to the newest data format.

use inquisitor_values::DataFormat;

/// A switch that the cluster has yet to make.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PendingSwitch {
    /// The format that the cluster will switch to.
    pub format: DataFormat,
    /// The members that prevent the switch, each with what to do about it.
    pub obstacles: Vec<String>,
}
