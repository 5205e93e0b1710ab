//! A client of the NATS protocol (<https://docs.nats.io/reference/reference-protocols/nats-protocol>) that only subscribes.
//!
//! The official client library opens its connections itself, which would bypass the host's address rules.

use std::collections::VecDeque;
use std::io::{Error, ErrorKind};
use std::time::Duration;

use bytes::{Buf as _, Bytes, BytesMut};
use futures::{SinkExt as _, StreamExt as _};
use inquisitor_net::{Encryption, Stream};
use inquisitor_values::Failure;
use serde_json::{Value, json};
use tokio_util::codec::{Decoder, Encoder, Framed};

use crate::failure::{failed, invalid, unavailable};
use crate::shared::broker::{
    Delivery, Endpoint, Incoming, MAX_EARLY, MAX_MESSAGE, Message, Protocol, Topics, hash_of_filter,
};

/// The maximum length of a line in bytes. It is large because the `INFO` line lists all servers of a cluster.
const MAX_LINE: usize = 64 << 10;

/// A connection on which a NATS server delivers messages.
pub(super) struct Client {
    server: Framed<Box<dyn Stream>, Codec>,
    /// For each `PING` that has no answer yet, the subjects whose `SUB` it confirms. A ping of the host's own has none.
    pings: VecDeque<Vec<String>>,
    keep_alive: Duration,
}

struct Codec;

/// A frame that a server sends.
#[derive(Debug, PartialEq)]
enum Frame {
    /// The server's description of itself, which is its first frame.
    Info(Value),
    /// The subject, the id of the subscription, and the payload.
    Message(String, u64, Bytes),
    Ping,
    Pong,
    Error(String),
    Ok,
}

impl Protocol for Client {
    const SCHEMES: &'static [&'static str] = &["nats", "tls"];
    const PARAMETERS: &'static [&'static str] = &["topics", "token", "max_queued_messages"];

    fn encryption(scheme: &str) -> Encryption {
        if scheme == "tls" { Encryption::AfterGreeting } else { Encryption::None }
    }

    fn check_filter(filter: &str) -> Result<(), Failure> {
        if !is_subject(filter) {
            return Err(invalid(format!(
                "`{filter}` is no subject of NATS: write `plant.*.level` or `plant.>`, without spaces"
            )));
        }
        Ok(())
    }

    fn matches(filter: &str, topic: &str) -> bool {
        matches(filter, topic)
    }

    fn subscription_id(filter: &str) -> u64 {
        hash_of_filter(filter)
    }

    async fn connect(endpoint: &Endpoint, asked: &Topics, _: Option<&str>) -> Result<(Self, bool), Failure> {
        let connection = endpoint.connect(asked.timeout).await?;
        let server =
            tokio::time::timeout(asked.timeout, Self::log_in(connection, &endpoint.url, asked)).await;
        Ok((server.map_err(|_| unavailable(endpoint.silence(asked.timeout)))??, false))
    }

    /// The server ignores a `SUB` whose id it knows.
    async fn subscribe(&mut self, url: &str, filters: &[String]) -> Result<(), Failure> {
        if filters.is_empty() {
            return Ok(());
        }
        let lines = filters.iter().map(|filter| format!("SUB {filter} {}\r\n", hash_of_filter(filter)));
        self.pings.push_back(filters.to_vec());
        self.send(url, String::from_iter(lines) + "PING\r\n").await
    }

    fn unconfirmed(&self) -> Option<&[String]> {
        self.pings.iter().map(Vec::as_slice).find(|subjects| !subjects.is_empty())
    }

    async fn unsubscribe(&mut self, url: &str, filters: &[String]) -> Result<(), Failure> {
        self.send(url, filters.iter().map(|filter| format!("UNSUB {}\r\n", hash_of_filter(filter))).collect())
            .await
    }

    fn keep_alive(&self) -> Duration {
        self.keep_alive
    }

    async fn next(&mut self, url: &str) -> Result<Incoming, Failure> {
        match self.frame(url).await? {
            Frame::Message(topic, id, payload) => {
                let delivery = Delivery::default();
                let message = Message { topic, payload: Some(payload), delivery, subscriptions: vec![id] };
                return Ok(Incoming::Message(message));
            }
            Frame::Pong if self.pings.pop_front().is_none_or(|subjects| subjects.is_empty()) => {
                return Ok(Incoming::Pong);
            }
            Frame::Ping => self.send(url, "PONG\r\n".to_owned()).await?,
            Frame::Error(message) => {
                let Some(subject) = refused_subject(&message) else {
                    return Err(unavailable(format!("{url}: {message}")));
                };
                return Ok(Incoming::Refused(vec![(
                    subject.to_owned(),
                    failed(format!("{url} refuses: {message}")),
                )]));
            }
            Frame::Info(_) | Frame::Pong | Frame::Ok => {}
        }
        Ok(Incoming::Other)
    }

    async fn ping(&mut self, url: &str) -> Result<(), Failure> {
        self.pings.push_back(Vec::new());
        self.send(url, "PING\r\n".to_owned()).await
    }
}

