//! Keeps a slow request from being silent, so that no proxy cuts it off. [`inquisitor_api_types::late`] has the format.

use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use axum::body::Body;
use axum::extract::{MatchedPath, Request};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use bytes::Bytes;
use futures::future::BoxFuture;
use futures::{FutureExt as _, StreamExt as _, stream};
use http::{HeaderName, header};
use hyper::body::{Body as HttpBody, Frame, SizeHint};
use inquisitor_api_types::late::{ALLOW, Head, MEDIA_TYPE};
use tokio::sync::oneshot;

/// The longest silence. Load balancers allow 30 seconds or more.
const SILENCE: Duration = Duration::from_secs(20);
/// This header tells nginx, and the host's own compression, to pass each part of a body on at once.
pub(crate) const UNBUFFERED: HeaderName = HeaderName::from_static("x-accel-buffering");
/// This route states its failures in a JSON body with status 200. So any client can get the status first.
const ROLLOUT: &str = "/v1/plugins/{ref}/rollout";

#[derive(Clone, Copy, PartialEq, Eq)]
enum Form {
    /// The real status follows in the body.
    Wrapped,
    /// The JSON body begins with empty lines.
    Padded,
}

/// Begins the answer if the handler takes long, and the client can read such an answer.
pub(crate) async fn answer_late(request: Request, next: Next) -> Response {
    let route = request.extensions().get::<MatchedPath>().map(MatchedPath::as_str);
    let form = if request.headers().contains_key(ALLOW) {
        Form::Wrapped
    } else if route == Some(ROLLOUT) {
        Form::Padded
    } else {
        return next.run(request).await;
    };
    let (is_arriving, arrived) = oneshot::channel::<()>();
    let is_arriving = if request.body().is_end_stream() {
        drop(is_arriving);
        None
    } else {
        Some(is_arriving)
    };
    let mut work = next.run(request.map(|body| Body::new(Arriving { body, is_arriving }))).boxed();
    let silence = async {
        // A proxy stops sending the request when the answer begins.
        let _ = arrived.await;
        tokio::time::sleep(SILENCE).await;
    };
    tokio::select! {
        biased;
        response = &mut work => response,
        () = silence => begun(work, form),
    }
}

fn begun(work: BoxFuture<'static, Response>, form: Form) -> Response {
    let empty_line = || Body::from("\n").into_data_stream().boxed();
    let parts = stream::unfold(Some(work), move |work| async move {
        let mut work = work?;
        match tokio::time::timeout(SILENCE, &mut work).await {
            Ok(response) => Some((rest(response, form), None)),
            Err(_) => Some((empty_line(), Some(work))),
        }
    });
    let media_type = if form == Form::Wrapped { MEDIA_TYPE } else { "application/json" };
    let body = Body::from_stream(empty_line().chain(parts.flatten()).fuse());
    ([(header::CONTENT_TYPE, media_type), (UNBUFFERED, "no")], body).into_response()
}

/// Returns the bytes that follow the empty lines.
fn rest(response: Response, form: Form) -> stream::BoxStream<'static, Result<Bytes, axum::Error>> {
    let (parts, body) = response.into_parts();
    let head = match form {
        Form::Wrapped => {
            let mut headers = Vec::new();
            for (name, value) in &parts.headers {
                headers.push((name.to_string(), String::from_utf8_lossy(value.as_bytes()).into_owned()));
            }
            let head = serde_json::to_string(&Head { status: parts.status.as_u16(), headers });
            head.map(|head| Bytes::from(head + "\n")).map_err(axum::Error::new)
        }
        Form::Padded if parts.status.is_success() => Ok(Bytes::from("\n")),
        // Only a broken connection can still tell the client that the request has failed.
        Form::Padded => Err(axum::Error::new("the request failed after its answer had begun")),
    };
    // The extensions hold the memory that is reserved for the body.
    let extensions = parts.extensions;
    let body = body.into_data_stream().inspect(move |_| {
        let _reserved = &extensions;
    });
    stream::iter([head]).chain(body).boxed()
}

/// The body of a request. It drops `is_arriving` at its end.
struct Arriving {
    body: Body,
    is_arriving: Option<oneshot::Sender<()>>,
}

impl HttpBody for Arriving {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        let frame = Pin::new(&mut self.body).poll_frame(context);
        if matches!(frame, Poll::Ready(None)) || self.body.is_end_stream() {
            self.is_arriving = None;
        }
        frame
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

#[cfg(test)]
mod tests {
    use axum::routing::post;
    use http::StatusCode;
    use tokio::time::Instant;
    use tower::ServiceExt as _;

    use super::*;

    /// Sends a request that takes this long. Returns the status, the body and the longest silence.
    async fn ask(
        path: &str,
        header: &str,
        seconds: u64,
        status: StatusCode,
    ) -> (u16, Option<String>, Duration) {
        let slow = move |_: Bytes| async move {
            tokio::time::sleep(Duration::from_secs(seconds)).await;
            (status, Body::from("{}"))
        };
        let router = axum::Router::<()>::new().route("/", post(slow)).route(ROLLOUT, post(slow));
        let request = Request::post(path).header(header, "1").body(Body::from("plugin")).unwrap();
        let mut last = Instant::now();
        let response = router.layer(axum::middleware::from_fn(answer_late)).oneshot(request).await.unwrap();
        let status = response.status().as_u16();
        let mut longest = Duration::ZERO;
        let mut text = String::new();
        let mut chunks = response.into_body().into_data_stream();
        while let Some(chunk) = chunks.next().await {
            longest = longest.max(last.elapsed());
            last = Instant::now();
            let Ok(chunk) = chunk else { return (status, None, longest) };
            text += str::from_utf8(&chunk).unwrap();
        }
        (status, Some(text.trim_start().to_owned()), longest)
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_request_is_never_silent_for_long_and_keeps_its_status() {
        let (status, text, silence) = ask("/", ALLOW, 300, StatusCode::CREATED).await;
        assert_eq!((status, silence), (200, SILENCE));
        assert!(text.as_ref().unwrap().starts_with(r#"{"status":201,"#) && text.unwrap().ends_with("}\n{}"));
        assert_eq!(ask("/", ALLOW, 5, StatusCode::CREATED).await.0, 201);
        assert_eq!(ask("/", "other", 300, StatusCode::CREATED).await.0, 201);
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_rollout_stays_json_for_any_client() {
        let path = "/v1/plugins/a/rollout";
        assert_eq!(ask(path, "other", 300, StatusCode::OK).await, (200, Some("{}".to_owned()), SILENCE));
        assert_eq!(ask(path, "other", 300, StatusCode::CONFLICT).await.1, None);
    }
}
