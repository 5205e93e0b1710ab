//! Gives back the memory pages of machine code that has run only once. The kernel maps them again when they are needed.
//!
//! The kernel maps a large run of a file around each page that is read. So one short call makes nearly all of a
//! component's code resident, and the host's start does the same to half of its binary. Other systems than Linux keep the pages.

#![allow(unsafe_code)]

use std::fs::File;
use std::io::{BufRead as _, BufReader};
use std::ops::Range;

/// Gives back the pages of this program's own code. Call this once the host has started.
pub fn release_program() {
    if !cfg!(target_os = "linux") {
        return;
    }
    let Ok(mappings) = File::open("/proc/self/smaps") else { return };
    let lines = BufReader::new(mappings).lines().map_while(Result::ok);
    if let Some(code) = unwritten_mapping(lines, (release_program as *const ()).addr()) {
        // SAFETY: the program's code stays mapped, and the kernel has just reported that no page of it was written.
        unsafe { release(code) }
    }
}

/// Finds the mapping that contains `address` in the lines of `smaps`. Returns `None` if a page of it differs from its
/// file, as after a debugger has set a breakpoint.
fn unwritten_mapping(mut lines: impl Iterator<Item = String>, address: usize) -> Option<Range<usize>> {
    let range_of = |line: &str| {
        let (start, end) = line.split(' ').next()?.split_once('-')?;
        Some(usize::from_str_radix(start, 16).ok()?..usize::from_str_radix(end, 16).ok()?)
    };
    let mapping = lines.find_map(|line| range_of(&line).filter(|range| range.contains(&address)))?;
    let written = lines.find(|line| line.starts_with("Anonymous:"))?;
    if written.split_whitespace().nth(1) == Some("0") { Some(mapping) } else { None }
}

/// Gives back the pages at these addresses.
///
/// # Safety
/// The addresses must be a mapping of a file that has not been written to, so that each page comes back the same.
#[cfg_attr(not(target_os = "linux"), allow(unused_variables))]
pub unsafe fn release(addresses: Range<usize>) {
    #[cfg(target_os = "linux")]
    {
        let start = std::ptr::without_provenance_mut(addresses.start);
        // SAFETY: the caller vouches for the range.
        if let Err(error) =
            unsafe { rustix::mm::madvise(start, addresses.len(), rustix::mm::Advice::LinuxDontNeed) }
        {
            tracing::debug!(%error, "the pages of unused code stay resident");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mapping_with_a_written_page_is_kept() {
        let smaps = "1000-3000 r-xp 0 08:01 7 /a\nRss: 8 kB\nAnonymous: 0 kB\n3000-4000 r-xp 0 08:01 8 /b\nAnonymous: 4 kB";
        let found = |address| unwritten_mapping(smaps.lines().map(str::to_owned), address);
        assert_eq!([0x2fff, 0x3000, 0x4000].map(found), [Some(0x1000..0x3000), None, None]);
    }
}
