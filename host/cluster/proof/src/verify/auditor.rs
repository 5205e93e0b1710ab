//! The inputs that the verifying person supplies.

use std::io::{self, Read as _};

use inquisitor_ledger::VerifierKey;
use inquisitor_manifest::spec::Calibration;
use inquisitor_report::appendix::Attached;
use inquisitor_report::certificate;

use crate::timestamp::Certificates;

/// The keys, files and trust settings that an auditor supplies in addition to the bundle.
pub struct Auditor<'a> {
    /// The key that must have signed the bundle. If `None`, the keys in the bundle are used.
    pub signer: Option<VerifierKey>,
    /// The keys of the sites that must have signed the readings. If empty, the keys in the bundle are used.
    pub site_keys: Vec<VerifierKey>,
    /// The files that the auditor wants to verify as reports of the finding, or as its calibration certificates.
    pub reports: Vec<HeldFile>,
    /// The certificates of the time-stamping authority that must have stamped the checkpoint.
    pub certificates: Option<Certificates>,
    /// A function that decides whether the plugin with a given SHA-256 may be compiled and run on this
    /// machine.
    pub may_run: &'a (dyn Fn(&str) -> bool + Sync),
}

/// A file that the auditor holds.
pub struct HeldFile {
    pub(super) name: String,
    /// The SHA-256 of the file without an attached bundle.
    pub(super) digest: String,
    /// The file's data, if it is a calibration certificate.
    pub(super) calibration: Option<Calibration>,
}

impl HeldFile {
    /// Examines a file. It may have an attached bundle of up to `limit` bytes.
    pub fn new(name: String, file: &[u8], limit: u64) -> Self {
        let bare = Attached::find(file).and_then(|mut attached| {
            io::copy(&mut attached.bundle.by_ref().take(limit), &mut io::sink()).ok()?;
            attached.is_all().then_some(attached.report)
        });
        let digest = inquisitor_manifest::digest(bare.unwrap_or(file));
        Self { name, digest, calibration: certificate::read(file).ok() }
    }
}
