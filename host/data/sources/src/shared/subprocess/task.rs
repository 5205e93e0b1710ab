//! The interface between the parent and the child process: the task, the exit codes and the errors.

use inquisitor_substrate::table::Table;
use inquisitor_values::Failure;

use crate::failure::{ReadError, failed, unavailable};

/// The hidden subcommand under which the program calls [`child_main`](crate::child_main).
pub const CHILD: &str = "__rows";

/// Environment variable with the [`Task`].
pub(crate) const TASK: &str = "INQUISITOR_ROWS";
/// The exit code for a failure that the file or the query caused.
pub(crate) const REFUSED: i32 = 65;
/// The exit code if another attempt may succeed.
pub(crate) const LATER: i32 = 75;

/// The reason that the child process did not deliver the rows.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Error {
    /// The content is malformed, or the query cannot be run. The text says where and why.
    #[error("{0}")]
    Malformed(String),
    /// Another attempt may succeed.
    #[error("{0}")]
    Unavailable(String),
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        match error {
            Error::Malformed(message) => failed(message),
            Error::Unavailable(message) => unavailable(message),
        }
    }
}

impl From<Error> for ReadError {
    fn from(error: Error) -> Self {
        Failure::from(error).into()
    }
}

/// The job for a child process, and the child's resource limits.
pub(crate) struct Task {
    /// The table to read from the file on standard input. `None` if the input is a query for a MySQL server.
    pub(crate) table: Option<Table>,
    pub(crate) cpu_seconds: u64,
    /// The memory that the host reserved for the child.
    pub(crate) memory_bytes: u64,
    pub(crate) output_bytes: u64,
}

impl Task {
    pub(crate) fn to_json(&self) -> String {
        let limits = [self.cpu_seconds, self.memory_bytes, self.output_bytes];
        serde_json::json!([self.table, limits]).to_string()
    }

    pub(crate) fn from_json(json: &str) -> Option<Self> {
        let (table, [cpu_seconds, memory_bytes, output_bytes]) = serde_json::from_str(json).ok()?;
        Some(Self { table, cpu_seconds, memory_bytes, output_bytes })
    }
}
