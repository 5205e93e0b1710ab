//! The memory and the address space of this process.

#[cfg(target_os = "linux")]
mod linux;
mod private_pages;
mod resident;

pub use self::private_pages::private_bytes;
pub use self::resident::{release, release_program};

/// Returns the bytes of memory that this process may use: the container's limit, or else the machine's memory.
#[allow(unsafe_code)]
pub fn available() -> Option<u64> {
    #[cfg(target_os = "linux")]
    {
        linux::available()
    }
    #[cfg(target_os = "macos")]
    {
        // SAFETY: the call only returns a number.
        let [pages, page_bytes] =
            [libc::_SC_PHYS_PAGES, libc::_SC_PAGESIZE].map(|name| unsafe { libc::sysconf(name) });
        u64::try_from(pages).ok()?.checked_mul(u64::try_from(page_bytes).ok()?)
    }
    #[cfg(windows)]
    {
        use windows_sys::Win32::System::SystemInformation::{GlobalMemoryStatusEx, MEMORYSTATUSEX};

        let mut status =
            MEMORYSTATUSEX { dwLength: size_of::<MEMORYSTATUSEX>() as u32, ..Default::default() };
        // SAFETY: `status` states its own size.
        crate::win32::check(unsafe { GlobalMemoryStatusEx(&mut status) }).ok()?;
        Some(status.ullTotalPhys)
    }
}

/// Returns the size of this process's address space in bytes. That is usually 128 TiB, but only 512 GiB with the
/// usual kernel of a Raspberry Pi.
pub fn address_space() -> u64 {
    if !cfg!(target_os = "linux") {
        return 1 << 47;
    }
    // No system call tells the size, but Linux puts stacks near the top.
    let on_stack = 0_u8;
    ((&raw const on_stack).addr() as u64).next_power_of_two()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_memory_is_known_and_fits_the_address_space() {
        assert!((64 << 20..address_space()).contains(&available().unwrap()));
    }
}
