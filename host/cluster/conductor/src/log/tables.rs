//! The tables of the log's file, and the keys of the named values (facts) that the file stores, such as the
//! vote.

use redb::TableDefinition;

/// Entries by index.
pub(crate) const ENTRIES: TableDefinition<'static, u64, &'static [u8]> = TableDefinition::new("entries");
/// The log's metadata by name: the vote, the purged and committed positions, and the format.
pub(crate) const FACTS: TableDefinition<'static, &'static str, &'static [u8]> = TableDefinition::new("facts");
pub(crate) const VOTE: &str = "vote";
pub(crate) const PURGED: &str = "purged";
pub(crate) const COMMITTED: &str = "committed";
