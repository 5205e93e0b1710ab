//! Receives the messages of a plain WebSocket, such as a feed of prices.

use std::time::Duration;

use bytes::Bytes;
use futures::{SinkExt as _, StreamExt as _};
use inquisitor_net::Encryption;
use inquisitor_values::Failure;
use tokio_tungstenite::tungstenite::Message as Frame;

use crate::connector::Registration;
use crate::failure::{invalid_at, unavailable};
use crate::shared::broker::{Broker, Delivery, Endpoint, Incoming, Message, Protocol, Topics};
use crate::shared::websocket::{self, Purpose, WebSocket};

inventory::submit!(Registration::of::<Broker<Feed>>());

struct Feed {
    socket: WebSocket,
    /// The path of the URL, which stands in for the topic of each message.
    path: String,
    keep_alive: Duration,
}

impl Protocol for Feed {
    const SCHEMES: &'static [&'static str] = &["ws", "wss"];
    const PARAMETERS: &'static [&'static str] = &["subscribe", "token"];

    fn encryption(scheme: &str) -> Encryption {
        if scheme == "wss" { Encryption::AtOnce } else { Encryption::None }
    }

    fn websocket(url: &str) -> Option<&str> {
        Some(url)
    }

    async fn connect(endpoint: &Endpoint, asked: &Topics, _: Option<&str>) -> Result<(Self, bool), Failure> {
        let url = endpoint.websocket.as_deref().ok_or_else(|| invalid_at("url", "it names no WebSocket"))?;
        let mut feed = Self {
            socket: websocket::open(endpoint, asked, url, Purpose::Feed).await?,
            // The URL as it is written has no secret.
            path: path_of(&endpoint.url).to_owned(),
            keep_alive: Duration::from_secs(asked.keep_alives()[0].into()),
        };
        for message in &asked.subscribe {
            let sent =
                tokio::time::timeout(asked.timeout, feed.send(&endpoint.url, Frame::text(message))).await;
            sent.map_err(|_| unavailable(endpoint.silence(asked.timeout)))??;
        }
        Ok((feed, false))
    }

    fn keep_alive(&self) -> Duration {
        self.keep_alive
    }

    async fn next(&mut self, url: &str) -> Result<Incoming, Failure> {
        let payload = match self.socket.next().await {
            Some(Ok(Frame::Text(text))) => Bytes::from(text),
            Some(Ok(Frame::Binary(bytes))) => bytes,
            Some(Ok(Frame::Pong(_))) => return Ok(Incoming::Pong),
            // The library answers the server's pings.
            Some(Ok(Frame::Ping(_) | Frame::Frame(_))) => return Ok(Incoming::Other),
            Some(Ok(Frame::Close(Some(why)))) => {
                return Err(unavailable(format!("{url} closed the connection: {why}")));
            }
            Some(Ok(Frame::Close(None))) | None => {
                return Err(unavailable(format!("{url} closed the connection")));
            }
            Some(Err(error)) => return Err(unavailable(format!("{url}: {error}"))),
        };
        Ok(Incoming::Message(Message {
            topic: self.path.clone(),
            payload: Some(payload),
            delivery: Delivery::default(),
            subscriptions: Vec::new(),
        }))
    }

    async fn ping(&mut self, url: &str) -> Result<(), Failure> {
        self.send(url, Frame::Ping(Bytes::new())).await
    }

    async fn disconnect(mut self) {
        let _ = self.socket.close(None).await;
    }
}

impl Feed {
    async fn send(&mut self, url: &str, frame: Frame) -> Result<(), Failure> {
        self.socket.send(frame).await.map_err(|error| unavailable(format!("{url}: {error}")))
    }
}

/// Returns a URL's path, without its first slash and its query.
fn path_of(url: &str) -> &str {
    let before_query = url.split(['?', '#']).next().unwrap_or(url);
    before_query.splitn(4, '/').nth(3).unwrap_or_default()
}
