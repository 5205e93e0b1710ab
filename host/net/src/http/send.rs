//! Sends one HTTP request. The host's name is resolved once, so the request goes to the same address that was checked.

use std::error::Error;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::stream;
use http::header::HOST;
use http::uri::{Authority, Scheme};
use http::{HeaderValue, Request, Response, Uri};
use http_body_util::{BodyExt as _, StreamBody};
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use rustls::ClientConfig;
use rustls::pki_types::ServerName;
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_util::task::AbortOnDropHandle;

use super::error::{Body, HttpError};
use super::redact;
use crate::connect::{Stream, reachable};
use crate::gate::Gate;
use crate::redact::Redactor;
use crate::trust::{explain_tls_error, public};

/// The default port of HTTPS. Secrets are never sent to it without TLS.
const HTTPS: u16 = 443;
/// No part of a request waits longer, whatever the caller asks for.
const MAX_TIMEOUT: Duration = Duration::from_secs(60);

/// The timeouts of a request. `None` means a minute, which is also the maximum.
#[derive(Clone, Copy)]
pub struct Timeouts {
    /// For resolving the name, and again for connecting with TLS.
    pub connect: Option<Duration>,
    /// For the head of the answer.
    pub first_byte: Option<Duration>,
    /// For each part of the body.
    pub between_bytes: Option<Duration>,
}

fn bounded(timeout: Option<Duration>) -> Duration {
    timeout.unwrap_or(MAX_TIMEOUT).min(MAX_TIMEOUT)
}

/// The connection of a request. It must be kept while the answer is read, because dropping it closes the connection.
pub struct Connection(AbortOnDropHandle<hyper::Result<()>>);

impl Connection {
    /// Waits until the connection is closed.
    ///
    /// # Errors
    /// If the connection broke.
    pub async fn closed(self) -> Result<(), HttpError> {
        Ok(self.0.await.map_err(|error| HttpError::Connect(error.into()))??)
    }
}

/// Checks a request against the gate, adds the host's headers, and returns the future that sends it.
///
/// # Errors
/// If no grant allows the request. The gate then has the denial.
pub fn send<B>(
    gate: Arc<Gate>,
    mut request: Request<B>,
    timeouts: Timeouts,
) -> Result<impl Future<Output = Result<(Response<Body>, Connection), HttpError>> + Send, HttpError>
where
    B: hyper::body::Body<Data = Bytes, Error: Into<Box<dyn Error + Send + Sync>>> + Send + 'static,
{
    let uri = request.uri();
    let default = if uri.scheme() == Some(&Scheme::HTTP) { 80 } else { HTTPS };
    let authority = uri.authority().ok_or(HttpError::InvalidUri)?;
    let (host, port) = (authority.host().to_owned(), authority.port_u16().unwrap_or(default));
    if !gate.allows_http(&host, port, default) {
        gate.deny(&format!("http {host}:{port}"));
        return Err(HttpError::Denied);
    }
    let (added, trust) = (gate.headers(&host, port), gate.trust(&host, port));
    let expects_tls = port == HTTPS || trust.is_some();
    if !added.is_empty() && expects_tls && default != HTTPS {
        gate.deny(&format!("http {host}:{port} without TLS, to which secrets would be added"));
        return Err(HttpError::Denied);
    }
    for added in &added {
        redact::add(&mut request, added);
    }
    Ok(async move {
        let addresses = reachable(&gate, "http", &host, port, bounded(timeouts.connect)).await?;
        let tls = (default == HTTPS).then(|| trust.unwrap_or_else(public));
        let (response, connection) = exchange(request, &host, &addresses, timeouts, tls).await?;
        match added.into_iter().map(|added| added.redactor).reduce(Redactor::and) {
            Some(redactor) => Ok((redact::redact(response, redactor)?, connection)),
            None => Ok((response, connection)),
        }
    })
}

/// Sends a request to the first address that accepts a connection.
async fn exchange<B>(
    mut request: Request<B>,
    host: &str,
    addresses: &[SocketAddr],
    timeouts: Timeouts,
    tls: Option<Arc<ClientConfig>>,
) -> Result<(Response<Body>, Connection), HttpError>
where
    B: hyper::body::Body<Data = Bytes, Error: Into<Box<dyn Error + Send + Sync>>> + Send + 'static,
{
    let connecting = async {
        let stream = TcpStream::connect(addresses).await.map_err(HttpError::Connect)?;
        let stream: Box<dyn Stream> = match tls {
            Some(tls) => {
                let name = host.trim_matches(['[', ']']).to_owned();
                let name = ServerName::try_from(name).map_err(HttpError::InvalidName)?;
                Box::new(TlsConnector::from(tls).connect(name, stream).await.map_err(handshake_error)?)
            }
            None => Box::new(stream),
        };
        Ok::<_, HttpError>(http1::handshake(TokioIo::new(stream)).await?)
    };
    let (mut sender, connection) =
        timeout(bounded(timeouts.connect), connecting).await.map_err(|_| HttpError::ConnectTimeout)??;
    let connection = Connection(AbortOnDropHandle::new(tokio::spawn(connection)));

    // Always the granted host, whatever header the guest set: one address may serve many hosts (RFC 9112, 3.2).
    let authority = request.uri().authority().map(Authority::as_str).unwrap_or_default();
    let named = authority.rsplit('@').next().and_then(|host| HeaderValue::from_str(host).ok());
    request.headers_mut().insert(HOST, named.ok_or(HttpError::InvalidUri)?);
    // Only proxies need scheme and authority here.
    let path = request.uri().path_and_query().map_or("/", |path| path.as_str());
    *request.uri_mut() = path.parse::<Uri>().map_err(|_| HttpError::InvalidUri)?;
    let response = timeout(bounded(timeouts.first_byte), sender.send_request(request))
        .await
        .map_err(|_| HttpError::ReadTimeout)??;
    let response = response.map(|body| {
        let frames = stream::try_unfold(body, move |mut body| async move {
            match timeout(bounded(timeouts.between_bytes), body.frame()).await {
                Err(_) => Err(HttpError::ReadTimeout),
                Ok(None) => Ok(None),
                Ok(Some(frame)) => Ok(Some((frame?, body))),
            }
        });
        StreamBody::new(frames).boxed_unsync()
    });
    Ok((response, connection))
}

fn handshake_error(error: std::io::Error) -> HttpError {
    match error.get_ref().and_then(|error| error.downcast_ref()) {
        Some(error) => HttpError::Untrusted(explain_tls_error(error)),
        None => HttpError::Tls(error),
    }
}
