//! How commands and records refer to inquiries and blobs.

use std::collections::BTreeMap;

/// Identifier of an inquiry: a UUIDv7 in its usual text form.
pub type InquiryId = String;

/// SHA-256 of a blob, in lower-case hex.
pub type BlobDigest = String;

/// The texts of small reports, by digest. They are stored with the finding, because a blob costs a file and two syncs on every
/// member.
pub type InlineReports = BTreeMap<BlobDigest, String>;

/// The name of the artifact that says what a continuous finding was drawn from. It is stored and entered in the ledger like a
/// report, but no list of reports has it.
pub const BASIS: &str = "basis.json";
