//! HTTP requests and connections that the host makes itself, to read an inquiry's data and to send notices. The rules
//! are those for plugins: only granted authorities, no reserved address, secrets removed from the answers. No redirect
//! is followed.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::{Request, Response};
use http_body_util::{BodyExt as _, Full};
use inquisitor_journal::Failure;
use rustls::pki_types::ServerName;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use wasmtime_wasi_http::{RequestOptions, WasiBody, WasiHttpHooks as _};

use crate::request::Grants;
use crate::trust::public;
use crate::wasi::gate::Gate;
use crate::wasi::http::{HttpGate, reachable};
pub use crate::wasi::send::Stream;

/// An answer whose body is read piece by piece.
pub struct Answer {
    /// Status and headers.
    pub head: Response<()>,
    body: WasiBody,
    /// Dropping it closes the connection.
    _connection: Box<dyn Future<Output = Result<(), wasmtime_wasi_http::Error>> + Send>,
}

impl Answer {
    /// The next bytes of the body; `None` at its end.
    ///
    /// # Errors
    /// Why the rest cannot be read.
    pub async fn next(&mut self) -> Result<Option<Bytes>, String> {
        while let Some(frame) = self.body.frame().await {
            // Trailers are not used.
            if let Ok(data) = frame.map_err(|error| error.to_string())?.into_data() {
                return Ok(Some(data));
            }
        }
        Ok(None)
    }
}

/// Bytes of a server's first line.
const MAX_GREETING: usize = 64 << 10;

/// When a connection is encrypted.
#[derive(Clone, Copy)]
pub enum Encryption {
    /// Never.
    None,
    /// From its first byte.
    AtOnce,
    /// As soon as the server has sent its first line.
    AfterGreeting,
    /// As soon as the server has agreed to a request for it.
    Asked(&'static AsksForTls),
}

/// How a protocol switches to TLS in a connection that began unencrypted.
pub struct AsksForTls {
    /// What the client sends to ask for TLS.
    pub request: &'static [u8],
    /// The byte with which the server agrees.
    pub agreed: u8,
    /// Advice for the user if the server does not agree.
    pub hint: &'static str,
}

/// Connect to `authority`. If the connection is encrypted, the server's certificate was checked.
///
/// # Errors
/// Why there is none: `capability-denied`, `unavailable` or `failed`.
pub async fn connect(
    grants: Grants,
    authority: &str,
    encryption: Encryption,
    wait: Duration,
) -> Result<Box<dyn Stream>, Failure> {
    let unavailable =
        |error: String| Failure::Unavailable { message: format!("{authority}: {error}"), retry_after: None };
    let (host, port) = authority.rsplit_once(':').unwrap_or((authority, ""));
    let port = port.parse().map_err(|_| unavailable("the port is missing".to_owned()))?;
    let gate = Gate::new(grants);
    let connecting = async {
        let addresses =
            reachable(&gate, "tcp", host, port, wait).await.map_err(|error| match gate.last_denied() {
                Some(asked) => Failure::CapabilityDenied { asked },
                None => unavailable(error.to_string()),
            })?;
        let connected = TcpStream::connect(addresses.as_slice()).await;
        let mut stream = connected.map_err(|error| unavailable(error.to_string()))?;
        match encryption {
            Encryption::None => return Ok::<Box<dyn Stream>, Failure>(Box::new(stream)),
            Encryption::AtOnce => {}
            Encryption::AfterGreeting => {
                let greeting = skip_line(&mut stream);
                greeting.await.map_err(|error| unavailable(error.to_string()))?;
            }
            Encryption::Asked(asks) => {
                let mut answer = [0];
                let asked = async {
                    stream.write_all(asks.request).await?;
                    stream.read_exact(&mut answer).await
                };
                asked.await.map_err(|error| unavailable(error.to_string()))?;
                if answer[0] != asks.agreed {
                    return Err(Failure::Failed { message: format!("{authority}: {}", asks.hint) });
                }
            }
        }
        let trust = gate.trust(host, port).unwrap_or_else(public);
        let name = host.trim_matches(['[', ']']).to_owned();
        let name = ServerName::try_from(name).map_err(|error| unavailable(error.to_string()))?;
        let encrypted = TlsConnector::from(trust).connect(name, stream).await;
        Ok(Box::new(encrypted.map_err(|error| unavailable(error.to_string()))?))
    };
    tokio::time::timeout(wait, connecting)
        .await
        .map_err(|_| unavailable(format!("no connection within {} s", wait.as_secs())))?
}

/// Read the first line of a server, byte by byte: the next ones are not for us.
async fn skip_line(stream: &mut TcpStream) -> std::io::Result<()> {
    for _ in 0..MAX_GREETING {
        if stream.read_u8().await? == b'\n' {
            return Ok(());
        }
    }
    Err(std::io::Error::other("its greeting has no end"))
}

/// Send a request to an authority that the grants allow. `wait` limits each part: to connect, until the first byte,
/// between two bytes.
///
/// # Errors
/// Why there is no answer: `capability-denied` or `unavailable`.
pub async fn send(grants: Grants, request: Request<Bytes>, wait: Duration) -> Result<Answer, Failure> {
    let place = request.uri().authority().map(ToString::to_string).unwrap_or_default();
    let gate = Arc::new(Gate::new(grants));
    let request = request.map(|body| Full::new(body).map_err(|never| match never {}).boxed_unsync());
    let options = RequestOptions {
        connect_timeout: Some(wait),
        first_byte_timeout: Some(wait),
        between_bytes_timeout: Some(wait),
    };
    let sent = HttpGate::of_host(Arc::clone(&gate)).send_request(
        request,
        Some(options),
        Box::new(std::future::ready(Ok(()))),
    );
    let (answer, connection) = Box::into_pin(sent).await.map_err(|error| match gate.last_denied() {
        Some(asked) => Failure::CapabilityDenied { asked },
        None => Failure::Unavailable { message: format!("{place}: {error}"), retry_after: None },
    })?;
    let (head, body) = answer.into_parts();
    Ok(Answer { head: Response::from_parts(head, ()), body, _connection: connection })
}
