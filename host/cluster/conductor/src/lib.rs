//! The conductor: Raft, the replicated state, and the engine's journal on top of them.
//!
//! The conductor is the one place where commands become durable, ordered and final. [`Conductor`] implements
//! the engine's [`Journal`](inquisitor_journal::Journal) as a member of a Raft cluster. A single host is a
//! cluster of one, and runs the same code. The conductor runs no steps and knows no HTTP. It decides nothing
//! by the clock, because every timestamp comes with a command.
//!
//! Only this crate knows openraft and redb; neither shows in its interface.
//!
//! # Where to start reading
//! - `command`: what is proposed and stored in the log; `raft`: the types that openraft is set up with.
//! - `state`: what each command changes, the same on every member. Start with `state::apply`.
//! - `log`: the Raft log on disk; `storage`: file handling that is independent of the content.
//! - `legacy`: the rules of old data formats.
//! - `cluster`: a member's identity, and how it works with other members.
//! - `conductor`: opening, shutting down, and the journal; `backup`: the state with its blobs in one file.
//!
//! Each module depends only on those before it in this order: `legacy`, `storage`, `command`, `raft`, `log`, `state`,
//! `cluster`, `backup`, `conductor`.
//!
//! # Files in the data directory
//! `inquisitor-data` (marks the directory, with its format), `raft-log.redb`, `state.redb` (applied state, the member's
//! identity, and claims), `snapshots/`, `blobs/`. The files `*.parity` and `*.spare` serve to repair the others.

mod backup;
mod cluster;
mod command;
mod conductor;
mod error;
#[cfg(test)]
mod kill_tests;
mod legacy;
mod log;
mod raft;
mod state;
mod storage;

pub use backup::{
    AppliedId, Backup, BackupManifest, BlobPart, LeftOut, RestorePurpose, Restored, StatePart, Verified,
    find_blobs, restore, restore_for, verify,
};
pub use cluster::commit::{COMMIT_TIMEOUT, LEADER_TIMEOUT};
pub use cluster::config::{ClusterConfig, ConductorConfig};
pub use cluster::identity::Identity;
pub use cluster::node::Originals;
pub use cluster::peers::{MAX_PEERS, PeerList};
pub use cluster::pending_switch::PendingSwitch;
pub use command::change::MAX_COMMAND_BYTES;
pub use command::check::{MAX_ARTIFACTS, MAX_INQUIRY_ID_BYTES, MAX_PUSH_BYTES};
pub use command::facts::MAX_IDEMPOTENCY_KEY_BYTES;
pub use conductor::{
    Conductor, MemberStatus, RaftStatus, Staleness, StorageReport, StoreSizes, directory_format,
};
pub use error::{ConductorError, Remedy};
pub use inquisitor_leases::STEP_LEASE;
pub use inquisitor_peer::{
    Address, CertificatePaths, Credentials, PeerError, Resolver, Resolving, SystemResolver,
};
pub use state::apply::progress::Gathered;
pub use state::damage::{BlobContent, LostBlob};
pub use state::lineages::{AlarmFilter, Unsettled};
pub use state::list::{InquiryFilter, InquiryState, MAX_PAGE_SCAN, Page, Summary, SummaryStage};
pub use state::locked::LockedSecret;
pub use state::read::{MAX_PAGE, StoredFinding, StoredRecord};
pub use state::record::Removed;
pub use state::registry::Registry;
pub use state::sweep::{MIN_SWEEP_AGE, Swept};
pub use state::usage::Usage;
pub use storage::key_file::{KEY_FILE, own_signer};
pub use storage::vault::{SECRETS_KEY_FILE, Vault};
pub use storage::volume::Volume;