impl Client {
    async fn log_in(connection: Box<dyn Stream>, url: &str, asked: &Topics) -> Result<Self, Failure> {
        // On an encrypted connection, the server has already sent its `INFO` before the TLS handshake.
        let is_encrypted = url.starts_with("tls:");
        let keep_alive = Duration::from_secs(asked.keep_alives()[0].into());
        let mut server = Self { server: Framed::new(connection, Codec), pings: VecDeque::new(), keep_alive };
        if !is_encrypted {
            match server.frame(url).await? {
                Frame::Info(info) if info["tls_required"] == true => {
                    return Err(failed(format!(
                        "{url} asks for encryption: write `tls://` in place of `nats://`"
                    )));
                }
                Frame::Info(_) => {}
                _ => return Err(failed(format!("{url} does not speak the protocol of NATS"))),
            }
        }
        let (user, password) = asked.user.as_ref().map(|(user, password)| (user, password)).unzip();
        let connect = json!({
            "verbose": false, "pedantic": false, "tls_required": is_encrypted, "user": user, "pass": password,
            "auth_token": asked.token,
            "lang": "rust", "version": env!("CARGO_PKG_VERSION"), "name": "inquisitor", "protocol": 0,
        });
        server.send(url, format!("CONNECT {connect}\r\nPING\r\n")).await?;
        for _ in 0..MAX_EARLY {
            match server.frame(url).await? {
                Frame::Pong => return Ok(server),
                Frame::Ping => server.send(url, "PONG\r\n".to_owned()).await?,
                Frame::Error(message) => return Err(failed(format!("{url} refuses: {message}"))),
                // Skip other frames that arrive before the `PONG` that this loop waits for.
                Frame::Info(_) | Frame::Message(..) | Frame::Ok => {}
            }
        }
        Err(unavailable(format!("{url} sends messages in place of an answer")))
    }

    async fn frame(&mut self, url: &str) -> Result<Frame, Failure> {
        let frame =
            self.server.next().await.ok_or_else(|| unavailable(format!("{url} closed the connection")))?;
        frame.map_err(|error| unavailable(format!("{url}: {error}")))
    }

    async fn send(&mut self, url: &str, lines: String) -> Result<(), Failure> {
        self.server.send(lines).await.map_err(|error| unavailable(format!("{url}: {error}")))
    }
}

/// Returns the subject that an error refuses, as in `Permissions Violation for Subscription to "plant.>"`. The server keeps
/// the connection after such an error.
fn refused_subject(error: &str) -> Option<&str> {
    error.split_once("Subscription to \"")?.1.split('"').next()
}

/// Whether `topic` is a valid subject: it has no whitespace or control characters, and no empty part between
/// dots.
fn is_subject(topic: &str) -> bool {
    let is_plain = |character: char| !character.is_whitespace() && !character.is_control();
    topic.chars().all(is_plain) && topic.split('.').all(|part| !part.is_empty())
}

/// Whether a subject with wildcards matches the subject of a message.
fn matches(filter: &str, subject: &str) -> bool {
    let mut tokens = subject.split('.');
    for wanted in filter.split('.') {
        match tokens.next() {
            Some(_) if wanted == ">" => return true,
            Some(token) if wanted == "*" || wanted == token => {}
            _ => return false,
        }
    }
    tokens.next().is_none()
}

impl Encoder<String> for Codec {
    type Error = Error;

    fn encode(&mut self, lines: String, to: &mut BytesMut) -> Result<(), Error> {
        to.extend_from_slice(lines.as_bytes());
        Ok(())
    }
}

impl Decoder for Codec {
    type Item = Frame;
    type Error = Error;

