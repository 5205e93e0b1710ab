//! The rows that record how far the log is applied, and the cluster's membership. Every member writes them as
//! it applies the log.

use inquisitor_ledger::{Frontier, Hash};
use inquisitor_values::DataFormat;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use uuid::Uuid;

use crate::error::{ConductorError, Result};
use crate::raft::{LogId, StoredMembership};
use crate::state::keys::FORMAT;
use crate::state::rows::{ReadRows, View};
use crate::state::store::StateStore;
use crate::state::table::Table;

/// The key of the row that holds the [`Head`].
pub(crate) const HEAD: &[u8] = b"head";
/// The key of the row that holds the cluster's id, as 16 bytes.
pub(crate) const CLUSTER: &[u8] = b"cluster";
pub(crate) const MEMBERSHIP: &[u8] = b"membership";
/// The key of a row that exists only in a cluster that was restored as a rehearsal.
pub(crate) const REHEARSAL: &[u8] = b"rehearsal";

/// The key of the row that holds the position of the next block, of whichever watch.
pub(crate) const LOG_END: &[u8] = b"log-end";
/// The key of a row that exists only on a host that keeps a [site's log](inquisitor_journal::site_log).
pub(crate) const SITE_LOG: &[u8] = b"site-log";

/// How far the log has been applied, and how far the ledger has grown. This row is written with every
/// transaction.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub(crate) struct Head {
    pub(crate) applied: Option<LogId>,
    /// Hash of the state; see [`Head::step`].
    pub(crate) state_hash: Hash,
    /// Number of ledger entries.
    pub(crate) size: u64,
    /// The root hashes of the ledger's complete subtrees, largest subtree first.
    pub(crate) peaks: Vec<Hash>,
    /// Number of inquiries that were ever submitted.
    pub(crate) next_sequence: u64,
}

impl Head {
    pub(crate) fn read(rows: &impl ReadRows) -> Result<Self> {
        Ok(rows.row(Table::Meta, HEAD)?.unwrap_or_default())
    }

    pub(crate) fn ledger(&self) -> Result<Frontier> {
        Ok(Frontier::from_parts(self.size, self.peaks.clone())?)
    }

    /// Adds one applied entry to the state hash: `SHA-256(hash so far ‖ index ‖ SHA-256(every row written and
    /// removed))`. The hash of the empty state is 0. Two members with the same hash at the same index wrote
    /// the same rows in the same order, from the first entry on. So there is no need to hash the whole state,
    /// which would take a full scan.
    pub(crate) fn step(&mut self, id: LogId, written: &Hash) {
        let hash = Sha256::new()
            .chain_update(self.state_hash.0)
            .chain_update(id.index.to_be_bytes())
            .chain_update(written.0)
            .finalize();
        self.state_hash = Hash(hash.into());
        self.applied = Some(id);
    }
}

pub(crate) fn read_membership(rows: &impl ReadRows) -> Result<StoredMembership> {
    Ok(rows.row(Table::Meta, MEMBERSHIP)?.unwrap_or_default())
}

/// The cluster's id; `None` until its first leader has committed one.
pub(crate) fn read_cluster(rows: &impl ReadRows) -> Result<Option<Uuid>> {
    let Some(bytes) = rows.get(Table::Meta, CLUSTER)? else { return Ok(None) };
    Uuid::from_slice(&bytes).map(Some).map_err(|error| ConductorError::damaged("the cluster's id", error))
}

pub(crate) fn read_format(rows: &impl ReadRows) -> Result<DataFormat> {
    Ok(rows.row(Table::Meta, FORMAT)?.unwrap_or(DataFormat::UNNAMED))
}

pub(crate) fn is_rehearsal(rows: &impl ReadRows) -> Result<bool> {
    Ok(rows.get(Table::Meta, REHEARSAL)?.is_some())
}

pub(crate) fn has_applied(store: &StateStore) -> Result<bool> {
    Ok(Head::read(&View::new(store)?)?.applied.is_some())
}
