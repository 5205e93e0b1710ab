//! The tables of the applied state.
//!
//! Every table has byte strings as keys and values, so that a snapshot and the state's hash treat all alike.

use std::borrow::Cow;

use redb::TableDefinition;
use strum::VariantArray as _;

use crate::error::Result;
use crate::storage::compression::{Compressor, decompress};

/// A table of the applied state, the same on every member.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "kebab-case")]
#[repr(u8)]
pub(crate) enum Table {
    /// The position in the log, the membership, the ledger's frontier and the state hash; by name.
    Meta = 0,
    /// The parts of inquiries that change, and those that lists show; by id.
    Inquiries = 1,
    /// Plans as JSON, and the other parts of submissions that are needed only to run them; by id.
    Plans = 2,
    /// Findings and reasons of ended inquiries, the last finding of continuous ones; by id.
    Ends = 3,
    /// The last lease of each step; by id and step.
    Steps = 4,
    /// How attempts ended; by id, step, round and attempt.
    Records = 5,
    /// Ids in the order of submission; by sequence number.
    Order = 6,
    /// Unfinished inquiries, and what they hold until they end; by sequence number.
    Unfinished = 7,
    /// The ledger's entries; by index.
    Ledger = 8,
    /// The ledger's complete subtrees of eight leaves and more; by level and index.
    Nodes = 9,
    /// Which ledger entries an inquiry has: no values; by id and index.
    Entries = 10,
    /// Ids in the order of submission; by tenant and sequence number.
    TenantOrder = 11,
    /// The number of unfinished inquiries, and their limit; by tenant.
    TenantUse = 12,
    /// Unfinished inquiries; by tenant, the manifest's id and sequence number.
    ManifestUse = 13,
    /// Unfinished inquiries; by plugin, tenant and sequence number.
    PluginUse = 14,
    /// Two mappings: from the SHA-256 of a tenant and an idempotency key to the inquiry that they created,
    /// and from the inquiry's id back to that hash.
    Idempotency = 15,
    /// Tenants and their policies; by name.
    Tenants = 16,
    /// Keys; by id.
    Keys = 17,
    /// Ids of keys; by the hash of the secret.
    KeyHashes = 18,
    /// Uploaded plugins; by tenant and digest.
    Plugins = 19,
    /// Digests of uploaded plugins; by tenant, name and version.
    Versions = 20,
    /// Answers to requests that must take effect once; by the request's id.
    Requests = 21,
    /// Ids of these requests in the order in which they were answered; by number.
    RequestOrder = 22,
    /// The names of removed tenants, as keys without values. They are kept for ever, like the ledger entry of
    /// the removal.
    RemovedTenants = 23,
    /// Texts of manifests, except large ones, which are blobs; by SHA-256. Removed with the last inquiry of the manifest.
    Manifests = 24,
    /// Pushed rows that some step has still to read; by id and number.
    Pushed = 25,
    /// How far pushed rows are read; by id.
    PushCursor = 26,
    /// The tenant of each removed inquiry, and the reason for the removal; by id. The rows are kept for ever,
    /// like the ledger entry of the removal.
    RemovedInquiries = 27,
    /// The number of inquiries that use each manifest text stored in the state; by SHA-256. Texts that an
    /// earlier release stored have no row here, and are never removed.
    ManifestInquiries = 28,
    /// Why the readings of an inquiry were removed; by id.
    RemovedReadings = 29,
    /// Entries about later rounds of continuous inquiries, which share entries of the ledger; by id and number.
    Gathered = 30,
    /// Which gathered entries the ledger already covers; by id.
    GatheredUntil = 31,
    /// The position of each inquiry in its lineage; by id. An inquiry without a row is alone in its lineage.
    Links = 32,
    /// The states of lineages; by lineage.
    #[strum(serialize = "threads")]
    Lineages = 33,
    /// Alarms; by their id.
    Alarms = 34,
    /// Which alarms a lineage has: no values; by lineage and alarm.
    #[strum(serialize = "thread-alarms")]
    LineageAlarms = 35,
    /// The latest alarm of each topic; by lineage, requirement, subject and cause.
    Topics = 36,
    /// The alarms that are open or unacknowledged: no values; by alarm.
    Attention = 37,
    /// The alarms that may still send notices, with what each receiver has accepted; by alarm.
    Outbox = 38,
    /// Pauses; by lineage, end and id.
    Pauses = 39,
    /// Archived readings that are in no closed period; by lineage and number.
    Chunks = 40,
    /// Closed periods; by lineage and end.
    Periods = 41,
    /// Their findings; by lineage and end.
    PeriodFindings = 42,
    /// Their readings; by lineage and end.
    PeriodReadings = 43,
    /// Archived readings of inquiries without periods; by lineage and number.
    Series = 44,
    /// Small values of tenants, each with its time; by kind, tenant and name.
    Saved = 45,
    /// The notices that receivers have accepted; by alarm.
    Receipts = 46,
}

impl Table {
    /// All tables, in the order of their numbers, which are part of the snapshot's format.
    pub(crate) const ALL: &[Self] = Self::VARIANTS;

    /// The tables whose row counts are kept up to date, because the count has a limit or is displayed.
    pub(crate) const COUNTED: [Self; 4] = [Self::Unfinished, Self::Tenants, Self::Keys, Self::Plugins];

    /// The position of the table's count; `None` if its rows are not counted.
    pub(crate) fn counted(self) -> Option<usize> {
        Self::COUNTED.iter().position(|counted| *counted == self)
    }

    /// The tables whose rows the [`Registry`](crate::state::registry::Registry) shows.
    pub(crate) const REGISTRY: [Self; 3] = [Self::Tenants, Self::Keys, Self::Plugins];

    /// Whether the values are compressed in the file and in snapshots.
    pub(crate) fn is_compressed(self) -> bool {
        matches!(
            self,
            Self::Plans | Self::Ends | Self::Records | Self::Ledger | Self::Manifests | Self::PeriodFindings
        )
    }

    /// Whether the file holds the rows in [packs](crate::state::packs), from data format 9 on.
    pub(crate) fn is_packed(self) -> bool {
        matches!(self, Self::Records | Self::Gathered)
    }

    /// Decodes a row's value from the form in which the file or a snapshot stores it.
    pub(crate) fn value_of(self, stored: &[u8]) -> Result<Cow<'_, [u8]>> {
        if self.is_compressed() { decompress(stored) } else { Ok(stored.into()) }
    }

    /// The reverse of [`Self::value_of`].
    pub(crate) fn stored<'a>(self, value: &'a [u8], compressor: &mut Compressor) -> Result<Cow<'a, [u8]>> {
        if self.is_compressed() { compressor.compress(value).map(Cow::from) } else { Ok(value.into()) }
    }

    /// Whether the rows stay for ever: the ledger, and what is needed to find and prove its entries.
    pub(crate) fn is_of_ledger(self) -> bool {
        matches!(
            self,
            Self::Ledger | Self::Nodes | Self::Entries | Self::RemovedInquiries | Self::RemovedTenants
        )
    }

    pub(crate) fn definition(self) -> TableDefinition<'static, &'static [u8], &'static [u8]> {
        TableDefinition::new(self.into())
    }
}

/// Numbers of rows of the tables that are counted, by [`Table::counted`].
pub(crate) type Counts = [u64; Table::COUNTED.len()];
/// A row: key and value.
pub(crate) type Row = (Vec<u8>, Vec<u8>);
/// A row that was written; `None` marks a deleted row.
pub(crate) type ChangedRow = (Vec<u8>, Option<Vec<u8>>);
