//! The rows of a query to a PostgreSQL server. The server writes each row as JSON, so that its types need not be known here.

use std::error::Error;
use std::fs::File;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::{BufMut as _, BytesMut};
use futures::TryStreamExt as _;
use inquisitor_journal::{Failure, Inquiry};
use inquisitor_runtime::client::{self, Encryption};
use inquisitor_substrate::database::Query;
use serde_json::Value;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio_postgres::error::SqlState;
use tokio_postgres::types::{Format, IsNull, ToSql, Type, to_sql_checked};
use tokio_postgres::{Client, Config, NoTls};
use tokio_util::task::AbortOnDropHandle;
use url::Url;

use super::rows::Rows;
use super::{failed, unavailable};
use crate::Engine;

/// Largest message of the server, in bytes. A message has one row at most.
const MAX_MESSAGE: u32 = 2 << 20;
/// Most bytes of all messages together that are no rows of the query. The client may keep each of them in memory, with
/// [`OVERHEAD`] bytes of its own.
const MAX_OTHERS: u32 = 512 << 10;
const OVERHEAD: u32 = 256;
/// Most requests that the server answers. The client looks up each unknown type, and then the types that it is made of: a
/// hostile server could make up more and more, until the client's stack overflows.
const MAX_ANSWERS: u32 = 64;
/// The type of a message that is a row.
const ROW: u8 = b'D';
/// The type of the message that ends an answer.
const READY: u8 = b'Z';
/// Has the server look every second whether its client is still there, and stop the query if not. Servers before version 14
/// cannot do that, and ignore it.
const STOP_WHEN_CLIENT_LEAVES: &str =
    "SELECT set_config(name, '1s', true) FROM pg_settings WHERE name = 'client_connection_check_interval'";

impl Engine {
    pub(super) async fn query_postgres(
        &self,
        inquiry: &Inquiry,
        url: &str,
        authority: String,
        query: &Query,
        patience: Duration,
    ) -> Result<File, Failure> {
        let database = Url::parse(url).map_err(|error| failed(format!("`{url}` is no address: {error}")))?;
        let mut config = Config::new();
        config.application_name("inquisitor").dbname(database.path().trim_start_matches('/'));
        config.user(query.user.as_deref().unwrap_or("inquisitor"));
        if let Some(password) = &query.password {
            config.password(password);
        }
        let encryption = if query.tls { Encryption::Asked(&POSTGRES) } else { Encryption::None };
        let trust = (query.certificates.as_deref(), query.identity.as_deref());
        let server = self.dial(inquiry, &authority, trust, encryption).await?;
        let (url, query) = (url.to_owned(), query.clone());
        // The server decides how much computing it takes to log in and to read what it sends, so others go first.
        let rows = self.yielding(async move {
            let told = |error| told(&url, &error);
            let reads_rows = Arc::new(AtomicBool::new(false));
            let server = Bounded::new(server, reads_rows.clone());
            let (mut client, connection) = config.connect_raw(server, NoTls).await.map_err(told)?;
            let connection = AbortOnDropHandle::new(tokio::spawn(connection));
            let rows = ask(&mut client, &url, &query, patience, &reads_rows).await;
            // The client only learns that the connection has ended. The connection itself knows why.
            if rows.is_err()
                && client.is_closed()
                && let Ok(Err(error)) = connection.await
            {
                return Err(told(error));
            }
            rows
        });
        rows.await.map_err(unavailable)?
    }
}

async fn ask(
    client: &mut Client,
    url: &str,
    query: &Query,
    patience: Duration,
    reads_rows: &AtomicBool,
) -> Result<File, Failure> {
    let told = |error| told(url, &error);
    let transaction = client.build_transaction().read_only(true).start().await.map_err(told)?;
    let patience = patience.as_millis();
    let settings = format!(
        "SET LOCAL TIME ZONE 'UTC'; SET LOCAL statement_timeout = {patience}; {STOP_WHEN_CLIENT_LEAVES}"
    );
    transaction.batch_execute(&settings).await.map_err(told)?;
    let as_json = format!("SELECT row_to_json(found)::text FROM (\n{}\n) AS found", query.text);
    let statement = transaction.prepare(&as_json).await.map_err(|error| {
        let is_syntax = error.code() == Some(&SqlState::SYNTAX_ERROR);
        match told(error) {
            Failure::Failed { message } if is_syntax => Failure::Failed {
                message: format!("{message}; the query must be one statement that reads rows, as `SELECT`"),
            },
            failure => failure,
        }
    })?;
    reads_rows.store(true, Ordering::Relaxed);
    let answers = transaction.query_raw(&statement, query.values.iter().map(Bound)).await.map_err(told)?;
    let mut answers = std::pin::pin!(answers);
    let mut rows = Rows::new()?;
    while let Some(row) = answers.try_next().await.map_err(told)? {
        rows.push(format!("{}\n", row.try_get::<_, &str>(0).map_err(told)?).as_bytes()).await?;
    }
    rows.finish().await
}

/// How a client of PostgreSQL asks for TLS, and how a server agrees (`SSLRequest` of its protocol, version 3).
const POSTGRES: client::AsksForTls = client::AsksForTls {
    request: &[0, 0, 0, 8, 4, 210, 22, 47],
    agreed: b'S',
    hint: "the server speaks no TLS; `tls: false` goes on without, where the network in between is trusted",
};

