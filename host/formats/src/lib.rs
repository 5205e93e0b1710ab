//! Workbooks as CSV, and Parquet files, SQLite databases and the answers of MySQL servers as JSON lines.
//!
//! The libraries that read them are large and trust what a file or a server says: a few bytes may ask for gigabytes of
//! memory. So they run in a child process with little memory that can open hardly any files. It writes the rows into a
//! file, which is read like any other.
//!
//! [`read`] and [`ask`] are the parent's end. The child is this very program, which calls [`child_main`] when it is
//! started as [`CHILD`].

mod child;
mod input;
mod mysql;
mod parquet;
mod sqlite;
mod workbook;

use std::fs::File;
use std::io::{self, Read as _, Seek as _};
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use inquisitor_manifest::spec::Substrate;
use inquisitor_runtime::CHILD_ALLOCATOR;
use inquisitor_substrate::OpenError;
use inquisitor_substrate::batch::Source;
use inquisitor_substrate::table::{Format, Table};
use tokio::process::Command;

pub use self::child::child_main;
pub use self::mysql::Question;

/// The hidden subcommand under which a program calls [`child_main`].
pub const CHILD: &str = "__rows";

/// Bytes of a database, all of which the child has in memory.
const MAX_DATABASE_BYTES: u64 = 256 << 20;
/// Bytes of the rows.
const MAX_ROWS_BYTES: u64 = 1 << 30;
/// MiB that the child may take beside a database.
const MEMORY_MIB: u64 = 128;
/// The same for a workbook. All its texts are in memory, and so is a whole sheet unless the file is xlsx.
const WORKBOOK_MIB: usize = 192;
/// The same for a client of a server, which holds one row at a time.
pub const CLIENT_MIB: u64 = 64;
/// Bytes of the child's message that are passed on.
const TOLD: u64 = 1000;

/// Why there are no rows.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The content is not as it should be, or the query cannot be run. Says where and why.
    #[error("{0}")]
    Malformed(String),
    /// Another attempt may succeed.
    #[error("{0}")]
    Unavailable(String),
}

/// MiB of memory that it takes to read such a file.
///
/// # Errors
/// When the database is too large, or its size is not known.
pub fn memory_mib(file: &File, format: Format) -> Result<usize, Error> {
    match format {
        Format::Parquet => return Ok(MEMORY_MIB as usize),
        Format::Workbook => return Ok(WORKBOOK_MIB),
        Format::Sqlite => {}
    }
    let length = file.metadata().map_err(|error| Error::Unavailable(error.to_string()))?.len();
    if length > MAX_DATABASE_BYTES {
        return Err(Error::Malformed(format!(
            "the database has {length} bytes; {MAX_DATABASE_BYTES} can be read. Export what is needed, or read it from a server \
             with a source of the type `database`"
        )));
    }
    Ok((MEMORY_MIB + (length >> 20)) as usize)
}

/// The rows of a file as text, in a temporary file without a name. `patience` limits the CPU time of the child.
/// The child ends when this future is dropped.
///
/// # Errors
/// What the child says.
pub async fn read(file: File, table: &Table, patience: Duration) -> Result<File, Error> {
    let memory = memory_mib(&file, table.format)? as u64;
    rows(file, Some(table), memory, patience).await
}

/// The source of a finished file of any format that is already open. A table that is not text is read by a child, whose
/// CPU time `patience` limits.
///
/// # Errors
/// When the parameters are wrong, or the file does not match them or cannot be read.
pub async fn open(
    file: File,
    substrate: &Substrate,
    patience: Duration,
) -> Result<Arc<dyn Source>, OpenError> {
    let path = match substrate {
        Substrate::File { path, .. } | Substrate::Brought { path, .. } => path.clone(),
        _ => String::new(),
    };
    let table = inquisitor_substrate::table_in(substrate, &file)?;
    let format = table.as_ref().map(|table| table.format);
    let file = match table {
        None => file,
        Some(table) => read(file, &table, patience).await.map_err(|error| match error {
            Error::Malformed(message) => OpenError::Malformed { path: path.clone(), message },
            Error::Unavailable(message) => OpenError::Unavailable { path: path.clone(), message },
        })?,
    };
    let substrate = substrate.clone();
    let opened = tokio::task::spawn_blocking(move || {
        inquisitor_substrate::read_rows(file, &substrate, format, false, Arc::default())
    });
    opened.await.map_err(|error| OpenError::Unavailable { path, message: error.to_string() })?
}

/// The rows that a MySQL server answers with, in a file like that of [`read`]. Takes [`CLIENT_MIB`] of memory.
///
/// # Errors
/// What the child says.
pub async fn ask(question: &Question) -> Result<File, Error> {
    // Not passed in the child's environment, because it has a password.
    let mut file = tempfile::tempfile().map_err(unavailable)?;
    serde_json::to_writer(&mut file, question).map_err(|error| Error::Malformed(error.to_string()))?;
    rows(file, None, CLIENT_MIB, question.patience).await
}

/// Have a child write rows. `input` is the file of `table`, or a question if that is `None`.
async fn rows(input: File, table: Option<&Table>, memory: u64, patience: Duration) -> Result<File, Error> {
    let mut rows = tempfile::tempfile().map_err(unavailable)?;
    let mut messages = tempfile::tempfile().map_err(unavailable)?;
    let task = child::Task {
        table: table.cloned(),
        cpu_seconds: patience.as_secs().max(1),
        memory_bytes: memory << 20,
        output_bytes: MAX_ROWS_BYTES,
    };
    let program = std::env::current_exe().map_err(unavailable)?;
    let mut child = Command::new(program)
        .arg(CHILD)
        .env_clear()
        .env(child::TASK, task.to_json())
        .env(CHILD_ALLOCATOR.0, CHILD_ALLOCATOR.1)
        .stdin(input)
        .stdout(rows.try_clone().map_err(unavailable)?)
        .stderr(Stdio::from(messages.try_clone().map_err(unavailable)?))
        .kill_on_drop(true)
        .spawn()
        .map_err(unavailable)?;
    let status = child.wait().await.map_err(unavailable)?;
    if status.success() {
        rows.rewind().map_err(unavailable)?;
        return Ok(rows);
    }
    let mut message = Vec::new();
    messages.rewind().and_then(|()| messages.take(TOLD).read_to_end(&mut message)).map_err(unavailable)?;
    let message = String::from_utf8_lossy(&message).trim().to_owned();
    Err(match status.code() {
        Some(child::REFUSED) => Error::Malformed(message),
        Some(child::LATER) => Error::Unavailable(message),
        // The child's message is then only of use to its developers.
        _ => Error::Malformed(format!(
            "reading it took more than {memory} MiB of memory, {} s or {MAX_ROWS_BYTES} bytes of rows, or its content is broken ({status})",
            task.cpu_seconds
        )),
    })
}

#[allow(clippy::needless_pass_by_value, reason = "errors are mapped with it")]
fn unavailable(error: io::Error) -> Error {
    Error::Unavailable(error.to_string())
}
