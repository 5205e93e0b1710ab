//! The role of a host.

use serde::{Deserialize, Serialize};

/// The role of a host in its cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, Serialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub(crate) enum HostRole {
    /// Stores the data and votes.
    Member,
    /// Passes requests on to the members and runs steps for them. Stores nothing.
    Worker,
}
