//! What a client has sent to prove who it is.

use crate::error::AppError;
use crate::obstacle::Obstacles;

/// What a client has sent to prove who it is.
pub enum SentCredentials<'a> {
    /// A key, which may not be a good one.
    Key(String),
    /// Something that cannot be taken for one key.
    Unusable(AuthError),
    /// No key.
    NoKey {
        /// The value of the cookie of a browser that has signed in.
        session: Option<&'a str>,
        /// Whether the client addresses the host by a loopback name, and is no page of another site.
        is_of_this_machine: bool,
    },
}

/// The message for a key that is missing, malformed, unknown, revoked or expired. It is the same in all
/// cases, so that it reveals nothing about which keys exist.
pub const NO_GOOD_KEY: &str =
    "send a key that is good here, as `Authorization: Bearer KEY` or `X-Inquisitor-Key: KEY`";

const FOREIGN_SITE: &str = "this host asks for no key and so answers only what is addressed to it by a loopback name and not sent by \
                            another site's page; set API_KEY to open it to others";

/// Why a request is not let in.
#[derive(Debug, PartialEq, Eq)]
pub enum AuthError {
    /// The key is missing or invalid.
    NoGoodKey,
    /// The request has two different keys.
    TwoKeys,
    /// The host asks for no key, and the request may come from a page of another site.
    ForeignSite,
}

impl From<AuthError> for AppError {
    fn from(error: AuthError) -> Self {
        match error {
            AuthError::NoGoodKey => Self::Unauthenticated(NO_GOOD_KEY.to_owned()),
            AuthError::TwoKeys => Self::invalid("the request has two keys that are not the same; send one"),
            AuthError::ForeignSite => Self::forbidden(FOREIGN_SITE, Obstacles::of_open_host(FOREIGN_SITE)),
        }
    }
}
