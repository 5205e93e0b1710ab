//! The credentials that a client has sent.

use crate::error::AppError;
use crate::obstacle::Obstacles;

/// The credentials that a client has sent.
pub enum SentCredentials<'a> {
    /// A key, which has not been verified yet.
    Key(String),
    /// Credentials that cannot be interpreted as a single key.
    Unusable(AuthError),
    /// No key.
    NoKey {
        /// The value of the session cookie, if a signed-in browser sent one.
        session: Option<&'a str>,
        /// Whether the request is local: the client addresses the host by a loopback name, and the request
        /// does not come from another site's page.
        is_of_this_machine: bool,
    },
}

/// The message for a key that is missing, malformed, unknown, revoked or expired. It is the same in all
/// cases, so that it reveals nothing about which keys exist.
pub const NO_GOOD_KEY: &str =
    "send a key that is good here, as `Authorization: Bearer KEY` or `X-Inquisitor-Key: KEY`";

const FOREIGN_SITE: &str = "this host asks for no key and so answers only what is addressed to it by a loopback name and not sent by \
                            another site's page; set API_KEY to open it to others";

/// Why authentication failed.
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
