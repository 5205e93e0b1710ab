//! The entry point of the child process that runs untrusted readers.

use std::process::ExitCode;

use crate::mysql;
use crate::shared::{subprocess, tables};

/// Writes the rows of the standard input to the standard output. The program must exit with the returned code at once.
pub fn child_main() -> ExitCode {
    subprocess::serve(|table, rows| match table {
        Some(table) => tables::write(table, rows),
        None => mysql::client::write(rows),
    })
}
