//! Bundles. A bundle is a tar file with a finding and all the evidence for it. [`export`] writes one from a
//! conductor. [`verify`] checks one without a host and without the network.
//!
//! `docs/reference/bundles.md` describes the format.
//!
//! | module | job |
//! |---|---|
//! | `export` | collects the members from the journal |
//! | `verify` | follows the digests from the signed checkpoint to each member, replays the steps, and draws the finding again |
//! | `archive` | reads and writes the tar file, within its limits |
//! | `captures` | turns rounds into recordings for `plugin test` |
//! | `entries` | the ledger entries that a bundle holds |
//! | `timestamp` | asks for RFC 3161 time stamps, and checks them |
//! | `masked` | the members out of which an export keeps secrets |
//! | `layout` | the path of each member |

mod archive;
mod captures;
mod entries;
mod export;
mod layout;
mod masked;
pub mod timestamp;
mod verify;

pub use self::archive::{ArchiveError, Bundle, MAX_BUNDLE_BYTES, MAX_MEMBERS};
pub use self::captures::BundledRound;
pub use self::export::{CHECK_TAG, ExportError, RangeFinding, Wanted, export, export_signed};
pub use self::verify::{Auditor, Difference, HeldFile, Outcome, Subject, Verification, verify};
