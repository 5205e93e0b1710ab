//! Runs one read-only query, and writes its rows as JSON lines. This code runs in the child process.

use std::borrow::Cow;
use std::io::{Read as _, Write};
use std::net::Ipv4Addr;
use std::time::Duration;

use futures::TryStreamExt as _;
use mysql_async::consts::ColumnType;
use mysql_async::prelude::Queryable as _;
use mysql_async::{
    ClientIdentity, Column, Conn, DriverError, Error as Refusal, OptsBuilder, Params, Row, SslOpts, TxOpts,
    Value,
};
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use url::Url;

use crate::shared::database::Query;
use crate::shared::subprocess::input::From;
use crate::shared::subprocess::{Error, Rows, number};

/// Bytes of a message of the server, which has one row at most.
const MAX_MESSAGE: usize = 2 << 20;

/// What is asked of a server.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Job {
    /// The server's address as the manifest has it.
    pub(crate) url: String,
    /// A port of this machine that leads to the server.
    pub(crate) port: u16,
    /// The statement, and who asks.
    pub(crate) query: Query,
    /// How long the answer may take.
    pub(crate) timeout: Duration,
}

/// Write the rows for the job on the standard input.
pub(crate) fn write(rows: &mut Rows<impl Write>) -> Result<(), Error> {
    let malformed = |error: &dyn std::fmt::Display| Error::Malformed(error.to_string());
    let mut job = Vec::new();
    From(0).read_to_end(&mut job).map_err(|error| malformed(&error))?;
    let job: Job = serde_json::from_slice(&job).map_err(|error| malformed(&error))?;
    let url = Url::parse(&job.url).map_err(|error| malformed(&error))?;
    let query = &job.query;
    let options = OptsBuilder::default()
        .ip_or_hostname(Ipv4Addr::LOCALHOST.to_string())
        .tcp_port(job.port)
        // Else the client would change to a socket that the server names.
        .prefer_socket(false)
        .user(Some(query.user.as_deref().unwrap_or("inquisitor")))
        .pass(query.password.as_deref())
        .db_name(Some(url.path().trim_start_matches('/')).filter(|name| !name.is_empty()))
        .ssl_opts(query.tls.then(|| encrypted(&url, query)))
        .max_allowed_packet(Some(MAX_MESSAGE))
        .stmt_cache_size(0);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(|error| Error::Unavailable(error.to_string()))?;
    let asked = async { ask(Conn::new(options).await?, query, job.timeout, rows).await };
    runtime.block_on(asked).unwrap_or_else(|refusal| Err(error_of(&job.url, &refusal)))
}

/// The server must prove that it is the one that the manifest names, and may ask the same of the host.
fn encrypted(database: &Url, query: &Query) -> SslOpts {
    let name = database.host_str().unwrap_or_default().trim_matches(['[', ']']).to_owned();
    let pem = |text: &String| text.as_bytes().to_vec();
    let identity =
        query.identity.as_ref().map(|text| ClientIdentity::new(pem(text).into(), pem(text).into()));
    let options = SslOpts::default()
        .with_danger_tls_hostname_override(Some(Cow::Owned(name)))
        .with_client_identity(identity);
    match &query.certificates {
        None => options,
        Some(text) => options.with_root_certs(vec![pem(text).into()]).with_disable_built_in_roots(true),
    }
}

