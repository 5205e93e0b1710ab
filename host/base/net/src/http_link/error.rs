//! Why an HTTP request failed. The variants are error codes of `wasi:http`, so the sandbox can pass them on to a plugin.

use std::io;

use bytes::Bytes;
use http_body_util::combinators::UnsyncBoxBody;
use rustls::pki_types::InvalidDnsNameError;

use crate::lookup::LookupError;

/// The body of an HTTP response.
pub type Body = UnsyncBoxBody<Bytes, HttpError>;

/// The reason why a response did not arrive or was cut short.
#[derive(Debug, thiserror::Error)]
pub enum HttpError {
    /// The URI has no valid host.
    #[error("invalid HTTP request URI")]
    InvalidUri,
    /// No grant allows the request.
    #[error("HTTP request denied")]
    Denied,
    /// The server's name did not resolve to any allowed address.
    #[error(transparent)]
    Lookup(#[from] LookupError),
    /// No address accepted the connection.
    #[error("connection error: {0}")]
    Connect(io::Error),
    /// The server cannot be reached through the proxy.
    #[error("{0}")]
    Proxy(String),
    /// Connecting took too long.
    #[error("connection timeout")]
    ConnectTimeout,
    /// The server's name is not valid for TLS, so no certificate can match it.
    #[error("invalid DNS name: {0}")]
    InvalidName(InvalidDnsNameError),
    /// The connection broke during the TLS handshake.
    #[error("TLS error: {0}")]
    Tls(io::Error),
    /// The TLS handshake was rejected. The message includes advice for the user.
    #[error("internal error: no TLS: {0}")]
    Untrusted(String),
    /// The server was silent for too long.
    #[error("connection read timeout")]
    ReadTimeout,
    /// The response uses a compression that would hide secrets from redaction.
    #[error("unsupported HTTP response content coding: {0:?}")]
    ContentCoding(String),
    /// The body cannot be unpacked.
    #[error("the compressed answer is damaged or incomplete")]
    DamagedBody,
    /// The request's body cannot be kept for a second try after the server's challenge.
    #[error("a request with a login needs a whole body of at most {0} bytes")]
    RequestBody(usize),
    /// The exchange violated the HTTP protocol, or was cut off.
    #[error("hyper error: {0}")]
    Protocol(#[from] hyper::Error),
}
