//! Says what a bundle cannot prove because its export has kept secrets out of some members.

use inquisitor_journal::StepRecord;
use inquisitor_journal::recording::Recording;
use inquisitor_model::format::counted;

use super::audit::{Audit, Result, parse};
use super::verification::Difference;
use crate::layout::Attempt;
use crate::masked::{MASKED, is_question};

/// Reads the list of masked members, and lets them differ from the ledger.
///
/// The signer can put anything into a masked member. So each either prevents the outcome `agrees`, or is not relied on.
pub(super) fn check(audit: &mut Audit, is_period: bool) -> Result<()> {
    if !audit.has(MASKED) {
        return Ok(());
    }
    let mut questions = Vec::new();
    let mut records: u64 = 0;
    for path in audit.text(MASKED)?.lines() {
        if is_question(path) {
            questions.push(path.to_owned());
        } else if Attempt::at(path).is_some() && lacks_tape(audit, path)? {
            records += 1;
        } else {
            return Err(Difference::new(MASKED, "it names a member that cannot be masked"));
        }
        audit.masked.insert(path.to_owned());
    }
    if !questions.is_empty() {
        audit.found.gaps.push(format!(
            "That the steps and limits in these files are those that were submitted: {}. The export has masked the passwords \
             in them, so they lack the ledger's digests. The finding has its digest, and is drawn again with the masked files.",
            questions.join(", ")
        ));
    }
    if records > 0 {
        let text = format!(
            "That the records of {} are the ledger's. The export has taken the answers from behind a login out of them, so only \
             the signed list of the bundle vouches for them.",
            counted(records, "attempt")
        );
        // A period relies only on records that were replayed. The ledger has digests of its other readings.
        if is_period { audit.found.not_proved.push(text) } else { audit.found.gaps.push(text) }
    }
    Ok(())
}

fn lacks_tape(audit: &mut Audit, path: &str) -> Result<bool> {
    let record: StepRecord = parse(path, &audit.member(path)?)?;
    Ok(matches!(record.recording, Some(Recording::Missing { .. })))
}
