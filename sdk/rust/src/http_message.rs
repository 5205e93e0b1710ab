//! Requests and responses as data.

use std::time::Duration;

use serde::de::DeserializeOwned;

use crate::error::Error;

/// Largest body of an answer in bytes. Larger data belong into the substrate, which is read in batches.
pub const MAX_BODY: usize = 4 << 20;

/// A request, until [`Request::send`] sends it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Request {
    /// `GET`, `POST` and so on.
    pub method: String,
    /// The URL.
    pub url: String,
    /// Names and values.
    pub headers: Vec<(String, String)>,
    /// The body.
    pub body: Vec<u8>,
    /// Time limit for the whole answer.
    pub timeout: Duration,
}

impl Request {
    /// Add a header. For secrets, let the manifest tell the host to add the header.
    #[must_use]
    pub fn header(mut self, name: impl Into<String>, value: impl Into<String>) -> Self {
        self.headers.push((name.into(), value.into()));
        self
    }

    /// Set the body.
    #[must_use]
    pub fn body(mut self, body: impl Into<Vec<u8>>) -> Self {
        self.body = body.into();
        self
    }

    /// Time limit for the whole answer, 10 s by default. An answer that trickles in does not extend it.
    #[must_use]
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = timeout;
        self
    }
}

/// The answer to a request.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Response {
    pub(crate) url: String,
    /// The status code.
    pub status: u16,
    /// Names, in lower case, and values.
    pub headers: Vec<(String, String)>,
    /// The body, at most [`MAX_BODY`] bytes.
    pub body: Vec<u8>,
}

impl Response {
    /// An answer for a server on a test bench.
    pub fn new(status: u16, body: impl Into<Vec<u8>>) -> Self {
        Self { url: String::new(), status, headers: Vec::new(), body: body.into() }
    }

    /// Add a header.
    #[must_use]
    pub fn with_header(mut self, name: impl AsRef<str>, value: impl Into<String>) -> Self {
        self.headers.push((name.as_ref().to_ascii_lowercase(), value.into()));
        self
    }

    /// The first header with this name, ignoring case.
    pub fn header(&self, name: &str) -> Option<&str> {
        let found = self.headers.iter().find(|(header, _)| header.eq_ignore_ascii_case(name));
        found.map(|(_, value)| value.as_str())
    }

    /// The body as text.
    ///
    /// # Errors
    /// If it is not UTF-8.
    pub fn text(&self) -> Result<&str, Error> {
        std::str::from_utf8(&self.body)
            .map_err(|error| Error::failed(format!("{} did not answer with text: {error}", self.url)))
    }

    /// The body, parsed as JSON.
    ///
    /// # Errors
    /// If it is not JSON, or does not fit the type.
    pub fn json<T: DeserializeOwned>(&self) -> Result<T, Error> {
        if (300..400).contains(&self.status)
            && let Some(to) = self.header("location")
        {
            let message =
                format!("{} redirects to {to}, and redirects are not followed: ask there", self.url);
            return Err(Error::failed(message));
        }
        serde_json::from_slice(&self.body).map_err(|error| {
            Error::failed(format!("{} did not answer with the expected JSON: {error}", self.url))
        })
    }
}
