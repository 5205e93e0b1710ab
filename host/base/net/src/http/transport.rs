//! A trait for sending one HTTP request with a size-limited response. With it, a host and the command line
//! can share one implementation of an HTTP-based protocol.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use bytes::Bytes;
use futures::future::BoxFuture;
use http::{Request, Response};
use url::Url;

/// A future that yields the response with its body, or the reason why there was no response.
pub type Exchange<'a> = BoxFuture<'a, Result<Response<Vec<u8>>, String>>;

/// Sends HTTP requests, and follows no redirect.
pub trait Transport: Sync {
    /// Sends a request. Stops reading the response body once it has more than `limit` bytes.
    fn send(&self, to: Destination, request: Request<Bytes>, limit: usize) -> Exchange<'_>;
}

/// The server that a request goes to.
pub struct Destination {
    /// The server's address, as `host:port`.
    pub authority: String,
    /// The server's private certificate authority, in PEM. If set, it is trusted instead of the public
    /// certificate authorities.
    pub certificates: Option<String>,
}

/// The `host:port` of a URL.
pub fn authority(url: &Url) -> String {
    format!("{}:{}", url.host_str().unwrap_or_default(), url.port_or_known_default().unwrap_or_default())
}

/// The value of an `Authorization` header for this login (RFC 7617).
pub fn basic(user: &str, password: &str) -> String {
    format!("Basic {}", BASE64_STANDARD.encode(format!("{user}:{password}")))
}
