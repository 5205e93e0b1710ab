//! Converts tables that are not text into text, in a child process. A workbook becomes CSV, and Parquet and
//! SQLite become JSON lines. From a PDF, the attached table file is extracted.

mod parquet;
mod pdf;
mod percent;
mod sqlite;
mod workbook;

use std::fs::File;
use std::io::Write;
use std::time::Duration;

use inquisitor_substrate::table::{Format, Table};

use super::subprocess::{self, Error, Rows, input};

/// The maximum size of a database in bytes. The child holds all of it in memory.
const MAX_DATABASE_BYTES: u64 = 256 << 20;
/// The memory, in MiB, that the child may use to read a Parquet file or a SQLite database. For SQLite, the
/// size of the database is added.
const MEMORY_MIB: u64 = 128;
/// The MiB that the child may use for a workbook. All of its strings are held in memory, and so is a whole
/// sheet unless the file is xlsx.
const WORKBOOK_MIB: usize = 192;

/// Returns the MiB of memory that are needed to read this file.
///
/// # Errors
/// When the database is too large, or its size is not known.
pub(crate) fn memory_mib(file: &File, format: Format) -> Result<usize, Error> {
    match format {
        Format::Parquet => return Ok(MEMORY_MIB as usize),
        Format::Workbook | Format::Pdf => return Ok(WORKBOOK_MIB),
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

/// Converts a table to text in a child process, and returns a temporary file with the rows. `timeout` limits
/// the processor time.
pub(crate) async fn convert(file: File, table: &Table, timeout: Duration) -> Result<File, Error> {
    let memory = memory_mib(&file, table.format)? as u64;
    subprocess::run(file, Some(table), memory, timeout).await
}

/// Reads the table from standard input, and writes its rows. This runs in the child.
pub(crate) fn write(table: &Table, rows: &mut Rows<impl Write>) -> Result<(), Error> {
    match table.format {
        Format::Parquet => parquet::write(table, rows),
        Format::Pdf => pdf::write(input::From(0), table.sheet.as_deref(), &mut rows.output),
        Format::Sqlite => sqlite::write(table, rows),
        Format::Workbook => workbook::write(input::From(0), table.sheet.as_deref(), &mut rows.output),
    }
    .map_err(Error::Malformed)
}
