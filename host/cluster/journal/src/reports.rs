//! How commands refer to the reports of an inquiry.

use std::collections::BTreeMap;

use inquisitor_values::Digest;

/// The texts of small reports, by digest. They are stored with the finding instead of as blobs, because each
/// blob costs a file and two disk syncs on every member.
pub type InlineReports = BTreeMap<Digest, String>;

/// The name of the artifact that lists the inputs from which a continuous finding was computed. It is stored
/// and entered in the ledger like a report, but it does not appear in lists of reports.
pub const BASIS: &str = "basis.json";
