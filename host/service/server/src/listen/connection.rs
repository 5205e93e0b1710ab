//! Serves one HTTP/1.1 or HTTP/2 connection, and enforces its time and size limits.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::response::{IntoResponse as _, Response};
use bytes::Bytes;
use http::{Request, StatusCode};
use hyper::body::{Body as HttpBody, Frame, Incoming, SizeHint};
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::server::conn::auto::Builder;
use inquisitor_resources::shares::Share;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::watch;
use tower::ServiceExt as _;

use super::activity::{Activity, UnderWay, Watch};
use super::sender;
use super::slots::{Bounds, OpenConnection};

/// The maximum size of a request's headers, in bytes.
const MAX_HEADER_BYTES: usize = 64 << 10;
/// The maximum number of concurrent requests on one HTTP/2 connection.
const MAX_STREAMS: u32 = 128;
/// The maximum number of HTTP/2 requests that a client may open and reset before the host has accepted them.
const MAX_RESETS: usize = 20;
/// The interval at which a silent HTTP/2 client is pinged, and the time that it has to answer.
const PING_EVERY: Duration = Duration::from_secs(30);
const PING_TIMEOUT: Duration = Duration::from_secs(20);
/// The maximum number of bytes of an HTTP/2 response that are buffered for the client.
const MAX_SEND_BUFFER: usize = 256 << 10;
/// The size in bytes of the chunks in which a response is passed to the socket. The host cannot tell whether
/// the client reads bytes that were already passed on, so it detects a stalled client by how long each chunk
/// waits.
const PART: usize = 64 << 10;

/// Serves the connection until it ends, or until `stop` becomes true and the requests in progress have
/// finished.
pub(super) async fn serve<I>(
    io: I,
    activity: Arc<Activity>,
    router: Router,
    bounds: &Bounds,
    mut stop: watch::Receiver<bool>,
) where
    I: AsyncRead + AsyncWrite + Unpin + Send + 'static,
{
    let mut watch = Watch::new(activity.clone(), bounds.header_timeout);
    let holder = Arc::clone(&bounds.holder);
    let service = hyper::service::service_fn(move |request: Request<Incoming>| {
        let under_way = activity.begin(request.version());
        let turn = holder.turns.begin_request(request.version() == http::Version::HTTP_2);
        answer(router.clone(), request, Arc::clone(&holder), turn, under_way)
    });
    let builder = builder();
    let connection = builder.serve_connection(TokioIo::new(io), service);
    let mut connection = std::pin::pin!(connection);
    let first_look = tokio::time::Instant::now() + bounds.header_timeout;
    let mut looks = tokio::time::interval_at(first_look, bounds.header_timeout);
    let mut closing = *stop.borrow();
    if closing {
        connection.as_mut().graceful_shutdown();
    }
    loop {
        tokio::select! {
            ended = connection.as_mut() => {
                if let Err(error) = ended {
                    tracing::debug!(error, "a connection ended");
                }
                return;
            }
            _ = looks.tick() => {
                // hyper's own header timeout is not suitable. It does not apply before the first byte or to
                // HTTP/2. It also closes idle connections that proxies still use.
                if watch.is_over(bounds.is_crowded()) {
                    if closing {
                        return;
                    }
                    closing = true;
                    connection.as_mut().graceful_shutdown();
                }
            }
            _ = stop.changed(), if !closing => {
                closing = true;
                connection.as_mut().graceful_shutdown();
            }
        }
    }
}

fn builder() -> Builder<TokioExecutor> {
    let mut builder = Builder::new(TokioExecutor::new());
    builder.http1().header_read_timeout(None).max_buf_size(MAX_HEADER_BYTES);
    builder
        .http2()
        .timer(TokioTimer::new())
        .max_concurrent_streams(MAX_STREAMS)
        .max_header_list_size(MAX_HEADER_BYTES as u32)
        .max_pending_accept_reset_streams(MAX_RESETS)
        .max_send_buf_size(MAX_SEND_BUFFER)
        .keep_alive_interval(PING_EVERY)
        .keep_alive_timeout(PING_TIMEOUT);
    builder
}

