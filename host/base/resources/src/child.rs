//! Limits for child processes that read untrusted data.

use std::fs;

use rustix::process::{Resource, Rlimit, setrlimit};

/// The scheduling priority of a child (`nice`).
const NICENESS: i32 = 10;

/// The environment variable that sets how much address space the allocator (mimalloc) of a child process
/// reserves at once, in KiB. The default is 1 GiB, which would count against the child's address space limit.
pub const CHILD_ALLOCATOR: (&str, &str) = ("MIMALLOC_ARENA_RESERVE", "32768");

/// Limits the CPU time, the address space and the open files of the current process. A child process that
/// reads untrusted data calls this.
///
/// # Errors
/// When the operating system rejects a limit.
pub fn limit_child(cpu_seconds: u64, memory_bytes: u64, open_files: u64) -> rustix::io::Result<()> {
    // Make the kernel's out-of-memory killer choose this process before the host. The error is ignored
    // because only Linux has this file.
    let _ = fs::write("/proc/self/oom_score_adj", "1000");
    let both = |value: u64| Rlimit { current: Some(value), maximum: Some(value) };
    setrlimit(Resource::Core, both(0))?;
    setrlimit(Resource::Nofile, both(open_files))?;
    setrlimit(Resource::As, both(memory_bytes))?;
    // At the soft limit, the kernel sends SIGXCPU, which tells the parent why the child ended. At the hard
    // limit, one second later, the kernel kills the child.
    setrlimit(Resource::Cpu, Rlimit { current: Some(cpu_seconds), maximum: Some(cpu_seconds + 1) })?;
    // Lowering the priority is only a courtesy to other processes, so a failure does not matter.
    let _ = rustix::process::nice(NICENESS);
    Ok(())
}
