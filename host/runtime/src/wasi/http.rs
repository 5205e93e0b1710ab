//! `wasi:http`: requests to granted authorities, with bounds on time and size, and a digest of each answer for the record.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use ::http::uri::Scheme;
use ::http::{Request, Response};
use http_body_util::{BodyExt, Limited};
use sha2::{Digest, Sha256};
use wasmtime_wasi_http::{Error, RequestOptions, WasiBody, WasiHttpCtxView, WasiHttpHooks, WasiHttpView};

use super::gate::Gate;
use super::send::{self, Waits};
use super::sockets::refuse_reserved;
use super::struck;
use crate::guest::Guest;
use crate::recorder::{NetworkAnswers, push_answer};
use crate::strike::Secrets;
use crate::trust::public;

/// The longest that each part of a request may wait: to connect, for the first byte, between two bytes. The call's own
/// wall time may end it earlier.
const MAX_WAIT: Duration = Duration::from_secs(60);

/// The default port of HTTPS. Secrets are never sent to it without TLS.
const HTTPS: u16 = 443;

/// Bytes of one answer's body to a guest. It is streamed: what the guest has not read yet is not in the host's memory.
const MAX_BODY: usize = 64 << 20;

/// Bytes of a request's body that are taken from the guest at once.
const CHUNK: usize = 64 << 10;

impl WasiHttpView for Guest {
    fn http(&mut self) -> WasiHttpCtxView<'_> {
        WasiHttpCtxView { hooks: &mut self.wasi.http_gate, table: &mut self.table, ctx: &mut self.wasi.http }
    }
}

/// The gate, in the form in which wasmtime's HTTP calls it.
pub(crate) struct HttpGate {
    gate: Arc<Gate>,
    answers: NetworkAnswers,
    max_body: usize,
}

impl HttpGate {
    pub(crate) fn new(gate: Arc<Gate>, answers: NetworkAnswers) -> Self {
        Self { gate, answers, max_body: MAX_BODY }
    }

    /// For requests of the host itself, which counts the bytes that it reads.
    pub(crate) fn of_host(gate: Arc<Gate>) -> Self {
        Self { gate, answers: NetworkAnswers::default(), max_body: usize::MAX }
    }
}

/// The answer to a request, and the connection that goes on beside it.
type Sent = Box<
    dyn Future<
            Output = Result<(Response<WasiBody>, Box<dyn Future<Output = Result<(), Error>> + Send>), Error>,
        > + Send,
>;

impl WasiHttpHooks for HttpGate {
    fn send_request(
        &mut self,
        mut request: Request<WasiBody>,
        options: Option<RequestOptions>,
        _sent: Box<dyn Future<Output = Result<(), Error>> + Send>,
    ) -> Sent {
        let uri = request.uri();
        let default = if uri.scheme() == Some(&Scheme::HTTP) { 80 } else { HTTPS };
        let Some(authority) = uri.authority() else {
            return Box::new(async { Err(Error::HttpRequestUriInvalid) });
        };
        let port = authority.port_u16().unwrap_or(default);
        if !self.gate.allows_http(authority.host(), port, default) {
            self.gate.deny(&format!("http {}:{port}", authority.host()));
            return Box::new(async { Err(Error::HttpRequestDenied) });
        }
        let added = self.gate.headers(authority.host(), port);
        let trust = self.gate.trust(authority.host(), port);
        let is_for_tls = port == HTTPS || trust.is_some();
        if !added.is_empty() && is_for_tls && default != HTTPS {
            self.gate.deny(&format!(
                "http {}:{port} without TLS, to which secrets would be added",
                authority.host()
            ));
            return Box::new(async { Err(Error::HttpRequestDenied) });
        }
        // The record has only digests of the answers: they tell whether two runs saw the same, but cannot be replayed.
        self.gate.reach_out();
        let options = options.unwrap_or_default();
        let bounded = |wait: Option<Duration>| wait.unwrap_or(MAX_WAIT).min(MAX_WAIT);
        let waits = Waits {
            connect: bounded(options.connect_timeout),
            first_byte: bounded(options.first_byte_timeout),
            between_bytes: bounded(options.between_bytes_timeout),
        };
        let host = authority.host().to_owned();
        let tls = trust.unwrap_or_else(public);
        for added in &added {
            struck::add(&mut request, added);
        }
        let gate = Arc::clone(&self.gate);
        let (answers, max_body) = (Arc::clone(&self.answers), self.max_body);
        Box::new(async move {
            let addresses = reachable(&gate, "http", &host, port, waits.connect).await?;
            let (mut response, connection) = send::send(request, &addresses, waits, tls).await?;
            if let Some(secrets) = added.into_iter().map(|added| added.secrets).reduce(Secrets::and) {
                response = struck::strike(response, secrets)?;
            }
            Ok((bound_and_digest(response, answers, max_body), connection))
        })
    }

    fn p2_outgoing_body_chunk_size(&mut self) -> usize {
        CHUNK
    }
}

/// The addresses of a host that may be connected to.
pub(crate) async fn reachable(
    gate: &Gate,
    protocol: &str,
    host: &str,
    port: u16,
    wait: Duration,
) -> Result<Vec<SocketAddr>, Error> {
    let mut addresses = send::look_up(host, port, wait).await?;
    let mut refused = None;
    addresses.retain(|address| {
        let why = gate.refusal(*address);
        refused = refused.or(why.map(|why| (*address, why)));
        why.is_none()
    });
    if let (true, Some((address, why))) = (addresses.is_empty(), refused) {
        refuse_reserved(gate, protocol, &format!("{host}:{port} at {}", address.ip()), why);
        return Err(Error::DestinationIpProhibited);
    }
    Ok(addresses)
}

fn bound_and_digest(
    response: Response<WasiBody>,
    answers: NetworkAnswers,
    max_body: usize,
) -> Response<WasiBody> {
    let mut digest = Answer { hash: Sha256::new(), answers };
    digest.hash.update(response.status().as_u16().to_le_bytes());
    response.map(|body| {
        let bounded = Limited::new(body, max_body).map_err(move |error| match error.downcast::<Error>() {
            Ok(error) => *error,
            Err(_) => Error::HttpResponseBodySize(Some(max_body as u64)),
        });
        let digested = bounded.map_frame(move |frame| {
            if let Some(data) = frame.data_ref() {
                digest.hash.update(data);
            }
            frame
        });
        digested.boxed_unsync()
    })
}

/// The digest of an answer's status and of as much of its body as the guest read; recorded when this is dropped.
/// Headers are left out, because the date differs in every answer.
struct Answer {
    hash: Sha256,
    answers: NetworkAnswers,
}

impl Drop for Answer {
    fn drop(&mut self) {
        push_answer(&self.answers, hex::encode(std::mem::take(&mut self.hash).finalize()));
    }
}
