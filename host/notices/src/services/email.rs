//! Sends e-mail over SMTP. lettre implements the protocol, but the host opens and encrypts the connection
//! under its own rules.

use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use inquisitor_net::{Encryption, Gate, Stream, connect, encrypt};
use lettre::message::Mailbox;
use lettre::message::header::{ContentType, HeaderName, HeaderValue, MIME_VERSION_1_0};
use lettre::transport::smtp::authentication::{Credentials, DEFAULT_MECHANISMS};
use lettre::transport::smtp::client::{AsyncSmtpConnection, AsyncTokioStream};
use lettre::transport::smtp::commands::Starttls;
use lettre::transport::smtp::extension::ClientId;
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, ReadBuf};
use tokio::time::timeout;

use super::channel::{Channel, SendResult, TIMEOUT};
use crate::message::Message;

pub(super) async fn send(channel: &Channel, message: &Message) -> SendResult {
    let from: Mailbox = channel.receiver.from.as_deref().unwrap_or_default().parse()?;
    let domain = from.email.domain().to_owned();
    let mail = lettre::Message::builder()
        .from(from)
        .to(channel.receiver.to.concat().parse()?)
        // Break up `=?` with a zero-width space. Otherwise a mail program could decode part of a user-chosen
        // name as a MIME encoded word.
        .subject(message.subject.replace("=?", "=\u{200b}?"))
        .message_id(Some(format!("<{}@{domain}>", uuid::Uuid::new_v4())))
        .raw_header(HeaderValue::new(
            HeaderName::new_from_ascii_str("Auto-Submitted"),
            "auto-generated".to_owned(),
        ))
        .header(MIME_VERSION_1_0)
        .header(ContentType::TEXT_PLAIN)
        .body(message.text.clone())?;
    let session = timeout(TIMEOUT, log_in(channel, &ClientId::Domain(domain))).await;
    let mut session = session.map_err(
        |_| "the mail server does not answer; port 465 needs `smtps://`, and other ports `smtp://`",
    )??;
    let sent = timeout(4 * TIMEOUT, session.send(mail.envelope(), &mail.formatted())).await;
    sent.map_err(|_| "the mail server did not take the message in time")?
        .map_err(|error| format!("the mail server refused the message: {error}"))?;
    let _ = timeout(TIMEOUT, session.quit()).await;
    Ok(())
}

async fn log_in(channel: &Channel, hello: &ClientId) -> SendResult<AsyncSmtpConnection> {
    let receiver = &channel.receiver;
    let authority = channel.receiver.authority().unwrap_or_default();
    let gate = Gate::new(channel.grants.clone());
    let untrusted = |error| {
        format!(
            "TLS with {authority} failed: {error}; a private server needs its certificate in the receiver"
        )
    };
    let mut stream = connect(channel.grants.clone(), &authority, Encryption::None, TIMEOUT).await?;
    let mut is_encrypted = receiver.url.starts_with("smtps:");
    if is_encrypted {
        stream = encrypt(&gate, &authority, stream).await.map_err(untrusted)?;
    }
    let plain = SharedStream::new(stream);
    let mut session = AsyncSmtpConnection::connect_with_transport(Box::new(plain.clone()), hello).await?;
    if !is_encrypted && session.can_starttls() {
        session.command(Starttls).await?;
        let (reader, writer) = tokio::io::split(encrypt(&gate, &authority, plain).await.map_err(untrusted)?);
        // Start a new session, which discards all state from before TLS (RFC 3207, 4.2). A new session
        // expects a greeting, and the server does not repeat it, so supply one here.
        let greeted = SharedStream::new(Box::new(tokio::io::join(b"220 again\r\n".chain(reader), writer)));
        (session, is_encrypted) =
            (AsyncSmtpConnection::connect_with_transport(Box::new(greeted), hello).await?, true);
    }
    if let Some((user, password)) = receiver.user.clone().zip(receiver.password.clone()) {
        if !is_encrypted && !is_loopback(&authority) {
            return Err("the mail server offers no STARTTLS, so the password was not sent; try `smtps://` with port 465".into());
        }
        let login = session.auth(DEFAULT_MECHANISMS, &Credentials::new(user, password)).await;
        login.map_err(|error| format!("the mail server refused the login: {error}"))?;
    }
    Ok(session)
}

fn is_loopback(authority: &str) -> bool {
    authority.starts_with("localhost:")
        || authority.parse().is_ok_and(|address: SocketAddr| address.ip().is_loopback())
}

/// A shared handle to a stream. The lettre crate owns one clone, and the host keeps another so that it can
/// start TLS on the stream later.
#[derive(Clone)]
struct SharedStream(Arc<Mutex<Box<dyn Stream>>>);

impl SharedStream {
    fn new(stream: Box<dyn Stream>) -> Self {
        Self(Arc::new(Mutex::new(stream)))
    }
}

impl std::fmt::Debug for SharedStream {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("SharedStream")
    }
}

impl AsyncTokioStream for SharedStream {
    fn peer_addr(&self) -> io::Result<SocketAddr> {
        Err(io::ErrorKind::Unsupported.into())
    }
}

impl AsyncRead for SharedStream {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut *self.0.lock()).poll_read(context, buffer)
    }
}

impl AsyncWrite for SharedStream {
    fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut *self.0.lock()).poll_write(context, bytes)
    }

    fn poll_flush(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut *self.0.lock()).poll_flush(context)
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut *self.0.lock()).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_password_goes_unencrypted_only_to_this_machine() {
        let servers = ["127.0.0.1:25", "[::1]:25", "localhost:25", "localhost.example:25", "192.0.2.1:25"];
        assert_eq!(servers.map(super::is_loopback), [true, true, true, false, false]);
    }
}
