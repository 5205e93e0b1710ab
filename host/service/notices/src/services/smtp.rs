//! Sends e-mail over SMTP. lettre implements the protocol, but the host opens and encrypts the connection
//! under its own rules.

use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use inquisitor_net::{Encryption, Gate, Stream, connect, encrypt};
use lettre::transport::smtp::Error;
use lettre::transport::smtp::authentication::{Credentials, DEFAULT_MECHANISMS, Mechanism};
use lettre::transport::smtp::client::{AsyncSmtpConnection, AsyncTokioStream};
use lettre::transport::smtp::commands::Starttls;
use lettre::transport::smtp::extension::ClientId;
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, ReadBuf};
use tokio::time::timeout;

use super::channel::{Channel, TIMEOUT, is_loopback};
use super::oauth;
use super::undelivered::{AFTER_REFUSAL, SendResult, Undelivered};

/// How long a server may take to greet (RFC 5321, 4.5.3.2.1). Some servers wait on purpose, against spam.
pub(crate) const GREETING_TIMEOUT: Duration = Duration::from_secs(300);
/// How long a server may take for the login, and for one message.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(60);

/// Sends an e-mail. The host greets the server as `domain`.
pub(super) async fn send(channel: &Channel, domain: String, mail: &lettre::Message) -> SendResult {
    let shared = channel.mail.join(&channel.receiver, &channel.grants);
    let mut session = shared.lock().await;
    let opened = match session.take() {
        Some(opened) => opened,
        None => open(channel, &ClientId::Domain(domain)).await,
    };
    let mut connection = opened.inspect_err(|error| *session = Some(Err(error.clone())))?;
    // After an error the connection is dropped, so the next e-mail begins with a new one.
    let sent = timeout(COMMAND_TIMEOUT, connection.send(mail.envelope(), &mail.formatted())).await;
    let sent = sent.map_err(|_| "the mail server did not take the message in time")?;
    sent.map_err(|error| Undelivered {
        is_of_notice: error.is_permanent(),
        ..refusal("the message", &error)
    })?;
    if Arc::strong_count(&shared) > 1 {
        *session = Some(Ok(connection));
    } else {
        let _ = timeout(TIMEOUT, connection.quit()).await;
    }
    Ok(())
}

fn refusal(what: &str, error: &Error) -> Undelivered {
    Undelivered {
        why: format!("the mail server refused {what}: {error}"),
        is_of_notice: false,
        retry_after: if error.is_permanent() { AFTER_REFUSAL } else { Duration::ZERO },
    }
}

async fn open(channel: &Channel, hello: &ClientId) -> SendResult<AsyncSmtpConnection> {
    let authority = channel.receiver.authority().unwrap_or_default();
    let mut stream = connect(channel.grants.clone(), &authority, Encryption::None, TIMEOUT).await?;
    let is_encrypted = channel.receiver.url.starts_with("smtps:");
    if is_encrypted {
        stream = start_tls(channel, &authority, stream).await?;
    }
    let stream = SharedStream::new(stream);
    // A server that expects TLS at once never greets.
    let patience =
        if !is_encrypted && authority.ends_with(":465") { TIMEOUT } else { channel.greeting_timeout };
    let greeted =
        timeout(patience, AsyncSmtpConnection::connect_with_transport(Box::new(stream.clone()), hello)).await;
    let seconds = patience.as_secs();
    let greeted = greeted.map_err(|_| {
        format!("the mail server did not greet within {seconds} s; port 465 needs `smtps://`, and other ports `smtp://`")
    })?;
    let connection = greeted.map_err(|error| refusal("the connection", &error))?;
    let plain = if is_encrypted { None } else { Some(stream) };
    let logged_in = timeout(COMMAND_TIMEOUT, log_in(channel, connection, plain, hello)).await;
    logged_in.map_err(|_| "the mail server did not answer the login in time")?
}

async fn start_tls(
    channel: &Channel,
    authority: &str,
    stream: impl Stream + 'static,
) -> SendResult<Box<dyn Stream>> {
    let encrypted = timeout(TIMEOUT, encrypt(&Gate::new(channel.grants.clone()), authority, stream)).await;
    let encrypted = encrypted.map_err(|_| format!("TLS with {authority} did not begin in time"))?;
    Ok(encrypted.map_err(|error| {
        format!(
            "TLS with {authority} failed: {error}; a private server needs its certificate in the receiver"
        )
    })?)
}

/// `plain` is the stream of the connection, if that is not encrypted yet.
async fn log_in(
    channel: &Channel,
    mut connection: AsyncSmtpConnection,
    mut plain: Option<SharedStream>,
    hello: &ClientId,
) -> SendResult<AsyncSmtpConnection> {
    let receiver = &channel.receiver;
    let authority = receiver.authority().unwrap_or_default();
    if let Some(stream) = plain.take_if(|_| connection.can_starttls()) {
        connection.command(Starttls).await?;
        let (reader, writer) = tokio::io::split(start_tls(channel, &authority, stream).await?);
        // Start a new session, which discards all state from before TLS (RFC 3207, 4.2). A new session
        // expects a greeting, and the server does not repeat it, so supply one here.
        let greeted = SharedStream::new(Box::new(tokio::io::join(b"220 again\r\n".chain(reader), writer)));
        connection = AsyncSmtpConnection::connect_with_transport(Box::new(greeted), hello).await?;
    }
    let Some(user) = receiver.user.clone() else { return Ok(connection) };
    if plain.is_some() && !is_loopback(&authority) {
        return Err(
            "the mail server offers no STARTTLS, so the password was not sent; try `smtps://` with port 465"
                .into(),
        );
    }
    let (mechanisms, secret) = match &receiver.password {
        Some(password) => (DEFAULT_MECHANISMS, password.clone()),
        None => (&[Mechanism::Xoauth2][..], oauth::token(channel).await?),
    };
    let login = connection.auth(mechanisms, &Credentials::new(user, secret)).await;
    login.map_err(|error| refusal("the login", &error))?;
    Ok(connection)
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
