//! One HTTP request. The host's name is looked up once, so that the request goes to the very address that was checked.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use ::http::header::HOST;
use ::http::uri::{Authority, Scheme};
use ::http::{HeaderValue, Request, Response, Uri};
use futures::stream;
use http_body_util::{BodyExt as _, StreamBody};
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use rustls::ClientConfig;
use rustls::pki_types::ServerName;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use wasmtime_wasi_http::{Error, WasiBody};

/// How long each part may take.
#[derive(Clone, Copy)]
pub(super) struct Waits {
    /// To look up the host, and again to connect and to agree on TLS.
    pub(super) connect: Duration,
    pub(super) first_byte: Duration,
    pub(super) between_bytes: Duration,
}

/// The connection, which has to go on while the answer is read.
pub(super) type Connection = Box<dyn Future<Output = Result<(), Error>> + Send>;

/// A connection, whether it is encrypted or not.
pub trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

pub(super) async fn look_up(host: &str, port: u16, wait: Duration) -> Result<Vec<SocketAddr>, Error> {
    let host = host.trim_start_matches('[').trim_end_matches(']');
    match timeout(wait, tokio::net::lookup_host((host, port))).await {
        Err(_) => Err(Error::DnsTimeout),
        Ok(Err(error)) => Err(Error::DnsError { rcode: Some(error.to_string()), info_code: None }),
        Ok(Ok(addresses)) => Ok(addresses.collect()),
    }
}

/// Why TLS failed, in words. WASI's own code for it has no room for them.
fn no_tls(error: std::io::Error) -> Error {
    match error.get_ref().and_then(|error| error.downcast_ref()) {
        Some(error) => Error::InternalError(Some(format!("no TLS: {}", super::tls::explained(error)))),
        None => Error::Tls(error),
    }
}

/// Send a request to the first address that accepts it. `tls` says which certificates to trust.
pub(super) async fn send(
    mut request: Request<WasiBody>,
    addresses: &[SocketAddr],
    waits: Waits,
    tls: Arc<ClientConfig>,
) -> Result<(Response<WasiBody>, Connection), Error> {
    let is_tls = request.uri().scheme() != Some(&Scheme::HTTP);
    let host = request.uri().host().ok_or(Error::HttpRequestUriInvalid)?.to_owned();
    let connecting = async {
        let stream = TcpStream::connect(addresses).await.map_err(Error::Connect)?;
        let stream: Box<dyn Stream> = if is_tls {
            let name = host.trim_start_matches('[').trim_end_matches(']').to_owned();
            let name = ServerName::try_from(name).map_err(Error::InvalidDnsNameError)?;
            Box::new(TlsConnector::from(tls).connect(name, stream).await.map_err(no_tls)?)
        } else {
            Box::new(stream)
        };
        Ok::<_, Error>(http1::handshake(TokioIo::new(stream)).await?)
    };
    let (mut sender, connection) =
        timeout(waits.connect, connecting).await.map_err(|_| Error::ConnectionTimeout)??;
    // Ends when the reader of the answer drops it.
    let connection = wasmtime_wasi::runtime::spawn(connection);

    // Always the granted host, whatever header the guest set: one address may serve many hosts (RFC 9112, 3.2).
    let authority = request.uri().authority().map(Authority::as_str).unwrap_or_default();
    let named = authority.rsplit('@').next().and_then(|host| HeaderValue::from_str(host).ok());
    request.headers_mut().insert(HOST, named.ok_or(Error::HttpRequestUriInvalid)?);
    // Only proxies need scheme and authority here.
    let path = request.uri().path_and_query().map_or("/", |path| path.as_str());
    *request.uri_mut() = path.parse::<Uri>().map_err(|_| Error::HttpRequestUriInvalid)?;
    let response = timeout(waits.first_byte, sender.send_request(request))
        .await
        .map_err(|_| Error::ConnectionReadTimeout)??;
    let response = response.map(|body| {
        let frames = stream::try_unfold(body, move |mut body| async move {
            match timeout(waits.between_bytes, body.frame()).await {
                Err(_) => Err(Error::ConnectionReadTimeout),
                Ok(None) => Ok(None),
                Ok(Some(frame)) => Ok(Some((frame?, body))),
            }
        });
        StreamBody::new(frames).boxed_unsync()
    });
    Ok((response, Box::new(async move { Ok(connection.await?) })))
}
