//! Checks the reports in the bundle, and those that the auditor supplied, against the ledger.

use inquisitor_journal::BASIS;

use super::audit::Audit;
use super::auditor::HeldFile;
use crate::archive::Carrier;
use crate::entries::Artifact;

/// The name that messages use for the PDF to which the bundle was attached.
const CARRIER: &str = "This PDF";

/// Checks the carrier PDF and the auditor's files against the finding's reports. Returns the auditor's
/// calibration certificates that are not reports of this finding, because they may belong to its instruments.
pub(super) fn check<'h>(
    audit: &mut Audit,
    artifacts: &[Artifact],
    carrier: Option<&Carrier>,
    held: &'h [HeldFile],
) -> Vec<&'h HeldFile> {
    let reports = || artifacts.iter().filter(|artifact| artifact.name != BASIS);
    audit.found.reports =
        reports().map(|Artifact { name, digest }| format!("{name}, SHA-256 {digest}")).collect();
    if carrier.is_some_and(|carrier| carrier.has_more) {
        audit.differs(
            CARRIER,
            "something besides the bundle was appended, which can change what its pages show",
        );
    }
    let (certificates, others): (Vec<&HeldFile>, Vec<&HeldFile>) = held.iter().partition(|file| {
        file.calibration.is_some() && reports().all(|report| report.digest != file.digest.as_str())
    });
    let others = others.into_iter().map(|file| (file.name.as_str(), &file.digest));
    for (file, digest) in carrier.into_iter().map(|carrier| (CARRIER, &carrier.digest)).chain(others) {
        match reports().find(|report| report.digest == digest.as_str()) {
            Some(report) => {
                audit.found.proved.push(format!("{file} is the {} that the signer recorded.", report.name));
            }
            None => {
                audit.differs(file, "it is not a report of this finding, or it was changed or saved again");
            }
        }
    }
    certificates
}