    fn decode(&mut self, from: &mut BytesMut) -> Result<Option<Frame>, Error> {
        let wrong = |what: &str| Error::new(ErrorKind::InvalidData, what.to_owned());
        let Some(end) = memchr::memchr(b'\n', &from[..from.len().min(MAX_LINE)]) else {
            return if from.len() < MAX_LINE { Ok(None) } else { Err(wrong("a line has no end")) };
        };
        let line = std::str::from_utf8(&from[..end]).map_err(|_| wrong("a line is no text"))?.trim_end();
        let (verb, rest) = line.split_once([' ', '\t']).unwrap_or((line, ""));
        let frame = match verb.to_ascii_uppercase().as_str() {
            "MSG" => {
                // The words are the subject, the subscription id, an optional reply subject, and the length.
                let words: Vec<&str> = rest.split_ascii_whitespace().collect();
                let (Some(subject), Some(length)) =
                    (words.first(), words.last().and_then(|word| word.parse().ok()))
                else {
                    return Err(wrong("a message has no length"));
                };
                if length > MAX_MESSAGE {
                    return Err(wrong("a message is too large"));
                }
                let whole = end + 1 + length + 2;
                if from.len() < whole {
                    return Ok(None);
                }
                let subject = (*subject).to_owned();
                let id = words.get(1).and_then(|id| id.parse().ok()).unwrap_or(0);
                let mut payload = from.split_to(whole).freeze();
                payload.advance(end + 1);
                payload.truncate(length);
                return Ok(Some(Frame::Message(subject, id, payload)));
            }
            "INFO" => Frame::Info(serde_json::from_str(rest).map_err(|_| wrong("`INFO` is no JSON"))?),
            "PING" => Frame::Ping,
            "PONG" => Frame::Pong,
            "+OK" => Frame::Ok,
            "-ERR" => Frame::Error(rest.trim().trim_matches('\'').to_owned()),
            _ => return Err(wrong("it does not speak the protocol of NATS")),
        };
        from.advance(end + 1);
        Ok(Some(frame))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Feeds the bytes to the codec one at a time, and returns the frames.
    fn frames(bytes: &[u8]) -> Result<Vec<Frame>, String> {
        let mut buffer = BytesMut::new();
        let mut frames = Vec::new();
        for byte in bytes {
            buffer.extend_from_slice(&[*byte]);
            frames.extend(Codec.decode(&mut buffer).map_err(|error| error.to_string())?);
        }
        assert!(buffer.is_empty(), "{buffer:?}");
        Ok(frames)
    }

    #[test]
    fn lines_and_messages_are_told_apart() {
        let told = frames(
            b"INFO {\"a\":1} \r\n+OK\r\nMSG a.b 1 3\r\nx\r\n\r\nmsg a 0 to.me 0\r\n\r\nPING\r\n-ERR 'No'\r\n",
        );
        let message =
            |subject: &str, id, payload: &'static [u8]| Frame::Message(subject.into(), id, payload.into());
        let expected = [
            Frame::Info(json!({ "a": 1 })),
            Frame::Ok,
            message("a.b", 1, b"x\r\n"),
            message("a", 0, b""),
            Frame::Ping,
            Frame::Error("No".into()),
        ];
        assert_eq!(told.unwrap(), expected);
    }

    #[test]
    fn a_server_that_lies_is_left() {
        for wrong in [
            &b"MSG a 1 99999999999\r\n"[..],
            b"MSG a 1 -1\r\n",
            b"MSG\r\n",
            b"INFO x\r\n",
            b"HTTP/1.1 400\r\n",
        ] {
            frames(wrong).unwrap_err();
        }
        frames(&b"x".repeat(MAX_LINE)).unwrap_err();
    }

    #[test]
    fn wildcards_match_whole_tokens() {
        for (filter, is_match) in
            [("a.b", true), ("a.*", true), (">", true), ("a.b.>", false), ("a", false), ("a.b*", false)]
        {
            assert_eq!(matches(filter, "a.b"), is_match, "{filter}");
        }
    }

    #[test]
    fn a_subject_is_one_word() {
        for right in ["a", "plant.*.level", "plant.>"] {
            assert!(is_subject(right));
        }
        for wrong in ["", "a..b", "a b", "a\r\nPUB x 0", "a.\u{7}"] {
            assert!(!is_subject(wrong), "{wrong:?}");
        }
    }
}
