//! The child's end: sets its own limits before it reads a byte, writes the rows to its standard output and ends.

use std::io::{self, BufWriter, ErrorKind, Write};
use std::process::ExitCode;

use inquisitor_runtime::limit_child;
use inquisitor_substrate::table::{Format, Table};
use rustix::process::{Resource, Rlimit, setrlimit};
use serde_json::Value;

use crate::{Error, input, mysql, parquet, sqlite, workbook};

/// Environment variable with the [`Task`].
pub(crate) const TASK: &str = "INQUISITOR_ROWS";
/// The exit code if the file or the query is to blame.
pub(crate) const REFUSED: i32 = 65;
/// The exit code if another attempt may succeed.
pub(crate) const LATER: i32 = 75;
/// Files that the child may have open: its three streams. A client of a server also has its connection and an event
/// loop.
const OPEN_FILES: u64 = 3;
const OPEN_FILES_OF_CLIENT: u64 = 16;
/// Bytes that are written at once.
const CHUNK: usize = 1 << 20;
/// Bytes of address space that the program itself takes: its code, and what its allocator sets aside.
const OF_PROGRAM: u64 = 256 << 20;
/// Bytes of writable memory for the allocator's own tables. Its first arena alone has 64 MiB. At some addresses the tables
/// must grow before that arena can be used.
const OF_ALLOCATOR: u64 = 4 << 20;

/// What the child has to do, and its limits.
pub(crate) struct Task {
    /// What to read of the file on the standard input. `None` if that is a [`mysql::Question`].
    pub(crate) table: Option<Table>,
    pub(crate) cpu_seconds: u64,
    /// What the host reserved for the child.
    pub(crate) memory_bytes: u64,
    pub(crate) output_bytes: u64,
}

impl Task {
    pub(crate) fn to_json(&self) -> String {
        let limits = [self.cpu_seconds, self.memory_bytes, self.output_bytes];
        serde_json::json!([self.table, limits]).to_string()
    }

    fn from_json(json: &str) -> Option<Self> {
        let (table, [cpu_seconds, memory_bytes, output_bytes]) = serde_json::from_str(json).ok()?;
        Some(Self { table, cpu_seconds, memory_bytes, output_bytes })
    }
}

/// Write the rows of the standard input to the standard output. The program must exit with the returned code at once.
pub fn child_main() -> ExitCode {
    let task = std::env::var(TASK).ok().and_then(|json| Task::from_json(&json));
    let Some(task) = task else {
        let _ = writeln!(std::io::stderr(), "this is for the host's own use");
        return ExitCode::FAILURE;
    };
    if let Err(error) = limit(&task) {
        let _ = writeln!(std::io::stderr(), "cannot set limits: {error}");
        return ExitCode::FAILURE;
    }
    let mut rows = Rows { output: BufWriter::with_capacity(CHUNK, Output), count: 0 };
    let written = match &task.table {
        Some(table) => match table.format {
            Format::Parquet => parquet::write(table, &mut rows),
            Format::Sqlite => sqlite::write(table, &mut rows),
            Format::Workbook => workbook::write(input::From(0), table.sheet.as_deref(), &mut rows.output),
        }
        .map_err(Error::Malformed),
        None => mysql::write(&mut rows),
    };
    let written =
        written.and_then(|()| rows.output.flush().map_err(|error| Error::Malformed(error.to_string())));
    let error = match written {
        Ok(()) => return ExitCode::SUCCESS,
        Err(_) if !has_room() => Error::Unavailable("the disk of this host is almost full".to_owned()),
        Err(error) => error,
    };
    let _ = writeln!(std::io::stderr(), "{error}");
    let code = if matches!(error, Error::Unavailable(_)) { LATER } else { REFUSED };
    ExitCode::from(code as u8)
}

/// Whether the disk of the output has more free than is kept for others.
fn has_room() -> bool {
    inquisitor_folder::has_room(io::stdout(), None).unwrap_or(true)
}

/// The standard output, which is a file.
struct Output;

impl Write for Output {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if !has_room() {
            return Err(ErrorKind::StorageFull.into());
        }
        Ok(rustix::io::write(io::stdout(), bytes)?)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

fn limit(task: &Task) -> rustix::io::Result<()> {
    let open_files = if task.table.is_some() { OPEN_FILES } else { OPEN_FILES_OF_CLIENT };
    limit_child(task.cpu_seconds, task.memory_bytes + OF_PROGRAM, open_files)?;
    // This limit counts only writable memory, which is all that the child can fill.
    let writable = Some(task.memory_bytes + OF_ALLOCATOR);
    setrlimit(Resource::Data, Rlimit { current: writable, maximum: writable })?;
    setrlimit(Resource::Fsize, Rlimit { current: Some(task.output_bytes), maximum: Some(task.output_bytes) })
}

/// Where rows are written to, one JSON object a line.
pub(crate) struct Rows<W> {
    pub(crate) output: W,
    pub(crate) count: u64,
}

impl<W: std::io::Write> Rows<W> {
    /// Write a row with these members. `null` is an absent value.
    pub(crate) fn write<'n>(
        &mut self,
        members: impl Iterator<Item = Result<(&'n str, Value), String>>,
    ) -> Result<(), String> {
        self.count += 1;
        let written = |error: std::io::Error| format!("cannot write the rows: {error}");
        let mut before = b'{';
        for member in members {
            let (name, value) = member.map_err(|why| format!("row {}, {why}", self.count))?;
            self.output.write_all(&[before]).map_err(written)?;
            write!(self.output, "{}:{value}", Value::from(name)).map_err(written)?;
            before = b',';
        }
        self.output.write_all(b"}\n").map_err(written)
    }
}

/// A number for JSON. One that JSON does not have, as `NaN`, becomes text, which the manifest may declare as absent.
pub(crate) fn number(number: f64) -> Value {
    serde_json::Number::from_f64(number).map_or_else(|| number.to_string().into(), Value::Number)
}
