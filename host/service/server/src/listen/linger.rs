//! Drains the body of a refused request.
//!
//! A request may be refused before its body is read, for example because of its key or its content type. If
//! the connection were closed at once, a client that is still sending would see a broken connection instead
//! of the response. The rest of the body is therefore read and discarded first, up to a limit. The limit is
//! higher for clients with a valid key than for other clients.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use axum::body::Body;
use axum::extract::Request;
use axum::middleware::Next;
use axum::response::Response;
use bytes::Bytes;
use http::{Version, header};
use http_body_util::BodyExt as _;
use hyper::body::{Body as HttpBody, Frame, SizeHint};
use inquisitor_access::gate::Principal;
use parking_lot::Mutex;

/// The maximum number of bytes that are discarded for an authenticated client, and the time limit for doing
/// so.
const KNOWN: (usize, Duration) = (64 << 20, Duration::from_secs(5));
/// Like `KNOWN`, but for an unauthenticated client.
const STRANGER: (usize, Duration) = (1 << 20, Duration::from_secs(1));

/// Reads and discards the remaining body of a refused request before the refusal is sent.
pub(crate) async fn linger(request: Request, next: Next) -> Response {
    // Draining is unnecessary for HTTP/2, which can refuse a single stream, and for a client that waits for
    // `100 Continue`, which has sent no body yet.
    let waits = request.headers().contains_key(header::EXPECT);
    if request.version() == Version::HTTP_2 || waits || request.body().is_end_stream() {
        return next.run(request).await;
    }
    let (parts, body) = request.into_parts();
    let shared = Shared(Arc::new(Mutex::new(body)));
    let response = next.run(Request::from_parts(parts, Body::new(shared.clone()))).await;
    if !response.status().is_success() {
        let is_known = response.extensions().get::<Principal>().is_some();
        let (most, patience) = if is_known { KNOWN } else { STRANGER };
        // The response is sent even if discarding the body times out.
        let _ = tokio::time::timeout(patience, shared.throw_away(most)).await;
    }
    response
}

/// A body that can still be read after the handler has dropped it.
#[derive(Clone)]
struct Shared(Arc<Mutex<Body>>);

impl Shared {
    async fn throw_away(mut self, most: usize) {
        let mut thrown = 0;
        while thrown <= most
            && let Some(Ok(frame)) = self.frame().await
        {
            thrown += frame.data_ref().map_or(0, Bytes::len);
        }
    }
}

impl HttpBody for Shared {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        let mut body = self.0.lock();
        Pin::new(&mut *body).poll_frame(context)
    }

    fn is_end_stream(&self) -> bool {
        self.0.lock().is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.0.lock().size_hint()
    }
}
