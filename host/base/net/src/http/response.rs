//! The response to one of the host's own requests.

use bytes::Bytes;
use http::Response;
use http_body_util::BodyExt as _;

use super::send::Connection;
use crate::http_link::{Body, HttpError};

/// An HTTP response whose body is read in chunks.
pub struct StreamedResponse {
    /// Status and headers.
    pub head: Response<()>,
    body: Body,
    _connection: Connection,
}

impl StreamedResponse {
    pub(crate) fn new(response: Response<Body>, connection: Connection) -> Self {
        let (head, body) = response.into_parts();
        Self { head: Response::from_parts(head, ()), body, _connection: connection }
    }

    /// Reads the start of the body. Stops when at least `bytes` bytes have been read, or when the body ends
    /// or fails.
    pub async fn beginning(&mut self, bytes: usize) -> Vec<u8> {
        let mut body = Vec::new();
        while body.len() < bytes
            && let Ok(Some(next)) = self.next().await
        {
            body.extend_from_slice(&next);
        }
        body
    }

    /// The next bytes of the body, or `None` at its end.
    ///
    /// # Errors
    /// If the rest cannot be read.
    pub async fn next(&mut self) -> Result<Option<Bytes>, HttpError> {
        while let Some(frame) = self.body.frame().await {
            // Skip HTTP trailers, which the host does not use.
            if let Ok(data) = frame?.into_data() {
                return Ok(Some(data));
            }
        }
        Ok(None)
    }
}
