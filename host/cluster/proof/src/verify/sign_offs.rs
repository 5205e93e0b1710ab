//! Checks the signatures that people have put on reports.

use inquisitor_ledger::Hash;
use inquisitor_report::printable;

use super::audit::{Audit, Result};
use super::ledger::{Proved, Stated};
use super::verification::Difference;
use crate::archive::Carrier;
use crate::entries::{Artifact, Said, Signed, time};
use crate::layout::{self, SIGNED_COPY, SIGNED_REPORT};

/// A signature, and the time of its ledger entry in words.
pub(super) type SignOff = Stated<(Signed, String)>;

/// Separates the signatures from the other entries. The signatures come in the order of the ledger.
pub(super) fn split(mut entries: Vec<Proved>) -> (Vec<SignOff>, Vec<Proved>) {
    let mut found = Vec::from_iter(entries.extract_if(.., |one| matches!(one.said.1, Said::ReportSigned(_))));
    found.sort_by_key(|one| one.said.0.index);
    let mut sign_offs = Vec::new();
    for Stated { said: (entry, said), member } in found {
        if let Said::ReportSigned(signed) = said {
            let at = time(&entry).to_jiff().strftime("%Y-%m-%d %H:%M:%SZ").to_string();
            sign_offs.push(Stated { said: (signed, at), member });
        }
    }
    (sign_offs, entries)
}

/// Returns the report of a bundle that proves only signatures, or `None` for the bundle of a finding.
pub(super) fn only_report(audit: &mut Audit, sign_offs: &[SignOff]) -> Result<Option<Artifact>> {
    if !audit.members().any(|(path, _)| path.starts_with(SIGNED_REPORT)) {
        return Ok(None);
    }
    let first =
        sign_offs.first().ok_or_else(|| Difference::new("ledger/", "it has no entry of a signature"))?;
    let name = first.said.0.report.clone();
    let digest = Hash::digest(&audit.member(&layout::signed_report(&name))?).to_string();
    Ok(Some(Artifact { name, digest: inquisitor_values::Digest::from_hex(digest) }))
}

/// Checks that each signature is on one of the `reports`, and that a PDF's page of signatures is the signer's.
pub(super) fn check(
    audit: &mut Audit,
    sign_offs: &[SignOff],
    reports: &[Artifact],
    carrier: Option<&Carrier>,
) {
    for Stated { said: (signed, at), member } in sign_offs {
        let Signed { name, meaning, reason, report, digest } = signed;
        if reports.iter().all(|known| known.digest != *digest) {
            audit.differs(member, "this signature is on another report");
            continue;
        }
        let comment = if reason.is_empty() { String::new() } else { format!(": {reason}") };
        audit
            .found
            .signatures
            .push(printable(&format!("{report} {meaning} by {name} at {at}{comment}")).to_string());
    }
    if !sign_offs.is_empty() {
        audit.found.proved.push("Each signature is in the ledger, with the digest of its report.".to_owned());
        audit
            .found
            .not_proved
            .push("Who used the signing person's account. The host checked that.".to_owned());
    }
    let stated = audit.text(SIGNED_COPY).ok();
    if let Some(carrier) = carrier
        && carrier.signed_copy.as_deref() != stated.as_deref().map(str::trim_end)
    {
        audit.differs(SIGNED_COPY, "the PDF's page of signatures was changed, added or removed");
    }
}
