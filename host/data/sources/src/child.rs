//! The entry point of the child process that runs untrusted readers.

use std::process::ExitCode;

use crate::mysql;
use crate::shared::{subprocess, tables};

/// Parses the data on standard input, and writes the rows to standard output. The program must then exit at
/// once with the returned code.
pub fn child_main() -> ExitCode {
    subprocess::serve(|table, rows| match table {
        Some(table) => tables::write(table, rows),
        None => mysql::client::write(rows),
    })
}
