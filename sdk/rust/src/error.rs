//! Errors with which a call to an instrument can end.

use std::fmt::Display;
use std::io;
use std::time::Duration;

use crate::reading::InvalidReading;

/// Why an instrument has no result. The variant decides what the host does next.
///
/// `?` converts errors of the standard library and of this crate. For any other error, choose the variant yourself:
/// `.map_err(Error::failed)?`.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// A parameter is wrong. The host shows it underlined in the manifest and does not retry.
    #[error("invalid parameter at `{pointer}`: {message}")]
    InvalidParameters {
        /// JSON Pointer (RFC 6901) into the parameters; empty for the parameters as a whole.
        pointer: String,
        /// What is wrong and what would be right.
        message: String,
    },
    /// Something that the instrument depends on is missing at the moment. The host retries by the manifest's retry policy.
    #[error("unavailable: {message}")]
    Unavailable {
        /// What is missing.
        message: String,
        /// How long to wait before a retry; `None` leaves it to the retry policy.
        retry_after: Option<Duration>,
    },
    /// The instrument cannot give a reading, and a retry will not help.
    #[error("failed: {message}")]
    Failed {
        /// Why.
        message: String,
    },
}

impl Error {
    /// A parameter is wrong. `pointer` is a JSON Pointer such as `/channels/0/gain`; `message` says what is wrong and
    /// what would be right.
    pub fn invalid(pointer: impl Into<String>, message: impl Display) -> Self {
        Self::InvalidParameters { pointer: pointer.into(), message: message.to_string() }
    }

    /// Something is missing at the moment; a retry may find it.
    pub fn unavailable(message: impl Display) -> Self {
        Self::Unavailable { message: message.to_string(), retry_after: None }
    }

    /// The instrument cannot give a result, and a retry will not help.
    pub fn failed(message: impl Display) -> Self {
        Self::Failed { message: message.to_string() }
    }

    /// The message, without the kind of the error.
    pub fn message(&self) -> &str {
        match self {
            Self::InvalidParameters { message, .. }
            | Self::Unavailable { message, .. }
            | Self::Failed { message } => message,
        }
    }

    /// Ask the host to wait this long before it retries. Has no effect on errors other than [`Error::Unavailable`],
    /// because only that one is retried.
    #[must_use]
    pub fn retry_after(mut self, wait: Duration) -> Self {
        if let Self::Unavailable { retry_after, .. } = &mut self {
            *retry_after = Some(wait);
        }
        self
    }
}

impl From<InvalidReading> for Error {
    fn from(error: InvalidReading) -> Self {
        Self::failed(error)
    }
}

impl From<io::Error> for Error {
    /// Only errors of a connection or a time limit are worth a retry.
    fn from(error: io::Error) -> Self {
        use io::ErrorKind::{
            AddrNotAvailable, BrokenPipe, ConnectionAborted, ConnectionRefused, ConnectionReset,
            HostUnreachable, Interrupted, NetworkDown, NetworkUnreachable, NotConnected, TimedOut,
            UnexpectedEof, WouldBlock,
        };
        match error.kind() {
            AddrNotAvailable | BrokenPipe | ConnectionAborted | ConnectionRefused | ConnectionReset
            | HostUnreachable | Interrupted | NetworkDown | NetworkUnreachable | NotConnected | TimedOut
            | UnexpectedEof | WouldBlock => Self::unavailable(error),
            _ => Self::failed(error),
        }
    }
}

/// Errors for which a retry never helps.
macro_rules! failed_from {
    ($($error:ty),* $(,)?) => {$(
        impl From<$error> for Error {
            fn from(error: $error) -> Self {
                Self::failed(error)
            }
        }
    )*};
}

failed_from!(
    std::fmt::Error,
    std::net::AddrParseError,
    std::num::ParseFloatError,
    std::num::ParseIntError,
    std::num::TryFromIntError,
    std::str::ParseBoolError,
    std::str::Utf8Error,
    std::string::FromUtf8Error,
    serde_json::Error,
);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_unavailable_takes_a_wait() {
        let wait = Duration::from_secs(3);
        assert_eq!(
            Error::unavailable("no answer").retry_after(wait),
            Error::Unavailable { message: "no answer".into(), retry_after: Some(wait) }
        );
        assert_eq!(Error::failed("broken").retry_after(wait), Error::failed("broken"));
    }

    #[test]
    fn a_refused_connection_is_worth_another_attempt_and_a_missing_file_is_not() {
        let refused: Error = io::Error::from(io::ErrorKind::ConnectionRefused).into();
        let missing: Error = io::Error::from(io::ErrorKind::NotFound).into();
        assert!(matches!(refused, Error::Unavailable { .. }), "{refused}");
        assert!(matches!(missing, Error::Failed { .. }), "{missing}");
    }
}
