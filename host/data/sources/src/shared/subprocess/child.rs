//! The code that runs in the child process. The child sets its own resource limits before it reads any input,
//! writes the rows to its standard output, and exits.

use std::io::{self, BufWriter, ErrorKind, Write};
use std::process::ExitCode;

use inquisitor_os::child::{self, Limits};
use inquisitor_substrate::table::Table;
use serde_json::Value;

use super::task::{Error, LATER, REFUSED, TASK, Task};

/// The number of files that the child may have open: its three standard streams. A child that is a database
/// client needs more, for its connection and its event loop.
const OPEN_FILES: u64 = 3;
const OPEN_FILES_OF_CLIENT: u64 = 16;
/// The size of the output buffer, in bytes.
const CHUNK: usize = 1 << 20;
/// The bytes of address space that the program itself needs: its code, and the space that its allocator
/// reserves.
const OF_PROGRAM: u64 = 256 << 20;
/// Extra writable memory for the allocator's own tables, in bytes. The allocator's first arena alone has 64
/// MiB. Depending on the arena's address, the tables must grow before the arena can be used.
const OF_ALLOCATOR: u64 = 4 << 20;

/// Sets the limits, then runs `job`, which reads standard input and writes rows to standard output. Returns
/// the exit code.
pub(crate) fn serve(
    job: impl FnOnce(Option<&Table>, &mut Rows<BufWriter<Output>>) -> Result<(), Error>,
) -> ExitCode {
    let task = std::env::var(TASK).ok().and_then(|json| Task::from_json(&json));
    let Some(task) = task else {
        let _ = writeln!(std::io::stderr(), "this is for the host's own use");
        return ExitCode::FAILURE;
    };
    if let Err(error) = limits(&task).apply() {
        let _ = writeln!(std::io::stderr(), "cannot set limits: {error}");
        return ExitCode::FAILURE;
    }
    let mut rows =
        Rows { output: BufWriter::with_capacity(CHUNK, Output { bytes_left: task.output_bytes }), count: 0 };
    let written = job(task.table.as_ref(), &mut rows);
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

/// Returns whether the output's disk has more free space than the reserve that is kept for other uses.
fn has_room() -> bool {
    inquisitor_folder::has_room(io::stdout(), None).unwrap_or(true)
}

/// A writer for standard output, which the parent has redirected to a file. Writes fail when the disk is
/// almost full.
pub(crate) struct Output {
    /// The rest of the limit on the output, which not every system enforces itself.
    bytes_left: u64,
}

impl Write for Output {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if !has_room() {
            return Err(ErrorKind::StorageFull.into());
        }
        let length = child::output().write(bytes)?;
        self.bytes_left = self.bytes_left.checked_sub(length as u64).ok_or(ErrorKind::FileTooLarge)?;
        Ok(length)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

fn limits(task: &Task) -> Limits {
    Limits {
        cpu_seconds: task.cpu_seconds,
        address_bytes: task.memory_bytes + OF_PROGRAM,
        writable_bytes: task.memory_bytes + OF_ALLOCATOR,
        open_files: if task.table.is_some() { OPEN_FILES } else { OPEN_FILES_OF_CLIENT },
        file_bytes: Some(task.output_bytes),
    }
}

/// Writes rows to an output, as one JSON object per line.
pub(crate) struct Rows<W> {
    pub(crate) output: W,
    pub(crate) count: u64,
}

impl<W: std::io::Write> Rows<W> {
    /// Writes one row as a JSON object with these members. A `null` member is an absent value.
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

/// Converts a number to JSON. A number that JSON cannot represent, such as `NaN`, becomes a string. The
/// manifest can declare that this string means an absent value.
pub(crate) fn number(number: f64) -> Value {
    serde_json::Number::from_f64(number).map_or_else(|| number.to_string().into(), Value::Number)
}