/// Write the rows that the server answers with. The outer error is the client's or the server's.
async fn ask(
    mut client: Conn,
    query: &Query,
    timeout: Duration,
    rows: &mut Rows<impl Write>,
) -> Result<Result<(), Error>, Refusal> {
    client.query_drop("SET time_zone = '+00:00'").await?;
    // The server ends the query in time. The first limit is MariaDB's, in seconds, the second MySQL's, in milliseconds;
    // each server refuses the other's.
    for limit in [
        format!("SET max_statement_time = {}", timeout.as_secs_f64()),
        format!("SET max_execution_time = {}", timeout.as_millis()),
    ] {
        match client.query_drop(limit).await {
            Err(Refusal::Server(_)) | Ok(()) => {}
            Err(error) => return Err(error),
        }
    }
    let mut transaction = client.start_transaction(TxOpts::new().with_readonly(true).to_owned()).await?;
    let statement = transaction.prep(query.text.as_str()).await?;
    let columns = statement.columns().to_vec();
    if columns.is_empty() {
        return Ok(Err(Error::Malformed("the query must be one that reads rows, as `SELECT`".to_owned())));
    }
    let names: Vec<String> = columns.iter().map(|column| column.name_str().into_owned()).collect();
    let values: Vec<Value> = query.values.iter().map(value).collect();
    let values = if values.is_empty() { Params::Empty } else { Params::Positional(values) };
    let mut answer = transaction.exec_iter(&statement, values).await?;
    let Some(mut answers) = answer.stream::<Row>().await? else { return Ok(Ok(())) };
    while let Some(row) = answers.try_next().await? {
        let cells = names.iter().zip(&columns).zip(row.unwrap());
        let members = cells.map(|((name, column), cell)| Ok((name.as_str(), json(column, cell))));
        if let Err(message) = rows.write(members) {
            return Ok(Err(Error::Malformed(message)));
        }
    }
    Ok(Ok(()))
}

/// A value of the manifest, for a `?` of the query.
fn value(value: &Json) -> Value {
    match value {
        Json::Null => Value::NULL,
        Json::Bool(truth) => Value::Int((*truth).into()),
        Json::Number(number) => match (number.as_i64(), number.as_f64()) {
            (Some(integer), _) => Value::Int(integer),
            (None, number) => Value::Double(number.unwrap_or(f64::NAN)),
        },
        Json::String(text) => Value::Bytes(text.clone().into_bytes()),
        other => Value::Bytes(other.to_string().into_bytes()),
    }
}

/// A cell as PostgreSQL's `row_to_json` would write it.
fn json(column: &Column, cell: Value) -> Json {
    match cell {
        Value::NULL => Json::Null,
        Value::Int(integer) => integer.into(),
        Value::UInt(integer) => integer.into(),
        // Converted by its digits, so that 8.1 stays 8.1.
        Value::Float(single) => single.to_string().parse().map_or(Json::Null, number),
        Value::Double(double) => number(double),
        Value::Bytes(bytes) => {
            let text = String::from_utf8_lossy(&bytes).into_owned();
            let is_number = matches!(
                column.column_type(),
                ColumnType::MYSQL_TYPE_DECIMAL | ColumnType::MYSQL_TYPE_NEWDECIMAL
            );
            match text.parse::<f64>() {
                Ok(number) if is_number => number.into(),
                _ => text.into(),
            }
        }
        Value::Date(year, month, day, ..) if column.column_type() == ColumnType::MYSQL_TYPE_DATE => {
            format!("{year:04}-{month:02}-{day:02}").into()
        }
        Value::Date(year, month, day, hour, minute, second, micro) => {
            // Only a `TIMESTAMP` has a known zone: that of the session, UTC.
            let offset = if column.column_type() == ColumnType::MYSQL_TYPE_TIMESTAMP { "Z" } else { "" };
            format!("{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}.{micro:06}{offset}")
                .into()
        }
        Value::Time(is_negative, days, hours, minutes, seconds, micro) => {
            let sign = if is_negative { "-" } else { "" };
            let hours = u64::from(days) * 24 + u64::from(hours);
            format!("{sign}{hours:02}:{minutes:02}:{seconds:02}.{micro:06}").into()
        }
    }
}

/// What went wrong, in the server's words where it has some.
fn error_of(url: &str, refusal: &Refusal) -> Error {
    match refusal {
        // Too many connections, a lock that others hold, a deadlock.
        Refusal::Server(answer) if matches!(answer.code, 1040 | 1205 | 1213) => {
            Error::Unavailable(format!("{url}: {}", answer.message))
        }
        Refusal::Server(answer) => Error::Malformed(format!("{url}: {}", answer.message)),
        Refusal::Driver(DriverError::NoClientSslFlagFromServer) => Error::Malformed(format!(
            "{url}: the server speaks no TLS; `tls: false` goes on without, where the network in between is trusted"
        )),
        refusal => Error::Unavailable(format!("{url}: {refusal}")),
    }
}
