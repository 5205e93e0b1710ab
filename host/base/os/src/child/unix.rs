//! Limits by `setrlimit`.

#![allow(unsafe_code)]

use std::fs::{self, File};
use std::io;
use std::os::fd::FromRawFd as _;
use std::os::unix::process::ExitStatusExt as _;
use std::process::ExitStatus;
use std::sync::LazyLock;

use rustix::process::{Resource as Limited, Rlimit, setrlimit};

use super::{Limits, Resource};

/// The scheduling priority of a child (`nice`).
const NICENESS: i32 = 10;

// SAFETY: the standard streams are always open, and a static is never dropped.
pub(super) static INPUT: LazyLock<File> = LazyLock::new(|| unsafe { File::from_raw_fd(libc::STDIN_FILENO) });
pub(super) static OUTPUT: LazyLock<File> =
    LazyLock::new(|| unsafe { File::from_raw_fd(libc::STDOUT_FILENO) });

pub(super) fn apply(limits: &Limits) -> io::Result<()> {
    // macOS refuses limits on memory, because every process there begins with a huge address space.
    if cfg!(target_os = "linux") {
        // Make the kernel's out-of-memory killer choose this process before the host. `/proc` may not be mounted.
        let _ = fs::write("/proc/self/oom_score_adj", "1000");
        limit(Limited::As, limits.address_bytes)?;
        limit(Limited::Data, limits.writable_bytes)?;
    }
    limit(Limited::Core, 0)?;
    limit(Limited::Nofile, limits.open_files)?;
    if let Some(bytes) = limits.file_bytes {
        limit(Limited::Fsize, bytes)?;
    }
    // At the soft limit, the kernel sends SIGXCPU, which tells the parent why the child ended. At the hard
    // limit, one second later, the kernel kills the child.
    setrlimit(
        Limited::Cpu,
        Rlimit { current: Some(limits.cpu_seconds), maximum: Some(limits.cpu_seconds + 1) },
    )?;
    // Lowering the priority is only a courtesy to other processes, so a failure does not matter.
    let _ = rustix::process::nice(NICENESS);
    Ok(())
}

fn limit(resource: Limited, value: u64) -> rustix::io::Result<()> {
    setrlimit(resource, Rlimit { current: Some(value), maximum: Some(value) })
}

pub(super) fn exhausted(status: ExitStatus, said: &str) -> Option<Resource> {
    match status.signal() {
        Some(libc::SIGXCPU) => Some(Resource::Time),
        // Running out of memory shows in three ways. Rust's allocator prints a message and aborts, a thread
        // that gets no stack panics, or the kernel's OOM killer kills the child without a message.
        Some(libc::SIGABRT) if said.contains("memory allocation") => Some(Resource::Memory),
        None if said.contains("Resource temporarily unavailable")
            || said.contains("Cannot allocate memory") =>
        {
            Some(Resource::Memory)
        }
        Some(libc::SIGKILL) => Some(Resource::Memory),
        Some(libc::SIGSEGV | libc::SIGABRT)
            if said.contains("stack overflow") || said.contains("overflowed its stack") =>
        {
            Some(Resource::Stack)
        }
        _ => None,
    }
}
