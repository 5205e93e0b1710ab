//! Limits by a job object. The crate `win32job` limits neither committed memory nor time, so this calls the system itself.

#![allow(unsafe_code)]

use std::fs::File;
use std::io;
use std::os::windows::io::{AsRawHandle as _, FromRawHandle as _};
use std::process::ExitStatus;
use std::ptr::null;
use std::sync::LazyLock;

use windows_sys::Win32::Foundation::{
    ERROR_NOT_ENOUGH_QUOTA, STATUS_NO_MEMORY, STATUS_QUOTA_EXCEEDED, STATUS_STACK_OVERFLOW,
};
use windows_sys::Win32::System::JobObjects::{
    AssignProcessToJobObject, CreateJobObjectW, JOB_OBJECT_LIMIT_ACTIVE_PROCESS,
    JOB_OBJECT_LIMIT_DIE_ON_UNHANDLED_EXCEPTION, JOB_OBJECT_LIMIT_PROCESS_MEMORY,
    JOB_OBJECT_LIMIT_PROCESS_TIME, JOBOBJECT_EXTENDED_LIMIT_INFORMATION, JobObjectExtendedLimitInformation,
    SetInformationJobObject,
};
use windows_sys::Win32::System::Threading::{
    BELOW_NORMAL_PRIORITY_CLASS, GetCurrentProcess, SetPriorityClass,
};

use super::{Limits, Resource};
use crate::win32::check;

const TICKS_PER_SECOND: u64 = 10_000_000;

// SAFETY: the parent has given the child both streams, and a static is never dropped.
pub(super) static INPUT: LazyLock<File> =
    LazyLock::new(|| unsafe { File::from_raw_handle(io::stdin().as_raw_handle()) });
pub(super) static OUTPUT: LazyLock<File> =
    LazyLock::new(|| unsafe { File::from_raw_handle(io::stdout().as_raw_handle()) });

pub(super) fn apply(limits: &Limits) -> io::Result<()> {
    let mut settings = JOBOBJECT_EXTENDED_LIMIT_INFORMATION {
        ProcessMemoryLimit: usize::try_from(limits.writable_bytes.min(limits.address_bytes))
            .unwrap_or(usize::MAX),
        ..Default::default()
    };
    let basic = &mut settings.BasicLimitInformation;
    basic.PerProcessUserTimeLimit =
        i64::try_from(limits.cpu_seconds.saturating_mul(TICKS_PER_SECOND)).unwrap_or(i64::MAX);
    basic.ActiveProcessLimit = 1;
    // Without the last flag, a crashed child would wait for somebody to close a dialog.
    basic.LimitFlags = JOB_OBJECT_LIMIT_PROCESS_MEMORY
        | JOB_OBJECT_LIMIT_PROCESS_TIME
        | JOB_OBJECT_LIMIT_ACTIVE_PROCESS
        | JOB_OBJECT_LIMIT_DIE_ON_UNHANDLED_EXCEPTION;
    let size = size_of_val(&settings) as u32;
    // SAFETY: `settings` has the type and the size that the call is told. The job stays open until the process ends.
    unsafe {
        let job = CreateJobObjectW(null(), null());
        if job.is_null() {
            return Err(io::Error::last_os_error());
        }
        check(SetInformationJobObject(
            job,
            JobObjectExtendedLimitInformation,
            (&raw const settings).cast(),
            size,
        ))?;
        check(AssignProcessToJobObject(job, GetCurrentProcess()))?;
        // Lowering the priority is only a courtesy to other processes, so a failure does not matter.
        SetPriorityClass(GetCurrentProcess(), BELOW_NORMAL_PRIORITY_CLASS);
    }
    Ok(())
}

pub(super) fn exhausted(status: ExitStatus, said: &str) -> Option<Resource> {
    match status.code()? {
        STATUS_QUOTA_EXCEEDED => Some(Resource::Time),
        code if code.cast_unsigned() == ERROR_NOT_ENOUGH_QUOTA => Some(Resource::Time),
        STATUS_STACK_OVERFLOW => Some(Resource::Stack),
        STATUS_NO_MEMORY => Some(Resource::Memory),
        // Rust's allocator prints this before it aborts.
        _ if said.contains("memory allocation") => Some(Resource::Memory),
        _ => None,
    }
}
