//! A request and its answer, as a handler sees them.

use bytes::Bytes;
use http::StatusCode;

use crate::body::{Body, Outgoing, Payload};
use crate::connection::{MAX_MESSAGE_BYTES, status};
use crate::error::{ErrorKind, PeerError, Refusal};

/// A request of a peer.
#[derive(Debug)]
pub struct Request {
    /// The path of the request, such as `/raft/append`.
    pub path: String,
    /// The request body. Its size is limited to [`crate::Handler::max_body_bytes`] for the path.
    pub body: Body,
}

/// The answer to a request.
#[derive(Debug)]
pub struct Response(Result<Payload, (Refusal, String)>);

impl Response {
    /// Creates a successful response.
    pub fn ok(body: impl Into<Payload>) -> Self {
        Self(Ok(body.into()))
    }

    /// Creates a refusal. The message is for the peer's operator, and is truncated to
    /// [`crate::MAX_MESSAGE_BYTES`].
    pub fn refuse(refusal: Refusal, message: impl Into<String>) -> Self {
        Self(Err((refusal, message.into())))
    }

    pub(crate) fn into_http(self) -> http::Response<Outgoing> {
        let (status, payload) = match self.0 {
            Ok(payload) => (StatusCode::OK, payload),
            Err((refusal, mut message)) => {
                message.truncate(message.floor_char_boundary(MAX_MESSAGE_BYTES));
                (status(refusal), Bytes::from(message).into())
            }
        };
        let mut response = http::Response::new(payload.into_outgoing());
        *response.status_mut() = status;
        response
    }
}

/// Converts an error in reading a request body into the matching refusal.
impl From<PeerError> for Response {
    fn from(error: PeerError) -> Self {
        let refusal = match error.kind() {
            ErrorKind::TooLarge { .. } => Refusal::TooLarge,
            ErrorKind::Invalid(_) => Refusal::Invalid,
            _ => Refusal::Failed,
        };
        Self::refuse(refusal, error.to_string())
    }
}
