//! The tables of the applied state.
//!
//! Every table has byte strings as keys and values, so that snapshots and the state hash can treat all tables
//! in the same way.

use std::borrow::Cow;

use redb::TableDefinition;
use strum::VariantArray as _;

use crate::error::Result;
use crate::storage::compression::{compress, decompress};

/// A table of the applied state, the same on every member.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "kebab-case")]
#[repr(u8)]
pub(crate) enum Table {
    /// The position in the log, the membership, the ledger's frontier and the state hash. Each row is keyed
    /// by a fixed name.
    Meta = 0,
    /// The fields of each inquiry that change or that lists show, keyed by inquiry id.
    Inquiries = 1,
    /// Plans as JSON, and the other parts of submissions that are needed only to run them. Keyed by inquiry
    /// id.
    Plans = 2,
    /// The finding or abort reason of each ended inquiry, and the latest finding of each continuous one.
    /// Keyed by inquiry id.
    Ends = 3,
    /// The last lease of each step, keyed by inquiry id and step.
    Steps = 4,
    /// The record of each attempt, or its place in a block. Keyed by inquiry id, step, round and attempt.
    Records = 5,
    /// Inquiry ids in the order of submission, keyed by sequence number.
    Order = 6,
    /// Unfinished inquiries with the resources that they hold until they end, keyed by sequence number.
    Unfinished = 7,
    /// The ledger's entries; by index.
    Ledger = 8,
    /// The hashes of the ledger's complete subtrees with at least eight leaves, keyed by level and index.
    Nodes = 9,
    /// An index of each inquiry's ledger entries, keyed by inquiry id and ledger index. The values are empty.
    Entries = 10,
    /// Inquiry ids in the order of submission, keyed by tenant and sequence number.
    TenantOrder = 11,
    /// The number of each tenant's unfinished inquiries, and the limit on that number. Keyed by tenant.
    TenantUse = 12,
    /// An index of the unfinished inquiries, keyed by tenant, manifest id and sequence number.
    ManifestUse = 13,
    /// The unfinished inquiries that use each plugin, keyed by plugin, tenant and sequence number.
    PluginUse = 14,
    /// Two mappings: from the SHA-256 of a tenant and an idempotency key to the inquiry that they created,
    /// and from the inquiry's id back to that hash.
    Idempotency = 15,
    /// Tenants and their policies; by name.
    Tenants = 16,
    /// The keys that clients authenticate with, by key id.
    Keys = 17,
    /// The id of each API key, keyed by the hash of its secret.
    KeyHashes = 18,
    /// Uploaded plugins; by tenant and digest.
    Plugins = 19,
    /// Digests of uploaded plugins; by tenant, name and version.
    Versions = 20,
    /// The answers to requests that must take effect only once, keyed by request id.
    Requests = 21,
    /// The ids of the requests in [`Self::Requests`], keyed by a number that gives the order in which they
    /// were answered.
    RequestOrder = 22,
    /// The names of removed tenants, as keys without values. They are kept for ever, like the ledger entry of
    /// the removal.
    RemovedTenants = 23,
    /// The texts of manifests, keyed by SHA-256. Large manifests are stored as blobs instead. A text is
    /// removed with the last inquiry of its manifest.
    Manifests = 24,
    /// Pushed rows that some step still has to read, keyed by inquiry id and push number.
    Pushed = 25,
    /// The position up to which each step has read the pushed rows, keyed by inquiry id.
    PushCursor = 26,
    /// The tenant of each removed inquiry, and the reason for the removal; by id. The rows are kept for ever,
    /// like the ledger entry of the removal.
    RemovedInquiries = 27,
    /// The number of inquiries that use each manifest text stored in the state; by SHA-256. Texts that an
    /// earlier release stored have no row here, and are never removed.
    ManifestInquiries = 28,
    /// The reason why the readings of an inquiry were removed, keyed by inquiry id.
    RemovedReadings = 29,
    /// The gathered entries of continuous inquiries, keyed by inquiry id and number. They describe the rounds
    /// after the first, and many of them share one ledger entry.
    Gathered = 30,
    /// The record of which gathered entries the ledger already covers, keyed by inquiry id.
    GatheredUntil = 31,
    /// The position of each inquiry in its lineage, keyed by inquiry id. A lineage is a chain of inquiries in
    /// which each one took over from the one before. An inquiry without a row is alone in its lineage.
    Links = 32,
    /// The state of each lineage, keyed by lineage id.
    #[strum(serialize = "threads")]
    Lineages = 33,
    /// Alarms; by their id.
    Alarms = 34,
    /// An index of each lineage's alarms, keyed by lineage and alarm id. The values are empty.
    #[strum(serialize = "thread-alarms")]
    LineageAlarms = 35,
    /// The latest alarm of each topic; by lineage, requirement, subject and cause.
    Topics = 36,
    /// An index of the alarms that are open or unacknowledged, keyed by alarm id. The values are empty.
    Attention = 37,
    /// The alarms that may still send notices, with the notices that each receiver has accepted. Keyed by
    /// alarm id.
    Outbox = 38,
    /// Pauses, keyed by lineage, end time and pause id.
    Pauses = 39,
    /// Chunks of archived readings that do not belong to a closed period yet, keyed by lineage and chunk
    /// number.
    Chunks = 40,
    /// Closed periods, keyed by lineage and end time.
    Periods = 41,
    /// The findings of closed periods, keyed by lineage and end time.
    PeriodFindings = 42,
    /// The readings of closed periods, keyed by lineage and end time.
    PeriodReadings = 43,
    /// Chunks of archived readings of inquiries that have no periods, keyed by lineage and chunk number.
    Series = 44,
    /// The saved values of tenants, each with its time. Keyed by kind, tenant and name.
    Saved = 45,
    /// The notices that receivers have accepted; by alarm.
    Receipts = 46,
    /// The signatures on the reports of each lineage, by the index of their ledger entry. Since data format 10.
    SignOffs = 47,
    /// The latest rounds of each step that failed or opened an alarm, keyed by inquiry id, step, reason and round. The key
    /// without the last two has the round that opened the step's session. Since data format 11.
    KeptRounds = 48,
    /// The notes on each alarm, keyed by lineage and alarm id. Since data format 11.
    AlarmNotes = 49,
    /// The compressed traces of each block, keyed by inquiry id and the number of its first gathered entry. Since data
    /// format 12.
    Blocks = 50,
    /// The number of [uses](crate::state::blocks::add) that each block still has, keyed like [`Self::Blocks`].
    BlockUse = 51,
    /// The blocks of each watch's [log](inquisitor_journal::log), keyed by inquiry id and position. Since data format 13.
    Log = 52,
    /// The [log of a host that is a site](inquisitor_journal::site_log), keyed by position.
    SiteLog = 53,
    /// The checkpoints of the logs' readers, keyed by inquiry id and reader.
    LogReaders = 54,
    /// The names of the broker sessions that an inquiry has taken over, keyed by inquiry id.
    Subscriptions = 55,
}

