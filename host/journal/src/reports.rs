//! How commands refer to the reports of an inquiry.

use std::collections::BTreeMap;

use inquisitor_values::Digest;

/// The texts of small reports, by digest. They are stored with the finding, because a blob costs a file and two syncs on every
/// member.
pub type InlineReports = BTreeMap<Digest, String>;

/// The name of the artifact that says what a continuous finding was drawn from. It is stored and entered in the ledger like a
/// report, but no list of reports has it.
pub const BASIS: &str = "basis.json";
