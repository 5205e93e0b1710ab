//! The inputs that the verifying person supplies.

use std::io::{self, Read as _};

use inquisitor_ledger::VerifierKey;
use inquisitor_report::appendix::Attached;

use crate::timestamp::Certificates;

/// The keys, files and trust settings that an auditor supplies in addition to the bundle.
pub struct Auditor<'a> {
    /// The key that must have signed the bundle. If `None`, the keys in the bundle are used.
    pub signer: Option<VerifierKey>,
    /// The name and SHA-256 of each file that the auditor wants to verify as a report of the finding.
    pub reports: Vec<(String, String)>,
    /// The certificates of the time-stamping authority that must have stamped the checkpoint.
    pub certificates: Option<Certificates>,
    /// A function that decides whether the plugin with a given SHA-256 may be compiled and run on this
    /// machine.
    pub may_run: &'a (dyn Fn(&str) -> bool + Sync),
}

impl Auditor<'_> {
    /// Returns the SHA-256 of a report file. If a bundle of up to `limit` bytes is attached to the report,
    /// the digest covers only the report.
    pub fn digest_of(file: &[u8], limit: u64) -> String {
        let bare = Attached::find(file).and_then(|mut attached| {
            io::copy(&mut attached.bundle.by_ref().take(limit), &mut io::sink()).ok()?;
            attached.is_all().then_some(attached.report)
        });
        inquisitor_manifest::digest(bare.unwrap_or(file))
    }
}
