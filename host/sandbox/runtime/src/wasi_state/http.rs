//! Implements `wasi:http`. It passes a guest's requests to the guarded HTTP client, and limits the size of
//! each response.

use std::sync::Arc;

use ::http::{Request, Response};
use bytes::Bytes;
use http_body_util::{BodyExt, Full, Limited};
use inquisitor_net::conversation::{Data, Exchange, Tap};
use inquisitor_net::http::{Body, HttpError, Timeouts, send, unpacked};
use inquisitor_net::{Gate, LookupError};
use wasmtime_wasi_http::{Error, RequestOptions, WasiBody, WasiHttpHooks};

/// The maximum size of a response body for a guest. The body is streamed, so the part that the guest has not
/// read yet is not in the host's memory.
const MAX_BODY: usize = 64 << 20;

/// The maximum number of bytes of a request body that the guest can write at once.
const CHUNK: usize = 64 << 10;

/// Adapts the network [`Gate`] to the interface that wasmtime's HTTP implementation calls.
pub(crate) struct HttpGate {
    gate: Arc<Gate>,
    /// Whether the running call has made a request.
    pub(super) has_sent: bool,
}

impl HttpGate {
    pub(crate) fn new(gate: Arc<Gate>) -> Self {
        Self { gate, has_sent: false }
    }
}

/// The response to a request, and the future that drives its connection.
type Sent = Box<
    dyn Future<
            Output = Result<(Response<WasiBody>, Box<dyn Future<Output = Result<(), Error>> + Send>), Error>,
        > + Send,
>;

impl WasiHttpHooks for HttpGate {
    fn send_request(
        &mut self,
        request: Request<WasiBody>,
        options: Option<RequestOptions>,
        _sent: Box<dyn Future<Output = Result<(), Error>> + Send>,
    ) -> Sent {
        self.has_sent = true;
        let RequestOptions { connect_timeout, first_byte_timeout, between_bytes_timeout } =
            options.unwrap_or_default();
        let timeouts = Timeouts {
            connect: connect_timeout,
            first_byte: first_byte_timeout,
            between_bytes: between_bytes_timeout,
        };
        if let Some(tap) = self.gate.grants().tap.clone() {
            let answer = tapped(tap, Arc::clone(&self.gate), request, timeouts);
            return Box::new(async move {
                Ok((answer.await?, Box::new(async { Ok(()) }) as Box<dyn Future<Output = _> + Send>))
            });
        }
        let accepted = request.headers().get(::http::header::ACCEPT_ENCODING);
        let unpacks_itself = accepted.is_some_and(|codings| codings != "identity");
        let sending = send(Arc::clone(&self.gate), request, timeouts);
        Box::new(async move {
            let (response, connection) = sending.map_err(error_code)?.await.map_err(error_code)?;
            let response = if unpacks_itself { response } else { unpacked(response).map_err(error_code)? };
            let closed: Box<dyn Future<Output = _> + Send> =
                Box::new(async move { connection.closed().await.map_err(error_code) });
            Ok((response.map(bounded), closed))
        })
    }

    fn p2_outgoing_body_chunk_size(&mut self) -> usize {
        CHUNK
    }
}

/// Records or replays an HTTP request. The request body and the response body are both read completely.
async fn tapped(
    tap: Tap,
    gate: Arc<Gate>,
    request: Request<WasiBody>,
    timeouts: Timeouts,
) -> Result<Response<WasiBody>, Error> {
    let (mut head, body) = request.into_parts();
    let body = body.collect().await?.to_bytes();
    let mut exchange = Exchange {
        request: format!("{} {}", head.method, head.uri),
        send: Data(body.to_vec()),
        ..Exchange::default()
    };
    let response: Response<Bytes> = match tap {
        Tap::Player(player) => {
            let Some(Exchange { status: Some(status), headers, receive, .. }) = player.answer(exchange)
            else {
                return Err(Error::ConnectionRefused);
            };
            let head = headers.into_iter().fold(Response::builder().status(status), |head, (name, value)| {
                head.header(name, value.into_bytes())
            });
            head.body(receive.0.into()).map_err(|error| Error::InternalError(Some(error.to_string())))?
        }
        Tap::Recorder(recorder) => {
            // Ask for an uncompressed body, because a compressed recording could be neither read by people
            // nor searched for secrets.
            head.headers.remove(::http::header::ACCEPT_ENCODING);
            let whole = async {
                let sending =
                    send(gate, Request::from_parts(head, Full::new(body)), timeouts).map_err(error_code)?;
                let (response, _connection) = sending.await.map_err(error_code)?;
                let (head, body) = unpacked(response).map_err(error_code)?.into_parts();
                Ok::<_, Error>(Response::from_parts(head, bounded(body).collect().await?.to_bytes()))
            };
            let response = whole.await;
            if let Ok(response) = &response {
                exchange.headers = response
                    .headers()
                    .iter()
                    .map(|(name, value)| (name.to_string(), String::from_utf8_lossy(value.as_bytes()).into()))
                    .collect();
                (exchange.status, exchange.receive) =
                    (Some(response.status().as_u16()), Data(response.body().to_vec()));
            }
            recorder.exchange(exchange);
            response?
        }
    };
    Ok(response.map(|body| Full::new(body).map_err(|never| match never {}).boxed_unsync()))
}

fn error_code(error: HttpError) -> Error {
    match error {
        HttpError::InvalidUri => Error::HttpRequestUriInvalid,
        HttpError::Denied => Error::HttpRequestDenied,
        HttpError::Lookup(LookupError::Timeout) => Error::DnsTimeout,
        HttpError::Lookup(LookupError::Dns(error)) => {
            Error::DnsError { rcode: Some(error.to_string()), info_code: None }
        }
        HttpError::Lookup(LookupError::Prohibited) => Error::DestinationIpProhibited,
        HttpError::Connect(error) => Error::Connect(error),
        HttpError::Proxy(why) => Error::InternalError(Some(why)),
        HttpError::ConnectTimeout => Error::ConnectionTimeout,
        HttpError::InvalidName(error) => Error::InvalidDnsNameError(error),
        HttpError::Tls(error) => Error::Tls(error),
        // Use an internal error, because WASI's own TLS error codes cannot carry the explanation in `why`.
        HttpError::Untrusted(why) => Error::InternalError(Some(format!("no TLS: {why}"))),
        HttpError::ReadTimeout => Error::ConnectionReadTimeout,
        HttpError::ContentCoding(coding) => Error::HttpResponseContentCoding(Some(coding)),
        HttpError::DamagedBody => Error::InternalError(Some(error.to_string())),
        HttpError::RequestBody(most) => Error::HttpRequestBodySize(Some(most as u64)),
        HttpError::Protocol(error) => Error::Hyper(error),
    }
}

fn bounded(body: Body) -> WasiBody {
    let bounded = Limited::new(body, MAX_BODY).map_err(|error| match error.downcast::<HttpError>() {
        Ok(error) => error_code(*error),
        Err(_) => Error::HttpResponseBodySize(Some(MAX_BODY as u64)),
    });
    bounded.boxed_unsync()
}
