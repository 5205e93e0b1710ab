//! The current process: its limits, its threads and its terminal.

#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;

use std::io;
use std::process::Command;

#[cfg(unix)]
use self::unix as sys;
#[cfg(windows)]
use self::windows as sys;

/// Whether [`replace`] works on this system.
pub const CAN_BE_REPLACED: bool = cfg!(unix);

/// Runs `command` in place of this program, with the same process id and name, and with `input` on standard input.
///
/// # Errors
/// If the program cannot be started. The kind is [`io::ErrorKind::WouldBlock`] if `input` does not fit into a pipe.
pub fn replace(command: &mut Command, input: &[u8]) -> io::Result<!> {
    sys::replace(command, input)
}

/// Raises the limit on open files and connections as far as the system allows, and returns the resulting limit.
pub fn open_files() -> usize {
    sys::open_files()
}

/// Lets the calling thread yield to the other threads of this process.
///
/// # Errors
/// If the system refuses, or has no priority for single threads.
pub fn lower_thread_priority() -> io::Result<()> {
    sys::lower_thread_priority()
}

/// Discards what the user has typed and this process has not read yet.
///
/// # Errors
/// If standard input is no terminal.
pub fn discard_typed_input() -> io::Result<()> {
    sys::discard_typed_input()
}

/// Lets the terminal interpret the escape codes for colours. The classic console of Windows would print them.
pub fn enable_colours() {
    #[cfg(windows)]
    for console in [winapi_util::console::Console::stdout(), winapi_util::console::Console::stderr()] {
        // A stream that is no console needs no setting.
        let _ = console.and_then(|mut console| console.set_virtual_terminal_processing(true));
    }
}

/// Lets a restarted process listen on its earlier address at once.
///
/// # Errors
/// If the system refuses the option.
pub fn allow_rebinding(socket: &tokio::net::TcpSocket) -> io::Result<()> {
    // Windows allows that anyway. There, the option would let two hosts listen on one port.
    socket.set_reuseaddr(cfg!(unix))
}

/// Returns this process's mounts, in the format of Linux's `mountinfo`. The text is empty on other systems.
pub fn mount_table() -> String {
    cfg_select! {
        target_os = "linux" => std::fs::read_to_string("/proc/self/mountinfo").unwrap_or_default(),
        _ => String::new(),
    }
}

/// Returns the collector of the metrics `process_*`. Only Linux has one.
pub fn metrics() -> Option<Box<dyn prometheus::core::Collector>> {
    cfg_select! {
        target_os = "linux" => Some(Box::new(prometheus::process_collector::ProcessCollector::for_self())),
        _ => None,
    }
}
