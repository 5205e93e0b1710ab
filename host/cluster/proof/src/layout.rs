//! Defines the path of each member (file) within a bundle.

use inquisitor_journal::recording::Recording;
use inquisitor_journal::{Attached, BASIS, StepRecord, StepResult};
use inquisitor_values::InquiryId;

/// The first line of [`CONTENTS`]. It contains spaces, so that the signed file cannot be mistaken for a
/// signed ledger checkpoint.
pub(crate) const HEADER: &str = "inquisitor bundle 1";

/// A signed note with the SHA-256 of every other member.
pub(crate) const CONTENTS: &str = "contents.txt";
pub(crate) const README: &str = "README.txt";
/// The public keys that verify the bundle's signatures, one on each line.
pub(crate) const SIGNERS: &str = "signers.txt";
pub(crate) const CHECKPOINT: &str = "checkpoint.txt";
/// The response of a time-stamping authority, which contains the time stamp for [`CHECKPOINT`].
pub(crate) const STAMP: &str = "checkpoint.tsr";
pub(crate) const MANIFEST: &str = "manifest.yaml";
pub(crate) const PLAN: &str = "plan.json";
pub(crate) const FINDING: &str = "finding.json";
/// What the signer states about the finding of a range, in the form of the ledger's entry for a period.
pub(crate) const RANGE: &str = "range.json";
/// The readings that the final finding of a watch has judged.
pub(crate) const SERIES: &str = "readings/series";
/// The signatures of the sites that took the readings of a period.
pub(crate) const SEALS: &str = "seals.json";
/// The SHA-256 of the PDF that carries the bundle, with its page of signatures and without the bundle.
pub(crate) const SIGNED_COPY: &str = "signed-copy.sha256";
/// The folder of the report in a bundle that proves only the signatures on that report.
pub(crate) const SIGNED_REPORT: &str = "signed/";

/// The maximum length of a user-chosen name, in characters.
const MAX_NAME: usize = 100;

/// Parses the ledger index from the path of an entry. Returns `None` for any other path.
pub(crate) fn entry_index(path: &str) -> Option<u64> {
    path.strip_prefix("ledger/")?.strip_suffix(".json")?.parse().ok().filter(|index| entry(*index) == path)
}

pub(crate) fn entry(index: u64) -> String {
    format!("ledger/{index}.json")
}

pub(crate) fn proof(index: u64) -> String {
    format!("ledger/{index}.tlog-proof")
}

/// Returns the path of the per-round entries that a `rounds-recorded` entry summarizes.
pub(crate) fn rounds(index: u64) -> String {
    format!("ledger/{index}.rounds.jsonl")
}

/// Returns the path of an artifact. An artifact is either a report or the finding's basis ([`BASIS`]), which
/// lists the inputs from which the finding was computed.
pub(crate) fn artifact(name: &str) -> String {
    if name == BASIS { name.to_owned() } else { format!("reports/{}", plain(name)) }
}

pub(crate) fn signed_report(name: &str) -> String {
    format!("{SIGNED_REPORT}{}", plain(name))
}

pub(crate) fn plugin(digest: &str) -> String {
    format!("plugins/{digest}.wasm")
}

pub(crate) fn input(sha256: &str, path: &str) -> String {
    format!("inputs/{sha256}/{}", plain(inquisitor_manifest::pattern::name_of(path)))
}

/// An attempt at a step. Attempts sort by step, and then in the order in which they were made.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, serde::Deserialize)]
pub(crate) struct Attempt {
    /// The index of the step in the plan.
    pub(crate) step: usize,
    pub(crate) round: u32,
    pub(crate) attempt: u32,
}

impl Attempt {
    /// Returns the path of the attempt's record.
    pub(crate) fn path(self) -> String {
        format!("steps/{}/round-{}-attempt-{}.json", self.step, self.round, self.attempt)
    }

    pub(crate) fn at(path: &str) -> Option<Self> {
        let (step, rest) = path.strip_prefix("steps/")?.strip_suffix(".json")?.split_once("/round-")?;
        let (round, attempt) = rest.split_once("-attempt-")?;
        let found =
            Self { step: step.parse().ok()?, round: round.parse().ok()?, attempt: attempt.parse().ok()? };
        (found.path() == path).then_some(found)
    }
}

/// Returns the path for the plan of an inquiry that was replaced during the period.
pub(crate) fn earlier_plan(inquiry: &InquiryId) -> String {
    format!("plans/{inquiry}.json")
}

/// Returns the path for the readings of an attempt or of a period.
pub(crate) fn readings(digest: &str) -> String {
    format!("readings/{digest}")
}

/// Returns the path and the digest of each blob of a step record that a bundle includes unchanged. The
/// instrument's saved state is not included, because it was not searched for secrets.
pub(crate) fn blobs(record: &StepRecord) -> Vec<(String, &str)> {
    let mut blobs = Vec::new();
    for digest in record.results().filter_map(StepResult::blob) {
        blobs.push((readings(digest), digest.as_str()));
    }
    if let Some(Attached::Blob(digest)) = &record.logs {
        blobs.push((format!("logs/{digest}.json"), digest));
    }
    if let Some(Recording::Kept { tape: stored, .. }) = &record.recording {
        blobs.extend(stored.blob().map(|digest| (tape(digest), digest.as_str())));
    }
    blobs
}

pub(crate) fn tape(digest: &str) -> String {
    format!("tapes/{digest}.zst")
}

/// Returns a file name that is safe to unpack anywhere. A long name keeps its end, which has the extension.
fn plain(name: &str) -> String {
    let end = name.chars().skip(name.chars().count().saturating_sub(MAX_NAME));
    let end: String =
        end.map(|one| if one.is_ascii_alphanumeric() || "-.".contains(one) { one } else { '_' }).collect();
    if end.is_empty() || end.starts_with(['.', '-']) { format!("_{end}") } else { end }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_of_a_file_cannot_lead_out_of_its_folder() {
        assert_eq!(input("ab", "../Kühl raum/logger 1.csv"), "inputs/ab/logger_1.csv");
        assert_eq!(input("ab", "a/.."), "inputs/ab/_..");
        assert_eq!(artifact("../x\n"), "reports/_.._x_");
    }

    #[test]
    fn an_attempt_has_one_path() {
        let attempt = Attempt { step: 2, round: 0, attempt: 1 };
        assert_eq!(Attempt::at(&attempt.path()), Some(attempt));
        assert_eq!(Attempt::at("steps/02/round-0-attempt-1.json"), None);
    }
}
