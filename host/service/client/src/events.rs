//! Follows an inquiry through server-sent events, and resumes after a broken connection.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use eventsource_stream::{EventStreamError, Eventsource as _};
use futures::future::LocalBoxFuture;
use futures::{Stream, StreamExt as _};
use reqwest::header::{ACCEPT, HeaderName};
use reqwest::{Method, Response};
use serde_json::Value;

use super::{Client, ClientError, patience};
use crate::in_mebibytes;

/// Name of the last event of an inquiry.
const END: &str = "end";
/// How long the client waits for data on a stream before timing out. A host sends a keep-alive comment every
/// 15 seconds.
const SILENCE: Duration = Duration::from_secs(45);

/// A stream that stays open this long counts as working, because the host has had time to send a keep-alive
/// comment.
const STAYED_OPEN: Duration = Duration::from_secs(20);

/// The maximum number of bytes that may arrive between two events. Real events are far smaller.
const MAX_EVENT: usize = 1 << 20;

/// An event of an inquiry, as sent by a host.
#[derive(Debug, Clone, PartialEq)]
pub struct HostEvent {
    /// Index of the event's ledger entry. `None` for events that the ledger does not record, such as
    /// progress.
    pub index: Option<u64>,
    /// Kind of the entry, or `log` or `progress`.
    pub kind: String,
    /// The JSON of the event, or its text if that is no JSON.
    pub data: Value,
}

type Events =
    Pin<Box<dyn Stream<Item = Result<eventsource_stream::Event, EventStreamError<ClientError>>> + Send>>;

/// A stream of an inquiry's events, which starts at a given ledger entry and continues until the inquiry
/// ends.
pub struct Following<'a> {
    client: &'a Client,
    inquiry: String,
    last: Option<u64>,
    /// Whether to wait for further events.
    follow: bool,
    events: Option<Events>,
    failures: u32,
    /// When the connection was last known to work. This is the time of the last event, or the time at which a
    /// stream broke after it had been open for at least [`STAYED_OPEN`].
    alive: Instant,
    /// When the stream was opened.
    opened: Instant,
    /// Number of bytes received since the last complete event.
    unread: Arc<AtomicUsize>,
}

impl<'a> Following<'a> {
    /// Prepares to read an inquiry's events after the ledger entry `after`, or from the start. With `follow`,
    /// reading continues until the inquiry ends. Otherwise only the existing events are read.
    pub fn new(client: &'a Client, inquiry: &str, after: Option<u64>, follow: bool) -> Self {
        let alive = Instant::now();
        Self {
            client,
            inquiry: inquiry.to_owned(),
            last: after,
            follow,
            events: None,
            failures: 0,
            alive,
            opened: alive,
            unread: Arc::default(),
        }
    }

    /// Returns the next event, or `None` after the last event.
    ///
    /// # Errors
    /// Fails if the host refuses the request, or stays unreachable for too long.
    pub fn next_event(&mut self) -> LocalBoxFuture<'_, Result<Option<HostEvent>, ClientError>> {
        Box::pin(async move {
            loop {
                let events = match &mut self.events {
                    Some(events) => events,
                    None => {
                        let opened = self.open().await?;
                        self.opened = Instant::now();
                        self.events.insert(opened)
                    }
                };
                match events.next().await {
                    Some(Ok(event)) => {
                        self.failures = 0;
                        self.alive = Instant::now();
                        self.unread.store(0, Ordering::Relaxed);
                        if event.event == END {
                            return Ok(None);
                        }
                        let index = event.id.parse().ok();
                        // An event that is not recorded in the ledger repeats the id of the preceding entry.
                        let is_new = index.is_some() && index != self.last;
                        if is_new {
                            self.last = index;
                        }
                        let data = serde_json::from_str(&event.data).unwrap_or(Value::String(event.data));
                        let index = if is_new { index } else { None };
                        return Ok(Some(HostEvent { index, kind: event.event, data }));
                    }
                    Some(Err(error)) => self.broken(transport(self.client.server(), error)).await?,
                    None if !self.follow => return Ok(None),
                    None => {
                        let error = ClientError::Broken {
                            server: self.client.server().to_owned(),
                            reason: "the stream of events ended before the inquiry".to_owned(),
                        };
                        self.broken(error).await?;
                    }
                }
            }
        })
    }

    /// Handles a broken stream by waiting before the next connection attempt. Returns the error if the stream
    /// has been broken for too long.
    async fn broken(&mut self, error: ClientError) -> Result<(), ClientError> {
        self.events = None;
        // A stream that stayed open was working, even if it delivered no events.
        if self.opened.elapsed() >= STAYED_OPEN {
            (self.failures, self.alive) = (0, Instant::now());
        }
        self.failures += 1;
        match patience::wait(self.failures, self.alive.elapsed(), self.client.retry_for, None) {
            // Do not give up because of a timeout alone, because a stream may be silent for a long time.
            None if !matches!(error, ClientError::TimedOut { .. }) => Err(error),
            wait => {
                tracing::debug!(%error, "the stream of events is taken up again");
                tokio::time::sleep(wait.unwrap_or_default()).await;
                Ok(())
            }
        }
    }

    async fn open(&self) -> Result<Events, ClientError> {
        let query = [("follow", self.follow.to_string())];
        let path = ["v1", "inquiries", self.inquiry.as_str(), "events"];
        let mut request = self.client.request(Method::GET, &path, &query)?;
        request.headers.insert(ACCEPT, reqwest::header::HeaderValue::from_static("text/event-stream"));
        if let Some(last) = self.last {
            request.headers.insert(HeaderName::from_static("last-event-id"), last.into());
        }
        let response = self.client.open(&request).await?;
        self.unread.store(0, Ordering::Relaxed);
        let source = Source { server: self.client.server().to_owned(), unread: self.unread.clone() };
        let pieces = futures::stream::unfold(Some(response), move |state| piece(state, source.clone()));
        Ok(Box::pin(pieces.eventsource()))
    }
}

/// The state that is needed to read each chunk of a stream.
#[derive(Clone)]
struct Source {
    server: String,
    /// Number of bytes received since the last complete event.
    unread: Arc<AtomicUsize>,
}

/// Reads the next chunk of a stream. The stream ends after an error.
async fn piece(
    response: Option<Response>,
    source: Source,
) -> Option<(Result<bytes::Bytes, ClientError>, Option<Response>)> {
    let mut response = response?;
    let Source { server, unread } = source;
    match tokio::time::timeout(SILENCE, response.chunk()).await {
        Ok(Ok(Some(chunk))) if unread.fetch_add(chunk.len(), Ordering::Relaxed) > MAX_EVENT => {
            let reason = format!("an event is larger than {}", in_mebibytes(MAX_EVENT));
            Some((Err(ClientError::Broken { server, reason }), None))
        }
        Ok(Ok(Some(chunk))) => Some((Ok(chunk), Some(response))),
        Ok(Ok(None)) => None,
        Ok(Err(error)) => Some((Err(ClientError::of_transport(&server, &error)), None)),
        Err(_) => Some((Err(ClientError::TimedOut { server, after: SILENCE }), None)),
    }
}

fn transport(server: &str, error: EventStreamError<ClientError>) -> ClientError {
    match error {
        EventStreamError::Transport(error) => error,
        other => ClientError::Broken { server: server.to_owned(), reason: other.to_string() },
    }
}