/// Ends the connection when a message is announced as too long: the client would hold all of it in memory.
struct Bounded {
    server: Box<dyn client::Stream>,
    /// Type and length of the current message.
    head: [u8; 5],
    /// How many bytes of `head` have come.
    known: usize,
    /// Bytes of the current message that are still to come.
    rest: usize,
    /// Whether the query was sent, so that rows belong to its answer.
    reads_rows: Arc<AtomicBool>,
    /// Bytes of all messages that were no such rows.
    others: u32,
    /// Requests that were answered.
    answers: u32,
}

impl Bounded {
    fn new(server: Box<dyn client::Stream>, reads_rows: Arc<AtomicBool>) -> Self {
        Self { server, reads_rows, head: [0; 5], known: 0, rest: 0, others: 0, answers: 0 }
    }

    fn look(&mut self, mut bytes: &[u8]) -> io::Result<()> {
        while let Some((first, others)) = bytes.split_first() {
            if self.rest > 0 {
                let passed = self.rest.min(bytes.len());
                (bytes, self.rest) = (&bytes[passed..], self.rest - passed);
                continue;
            }
            self.head[self.known] = *first;
            (bytes, self.known) = (others, self.known + 1);
            if let [kind, length @ ..] = self.head
                && self.known == self.head.len()
            {
                let length = u32::from_be_bytes(length);
                if kind != ROW || !self.reads_rows.load(Ordering::Relaxed) {
                    self.others = self.others.saturating_add(length).saturating_add(OVERHEAD);
                }
                self.answers += u32::from(kind == READY);
                if self.others > MAX_OTHERS || self.answers > MAX_ANSWERS {
                    return Err(io::Error::other("the server says too much beside rows"));
                }
                if length > MAX_MESSAGE {
                    return Err(io::Error::other(format!(
                        "a row has {length} bytes, and may have {MAX_MESSAGE}"
                    )));
                }
                // The length counts itself.
                (self.known, self.rest) = (0, length.saturating_sub(4) as usize);
            }
        }
        Ok(())
    }
}

impl AsyncRead for Bounded {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        into: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = into.filled().len();
        ready!(Pin::new(&mut self.server).poll_read(context, into))?;
        Poll::Ready(self.look(&into.filled()[before..]))
    }
}

impl AsyncWrite for Bounded {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.server).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.server).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.server).poll_shutdown(context)
    }
}

/// What went wrong, in the server's words where it has some.
fn told(url: &str, error: &tokio_postgres::Error) -> Failure {
    let Some(answer) = error.as_db_error() else {
        let cause = error.source().map(|source| format!(": {source}")).unwrap_or_default();
        return unavailable(format!("{url}: {error}{cause}"));
    };
    let mut message = format!("{url}: {}", answer.message());
    for more in [answer.detail(), answer.hint()].into_iter().flatten() {
        message.push_str(&format!("; {more}"));
    }
    // Connections, resources, the operator, the system: appendix A of PostgreSQL's documentation.
    let is_transient = ["08", "53", "57", "58"].iter().any(|class| answer.code().code().starts_with(class));
    if is_transient { unavailable(message) } else { failed(message) }
}

/// A value, sent as text. The server turns it into the type that the query needs.
#[derive(Debug)]
struct Bound<'a>(&'a Value);

impl ToSql for Bound<'_> {
    fn to_sql(&self, _: &Type, out: &mut BytesMut) -> Result<IsNull, Box<dyn Error + Sync + Send>> {
        match self.0 {
            Value::Null => return Ok(IsNull::Yes),
            Value::String(text) => out.put(text.as_bytes()),
            value => out.put(value.to_string().as_bytes()),
        }
        Ok(IsNull::No)
    }

    fn accepts(_: &Type) -> bool {
        true
    }

    fn encode_format(&self, _: &Type) -> Format {
        Format::Text
    }

    to_sql_checked!();
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_are_told_apart_wherever_they_are_cut() {
        let small = [b"D\0\0\0\x06ab".as_slice(), b"Z\0\0\0\x05I", b"1\0\0\0\x04"].concat();
        let large = [&small[..], b"D\0\x30\0\0"].concat();
        for size in 1..large.len() {
            let mut bounded = Bounded::new(Box::new(tokio::io::empty()), Arc::default());
            small.chunks(size).for_each(|part| bounded.look(part).unwrap());
            let mut bounded = Bounded::new(Box::new(tokio::io::empty()), Arc::default());
            assert!(large.chunks(size).any(|part| bounded.look(part).is_err()), "{size}");
        }
    }

    #[test]
    fn a_server_cannot_have_the_client_ask_without_end() {
        let mut bounded = Bounded::new(Box::new(tokio::io::empty()), Arc::default());
        let answer = b"Z\0\0\0\x05I".as_slice();
        (0..MAX_ANSWERS).for_each(|_| bounded.look(answer).unwrap());
        assert!(bounded.look(answer).is_err());
        // Nor can the server answer with more than the client can hold.
        let mut bounded = Bounded::new(Box::new(tokio::io::empty()), Arc::default());
        let row = [b"D\0\x10\0\0".as_slice(), &[0; (1 << 20) - 4]].concat();
        assert!((0..5).any(|_| bounded.look(&row).is_err()));
    }
}
