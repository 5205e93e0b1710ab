//! Opens WebSockets on connections that follow the host's address rules.

use std::io;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use bytes::Bytes;
use futures::future::ready;
use futures::{SinkExt as _, StreamExt as _, TryStreamExt as _};
use http::header::{AUTHORIZATION, SEC_WEBSOCKET_PROTOCOL};
use http::{HeaderValue, StatusCode};
use inquisitor_net::Stream;
use inquisitor_values::Failure;
use tokio_tungstenite::tungstenite::client::IntoClientRequest as _;
use tokio_tungstenite::tungstenite::protocol::WebSocketConfig;
use tokio_tungstenite::tungstenite::{Error, Message};
use tokio_tungstenite::{WebSocketStream, client_async_with_config};
use tokio_util::io::{CopyToBytes, SinkWriter, StreamReader};

use super::broker::{Endpoint, Topics};
use crate::failure::{failed, invalid, invalid_at, unavailable};

/// The size of the buffer for reading. The library's default of 128 KiB is more than a subscription reserves.
const READ_BUFFER: usize = 16 << 10;

pub(crate) type WebSocket = WebSocketStream<Box<dyn Stream>>;

/// What a WebSocket carries.
#[derive(Clone, Copy)]
pub(crate) enum Purpose {
    /// The messages of a feed. The login is a header of the handshake.
    Feed,
    /// MQTT packets, which have their own login.
    Mqtt,
}

/// Connects to the endpoint, and makes the handshake for `url`. No redirect is followed.
pub(crate) async fn open(
    endpoint: &Endpoint,
    asked: &Topics,
    url: &str,
    purpose: Purpose,
) -> Result<WebSocket, Failure> {
    let mut request =
        url.into_client_request().map_err(|_| invalid_at("url", "it is no URL of a WebSocket"))?;
    let header = match purpose {
        Purpose::Feed => authorization(asked)?.map(|value| (AUTHORIZATION, value)),
        Purpose::Mqtt => Some((SEC_WEBSOCKET_PROTOCOL, HeaderValue::from_static("mqtt"))),
    };
    request.headers_mut().extend(header);
    let limits = WebSocketConfig::default()
        .read_buffer_size(READ_BUFFER)
        .write_buffer_size(0)
        // A server that sends pings and reads nothing must not fill the memory with their answers.
        .max_write_buffer_size(asked.max_message)
        .max_message_size(Some(asked.max_message))
        .max_frame_size(Some(asked.max_message));
    let handshake = client_async_with_config(request, endpoint.connect(asked.timeout).await?, Some(limits));
    let url = &endpoint.url;
    match tokio::time::timeout(asked.timeout, handshake).await {
        Ok(Ok((socket, _))) => Ok(socket),
        Ok(Err(Error::Http(response))) => {
            let status = response.status();
            let message =
                format!("{url} opens no WebSocket, and answers {status}; check the path and the login");
            let may_pass = status.is_server_error() || status == StatusCode::TOO_MANY_REQUESTS;
            Err(if may_pass { unavailable(message) } else { failed(message) })
        }
        Ok(Err(error)) => Err(unavailable(format!("{url} opens no WebSocket: {error}"))),
        Err(_) => Err(unavailable(endpoint.silence(asked.timeout))),
    }
}

fn authorization(asked: &Topics) -> Result<Option<HeaderValue>, Failure> {
    let text = match (&asked.token, &asked.user) {
        (Some(token), _) => format!("Bearer {token}"),
        (None, Some((user, password))) => {
            format!("Basic {}", BASE64_STANDARD.encode(format!("{user}:{password}")))
        }
        (None, None) => return Ok(None),
    };
    let mut value =
        HeaderValue::from_bytes(text.as_bytes()).map_err(|_| invalid("`token` is not one line of text"))?;
    value.set_sensitive(true);
    Ok(Some(value))
}

/// Returns the binary messages of a WebSocket as a stream of bytes. An MQTT packet may span several messages.
pub(crate) fn bytes(socket: WebSocket) -> Box<dyn Stream> {
    let (sink, messages) = socket.split();
    let parts = messages.map_err(io::Error::other).try_filter_map(|message| match message {
        Message::Binary(part) => ready(Ok(Some(part))),
        _ => ready(Ok(None)),
    });
    let sink =
        sink.sink_map_err(io::Error::other).with(|part: Bytes| ready(io::Result::Ok(Message::Binary(part))));
    Box::new(tokio::io::join(StreamReader::new(parts), SinkWriter::new(CopyToBytes::new(sink))))
}
