//! The current process on Windows.

#![allow(unsafe_code)]

use std::io;
use std::os::windows::io::AsRawHandle as _;
use std::process::Command;

use windows_sys::Win32::System::Console::FlushConsoleInputBuffer;
use windows_sys::Win32::System::Threading::{
    GetCurrentThread, SetThreadPriority, THREAD_PRIORITY_BELOW_NORMAL,
};

use crate::win32::check;

/// Windows allows millions of handles. It runs out of ports for connections first, and has this many by default.
const OPEN_FILES: usize = 16_384;

pub(super) fn replace(_command: &mut Command, _input: &[u8]) -> io::Result<!> {
    Err(io::ErrorKind::Unsupported.into())
}

pub(super) fn open_files() -> usize {
    OPEN_FILES
}

pub(super) fn lower_thread_priority() -> io::Result<()> {
    // SAFETY: the handle of the current thread is always valid.
    check(unsafe { SetThreadPriority(GetCurrentThread(), THREAD_PRIORITY_BELOW_NORMAL) })
}

pub(super) fn discard_typed_input() -> io::Result<()> {
    // SAFETY: the call only fails if the handle is not that of a console.
    check(unsafe { FlushConsoleInputBuffer(io::stdin().as_raw_handle()) })
}
