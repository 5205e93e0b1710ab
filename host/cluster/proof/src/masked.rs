//! The members of a bundle that differ from what the host has stored, because the export keeps secrets out of them.

use crate::layout::{MANIFEST, PLAN};

/// The list of those members, with one path on each line.
pub(crate) const MASKED: &str = "masked.txt";

/// Whether a member is the manifest or one of the plans.
pub(crate) fn is_question(path: &str) -> bool {
    path == MANIFEST || path == PLAN || path.starts_with("plans/")
}