impl Table {
    /// All tables, in the order of their numbers, which are part of the snapshot's format.
    pub(crate) const ALL: &[Self] = Self::VARIANTS;

    /// The tables whose row counts are kept up to date, because the count has a limit or is displayed.
    pub(crate) const COUNTED: [Self; 4] = [Self::Unfinished, Self::Tenants, Self::Keys, Self::Plugins];

    /// Returns the index of this table's row count in [`Counts`], or `None` if its rows are not counted.
    pub(crate) fn counted(self) -> Option<usize> {
        Self::COUNTED.iter().position(|counted| *counted == self)
    }

    /// The tables that the [`Registry`](crate::state::registry::Registry) mirrors in memory.
    pub(crate) const REGISTRY: [Self; 3] = [Self::Tenants, Self::Keys, Self::Plugins];

    /// Whether the values are compressed in the file and in snapshots.
    pub(crate) fn is_compressed(self) -> bool {
        matches!(
            self,
            Self::Plans
                | Self::Ends
                | Self::Records
                | Self::Ledger
                | Self::Manifests
                | Self::PeriodFindings
                | Self::KeptRounds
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

    /// Converts a value to its stored form, compressing it if the table is compressed. This is the inverse of
    /// [`Self::value_of`].
    pub(crate) fn stored(self, value: &[u8]) -> Result<Cow<'_, [u8]>> {
        if self.is_compressed() { compress(value).map(Cow::from) } else { Ok(value.into()) }
    }

    /// Returns whether the table's rows are never deleted. This applies to the ledger, and to the tables that
    /// are needed to find and prove its entries.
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

/// The row counts of the counted tables. [`Table::counted`] gives each table's index.
pub(crate) type Counts = [u64; Table::COUNTED.len()];
/// A row: key and value.
pub(crate) type Row = (Vec<u8>, Vec<u8>);
/// A row that was written; `None` marks a deleted row.
pub(crate) type ChangedRow = (Vec<u8>, Option<Vec<u8>>);
