//! Why a plugin could not be pulled or published.

pub(crate) type Result<T> = std::result::Result<T, Error>;

/// An error of a registry operation. Each message states what happened and what to do about it.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A reference, a key or Docker's configuration is malformed.
    #[error("{0}")]
    Invalid(String),
    /// The registry does not have the requested artifact.
    #[error("the registry has no {0}")]
    Missing(String),
    /// The registry cannot be reached, or refuses.
    #[error("{0}")]
    Registry(String),
    /// The content is not a plugin, or does not match its digest.
    #[error("{0}")]
    Content(String),
}
