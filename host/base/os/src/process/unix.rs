//! The current process on Linux and macOS.

use std::io::{self, Write as _};
use std::os::unix::process::CommandExt as _;
use std::process::Command;

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use rustix::termios::{QueueSelector, tcflush};

/// The `nice` value of a thread that yields. A normal thread that competes with it gets three quarters of the processor.
const NICENESS: i32 = 5;

/// The most open files that every version of macOS grants, although it reports no hard limit.
const MACOS_OPEN_FILES: u64 = 10_240;

pub(super) fn replace(command: &mut Command, input: &[u8]) -> io::Result<!> {
    let (reader, mut writer) = io::pipe()?;
    // Nobody reads the pipe yet, so writing more than its capacity would block for ever.
    rustix::io::ioctl_fionbio(&writer, true)?;
    writer.write_all(input)?;
    drop(writer);
    if let Some(name) = std::env::args_os().next() {
        command.arg0(name);
    }
    Err(command.stdin(reader).exec())
}

pub(super) fn open_files() -> usize {
    let limit = getrlimit(Resource::Nofile);
    let wanted =
        if cfg!(target_os = "macos") { limit.maximum.or(Some(MACOS_OPEN_FILES)) } else { limit.maximum };
    let raised = setrlimit(Resource::Nofile, Rlimit { current: wanted, maximum: limit.maximum });
    let files = if raised.is_ok() { wanted } else { limit.current };
    files.and_then(|files| usize::try_from(files).ok()).unwrap_or(usize::MAX)
}

pub(super) fn lower_thread_priority() -> io::Result<()> {
    // On macOS, `nice` would slow down the whole process.
    if cfg!(target_os = "macos") {
        return Err(io::ErrorKind::Unsupported.into());
    }
    rustix::process::nice(NICENESS)?;
    Ok(())
}

pub(super) fn discard_typed_input() -> io::Result<()> {
    Ok(tcflush(io::stdin(), QueueSelector::IFlush)?)
}
