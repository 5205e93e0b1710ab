//! The tables of the log's file, and the names of its facts.

use redb::TableDefinition;

/// Entries by index.
pub(crate) const ENTRIES: TableDefinition<'static, u64, &'static [u8]> = TableDefinition::new("entries");
/// The log's metadata by name: the vote, the purged and committed positions, and the format.
pub(crate) const FACTS: TableDefinition<'static, &'static str, &'static [u8]> = TableDefinition::new("facts");
pub(crate) const VOTE: &str = "vote";
pub(crate) const PURGED: &str = "purged";
pub(crate) const COMMITTED: &str = "committed";
