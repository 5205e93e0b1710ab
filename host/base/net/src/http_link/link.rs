//! One HTTP/1.1 connection.

use std::error::Error;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::{Request, Response};
use hyper::body::Incoming;
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use rustls::ClientConfig;
use rustls::pki_types::ServerName;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_util::task::AbortOnDropHandle;

use super::error::HttpError;
use super::way::Way;
use crate::stream::Stream;
use crate::trust::explain_tls_error;

/// The body of a request.
pub trait RequestBody:
    hyper::body::Body<Data = Bytes, Error: Into<Box<dyn Error + Send + Sync>>> + Send + 'static
{
}

impl<B: hyper::body::Body<Data = Bytes, Error: Into<Box<dyn Error + Send + Sync>>> + Send + 'static>
    RequestBody for B
{
}

/// The host, port and scheme that identify a server in a URL.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct Origin {
    pub(crate) host: String,
    pub(crate) port: u16,
    pub(crate) has_tls: bool,
}

/// A connection, which is closed when its task is dropped.
pub(crate) struct Link<B> {
    pub(crate) address: SocketAddr,
    pub(crate) task: AbortOnDropHandle<hyper::Result<()>>,
    sender: http1::SendRequest<B>,
}

impl<B: RequestBody> Link<B> {
    /// Connects to a server.
    pub(crate) async fn open(
        host: &str,
        way: &Way,
        tls: Option<Arc<ClientConfig>>,
    ) -> Result<Self, HttpError> {
        let stream = way.connect().await?;
        let address = stream.peer_addr().map_err(HttpError::Connect)?;
        let stream: Box<dyn Stream> = match tls {
            Some(tls) => {
                let name = host.trim_matches(['[', ']']).to_owned();
                let name = ServerName::try_from(name).map_err(HttpError::InvalidName)?;
                Box::new(TlsConnector::from(tls).connect(name, stream).await.map_err(handshake_error)?)
            }
            None => Box::new(stream),
        };
        let (sender, connection) = http1::Builder::new()
            // Small servers print debug output among their headers, or put a space before the colon.
            .ignore_invalid_headers_in_responses(true)
            .allow_spaces_after_header_name_in_responses(true)
            .handshake(TokioIo::new(stream))
            .await?;
        Ok(Self { address, task: AbortOnDropHandle::new(tokio::spawn(connection)), sender })
    }

    pub(crate) fn is_open(&self) -> bool {
        !self.sender.is_closed()
    }

    /// Sends a request, and waits up to `patience` for the head of the response.
    pub(crate) async fn ask(
        &mut self,
        request: Request<B>,
        patience: Duration,
    ) -> Result<Response<Incoming>, HttpError> {
        Ok(timeout(patience, self.sender.send_request(request))
            .await
            .map_err(|_| HttpError::ReadTimeout)??)
    }
}

fn handshake_error(error: std::io::Error) -> HttpError {
    match error.get_ref().and_then(|error| error.downcast_ref()) {
        Some(error) => HttpError::Untrusted(explain_tls_error(error)),
        None => HttpError::Tls(error),
    }
}
