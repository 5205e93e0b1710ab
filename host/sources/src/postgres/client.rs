//! Runs one read-only query. The server writes each row as JSON, so the client need not know its types.

use std::error::Error;
use std::fs::File;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::{BufMut as _, BytesMut};
use futures::TryStreamExt as _;
use inquisitor_journal::Failure;
use inquisitor_net::Stream;
use serde_json::Value;
use tokio_postgres::error::SqlState;
use tokio_postgres::types::{Format, IsNull, ToSql, Type, to_sql_checked};
use tokio_postgres::{Client, Config, NoTls};
use tokio_util::task::AbortOnDropHandle;
use url::Url;

use super::bounded::Bounded;
use crate::failure::{failed, unavailable};
use crate::shared::database::Query;
use crate::shared::spool::Spool;

/// Has the server look every second whether its client is still there, and stop the query if not. Servers before version 14
/// cannot do that, and ignore it.
const STOP_WHEN_CLIENT_LEAVES: &str =
    "SELECT set_config(name, '1s', true) FROM pg_settings WHERE name = 'client_connection_check_interval'";

/// Logs in over a connection to the server, and returns the rows of the query as JSON lines.
pub(super) async fn query(
    server: Box<dyn Stream>,
    url: String,
    query: Query,
    timeout: Duration,
) -> Result<File, Failure> {
    let database = Url::parse(&url).map_err(|error| failed(format!("`{url}` is no address: {error}")))?;
    let mut config = Config::new();
    config.application_name("inquisitor").dbname(database.path().trim_start_matches('/'));
    config.user(query.user.as_deref().unwrap_or("inquisitor"));
    if let Some(password) = &query.password {
        config.password(password);
    }
    let failure_of = |error| failure_of(&url, &error);
    let reads_rows = Arc::new(AtomicBool::new(false));
    let server = Bounded::new(server, reads_rows.clone());
    let (mut client, connection) = config.connect_raw(server, NoTls).await.map_err(failure_of)?;
    let connection = AbortOnDropHandle::new(tokio::spawn(connection));
    let rows = ask(&mut client, &url, &query, timeout, &reads_rows).await;
    // The client only learns that the connection has ended. The connection itself knows why.
    if rows.is_err()
        && client.is_closed()
        && let Ok(Err(error)) = connection.await
    {
        return Err(failure_of(error));
    }
    rows
}

async fn ask(
    client: &mut Client,
    url: &str,
    query: &Query,
    timeout: Duration,
    reads_rows: &AtomicBool,
) -> Result<File, Failure> {
    let failure_of = |error| failure_of(url, &error);
    let transaction = client.build_transaction().read_only(true).start().await.map_err(failure_of)?;
    let timeout = timeout.as_millis();
    let settings = format!(
        "SET LOCAL TIME ZONE 'UTC'; SET LOCAL statement_timeout = {timeout}; {STOP_WHEN_CLIENT_LEAVES}"
    );
    transaction.batch_execute(&settings).await.map_err(failure_of)?;
    let as_json = format!("SELECT row_to_json(found)::text FROM (\n{}\n) AS found", query.text);
    let statement = transaction.prepare(&as_json).await.map_err(|error| {
        let is_syntax = error.code() == Some(&SqlState::SYNTAX_ERROR);
        match failure_of(error) {
            Failure::Failed { message } if is_syntax => Failure::Failed {
                message: format!("{message}; the query must be one statement that reads rows, as `SELECT`"),
            },
            failure => failure,
        }
    })?;
    reads_rows.store(true, Ordering::Relaxed);
    let answers =
        transaction.query_raw(&statement, query.values.iter().map(Bound)).await.map_err(failure_of)?;
    let mut answers = std::pin::pin!(answers);
    let mut rows = Spool::new()?;
    while let Some(row) = answers.try_next().await.map_err(failure_of)? {
        rows.push(format!("{}\n", row.try_get::<_, &str>(0).map_err(failure_of)?).as_bytes()).await?;
    }
    rows.finish().await
}

/// What went wrong, in the server's words where it has some.
fn failure_of(url: &str, error: &tokio_postgres::Error) -> Failure {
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
