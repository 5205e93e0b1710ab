//! The code that runs in the parent process. It starts the child, and collects the child's rows or error
//! message.

use std::fs::File;
use std::io::{self, Read as _, Seek as _};
use std::process::Stdio;
use std::time::Duration;

use inquisitor_substrate::table::Table;

use super::task::{CHILD, Error, LATER, REFUSED, TASK, Task};

/// The most bytes of rows that a child may write.
const MAX_ROWS_BYTES: u64 = 1 << 30;
/// The maximum number of bytes of a child's error message that are reported.
const MAX_MESSAGE: u64 = 1000;

/// Runs a child that writes rows to a temporary file. `input` is the file of `table`, or a MySQL job if
/// `table` is `None`. The child may use `memory` MiB, and `timeout` limits its processor time. The child is
/// killed when this future is dropped.
pub(crate) async fn run(
    input: File,
    table: Option<&Table>,
    memory: u64,
    timeout: Duration,
) -> Result<File, Error> {
    let rows = tempfile::tempfile().map_err(unavailable)?;
    run_into(&rows, input, table, memory, timeout).await?;
    Ok(rows)
}

/// Like [`run`], but writes into `rows`, an empty file that the caller provides. After a failure, the caller
/// can therefore check whether the child had written any rows.
pub(crate) async fn run_into(
    mut rows: &File,
    input: File,
    table: Option<&Table>,
    memory: u64,
    timeout: Duration,
) -> Result<(), Error> {
    let mut messages = tempfile::tempfile().map_err(unavailable)?;
    let task = Task {
        table: table.cloned(),
        cpu_seconds: timeout.as_secs().max(1),
        memory_bytes: memory << 20,
        output_bytes: MAX_ROWS_BYTES,
    };
    let program = std::env::current_exe().map_err(unavailable)?;
    let mut child = inquisitor_os::child::command(&program)
        .arg(CHILD)
        .env(TASK, task.to_json())
        .stdin(input)
        .stdout(rows.try_clone().map_err(unavailable)?)
        .stderr(Stdio::from(messages.try_clone().map_err(unavailable)?))
        .spawn()
        .map_err(unavailable)?;
    let status = child.wait().await.map_err(unavailable)?;
    if status.success() {
        return rows.rewind().map_err(unavailable);
    }
    let mut message = Vec::new();
    messages
        .rewind()
        .and_then(|()| messages.take(MAX_MESSAGE).read_to_end(&mut message))
        .map_err(unavailable)?;
    let message = String::from_utf8_lossy(&message).trim().to_owned();
    Err(match status.code() {
        Some(REFUSED) => Error::Malformed(message),
        Some(LATER) => Error::Unavailable(message),
        // The child crashed or hit a limit. Report a general message, because the child's own output would
        // only be useful to developers.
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
