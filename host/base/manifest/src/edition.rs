//! The defaults and refusals under which a manifest's text was accepted.

/// A bundle holds its manifest, and `inquisitor verify` compiles it again. So a stored text must keep the meaning that it had at its
/// submission, also if a default has changed since then, or if a spelling is now refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Edition {
    /// The manifests that were submitted in a data format up to 12.
    First,
    /// Every new submission.
    #[default]
    Current,
}
