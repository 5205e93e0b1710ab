//! Hands out the members of a bundle, notes which of them something vouches for, and collects what was found.

use std::collections::BTreeSet;

use bytes::Bytes;
use inquisitor_ledger::Hash;
use inquisitor_resources::blocking::spawn_blocking;
use serde::de::DeserializeOwned;

use super::verification::{Difference, Outcome, Verification};
use crate::archive::Bundle;

/// The most differences that are listed. Later ones mostly follow from the first.
const MAX_DIFFERENCES: usize = 20;

/// An error is a difference after which nothing more can be checked.
pub(super) type Result<T> = std::result::Result<T, Difference>;

pub(super) struct Audit {
    bundle: Bundle,
    /// The members that were asked for.
    used: BTreeSet<String>,
    pub(super) found: Verification,
}

impl Audit {
    pub(super) fn new(bundle: Bundle) -> Self {
        Self { bundle, used: BTreeSet::new(), found: Verification::default() }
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

    /// A member whose digest stands in the member `named_by`. If it has another, that is noted, and the checks go on.
    pub(super) fn pinned(&mut self, path: &str, digest: &str, named_by: &str) -> Result<Bytes> {
        // A path with the digest in it cannot be named with two, and such members may be large and named often.
        let is_checked = path.contains(digest) && digest.len() == 64 && self.used.contains(path);
        let bytes = self.member(path)?;
        if !is_checked && Hash::digest(&bytes).to_string() != digest {
            self.differs(path, format!("it does not have the SHA-256 that {named_by} gives for it"));
        }
        Ok(bytes)
    }

    /// Like [`Self::pinned`], for a member that an export may leave out.
    pub(super) fn pinned_if_there(&mut self, path: &str, digest: &str, named_by: &str) -> Option<Bytes> {
        self.pinned(path, digest, named_by).ok()
    }

    /// Notes a difference, unless this member has one already.
    pub(super) fn differs(&mut self, member: &str, message: impl std::fmt::Display) {
        let differences = &mut self.found.differences;
        if differences.len() < MAX_DIFFERENCES && differences.iter().all(|known| known.member != member) {
            differences.push(Difference::new(member, message));
        }
    }

    /// Notes why this machine can check nothing more.
    pub(super) fn give_up(&mut self, why: String) {
        self.found.gaps.push(why);
        // Nothing has asked for the other members yet, which is no fault of theirs.
        self.used.extend(self.bundle.members.keys().cloned());
    }

    /// Ends the audit. `checked` says whether all checks were made.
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
pub(super) fn parse<T: DeserializeOwned>(path: &str, bytes: &[u8]) -> Result<T> {
    serde_json::from_slice(bytes).map_err(|error| unreadable(path, error))
}

pub(super) fn unreadable(path: &str, error: impl std::fmt::Display) -> Difference {
    Difference::new(path, format!("it cannot be read: {error}"))
}

/// Runs work that may take long. Its input is from a stranger, so a panic is a difference of `path` and not the end.
pub(super) async fn compute<T: Send + 'static>(
    path: &str,
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T> {
    spawn_blocking(work).await.map_err(|error| unreadable(path, error))
}