async fn answer(
    router: Router,
    mut request: Request<Incoming>,
    holder: Arc<OpenConnection>,
    turn: impl Future<Output = ()>,
    under_way: UnderWay,
) -> Result<Response, !> {
    turn.await;
    if holder.taken_away.is_cancelled() {
        // Another connection has taken this connection's slot, so refuse the request. Requests can still
        // arrive here because, on HTTP/2, a hundred of them may have been read already.
        return Ok(StatusCode::SERVICE_UNAVAILABLE.into_response());
    }
    request.extensions_mut().insert(Arc::clone(&holder));
    let version = request.version();
    let mut response = router.oneshot(request.map(Body::new)).await?;
    if version == http::Version::HTTP_10 && !response.headers().contains_key(http::header::CONTENT_LENGTH) {
        under_way.mark_unframed();
    }
    if holder.is_tunnel.load(Ordering::Relaxed) {
        sender::tell(&mut response);
    }
    holder.turns.answered(response.extensions().get());
    let memory = response.extensions().get::<Arc<Share>>().cloned();
    Ok(response.map(|body| Body::new(PartwiseBody::new(body, under_way, memory))))
}

/// The body of a response. It is sent in chunks, in order to measure how long each chunk waits for the
/// client. The request counts as in progress until the body ends, which takes long for event streams.
struct PartwiseBody {
    body: Body,
    /// The part of the body's current frame that has not been sent yet.
    rest: Bytes,
    under_way: UnderWay,
    /// The memory that the `answers` middleware reserved for this response.
    _memory: Option<Arc<Share>>,
}

impl PartwiseBody {
    fn new(body: Body, mut under_way: UnderWay, memory: Option<Arc<Share>>) -> Self {
        // Count the response's status and headers as its first chunk, because a client may read them and none
        // of the body.
        under_way.handed_on();
        Self { body, rest: Bytes::new(), under_way, _memory: memory }
    }

    fn part(&mut self) -> Frame<Bytes> {
        Frame::data(self.rest.split_to(PART.min(self.rest.len())))
    }
}

impl HttpBody for PartwiseBody {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        self.under_way.asked();
        if self.rest.is_empty() {
            match ready!(Pin::new(&mut self.body).poll_frame(context)) {
                Some(Ok(frame)) => match frame.into_data() {
                    Ok(data) => self.rest = data,
                    Err(other) => return Poll::Ready(Some(Ok(other))),
                },
                end => return Poll::Ready(end),
            }
        }
        self.under_way.handed_on();
        Poll::Ready(Some(Ok(self.part())))
    }

    fn is_end_stream(&self) -> bool {
        self.rest.is_empty() && self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        let of_body = self.body.size_hint();
        let rest = self.rest.len() as u64;
        let mut hint = SizeHint::new();
        hint.set_lower(of_body.lower().saturating_add(rest));
        if let Some(upper) = of_body.upper() {
            hint.set_upper(upper.saturating_add(rest));
        }
        hint
    }
}

#[cfg(test)]
mod tests {
    use http_body_util::BodyExt as _;

    use super::*;

    #[tokio::test]
    async fn an_answer_goes_out_in_parts_and_whole() {
        let activity = Arc::new(Activity::default());
        let bytes: Bytes = (0..PART * 2 + 7).map(|n| n as u8).collect();
        let mut body =
            PartwiseBody::new(Body::from(bytes.clone()), activity.begin(http::Version::HTTP_2), None);
        assert_eq!(body.size_hint().exact(), Some(bytes.len() as u64));
        let first = body.frame().await.unwrap().unwrap().into_data().unwrap();
        assert_eq!(first.len(), PART);
        assert_eq!(body.size_hint().exact(), Some((PART + 7) as u64));
        assert!(!body.is_end_stream());
        let rest = body.collect().await.unwrap().to_bytes();
        assert_eq!([first, rest].concat(), bytes);
        assert!(
            Body::new(PartwiseBody::new(Body::empty(), activity.begin(http::Version::HTTP_11), None))
                .is_end_stream()
        );
    }
}
