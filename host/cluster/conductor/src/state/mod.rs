//! The applied state, the same on every member.
//!
//! - `apply`: what each command changes, and which are refused; `machine` applies what the log commits.
//! - `table`, `keys`, `record`: the tables, their keys and their row types; `head`: how far the log is
//!   applied.
//! - `rows`: reading and writing rows; `store`, `memtable`, `file`, `packs`: where they are stored, and when
//!   they are durable.
//! - `snapshot`: the state as a stream, for other members and for backups.
//! - `read`, `list`: one inquiry, the ledger, and lists; `registry`: tenants, keys and plugins in memory.
//! - `blocks`: the rounds of watches; `lineages`: reading alarms, pauses and periods.
//! - `references`: which blobs the rows refer to; `sweep`: deletes unreferenced blobs; `usage`: how much each
//!   tenant has stored; `damage`: what a lost blob held.

pub(crate) mod apply;
pub(crate) mod blocks;
mod copy_signals;
pub(crate) mod cursors;
pub(crate) mod damage;
#[cfg(test)]
mod determinism_tests;
pub(crate) mod file;
pub(crate) mod head;
pub(crate) mod keys;
pub(crate) mod lineages;
pub(crate) mod list;
pub(crate) mod locked;
pub(crate) mod log;
pub(crate) mod machine;
pub(crate) mod memtable;
mod packs;
mod plans;
mod pushes;
pub(crate) mod read;
pub(crate) mod record;
pub(crate) mod references;
pub(crate) mod registry;
pub(crate) mod rows;
pub(crate) mod saved;
pub(crate) mod series;
pub(crate) mod signable;
pub(crate) mod snapshot;
#[cfg(test)]
mod storage_tests;
pub(crate) mod store;
pub(crate) mod sweep;
pub(crate) mod table;
pub(crate) mod usage;
