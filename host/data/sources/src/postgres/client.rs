//! Runs one read-only query. The server converts each row to JSON, so the client does not need to know the
//! column types.

use std::error::Error;
use std::fs::File;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::{BufMut as _, BytesMut};
use futures::TryStreamExt as _;
use futures::channel::oneshot;
use inquisitor_net::Stream;
use inquisitor_values::Failure;
use jiff::tz::TimeZone;
use serde_json::Value;
use tokio_postgres::error::SqlState;
use tokio_postgres::types::{Format, IsNull, ToSql, Type, to_sql_checked};
use tokio_postgres::{Client, Config, NoTls, Transaction};
use tokio_util::task::AbortOnDropHandle;

use super::bounded::Bounded;
use crate::failure::{failed, unavailable};
use crate::shared::database::{self, Query};
use crate::shared::spool::Spool;

/// Makes the server check every second whether its client is still connected, and stop the query if it is
/// not. Servers before version 14 lack the setting. Servers on Windows have the setting but refuse to change
/// it.
const STOP_WHEN_CLIENT_LEAVES: &str =
    "SELECT set_config(name, '1s', true) FROM pg_settings WHERE name = 'client_connection_check_interval'";

/// Logs in over a connection to the server, and returns the rows of the query as JSON lines. `first_row` is signalled when the
/// first row has arrived.
pub(super) async fn query(
    server: Box<dyn Stream>,
    url: String,
    query: Query,
    timeout: Duration,
    first_row: oneshot::Sender<()>,
    rows: Spool,
) -> Result<File, Failure> {
    let mut config = Config::new();
    config.application_name("inquisitor").dbname(database::name_in(&url)?);
    config.user(query.user.as_deref().unwrap_or("inquisitor"));
    if let Some(password) = &query.password {
        config.password(password);
    }
    let failure_of = |error| failure_of(&url, &error);
    let reads_rows = Arc::new(AtomicBool::new(false));
    let server = Bounded::new(server, reads_rows.clone());
    let (mut client, connection) = config.connect_raw(server, NoTls).await.map_err(failure_of)?;
    let connection = AbortOnDropHandle::new(tokio::spawn(connection));
    let rows = ask(&mut client, &url, &query, timeout, &reads_rows, first_row, rows).await;
    // The client's error only reports that the connection has closed. The connection task has the actual
    // reason.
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
    first_row: oneshot::Sender<()>,
    mut rows: Spool,
) -> Result<File, Failure> {
    let failure_of = |error| failure_of(url, &error);
    let transaction = client.build_transaction().read_only(true).start().await.map_err(failure_of)?;
    configure(&transaction, query, timeout).await.map_err(failure_of)?;
    // `found.*` always refers to the whole row. A plain `found` would refer to a column of that name if the
    // query has one.
    let as_json = format!("SELECT row_to_json(found.*)::text FROM (\n{}\n) AS found", query.text);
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
    let mut first_row = Some(first_row);
    while let Some(row) = answers.try_next().await.map_err(failure_of)? {
        if let Some(first_row) = first_row.take() {
            // The receiver is gone only if the request was dropped.
            let _ = first_row.send(());
        }
        rows.push(&line(row.try_get::<_, &str>(0).map_err(failure_of)?)).await?;
    }
    // Require the server's `CommandComplete` message, which is the only proof that no row is missing.
    if answers.rows_affected().is_none() {
        return Err(unavailable(format!("{url}: the answer ended before the query was complete")));
    }
    rows.finish().await
}

/// Applies the statement timeout and the other settings. They are set for this transaction only, because a
/// connection pooler may give the session to other clients afterwards.
async fn configure(
    transaction: &Transaction<'_>,
    query: &Query,
    timeout: Duration,
) -> Result<(), tokio_postgres::Error> {
    match transaction.batch_execute(STOP_WHEN_CLIENT_LEAVES).await {
        // The server rejected this optional setting. The error aborted the transaction, so start a new one.
        Err(error) if error.as_db_error().is_some() => {
            transaction.batch_execute("ROLLBACK; START TRANSACTION READ ONLY").await?;
        }
        result => result?,
    }
    let mut settings = format!("SET LOCAL statement_timeout = {}", timeout.as_millis());
    if let Some(zone) = zone_in_sql(query) {
        settings.push_str(&format!("; SET LOCAL TIME ZONE {zone}"));
    }
    transaction.batch_execute(&settings).await
}

/// Returns the session's time zone in the syntax of `SET TIME ZONE`. A zone name comes from the host's own
/// list of zones, so it needs no escaping.
fn zone_in_sql(query: &Query) -> Option<String> {
    Some(match query.zone.as_ref().and_then(TimeZone::iana_name) {
        Some(name) => format!("'{name}'"),
        // Use an interval, because the server would read a plain `'+02:00'` in the POSIX way, as two hours
        // west of UTC.
        None => format!("INTERVAL '{}' HOUR TO MINUTE", database::offset_text(query.current_offset()?)),
    })
}

/// Returns a row as a single line. The server copies a `json` column with its line breaks. Replacing them is
/// safe, because JSON allows line breaks only between tokens.
fn line(row: &str) -> Vec<u8> {
    row.bytes().map(|byte| if matches!(byte, b'\n' | b'\r') { b' ' } else { byte }).chain(*b"\n").collect()
}

/// Converts an error to a failure, using the server's own message if there is one.
fn failure_of(url: &str, error: &tokio_postgres::Error) -> Failure {
    let Some(answer) = error.as_db_error() else {
        let cause = error.source().map(|source| format!(": {source}")).unwrap_or_default();
        return unavailable(format!("{url}: {error}{cause}"));
    };
    let mut message = format!("{url}: {}", answer.message());
    for more in [answer.detail(), answer.hint()].into_iter().flatten() {
        message.push_str(&format!("; {more}"));
    }
    // The transient error classes are connection exceptions, insufficient resources, operator intervention
    // and system errors (appendix A of PostgreSQL's documentation).
    let is_transient = ["08", "53", "57", "58"].iter().any(|class| answer.code().code().starts_with(class));
    if is_transient { unavailable(message) } else { failed(message) }
}

/// A query parameter that is sent as text. The server converts it to the type that the query needs.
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
