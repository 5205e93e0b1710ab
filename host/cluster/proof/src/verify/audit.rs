//! The state of a verification. It gives access to the members of a bundle, tracks which of them a check has
//! used, and collects the results.

use std::collections::BTreeSet;

use bytes::Bytes;
use inquisitor_ledger::Hash;
use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_values::json::Json;

use super::verification::{Difference, Outcome, Verification};
use crate::archive::Bundle;

/// The maximum number of differences that are listed. Later differences are mostly consequences of the first.
const MAX_DIFFERENCES: usize = 20;

/// The result of a check. An `Err` is a difference so severe that verification cannot continue.
pub(super) type Result<T> = std::result::Result<T, Difference>;

pub(super) struct Audit {
    /// The auditor's keys of sites, until the seals have been checked against them.
    pub(super) site_keys: Vec<inquisitor_ledger::VerifierKey>,
    bundle: Bundle,
    /// The paths of the members that a check has requested so far.
    used: BTreeSet<String>,
    /// The paths of the members that need not have the digests which the ledger gives for them.
    pub(super) masked: BTreeSet<String>,
    pub(super) found: Verification,
}

impl Audit {
    pub(super) fn new(bundle: Bundle) -> Self {
        Self {
            site_keys: Vec::new(),
            bundle,
            used: BTreeSet::new(),
            masked: BTreeSet::new(),
            found: Verification::default(),
        }
    }

    pub(super) fn members(&self) -> impl Iterator<Item = (&String, &Bytes)> {
        self.bundle.members.iter()
    }

    pub(super) fn has(&self, path: &str) -> bool {
        self.bundle.members.contains_key(path)
    }

    pub(super) fn member(&mut self, path: &str) -> Result<Bytes> {
        self.used.insert(path.to_owned());
        self.bundle.members.get(path).cloned().ok_or_else(|| Difference::new(path, "it is missing"))
    }

    pub(super) fn text(&mut self, path: &str) -> Result<String> {
        String::from_utf8(self.member(path)?.into()).map_err(|_| Difference::new(path, "it is not text"))
    }

    /// Returns the member at `path`, and checks that it has the SHA-256 `digest`. `named_by` is the member
    /// that states this digest. On a mismatch, records a difference and lets the checks continue.
    pub(super) fn pinned(&mut self, path: &str, digest: &str, named_by: &str) -> Result<Bytes> {
        // If the path contains the digest, hash the member only on its first use. Every reference to such a
        // path expects the same digest, and these members may be large and referenced often.
        let is_checked = path.contains(digest) && digest.len() == 64 && self.used.contains(path);
        let bytes = self.member(path)?;
        if !is_checked && !self.masked.contains(path) && Hash::digest(&bytes).to_string() != digest {
            self.differs(path, format!("it does not have the SHA-256 that {named_by} gives for it"));
        }
        Ok(bytes)
    }

    /// Like [`Self::pinned`], for a member that an export may leave out.
    pub(super) fn pinned_if_there(&mut self, path: &str, digest: &str, named_by: &str) -> Option<Bytes> {
        self.pinned(path, digest, named_by).ok()
    }

    /// Records that the bundle's file `member` failed a check. Only the first failure of each file is kept.
    pub(super) fn differs(&mut self, member: &str, message: impl std::fmt::Display) {
        let differences = &mut self.found.differences;
        if differences.len() < MAX_DIFFERENCES && differences.iter().all(|known| known.member != member) {
            differences.push(Difference::new(member, message));
        }
    }

    /// Records the reason why this machine cannot continue the verification.
    pub(super) fn give_up(&mut self, why: String) {
        self.found.gaps.push(why);
        // Mark all members as used, so that a member is not reported as unreferenced merely because the
        // checks stopped early.
        self.used.extend(self.bundle.members.keys().cloned());
    }

    /// Ends the audit and returns its result. `checked` is `Ok` if all checks ran, or holds the difference
    /// that stopped them.
    pub(super) fn finish(mut self, checked: Result<()>) -> Verification {
        match checked {
            Err(Difference { member, message }) => self.differs(&member, message),
            Ok(()) => {
                let strays: Vec<String> =
                    self.bundle.members.keys().filter(|path| !self.used.contains(*path)).cloned().collect();
                strays.iter().for_each(|path| self.differs(path, "nothing in the ledger leads to it"));
            }
        }
        let found = self.found;
        match (found.differences.is_empty(), found.gaps.is_empty()) {
            (true, true) => Verification { outcome: Outcome::Agrees, ..found },
            (true, false) => Verification { outcome: Outcome::Incomplete, ..found },
            (false, _) => Verification {
                outcome: Outcome::Differs,
                proved: Vec::new(),
                not_proved: Vec::new(),
                ..found
            },
        }
    }
}

/// Parses the JSON of a member.
pub(super) fn parse<T: Json>(path: &str, bytes: &[u8]) -> Result<T> {
    T::from_json(bytes).map_err(|error| unreadable(path, error))
}

pub(super) fn unreadable(path: &str, error: impl std::fmt::Display) -> Difference {
    Difference::new(path, format!("it cannot be read: {error}"))
}

/// Runs slow work on a blocking thread. The input is untrusted, so a panic is reported as a difference in
/// `path` and does not end the program.
pub(super) async fn compute<T: Send + 'static>(
    path: &str,
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T> {
    spawn_blocking(work).await.map_err(|error| unreadable(path, error))
}
