//! Limits the time and the memory that the body of a request may take.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use axum::body::Body;
use bytes::Bytes;
use hyper::body::{Body as HttpBody, Frame, SizeHint};
use inquisitor_access::error::AppError;
use inquisitor_app::state::BODY_WEIGHT;
use inquisitor_resources::shares::{Share, Shares};
use parking_lot::Mutex;
use tokio::time::{Instant, Sleep, sleep_until};

use crate::problem::{HttpError, Result};

/// The host memory, in KiB, that is reserved for one request body until the request is answered.
#[derive(Clone)]
pub(super) struct BodyMemory {
    pub(super) memory: Shares,
    pub(super) tenant: Option<String>,
    pub(super) taken: Arc<Mutex<Vec<Share>>>,
}

impl BodyMemory {
    /// # Errors
    /// If there is not enough memory, or the tenant has already used up its share.
    fn take(&self, kibibytes: usize) -> Result<()> {
        if kibibytes == 0 {
            return Ok(());
        }
        let share = take(&self.memory, self.tenant.as_deref(), kibibytes)?;
        self.taken.lock().push(share);
        Ok(())
    }
}

fn take(memory: &Shares, tenant: Option<&str>, kibibytes: usize) -> Result<Share> {
    let share = memory.take(tenant, kibibytes, "KiB for bodies of requests");
    share.map_err(|full| HttpError::App(AppError::unavailable(full.to_string(), 1)))
}

/// Reserves memory for the decompressed form of a body.
///
/// # Errors
/// If there is not enough memory.
pub(crate) fn reserve(memory: &Shares, tenant: Option<&str>, bytes: usize) -> Result<Share> {
    take(memory, tenant, bytes * BODY_WEIGHT / 1024)
}

/// A body that fails if no data arrive for `idle`, or if it is still incomplete at the deadline `whole`.
pub(super) struct TimedBody {
    body: Body,
    idle: Duration,
    /// The deadline for the whole body. `None` for an upload, which may continue as long as data keep
    /// arriving.
    whole: Option<Instant>,
    /// A timer that runs while the body waits for data from the client.
    waiting: Option<Pin<Box<Sleep>>>,
    /// The memory budget that the body counts against. `None` for an upload, which is written to a file.
    weighed: Option<BodyMemory>,
    /// The number of bytes that have arrived. Counted only if `weighed` is set.
    came: usize,
}

impl TimedBody {
    /// Wraps a body, unless it has no more data to deliver.
    pub(super) fn wrap(
        body: Body,
        idle: Duration,
        whole: Option<Duration>,
        weighed: Option<BodyMemory>,
    ) -> Body {
        if body.is_end_stream() {
            return body;
        }
        let whole = whole.map(|whole| Instant::now() + whole);
        Body::new(Self { body, idle, whole, waiting: None, weighed, came: 0 })
    }

    /// Reserves memory for a frame. At the end of the body, also reserves memory for parsing the body.
    fn weigh(&mut self, frame: Option<&Frame<Bytes>>) -> Result<()> {
        let Some(weighed) = &self.weighed else { return Ok(()) };
        let before = self.came;
        self.came += frame.and_then(Frame::data_ref).map_or(0, Bytes::len);
        let mut kibibytes = self.came / 1024 - before / 1024;
        if frame.is_none() || self.body.is_end_stream() {
            kibibytes += std::mem::take(&mut self.came) * (BODY_WEIGHT - 1) / 1024;
        }
        weighed.take(kibibytes)
    }

    fn deadline(&self) -> Instant {
        let idle = Instant::now() + self.idle;
        self.whole.map_or(idle, |whole| whole.min(idle))
    }
}

impl HttpBody for TimedBody {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        if let Poll::Ready(frame) = Pin::new(&mut self.body).poll_frame(cx) {
            self.waiting = None;
            let frame = frame.transpose()?;
            if let Err(error) = self.weigh(frame.as_ref()) {
                return Poll::Ready(Some(Err(axum::Error::new(error))));
            }
            return Poll::Ready(frame.map(Ok));
        }
        let deadline = self.deadline();
        let waiting = self.waiting.get_or_insert_with(|| Box::pin(sleep_until(deadline)));
        if waiting.as_mut().poll(cx).is_pending() {
            return Poll::Pending;
        }
        let error =
            HttpError::Timeout("the body did not come in time; what had come was thrown away".to_owned());
        Poll::Ready(Some(Err(axum::Error::new(error))))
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
    use std::error::Error;

    use super::*;
    use futures::{StreamExt as _, stream};

    /// Returns a body that yields one part every 4 seconds.
    fn slow(parts: usize) -> Body {
        let parts = stream::iter(0..parts).then(|_| async {
            tokio::time::sleep(Duration::from_secs(4)).await;
            Ok::<_, std::io::Error>("part")
        });
        Body::from_stream(parts)
    }

    async fn read(body: Body) -> Result<Bytes> {
        axum::body::to_bytes(body, 1 << 20).await.map_err(|error| {
            let mut causes = std::iter::successors(Some(&error as &dyn Error), |&error| error.source());
            causes.find_map(|cause| cause.downcast_ref::<HttpError>()).unwrap().clone()
        })
    }

    #[tokio::test(start_paused = true)]
    async fn a_body_that_stops_is_a_timeout() {
        let stopped = Body::from_stream(stream::pending::<Result<Bytes, std::io::Error>>());
        let error = read(TimedBody::wrap(stopped, Duration::from_secs(5), None, None)).await.unwrap_err();
        assert_eq!(error.status(), 408);
    }

    #[tokio::test(start_paused = true)]
    async fn a_body_may_be_slow_only_as_a_whole_allows() {
        let idle = Duration::from_secs(5);
        let whole = Duration::from_secs(30);
        assert_eq!(read(TimedBody::wrap(slow(7), idle, Some(whole), None)).await.unwrap().len(), 28);
        assert_eq!(read(TimedBody::wrap(slow(8), idle, Some(whole), None)).await.unwrap_err().status(), 408);
        assert_eq!(read(TimedBody::wrap(slow(100), idle, None, None)).await.unwrap().len(), 400);
    }

    #[tokio::test]
    async fn a_body_takes_memory_until_its_request_is_answered() {
        let memory = Shares::new(8 * BODY_WEIGHT);
        let taken = Arc::default();
        let weighed = |tenant: &str| BodyMemory {
            memory: memory.clone(),
            tenant: Some(tenant.to_owned()),
            taken: Arc::clone(&taken),
        };
        let second = Duration::from_secs(1);
        let parts = |count: usize| {
            Body::from_stream(stream::iter((0..count).map(|_| Ok::<_, std::io::Error>(vec![b'x'; 1024]))))
        };
        let read_of =
            |tenant, count| read(TimedBody::wrap(parts(count), second, None, Some(weighed(tenant))));
        assert_eq!(read_of("a", 6).await.unwrap().len(), 6 << 10);
        assert_eq!(read_of("a", 1).await.unwrap_err().status(), 503);
        assert_eq!(read_of("b", 1).await.unwrap().len(), 1 << 10);
        // An incomplete body reserves memory only for the bytes that have arrived.
        taken.lock().clear();
        let endless = parts(6).into_data_stream().chain(stream::pending());
        let endless = Body::from_stream(endless);
        let reading = read(TimedBody::wrap(endless, 60 * second, None, Some(weighed("a"))));
        assert!(tokio::time::timeout(Duration::from_millis(50), reading).await.is_err());
        assert_eq!(memory.taken(), 6);
        taken.lock().clear();
        assert_eq!(memory.taken(), 0);
    }
}
