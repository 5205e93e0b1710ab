//! The defaults and refusals under which a manifest's text was accepted.

use serde::{Deserialize, Serialize};

/// A bundle holds its manifest, and `inquisitor verify` compiles it again. So a stored text must keep the meaning that it had at its
/// submission, also if a default has changed since then, or if a spelling is now refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum Edition {
    /// The manifests that were submitted in a data format up to 12. Their plans name no edition.
    #[serde(rename = "1")]
    First,
    /// Every new submission.
    #[default]
    #[serde(rename = "2")]
    Current,
}

impl Edition {
    pub(crate) fn first() -> Self {
        Self::First
    }

    #[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
    pub(crate) fn is_first(&self) -> bool {
        *self == Self::First
    }
}
