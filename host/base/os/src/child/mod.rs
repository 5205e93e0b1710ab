//! Child processes that read untrusted data. The parent starts one with [`command`], the child calls [`Limits::apply`]
//! before it reads anything, and the parent asks [`exhausted`] why it has failed.

#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;

use std::fs::File;
use std::io;
use std::path::Path;
use std::process::ExitStatus;

use tokio::process::Command;

#[cfg(unix)]
use self::unix as sys;
#[cfg(windows)]
use self::windows as sys;

/// Prepares a child that is killed when it is dropped. It does not get the host's environment, which holds secrets.
pub fn command(program: &Path) -> Command {
    let mut command = Command::new(program);
    command.env_clear().kill_on_drop(true);
    // The address space that the allocator reserves at once, in KiB. The default of 1 GiB would count against the limit.
    command.env("MIMALLOC_ARENA_RESERVE", "32768");
    // Windows finds its libraries for sockets through this variable.
    #[cfg(windows)]
    if let Some(root) = std::env::var_os("SystemRoot") {
        command.env("SystemRoot", root);
    }
    command
}

/// The limits of a child. [`crate::System::missing_guards`] names those that a system cannot enforce.
#[derive(Debug, Clone, Copy)]
pub struct Limits {
    /// The processor time.
    pub cpu_seconds: u64,
    /// The address space, which includes the program's code and memory that is only reserved.
    pub address_bytes: u64,
    /// The memory that the child can fill with data.
    pub writable_bytes: u64,
    /// The number of open files, including the three standard streams.
    pub open_files: u64,
    /// The size of each file that the child writes. Windows has no such limit, so the child must count too.
    pub file_bytes: Option<u64>,
}

impl Limits {
    /// Limits the current process, and lowers its priority.
    ///
    /// # Errors
    /// When the operating system rejects a limit.
    pub fn apply(&self) -> io::Result<()> {
        sys::apply(self)
    }
}

/// Something that a child can run out of.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Resource {
    /// Processor time.
    Time,
    /// Memory.
    Memory,
    /// The stack of a thread.
    Stack,
}

/// Returns the resource that a failed child ran out of, if its status and its standard error output show one.
pub fn exhausted(status: ExitStatus, error_output: &str) -> Option<Resource> {
    sys::exhausted(status, error_output)
}

/// Returns standard input as a file. This takes none of the child's [`Limits::open_files`].
pub fn input() -> &'static File {
    &sys::INPUT
}

/// Returns standard output as a file, without the standard library's buffer for lines.
pub fn output() -> &'static File {
    &sys::OUTPUT
}
